/** Finds the separator and the header of a CSV file. Only a fixed sample at its start decides, however it is split. */
import { type OpenedFile, readText } from "@skein/files";
import { BoundedMap } from "@skein/kernel";
import { excerpt } from "../bad-rows.js";
import { findColumns, foldName } from "../columns.js";
import { invalid, type ReadCsvOptions } from "../options.js";
import { FIRST_ROW, findHeader, hasNames, isComment, isProse, judgeHash, type SampleRow } from "./find-header.js";
import { type DecimalEvidence, decimalEvidenceOf } from "./parse-values.js";
import { countLineEndings, type Dialect, RowScanner } from "./row-scanner.js";

export interface Layout extends Dialect, DecimalEvidence {
	/** The property for each field. */
	readonly names: readonly string[];
	/** The number of characters before the first data row. */
	readonly offset: number;
}

export interface Head {
	/** Undefined if the file has no rows. */
	readonly layout: Layout | undefined;
	/** The text that was taken from the iterator, after the header. */
	readonly rest: string;
	/** The number of lines before `rest`. */
	readonly lines: number;
}

/** The sample as one separator divides it. The first row is the header, if the file has one. */
interface Table {
	readonly separator: string;
	readonly rows: readonly SampleRow[];
	readonly title: readonly SampleRow[];
	/** Whether the rows of the title may be data. */
	readonly isAmbiguous: boolean;
	/** Criteria in order of importance; higher is better. */
	readonly rank: readonly number[];
}

const SAMPLE_LENGTH = 32 * 1024;
/** The sample grows up to this length while a quote in its first row is open. */
const MAX_SAMPLE_LENGTH = 4 * 1024 * 1024;
/** Comments at the start of a file do not count towards the sample, up to this length. */
const MAX_COMMENTS_LENGTH = 1024 * 1024;
const SAMPLE_ROWS = 100;
/** In a tie, the earlier one wins: values have commas more often than tabs. */
const SEPARATORS = ["\t", ";", ",", "|"];

export async function readLayout(file: OpenedFile, options: ReadCsvOptions): Promise<Layout | undefined> {
	const texts = readText(file, { encoding: options.encoding, once: true });
	return (await readHead(texts, options, file.name).finally(() => texts.return())).layout;
}

/** @throws SKEIN_DATA_INVALID if the header is malformed, or lacks one of `columns` */
export async function readHead(texts: AsyncIterator<string>, options: ReadCsvOptions, name: string): Promise<Head> {
	let [text, sample, lines, skipped] = ["", "", 0, 0];
	let declared: string | undefined;
	let [quotes, comments] = [0, 0];
	const mayHaveTitle = (options.header ?? true) === true && options.skipRows === undefined;
	const isInComments = (): boolean => mayHaveTitle && comments === sample.length && comments <= MAX_COMMENTS_LENGTH;
	const needsMore = (): boolean => sample.length < (quotes % 2 === 0 ? comments + SAMPLE_LENGTH : MAX_SAMPLE_LENGTH);
	while (needsMore()) {
		const next = await texts.next();
		if (next.done === true) break;
		text += next.value;
		for (const [line] of next.value.matchAll(/[^\r\n]*(?:\r\n?|\n)|[^\r\n]+/g)) {
			const separator = lines === 0 && sample === "" ? /^"?sep=([^" \r\n])"?[,;\s]*$/i.exec(line)?.[1] : undefined;
			declared ??= separator;
			if (
				sample === "" &&
				(separator !== undefined || lines < (options.skipRows ?? 0) || isBlank(line, declared, options, name))
			) {
				text = text.slice(line.length);
				skipped += line.length;
				lines++;
			} else if (needsMore()) {
				if (sample === "" || quotes % 2 === 1) quotes += line.split('"').length - 1;
				if (isInComments() && /^(?:"?#|[\s,;]*$)/.test(line)) comments += line.length;
				sample += line;
			} else break;
		}
	}
	if (sample === "") return { layout: undefined, rest: "", lines };
	const layout = layoutOf(
		chooseTable(sample, declared === undefined ? options : { separator: declared, ...options }, name),
		options,
		name,
	);
	return {
		layout: { ...layout, offset: skipped + layout.offset },
		rest: text.slice(layout.offset),
		lines: lines + countLineEndings(text.slice(0, layout.offset)),
	};
}

