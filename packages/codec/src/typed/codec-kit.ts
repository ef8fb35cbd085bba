/** Everything that generated code may call. Generated code imports nothing, so that it works in modules of any format. */
import { types } from "node:util";
import { temporalNameOf } from "@skein/kernel";
import { isMarked, MIN_ATTACHMENT_BYTES } from "../attached.js";
import type { ByteWriter } from "../byte-writer.js";
import { encodeValue } from "../encode-value.js";
import { graphCount } from "../graph.js";
import { defaultCodecLimits } from "../limits.js";
import { latin1Write, ucs2Write } from "../text.js";
import { isOfKind } from "../value-kinds.js";
import { aligned, OWN_LATIN1, OWN_UTF16, type TypedReader } from "./typed-reader.js";
import { keyStep, memberStep, type Violation, violation, within } from "./violation.js";

const tests: Readonly<Record<string, (value: unknown) => boolean>> = {
	Date: types.isDate,
	RegExp: types.isRegExp,
	URL: (value) => value instanceof URL,
	Error: (value) => value instanceof Error || types.isNativeError(value),
	ArrayBuffer: types.isArrayBuffer,
	DataView: types.isDataView,
	Buffer: (value) => Buffer.isBuffer(value),
	Map: types.isMap,
	Set: types.isSet,
};

/** Whether a value is an instance of a built-in class, from this realm or another. */
function isBuiltIn(value: unknown, name: string): boolean {
	const test = tests[name];
	if (test !== undefined) return test(value);
	if (!ArrayBuffer.isView(value)) return temporalNameOf(value) === name;
	return (value as { [Symbol.toStringTag]?: string })[Symbol.toStringTag] === name;
}

/** Sets a member of a decoded record, whatever its name is, and keeps V8 from reserving memory below a high index. */
function setMember(record: Record<string, unknown>, key: string, value: unknown): void {
	const first = key.charCodeAt(0);
	if (first >= 0x30 && first <= 0x39) {
		record[4_294_967_294] = 0;
		delete record[4_294_967_294];
	}
	if (key in record)
		Object.defineProperty(record, key, { value, enumerable: true, writable: true, configurable: true });
	else record[key] = value;
}

/** The check of a recursive type. Without `isDirect` it asks `visit` first. */
export type RecursiveCheck = (value: unknown, isDirect?: true) => Violation | undefined;

const functions = {
	/** The newest version of the encoding that generated code may use. */
	version: 2 as number,
	anyValue,
	elements,
	endText,
	longText,
	orderOf,
	learnOrder,
	writeOrder,
	readOrder,
	isBuiltIn,
	isOfKind,
	setMember,
	violation,
	within,
	keyStep,
	memberStep,
	timeOf: Date.prototype.getTime,
	objectPrototype: Object.prototype,
	arrayPrototype: Array.prototype,
	prototypeOf: Object.getPrototypeOf as (value: object) => unknown,
} as const;

export const codecKit: typeof functions & {
	/** Set while a value with cycles is checked. See check-graph.ts. */
	visit: ((check: RecursiveCheck, value: unknown) => Violation | undefined) | undefined;
} = { ...functions, visit: undefined };

export type CodecKit = typeof codecKit;

/** V8 knows without searching that this never matches a string which it stores in one byte per character. */
const WIDE = /[^\0-\xff]/;
const MAX_TINY_LENGTH = 16;

/**
 * Finishes a message that started at `start`: writes the string section after it and its length before it.
 */
function endText(writer: ByteWriter, start: number, text: string): boolean {
	const { length } = text;
	const at = writer.position;
	if (length <= MAX_TINY_LENGTH && writeTiny(writer, text)) {
		writer.view.setUint32(start, length << 1, true);
		return writer.position - start <= defaultCodecLimits.maxBytes;
	}
	const wide = WIDE.test(text);
	const size = wide ? length * 2 : length;
	if (at - start + size > defaultCodecLimits.maxBytes) return false;
	writer.ensure(size);
	(wide ? ucs2Write : latin1Write).call(writer.bytes, text, at);
	writer.position = at + size;
	writer.view.setUint32(start, ((size << 1) | (wide ? 1 : 0)) >>> 0, true);
	return true;
}

function writeTiny(writer: ByteWriter, text: string): boolean {
	const { length } = text;
	writer.ensure(length);
	const { bytes, position } = writer;
	for (let i = 0; i < length; i++) {
		const unit = text.charCodeAt(i);
		if (unit > 0xff) return false;
		bytes[position + i] = unit;
	}
	writer.position = position + length;
	return true;
}

/** Writes a string that is too long for the string section, and reserves `extraBytes` bytes after it. */
function longText(writer: ByteWriter, text: string, extraBytes: number): void {
	const { length } = text;
	const wide = WIDE.test(text);
	writer.ensure(5 + (wide ? length * 2 : length));
	const at = writer.position;
	writer.bytes[at] = wide ? OWN_UTF16 : OWN_LATIN1;
	writer.view.setUint32(at + 1, length, true);
	const written = (wide ? ucs2Write : latin1Write).call(writer.bytes, text, at + 5);
	writer.position = at + 5 + written;
	writer.ensure(extraBytes);
}

const NOT_A_PART = Symbol("a value with attachments or cycles");

