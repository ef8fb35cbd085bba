/** Parses JSON without silently rounding large integers, such as 64-bit ids. */
/// <reference lib="es2026.json" />
import { excerpt } from "../bad-rows.js";
import type { ReadJsonlOptions } from "../options.js";

/** 2⁵³ has 16 digits. They are spelled out, because V8 then skips through the text several characters at a time. */
const LONG_DIGITS = new RegExp("\\d".repeat(16));
/** Leaves out fractions, and ids that are strings. */
const LONG_INTEGER = /(?:^|[\s:,[])-?\d{16}/;

/** If not, `JSON.parse` is exact for each line of the text. */
export const mayHaveBigInteger = (text: string): boolean => LONG_DIGITS.test(text) && LONG_INTEGER.test(text);

/** @throws a SyntaxError for invalid JSON, and a RangeError if an integer would lose digits and `type` is not set */
export function parseJson(text: string, type: ReadJsonlOptions["bigIntegers"]): unknown {
	if (type === "number" || !mayHaveBigInteger(text)) return JSON.parse(text);
	return JSON.parse(text, (_, value: unknown, { source = "" }) => {
		if (typeof value !== "number" || Number.isSafeInteger(value) || !/^-?\d+$/.test(source)) return value;
		if (type !== undefined) return type === "bigint" ? BigInt(source) : source;
		if (String(value) === source) return value;
		const remedy = 'set the option `bigIntegers` to "bigint" or "string", or to "number" to round it';
		throw new RangeError(`${excerpt(source)} has too many digits for a number; ${remedy}`);
	});
}
