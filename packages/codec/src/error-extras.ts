/**
 * The parts of an error that release 0.3.0 has no form for: non-enumerable fields, and fields of a thrown error with a
 * cycle, an instance or a key such as `constructor`.
 *
 * X1  They are encoded as a message of their own, which is added to the error's class ids as one more string. 0.3.0 ignores
 *     ids that it does not know, so it decodes the same error as if they were not there.
 * X2  A thrown plain object has no ids. Its first key is written twice instead, first with that string. 0.3.0 overwrites it.
 * X3  If the receiver cannot read an instance in them, it gets what 0.3.0 gets, so the error itself is not lost.
 * X4  A stored error has its simple extras a second time, as ordinary fields. So a workflow that 0.3.0 replays sees the same `status`
 *     as its first attempt. Later releases read the extras last, which hides those fields again.
 */
import { ByteWriter } from "./byte-writer.js";
import { findPrivateUses } from "./class-table.js";
import { Decoding } from "./decoding.js";
import { Encoding } from "./encoding.js";
import { isBuiltInError } from "./error-classes.js";
import { readGraph, writeGraph } from "./graph.js";
import { findUnreadableClass } from "./instances.js";
import { GRAPH } from "./tags.js";
import { latin1Slice } from "./text.js";

export interface ExtraField {
	readonly key: string;
	readonly value: unknown;
	readonly enumerable: boolean;
}

const PREFIX = "\0";
/** 0.3.0 takes what follows the last slash for the name of a class. */
const SUFFIX = "/+";

export const isExtras = (id: string | undefined): id is string => id?.startsWith(PREFIX) === true;

/** The non-enumerable fields that have their own place in the encoding of an error. */
const STANDARD: ReadonlySet<string> = new Set(["name", "message", "stack", "cause", "errors"]);

/**
 * The bytes that non-enumerable fields may add to one message. HTTP clients hide whole responses in them, which would push
 * an error past the size limit of a journal or a link.
 */
const MAX_HIDDEN_BYTES = 64 * 1024;
/** A field of up to this size is always sent, so that each of many errors keeps its status. */
const SMALL_FIELD_BYTES = 256;
/** What a large field counts for although it is left out. Otherwise each of many errors would try the same one at length. */
const FAILED_TRIAL_BYTES = 2048;

export const isSimple = (value: unknown): boolean =>
	typeof value === "string" ? value.length <= SMALL_FIELD_BYTES : /^(?:number|boolean)$/.test(typeof value);

/** The other non-enumerable own fields of an error, and the constants of its class, as far as they can be sent. */
export function hiddenFields(encoding: Encoding, error: Error): ExtraField[] {
	const fields: ExtraField[] = [];
	if (encoding.isTrial) {
		// An error may lead to others by its own such fields, so a field with one is never small.
		encoding.hiddenBytes += SMALL_FIELD_BYTES;
		return fields;
	}
	for (const key of Object.getOwnPropertyNames(error)) {
		if (STANDARD.has(key) || Object.prototype.propertyIsEnumerable.call(error, key)) continue;
		try {
			fields.push({ key, value: sendableField(encoding, error, key), enumerable: false });
		} catch {
			// Libraries hide sockets, functions and the like in such fields. These must not keep the error from being sent.
		}
	}
	// Only a constructor can create private members, so the getters that use them are sent as fields.
	for (const key of new Set(findPrivateUses(Object.getPrototypeOf(error)).getters)) {
		if (Object.hasOwn(error, key) || /^(?:name|message|stack)$/.test(key)) continue;
		try {
			const value: unknown = Reflect.get(error, key);
			// A promise cannot be sent, and nobody else would handle its rejection.
			if (value instanceof Promise) value.catch(() => undefined);
			charge(encoding, error, value);
			fields.push({ key, value, enumerable: false });
		} catch {
			// The receiver warns of the getter.
		}
	}
	return [...fields, ...inheritedFields(error)];
}

/**
 * Libraries put constants on the prototypes of their errors, such as the `status` of http-errors. The receiver may never
 * learn the class, so they are sent as fields.
 */
function inheritedFields(error: Error): ExtraField[] {
	const fields: ExtraField[] = [];
	const seen = new Set(STANDARD);
	let prototype: object | null = Object.getPrototypeOf(error);
	for (; prototype !== null && !isBuiltInError({ prototype }); prototype = Object.getPrototypeOf(prototype)) {
		for (const [key, { value }] of Object.entries(Object.getOwnPropertyDescriptors(prototype))) {
			if (isSimple(value) && !seen.has(key) && !Object.hasOwn(error, key))
				fields.push({ key, value, enumerable: false });
			seen.add(key);
		}
	}
	return fields;
}

