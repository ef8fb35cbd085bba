/** Encodes JSON for all writers. Unlike `JSON.stringify`, it never drops a function, or writes `{}` or `null` for a value. */
import { types } from "node:util";
import { isBytes, isDate, isError, isMap, isSet } from "../../built-in-types.js";
import { unwritable } from "../columns.js";

/** A deeper value may have a cycle, which `JSON.stringify` reports. */
const MAX_CHECKED_DEPTH = 16;

/**
 * @param row the row that has the value, for errors
 * @throws SKEIN_DATA_ROW
 */
export function toJson(value: unknown, row: unknown): string | undefined {
	try {
		// A replacer is slower than the check.
		return JSON.stringify(value, isPlain(value, MAX_CHECKED_DEPTH) ? undefined : replace);
	} catch (error) {
		throw unwritable(`a value cannot be written as JSON: ${(error as Error).message}`, row);
	}
}

const isCode = (value: unknown): boolean => typeof value === "function" || typeof value === "symbol";

function isPlain(value: unknown, depth: number): boolean {
	if (typeof value === "number") return Number.isFinite(value);
	if (typeof value !== "object" || value === null) return typeof value !== "bigint" && !isCode(value);
	if (depth === 0) return false;
	if (Array.isArray(value)) return value.every((item) => isPlain(item, depth - 1));
	if (value.constructor !== Object) return isDate(value) && !Number.isNaN(value.getTime());
	let hasProperties = false;
	for (const name in value) {
		if (!isPlain((value as Record<string, unknown>)[name], depth - 1)) return false;
		hasProperties = true;
	}
	// The constructor of built-in objects such as `Math` is `Object` too.
	return hasProperties || !(Symbol.toStringTag in value);
}

/** @param value the result of `toJSON`, if the original has that method */
function replace(this: Record<string, unknown>, name: string, value: unknown): unknown {
	if (typeof value === "bigint") return Number.isSafeInteger(Number(value)) ? Number(value) : String(value);
	if (isCode(value)) throw new Error(`a ${typeof value} would be lost; remove or convert it with map()`);
	if ((typeof value === "number" || value instanceof Number) && !Number.isFinite(Number(value)))
		throw new Error(`JSON has no ${value}; convert it to null or a string with map()`);
	if (typeof value !== "object") return value;
	const original = this[name];
	if (isBytes(original)) return Buffer.from(original).toString("base64");
	if (isDate(original) && value === null) throw new Error("a date is invalid");
	if (value === null || Array.isArray(value) || types.isBoxedPrimitive(value)) return value;
	if (isSet(value) || types.isTypedArray(value)) return [...value];
	if (isMap(value)) return fromMap(value);
	if (isError(value)) return { ...value, name: value.name, message: value.message };
	const type = Object.getPrototypeOf(value)?.constructor?.name ?? "Object";
	if (Object.keys(value).length > 0 || (type === "Object" && !(Symbol.toStringTag in value))) return value;
	throw new Error(
		`[object ${Reflect.get(value, Symbol.toStringTag) ?? type}] would lose its contents; convert it with map()`,
	);
}

function fromMap(map: Map<unknown, unknown>): object {
	const keys = [...map.keys()];
	const areNames =
		keys.every((key) => typeof key !== "object" && !isCode(key)) && new Set(keys.map(String)).size === map.size;
	return areNames ? Object.fromEntries(map) : Array.from(map, ([key, value]) => ({ key, value }));
}
