/** Reads a range of a CSV file. A row belongs to the range in which its first line begins. */
import { openListedFile, readText } from "@skein/files";
import { excerpt, reportBadRows } from "../bad-rows.js";
import { foldName } from "../columns.js";
import type { Reader, Reading } from "../format.js";
import { invalid, type ReadCsvOptions } from "../options.js";
import { textOptionsOf } from "../read-lines.js";
import { type Head, readHead, readLayout } from "./layout.js";
import { RowParser } from "./row-parser.js";
import { countLineEndings, endOfOpenRow } from "./row-scanner.js";
import { type CsvSplit, splitCsv } from "./split-csv.js";

export const csvReader: Reader<ReadCsvOptions> = {
	split: splitCsv,
	async *read(reading) {
		const { file, range, options } = reading;
		const texts = readText(file, textOptionsOf(reading));
		try {
			const { layout, rest, lines } = await (range.split === undefined
				? readHead(texts, options, file.name)
				: skipToFirstRow(texts, reading));
			if (layout === undefined) return;
			checkHeader(layout.names, reading);
			const parser = new RowParser(layout, options, lines + 1);
			const parse = async (text: string): Promise<unknown[]> => {
				const rows = parser.push(text);
				await reportBadRows(reading, parser.problems.splice(0));
				return rows;
			};
			yield parse(rest);
			for await (const text of texts) yield parse(text);
			if (parser.isOpen && range.split !== undefined) {
				for await (const text of readText(file, { encoding: options.encoding, start: range.end, once: true })) {
					yield parse(text.slice(0, endOfOpenRow(text, layout)));
					if (!parser.isOpen) break;
				}
			}
			parser.end();
			await reportBadRows(reading, parser.problems);
		} finally {
			await texts.return();
		}
	},
};

/** Returns no names if the file has no rows. */
export async function readHeader(
	address: string,
	options: ReadCsvOptions,
	signal: AbortSignal,
): Promise<readonly string[]> {
	await using file = await openListedFile(address, signal);
	return (await readLayout(file, options))?.names ?? [];
}

/** If a file was cut into pieces, only the first has a header, and the others would lose a row. */
function checkHeader(names: readonly string[], { file, firstHeader = [] }: Reading<object>): void {
	const known = new Set(firstHeader.map(foldName));
	const respelled = names.find((name) => known.has(foldName(name)) && !firstHeader.includes(name));
	if (respelled !== undefined)
		throw invalid(
			`${file.name}: the first file spells the column "${excerpt(respelled)}" differently; list it in \`columns\` to give it one name`,
		);
	if (known.size === 0 || names.some((name) => known.has(foldName(name)))) return;
	throw invalid(
		`${file.name}: the header "${excerpt(names.join())}" has no name in common with that of the first file, "${excerpt(firstHeader.join())}"; set \`header\` if it is data, or \`skipRows\` to accept it`,
	);
}

/** Passes over the header, or over the rest of a row that began in an earlier range. */
async function skipToFirstRow(texts: AsyncIterator<string>, { range }: Reading<object>): Promise<Head> {
	const { layout, beginsInQuotes } = range.split as CsvSplit;
	let header = range.start === 0 ? layout.offset : 0;
	let lines = 0;
	for (let next = await texts.next(); next.done !== true; next = await texts.next()) {
		const text = next.value;
		const start = beginsInQuotes ? (endOfOpenRow(text, layout) ?? Infinity) : header;
		lines += countLineEndings(text.slice(0, start));
		if (start <= text.length) return { layout, rest: text.slice(start), lines };
		header -= text.length;
	}
	return { layout, rest: "", lines };
}
