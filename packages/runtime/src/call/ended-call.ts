/** The record of a finished call, with its arguments if `showArguments` is set. */
import { decodeForDisplay } from "@skein/codec";
import { genericCodec } from "@skein/codec/typed";
import { copyBytes, type Frame, findPayload, frameTyped, inspectValue } from "@skein/kernel";
import type { RegisteredFunction } from "@skein/registry";
import type { OutgoingCall } from "./outgoing-call.js";

export type FinalStatus = "ok" | "threw" | "cancelled" | "lost";

/** The record of a finished call. The times are those of the runtime's clock. */
export interface EndedCall {
	readonly id: string;
	readonly function: string;
	readonly status: FinalStatus;
	/** Undefined if no node had the call. */
	readonly node: string | undefined;
	readonly attempt: number;
	readonly made: number;
	/** The time at which the last node got the call. */
	readonly entered: number | undefined;
	readonly ended: number;
	readonly sent: number;
	readonly received: number;
	/** The error in one line. */
	readonly error: string | undefined;
	/** Where a failed call threw, on whatever node, and below that the stack of its caller. */
	readonly stack: string | undefined;
	/** The bytes of the arguments, if the configuration has `showArguments`. */
	readonly shown: RetainedBytes | undefined;
}

/** Direct calls of one thread and function, with the same outcome and a similar duration. */
export interface CountedCalls {
	/** The index of the function in that thread. */
	readonly target: number;
	readonly status: FinalStatus;
	/** Whether they timed out. */
	readonly isLate: boolean;
	readonly calls: number;
	/** The sum of their durations, in milliseconds. */
	readonly ran: number;
	/** This and `failure` describe the first of them. */
	readonly sequence: number;
	readonly failure?: Pick<EndedCall, "error" | "stack">;
}

const MAX_BYTES = 16 * 1024 * 1024;
const MAX_CALL_BYTES = 4_096;
/** The maximum length of the formatted arguments. */
const MAX_TEXT_LENGTH = 8_192;

export interface RetainedBytes {
	readonly entry: RegisteredFunction;
	readonly bytes: Uint8Array;
	/** Whether they are in the encoding of the function's contract. */
	readonly isTyped: boolean;
}

/**
 * Retains the encoded arguments of calls for the dashboard. It exists only if the configuration has `showArguments`, and decodes arguments
 * only on request.
 *
 * S1  the arguments of pending calls take at most `MAX_BYTES` together, and those of one call at most `MAX_CALL_BYTES`. Larger ones are
 *     not retained.
 */
export class RetainedArguments {
	readonly #open = new Map<OutgoingCall, RetainedBytes>();
	#bytes = 0;

	keep(call: OutgoingCall, frame: Frame): void {
		if (frame.attachments !== undefined || this.#open.has(call)) return;
		const { bytes, start, end } = findPayload(frame);
		if (end - start > MAX_CALL_BYTES || this.#bytes + end - start > MAX_BYTES) return;
		this.#bytes += end - start;
		const isTyped = frameTyped(frame.view, frame.start);
		this.#open.set(call, { entry: call.entry, bytes: copyBytes(bytes, start, end), isTyped });
	}

	get(call: OutgoingCall): RetainedBytes | undefined {
		return this.#open.get(call);
	}

	/** Called when the call has ended. */
	take(call: OutgoingCall): RetainedBytes | undefined {
		const kept = this.#open.get(call);
		if (kept === undefined) return undefined;
		this.#open.delete(call);
		this.#bytes -= kept.bytes.length;
		return kept;
	}
}

/** Formats the arguments as source code. */
export function writeArguments({ entry, bytes, isTyped }: RetainedBytes): string {
	const range = { bytes, view: new DataView(bytes.buffer, bytes.byteOffset), start: 0, end: bytes.length };
	try {
		const args = decodeForDisplay(() => (isTyped ? entry.codec : genericCodec).decodeArguments(range, isTyped));
		return args
			.map((one) => inspectValue(one, { depth: 4, maxArrayLength: 50, maxStringLength: 1_000 }))
			.join(",\n")
			.slice(0, MAX_TEXT_LENGTH);
	} catch (error) {
		return `They cannot be shown: ${(error as Error).message}`;
	}
}
