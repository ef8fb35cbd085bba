/** Encodes arguments and results. If a value in them is refused, the error names that value. */

import { unmark } from "./attached.js";
import { readFilesOf } from "./blobs.js";
import type { ByteWriter } from "./byte-writer.js";
import { encodeAny } from "./encode-any.js";
import { Encoding } from "./encoding.js";
import { writeGraphMessage } from "./graph.js";
import { ValueNotReady } from "./late-values.js";
import { type CodecLimits, defaultCodecLimits } from "./limits.js";
import { hasCycle } from "./members.js";
import { writeCount } from "./numbers.js";
import { Refusal } from "./refusal.js";
import { warnOfSharedKeys } from "./shared-keys.js";

/**
 * Appends `value` to the writer. `where` names it in errors: with `"result"`, `result, .items[3]: a symbol cannot cross
 * threads`.
 *
 * After an error the writer is at the position that it had before.
 * @throws SKEIN_CODEC_UNSENDABLE, SKEIN_CODEC_LIMIT
 */
export function encodeValue(
	writer: ByteWriter,
	value: unknown,
	where: string,
	limits: CodecLimits = defaultCodecLimits,
): void {
	const encoding = begin(writer, limits);
	try {
		encodeAny(encoding, value);
		finish(encoding, value);
	} catch (error) {
		const refusal = retryAsGraph(encoding, Refusal.from(error), { root: value, isArguments: false });
		if (refusal === undefined) return;
		readFilesOf(value, refusal.cause);
		const failure = refusal.toError(where);
		if (ValueNotReady.in(failure) === undefined) unmark(value);
		throw failure;
	}
}

/**
 * Appends the arguments of a call: a count, then each value. Errors name an argument by its number from 1:
 * `argument 2, .options.onDone: a function cannot cross threads`. Otherwise as `encodeValue`.
 * @throws SKEIN_CODEC_UNSENDABLE, SKEIN_CODEC_LIMIT
 */
export function encodeArguments(
	writer: ByteWriter,
	args: readonly unknown[],
	limits: CodecLimits = defaultCodecLimits,
): void {
	const encoding = begin(writer, limits);
	let index = 0;
	try {
		writeCount(writer, args.length);
		for (; index < args.length; index++) encodeAny(encoding, args[index]);
		finish(encoding, args);
	} catch (error) {
		const first = Refusal.within(error, { kind: "index", index: Math.min(index, args.length - 1) });
		const refusal = retryAsGraph(encoding, first, { root: args, isArguments: true });
		if (refusal === undefined) return;
		readFilesOf(args, refusal.cause);
		const step = refusal.steps.pop();
		throw refusal.toError(step?.kind === "index" ? `argument ${step.index + 1}` : "arguments");
	}
}

function begin(writer: ByteWriter, limits: CodecLimits): Encoding {
	if (writer.busy) {
		const reason = "a getter of a value that is being encoded must not encode into the same writer";
		throw new Refusal("SKEIN_CODEC_UNSENDABLE", reason).toError("encoding");
	}
	writer.busy = true;
	writer.dropAttachments();
	const kept = writer.encoder as Encoding | undefined;
	if (kept?.limits === limits) {
		kept.restart();
		return kept;
	}
	const encoding = new Encoding(writer, { limits, lenient: false, encode: encodeAny });
	writer.encoder = encoding;
	return encoding;
}

function finish(encoding: Encoding, message: unknown): void {
	const { writer } = encoding;
	encoding.claim(0);
	if (encoding.hasObjectKeys) warnOfSharedKeys(message, writer.position - encoding.start);
	writer.busy = false;
	// The writer retains the encoding, which must not retain the value.
	encoding.ancestors = undefined;
}

/**
 * Ends a failed attempt. If a cycle was the cause, this writes the message as a graph. All arguments of a call are then one
 * value, so that they can share objects. Returns the refusal if the message cannot be sent.
 */
function retryAsGraph(
	encoding: Encoding,
	refusal: Refusal,
	{ root, isArguments }: { readonly root: unknown; readonly isArguments: boolean },
): Refusal | undefined {
	const { writer, start } = encoding;
	const discard = (): void => {
		encoding.rewind(start, 0);
		encoding.ancestors = undefined;
		writer.dropAttachments();
	};
	discard();
	try {
		if (!isCausedByCycle(refusal, root)) return refusal;
		if (isArguments) writeCount(writer, 1);
		writeGraphMessage(encoding, root);
		encoding.claim(0);
		return undefined;
	} catch (error) {
		discard();
		return Refusal.from(error);
	} finally {
		writer.busy = false;
	}
}

function isCausedByCycle({ cycle }: Refusal, root: unknown): boolean {
	try {
		return cycle === "found" || (cycle === "possible" && hasCycle(root));
	} catch {
		// The value has more objects than a Set can hold, or a getter throws. The limit that it has reached says more.
		return false;
	}
}
