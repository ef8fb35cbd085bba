/** Numbers the frames of a peer that the test plays, as a node's writer does, however they are split into chunks. */
import { FrameKind, frameKind, frameLength, HEADER_BYTES, nextFrameNumber, setFrameNumber } from "@skein/kernel";

const FLAGS = 5;

export interface FrameNumbering {
	/** Returns the next bytes, with numbers in the frames that begin in them. */
	number(chunk: Uint8Array): Uint8Array;
}

/** @param greeted true if a hello, which has no number, comes first; otherwise the bytes are not frames and stay unchanged */
export function createFrameNumbering(greeted: boolean): FrameNumbering {
	const header = new Uint8Array(HEADER_BYTES);
	const view = new DataView(header.buffer);
	/** How many bytes of the frame have passed. Its length is known after its header. */
	let passed = 0;
	let length = HEADER_BYTES;
	let next = 0;
	let mode: "greeting" | "frames" | "none" = greeted ? "greeting" : "frames";
	const begin = (): void => {
		passed = 0;
		length = HEADER_BYTES;
		if (mode === "greeting") mode = frameKind(view, 0) === FrameKind.hello ? "frames" : "none";
		else next = nextFrameNumber(next);
	};
	return {
		number(chunk) {
			const bytes = Uint8Array.from(chunk);
			for (let at = 0; at < bytes.length;) {
				if (passed < HEADER_BYTES) {
					header[passed] = bytes[at]!;
					if (passed === FLAGS && mode === "frames") {
						setFrameNumber(view, 0, next);
						bytes[at] = header[FLAGS]!;
					}
					passed += 1;
					at += 1;
					if (passed === HEADER_BYTES) length = Math.max(HEADER_BYTES, frameLength(view, 0));
				} else {
					const max = Math.min(length - passed, bytes.length - at);
					passed += max;
					at += max;
				}
				if (passed === length) begin();
			}
			return bytes;
		},
	};
}

/** These frames as the first ones of a link. */
export const numbered = (...frames: readonly Uint8Array[]): Buffer =>
	Buffer.from(createFrameNumbering(false).number(Buffer.concat(frames)));
