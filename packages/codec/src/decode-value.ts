/**
 * Decodes arguments and results from bytes that may come from anywhere.
 *
 * V1  Decoding is total: any bytes give a value or a SkeinError, in time and memory proportional to their
 *     number.
 * V2  No byte outside start..end is read, and every byte inside must be used.
 */

import { isSkeinError, SkeinError } from "@skein/kernel";
import { readAttachedBuffer } from "./attached.js";
import { readBigInt, readDate, readMap, readMatch, readRegExp, readSet, readUrl } from "./built-ins.js";
import { type AttachedBytes, Decoding, type Payload, type Shape } from "./decoding.js";
import { isExtras, readGraphText } from "./error-extras.js";
import { readError } from "./error-parts.js";
import { readReference } from "./graph.js";
import { takeLate } from "./late-values.js";
import { type CodecLimits, defaultCodecLimits } from "./limits.js";
import { readBigInt64, readCount, readFloat64, readInt8, readInt16, readInt32 } from "./numbers.js";
import { readTexts } from "./sent-texts.js";
import { readShape } from "./shapes.js";
import * as tags from "./tags.js";
import { readLatin1, readUtf16 } from "./text.js";
import { readArrayBuffer, readAttachedView, readView } from "./typed-arrays.js";
import { readKind } from "./value-kinds.js";

/**
 * Decodes the value in `bytes` from `start` up to `end`. The value shares no memory with `bytes`, but it does share
 * memory with the attachments.
 * @throws SKEIN_CODEC_MALFORMED, SKEIN_CODEC_LIMIT
 */
export function decodeValue(
	bytes: Uint8Array,
	start: number,
	end: number,
	limits: CodecLimits = defaultCodecLimits,
	attachments?: readonly AttachedBytes[],
): unknown {
	const decoding = begin({ bytes, start, end, attachments }, limits);
	try {
		const value = decodeAny(decoding);
		finish(decoding);
		return value;
	} catch (error) {
		throw asSkeinError(error);
	}
}

/**
 * Decodes the arguments of a call, as `encodeArguments` wrote them. Otherwise like `decodeValue`.
 * @throws SKEIN_CODEC_MALFORMED, SKEIN_CODEC_LIMIT
 */
export function decodeArguments(
	bytes: Uint8Array,
	start: number,
	end: number,
	limits: CodecLimits = defaultCodecLimits,
	attachments?: readonly AttachedBytes[],
): unknown[] {
	const decoding = begin({ bytes, start, end, attachments }, limits);
	try {
		const count = readCount(decoding);
		decoding.expect(count, 1);
		const args: unknown[] = [];
		for (let i = 0; i < count; i++) args.push(decodeAny(decoding));
		finish(decoding);
		if (decoding.wasGraph !== true) return args;
		return count === 1 && Array.isArray(args[0]) ? args[0] : decoding.fail("a graph that is not a list of arguments");
	} catch (error) {
		throw asSkeinError(error);
	}
}

/**
 * Decodes a count, and then that many values without cycles.
 * @throws SKEIN_CODEC_MALFORMED, SKEIN_CODEC_LIMIT
 */
export function decodeList(bytes: Uint8Array, decodeOne: (decoding: Decoding) => unknown): unknown[] {
	const decoding = begin({ bytes, start: 0, end: bytes.length, attachments: undefined }, defaultCodecLimits);
	try {
		const count = readCount(decoding);
		decoding.expect(count, 1);
		const values = new Array<unknown>(count);
		for (let i = 0; i < count; i++) values[i] = decodeOne(decoding);
		finish(decoding);
		return decoding.wasGraph === true ? decoding.fail("a misplaced graph") : values;
	} catch (error) {
		throw asSkeinError(error);
	}
}

function begin(payload: Payload, limits: CodecLimits): Decoding {
	const { bytes, start, end } = payload;
	const decoding = new Decoding(payload, limits);
	if (!(start >= 0 && start <= end && end <= bytes.length))
		decoding.fail(`the range ${start}..${end} is out of bounds`);
	if (end - start > limits.maxBytes) decoding.exceed(`a message of ${end - start} bytes`);
	return decoding;
}

function finish(decoding: Decoding): void {
	if (decoding.position !== decoding.end) decoding.fail(`${decoding.end - decoding.position} trailing bytes`);
}

/** Turns any error into a SkeinError. The engine's own limits (length of a string, memory, stack) are reported here. */
function asSkeinError(error: unknown): SkeinError {
	takeLate();
	if (isSkeinError(error)) return error;
	return new SkeinError("SKEIN_CODEC_LIMIT", `an encoded value exceeds a limit of the JavaScript engine: ${error}`, {
		cause: error,
	});
}

const FAR_INDEX = 4_294_967_294;

/** Decodes any value: the recursion over arrays and plain objects, and the choice of a decoder for everything else. */
function decodeAny(decoding: Decoding): unknown {
	return decodeAfter(decoding, decoding.byte());
}

