/** Reads the formats in which each line is a row: plain lines and JSON Lines. */
import { findCompression, readLineBatches, readText, splitLines, type TextOptions } from "@skein/files";
import { type RowProblem, reportBadRows } from "./bad-rows.js";
import type { Reader, Reading, Split, Splitting } from "./format.js";
import { mayHaveBigInteger, parseJson } from "./json/parse-json.js";
import type { ReadJsonlOptions, ReadLinesOptions } from "./options.js";

export const linesReader: Reader<ReadLinesOptions> = {
	split: splitText,
	read: (reading) => readLineBatches(reading.file, textOptionsOf(reading)),
};

export const jsonlReader: Reader<ReadJsonlOptions> = {
	split: splitText,
	async *read(reading) {
		let line = 1;
		for await (const text of readText(reading.file, textOptionsOf(reading))) {
			const lines = splitLines(text);
			// One search of the whole text usually spares that of each line.
			const bigIntegers = mayHaveBigInteger(text) ? reading.options.bigIntegers : "number";
			const { rows, problems } = parseLines(lines, line, bigIntegers);
			await reportBadRows(reading, problems);
			line += lines.length;
			yield rows;
		}
	},
};

/** Yields ranges of equal size. A compressed file is one range. */
export async function* splitText({ file, partitionBytes }: Splitting<object>): AsyncGenerator<Split> {
	const { size } = file;
	const step = Math.ceil(size / Math.ceil(size / partitionBytes));
	if ((await findCompression(file)) !== undefined) yield { start: 0, end: size };
	else for (let start = 0; start < size; start += step) yield { start, end: Math.min(size, start + step), split: {} };
}

/** A file that is not split is read to its end, even if a listing gave another size. */
export const textOptionsOf = ({ range, options }: Reading<ReadLinesOptions>): TextOptions => ({
	encoding: options.encoding,
	start: range.start,
	end: range.split === undefined ? undefined : range.end,
	once: true,
});

function parseLines(lines: readonly string[], firstLine: number, bigIntegers: ReadJsonlOptions["bigIntegers"]) {
	const parsed = { rows: [] as unknown[], problems: [] as RowProblem[] };
	for (let index = 0; index < lines.length; index++) {
		// This also removes the byte-order marks of files that were concatenated.
		const text = lines[index]!.trim();
		try {
			if (text !== "") parsed.rows.push(parseJson(text, bigIntegers));
		} catch (error) {
			const isFatal = error instanceof RangeError;
			const reason = isFatal ? error.message : `each line must be one JSON value (${(error as Error).message})`;
			parsed.problems.push({ line: firstLine + index, text, reason, isFatal });
		}
	}
	return parsed;
}