/** For the lines before the first row. */
function isBlank(line: string, declared: string | undefined, options: ReadCsvOptions, fileName: string): boolean {
	const { separator = declared, header = true, skipRows } = options;
	if (header !== true && options.skipEmptyRows === false) return false;
	if (line.trim() === "") return true;
	const isBare =
		separator === undefined ? /^(?:[ ,]*|[ ;]*)[\r\n]*$/.test(line) : line.replaceAll(separator, "").trim() === "";
	if (isBare && header === true && skipRows !== undefined)
		throw invalid(
			`${fileName}: the header "${excerpt(line.trim())}" has no names; add its line to \`skipRows\`, and set \`header\` if data follows`,
		);
	return isBare;
}

const COMMA_NUMBER = /^[+-]?[\d.]*(?:,\d+)?$/;

function chooseTable(sample: string, options: ReadCsvOptions, fileName: string): Table {
	const { header = true, skipRows, decimal } = options;
	if (skipRows === undefined && /^\s*<(?:!doctype\s|html[\s>]|\?xml\s)/i.test(sample))
		throw invalid(
			`${fileName} is HTML or XML, such as a sign-in page, and not CSV. It begins with: ${excerpt(sample)}`,
		);
	const isOneField = (line: string, index: number): boolean =>
		header === true && index === 0 ? !SEPARATORS.some((one) => line.includes(one)) : COMMA_NUMBER.test(line);
	const { separator = decimal === "," && sample.split(/[\r\n]+/).every(isOneField) ? ";" : undefined } = options;
	const candidates =
		separator === undefined ? SEPARATORS.filter((one) => one === "," || sample.includes(one)) : [separator];
	const tables = candidates
		.map((one) => tableOf(sample, one, options))
		.sort((a, b) => b.rank.map((value, index) => value - a.rank[index]!).find((gap) => gap !== 0) ?? 0);
	const [best, second] = [tables[0]!, tables[1]];
	const textOf = ({ rows, separator }: Table): string => excerpt(rows[0]!.fields.join(separator));
	if (best.isAmbiguous)
		throw invalid(
			`${fileName}: the header may be the first row or "${textOf(best)}"; set \`skipRows\` to the number of lines above it`,
		);
	if (header !== true && second !== undefined && fitsAsWell(second, best))
		throw invalid(
			`${fileName}: "${best.separator}" or "${second.separator}" may separate the fields of "${textOf(best)}"; set \`separator\``,
		);
	if (header === true && skipRows === undefined) reportGuesses(best, options, fileName);
	return best;
}

/** No evidence of a title is proof. A doubt about `#` must not count against a separator, so it is raised only here. */
function reportGuesses({ title, rows, separator }: Table, { columns = {} }: ReadCsvOptions, fileName: string): void {
	const textOf = (some: readonly SampleRow[]) => excerpt(some.map(({ fields }) => fields.join(separator)).join("\n"));
	const header = textOf(rows.slice(0, 1));
	const verdict = judgeHash(rows, Object.keys(columns).map(foldName));
	const remedy = "set `skipRows` to the number of lines above the header, or to 0 if there are none";
	if (verdict === "ambiguous") throw invalid(`${fileName}: "${header}" may be a comment or the header; ${remedy}`);
	if (verdict === "likely")
		warnOfGuess(`# ${header}`, `${fileName}: "${header}" is read as the header, but may be a comment; ${remedy}`);
	if (!title.every(isComment))
		warnOfGuess(
			`${title.length} ${header}`,
			`${fileName}: "${textOf(title)}" is left out as a title above the header "${header}"; set \`skipRows\` to confirm or correct this`,
		);
}

const reportedShapes = new BoundedMap<string, true>(100);

/**
 * Files of the same shape are reported once in each thread. Unlike `warnOnce`, this never stops after many warnings,
 * because each may be the only sign of rows that were left out.
 */
function warnOfGuess(shape: string, message: string): void {
	if (reportedShapes.has(shape)) return;
	reportedShapes.set(shape, true);
	process.emitWarning(message, "SkeinWarning");
}

/** Tabs are rare in values, so they win a tie. */
function fitsAsWell(other: Table, { separator, rows, rank }: Table): boolean {
	const [width, otherWidth] = [rows[0]?.fields.length ?? 0, other.rows[0]?.fields.length ?? 0];
	return separator !== "\t" && other.rank.join() === rank.join() && otherWidth >= Math.max(2, width);
}

