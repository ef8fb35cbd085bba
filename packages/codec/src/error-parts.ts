/**
 * Encodes and decodes errors: their class by its registered id, and everything else as data.
 *
 * ```
 * ERROR · count, ids of the class and of its known base classes, nearest first · name · message · u8 flags
 *       · [stack] · [cause] · [errors] · [count, key and value of each other non-enumerable field, only in a graph]
 *       · count, key and value of each own enumerable field
 * ```
 * E1  Bytes never name a constructor: an id is looked up in the table of error-classes.ts and nowhere else.
 * E2  No constructor of a registered class runs: the object is created by Error and given the prototype.
 */

import { errorCodes } from "@skein/kernel";
import { awaitClass, findUnclaimedIds } from "./await-class.js";
import { warnOfHiddenState } from "./class-table.js";
import type { Decoding } from "./decoding.js";
import type { Encoding } from "./encoding.js";
import { errorClassIds, findErrorClass, isSkeinPrototype, warnIfAmbiguous } from "./error-classes.js";
import { type ExtraField, hiddenFields, isExtras, isSimple, readExtras, writeExtras } from "./error-extras.js";
import { readCount, writeCount } from "./numbers.js";
import { Refusal } from "./refusal.js";
import { isNewKey } from "./shapes.js";
import { ERROR } from "./tags.js";
import { readText, writeText } from "./text.js";

const NAME_OWN = 1;
const NAME_ENUMERABLE = 2;
const HAS_STACK = 4;
const HAS_CAUSE = 8;
const HAS_ERRORS = 16;
const HAS_HIDDEN = 32;
const ALL_FLAGS = 63;
const MAX_IDS = 64;
/** These are sent separately from the other fields. */
const apart: ReadonlySet<string> = new Set(["name", "message", "stack"]);

export function writeError(encoding: Encoding, error: Error): void {
	const keys = Object.keys(error).filter((key) => !apart.has(key));
	if (!encoding.enter(error, keys.length)) return;
	const { depth, writer } = encoding;
	const start = writer.position;
	const extras = hiddenFields(encoding, error);
	const { hiddenBytes } = encoding;
	const lossy = writeErrorBody(encoding, error, { keys, extras });
	if (lossy.length > 0 && depth === 1 && encoding.repairsLosses) {
		// The extras of the thrown error itself carry what its fields have lost, also in errors further down.
		const whole = lossy.map((key) => ({ key, value: fieldOf(error, key), enumerable: !isHidden(error, key) }));
		const rewrite = (all: readonly ExtraField[]): void => {
			encoding.rewind(start, depth);
			encoding.hiddenBytes = hiddenBytes;
			encoding.afterCycle = undefined;
			writeErrorBody(encoding, error, { keys, extras: all });
		};
		try {
			rewrite([...extras, ...whole]);
		} catch {
			// The `write` of a class has thrown, for example. The fields keep their notes.
			rewrite(extras);
		}
	}
	encoding.leave();
}

/** Returns the keys of the fields in which a lenient encoding has lost a cycle, a key or an instance. */
function writeErrorBody(
	encoding: Encoding,
	error: Error,
	{ keys, extras }: { readonly keys: readonly string[]; readonly extras: readonly ExtraField[] },
): string[] {
	const { writer, isLegacy } = encoding;
	const hasCause = isHidden(error, "cause");
	const hasErrors = isHidden(error, "errors");
	const isInline = extras.length > 0 && encoding.graph !== undefined;
	const flags = (hasCause ? HAS_CAUSE : 0) | (hasErrors ? HAS_ERRORS : 0) | (isInline ? HAS_HIDDEN : 0);
	writeErrorHead(encoding, error, { flags, extras: isInline ? [] : extras });
	const lossy = isLegacy ? keys.filter(isNewKey) : [];
	encoding.losses += lossy.length;
	const sent = lossy.length === 0 ? keys : keys.filter((key) => !isNewKey(key));
	const write = (key: string, read = (): unknown => fieldOf(error, key)): void => {
		const { losses } = encoding;
		if (writeField(encoding, key, read) && encoding.losses > losses) lossy.push(key);
	};
	if (hasCause) write("cause");
	if (hasErrors) write("errors");
	if (isInline) {
		writeCount(writer, extras.length);
		for (const { key, value } of extras) {
			writeText(writer, key);
			write(key, () => value);
		}
	}
	const repeated = encoding.repeatsExtras && !isInline ? extras.filter(isRepeatable) : [];
	writeCount(writer, sent.length + repeated.length);
	for (const key of sent) {
		writeText(writer, key);
		write(key);
	}
	for (const { key, value } of repeated) {
		writeText(writer, key);
		write(key, () => value);
	}
	return lossy;
}

