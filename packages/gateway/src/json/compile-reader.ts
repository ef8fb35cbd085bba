/**
 * Turns a type into a function that makes a value of this type from JSON, or refuses it.
 *
 * J1  a value is never changed to fit: "3" is not a number, and a member that the type does not have is a mistake.
 * J2  null is read as undefined if undefined is allowed and null is not.
 * J3  in a union, the option that JSON can represent directly wins: a text is read as a string and not as a Date.
 */

import { nearestName } from "@skein/kernel";
import { type ObjectModel, type TupleModel, type TypeModel, templatePattern, typeText } from "@skein/macros/types";
import { LongInteger, MAX_DIGITS, readBigint, withNumber } from "./parse-json.js";
import { builtInForms, numbersOf } from "./read-built-in.js";
import { MISFIT, type Misfit, type Reading } from "./reading.js";
import { findBuffer } from "./write-json.js";

export type Reader = (json: unknown, reading: Reading) => unknown;

/** The recursive types around a part, the innermost first. */
type Around = readonly { reader: Reader }[];

const MAX_NAME_LENGTH = 100;
const SHORTER = `bigint of at most ${MAX_DIGITS} digits`;

export function compileReader(type: TypeModel, around: Around = []): Reader {
	const name = nameOf(type);
	switch (type.kind) {
		case "any":
			return readPlain;
		case "undefined":
			return (json, reading) => (json === null || json === undefined ? undefined : reading.refuse("nothing", json));
		case "null":
			return (json, reading) => (json === null ? json : reading.refuse(name, json));
		case "number":
			return (json, reading) => (Number.isFinite(json) ? json : (numberIn(json) ?? reading.refuse(name, json)));
		case "boolean":
			return (json, reading) => (typeof json === "boolean" ? json : reading.refuse(name, json));
		case "string": {
			const { template } = type;
			const pattern = template === undefined ? undefined : new RegExp(templatePattern(template).slice(1, -1));
			return (json, reading) =>
				typeof json === "string" && (pattern === undefined || pattern.test(json)) ? json : reading.refuse(name, json);
		}
		case "bigint":
			return (json, reading) =>
				readBigint(json) ?? reading.refuse(isLong(json) ? SHORTER : "bigint as a string or a whole number", json);
		case "literal": {
			const { value } = type;
			const read = typeof value === "bigint" ? readBigint : withNumber;
			return (json, reading) => (read(json) === value ? value : reading.refuse(name, json, true));
		}
		case "array":
			return type.item.kind === "number"
				? readNumbers(readItems(compileReader(type.item, around), name, (items) => items))
				: readItems(compileReader(type.item, around), name, (items) => items);
		case "set":
			return readItems(compileReader(type.item, around), name, (items) => new Set(items));
		case "map":
			return readMap(compileReader(type.key, around), compileReader(type.value, around), name);
		case "tuple":
			return readTuple(type, around, name);
		case "object":
			return readObject(type, around, name);
		case "built-in": {
			const { expected, read } = builtInForms[type.name];
			return (json, reading) => read(findBuffer(json, reading.buffers) ?? json) ?? reading.refuse(expected, json);
		}
		case "union":
			return readUnion(type.of, around, name);
		case "recursive": {
			const own = { reader: undefined as unknown as Reader };
			own.reader = compileReader(type.of, [own, ...around]);
			return own.reader;
		}
		case "self": {
			const meant = around[type.up];
			return (json, reading) => meant!.reader(json, reading);
		}
		default:
			return (_json, reading) => reading.refuse(`${name}, which JSON cannot represent`, _json);
	}
}

function nameOf(type: TypeModel): string {
	const text = typeText(type);
	return text.length <= MAX_NAME_LENGTH ? text : type.kind === "union" ? "one of several types" : type.kind;
}

function readPart(read: Reader, json: unknown, step: string | number, reading: Reading): unknown {
	reading.path.push(step);
	const value = reading.mayGoOn() ? read(json, reading) : reading.refuseAs("the value is too complex to validate");
	reading.path.pop();
	return value;
}

function readItems(read: Reader, name: string, wrap: (items: unknown[]) => unknown): Reader {
	return (json, reading) => {
		if (!Array.isArray(json)) return reading.refuse(name, json);
		const items = new Array<unknown>(json.length);
		for (let at = 0; at < json.length; at += 1) {
			const item = readPart(read, json[at], at, reading);
			if (item === MISFIT) return MISFIT;
			items[at] = item;
		}
		return wrap(items);
	};
}

/** A list of numbers may also be sent as a buffer. */
function readNumbers(readList: Reader): Reader {
	return (json, reading) => {
		const view = findBuffer(json, reading.buffers);
		const numbers = view && numbersOf(view);
		return numbers === undefined ? readList(json, reading) : Array.from(numbers);
	};
}

/** A list of keys and values. It may also be an object if the keys are texts. */
function readMap(readKey: Reader, readValue: Reader, name: string): Reader {
	const entry = readTupleOf([readKey, readValue], 2, undefined, "a key and its value");
	const readList = readItems(entry, name, (entries) => new Map(entries as [unknown, unknown][]));
	return (json, reading) => {
		if (!isObject(json)) return readList(json, reading);
		const read = new Map<unknown, unknown>();
		for (const [key, member] of Object.entries(json)) {
			const own = readPart(readKey, key, key, reading);
			const value = own === MISFIT ? MISFIT : readPart(readValue, member, key, reading);
			if (value === MISFIT) return MISFIT;
			read.set(own, value);
		}
		return read;
	};
}

function readTuple({ items, rest }: TupleModel, around: Around, name: string): Reader {
	const readers = items.map(({ type, optional }) => optionally(compileReader(type, around), type, optional));
	const required = items.filter(({ optional }) => !optional).length;
	return readTupleOf(readers, required, rest === undefined ? undefined : compileReader(rest, around), name);
}

