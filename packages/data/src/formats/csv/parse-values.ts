/** Converts the fields of typed columns. A value with two readings is an error, never a guess. */
import { excerpt } from "../bad-rows.js";
import type { ColumnType, ReadCsvOptions } from "../options.js";

/** What the first rows of a file reveal about its decimal separator. */
export interface DecimalEvidence {
	/** Whether `1.234` could mean 1234. If not, any partition may read it as a fraction, so a decimal comma is refused. */
	readonly isPointAmbiguous: boolean;
}

export type Notation = Pick<ReadCsvOptions, "decimal" | "dateOrder"> & DecimalEvidence;

/** Why a field cannot be converted. It is not an `Error`, because a stack trace for each skipped row would be slow. */
export class BadValue {
	readonly reason: string;
	/** Whether the value is good data that another option would read, so that its row must not be skipped. */
	readonly isFatal: boolean;

	constructor(reason: string, isFatal = false) {
		this.reason = reason;
		this.isFatal = isFatal;
	}
}

export type Converter = (field: string) => unknown;

/** The converter throws a `BadValue`. */
export function createConverter(column: string, type: Exclude<ColumnType, "string">, notation: Notation): Converter {
	const parse = { number: parseNumber, bigint: parseBigint, boolean: parseBoolean, date: parseDate }[type];
	return (field) => {
		const text = field.trim();
		const value = text === "" ? null : parse(text, notation);
		if (!(value instanceof BadValue)) return value;
		throw new BadValue(`"${excerpt(text)}" in the column "${column}" ${value.reason}`, value.isFatal);
	};
}

/** @param numbers those of the fields that are in numeric columns */
export function decimalEvidenceOf(
	numbers: readonly string[],
	fields: readonly string[],
	separator: string,
): DecimalEvidence {
	const hasComma = (field: string): boolean => WITH_COMMA.test(field.trim()) && !WITH_POINT.test(field.trim());
	const hasPoint = (field: string): boolean => WITH_POINT.test(field.trim()) && !WITH_COMMA.test(field.trim());
	if (numbers.some(hasPoint)) return { isPointAmbiguous: numbers.some(hasComma) };
	return { isPointAmbiguous: separator === ";" || fields.some(hasComma) };
}

