/** Finds the separator and the header of a CSV file. Only a fixed sample at its start decides, however it is split. */
import { excerpt } from "../bad-rows.js";
import { findColumns, foldName } from "../columns.js";
import { invalid, type ReadCsvOptions } from "../options.js";
import { isPointAmbiguous } from "./parse-values.js";
import { countLineEndings, type Dialect, RowScanner } from "./row-scanner.js";

export interface Layout extends Dialect {
	/** The property for each field. */
	readonly names: readonly string[];
	/** The number of characters before the first data row. */
	readonly offset: number;
	/** Whether `1.234` could mean 1234 in this file. */
	readonly isPointAmbiguous: boolean;
}

export interface Head {
	/** Undefined if the file has no rows. */
	readonly layout: Layout | undefined;
	/** The text that was taken from the iterator, after the header. */
	readonly rest: string;
	/** The number of lines before `rest`. */
	readonly lines: number;
}

interface SampleRow {
	readonly fields: readonly string[];
	/** The number of fields without the empty ones at the end. */
	readonly width: number;
	readonly end: number;
	readonly followsBlank: boolean;
	readonly isMalformed: boolean;
}

/** The sample as one separator divides it. The first row is the header, if the file has one. */
interface Table {
	readonly separator: string;
	readonly rows: readonly SampleRow[];
	/** Criteria in order of importance; higher is better. */
	readonly rank: readonly number[];
}

const SAMPLE_LENGTH = 32 * 1024;
const SAMPLE_ROWS = 100;
/** In a tie, the earlier one wins: values have commas more often than tabs. */
const SEPARATORS = ["\t", ";", ",", "|"];

