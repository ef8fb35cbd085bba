/** Encodes one value of a message: the recursion over its containers, and the choice of an encoder for each kind. */

import { types } from "node:util";
import { writeSharedMemory } from "./attached.js";
import { hasNewFiles } from "./blobs.js";
import { isMatch, writeBigInt, writeDate, writeMap, writeMatch, writeRegExp, writeSet, writeUrl } from "./built-ins.js";
import { classTable, type SendableClass, warnOfSymbolFields } from "./class-table.js";
import type { Encoding } from "./encoding.js";
import { writeError } from "./error-parts.js";
import { CUSTOM_FORM, OWN_CONSTRUCTOR_FORM } from "./instances.js";
import { ValueNotReady } from "./late-values.js";
import { writeCount, writeNumber } from "./numbers.js";
import { Refusal } from "./refusal.js";
import { SentTexts, writeTexts } from "./sent-texts.js";
import { isNewKey, writeShape } from "./shapes.js";
import { ARRAY, BARE, EMPTY_OBJECT, FALSE, HOLE, NULL, SHORT_ARRAY, SHORT_ARRAY_MAX, TRUE, UNDEFINED } from "./tags.js";
import { findTemporalClass } from "./temporal-classes.js";
import { writeText } from "./text.js";
import { viewEncoders, writeArrayBuffer, writeSharedBuffer } from "./typed-arrays.js";
import { writeKind, writeKindTag, writeParts } from "./value-kinds.js";

type ObjectEncoder = (encoding: Encoding, value: never) => void;

/** A string of at least this length is checked against the limits before it is written. */
const LONG_STRING_LENGTH = 65_536;

/** While vitest or Jest fakes the time, `Date` is another class, `ClockDate`. */
const dates = Date.prototype;

/** The types of Node have no names for WebAssembly. With `--jitless` there is none. */
const { WebAssembly } = globalThis as unknown as { WebAssembly?: { readonly Memory: { readonly prototype: object } } };

/**
 * Encoders by prototype. An instance of a class that extends a built-in one has another prototype, so it is treated as
 * a class instance and refused.
 */
const encoders: ReadonlyMap<object, ObjectEncoder> = new Map<object, ObjectEncoder>([
	[Map.prototype, writeMap],
	[Set.prototype, writeSet],
	[dates, writeDate],
	[RegExp.prototype, writeRegExp],
	[URL.prototype, writeUrl],
	[ArrayBuffer.prototype, writeArrayBuffer],
	[SharedArrayBuffer.prototype, writeSharedBuffer],
	[SentTexts.prototype, writeTexts],
	...(WebAssembly === undefined ? [] : ([[WebAssembly.Memory.prototype, writeSharedMemory]] as const)),
	...viewEncoders,
]);

/**
 * Encodes any value: the recursion over arrays and plain objects, and the choice of an encoder for everything else.
 *
 * Only own enumerable fields with string keys are sent, and each is read once.
 */
export function encodeAny(encoding: Encoding, value: unknown): void {
	switch (typeof value) {
		case "number":
			writeNumber(encoding.writer, value);
			break;
		case "string":
			if (value.length > LONG_STRING_LENGTH) encoding.claimText(value.length);
			writeText(encoding.writer, value);
			break;
		case "object":
			if (value === null) writeTag(encoding, NULL);
			else encodeObject(encoding, value);
			break;
		case "boolean":
			writeTag(encoding, value ? TRUE : FALSE);
			break;
		case "undefined":
			writeTag(encoding, UNDEFINED);
			break;
		case "bigint":
			writeBigInt(encoding, value);
			break;
		default:
			if (typeof value !== "function" || !writeKind(encoding, value)) encoding.refuse(value);
	}
}

function writeTag({ writer }: Encoding, tag: number): void {
	writer.ensure(1);
	writer.bytes[writer.position++] = tag;
}

function encodeObject(encoding: Encoding, value: object): void {
	const prototype: object | null = Object.getPrototypeOf(value);
	if (prototype === Object.prototype) encodeFields(encoding, value as Record<string, unknown>, false);
	else if (prototype === Array.prototype && Array.isArray(value)) encodeArray(encoding, value);
	else if (prototype === null) encodeFields(encoding, value as Record<string, unknown>, true);
	else encodeInstance(encoding, value, prototype);
}

