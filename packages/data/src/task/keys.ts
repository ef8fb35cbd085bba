/** The order and equality of the keys of `groupBy` and `sortBy`. Neither depends on a node's locale. */
import { inspectValue, SkeinError, temporalNameOf } from "@skein/kernel";
import { isDate } from "../built-in-types.js";

/** A key for `groupBy` or `sortBy`. Dates are compared by their time, and arrays item by item. */
export type DatasetKey = string | number | bigint | boolean | Date | null | undefined | readonly DatasetKey[];

export type Compare = (a: unknown, b: unknown) => number;

/** The order of keys of different types. From `invalid` on they are missing values, which always come last. */
const RANK = { boolean: 0, number: 1, date: 2, string: 3, array: 4, invalid: 5, null: 6, undefined: 7 } as const;

export function comparerOf({ descending }: { readonly descending: boolean }): Compare {
	const sign = descending ? -1 : 1;
	const compare: Compare = (a, b) => {
		if (typeof a === "number" && typeof b === "number" && (a < b || a > b)) return a < b ? -sign : sign;
		if (typeof a === "string" && typeof b === "string") return a === b ? 0 : a < b ? -sign : sign;
		const rank = rankOf(a);
		const other = rankOf(b);
		if (rank >= RANK.invalid || other >= RANK.invalid) return rank - other;
		if (rank !== other) return sign * (rank - other);
		if (rank === RANK.array) return compareArrays(a as unknown[], b as unknown[]);
		if (rank === RANK.date) return sign * ((a as Date).getTime() - (b as Date).getTime());
		return (a as number) < (b as number) ? -sign : (a as number) > (b as number) ? sign : 0;
	};
	const compareArrays = (a: unknown[], b: unknown[]): number => {
		for (let at = 0; at < a.length && at < b.length; at += 1) {
			const order = compare(a[at], b[at]);
			if (order !== 0) return order;
		}
		return sign * (a.length - b.length);
	};
	return compare;
}

/** Returns the indexes of the keys in their sorted order. Equal keys keep theirs. */
export function orderOf(keys: readonly unknown[], order: { readonly descending: boolean }): number[] {
	const compare = comparerOf(order);
	const values = keys.every((key) => isDate(key)) ? keys.map((key) => key.getTime()) : keys;
	return keys.map((_, at) => at).sort((a, b) => compare(values[a], values[b]));
}

/** Returns a value by which a `Map` finds all keys that compare as equal. @throws SKEIN_DATA_INVALID */
export function identityOf(key: unknown): unknown {
	if (typeof key === "string" ? !key.startsWith("\0") : typeof key === "number") return key;
	if (typeof key === "bigint" && Number(key) >= key && Number(key) <= key) return Number(key);
	return rankOf(key) === RANK.invalid ? Number.NaN : `\0${textOf(key)}`;
}

export function copyKey(key: unknown): unknown {
	if (Array.isArray(key)) return key.map(copyKey);
	return isDate(key) ? new Date(key.getTime()) : key;
}

/** The dates and arrays of a key that its function could change later. */
export function mutablePartsOf(key: unknown, parts: object[] = []): object[] {
	if (isDate(key) || (Array.isArray(key) && !Object.isFrozen(key))) parts.push(key);
	if (Array.isArray(key)) for (const item of key) mutablePartsOf(item, parts);
	return parts;
}

function textOf(key: unknown): string {
	const rank = rankOf(key);
	if (rank === RANK.array) return `[${Array.from(key as unknown[], textOf).join()}]`;
	if (rank === RANK.string) return JSON.stringify(key);
	if (rank === RANK.date) return `@${Number(key)}`;
	return rank === RANK.invalid ? "NaN" : String(Number.isInteger(key) ? BigInt(key as number) : key);
}

function rankOf(key: unknown): number {
	if (typeof key === "string") return RANK.string;
	if (typeof key === "number") return Number.isNaN(key) ? RANK.invalid : RANK.number;
	if (typeof key === "bigint") return RANK.number;
	if (typeof key === "boolean") return RANK.boolean;
	if (key === null) return RANK.null;
	if (key === undefined) return RANK.undefined;
	if (Array.isArray(key)) return RANK.array;
	if (isDate(key)) return Number.isNaN(key.getTime()) ? RANK.invalid : RANK.date;
	const advice =
		temporalNameOf(key) === undefined
			? "return a string, number, bigint, boolean or date, or an array of these for several fields"
			: "return its toString(), or the epochNanoseconds of an exact time";
	throw new SkeinError(
		"SKEIN_DATA_INVALID",
		`${inspectValue(key, { depth: 0, breakLength: Infinity })} cannot be a key of groupBy or sortBy; ${advice}`,
	);
}
