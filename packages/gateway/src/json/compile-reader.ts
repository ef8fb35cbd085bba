/**
 * Compiles a type to a function that validates JSON and converts it to a value of that type.
 *
 * J1  values are never coerced: "3" is not a number, and an unknown property is an error.
 * J2  null is read as undefined if undefined is allowed and null is not.
 * J3  in a union, the variant that JSON can represent directly wins: a string is read as a string and not as a Date.
 * J4  a WebSocket delivers dates, maps and the like as such. They match only their own type.
 * J5  an array that is sent out of band is never read as an object, and keeps its type in a union of typed arrays.
 */

import { nearestName } from "@skein/kernel";
import {
	type BuiltInName,
	displayText,
	type ObjectModel,
	type TupleModel,
	type TypeModel,
	templatePattern,
} from "@skein/macros/types";
import { expectedBigint, LongInteger, readBigint, withNumber } from "./parse-json.js";
import { isConverted, isObject, numbersOf, readBuiltIn } from "./read-built-in.js";
import { MISMATCH, type Mismatch, type ReadState } from "./read-state.js";
import { findBuffer, isBuiltIn } from "./write-json.js";

export type Reader = (json: unknown, state: ReadState) => unknown;

/** The recursive types that enclose a type, innermost first. */
type Enclosing = readonly { reader: Reader }[];

const MAX_NAME_LENGTH = 100;

export function compileReader(type: TypeModel, enclosing: Enclosing = []): Reader {
	const name = nameOf(type);
	switch (type.kind) {
		case "any":
			return readPlain;
		case "undefined":
			return (json, state) => (json === null || json === undefined ? undefined : state.reject("nothing", json));
		case "null":
			return (json, state) => (json === null ? json : state.reject(name, json));
		case "number":
			return (json, state) =>
				Number.isFinite(json) ? json : (numberIn(json) ?? state.readNonFinite(json) ?? state.reject(name, json));
		case "boolean":
			return (json, state) => (typeof json === "boolean" ? json : state.reject(name, json));
		case "string": {
			const { template } = type;
			const pattern = template === undefined ? undefined : new RegExp(templatePattern(template).slice(1, -1));
			return (json, state) =>
				typeof json === "string" && (pattern === undefined || pattern.test(json)) ? json : state.reject(name, json);
		}
		case "bigint":
			return (json, state) => readBigint(json, state) ?? state.reject(expectedBigint(json), json);
		case "literal": {
			const { value } = type;
			const read: Reader = typeof value === "bigint" ? readBigint : withNumber;
			return (json, state) => (read(json, state) === value ? value : state.reject(name, json, true));
		}
		case "array":
		case "set": {
			const wrap = (items: unknown[]): unknown => (type.kind === "set" ? new Set(items) : items);
			const readList = readItems(compileReader(type.item, enclosing), name, wrap);
			const finish = type.item.kind === "number" ? wrap : isNumberLiterals(type.item) ? readList : undefined;
			const read = finish === undefined ? readList : readNumbers(readList, finish);
			return type.kind === "set" ? (json, state) => read(json instanceof Set ? [...json] : json, state) : read;
		}
		case "map":
			return readMap(compileReader(type.key, enclosing), compileReader(type.value, enclosing), name);
		case "tuple":
			return readTuple(type, enclosing, name);
		case "object":
			return readObject(type, enclosing, name);
		case "built-in":
			return (json, state) => readBuiltIn(type.name, json, state);
		case "union":
			return readUnion(type.of, enclosing, name);
		case "recursive": {
			const own = { reader: undefined as unknown as Reader };
			own.reader = compileReader(type.of, [own, ...enclosing]);
			return own.reader;
		}
		case "self": {
			const target = enclosing[type.up];
			return (json, state) => target!.reader(json, state);
		}
		default:
			return (_json, state) => state.reject(`${name}, which JSON cannot represent`, _json);
	}
}

function nameOf(type: TypeModel): string {
	const text = displayText(type);
	return text.length <= MAX_NAME_LENGTH ? text : type.kind === "union" ? "one of several types" : type.kind;
}

function readPart(read: Reader, json: unknown, step: string | number, state: ReadState): unknown {
	state.path.push(step);
	let value = state.takeStep() ? read(json, state) : state.rejectWith("the value is too complex to validate");
	if (!state.mayConvert && value !== MISMATCH && isConverted(json, value))
		value = state.rejectWith("the value has another type");
	state.path.pop();
	return value;
}