function tableOf(sample: string, separator: string, options: ReadCsvOptions): Table {
	const { header = true, skipRows, columns = {}, quotes = true } = options;
	const all = sampleRows(sample, { separator, quotes, trim: false });
	const wanted = header === true ? Object.keys(columns).map(foldName) : [];
	const { index, isAmbiguous } =
		header === true && skipRows === undefined ? findHeader(all, separator, wanted) : FIRST_ROW;
	const rows = all.slice(index);
	if (rows[0] === undefined || rows[0].isMalformed)
		return { separator, rows: [], title: [], isAmbiguous: false, rank: [-1] };
	const width = typeof header === "object" ? header.length : header ? rows[0].width : rows[0].fields.length;
	const fitting = rows.filter((row) => !row.isMalformed && row.width <= width && row.fields.length >= width).length;
	const isDivided = width > 1 || rows[0].fields.length > 1;
	// A header of one column shows no separator.
	const rank = [
		hasNames(rows[0], wanted),
		isDivided,
		!isAmbiguous,
		isDivided ? fitting : separator === ",",
		// A separator that is inside quoted values cuts their pairs of quotes apart.
		!(quotes && rows.some(hasCutQuotes)),
		";\t".includes(separator) && width > 1 && hasOnlyDecimalCommas(rows.slice(header === true ? 1 : 0)),
		header === true && separator === "\t",
		header === true && !isProse(rows[0]),
		header === true && width,
	];
	return { separator, rows, title: all.slice(0, index), isAmbiguous, rank: rank.map(Number) };
}

const hasCutQuotes = ({ fields }: SampleRow): boolean =>
	fields.slice(0, -1).some((field) => /[\t;,|] ?"(?:[^"]|"")*$/.test(field));

function hasOnlyDecimalCommas(rows: readonly SampleRow[]): boolean {
	const withComma = rows.flatMap(({ fields }) => fields.filter((field) => field.includes(",")));
	return withComma.length > 0 && withComma.every((field) => COMMA_NUMBER.test(field.trim()));
}

function sampleRows(sample: string, dialect: Dialect): SampleRow[] {
	const scanner = new RowScanner(sample, dialect);
	const rows: SampleRow[] = [];
	let count = 0;
	for (let followsBlank = false; count < SAMPLE_ROWS && scanner.next(); followsBlank = scanner.isBlank) {
		if (scanner.isBlank) continue;
		const fields = scanner.fields.slice(0, scanner.count);
		const width = fields.findLastIndex((field) => field.trim() !== "") + 1;
		const { start, position: end, isMalformed } = scanner;
		rows.push({ fields, width, end, followsBlank, isMalformed, hasHash: sample[start] === "#" });
		// Such a row may be a comment for one separator and the header for another. Both must be ranked by the same lines.
		if (!fields[0]!.startsWith("#")) count++;
	}
	// Without a header, rows of empty fields may be all that shows the number of columns.
	if (rows.length === 0 && !scanner.isOpen)
		return [
			{
				fields: scanner.fields,
				width: 0,
				end: scanner.position,
				followsBlank: false,
				isMalformed: false,
				hasHash: false,
			},
		];
	return rows;
}

function layoutOf({ separator, rows }: Table, options: ReadCsvOptions, fileName: string): Layout {
	const { header = true, columns = {}, quotes = true } = options;
	const [first] = rows;
	const names = typeof header === "object" ? [...header] : namesOf(first, header, fileName);
	const wanted = Object.keys(columns);
	for (const [at, index] of findColumns(wanted, names, fileName).entries()) names[index] = wanted[at]!;
	const isPadded = names.length > 1 && first?.fields.slice(1, names.length).every((field) => field.startsWith(" "));
	const numbers = rows.flatMap(({ fields }) =>
		fields.filter((_, index) => ["number", "bigint"].includes(columns[names[index]!]!)),
	);
	return {
		separator,
		quotes,
		trim: options.trim ?? (header === true && isPadded === true),
		names,
		offset: header === true ? first!.end : 0,
		...decimalEvidenceOf(
			numbers,
			rows.flatMap(({ fields }) => fields),
			separator,
		),
	};
}

function namesOf(row: SampleRow | undefined, isHeader: boolean, fileName: string): string[] {
	if (row === undefined)
		throw invalid(
			`${fileName}: the first row has unbalanced quotes; set \`skipRows\`, \`separator\` or \`quotes: false\``,
		);
	const written = isHeader && row.width > 0 ? row.fields.slice(0, row.width) : row.fields.map(() => "");
	const names = written.map((name, index) => name.trim() || `column${index + 1}`);
	if (new Set(names).size === names.length) return names;
	const repeated = excerpt(names.find((name, index) => names.indexOf(name) < index)!);
	throw invalid(
		`${fileName}: the header has "${repeated}" twice; name the columns with \`header\`, and set \`skipRows\``,
	);
}