/** Decodes the value whose first byte was `tag`. */
export function decodeAfter(decoding: Decoding, tag: number): unknown {
	if (tag < tags.SHORT_TEXT) return tag;
	if (tag < tags.SHORT_ARRAY) return readLatin1(decoding, tag - tags.SHORT_TEXT);
	if (tag < tags.KNOWN_OBJECT) return decodeArray(decoding, tag - tags.SHORT_ARRAY);
	if (tag < tags.FIRST_TAG) return decodeKnownObject(decoding, tag - tags.KNOWN_OBJECT, false);
	switch (tag) {
		case tags.INT8:
			return readInt8(decoding);
		case tags.INT16:
			return readInt16(decoding);
		case tags.INT32:
			return readInt32(decoding);
		case tags.FLOAT64:
			return readFloat64(decoding);
		case tags.TRUE:
			return true;
		case tags.FALSE:
			return false;
		case tags.NULL:
			return null;
		case tags.UNDEFINED:
			return undefined;
		case tags.LATIN1:
			return readLatin1(decoding, readCount(decoding));
		case tags.UTF16:
			return readUtf16(decoding);
		case tags.OBJECT:
			return decodeFields(decoding, readShape(decoding), {});
		case tags.EMPTY_OBJECT:
			return {};
		case tags.ARRAY:
			return decodeArray(decoding, readCount(decoding));
		default:
			return decodeRare(decoding, tag);
	}
}

function decodeRare(decoding: Decoding, tag: number): unknown {
	switch (tag) {
		case tags.BARE:
			return decodeBare(decoding);
		case tags.MAP:
			return readMap(decoding, decodeAny);
		case tags.SET:
			return readSet(decoding, decodeAny);
		case tags.DATE:
			return readDate(decoding);
		case tags.REGEXP:
			return readRegExp(decoding);
		case tags.URL_TEXT:
			return readUrl(decoding);
		case tags.BIGINT:
			return readBigInt(decoding);
		case tags.BIGINT64:
			return readBigInt64(decoding);
		case tags.ARRAY_BUFFER:
			return readArrayBuffer(decoding);
		case tags.VIEW:
			return readView(decoding);
		case tags.ATTACHED_BUFFER:
			return readAttachedBuffer(decoding);
		case tags.ATTACHED_VIEW:
			return readAttachedView(decoding);
		case tags.MATCH:
			return readMatch(decoding, decodeAny);
		case tags.ERROR:
			return readError(decoding, decodeAny);
		case tags.VALUE_KIND:
			return readKind(decoding, decodeAny);
		case tags.REFERENCE:
			return readReference(decoding);
		default:
			return decoding.fail(`unknown tag ${tag}`);
	}
}

function decodeArray(decoding: Decoding, count: number): unknown[] {
	const texts = count === 3 && decoding.depth === 0 ? readTexts(decoding) : undefined;
	if (texts !== undefined) return texts;
	decoding.enter(count, 1);
	const array: unknown[] = [];
	for (let i = 0; i < count; i++) {
		const tag = decoding.byte();
		if (tag === tags.FLOAT64) array.push(readFloat64(decoding));
		else if (tag === tags.HOLE) array.length = i + 1;
		else array.push(decodeAfter(decoding, tag));
	}
	decoding.leave();
	return array;
}

function decodeKnownObject(decoding: Decoding, slot: number, bare: boolean): object {
	const shape = decoding.shapes?.[slot] ?? decoding.fail("an object with an undefined shape");
	return decodeFields(decoding, shape, bare ? Object.create(null) : {});
}

function decodeBare(decoding: Decoding): object {
	const tag = decoding.byte();
	if (tag === tags.EMPTY_OBJECT) return Object.create(null);
	if (tag === tags.OBJECT) return decodeFields(decoding, readShape(decoding), Object.create(null));
	if (tag >= tags.KNOWN_OBJECT && tag < tags.FIRST_TAG) {
		return decodeKnownObject(decoding, tag - tags.KNOWN_OBJECT, true);
	}
	return decoding.fail("expected an object");
}

function decodeFields(decoding: Decoding, shape: Shape, object: Record<string, unknown>): object {
	const { keys } = shape;
	decoding.enter(keys.length, 1);
	if (shape.sparse) preferSparse(object);
	if (shape.guarded) return decodeGuarded(decoding, keys, object);
	for (let i = 0; i < keys.length; i++) object[keys[i]!] = decodeAny(decoding);
	decoding.leave();
	return object;
}

/**
 * Sets and deletes a very high index first. Without that, V8 reserves memory for all indexes below the first one that
 * it gets: 12 KB for a field "1023" of 3 bytes.
 */
function preferSparse(object: Record<string, unknown>): void {
	object[FAR_INDEX] = 0;
	delete object[FAR_INDEX];
}

/** Also leaves the object. */
function decodeGuarded(decoding: Decoding, keys: readonly string[], object: Record<string, unknown>): object {
	let extras: unknown;
	for (const [at, key] of keys.entries()) {
		const value = decodeAny(decoding);
		if (at === 0 && key === keys[1] && decoding.depth === 1 && decoding.references === undefined) extras = value;
		Object.defineProperty(object, key, { value, enumerable: true, writable: true, configurable: true });
	}
	decoding.leave();
	if (typeof extras !== "string" || !isExtras(extras)) return object;
	return readGraphText(decoding, { text: extras }, decodeAny) ?? object;
}
