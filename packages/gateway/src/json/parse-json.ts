/**
 * Parses JSON. An integer that a number cannot represent exactly keeps its digits, so that code that knows its type can
 * still read it.
 */
import { SkeinError } from "@skein/kernel";

/** An integer that JavaScript would print with different digits, such as 2^53 + 1. */
export class LongInteger {
	readonly digits: string;
	/** Undefined if it cannot be read as a number. */
	readonly number: number | undefined;

	constructor(digits: string, number: number | undefined) {
		this.digits = digits;
		this.number = number;
	}
}

/** Replaces a `LongInteger` with its number if it has one. Other values are returned unchanged. */
export const withNumber = (json: unknown): unknown => (json instanceof LongInteger ? (json.number ?? json) : json);

/** Parsing and printing a bigint take superlinear time. */
export const MAX_DIGITS = 100_000;

/** Reads an integer that was written as a number or a string. A decoded number may have been rounded unless it is a safe integer. */
export function readBigint(json: unknown, { isDecoded }: { readonly isDecoded: boolean }): bigint | undefined {
	if (typeof json === "bigint") return json;
	if (typeof json === "number") {
		if (!(isDecoded ? Number.isSafeInteger(json) : Number.isInteger(json))) return undefined;
		// Use the digits as written: the double 1e30 is not exactly a one with thirty zeros.
		return BigInt(expandInteger(json.toExponential())!);
	}
	const text = json instanceof LongInteger ? json.digits : json;
	if (typeof text !== "string" || !/^-?\d+$/.test(text)) return undefined;
	return text.replace("-", "").length <= MAX_DIGITS ? BigInt(text) : undefined;
}

/** "1500" for "1.5e+3". Undefined if digits remain after the point. */
function expandInteger(text: string): string | undefined {
	const [, first, others = "", power] = /^(-?\d)\.?(\d*)e\+?(\d{1,3})$/i.exec(text) ?? [];
	return others.length <= Number(power) ? first + others.padEnd(Number(power), "0") : undefined;
}

/** Says what `readBigint` takes in place of a value that it has refused. */
export function expectedBigint(json: unknown): string {
	if (Number.isInteger(json)) return "bigint, or a number that is a safe integer";
	return isLong(json) ? `bigint of at most ${MAX_DIGITS} digits` : "bigint as a string or a whole number";
}

const isLong = (json: unknown): boolean =>
	json instanceof LongInteger || (typeof json === "string" && json.length > MAX_DIGITS);

/** @throws SyntaxError */
export function parseJson(text: string): unknown {
	const value: unknown = JSON.parse(text);
	return /\d{16}/.test(text) ? new ExactReader(text).read() : value;
}

/**
 * Parses JSON for a receiver whose type is unknown, so that a long integer cannot be read as a `bigint`.
 * @throws SyntaxError; SKEIN_CONTRACT_VIOLATION for an integer that a number would round
 */
export function parseUntypedJson(text: string): unknown {
	const value: unknown = JSON.parse(text);
	return /\d{16}/.test(text) ? new ExactReader(text, requireNumber).read() : value;
}

function requireNumber({ digits, number }: LongInteger): number {
	if (number !== undefined) return number;
	const shown = digits.length > 100 ? `an integer of ${digits.length} digits` : digits;
	throw new SkeinError(
		"SKEIN_CONTRACT_VIOLATION",
		`${shown} would be rounded as a JavaScript number; put it in double quotes to send it as a string`,
		{ details: { pointer: "#" } },
	);
}

const MAX_DEPTH = 1_000;

/** Parses a string that is known to be valid JSON. */
class ExactReader {
	readonly #text: string;
	readonly #readLong: (long: LongInteger) => unknown;
	#at = 0;
	#depth = 0;

	constructor(text: string, readLong = (long: LongInteger): unknown => long) {
		this.#text = text;
		this.#readLong = readLong;
	}

	read(): unknown {
		const first = this.#next();
		if (first === '"') return JSON.parse(this.#takeString());
		if (first !== "[" && first !== "{") return this.#takeLiteral();
		this.#depth += 1;
		if (this.#depth > MAX_DEPTH) throw new SyntaxError(`it is nested more than ${MAX_DEPTH} levels deep`);
		this.#at += 1;
		const read = first === "[" ? this.#items() : this.#members();
		this.#depth -= 1;
		return read;
	}

	#items(): unknown[] {
		const items: unknown[] = [];
		while (this.#next() !== "]") {
			if (this.#next() === ",") this.#at += 1;
			items.push(this.read());
		}
		this.#at += 1;
		return items;
	}

	#members(): object {
		const members: [string, unknown][] = [];
		while (this.#next() !== "}") {
			if (this.#next() === ",") this.#at += 1;
			this.#next();
			const name = JSON.parse(this.#takeString()) as string;
			this.#next();
			this.#at += 1;
			members.push([name, this.read()]);
		}
		this.#at += 1;
		return Object.fromEntries(members);
	}

	/** The next character after white space. */
	#next(): string {
		while (this.#text.charCodeAt(this.#at) <= 32) this.#at += 1;
		return this.#text[this.#at]!;
	}

	#takeString(): string {
		const start = this.#at;
		this.#at += 1;
		while (this.#text[this.#at] !== '"') this.#at += this.#text[this.#at] === "\\" ? 2 : 1;
		this.#at += 1;
		return this.#text.slice(start, this.#at);
	}

	#takeLiteral(): unknown {
		const word = /[^\s,\]}]+/y;
		word.lastIndex = this.#at;
		const [text] = word.exec(this.#text)!;
		this.#at = word.lastIndex;
		const value = JSON.parse(text) as number;
		const expanded = /^-?\d\.\d{16,}e/i.test(text) && Number.isFinite(value) ? expandInteger(text) : undefined;
		if (expanded !== undefined) return this.#readLong(new LongInteger(expanded, value));
		const [, digits, fraction] = /^(-?\d{16,})(\.0+)?$/.exec(text) ?? [];
		if (digits === undefined || String(value) === digits) return value;
		// With a decimal point, it is a floating-point number and may be rounded.
		const isNumber = Number.isFinite(value) && (fraction !== undefined || BigInt(value) === BigInt(digits));
		return this.#readLong(new LongInteger(digits, isNumber ? value : undefined));
	}
}
