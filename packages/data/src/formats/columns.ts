/** What CSV and Parquet share: finding columns by name, building rows, and checking the rows that are written. */
import { compileFunction } from "node:vm";
import { BoundedMap, inspectValue, SkeinError } from "@skein/kernel";
import { excerpt } from "./bad-rows.js";
import { invalid, isOrdinaryObject } from "./options.js";

/** The form in which column names are compared. */
export const foldName = (name: string): string => name.normalize("NFKC").toLowerCase().replace(/\s/g, "");

/**
 * Returns the index of each wanted column. An exact match is preferred.
 * @throws SKEIN_DATA_INVALID
 */
export function findColumns(wanted: readonly string[], names: readonly string[], fileName: string): number[] {
	const folded = names.map((name) => (wanted.includes(name) ? undefined : foldName(name)));
	return wanted.map((name) => {
		if (names.includes(name)) return names.indexOf(name);
		const index = folded.indexOf(foldName(name));
		if (index < 0 || index !== folded.lastIndexOf(foldName(name))) {
			const problem = index < 0 ? "no column" : "several columns that match";
			throw invalid(`${fileName} has ${problem} "${name}"; its columns are ${excerpt(JSON.stringify(names))}`);
		}
		folded[index] = undefined;
		return index;
	});
}

export const unwritable = (problem: string, row: unknown): SkeinError =>
	new SkeinError(
		"SKEIN_DATA_ROW",
		`${problem}${problem.endsWith("?") ? "" : "."} The row is: ${excerpt(inspectValue(row, { breakLength: Infinity }))}`,
	);

/** @throws SKEIN_DATA_ROW if UTF-8 would replace a character. For Latin-1, V8 does not even look at the text. */
export function wellFormed(text: string): string {
	if (text.isWellFormed()) return text;
	const at = text.search(/\p{Cs}/u);
	const start = Math.max(text.lastIndexOf("\n", at) + 1, at - 100);
	throw new SkeinError(
		"SKEIN_DATA_ROW",
		`the text ${JSON.stringify(text.slice(start, at + 1))} has half of a surrogate pair, which UTF-8 cannot store; cut strings between characters, or call toWellFormed()`,
	);
}

/** A row that lacks a column such as `constructor` inherits a function of that name. */
export function valueAt(row: Record<string, unknown>, name: string): unknown {
	const value = row[name];
	return typeof value === "function" && name in Object.prototype && !Object.hasOwn(row, name) ? undefined : value;
}

/** @param inferred the columns, unless the user has chosen them. Another property would be lost, so it is an error. */
export function recordOf(row: unknown, writer: string, inferred?: ReadonlySet<string>): Record<string, unknown> {
	if (!isOrdinaryObject(row)) throw unwritable(`${writer} needs objects as rows; use map() to name the columns`, row);
	if (inferred === undefined) return row;
	for (const name in row)
		if (!inferred.has(name) && row[name] !== undefined)
			throw unwritable(`${writer}: earlier rows have no "${name}"; list all columns in the option \`columns\``, row);
	return row;
}

/** A column that is spelled differently in the rows would be empty. */
export function checkSpelling(columns: readonly string[], row: object, writer: string): void {
	const others = new Map(
		Object.keys(row)
			.filter((name) => !columns.includes(name))
			.map((name) => [foldName(name), name]),
	);
	for (const name of columns) {
		const similar = name in row ? undefined : others.get(foldName(name));
		if (similar !== undefined)
			throw unwritable(`${writer}: \`columns\` has "${name}"; did you mean "${similar}"?`, row);
	}
}

export type RowBuilder = (fields: readonly unknown[], converters: readonly unknown[]) => object;

/** Compiled code is faster than assignments by name. */
export function compileBuilder(names: readonly string[], converters: readonly unknown[]): RowBuilder {
	const row = constructorCode("fields, converters", names, (index) =>
		converters[index] === undefined ? `fields[${index}]` : `converters[${index}](fields[${index}])`,
	);
	return compileOnce(`const Row = ${row}; return (fields, converters) => new Row(fields, converters);`);
}

const MAX_ASSIGNED_NAMES = 128;

/**
 * Returns the code of a constructor of plain objects. Names enter it only as JSON strings. With an object literal, V8
 * would allocate all rows in the old generation if the first batch happened to survive a collection.
 */
export function constructorCode(
	parameters: string,
	names: readonly string[],
	valueCodeAt: (index: number) => string,
): string {
	// Assignments are slower for many names and for integers, and an inherited name may have a setter or be frozen.
	const isLiteral =
		names.length > MAX_ASSIGNED_NAMES || names.some((name) => name in Object.prototype || /^\d+$/.test(name));
	const parts = names.map((name, index) => {
		const [key, value] = [JSON.stringify(name), valueCodeAt(index)];
		// Unless it is computed, this key sets the prototype.
		return isLiteral ? `${name === "__proto__" ? `[${key}]` : key}: ${value}` : `this[${key}] = ${value}`;
	});
	const body = isLiteral ? `return { ${parts.join(", ")} };` : parts.join("; ");
	return `Object.assign(function (${parameters}) { ${body} }, { prototype: Object.prototype })`;
}

const compiled = new BoundedMap<string, unknown>(8);

/**
 * Partitions with the same columns share their functions, which stay optimised.
 * @param body returns the function
 * @param scope the constants that it uses
 */
export function compileOnce<F>(body: string, scope: object = {}): F {
	if (!compiled.has(body)) compiled.set(body, compileFunction(body, Object.keys(scope))(...Object.values(scope)));
	return compiled.get(body) as F;
}
