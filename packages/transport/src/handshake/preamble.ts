/**
 * Distinguishes a peer with this protocol from any other program, as early as its first bytes allow. A program that
 * waits for a response must not be left waiting until the time limit.
 */
import { FrameKind, frameKind, frameLength, HEADER_BYTES, SkeinError } from "@skein/kernel";

/** Peers of different versions refuse each other. */
export const PROTOCOL_VERSION = 2;

/** The first bytes in the payload of HELLO and REJECT frames: `SKN1`. */
export const MAGIC: Uint8Array = Uint8Array.of(0x53, 0x4b, 0x4e, 0x31);

/**
 * The longest HELLO or REJECT frame. It has space for the names of about 100,000 functions, and is small enough that an
 * unknown program cannot use much memory.
 */
export const MAX_HELLO_BYTES = 8 * 1024 * 1024;

const PREAMBLE_BYTES = HEADER_BYTES + MAGIC.length;
/** The offset of the byte after the kind. */
const KIND_END = 5;

export interface PreambleCheck {
	/** This must be called with each chunk until the frame is complete. @throws SKEIN_LINK_HANDSHAKE */
	check(chunk: Uint8Array): void;
}

export function createPreambleCheck(): PreambleCheck {
	const seen = Buffer.alloc(PREAMBLE_BYTES);
	let size = 0;
	return {
		check(chunk) {
			if (size === PREAMBLE_BYTES) return;
			const taken = chunk.subarray(0, PREAMBLE_BYTES - size);
			seen.set(taken, size);
			size += taken.length;
			if (!mayBePreamble(seen, size)) throw createUnknownProtocolError(seen.subarray(0, size));
		},
	};
}

function mayBePreamble(bytes: Buffer, size: number): boolean {
	const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
	if (size >= 4) {
		const length = frameLength(view, 0);
		if (length < PREAMBLE_BYTES || length > MAX_HELLO_BYTES) return false;
	}
	if (size >= KIND_END) {
		const kind = frameKind(view, 0);
		if (kind !== FrameKind.hello && kind !== FrameKind.reject) return false;
	}
	return MAGIC.every((byte, index) => HEADER_BYTES + index >= size || bytes[HEADER_BYTES + index] === byte);
}

function createUnknownProtocolError(seen: Uint8Array): SkeinError {
	const magic = seen.subarray(HEADER_BYTES);
	const shown = describeBytes(magic.length > 0 && seen[KIND_END - 1] === FrameKind.hello ? magic : seen);
	return new SkeinError("SKEIN_LINK_HANDSHAKE", `the peer does not speak the Skein protocol: it began with ${shown}`, {
		details: { seen: shown },
	});
}

const MAX_SHOWN_BYTES = 24;

const FAMILIAR: readonly (readonly [RegExp, string])[] = [
	[/^HTTP\//, "an HTTP response"],
	[/^[A-Z]{3,7} [/*h]/, "an HTTP request"],
	[/^SSH-/, "an SSH banner"],
	[/^hex 16 03/, "a TLS client"],
	[/^hex 15 03/, "a TLS alert: the node there may require the `secret` of its cluster, or certificates"],
	[/^(INFO|CONNECT) \{/, "a NATS greeting"],
];

/**
 * Guesses from the first bytes what kind of program has connected.
 * Returns a string such as `"GET / HTTP/1.1" (an HTTP request)` or `hex 16 03 01 (a TLS client)`.
 */
function describeBytes(bytes: Uint8Array): string {
	const first = Buffer.from(bytes.subarray(0, MAX_SHOWN_BYTES));
	const text = first.toString("latin1");
	const isPrintable = /^[\x20-\x7e\r\n\t]*$/.test(text);
	const raw = isPrintable ? text : `hex ${first.toString("hex").replace(/..\B/g, "$& ")}`;
	const familiar = FAMILIAR.find(([pattern]) => pattern.test(raw));
	return (isPrintable ? JSON.stringify(text) : raw) + (familiar === undefined ? "" : ` (${familiar[1]})`);
}