function encodeInstance(encoding: Encoding, value: object, prototype: object): void {
	const encoder = encoders.get(prototype);
	const known = encoder === undefined ? classTable.byPrototype.get(prototype) : undefined;
	if (encoder !== undefined) encoder(encoding, value as never);
	else if (encoding.isPlainOnly && (known !== undefined || value instanceof Error || types.isNativeError(value)))
		encoding.refuse(value);
	else if (known !== undefined) encodeSendable(encoding, value, known);
	else if (value instanceof Error || types.isNativeError(value)) writeError(encoding, value);
	else if (!writeKind(encoding, value)) {
		const temporal = findTemporalClass(prototype);
		if (temporal === undefined) encodeForeign(encoding, value, prototype);
		else encodeSendable(encoding, value, temporal);
	}
}

/** Inside a thrown value, an instance is written as 0.3.0 did. The extras of that value carry it whole. */
function encodeAsUnregistered(encoding: Encoding, value: object): void {
	encoding.losses += 1;
	if (value instanceof Error) writeError(encoding, value);
	else encoding.refuse(value);
}

/** Whether instances with this prototype have an encoding of their own. */
export const isBuiltInPrototype = (prototype: object): boolean =>
	encoders.has(prototype) || prototype === Object.prototype || prototype === Array.prototype;

/** See instances.ts for the parts. */
function encodeSendable(encoding: Encoding, value: object, known: SendableClass): void {
	if (encoding.isLegacy && encoding.depth > 0) {
		encodeAsUnregistered(encoding, value);
		return;
	}
	if (known.custom !== undefined) {
		const data = known.custom.write(value);
		try {
			writeParts(encoding, value, { tag: known.tag, parts: [data, CUSTOM_FORM] });
		} catch (error) {
			if (ValueNotReady.in(error) !== undefined) refuseNewBlobs(known, data, known.custom.write(value));
			throw error;
		}
		return;
	}
	warnOfSymbolFields(known, value);
	const fields: Record<string, unknown> = { ...value };
	const hasOwnConstructor =
		known.hasOwnConstructor ?? (Object.hasOwn(fields, "constructor") && value.constructor === known.of);
	if (hasOwnConstructor) Reflect.deleteProperty(fields, "constructor");
	const keys = Object.keys(fields);
	if (!encoding.enter(value, keys.length)) return;
	// The decoder enters the parts, and then the fields.
	if (++encoding.depth > encoding.limits.maxDepth) throw encoding.tooDeep();
	writeKindTag(encoding, known.tag);
	writeTag(encoding, SHORT_ARRAY + (hasOwnConstructor ? 2 : 1));
	if (keys.length === 0) writeTag(encoding, EMPTY_OBJECT);
	else {
		writeShape(encoding, keys);
		encodeFieldValues(encoding, fields, keys);
	}
	if (hasOwnConstructor) writeTag(encoding, OWN_CONSTRUCTOR_FORM);
	encoding.depth -= 2;
}

/** A message is written again once the bytes of a Blob are read. If `write` then returns another Blob, that never ends. */
function refuseNewBlobs({ of }: SendableClass, data: unknown, again: unknown): void {
	if (!hasNewFiles(data, again)) return;
	const reason = `the write function of class ${of.name} creates a new Blob each time; return its bytes, or a Blob that the instance holds`;
	throw new Refusal("SKEIN_CODEC_UNSENDABLE", reason);
}

function encodeArray(encoding: Encoding, array: readonly unknown[]): void {
	const { length } = array;
	if (!encoding.enter(array, length)) return;
	if (arrayChecks.left > 0 && !encoding.lenient && !encoding.isTrial) warnOfArrayFields(array);
	// The array of a regular expression's match starts with the matched string.
	if (typeof array[0] === "string" && isMatch(array)) writeMatch(encoding, array);
	if (length <= SHORT_ARRAY_MAX) writeTag(encoding, SHORT_ARRAY + length);
	else {
		writeTag(encoding, ARRAY);
		writeCount(encoding.writer, length);
	}
	let index = 0;
	try {
		for (; index < length; index++) {
			const member = array[index];
			if (member === undefined && !(index in array)) writeTag(encoding, HOLE);
			else encodeAny(encoding, member);
		}
	} catch (error) {
		throw Refusal.within(error, { kind: "index", index });
	}
	encoding.leave();
}

