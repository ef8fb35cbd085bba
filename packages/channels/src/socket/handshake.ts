/** The handshake: each end first sends a 4-byte length and JSON. Everything after that is messages of the channel. */
import type { Socket } from "node:net";
import { performance } from "node:perf_hooks";
import { type ErrorCode, errorCodes, SkeinError } from "@skein/kernel";
import type { MappedFile } from "../mapped/map-file.js";
import type { MessageDescription } from "../message/message-type.js";
import type { WireOptions } from "./socket-options.js";

/**
 * Version 1 has only lengths and messages. Both ends also announce the newest version that they support, and use the highest that they
 * share.
 */
export const VERSION = 1;
/** Version 2 adds control frames between the messages, and reader options. See `outgoing-messages.ts`. */
export const LATEST_VERSION = 2;
const MAX_HANDSHAKE_BYTES = 64 * 1024;

/** The same in all threads of this process. Its id alone would not do, because programs in containers often share one. */
export const INSTANCE: string = `${process.pid}@${performance.timeOrigin}`;

/**
 * Sent by the connecting end. It will write messages, read them, map the ring's memory, multiplex several such connections over this one,
 * or leave it idle for keep-alive. Only an end in the host's process sends "drain", to wait for the readers in other programs.
 */
export interface Handshake {
	readonly channel: number;
	readonly does: "write" | "read" | "share" | "carry" | "pulse" | "drain";
	/** Only a web page leaves this out. */
	readonly of?: MessageDescription;
	/** Whether this end would open a new channel if the address were free. */
	readonly mayHost?: boolean;
	/** The thread id of an end that maps the ring. */
	readonly number?: number;
	/** The newest version that this end supports. Default: 1. */
	readonly knows?: number;
	/** Identifies the program, so that all its connections are closed together if its machine is gone. */
	readonly program?: string;
	/** The id of the process of this end. */
	readonly process?: number;
	/** The `INSTANCE` of this end. */
	readonly instance?: string;
	/** Which of the channels at this port. Default: the one without a name. */
	readonly name?: string;
	/** How many slots the channel gets if it is new. */
	readonly slots?: number;
	/** The optional features that this end requests. The name of the field is part of the protocol. */
	readonly wishes?: WireOptions;
}

interface HandshakeAccepted {
	readonly slots: number;
	/** The `INSTANCE` of this end. */
	readonly instance?: string;
	readonly of?: MessageDescription;
	/** The bytes of the longest message, for programs that do not understand `of`. */
	readonly longest?: number;
	/** The memory of the ring, if processes of this machine can use it. */
	readonly file?: MappedFile | undefined;
	/** The newest version that this end supports. Default: 1. */
	readonly knows?: number;
	/** The optional features of this channel. See `offersOf`. */
	readonly offers?: readonly string[];
	/** Whether both ends compress what they send. */
	readonly isPacked?: boolean;
	/** Whether only programs on this machine can reach the port. */
	readonly isLocal?: boolean;
}

type HandshakeResponse = HandshakeAccepted | { readonly refused: string; readonly code: ErrorCode };

export function sendHandshake(socket: Socket, message: Handshake | HandshakeResponse): void {
	const text = Buffer.from(JSON.stringify(message));
	const length = Buffer.alloc(4);
	length.writeUInt32LE(text.length);
	socket.write(Buffer.concat([length, text]));
}

export function rejectHandshake(socket: Socket, code: ErrorCode, refused: string): void {
	sendHandshake(socket, { refused, code });
	socket.end();
}

/** Returns undefined if the bytes are not a handshake, or if the socket has ended. */
export async function readHandshake(
	source: ByteSource,
): Promise<Partial<Handshake & HandshakeAccepted & { refused: string; code: ErrorCode }> | undefined> {
	const length = (await source.exactly(4))?.readUInt32LE() ?? 0;
	const text = length > 0 && length <= MAX_HANDSHAKE_BYTES ? await source.exactly(length) : undefined;
	try {
		const message: unknown = JSON.parse(String(text));
		return typeof message === "object" && message !== null ? message : undefined;
	} catch {
		return undefined;
	}
}

/** Turns a rejected handshake into its error. */
export function refusedWith(address: string, code: unknown, reason: string): SkeinError {
	const known =
		typeof code === "string" && Object.hasOwn(errorCodes, code) ? (code as ErrorCode) : "SKEIN_CHANNEL_LOST";
	return new SkeinError(known, `the channel ${address} refused the connection: ${reason}`);
}

/** Reads bytes from a socket: first an exact number of them, and then the rest as it arrives. */
export class ByteSource {
	readonly #chunks: AsyncIterator<Buffer>;
	#rest: Buffer = Buffer.alloc(0);

	constructor(socket: Socket) {
		this.#chunks = socket[Symbol.asyncIterator]() as AsyncIterator<Buffer>;
	}

	/** Returns undefined if the socket ended before. */
	async exactly(length: number): Promise<Buffer | undefined> {
		while (this.#rest.length < length) {
			const { done, value } = await this.#chunks.next();
			if (done) return undefined;
			this.#rest = Buffer.concat([this.#rest, value]);
		}
		const bytes = this.#rest.subarray(0, length);
		this.#rest = this.#rest.subarray(length);
		return bytes;
	}

	/** The next bytes, but not more than `maxBytes`. Returns undefined if the socket has ended. */
	async upTo(maxBytes: number): Promise<Buffer | undefined> {
		const bytes = await this.next();
		this.#rest = bytes?.subarray(maxBytes) ?? this.#rest;
		return bytes?.subarray(0, maxBytes);
	}

	/** Returns undefined if the socket has ended. */
	async next(): Promise<Buffer | undefined> {
		const rest = this.#rest;
		this.#rest = Buffer.alloc(0);
		if (rest.length > 0) return rest;
		const { done, value } = await this.#chunks.next();
		return done ? undefined : value;
	}
}