const isRepeatable = ({ key, value, enumerable }: ExtraField): boolean =>
	!enumerable && isSimple(value) && !isNewKey(key);

const fieldOf = (error: Error, key: string): unknown => (error as unknown as Record<string, unknown>)[key];

/** Writes what must arrive even if nothing else of the error can: class, name, message and stack, without any field. */
export function writeBareError(encoding: Encoding, error: Error): void {
	writeErrorHead(encoding, error, { flags: 0, extras: [] });
	writeCount(encoding.writer, 0);
}

function writeErrorHead(
	encoding: Encoding,
	error: Error,
	{ flags, extras }: { readonly flags: number; readonly extras: readonly ExtraField[] },
): void {
	const { writer } = encoding;
	const ids = findUnclaimedIds(error) ?? errorClassIds(error);
	const stack = textOf(error, "stack");
	const name = Object.getOwnPropertyDescriptor(error, "name");
	let all = flags | (stack === "" ? 0 : HAS_STACK);
	if (name !== undefined) all |= name.enumerable ? NAME_OWN | NAME_ENUMERABLE : NAME_OWN;
	writer.ensure(1);
	writer.bytes[writer.position++] = ERROR;
	// The first id must be that of a class.
	const sent =
		extras.length === 0 ? ids : [...(ids.length === 0 ? ["Error"] : ids), writeExtras(encoding, error, extras)];
	writeCount(writer, sent.length);
	for (const id of sent) writeText(writer, id);
	writeText(writer, nameOf(error, ids));
	writeText(writer, textOf(error, "message"));
	writer.ensure(1);
	writer.bytes[writer.position++] = all;
	if (stack !== "") writeText(writer, stack);
}

/** In a lenient encoding, a field that cannot be read because its getter throws becomes a note. The result is then false. */
function writeField(encoding: Encoding, key: string, read: () => unknown): boolean {
	const { position } = encoding.writer;
	const { depth } = encoding;
	try {
		encoding.encode(encoding, read());
		return true;
	} catch (thrown) {
		const refusal = Refusal.within(thrown, { kind: "property", key });
		if (!encoding.lenient) throw refusal;
		encoding.rewind(position, depth);
		writeText(encoding.writer, `[${refusal.reason}]`);
		return false;
	}
}

const isHidden = (error: Error, key: string): boolean =>
	Object.getOwnPropertyDescriptor(error, key)?.enumerable === false;

/** The receiver may not know the class. Then it gets the error's own name, or else that of its constructor. */
function nameOf(error: Error, ids: readonly string[]): string {
	const name = textOf(error, "name");
	const nearest: Error = findErrorClass(ids.find((id) => findErrorClass(id) !== undefined) ?? "Error")?.prototype;
	const isNamed = Object.hasOwn(error, "name") || name !== textOf(nearest, "name");
	if (isNamed || Object.getPrototypeOf(error) === nearest) return name;
	const className: unknown = error.constructor?.name;
	return typeof className === "string" && className !== "" ? className : name;
}

export function readError(decoding: Decoding, decode: (decoding: Decoding) => unknown): Error {
	decoding.enter(0, 0);
	const ids: string[] = [];
	const idCount = readCount(decoding);
	if (idCount > MAX_IDS) decoding.fail("an error with too many class ids");
	for (let i = 0; i < idCount; i++) ids.push(readText(decoding));
	const extras = decoding.references === undefined && isExtras(ids.at(-1)) ? ids.pop() : undefined;
	const name = readText(decoding);
	const message = readText(decoding);
	const flags = decoding.byte();
	if (flags > ALL_FLAGS) decoding.fail("an error with unknown flags");
	const stack = flags & HAS_STACK ? readText(decoding) : undefined;
	const hidden = new Map<string, unknown>();
	if (flags & HAS_CAUSE) hidden.set("cause", decode(decoding));
	if (flags & HAS_ERRORS) hidden.set("errors", decode(decoding));
	if (flags & HAS_HIDDEN) for (const [key, value] of readFields(decoding, decode)) hidden.set(key, value);
	const parts: ErrorParts = { ids, name, message, stack, hidden, fields: readFields(decoding, decode) };
	decoding.leave();
	const ownName = flags & NAME_OWN ? (flags & NAME_ENUMERABLE ? "enumerable" : "hidden") : "inherited";
	const error = reviveError(parts, ownName);
	const extraFields = extras === undefined ? [] : readExtras(decoding, { text: extras, error }, decode);
	for (const { key, value, enumerable } of extraFields) {
		if (!apart.has(key) && !breaksBrand(error, key, value)) define(error, key, value, enumerable);
	}
	warnOfHiddenState(error);
	return error;
}

