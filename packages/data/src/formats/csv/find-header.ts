/**
 * Distinguishes a title from the header in the first rows of a CSV file. Rows that may be data are never dropped
 * silently.
 */
import { foldName } from "../columns.js";

export interface SampleRow {
	readonly fields: readonly string[];
	/** The number of fields without the empty ones at the end. */
	readonly width: number;
	readonly end: number;
	readonly followsBlank: boolean;
	readonly isMalformed: boolean;
	/** Whether its line begins with `#`. */
	readonly hasHash: boolean;
}

export interface Header {
	readonly index: number;
	/** Whether the first row could be the header just as well. */
	readonly isAmbiguous: boolean;
}

export const FIRST_ROW: Header = { index: 0, isAmbiguous: false };

/** @param wanted the folded names that the header must have */
export function findHeader(rows: readonly SampleRow[], separator: string, wanted: readonly string[]): Header {
	const { index, isAmbiguous } = likeliestHeader(rows, separator, wanted);
	// An export that has gained a column repeats its header below the earlier rows.
	const isEarlierHeader = ({ fields, width }: SampleRow): boolean =>
		width > 1 && hasNames(rows[index]!, fields.slice(0, width).map(foldName));
	return { index, isAmbiguous: isAmbiguous || rows.slice(0, index).some(isEarlierHeader) };
}

function likeliestHeader(rows: readonly SampleRow[], separator: string, wanted: readonly string[]): Header {
	const found = belowNarrowTitle(rows, separator) ?? belowWideTitle(rows) ?? FIRST_ROW;
	const named = rows.findIndex((row) => hasNames(row, wanted));
	if (wanted.length === 0 || named < 0) return found;
	if (!found.isAmbiguous && hasNames(rows[found.index]!, wanted)) return found;
	return canBeHeader(rows, named) ? { index: named, isAmbiguous: false } : found;
}

export function hasNames({ fields }: SampleRow, wanted: readonly string[]): boolean {
	const names = new Set(fields.map(foldName));
	return wanted.every((name) => names.has(name));
}

export const isComment = ({ width, fields }: SampleRow): boolean => width === 1 && fields[0]!.startsWith("#");

/**
 * Judges a header that begins with `#`, which may be a comment that fits the table.
 * @param rows the header and the rows below it
 */
export function judgeHash(rows: readonly SampleRow[], wanted: readonly string[]): "certain" | "likely" | "ambiguous" {
	if (rows[0]?.hasHash !== true) {
		// Writers quote a name to show that it is no comment, but spreadsheets also quote a comment that has a separator.
		const mayBeComment = /^#.*\s/.test(rows[0]?.fields[0] ?? "") && rows[1]?.fields.some(isNumber) === false;
		return mayBeComment && wanted.length === 0 ? "likely" : "certain";
	}
	const rival = rows.find(({ hasHash }) => !hasHash);
	if (wanted.length > 0) return rival !== undefined && hasNames(rival, wanted) ? "ambiguous" : "certain";
	return rival === undefined || (rival === rows[1] && rival.fields.some(isNumber)) ? "likely" : "ambiguous";
}

/** A value that happens to equal the name of a missing column must not turn its row into the header. */
function canBeHeader(rows: readonly SampleRow[], index: number): boolean {
	const filled = ({ fields }: SampleRow): number => fields.filter((field) => field.trim() !== "").length;
	const row = rows[index]!;
	return row.followsBlank || rows.slice(0, index).every((above) => above.hasHash || filled(above) < filled(row));
}

/** Narrower rows may also be a table of their own, or a single column whose later values contain the separator. */
function belowNarrowTitle(rows: readonly SampleRow[], separator: string): Header | undefined {
	const table = rows.filter((row) => !isComment(row));
	// Below a line without separators, a row is wider even if only its first field has a value.
	const minWidth = rows[0]?.fields.length === 1 ? 2 : 0;
	const widths = table
		.slice(table.length >> 1)
		.map(({ width, fields }) => Math.max(width, Math.min(minWidth, fields.length)));
	const usual = widths.sort((a, b) => a - b)[widths.length >> 1] ?? 0;
	const index = rows.findIndex(({ width }) => width >= usual);
	if (index <= 0) return undefined;
	const [title, header] = [rows.slice(0, index), rows[index]!];
	const isText = title.every(({ width }) => width === 1);
	const isLast = index === rows.length - 1;
	const numbers = header.fields.filter(isNumber);
	const areYearsBelow = header.fields.every((field, at) => !isYear(field) || isYear(rows[index + 1]?.fields[at] ?? ""));
	const hasYears = numbers.length > 1 && numbers.every(isYear) && !areYearsBelow;
	const hasValues = numbers.length > 0 && !hasYears;
	const isSetOff = header.followsBlank || title.every(isComment);
	// The wider rows are then bad rows.
	if (isText ? isLast && !isSetOff : isLast || hasValues || !isSetOff) return undefined;
	const isHeading = ({ fields }: SampleRow): boolean =>
		fields.length > 2 || (fields.length === 1 && ",\t".includes(separator) && /\S\s+\S/.test(fields[0]!));
	// If lines end in CR CR LF, an empty row is weak evidence.
	const isDoubleSpaced = rows.slice(1).every(({ followsBlank }) => followsBlank);
	const isTitle = isSetOff
		? isText || (index === 1 && !isDoubleSpaced)
		: index === 1 && isHeading(title[0]!) && !isProse(header);
	return { index, isAmbiguous: hasValues || !(isTitle || hasYears || namesNumbers(rows, index)) };
}

const MAX_WIDE_TITLE_ROWS = 5;

/** A title such as `Report of March 3, 2026` can have as many fields as the table. */
function belowWideTitle(rows: readonly SampleRow[]): Header | undefined {
	const index = rows.slice(0, MAX_WIDE_TITLE_ROWS + 1).findIndex(({ followsBlank }) => followsBlank);
	if (index <= 0 || rows[index]!.fields.some(isNumber)) return undefined;
	const isOneColumn = rows.every(({ width, followsBlank }, at) => width === 1 && followsBlank === (at === 1));
	if (isOneColumn && /\S\s+\S/.test(rows[0]!.fields[0]!)) return { index, isAmbiguous: true };
	if (!namesNumbers(rows, index)) return undefined;
	const isTitle = isProse(rows[0]!) && !isProse(rows[index]!);
	return isTitle || rows[0]!.fields.some(isNumber) ? { index, isAmbiguous: true } : undefined;
}

/** Whether the row has a name above a column that is mostly numbers or dates. */
function namesNumbers(rows: readonly SampleRow[], index: number): boolean {
	return rows[index]!.fields.some((name, column) => {
		const values = rows.slice(index + 1).flatMap(({ fields }) => fields[column] || []);
		return name.trim() !== "" && 2 * values.filter(isNumber).length > values.length;
	});
}

const isNumber = (field: string): boolean => /^\s*[+-]?\d[\d.,:/\s-]*$/.test(field);
const isYear = (field: string): boolean => /^\s*(?:19|20)\d\d\s*$/.test(field);
export const isProse = ({ fields }: SampleRow): boolean => fields.slice(1).some((field) => field.startsWith(" "));