function readItems(read: Reader, name: string, wrap: (items: unknown[]) => unknown): Reader {
	return (json, state) => {
		if (!Array.isArray(json)) return state.reject(name, json);
		const items = new Array<unknown>(json.length);
		for (let at = 0; at < json.length; at += 1) {
			const item = readPart(read, json[at], at, state);
			if (item === MISMATCH) return MISMATCH;
			items[at] = item;
		}
		return wrap(items);
	};
}

const isNumberLiterals = (type: TypeModel): boolean =>
	type.kind === "union" ? type.of.every(isNumberLiterals) : type.kind === "literal" && typeof type.value === "number";

/** Numbers may also be sent as a buffer. */
function readNumbers(readList: Reader, finish: (items: unknown[], state: ReadState) => unknown): Reader {
	return (json, state) => {
		const view = findBuffer(json, state.buffers);
		const numbers = view && numbersOf(view);
		if (numbers === undefined) return readList(json, state);
		return finish(Array.from(numbers), state);
	};
}

/** Reads an array of entries, or an object if the keys are strings. */
function readMap(readKey: Reader, readValue: Reader, name: string): Reader {
	const entry = readTupleOf([readKey, readValue], 2, undefined, "a key and its value");
	const readList = readItems(entry, name, (entries) => new Map(entries as [unknown, unknown][]));
	return (json, state) => {
		if (!isObject(json, state)) return readList(json instanceof Map ? [...json] : json, state);
		const read = new Map<unknown, unknown>();
		for (const [key, member] of Object.entries(json)) {
			const mapKey = readPart(readKey, key, key, state);
			const value = mapKey === MISMATCH ? MISMATCH : readPart(readValue, member, key, state);
			if (value === MISMATCH) return MISMATCH;
			read.set(mapKey, value);
		}
		return read;
	};
}

function readTuple({ items, rest }: TupleModel, enclosing: Enclosing, name: string): Reader {
	const readers = items.map(({ type, optional }) => optionally(compileReader(type, enclosing), type, optional));
	const required = items.filter(({ optional }) => !optional).length;
	return readTupleOf(readers, required, rest === undefined ? undefined : compileReader(rest, enclosing), name);
}

function readTupleOf(readers: readonly Reader[], required: number, rest: Reader | undefined, name: string): Reader {
	return (json, state) => {
		if (!Array.isArray(json)) return state.reject(name, json);
		const length = Math.max(json.length, required);
		const items = new Array<unknown>(length);
		for (let at = 0; at < length; at += 1) {
			const item = readPart(readers[at] ?? rest ?? rejectExtra, json[at], at, state);
			if (item === MISMATCH) return MISMATCH;
			items[at] = item;
		}
		return items;
	};
}

const numberIn = (json: unknown): number | undefined => (json instanceof LongInteger ? json.number : undefined);

const rejectExtra: Reader = (json, state) => state.reject("nothing more", json);

/** If undefined is allowed and null is not, null is read as undefined. */
function optionally(read: Reader, type: TypeModel, optional: boolean): Reader {
	if (!optional) return read;
	const keepsNull = allows(type, "null");
	return (json, state) => (json === undefined || (json === null && !keepsNull) ? undefined : read(json, state));
}

/** Whether the value is one of the type. */
export function allows(type: TypeModel, value: "null" | "undefined"): boolean {
	if (type.kind === "union") return type.of.some((one) => allows(one, value));
	return type.kind === "recursive" ? allows(type.of, value) : type.kind === value || type.kind === "any";
}