/** Throws if the field cannot be sent, or is too large. */
function sendableField(encoding: Encoding, error: Error, key: string): unknown {
	const fields = error as unknown as Record<string, unknown>;
	// In zod 4, `instanceof ZodError` looks for the class's name in `_zod.traits`. The rest of `_zod` has functions.
	const { traits, def } = key === "_zod" ? (fields[key] as Record<string, unknown>) : {};
	if (traits instanceof Set) return { traits, def };
	if (key === "issues" && Object.hasOwn(error, "_zod")) return fields[key];
	const field = Object.getOwnPropertyDescriptor(error, key)!;
	if (!("value" in field)) throw new Error("a getter, which may have effects");
	// These are what `using` has caught. Like a `cause`, they get notes for what cannot be sent, instead of being left out.
	const isCaught = error.name === "SuppressedError" && (key === "error" || key === "suppressed");
	if (isCaught && encoding.lenient && encoding.repairsLosses) return field.value;
	if (typeof field.value !== "number" && typeof field.value !== "boolean") charge(encoding, error, field.value);
	return field.value;
}

/** Encodes the value on trial, and counts its size. Throws if it cannot be sent or does not fit. */
function charge(encoding: Encoding, error: Error, value: unknown): void {
	const maxBytes = Math.max(SMALL_FIELD_BYTES, MAX_HIDDEN_BYTES - encoding.hiddenBytes);
	const limits = { ...encoding.limits, maxBytes, maxCollection: Math.min(maxBytes, encoding.limits.maxCollection) };
	const trial = new Encoding(new ByteWriter(256), { limits, encode: encoding.encode, lenient: false, isTrial: true });
	const size = (): number => trial.writer.position + trial.hiddenBytes;
	try {
		writeGraph(trial, value, error);
		trial.claim(trial.hiddenBytes);
	} catch (refusal) {
		if (size() > SMALL_FIELD_BYTES) encoding.hiddenBytes += FAILED_TRIAL_BYTES;
		throw refusal;
	}
	if (size() > SMALL_FIELD_BYTES) encoding.hiddenBytes += size();
}

/** Returns the string to add to the ids. References to the error itself stay references to it. */
export const writeExtras = (outer: Encoding, error: Error, fields: readonly ExtraField[]): string =>
	writeGraphText(outer, flatten(fields), error);

export function writeGraphText(outer: Encoding, root: unknown, owner?: object): string {
	const writer = new ByteWriter(512);
	const encoding = new Encoding(writer, { limits: outer.limits, encode: outer.encode, lenient: true });
	encoding.hiddenBytes = outer.hiddenBytes;
	writeGraph(encoding, root, owner);
	outer.hiddenBytes = encoding.hiddenBytes;
	return `${PREFIX}${latin1Slice.call(writer.bytes, 0, writer.position)}${SUFFIX}`;
}

/** Undefined in the case of X3. */
export function readGraphText(
	outer: Decoding,
	{ text, owner }: { readonly text: string; readonly owner?: object },
	decode: (decoding: Decoding) => unknown,
): object | undefined {
	const bytes = Buffer.from(text.slice(PREFIX.length, -SUFFIX.length), "latin1");
	const decoding = new Decoding({ bytes, start: 0, end: bytes.length }, outer.limits);
	try {
		const root = decoding.byte() === GRAPH ? readGraph(decoding, decode, owner) : undefined;
		const isValid = typeof root === "object" && root !== null && decoding.position === decoding.end;
		return isValid ? root : outer.fail("a thrown value with invalid extras");
	} catch (error) {
		if (findUnreadableClass(error) === undefined) throw error;
		return undefined;
	}
}

export function readExtras(
	outer: Decoding,
	{ text, error }: { readonly text: string; readonly error: Error },
	decode: (decoding: Decoding) => unknown,
): ExtraField[] {
	const list = readGraphText(outer, { text, owner: error }, decode) ?? [];
	if (!Array.isArray(list)) return outer.fail("an error with invalid extras");
	const fields: ExtraField[] = [];
	for (let at = 0; at < list.length; at += 3) {
		const [key, value, enumerable] = list.slice(at, at + 3);
		if (typeof key !== "string") outer.fail("an error with invalid extras");
		fields.push({ key, value, enumerable: enumerable === true });
	}
	return fields;
}

const flatten = (fields: readonly ExtraField[]): unknown[] =>
	fields.flatMap(({ key, value, enumerable }) => [key, value, enumerable]);