const breaksBrand = (error: Error, key: string, value: unknown): boolean =>
	BRAND in error &&
	(key === "code" || key === "retryable" || (key === "details" && (typeof value !== "object" || value === null)));

function readFields(decoding: Decoding, decode: (decoding: Decoding) => unknown): Map<string, unknown> {
	const fields = new Map<string, unknown>();
	const count = readCount(decoding);
	decoding.expect(count, 2);
	for (let i = 0; i < count; i++) {
		const key = readText(decoding);
		if (apart.has(key)) decoding.fail(`an error with a duplicate ${key}`);
		fields.set(key, decode(decoding));
	}
	return fields;
}

export interface ErrorParts {
	readonly ids: readonly string[];
	readonly name: string;
	readonly message: string;
	readonly stack: string | undefined;
	/** Own fields that are not enumerable, such as `cause` and `errors`. */
	readonly hidden: ReadonlyMap<string, unknown>;
	readonly fields: Map<string, unknown>;
}

const BRAND = Symbol.for("skein.error");

/** Builds an error from its decoded parts, in the nearest class that this realm knows. */
function reviveError(parts: ErrorParts, ownName: "inherited" | "hidden" | "enumerable"): Error {
	const { fields, hidden, message, name } = parts;
	const prototype = prototypeFor(parts);
	const error = create(prototype, message, name);
	define(error, "stack", parts.stack ?? `${name}: ${message}`);
	if (ownName === "enumerable") define(error, "name", name, true);
	else if (ownName === "hidden" || textOf(error, "name") !== name) define(error, "name", name);
	for (const [key, value] of hidden) define(error, key, value);
	if (isSkeinPrototype(prototype)) brand(error, fields);
	for (const [key, value] of fields) define(error, key, value, true);
	const [nearest] = parts.ids;
	if (nearest === undefined) return error;
	if (findErrorClass(nearest) === undefined) awaitClass(error, parts.ids);
	else warnIfAmbiguous(nearest);
	return error;
}

function prototypeFor({ ids, fields }: ErrorParts): Error {
	for (const id of ids) {
		const prototype = findErrorClass(id)?.prototype as Error | undefined;
		if (prototype !== undefined && (!isSkeinPrototype(prototype) || isCode(fields.get("code")))) return prototype;
	}
	return Error.prototype;
}

/**
 * Creates a real error object (`util.types.isNativeError`). The one exception is DOMException, which is not one on the
 * platform itself.
 */
function create(prototype: Error, message: string, name: string): Error {
	// Only the constructor of DOMException can set its name and message.
	if (prototype === DOMException.prototype) return new DOMException(message, name);
	// The stack is replaced by the sender's, so capturing one here would be wasted. Frozen built-ins refuse the change.
	const { stackTraceLimit } = Error;
	const isLimited = Reflect.set(Error, "stackTraceLimit", 0);
	const error = message === "" ? new Error() : new Error(message);
	if (isLimited) Error.stackTraceLimit = stackTraceLimit;
	return prototype === Error.prototype ? error : Object.setPrototypeOf(error, prototype);
}

/** Makes sure that the error has all properties that a SkeinError promises, whatever the bytes contain. */
function brand(error: Error, fields: Map<string, unknown>): void {
	Object.defineProperty(error, BRAND, { value: true });
	fields.set("retryable", errorCodes[fields.get("code") as keyof typeof errorCodes].retryable);
	const details = fields.get("details");
	if (typeof details !== "object" || details === null) fields.set("details", {});
}

const isCode = (code: unknown): boolean => typeof code === "string" && Object.hasOwn(errorCodes, code);

function define(error: Error, key: string, value: unknown, enumerable = false): void {
	Object.defineProperty(error, key, { value, enumerable, writable: true, configurable: true });
}

/** Reads a string property of an error that may define it in any way. Empty if it is absent or cannot be read. */
function textOf(error: Error, key: "name" | "message" | "stack"): string {
	try {
		const value: unknown = error[key];
		return value === undefined ? "" : String(value);
	} catch {
		return "";
	}
}