function readObject({ members, index }: ObjectModel, enclosing: Enclosing, name: string): Reader {
	const readers = new Map(
		members.map((one) => [one.name, optionally(compileReader(one.type, enclosing), one.type, one.optional)]),
	);
	const required = members.filter(({ optional }) => !optional).map((one) => one.name);
	// Discriminants show which variant of a union is meant, so they are checked first.
	const discriminants = members.filter(({ type }) => type.kind === "literal").map((one) => one.name);
	const readOther = index === undefined ? undefined : compileReader(index, enclosing);
	const rejectUnknown = (key: string): Reader => {
		const nearest = nearestName(key, [...readers.keys()]);
		const hint = nearest === undefined ? "" : `; did you mean "${nearest}"?`;
		return (_json, state) => state.rejectWith(`the type has no such property${hint}`);
	};
	return (json, state) => {
		if (!isObject(json, state)) return state.reject(name, json);
		for (const key of discriminants) {
			const discriminant = Object.hasOwn(json, key) ? json[key] : undefined;
			if (readPart(readers.get(key)!, discriminant, key, state) === MISMATCH) return MISMATCH;
		}
		const object: Record<string, unknown> = {};
		for (const key of Object.keys(json)) {
			const value = readPart(readers.get(key) ?? readOther ?? rejectUnknown(key), json[key], key, state);
			if (value === MISMATCH) return MISMATCH;
			if (value !== undefined || json[key] === undefined) setOwn(object, key, value);
		}
		for (const key of required) {
			if (Object.hasOwn(object, key)) continue;
			const value = readPart(readers.get(key)!, undefined, key, state);
			if (value === MISMATCH) return MISMATCH;
			setOwn(object, key, value);
		}
		return object;
	};
}

/** Assigning to an inherited name could call a setter, and assigning to `__proto__` would change the prototype. */
function setOwn(object: Record<string, unknown>, key: string, value: unknown): void {
	if (key in object)
		Object.defineProperty(object, key, { value, enumerable: true, writable: true, configurable: true });
	else object[key] = value;
}

/** Kinds that JSON can represent directly. They win if a value matches several variants. */
const NATIVE_KINDS: ReadonlySet<TypeModel["kind"]> = new Set([
	"null",
	"boolean",
	"number",
	"string",
	"literal",
	"array",
	"tuple",
	"object",
]);

function readUnion(of: readonly TypeModel[], enclosing: Enclosing, name: string): Reader {
	const ordered = [
		...of.filter(({ kind }) => NATIVE_KINDS.has(kind)),
		...of.filter(({ kind }) => !NATIVE_KINDS.has(kind)),
	];
	const readers = ordered.map((one) => compileReader(one, enclosing));
	const names = ordered.map((one) => (one.kind === "built-in" ? one.name : undefined));
	/** The other built-in types would convert a buffer, and may round its numbers. */
	const readersOf = ({ type }: { type?: BuiltInName }): readonly Reader[] =>
		type && names.includes(type) ? readers.filter((_, at) => (names[at] ?? type) === type) : readers;
	return (json, state) => {
		const before = state.mismatch;
		const mismatches: Mismatch[] = [];
		for (const read of state.buffers.length === 0 ? readers : readersOf(Object(json))) {
			const value = read(json, state);
			if (value !== MISMATCH) {
				state.mismatch = before;
				return value;
			}
			mismatches.push(state.mismatch!);
		}
		const inner = mismatches.filter(({ path }) => path.length > state.path.length);
		if (inner.length === 0) return state.reject(name, json);
		state.mismatch = bestMismatch(inner);
		return MISMATCH;
	};
}

/** An error inside one variant is more helpful than "no variant matches". */
function bestMismatch(mismatches: readonly Mismatch[]): Mismatch {
	const candidates = mismatches.filter(({ isOtherVariant }) => !isOtherVariant);
	if (candidates.length > 0)
		return candidates.reduce((one, other) => (other.path.length > one.path.length ? other : one));
	const [first] = mismatches;
	const expected = [...new Set(mismatches.map((one) => one.expected))].join(" | ");
	return { ...first!, expected, message: first!.message.replace(first!.expected, () => expected) };
}

/** For an unknown type, any JSON value is accepted unless a number would lose precision. */
function readPlain(json: unknown, state: ReadState): unknown {
	if (json instanceof LongInteger) return json.number ?? state.reject("a number or a string", json);
	if (typeof json !== "object" || json === null || isBuiltIn(json)) return json;
	const view = findBuffer(json, state.buffers);
	if (view !== undefined) return view;
	let copy: object | undefined;
	for (const [key, part] of Object.entries(json)) {
		const step = Array.isArray(json) ? Number(key) : key;
		const read = readPart(readPlain, part, step, state);
		if (read === MISMATCH) return MISMATCH;
		if (read === part) continue;
		// Another variant of a union may still read the original.
		copy ??= Array.isArray(json) ? [...json] : { ...json };
		setOwn(copy as Record<string, unknown>, key, read);
	}
	return copy ?? json;
}
