/** What CSV and Parquet share: finding columns by name, and checking the rows that are written. */
import { inspect } from "node:util";
import { SkeinError } from "@skein/kernel";
import { excerpt } from "./bad-rows.js";
import { invalid, isRecord } from "./options.js";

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
	new SkeinError("SKEIN_DATA_ROW", `${problem}. The row is: ${excerpt(inspect(row, { breakLength: Infinity }))}`);

/** @param inferred the columns, unless the user has chosen them. Another property would be lost, so it is an error. */
export function recordOf(row: unknown, writer: string, inferred?: ReadonlySet<string>): Record<string, unknown> {
	if (!isRecord(row)) throw unwritable(`${writer} needs objects as rows; use map() to name the columns`, row);
	if (inferred === undefined) return row;
	for (const name in row)
		if (!inferred.has(name) && row[name] !== undefined)
			throw unwritable(`${writer}: earlier rows have no "${name}"; list all columns in the option \`columns\``, row);
	return row;
}

/** Like `JSON.stringify`, but a bigint becomes a number, or a string if `JSON.parse` would round it. */
export function createJsonEncoder(): (value: unknown) => string | undefined {
	// A replacer is slow, so it is used only once it was needed.
	let needsReplacer = false;
	return (value) => {
		try {
			if (!needsReplacer) return JSON.stringify(value);
		} catch {
			needsReplacer = true;
		}
		return JSON.stringify(value, (_, part: unknown) => {
			if (typeof part !== "bigint") return part;
			return Number.isSafeInteger(Number(part)) ? Number(part) : String(part);
		});
	};
}