/**
 * Writes a value that only the generic codec can encode, and reserves `extraBytes` bytes after it. Throws if the value
 * cannot be sent.
 */
function anyValue(writer: ByteWriter, value: unknown, extraBytes: number): void {
	const at = writer.position;
	writer.ensure(4);
	writer.position = at + 4;
	writer.busy = false;
	const graphs = graphCount;
	encodeValue(writer, value, "value");
	writer.busy = true;
	// Attachments and cycles belong to a whole message, so the generic codec has to write all of it.
	if (graphCount !== graphs || (writer.attachments !== undefined && writer.attachments.length > 0)) throw NOT_A_PART;
	writer.view.setUint32(at, writer.position - at - 4, true);
	writer.ensure(extraBytes);
}

/** Writes the bytes of a typed array, aligned from `start`, and reserves `more` bytes after them. */
function elements(
	writer: ByteWriter,
	array: ArrayBufferView,
	place: { start: number; size: number; more: number },
): boolean {
	const { buffer, byteLength } = array;
	if (types.isSharedArrayBuffer(buffer)) return false;
	if (writer.attachments !== undefined && (byteLength >= MIN_ATTACHMENT_BYTES || isMarked(buffer))) return false;
	// Reading a detached buffer throws, and then the generic codec reports the reason.
	const bytes = new Uint8Array(buffer, array.byteOffset, byteLength);
	const head = writer.position;
	const at = aligned(head + 4 - place.start, place.size) + place.start;
	if (at - place.start + byteLength > defaultCodecLimits.maxBytes) return false;
	writer.ensure(at - head + byteLength);
	writer.view.setUint32(head, byteLength, true);
	writer.bytes.fill(0, head + 4, at);
	writer.bytes.set(bytes, at);
	writer.position = at + byteLength;
	writer.ensure(place.more);
	return true;
}

/**
 * The order of an object's keys in the encoding of a contract. The encoding sorts the members of a type by name, so the
 * object's own order is written before them: either as a list of positions, or as a mark that it is the same as in the
 * object before.
 *
 * O1  An order holds all members of the type, including those that an object lacks. So objects that have only some of
 *     the members, but in the same sequence, share one order.
 */
export interface MemberOrder {
	/** The members in the order of the type. */
	readonly names: readonly string[];
	/** The members in the order of the source text. */
	readonly declared: readonly string[];
	/** The members in the order of the last object. */
	keys: readonly string[];
	/** The position of each key in `names`. */
	places: Uint8Array;
	/**
	 * An object with all keys in this order. V8 copies it and sets its members faster than it adds them one by one.
	 * Undefined if the order is that of the source text, because the generated code has an object literal for that,
	 * which is faster still.
	 */
	model: object | undefined;
	/** The last message in which this order was written. */
	message: number;
}

function orderOf(names: readonly string[], declared = names): MemberOrder {
	return {
		names,
		declared,
		keys: declared,
		places: placesOf(declared, names),
		model: undefined,
		message: 0,
	};
}

const placesOf = (keys: readonly string[], names: readonly string[]): Uint8Array =>
	Uint8Array.from(keys, (key) => names.indexOf(key));

/** V8 remembers which kinds of values each member had. After the values set here it expects any kind. */
function modelOf(keys: readonly string[]): object {
	const model: Record<string, unknown> = {};
	for (const value of [undefined, 0, undefined]) for (const key of keys) model[key] = value;
	return model;
}

/** Adopts the key order of an object. Returns false if the object has a key that the type does not have. */
function learnOrder(order: MemberOrder, object: object): boolean {
	const keys = Object.keys(object);
	if (keys.some((key) => !order.names.includes(key))) return false;
	const own = new Set(keys);
	// A member that the object lacks stays after the member that it followed before.
	order.keys.forEach((key, at) => {
		if (!own.has(key)) keys.splice(at === 0 ? 0 : keys.indexOf(order.keys[at - 1]!) + 1, 0, key);
	});
	order.keys = keys;
	order.places = placesOf(keys, order.names);
	order.message = 0;
	return true;
}

/** Returns the position of the next byte. The caller has reserved the space. */
function writeOrder({ places }: MemberOrder, bytes: Uint8Array, at: number): number {
	for (let i = 0; i < places.length; i++) bytes[at + i] = places[i]!;
	return at + places.length;
}

/** Returns the position of the next byte. @throws SKEIN_CODEC_MALFORMED */
function readOrder(order: MemberOrder, reader: TypedReader, at: number): number {
	const { places } = order;
	const { bytes } = reader;
	const count = places.length;
	for (let i = 0; i < count; i++) {
		if (bytes[at + i] === places[i]) continue;
		// The `slice` of a Buffer would share the memory of the message.
		const given = new Uint8Array(bytes.subarray(at, at + count));
		const isWhole =
			given.length === count && new Set(given).size === count && given.every((position) => position < count);
		if (!isWhole) reader.bad("an invalid key order");
		// `places` is replaced and not changed, because an object whose members are still being read keeps using the
		// old one.
		order.places = given;
		const keys = Array.from(given, (position) => order.names[position]!);
		order.model = keys.every((key, i) => key === order.declared[i]) ? undefined : modelOf(keys);
		break;
	}
	return at + count;
}