function encodeFields(encoding: Encoding, object: Record<string, unknown>, bare: boolean): void {
	const keys = Object.keys(object);
	if (keys.length === 0) {
		// Without this refusal the object would be sent as `{}`. The sender needs the refusal, because it looks for
		// streams among the values that could not be sent.
		if (Symbol.asyncIterator in object) {
			encoding.refuse(object);
			return;
		}
		if (encoding.graph !== undefined) {
			if (!encoding.enter(object, 0)) return;
			encoding.leave();
		}
		if (bare) writeTag(encoding, BARE);
		writeTag(encoding, EMPTY_OBJECT);
		return;
	}
	if (!encoding.enter(object, keys.length)) return;
	if (encoding.lenient && encoding.isLegacy && keys.some(isNewKey)) {
		encoding.noteLoss(`[the key ${JSON.stringify(keys.find(isNewKey))} cannot be sent]`);
	} else {
		if (bare) writeTag(encoding, BARE);
		writeShape(encoding, keys);
		encodeFieldValues(encoding, object, keys);
	}
	encoding.leave();
}

/**
 * `for in` visits the own keys first and in the order of Object.keys. V8 reads fields faster this way than by a list of
 * keys.
 */
function encodeFieldValues(encoding: Encoding, object: Record<string, unknown>, keys: readonly string[]): void {
	let read = 0;
	try {
		for (const key in object) {
			if (key !== keys[read]) break;
			encodeAny(encoding, object[key]);
			read++;
		}
	} catch (error) {
		throw Refusal.within(error, { kind: "property", key: keys[read]! });
	}
	if (read !== keys.length) throw new Refusal("SKEIN_CODEC_UNSENDABLE", "it was modified while it was being encoded");
}

/** `left` is how many more members of arrays this thread examines for named fields. */
const arrayChecks = { left: 100_000 };

/** What an array counts for besides its members, so that at most a thousand are examined. */
const COST_PER_ARRAY = 100;

/**
 * Warns that the named fields of an array are not sent. JavaScript can list them only together with all indexes, which takes
 * longer than encoding the array. So each thread examines only its first arrays, and later ones cost nothing.
 */
function warnOfArrayFields(array: readonly unknown[]): void {
	const fits = array.length <= arrayChecks.left;
	arrayChecks.left -= COST_PER_ARRAY + (fits ? array.length : 0);
	if (!fits || isMatch(array)) return;
	// Indexes come first.
	const name = Object.keys(array).at(-1);
	if (name === undefined || /^\d+$/.test(name)) return;
	arrayChecks.left = 0;
	process.emitWarning(
		`the field ${JSON.stringify(name)} of an array is not sent, because an array arrives with its members only; send an object with both: { items, ${name}: items.${name} }`,
		{ type: "SkeinWarning", code: "SKEIN_CODEC_UNSENDABLE" },
	);
}

/** Plain objects, arrays and built-ins of another realm (`node:vm`) have prototypes that the table above cannot contain. */
function encodeForeign(encoding: Encoding, value: object, prototype: object): void {
	// Parsers of query strings, such as that of fastify, inherit from an empty object, which V8 makes faster than from none.
	if (Object.getPrototypeOf(prototype) === null && Reflect.ownKeys(prototype).length === 0) {
		encodeFields(encoding, value as Record<string, unknown>, true);
		return;
	}
	const name = prototype.constructor?.name;
	const own = foreignPrototype(value, name);
	if (name === "Object" && Object.getPrototypeOf(prototype) === null) {
		encodeFields(encoding, value as Record<string, unknown>, false);
	} else if (name === "Array" && Array.isArray(value)) encodeArray(encoding, value);
	else if (own === undefined) encoding.refuse(value);
	else encoders.get(own)!(encoding, value as never);
}

function foreignPrototype(value: object, name: string): object | undefined {
	if (name === "Map" && types.isMap(value)) return Map.prototype;
	if (name === "Set" && types.isSet(value)) return Set.prototype;
	if ((name === "Date" || name === "ClockDate") && types.isDate(value)) return dates;
	if (name === "RegExp" && types.isRegExp(value)) return RegExp.prototype;
	if (name === "ArrayBuffer" && types.isArrayBuffer(value)) return ArrayBuffer.prototype;
	if (!ArrayBuffer.isView(value)) return undefined;
	return viewEncoders.find(([known]) => known.constructor.name === name)?.[0];
}
