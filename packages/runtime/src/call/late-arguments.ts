/**
 * The arguments of a message as they were at the call. A message is encoded later if its receiver is still being looked for, and again if
 * the receiver has moved. The caller may have changed its objects by then.
 */
import { ByteWriter, decodeArguments, encodeArguments, hasMarked, kindsWritten } from "@skein/codec";
import { type Frame, isObject } from "@skein/kernel";
import type { RegisteredFunction } from "@skein/registry";
import { SentArguments } from "../kept/call-arguments.js";

export class LateArguments {
	#args: readonly unknown[];
	#sent: SentArguments | undefined;
	#isKept = false;
	readonly #kinds = kindsWritten;

	/** Returns undefined if no argument can change. The first one is the head of the message, which the program never sees. */
	static of(args: readonly unknown[]): LateArguments | undefined {
		for (let at = 1; at < args.length; at += 1) if (isObject(args[at])) return new LateArguments(args);
		return undefined;
	}

	private constructor(args: readonly unknown[]) {
		this.#args = args;
	}

	/**
	 * Called in the turn of the call. Later calls do nothing.
	 * @param frame the message, if it was encoded. Its bytes are cheaper to keep, because they are rarely needed again
	 */
	keep(frame?: Frame): void {
		if (this.#isKept) return;
		this.#isKept = true;
		if (frame !== undefined && kindsWritten === this.#kinds) this.#sent = SentArguments.copy(frame);
		else this.#args = this.#args.map((value, at) => (at > 0 && isObject(value) ? copyOf(value) : value));
	}

	read(entry: RegisteredFunction): readonly unknown[] {
		const sent = this.#sent;
		this.#sent = undefined;
		try {
			if (sent !== undefined) this.#args = [this.#args[0], ...sent.decodeNow(entry).slice(1)];
		} catch {
			// They violate the contract of the method, which the receiver reports.
		}
		return this.#args;
	}
}

/** Leaves a value alone that is transferred, or that contains a handle: to decode a channel, for example, would join it. */
function copyOf(value: unknown): unknown {
	const writer = new ByteWriter(256);
	writer.attachments = [];
	const kinds = kindsWritten;
	try {
		encodeArguments(writer, [value]);
	} catch {
		// It is not ready yet, or cannot be sent. Either is handled when the message is encoded.
		return value;
	}
	const buffers = writer.takeAttachments() ?? [];
	if (kindsWritten !== kinds || hasMarked(buffers)) return value;
	return decodeArguments(writer.bytes, 0, writer.position, undefined, buffers)[0];
}
