/** Encodes rows as CSV, with the quoting of RFC 4180. */
import { isBytes } from "../../built-in-types.js";
import { checkSpelling, recordOf, unwritable, valueAt } from "../columns.js";
import { toJson } from "../json/encode-json.js";
import type { WriteCsvOptions } from "../options.js";

export interface CsvEncoder {
	/** The header line, if it is known without a row. */
	readonly head: string;
	encodeRow(row: unknown): string;
	getColumns(): readonly string[] | undefined;
}

const FORMULA = /^(?:[\t\r]|\s*[=+\-@＝＋－＠])/;
const SIGNED_NUMBER = /^ *[+-][.,]?\d[\d.,]*(?:e[+-]?\d+)?%? *$/i;
/** A date outside of the years 0 to 9999. */
const SIGNED_DATE = /^[+-]\d{6}-\d\d-\d\dT[\d:.]+Z$/;
const isFormula = (text: string): boolean => FORMULA.test(text) && !SIGNED_NUMBER.test(text) && !SIGNED_DATE.test(text);
/**
 * Quotes distinguish "" from null. They also keep readers from detecting another separator, a comment, HTML, or the
 * signature of a binary format.
 */
const NEEDS_QUOTES = /[",;|\p{Cc}]|^[\s#<]|\s$|^$|^sep=/iu;

export function createCsvEncoder(options: WriteCsvOptions): CsvEncoder {
	const { separator = ",", header = true, decimal, escapeFormulas = true } = options;
	let { columns } = options;
	let isFirst = true;
	let inferred: Set<string> | undefined;

	function textOf(value: unknown, row?: unknown): string | undefined {
		if (typeof value === "string") return escapeFormulas && isFormula(value) ? `'${value}` : value;
		if (value === null) return undefined;
		if (typeof value === "number" || typeof value === "bigint") {
			const text = Object.is(value, -0) ? "-0" : String(value);
			return decimal === "," ? text.replace(".", ",") : text;
		}
		// Base64 may begin with "+", but has no characters with which to call a function.
		if (isBytes(value)) return Buffer.from(value).toString("base64");
		const json = toJson(value, row);
		// Dates and URLs stand for strings.
		return json?.startsWith('"') ? textOf(JSON.parse(json)) : json;
	}

	function fieldOf(value: unknown, row?: unknown): string {
		const text = textOf(value, row);
		if (text === undefined) return "";
		return NEEDS_QUOTES.test(text) || text.includes(separator) ? `"${text.replaceAll('"', '""')}"` : text;
	}

	const headOf = (names: readonly string[]): string =>
		header ? `${names.map((name) => fieldOf(name)).join(separator)}\n` : "";

	function encodeRow(row: unknown): string {
		const record = recordOf(row, "writeCsv", inferred);
		if (columns === undefined) {
			columns = Object.keys(record);
			if (columns.length === 0) throw unwritable("writeCsv needs at least one column; set `columns`", row);
			inferred = new Set(columns);
			return headOf(columns) + encodeRow(row);
		}
		if (isFirst) checkSpelling(columns, record, "writeCsv");
		isFirst = false;
		const line = columns.map((name) => fieldOf(valueAt(record, name), row)).join(separator);
		// Readers skip a line of bare separators.
		return line.length < columns.length ? `""${line}` : line;
	}

	return { head: columns === undefined ? "" : headOf(columns), encodeRow, getColumns: () => columns };
}