const WITH_POINT =
	/^[+−-]?(?=\.?\d)(?:\d*|[1-9]\d{0,2}([, '’\u00a0\u202f])\d{3}(?:\1\d{3})*)(?:\.\d*)?(?:e[+-]?\d+)?$/i;
const WITH_COMMA = /^[+−-]?(?=,?\d)(?:\d*|[1-9]\d{0,2}([. '’\u00a0\u202f])\d{3}(?:\1\d{3})*)(?:,\d+)?(?:e[+-]?\d+)?$/i;

/** Returns the number as JavaScript writes it. */
function plainNumber(text: string, { decimal, isPointAmbiguous }: Notation): string | BadValue {
	if (decimal !== "," && !isPointAmbiguous && /^-?\d+(?:\.\d+)?$/.test(text)) return text;
	const point = decimal !== "," && WITH_POINT.test(text);
	const comma = decimal !== "." && WITH_COMMA.test(text);
	if (!point && !comma)
		return new BadValue(`is not a number${decimal === undefined ? "" : ` with decimal: "${decimal}"`}`);
	if (point && comma && (text.includes(",") || (isPointAmbiguous && text.includes("."))))
		return new BadValue('is ambiguous; set the option `decimal` to "." or ","', true);
	if (!point && decimal === undefined && !isPointAmbiguous)
		return new BadValue(
			'suggests decimal commas, but the first rows do not; set the option `decimal` to "." or ","',
			true,
		);
	const signed = text.replace("−", "-");
	return point ? signed.replace(/[^\d.e+-]/gi, "") : signed.replace(/[^\d,e+-]/gi, "").replace(",", ".");
}

function parseNumber(text: string, notation: Notation): number | BadValue {
	const plain = plainNumber(text, notation);
	if (plain instanceof BadValue) {
		if (/^[+-]?inf(?:inity)?$/i.test(text)) return text.startsWith("-") ? -Infinity : Infinity;
		return /^nan$/i.test(text) ? Number.NaN : plain;
	}
	const value = Number(plain);
	const digits = Math.abs(value) > Number.MAX_SAFE_INTEGER ? /^[+-]?(\d+)(?:\.\d*)?$/.exec(plain)?.[1] : undefined;
	const isRounded = digits !== undefined && String(Math.abs(value)) !== digits;
	return isRounded || !Number.isFinite(value)
		? new BadValue('is too large for "number"; use "bigint" or "string"', isRounded)
		: value;
}

function parseBigint(text: string, notation: Notation): bigint | BadValue {
	const plain = plainNumber(text, notation);
	if (plain instanceof BadValue) return plain;
	const digits = /^([+-]?\d+)(?:\.0*)?$/.exec(plain)?.[1];
	return digits === undefined ? new BadValue("is not a whole number") : BigInt(digits);
}

function parseBoolean(text: string): boolean | BadValue {
	if (/^(?:true|t|yes|y|1)$/i.test(text)) return true;
	return /^(?:false|f|no|n|0)$/i.test(text) ? false : new BadValue("is not true, false, yes, no, 1 or 0");
}

/** ISO 8601 gives a year outside of 0 to 9999 a sign and six digits. */
const DATE = /^(\d{1,4}|[+-]\d{6})([-/. ])(\d{1,2}|[a-z]{3})\2(\d{1,4})(?:(?:T|,? )(.+))?$/i;
const TIME =
	/^(\d\d?):([0-5]\d)(?::([0-5]\d)(?:[.,](\d+))?)?(?: ?([ap])m)? ?(?:Z|UTC|([+-])([01]\d)(?::?([0-5]\d))?)?$/i;
const MONTHS = ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"];
const NOT_A_DATE = new BadValue("is not a date such as 2026-03-04 or 2026-03-04T12:30:00Z");

/** Without an offset, the time is UTC, so that all nodes agree. */
function parseDate(text: string, { dateOrder }: Notation): Date | BadValue {
	const [, first = "", , middle = "", last = "", time] = DATE.exec(text) ?? [];
	const named = MONTHS.indexOf(middle.toLowerCase()) + 1;
	let [year, month, day] = [Number(first), named || Number(middle), Number(last)];
	if (first.length < 4) {
		if (last.length !== 4) return NOT_A_DATE;
		[year, day] = [day, year];
		if (named === 0 && dateOrder === undefined && day !== month && day <= 12 && month <= 12)
			return new BadValue('is ambiguous; set the option `dateOrder` to "dmy" or "mdy"', true);
		if (named === 0 && (dateOrder === undefined ? month > 12 : dateOrder === "mdy")) [month, day] = [day, month];
	}
	const date = new Date(0);
	const midnight = date.setUTCFullYear(year, month - 1, day);
	if (date.getUTCMonth() !== month - 1 || date.getUTCDate() !== day) return NOT_A_DATE;
	return time !== undefined && Number.isNaN(date.setTime(midnight + millisecondsOf(time))) ? NOT_A_DATE : date;
}

/** NaN for an invalid time. */
function millisecondsOf(time: string): number {
	const [, hour, minute, second = 0, fraction = "", half, sign, zoneHour = 0, zoneMinute = 0] = TIME.exec(time) ?? [];
	if (Number(hour) > (half === undefined ? 23 : 12)) return Number.NaN;
	const hours = half === undefined ? Number(hour) : (Number(hour) % 12) + (half.toLowerCase() === "p" ? 12 : 0);
	const offset = (sign === "-" ? -1 : 1) * (Number(zoneHour) * 60 + Number(zoneMinute));
	const seconds = (hours * 60 + Number(minute) - offset) * 60 + Number(second);
	return seconds * 1000 + Number(fraction.slice(0, 3).padEnd(3, "0"));
}
