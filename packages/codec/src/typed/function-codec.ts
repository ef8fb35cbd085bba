/**
 * The codec of one distributed function: the one that the compiler generated for its types, together with the generic
 * codec.
 *
 * F1  The generic codec takes over for values that the generated encoder does not accept (with further members, a
 *     prototype, holes or cycles) or that have buffers which are sent as attachments. The same values arrive either way.
 * F2  What a function receives fits its types, either because of how it was decoded or because it was checked. A value
 *     of a value kind may arrive as something else than was sent, so values that contain one are checked only at the
 *     receiver.
 * F3  As in the generic codec, any bytes give a value or a SkeinError.
 */
import { isSkeinError, SkeinError } from "@skein/kernel";
import { unmark } from "../attached.js";
import type { ByteWriter } from "../byte-writer.js";
import { decodeArguments, decodeValue } from "../decode-value.js";
import { encodeArguments, encodeValue } from "../encode-value.js";
import { checkWhole } from "../late-values.js";
import { written } from "../value-kinds.js";
import { withCycles } from "./check-graph.js";
import { type CodecKit, codecKit } from "./codec-kit.js";
import { type MessageRange, TypedReader } from "./typed-reader.js";
import { contractViolation, type Violation } from "./violation.js";

/** What the compiler generates. Encoders return false for a value that they leave to the generic codec. */
export interface GeneratedCodec {
	/** The version of the encoding that this code uses. `codecKit.version` is the newest one that this runtime knows. */
	readonly version: number;
	readonly encodeArguments: (writer: ByteWriter, args: readonly unknown[]) => boolean;
	readonly decodeArguments: (reader: TypedReader) => unknown[];
	/** @param skip how many of the first arguments need no check. Code from before 0.4.0 checks them, too. */
	readonly checkArguments: (args: readonly unknown[], skip?: number) => ArgumentViolation | undefined;
	readonly encodeResult: (writer: ByteWriter, value: unknown) => boolean;
	readonly decodeResult: (reader: TypedReader) => unknown;
	readonly checkResult: (value: unknown) => Violation | undefined;
	/**
	 * The codec for the values of a stream: 0 is the result, 1 the first argument. Absent or undefined if nothing is
	 * known of them.
	 */
	readonly valuesOf?: (at: number) => GeneratedValues | undefined;
	/** The number of arguments before those of the user's function. Messages of errors do not count them. Default 0. */
	readonly ahead?: number;
}

interface ArgumentViolation extends Violation {
	/** Counted from 1. 0 if the arguments as a whole are wrong. */
	readonly argument: number;
	/** The function that has these types, if it is not the one that was called. */
	readonly id?: string;
}

/** Values without a generated encoding have only the check. */
interface GeneratedValues {
	readonly check: (value: unknown) => Violation | undefined;
	readonly encode?: (writer: ByteWriter, value: unknown) => boolean;
	readonly decode?: (reader: TypedReader) => unknown;
}

export type CodecFactory = (kit: CodecKit) => GeneratedCodec;

/** What is known of the values of one stream. */
export interface StreamValues {
	/** Returns undefined if the value has the right type. */
	readonly check: (value: unknown) => Violation | undefined;
	/** The error for the value with this number, counted from 1. */
	readonly refusal: (found: Violation, number: number) => SkeinError;
	/**
	 * Appends a value in the encoding of the contract. Returns false, and appends nothing, if the value does not fit
	 * that encoding.
	 */
	readonly encode: ((writer: ByteWriter, value: unknown) => boolean) | undefined;
	/**
	 * Reads such a value, which then has its type. The exception is a part that only the generic encoding could read:
	 * `hold` has to check that.
	 * @throws SKEIN_CODEC_MALFORMED, SKEIN_CODEC_LIMIT
	 */
	readonly decode: ((range: MessageRange, hold: (value: unknown) => void) => unknown) | undefined;
}

export interface FunctionCodec {
	/** Undefined if no compiler has seen the function's types. */
	readonly generated?: GeneratedCodec;
	/**
	 * Appends the arguments. Returns true if they are in the encoding of the contract and false if they are in the
	 * generic one. The other end must be informed which.
	 * @throws SKEIN_CONTRACT_VIOLATION, SKEIN_CODEC_UNSENDABLE, SKEIN_CODEC_LIMIT
	 */
	encodeArguments(writer: ByteWriter, args: readonly unknown[]): boolean;
	/**
	 * Decodes the arguments and checks them against their types. `typed` is what `encodeArguments` returned. `fill`
	 * first puts the streams of the call into their places.
	 * @throws SKEIN_CONTRACT_VIOLATION, SKEIN_CODEC_MALFORMED, SKEIN_CODEC_LIMIT
	 */
	decodeArguments(range: MessageRange, typed: boolean, fill?: (args: unknown[]) => void): unknown[];
	/** Like `encodeArguments`. */
	encodeResult(writer: ByteWriter, value: unknown): boolean;
	/** Like `decodeArguments`. */
	decodeResult(range: MessageRange, typed: boolean): unknown;
	/**
	 * For the stream that is the result (0) or an argument (from 1). Undefined if there is nothing to check its values
	 * against.
	 */
	valuesOf(at: number): StreamValues | undefined;
}

