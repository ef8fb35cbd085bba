/** The fast path of the CSV reader: a loop that is compiled for the columns of a file, for well-formed rows of one line. */
import { endianness } from "node:os";
import { compileOnce, objectLiteral } from "../columns.js";
import type { ColumnType } from "../options.js";
import type { Layout } from "./layout.js";
import type { Converter } from "./parse-values.js";

/**
 * Adds the rows from `start` on, and returns where it stopped. It leaves a line to the scanner if it may be blank, is
 * malformed, has another number of fields, or has a value that its converter refuses.
 * @param text the last one that was given to `loadText`
 */
export type PlainRowReader = (
	text: string,
	start: number,
	rows: object[],
	converters: readonly (Converter | undefined)[],
) => number;

// V8 does not inline constants that are declared by destructuring.
const LF = 0x0a;
const CR = 0x0d;
const SPACE = 0x20;
const QUOTE = 0x22;
/** A double holds this many decimal digits exactly. */
const EXACT_DIGITS = 15;

/** A copy of the current text, followed by a zero. A loop over it finds the end of a short field faster than `indexOf`. */
const codes = new Uint16Array(128 * 1024);
const bytesOfCodes = Buffer.from(codes.buffer);

/** Returns false if the scanner has to read the whole text. */
export function loadText(text: string): boolean {
	if (text.length >= codes.length || endianness() !== "LE") return false;
	bytesOfCodes.write(text, "utf16le");
	codes[text.length] = 0;
	return true;
}

/** It also stops at control characters, which saves a comparison for all others. */
function endOfField(start: number, separator: number): number {
	let at = start;
	for (let code = codes[at]!; code !== separator && code > CR; ) code = codes[++at]!;
	return at;
}

/** Returns `start` if spaces precede the quote, or if it is not closed in its line. */
function endOfAnyField(start: number, separator: number): number {
	let at = start;
	while (codes[at] === SPACE) at += 1;
	if (codes[at] !== QUOTE) return endOfField(at, separator);
	if (at > start) return start;
	while (codes[at] === QUOTE) {
		at = endOfField(at + 1, QUOTE);
		if (codes[at++] !== QUOTE) return start;
	}
	return at;
}

function unquote(text: string, start: number, end: number): string {
	const field = text.slice(start + 1, end - 1);
	return field.includes('"') ? field.replaceAll('""', '"') : field;
}

function smallInteger(start: number, end: number): number | undefined {
	if (end === start || end - start > EXACT_DIGITS) return undefined;
	let value = 0;
	for (let at = start; at < end; at += 1) {
		const digit = codes[at]! - 0x30;
		if (digit < 0 || digit > 9) return undefined;
		value = value * 10 + digit;
	}
	return value;
}

/** Returns the code for the value of a column, from the variables `start`, `end0`, `end1` and so on. */
function valueCode(index: number, type: ColumnType, quotes: boolean): string {
	const start = index === 0 ? "start" : `end${index - 1} + 1`;
	const range = `${start}, end${index}`;
	const field = `${quotes} && codes[${start}] === ${QUOTE} ? unquote(text, ${range}) : text.slice(${range})`;
	if (type === "string") return field;
	return `${type === "number" ? `smallInteger(${range}) ?? ` : ""}converters[${index}](${field})`;
}

export function compilePlainRowReader(layout: Layout, types: readonly ColumnType[]): PlainRowReader {
	const { names, quotes } = layout;
	const separator = layout.separator.charCodeAt(0);
	const end = `${quotes} && codes[at] <= ${QUOTE} ? endOfAnyField(at, ${separator}) : endOfField(at, ${separator})`;
	const ends = names.map((_, index) => `const end${index} = at = ${end};`);
	const body = `return (text, start, rows, converters) => {
		for (let at = start; ; start = at) {
			const first = codes[at];
			if (first <= ${SPACE} || first === ${separator} || (first >= 0x80 && text[at].trim() === "")) return start;
			${ends.join(`if (codes[at++] !== ${separator}) return start;`)}
			if (codes[at] === ${CR}) at += 1;
			if (codes[at++] !== ${LF} || at > text.length) return start;
			try {
				rows.push(${objectLiteral(names, (index) => valueCode(index, types[index]!, quotes))});
			} catch {
				return start;
			}
		}
	};`;
	return compileOnce(body, { codes, endOfField, endOfAnyField, unquote, smallInteger });
}
