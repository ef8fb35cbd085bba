/** Parses JSON without silently rounding large integers, such as 64-bit ids. */
import { randomUUID } from "node:crypto";
import { excerpt } from "../bad-rows.js";
import type { ReadJsonlOptions } from "../options.js";

/** 2⁵³ has 16 digits. They are spelled out, because V8 then skips through the text several characters at a time. */
const LONG_DIGITS = new RegExp("\\d".repeat(16));
/** Leaves out fractions, and ids that are strings. */
const LONG_INTEGER = /(?:^|[\s:,[])-?\d{16}/;
const ESCAPE_QUOTE_OR_NUMBER = /\\.|"|-?\d[\d.e+-]*/gi;

/** If not, `JSON.parse` is exact for each line of the text. */
export const mayHaveBigInteger = (text: string): boolean => LONG_DIGITS.test(text) && LONG_INTEGER.test(text);

/** @throws a SyntaxError for invalid JSON, and a RangeError if an integer would lose digits and `type` is not set */
export function parseJson(text: string, type: ReadJsonlOptions["bigIntegers"]): unknown {
	const value: unknown = JSON.parse(text);
	if (type === "number" || !mayHaveBigInteger(text)) return value;
	// On Node.js 20, a reviver cannot see the digits. So they become a string, with a prefix that no other string has.
	const prefix = type === "bigint" ? randomUUID() : "";
	let isInString = false;
	const quoted = text.replace(ESCAPE_QUOTE_OR_NUMBER, (token) => {
		if (token === '"') isInString = !isInString;
		if (isInString || !/^-?\d{16,}$/.test(token) || Number.isSafeInteger(Number(token))) return token;
		if (type !== undefined) return `"${prefix}${token}"`;
		if (String(Number(token)) === token) return token;
		const remedy = 'set the option `bigIntegers` to "bigint" or "string", or to "number" to round it';
		throw new RangeError(`${excerpt(token)} has too many digits for a number; ${remedy}`);
	});
	if (quoted === text) return value;
	const revive = (_: string, part: unknown): unknown =>
		typeof part === "string" && part.startsWith(prefix) ? BigInt(part.slice(prefix.length)) : part;
	return JSON.parse(quoted, type === "bigint" ? revive : undefined);
}
