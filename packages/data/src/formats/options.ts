/** The options of readers and writers, and their checks. */
import { inspectValue, nearestName, SkeinError } from "@skein/kernel";
import { toAddress } from "./addresses.js";
import type { Sink, Source } from "./format.js";

/** The options of `readLines`. */
export interface ReadLinesOptions {
	/** The encoding of files without a byte-order mark. By default, UTF-8, UTF-16 and Windows-1252 are detected. */
	readonly encoding?: string;
	/** With `"skip"`, malformed rows are left out, counted and reported at the end. Default: `"fail"`. */
	readonly onBadRow?: "fail" | "skip";
}

/** The options of `readJsonl`. */
export interface ReadJsonlOptions extends ReadLinesOptions {
	/** The type of JSON integers beyond 2⁵³; `"number"` rounds them. By default, one that would lose digits is an error. */
	readonly bigIntegers?: "bigint" | "string" | "number";
}

/** The type of a CSV column. An empty field is `null` unless the type is `"string"`. */
export type ColumnType = "string" | "number" | "bigint" | "boolean" | "date";

/** The options of `readCsv`. */
export interface ReadCsvOptions extends ReadLinesOptions {
	/** Required columns and their types. Names match regardless of spaces and letter case. Other columns are strings. */
	readonly columns?: Readonly<Record<string, ColumnType>>;
	/** One character. By default, commas, semicolons, tabs and `|` are detected. */
	readonly separator?: string;
	/** For files without a header: the column names, or `false` for `column1`, `column2` and so on. Default: `true`. */
	readonly header?: boolean | readonly string[];
	/** The number of lines above the header, including empty ones. By default, a title is detected. */
	readonly skipRows?: number;
	/** The decimal separator. Without it, an ambiguous number such as `1,234` is an error. */
	readonly decimal?: "." | ",";
	/** Whether the day or the month comes first. Without it, an ambiguous date such as `03/04/2026` is an error. */
	readonly dateOrder?: "dmy" | "mdy";
	/** Removes white space around unquoted strings. Default: only if the header has a space after each separator. */
	readonly trim?: boolean;
	/** With `false`, a row of empty fields is data. Databases write a row of nulls that way. Default: `true`. */
	readonly skipEmptyRows?: boolean;
	/** With `false`, `"` is an ordinary character, and each line is a row. Default: `true`. */
	readonly quotes?: boolean;
}

/** The options of `readParquet`. */
export interface ReadParquetOptions extends Pick<ReadJsonlOptions, "bigIntegers"> {
	/** The type of decimals; `"number"` rounds them. By default they are numbers, and one that would lose digits is an error. */
	readonly decimals?: "string" | "number";
	/** The columns to read. Names match regardless of spaces and letter case. Default: all. */
	readonly columns?: readonly string[];
}

/** The options of `writeCsv`. */
export interface WriteCsvOptions {
	/** The properties to write, in order. Default: those of each file's first row. */
	readonly columns?: readonly string[];
	/** One character. Default: a comma, or a tab for a file named `.tsv`. */
	readonly separator?: string;
	/** Whether the first line names the columns. Default: `true`. */
	readonly header?: boolean;
	/** The decimal separator of numbers. Default: `"."`. */
	readonly decimal?: "." | ",";
	/** Puts an apostrophe before strings that a spreadsheet would run as formulas. Default: `true`. */
	readonly escapeFormulas?: boolean;
}

/** The type of a Parquet column. `"bytes"` is for `Uint8Array`, and `"json"` for arrays and objects. */
export type ParquetColumnType = ColumnType | "bytes" | "json";

/** The options of `writeParquet`. */
export interface WriteParquetOptions {
	/** All columns and their types. Another property is an error. Default: inferred from each file's first row group. */
	readonly columns?: Readonly<Record<string, ParquetColumnType>>;
}

/** @throws SKEIN_DATA_INVALID */
export function createSource(format: Source["format"], from: string | readonly string[], options: object = {}): Source {
	const [caller, rules] = READERS[format];
	const addresses = [from].flat();
	if (!addresses.every((address) => typeof address === "string" && address !== ""))
		throw invalid(`${caller} takes a path, an address, a glob or an array of them, not ${inspectValue(from)}`);
	return { format, addresses: addresses.map(toAddress), options: checked(caller, options, rules, ["partitionSize"]) };
}

/** @throws SKEIN_DATA_INVALID */
export function createSink(format: Sink["format"], options: object = {}): Sink {
	const [caller, rules] = WRITERS[format];
	return { format, options: checked(caller, options, rules, ["place", "progress", "resume", "signal"]) };
}

