/** The fast path of the CSV reader: a loop that is compiled for the columns of a file, for well-formed rows of one line. */
import { endianness } from "node:os";
import { compileOnce, constructorCode } from "../columns.js";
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
/** V8 checks no bounds for an index with this mask. */
const LAST_INDEX = 0x1ffff;

/** A copy of the current text, followed by a zero. A loop over it finds the end of a short field faster than `indexOf`. */
const codes = new Uint16Array(LAST_INDEX + 1);
const bytesOfCodes = Buffer.from(codes.buffer);
/** Where each field of the current row starts, and where a further one would. */
const starts = new Int32Array(codes.length + 2);

/** Returns false if the scanner has to read the whole text. */
export function loadText(text: string): boolean {
	if (text.length >= codes.length || endianness() !== "LE") return false;
	bytesOfCodes.write(text, "utf16le");
	codes[text.length] = 0;
	return true;
}

/** It also stops at control characters, which saves a comparison for all others. */
function endOfField(start: number, separator: number): number {
	for (let at = start; ; at = (at + 1) | 0) {
		const code = codes[at & LAST_INDEX]!;
		if (code === separator || code <= CR) return at;
	}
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

/** Fills `starts`, and returns the start of the next line, or -1 if this one is not a row with `width` fields. */
function findFields(start: number, width: number, separator: number, quotes: boolean): number {
	let at = start;
	let count = 0;
	do {
		starts[count++] = at;
		at = quotes && codes[at]! <= QUOTE ? endOfAnyField(at, separator) : endOfField(at, separator);
	} while (codes[at++] === separator && count < width);
	starts[count] = at;
	if (codes[at - 1] === CR) at += 1;
	return count === width && codes[at - 1] === LF ? at : -1;
}

function textAt(text: string, index: number, quotes: boolean): string {
	const start = starts[index]!;
	const end = starts[index + 1]! - 1;
	return quotes && codes[start] === QUOTE ? unquote(text.slice(start + 1, end - 1)) : text.slice(start, end);
}

const unquote = (field: string): string => (field.includes('"') ? field.replaceAll('""', '"') : field);

function smallIntegerAt(index: number): number | undefined {
	const start = starts[index]!;
	const end = starts[index + 1]! - 1;
	if (end === start || end - start > EXACT_DIGITS) return undefined;
	let value = 0;
	for (let at = start; at < end; at += 1) {
		const digit = codes[at]! - 0x30;
		if (digit < 0 || digit > 9) return undefined;
		value = value * 10 + digit;
	}
	return value;
}

/** The code has only calls for each column. With variables for each, V8 needs gigabytes to optimise it for a wide file. */
export function compilePlainRowReader(layout: Layout, types: readonly ColumnType[]): PlainRowReader {
	const { names, quotes } = layout;
	const separator = layout.separator.charCodeAt(0);
	const row = constructorCode("text, converters", names, (index) => {
		const field = `textAt(text, ${index}, ${quotes})`;
		if (types[index] === "string") return field;
		return `${types[index] === "number" ? `smallIntegerAt(${index}) ?? ` : ""}converters[${index}](${field})`;
	});
	const body = `const Row = ${row};
	return (text, start, rows, converters) => {
		for (;;) {
			const first = codes[start];
			if (first <= ${SPACE} || first === ${separator} || (first >= 0x80 && text[start].trim() === "")) return start;
			const next = findFields(start, ${names.length}, ${separator}, ${quotes});
			if (next < 0 || next > text.length) return start;
			try {
				rows[rows.length] = new Row(text, converters);
			} catch {
				return start;
			}
			start = next;
		}
	};`;
	return compileOnce(body, { codes, findFields, textAt, smallIntegerAt });
}