/** @throws SKEIN_DATA_INVALID if the header is malformed, or lacks one of `columns` */
export async function readHead(texts: AsyncIterator<string>, options: ReadCsvOptions, name: string): Promise<Head> {
	let [text, sample, lines, skipped] = ["", "", 0, 0];
	let declared: string | undefined;
	while (sample.length < SAMPLE_LENGTH) {
		const next = await texts.next();
		if (next.done === true) break;
		text += next.value;
		for (const [line] of next.value.matchAll(/[^\r\n]*(?:\r\n?|\n)|[^\r\n]+/g)) {
			const separator = lines === 0 && sample === "" ? /^sep=([^" \r\n])[,;\s]*$/i.exec(line)?.[1] : undefined;
			declared ??= separator;
			if (sample === "" && (separator !== undefined || lines < (options.skipRows ?? 0) || /^[\s,;]*$/.test(line))) {
				text = text.slice(line.length);
				skipped += line.length;
				lines++;
			} else if (sample.length < SAMPLE_LENGTH) sample += line;
			else break;
		}
	}
	if (sample === "") return { layout: undefined, rest: "", lines };
	const layout = layoutOf(chooseTable(sample, options, options.separator ?? declared), options, name);
	return {
		layout: { ...layout, offset: skipped + layout.offset },
		rest: text.slice(layout.offset),
		lines: lines + countLineEndings(text.slice(0, layout.offset)),
	};
}

function chooseTable(sample: string, options: ReadCsvOptions, separator: string | undefined): Table {
	const candidates =
		separator === undefined ? SEPARATORS.filter((one) => one === "," || sample.includes(one)) : [separator];
	return candidates
		.map((one) => tableOf(sample, one, options))
		.sort((a, b) => b.rank.map((value, index) => value - a.rank[index]!).find((gap) => gap !== 0) ?? 0)[0]!;
}

function tableOf(sample: string, separator: string, options: ReadCsvOptions): Table {
	const { header = true, skipRows, columns = {}, quotes = true } = options;
	const all = sampleRows(sample, { separator, quotes, trim: false });
	const wanted = header === true ? Object.keys(columns).map(foldName) : [];
	const hasWanted = ({ fields }: SampleRow): boolean => {
		const names = new Set(fields.map(foldName));
		return wanted.every((name) => names.has(name));
	};
	let first = 0;
	if (header === true && skipRows === undefined && all.length > 0) {
		first = countTitleRows(all);
		const named = all.findIndex(hasWanted);
		if (!hasWanted(all[first]!) && named >= 0 && canBeHeader(all, named)) first = named;
	}
	const rows = all.slice(first);
	if (rows[0] === undefined || rows[0].isMalformed) return { separator, rows: [], rank: [-1] };
	const width = typeof header === "object" ? header.length : header ? rows[0].width : rows[0].fields.length;
	const fitting = rows.filter((row) => !row.isMalformed && row.width <= width && row.fields.length >= width).length;
	const isDivided = width > 1 || rows[0].fields.length > 1;
	// A header of one column shows no separator.
	const rank = [hasWanted(rows[0]), isDivided, isDivided ? fitting : separator === ",", header === true && width];
	return { separator, rows, rank: rank.map(Number) };
}

/** A value that happens to equal the name of a missing column must not turn its row into the header. */
function canBeHeader(rows: readonly SampleRow[], index: number): boolean {
	const filled = ({ fields }: SampleRow): number => fields.filter((field) => field.trim() !== "").length;
	const row = rows[index]!;
	return row.followsBlank || rows.slice(0, index).every((above) => filled(above) < filled(row));
}

function sampleRows(sample: string, dialect: Dialect): SampleRow[] {
	const scanner = new RowScanner(sample, dialect);
	const rows: SampleRow[] = [];
	for (let followsBlank = false; rows.length < SAMPLE_ROWS && scanner.next(); followsBlank = scanner.isBlank) {
		if (scanner.isBlank) continue;
		const fields = scanner.fields.slice(0, scanner.count);
		const width = fields.findLastIndex((field) => field.trim() !== "") + 1;
		rows.push({ fields, width, end: scanner.position, followsBlank, isMalformed: scanner.isMalformed });
	}
	return rows;
}

/**
 * Rows are a title if they are narrower than the table, the row below them has only names, and either an empty row
 * separates them from it, or each is a single cell that does not look like the header of a single column.
 */
function countTitleRows(rows: readonly SampleRow[]): number {
	const widths = rows.slice(rows.length >> 1).map(({ width }) => width);
	const usual = widths.sort((a, b) => a - b)[widths.length >> 1]!;
	const count = rows.findIndex(({ width }) => width >= usual);
	const hasNumber = ({ fields }: SampleRow): boolean => fields.some((field) => /^\s*[+-]?\d[\d.,:/\s-]*$/.test(field));
	const [title, header] = [rows.slice(0, count), rows[count]!];
	if (hasNumber(header) || count === rows.length - 1) return 0;
	if (header.followsBlank) return count;
	const isTable = rows.slice(count).some(hasNumber);
	return title.every(({ width, fields }) => width === 1 && (isTable || /\S\s+\S/.test(fields[0]!))) ? count : 0;
}

function layoutOf({ separator, rows }: Table, options: ReadCsvOptions, fileName: string): Layout {
	const { header = true, columns = {}, quotes = true } = options;
	const [first] = rows;
	const names = typeof header === "object" ? [...header] : namesOf(first, header, fileName);
	const wanted = Object.keys(columns);
	for (const [at, index] of findColumns(wanted, names, fileName).entries()) names[index] = wanted[at]!;
	const isPadded = names.length > 1 && first?.fields.slice(1, names.length).every((field) => field.startsWith(" "));
	const numbers = rows.flatMap(({ fields }) => fields.filter((_, index) => columns[names[index]!] === "number"));
	return {
		separator,
		quotes,
		trim: options.trim ?? (header === true && isPadded === true),
		names,
		offset: header === true ? first!.end : 0,
		isPointAmbiguous: isPointAmbiguous(numbers, separator),
	};
}

function namesOf(row: SampleRow | undefined, isHeader: boolean, fileName: string): string[] {
	if (row === undefined)
		throw invalid(
			`${fileName}: the first row has unbalanced quotes; set \`skipRows\`, \`separator\` or \`quotes: false\``,
		);
	const written = isHeader ? row.fields.slice(0, row.width) : row.fields.map(() => "");
	const names = written.map((name, index) => name.trim() || `column${index + 1}`);
	if (new Set(names).size === names.length) return names;
	const repeated = excerpt(names.find((name, index) => names.indexOf(name) < index)!);
	throw invalid(
		`${fileName}: the header has "${repeated}" twice; name the columns with \`header\`, and set \`skipRows\``,
	);
}
