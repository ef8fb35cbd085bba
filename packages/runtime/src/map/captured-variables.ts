/** Encodes the variables that the closure of a map has captured, once, when the map starts. */
import {
	ByteWriter,
	copyWith,
	decodeValue,
	encodeValue,
	hasReference,
	kindsWritten,
	ValueNotReady,
} from "@skein/codec";
import { CAPTURE_KEY_BYTES, NO_BYTES } from "@skein/kernel";

/** Up to this size the encoded values travel with each chunk, which saves each thread a round trip. */
const MAX_INLINE_BYTES = 1024;

export interface CapturedVariables {
	/** The variables that are arguments of each call. */
	readonly args: readonly unknown[];
	/** What the section of each chunk says about the others. Empty if there are none. */
	readonly part: Uint8Array;
	/** The response to a thread that asks for them. */
	readonly encoded: Uint8Array;
}

export const asArguments = (args: readonly unknown[]): CapturedVariables => ({
	args,
	part: NO_BYTES,
	encoded: NO_BYTES,
});

/** @throws SKEIN_CODEC_UNSENDABLE, SKEIN_CODEC_LIMIT */
export function encodeCaptured(captured: readonly unknown[]): CapturedVariables {
	if (captured.every(isSmall)) return asArguments(captured);
	// Searching for references takes longer than encoding, and most closures have none.
	const whole = tryEncode(captured, []);
	if (whole !== undefined) return whole;
	const gaps = [...captured.keys()].filter((at) => hasReference(captured[at]));
	const others = captured.map((value, at) => (gaps.includes(at) ? undefined : value));
	if (others.every(isSmall)) return asArguments(copyAroundReferences(captured));
	const part = tryEncode(others, gaps);
	if (part !== undefined) return { ...part, args: copyAroundReferences(gaps.map((at) => captured[at])) };
	for (const [at, value] of others.entries()) {
		try {
			encodeValue(new ByteWriter(), value, `captured variable ${at + 1}`);
		} catch (error) {
			if (ValueNotReady.in(error) === undefined) throw error;
		}
	}
	return asArguments(copyAroundReferences(captured));
}

/** All variables as they were when the map started, for a call that has them as its arguments. */
export function decodeCaptured({ args, encoded }: CapturedVariables): readonly unknown[] {
	if (encoded.length === 0) return args;
	const [values, gaps] = decodeValue(encoded, 0, encoded.length) as [unknown[], number[]];
	for (const [at, position] of gaps.entries()) values[position] = args[at];
	return values;
}

/** Copies variables that are encoded again for each chunk, so that later changes by the program have no effect. */
function copyAroundReferences(values: readonly unknown[]): readonly unknown[] {
	const copies = new Map<object, unknown>();
	return copyWith(values, (leaf) => {
		if (typeof leaf !== "object" || leaf === null || hasReference(leaf)) return leaf;
		if (!copies.has(leaf)) copies.set(leaf, copyLeaf(leaf));
		return copies.get(leaf);
	}) as unknown[];
}

/** Returns the value itself if it hides a reference, or cannot be sent. The first call then reports why. */
function copyLeaf(leaf: object): unknown {
	const encoded = tryEncode([leaf], []);
	return encoded === undefined ? leaf : decodeCaptured(encoded)[0];
}

/** Undefined if the values cannot be encoded now, or have references. */
function tryEncode(values: readonly unknown[], gaps: readonly number[]): CapturedVariables | undefined {
	const writer = new ByteWriter(MAX_INLINE_BYTES);
	const before = kindsWritten;
	try {
		encodeValue(writer, [values, gaps], "the captured variables");
	} catch {
		// `encodeCaptured` finds out which variable is the cause, and whether it is an error.
		return undefined;
	}
	if (kindsWritten !== before) return undefined;
	const encoded = writer.bytes.subarray(0, writer.position);
	// Nobody can guess the key, and so use the values of another caller.
	const key = crypto.getRandomValues(new Uint8Array(CAPTURE_KEY_BYTES));
	return { args: [], part: encoded.length > MAX_INLINE_BYTES ? key : Buffer.concat([key, encoded]), encoded };
}

/** Whether the value cannot change, and is shorter than what would stand for it. */
const isSmall = (value: unknown): boolean =>
	typeof value === "string" ? value.length < 64 : value == null || ["number", "boolean"].includes(typeof value);
