/**
 * Encodes what a task threw, whatever it is, and decodes it on the other side.
 *
 * H1  Encoding never fails: a value that cannot be sent is replaced by a note (`"[function onDone]"`), and an error
 *     that cannot be sent with its fields is sent without them.
 */
import { types } from "node:util";
import {
	copyBytes,
	type Frame,
	type FrameKind,
	frameIn,
	HEADER_BYTES,
	LostCause,
	type SkeinError,
	writeHeader,
} from "@skein/kernel";
import { ByteWriter } from "./byte-writer.js";
import { findClassOf } from "./class-table.js";
import { decodeValue } from "./decode-value.js";
import { encodeAny } from "./encode-any.js";
import { Encoding } from "./encoding.js";
import { writeGraphText } from "./error-extras.js";
import { writeBareError } from "./error-parts.js";
import { writeGraphMessage } from "./graph.js";
import { takeLate, withValues } from "./late-values.js";
import { type CodecLimits, defaultCodecLimits } from "./limits.js";
import { objectsIn } from "./members.js";
import { isNewKey, writeShape } from "./shapes.js";
import { BARE } from "./tags.js";
import { writeText } from "./text.js";
import { findValueKind } from "./value-kinds.js";

/** How many characters are retained of a message or stack that is too large to send whole. */
const MAX_TRUNCATED_LENGTH = 4096;

/**
 * Appends a thrown value. It is usually an Error, but anything can be thrown. An error keeps its class, name, message,
 * stack, cause and own fields. Never throws, unless memory runs out.
 */
export function encodeError(writer: ByteWriter, error: unknown, limits: CodecLimits = defaultCodecLimits): void {
	append(writer, error, { limits, repairsLosses: true });
}

/**
 * Like `encodeError`, for an error that an earlier release may read back from a store.
 * @param repairsLosses false if cycles and the like only become notes. That can halve the size
 */
export function encodeStoredError(writer: ByteWriter, error: unknown, repairsLosses = true): void {
	append(writer, error, { limits: defaultCodecLimits, repairsLosses, repeatsExtras: true });
}

interface AppendOptions extends Pick<Encoding, "limits" | "repairsLosses"> {
	readonly repeatsExtras?: boolean;
}

function append(
	writer: ByteWriter,
	error: unknown,
	{ limits, repairsLosses, repeatsExtras = false }: AppendOptions,
): void {
	const { position, busy } = writer;
	for (const attempt of [encodeWhole, encodeBare, encodeNote]) {
		writer.busy = true;
		writer.position = position;
		try {
			const encoding = new Encoding(writer, { limits, lenient: true, encode: encodeAny });
			encoding.repairsLosses = repairsLosses;
			encoding.repeatsExtras = repeatsExtras;
			attempt(encoding, error);
			encoding.claim(0);
			break;
		} catch {
			// The next attempt sends less of the error.
		}
	}
	writer.busy = busy;
}

/**
 * Decodes the value that was thrown. An error becomes an instance of its class if that class is known here
 * (`registerErrorClass`), and otherwise a plain Error that keeps the name. Values that take time to read become notes.
 * @throws SKEIN_CODEC_MALFORMED, SKEIN_CODEC_LIMIT
 */
export function decodeError(bytes: Uint8Array, start: number, end: number, limits?: CodecLimits): unknown {
	const thrown = decodeValue(bytes, start, end, limits);
	return takeLate() === undefined ? thrown : withValues(thrown);
}

/**
 * Errors and plain objects carry in their extras what 0.3.0 has no form for (error-extras.ts). Any other value keeps its
 * notes, because 0.3.0 must be able to read it, unless the program has opted in to a new form with `sendable`.
 */
function encodeWhole(encoding: Encoding, given: unknown): void {
	const thrown = isUnknownInstance(given) ? { ...given } : given;
	encodeAny(encoding, thrown);
	if (encoding.losses === 0 || !encoding.repairsLosses) return;
	const isInstance = findClassOf(thrown as object) !== undefined;
	if (!isInstance && (thrown instanceof Error || types.isNativeError(thrown))) return;
	const prototype: unknown = Object.getPrototypeOf(thrown);
	if ((prototype === Object.prototype || prototype === null) && !Object.keys(thrown as object).some(isNewKey)) {
		encodeWithExtras(encoding, thrown as Record<string, unknown>);
	} else if ([...objectsIn(thrown)].some(findClassOf)) {
		encoding.rewind(encoding.start, 0);
		writeGraphMessage(encoding, thrown);
	}
}

/**
 * Libraries throw instances of classes that do not extend `Error`. One that is not `sendable` is sent as a plain object with its
 * fields, because a note would lose the message and the code.
 */
function isUnknownInstance(thrown: unknown): thrown is object {
	if (Object.prototype.toString.call(thrown) !== "[object Object]" || thrown instanceof Error) return false;
	const prototype: unknown = Object.getPrototypeOf(thrown);
	if (prototype === null || prototype === Object.prototype || Object.keys(thrown as object).length === 0) return false;
	return findClassOf(thrown as object) === undefined && findValueKind(thrown) === undefined;
}

function encodeWithExtras(encoding: Encoding, thrown: Record<string, unknown>): void {
	const keys = Object.keys(thrown);
	let extras: string;
	try {
		extras = writeGraphText(encoding, thrown);
	} catch {
		// The `write` of a class has thrown, for example. The value keeps its notes.
		return;
	}
	encoding.rewind(encoding.start, 0);
	encoding.afterCycle = undefined;
	encoding.enter(thrown, keys.length);
	if (Object.getPrototypeOf(thrown) === null) encoding.writeByte(BARE);
	writeShape(encoding, [keys[0]!, ...keys]);
	writeText(encoding.writer, extras);
	for (const key of keys) encodeAny(encoding, thrown[key]);
	encoding.leave();
}

function encodeBare(encoding: Encoding, thrown: unknown): void {
	if (!(thrown instanceof Error || types.isNativeError(thrown))) throw thrown;
	const bare = Object.create(Object.getPrototypeOf(thrown), {
		name: { value: shortened(thrown.name) },
		message: { value: shortened(thrown.message) },
		stack: { value: shortened(thrown.stack) },
	});
	writeBareError(encoding, bare);
}

function encodeNote({ writer }: Encoding): void {
	writeText(writer, "[a thrown value that cannot be sent]");
}

const shortened = (text: unknown): string => String(text).slice(0, MAX_TRUNCATED_LENGTH);

/**
 * Creates a frame that reports a failure of Skein itself instead of a task's outcome. Its payload is the encoded error.
 * `cause` is used for a lost call only.
 */
export function failureFrame(
	kind: typeof FrameKind.lost | typeof FrameKind.refused | typeof FrameKind.threw,
	error: SkeinError,
	call = 0,
	cause: LostCause = LostCause.mayHaveRun,
): Frame {
	const writer = new ByteWriter(512);
	writer.ensure(HEADER_BYTES);
	writer.position = HEADER_BYTES;
	encodeError(writer, error);
	writeHeader(writer.view, 0, { kind, call, target: cause }, writer.position - HEADER_BYTES);
	return frameIn(copyBytes(writer.bytes, 0, writer.position));
}
