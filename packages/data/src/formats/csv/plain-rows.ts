/** The fast path of the CSV reader: a loop that is compiled for the columns of a file, for rows that need no scanner. */
import { compileOnce, objectLiteral } from "../columns.js";
import type { Layout } from "./layout.js";
import type { Converter } from "./parse-values.js";

/**
 * Adds the rows from `start` on, and returns where it stopped. It leaves a line to the scanner if it ends at or after
 * `limit`, may be blank, has another number of fields, or has a value that its converter refuses.
 * @param limit no quote and no CR without an LF may precede it
 */
export type PlainRowReader = (
	text: string,
	start: number,
	limit: number,
	rows: object[],
	converters: readonly (Converter | undefined)[],
) => number;

/** The mask turns -1 into a position beyond the end of every string. */
const find = (character: string, from: string): string =>
	`text.indexOf(${JSON.stringify(character)}, ${from}) & 0x3fffffff`;

export function compilePlainRowReader({ names, separator }: Layout, converters: readonly unknown[]): PlainRowReader {
	const fieldAt = (index: number): string => {
		const isLast = index === names.length - 1;
		if (index === 0) return `text.slice(start, ${isLast ? "end" : "(at = next)"})`;
		return `text.slice(at + 1, ${isLast ? "end" : `(at = ${find(separator, "at + 1")})`})`;
	};
	const body = `
		for (let next = ${find(separator, "start")}; ; ) {
			const lf = ${find("\n", "start")};
			if (lf >= limit || next === start) return start;
			const first = text.charCodeAt(start);
			if (first <= 0x20 || (first >= 0x80 && text[start].trim() === "")) return start;
			const end = text.charCodeAt(lf - 1) === 0x0d ? lf - 1 : lf;
			let at = -1, row;
			try {
				row = ${objectLiteral(names, converters, fieldAt)};
			} catch {
				return start;
			}
			if (next <= at) next = ${find(separator, "at + 1")};
			if (at > lf || next < lf) return start;
			rows.push(row);
			start = lf + 1;
		}`;
	return compileOnce(body, ["text", "start", "limit", "rows", "converters"]);
}