function readTupleOf(readers: readonly Reader[], required: number, rest: Reader | undefined, name: string): Reader {
	return (json, reading) => {
		if (!Array.isArray(json)) return reading.refuse(name, json);
		const length = Math.max(json.length, required);
		const items = new Array<unknown>(length);
		for (let at = 0; at < length; at += 1) {
			const item = readPart(readers[at] ?? rest ?? refuseMore, json[at], at, reading);
			if (item === MISFIT) return MISFIT;
			items[at] = item;
		}
		return items;
	};
}

const isLong = (json: unknown): boolean =>
	json instanceof LongInteger || (typeof json === "string" && json.length > MAX_DIGITS);

const numberIn = (json: unknown): number | undefined => (json instanceof LongInteger ? json.number : undefined);

const refuseMore: Reader = (json, reading) => reading.refuse("nothing more", json);

const isObject = (json: unknown): json is Readonly<Record<string, unknown>> =>
	typeof json === "object" && json !== null && !Array.isArray(json) && !(json instanceof LongInteger);

/** If undefined is allowed and null is not, null is read as undefined. */
function optionally(read: Reader, type: TypeModel, optional: boolean): Reader {
	if (!optional || takesNull(type)) return read;
	return (json, reading) => (json === null || json === undefined ? undefined : read(json, reading));
}

const takesNull = (type: TypeModel): boolean =>
	type.kind === "null" || type.kind === "any" || (type.kind === "union" && type.of.some(takesNull));

function readObject({ members, index }: ObjectModel, around: Around, name: string): Reader {
	const readers = new Map(
		members.map((one) => [one.name, optionally(compileReader(one.type, around), one.type, one.optional)]),
	);
	const required = members.filter(({ optional }) => !optional).map((one) => one.name);
	// These members show which option of a union is meant, so they are checked first.
	const marks = members.filter(({ type }) => type.kind === "literal").map((one) => one.name);
	const readOther = index === undefined ? undefined : compileReader(index, around);
	const refuseUnknown = (key: string): Reader => {
		const nearest = nearestName(key, [...readers.keys()]);
		const hint = nearest === undefined ? "" : `; did you mean "${nearest}"?`;
		return (_json, reading) => reading.refuseAs(`the type has no such property${hint}`);
	};
	return (json, reading) => {
		if (!isObject(json)) return reading.refuse(name, json);
		for (const key of marks) {
			const mark = Object.hasOwn(json, key) ? json[key] : undefined;
			if (readPart(readers.get(key)!, mark, key, reading) === MISFIT) return MISFIT;
		}
		const object: Record<string, unknown> = {};
		for (const key of Object.keys(json)) {
			const value = readPart(readers.get(key) ?? readOther ?? refuseUnknown(key), json[key], key, reading);
			if (value === MISFIT) return MISFIT;
			if (value !== undefined) setOwn(object, key, value);
		}
		for (const key of required) {
			if (Object.hasOwn(object, key)) continue;
			const value = readPart(readers.get(key)!, undefined, key, reading);
			if (value === MISFIT) return MISFIT;
			setOwn(object, key, value);
		}
		return object;
	};
}

/** An assignment to an inherited name could call a setter, and that of `__proto__` would change the prototype. */
function setOwn(object: Record<string, unknown>, key: string, value: unknown): void {
	if (key in object)
		Object.defineProperty(object, key, { value, enumerable: true, writable: true, configurable: true });
	else object[key] = value;
}

/** Kinds that JSON can represent directly. They win if a value fits several options. */
const OWN: ReadonlySet<TypeModel["kind"]> = new Set([
	"null",
	"boolean",
	"number",
	"string",
	"literal",
	"array",
	"tuple",
	"object",
]);

function readUnion(of: readonly TypeModel[], around: Around, name: string): Reader {
	const ordered = [...of.filter(({ kind }) => OWN.has(kind)), ...of.filter(({ kind }) => !OWN.has(kind))];
	const readers = ordered.map((one) => compileReader(one, around));
	return (json, reading) => {
		const before = reading.misfit;
		const misfits: Misfit[] = [];
		for (const read of readers) {
			const value = read(json, reading);
			if (value !== MISFIT) {
				reading.misfit = before;
				return value;
			}
			misfits.push(reading.misfit!);
		}
		const inner = misfits.filter(({ path }) => path.length > reading.path.length);
		if (inner.length === 0) return reading.refuse(name, json);
		reading.misfit = nearestOf(inner);
		return MISFIT;
	};
}

/** A mistake inside one option says more than the statement that no option fits. */
function nearestOf(misfits: readonly Misfit[]): Misfit {
	const meant = misfits.filter(({ isOther }) => !isOther);
	if (meant.length > 0) return meant.reduce((one, other) => (other.path.length > one.path.length ? other : one));
	const [first] = misfits;
	const expected = [...new Set(misfits.map((one) => one.expected))].join(" | ");
	return { ...first!, expected, what: first!.what.replace(first!.expected, () => expected) };
}

/** For an unknown type, every JSON value is accepted, as long as nothing in it is lost. */
function readPlain(json: unknown, reading: Reading): unknown {
	if (json instanceof LongInteger) return json.number ?? reading.refuse("a number or a string", json);
	if (typeof json !== "object" || json === null) return json;
	for (const [key, part] of Object.entries(json)) {
		const step = Array.isArray(json) ? Number(key) : key;
		const read = readPart(readPlain, part, step, reading);
		if (read === MISFIT) return MISFIT;
		if (read !== part) (json as Record<string, unknown>)[key] = read;
	}
	return json;
}