/** @throws SKEIN_FUNCTION_LOAD for code that a newer compiler generated */
export function createFunctionCodec(id: string, factory: CodecFactory): FunctionCodec {
	const generated = factory(codecKit);
	if (generated.version > codecKit.version) throw otherVersion(id, generated.version);
	const { ahead = 0 } = generated;
	const findInArguments = withCycles(id, generated.checkArguments);
	const findInResult = withCycles(id, generated.checkResult);
	const checkArguments = (args: readonly unknown[]): void => {
		const found = findInArguments(args);
		if (found === undefined) return;
		throw contractViolation(
			found.id ?? id,
			found.argument === 0 ? "arguments" : `argument ${found.argument - ahead}`,
			found,
		);
	};
	const checkResult = (value: unknown): void => {
		const found = findInResult(value);
		if (found !== undefined) throw contractViolation(id, "result", found);
	};
	return {
		generated,
		encodeArguments(writer, args) {
			if (attempt(writer, generated.encodeArguments, args)) return true;
			const start = writer.position;
			const kinds = written;
			encodeArguments(writer, args);
			return kinds === written && fits(writer, start, checkArguments, args);
		},
		decodeArguments(range, typed, fill) {
			if (typed && fill === undefined) return read(generated.decodeArguments, range, checkArguments);
			const args = typed
				? read(generated.decodeArguments, range, later)
				: decodeArguments(range.bytes, range.start, range.end, undefined, range.attachments);
			fill?.(args);
			checkWhole(checkArguments, args);
			return args;
		},
		encodeResult(writer, value) {
			if (attempt(writer, generated.encodeResult, value)) return true;
			const start = writer.position;
			const kinds = written;
			encodeValue(writer, value, "result");
			return kinds === written && fits(writer, start, checkResult, value);
		},
		decodeResult(range, typed) {
			if (typed) return read(generated.decodeResult, range, checkResult);
			const value = decodeValue(range.bytes, range.start, range.end, undefined, range.attachments);
			checkWhole(checkResult, value);
			return value;
		},
		valuesOf(at) {
			const values = generated.valuesOf?.(at);
			if (values === undefined) return undefined;
			const { check, encode, decode } = values;
			const whose = at === 0 ? "" : `argument ${at - ahead}, `;
			return {
				check: withCycles(id, check),
				refusal: (found, number) => contractViolation(id, `${whose}value ${number} of the stream`, found),
				encode: encode && ((writer, value) => attempt(writer, encode, value)),
				decode: decode && ((range, hold) => read(decode, range, hold)),
			};
		},
	};
}

/** Does nothing, because the arguments are checked later, when all of them are in their places. */
const later = (): void => undefined;

const otherVersion = (id: string, version: number): SkeinError =>
	new SkeinError(
		"SKEIN_FUNCTION_LOAD",
		`${id} was built with version ${version} of the encoding of generated codecs, and this runtime has version ${codecKit.version}; rebuild it with the release of Skein that runs it`,
		{ details: { id } },
	);

/** If this returns false, the writer is at the position that it had before. */
function attempt<T>(writer: ByteWriter, encode: (writer: ByteWriter, value: T) => boolean, value: T): boolean {
	if (writer.busy) return false;
	const start = writer.position;
	writer.busy = true;
	let done = false;
	try {
		done = encode(writer, value);
	} catch {
		// The generic codec will fail at the same value, and can say where it is.
	}
	writer.busy = false;
	if (!done) writer.position = start;
	return done;
}

function fits<T>(writer: ByteWriter, start: number, check: (value: T) => void, value: T): false {
	try {
		check(value);
	} catch (error) {
		writer.position = start;
		unmark(value);
		throw error;
	}
	return false;
}

/**
 * One reader is used for all messages. The only code of a user that can run while it is in use belongs to an error
 * class that is being decoded.
 */
const shared = new TypedReader();
let inUse = false;

function read<T>(decode: (reader: TypedReader) => T, range: MessageRange, check: (value: T) => void): T {
	const reader = inUse ? new TypedReader() : shared;
	const outer = inUse;
	inUse = true;
	let value: T;
	try {
		reader.open(range);
		value = decode(reader);
		reader.finish();
	} catch (error) {
		throw isSkeinError(error) ? error : malformed(error);
	} finally {
		reader.close();
		inUse = outer;
	}
	if (reader.suspect) checkWhole(check, value);
	return value;
}

/** The cause is a read beyond the memory, or one of the engine's own limits. */
const malformed = (cause: unknown): SkeinError =>
	new SkeinError("SKEIN_CODEC_MALFORMED", `malformed encoded value: ${String(cause)}`, { cause });

/** The codec of a function whose types no compiler has seen: it uses the generic encoding and cannot check values. */
export const genericCodec: FunctionCodec = {
	encodeArguments(writer, args) {
		encodeArguments(writer, args);
		return false;
	},
	decodeArguments({ bytes, start, end, attachments }, typed, fill) {
		if (typed) throw noTypes("arguments");
		const args = decodeArguments(bytes, start, end, undefined, attachments);
		fill?.(args);
		return args;
	},
	encodeResult(writer, value) {
		encodeValue(writer, value, "result");
		return false;
	},
	decodeResult({ bytes, start, end, attachments }, typed) {
		if (typed) throw noTypes("a result");
		return decodeValue(bytes, start, end, undefined, attachments);
	},
	valuesOf: () => undefined,
};

const noTypes = (what: string): SkeinError =>
	new SkeinError(
		"SKEIN_CODEC_MALFORMED",
		`${what} encoded with a contract, but the function has no contract on this side`,
	);