export const invalid = (message: string): SkeinError => new SkeinError("SKEIN_DATA_INVALID", message);

type Rule = readonly [expected: string, accepts: (value: unknown) => boolean];
type Rules<Options = Record<string, unknown>> = Readonly<Record<keyof Options, Rule>>;

/** @param others options that the dataset has taken already, for the hint */
function checked(caller: string, options: object, rules: Rules, others: readonly string[]): object {
	if (!isOrdinaryObject(options))
		throw invalid(`${caller}: the options must be an object, not ${inspectValue(options)}`);
	const given = Object.entries(options).filter(([, value]) => value !== undefined);
	for (const [name, value] of given) {
		if (!Object.hasOwn(rules, name)) {
			const known = [...Object.keys(rules), ...others];
			const nearest = nearestName(name, known);
			const hint = nearest === undefined ? `it takes ${known.join(", ")}` : `did you mean "${nearest}"?`;
			throw invalid(`${caller}: unknown option "${name}"; ${hint}`);
		}
		const [expected, accepts] = rules[name]!;
		if (!accepts(value)) throw invalid(`${caller}: ${name} must be ${expected}, not ${inspectValue(value)}`);
	}
	return structuredClone(Object.fromEntries(given));
}

/** False for arrays, maps, dates, promises and other objects whose contents are not their properties. */
export const isOrdinaryObject = (value: unknown): value is Record<string, unknown> =>
	Object.prototype.toString.call(value) === "[object Object]";

const isNames = (value: unknown): boolean =>
	Array.isArray(value) &&
	value.length > 0 &&
	value.every((name) => typeof name === "string") &&
	new Set(value).size === value.length;

function isEncoding(label: unknown): boolean {
	try {
		return typeof label === "string" && new TextDecoder(label).encoding !== "";
	} catch {
		return false;
	}
}

const oneOf = (...values: readonly unknown[]): Rule => [
	values.map((value) => JSON.stringify(value)).join(" or "),
	(value) => values.includes(value),
];

function typesOf(...more: readonly string[]): Rule {
	const [expected, accepts] = oneOf("string", "number", "bigint", "boolean", "date", ...more);
	return [
		`an object whose values are ${expected}`,
		(value) => isOrdinaryObject(value) && Object.values(value).every(accepts),
	];
}

const BOOLEAN = oneOf(true, false);
const BIG_INTEGERS = oneOf("bigint", "string", "number");
const NAMES: Rule = ["an array of distinct names", isNames];
const SEPARATOR: Rule = [
	"one character other than a quote, a space or a line ending",
	(value) => typeof value === "string" && /^[^" \r\n]$/.test(value),
];

const TEXT: Rules<ReadLinesOptions> = {
	encoding: ['a name such as "utf-8", "windows-1252" or "shift_jis"', isEncoding],
	onBadRow: oneOf("fail", "skip"),
};

const CSV: Rules<ReadCsvOptions> = {
	...TEXT,
	columns: typesOf(),
	separator: SEPARATOR,
	header: ["true, false or an array of distinct names", (value) => typeof value === "boolean" || isNames(value)],
	skipRows: ["a whole number of 0 or more", (value) => Number.isSafeInteger(value) && Number(value) >= 0],
	decimal: oneOf(".", ","),
	dateOrder: oneOf("dmy", "mdy"),
	trim: BOOLEAN,
	skipEmptyRows: BOOLEAN,
	quotes: BOOLEAN,
};

const READERS: Record<Source["format"], readonly [caller: string, Rules]> = {
	files: ["fromFiles", {}],
	lines: ["readLines", TEXT],
	jsonl: ["readJsonl", { ...TEXT, bigIntegers: BIG_INTEGERS }],
	csv: ["readCsv", CSV],
	parquet: ["readParquet", { columns: NAMES, decimals: oneOf("string", "number"), bigIntegers: BIG_INTEGERS }],
};

export const WRITERS: Record<Sink["format"], readonly [caller: string, Rules]> = {
	lines: ["writeLines", {}],
	jsonl: ["writeJsonl", {}],
	csv: [
		"writeCsv",
		{ columns: NAMES, separator: SEPARATOR, header: BOOLEAN, decimal: oneOf(".", ","), escapeFormulas: BOOLEAN },
	],
	parquet: ["writeParquet", { columns: typesOf("bytes", "json") }],
};
