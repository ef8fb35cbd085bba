/** Reads built-in types that JSON cannot represent, from a string or an array. */
import { Float16, isTemporalName, type TemporalName, temporalClass, temporalNameOf } from "@skein/kernel";
import { type BuiltInName, temporalExamples } from "@skein/macros/types";
import { LongInteger, readBigint, withNumber } from "./parse-json.js";
import type { ReadState } from "./read-state.js";
import { findBuffer, isBuiltIn } from "./write-json.js";

/** Whether reading has created a value of another type. */
export const isConverted = (json: unknown, value: unknown): boolean =>
	typeof json !== typeof value || isBuiltIn(json) !== isBuiltIn(value);

/** False for a built-in value, and for the placeholder of a buffer. */
export const isObject = (json: unknown, state: ReadState): json is Readonly<Record<string, unknown>> =>
	typeof json === "object" &&
	json !== null &&
	!Array.isArray(json) &&
	!(json instanceof LongInteger) &&
	!isBuiltIn(json) &&
	!(state.buffers.length > 0 && "@buffer" in json);

export function readBuiltIn(name: BuiltInName, json: unknown, state: ReadState): unknown {
	const { expected, read } = isTemporalName(name) ? temporal(name) : builtInForms[name];
	if (!isBuiltIn(json)) return read(findBuffer(json, state.buffers) ?? json, state) ?? state.reject(expected, json);
	// Browsers have no `Buffer`.
	if (name === "Buffer" && json instanceof Uint8Array) return read(json, state);
	return (temporalNameOf(json) ?? (json as object).constructor.name) === name &&
		!(json instanceof Date && Number.isNaN(+json))
		? json
		: state.reject(name, json);
}

interface BuiltInForm {
	/** Describes the accepted input in error messages. */
	readonly expected: string;
	/** Undefined if the value does not match. */
	read(json: unknown, state: ReadState): unknown;
}

const BASE64 = /^[A-Za-z0-9+/_-]*={0,2}$/;

const bytesOf = (json: unknown): Buffer | undefined => {
	if (json instanceof Uint8Array) return Buffer.from(json.buffer, json.byteOffset, json.length);
	if (typeof json === "string") return BASE64.test(json) ? Buffer.from(json, "base64") : undefined;
	const isBytes = Array.isArray(json) && json.every((one) => Number.isInteger(one) && one >= 0 && one <= 255);
	return isBytes ? Buffer.from(json) : undefined;
};

const bytes = (name: string, wrap: (buffer: Buffer) => unknown): BuiltInForm => ({
	expected: `${name} as a base64 string or an array of bytes`,
	read: (json) => {
		const read = bytesOf(json);
		return read === undefined ? undefined : wrap(read);
	},
});

/** The copy has its own `ArrayBuffer`. */
const copyOf = (buffer: Buffer): Uint8Array<ArrayBuffer> => new Uint8Array(buffer);

interface NumberArray {
	new (length: number): ArrayLike<number>;
	from(list: ArrayLike<number>): ArrayLike<number>;
}

/** The elements of an array or typed array, as numbers. Undefined if one of them cannot be represented as a number. */
export function numbersOf(json: unknown): ArrayLike<number> | undefined {
	if (json instanceof BigInt64Array || json instanceof BigUint64Array) {
		// NumPy's integers have 64 bits by default.
		const all = Array.from(json as Iterable<bigint>, Number);
		return all.every(Number.isSafeInteger) ? all : undefined;
	}
	if (ArrayBuffer.isView(json)) return json as unknown as ArrayLike<number>;
	if (!Array.isArray(json)) return undefined;
	const isNumber = (one: unknown): one is number => typeof one === "number";
	if (json.every(isNumber)) return json;
	const all = json.map(withNumber);
	return all.every(isNumber) ? all : undefined;
}

const numbers = (name: string, type: NumberArray, isInteger: boolean): BuiltInForm => ({
	expected: `${name} as an array of numbers within its range`,
	read: (json) => {
		if (json instanceof type) return json;
		const all = numbersOf(json);
		if (all === undefined) return undefined;
		const read = type.from(all);
		return isInteger && Array.prototype.some.call(all, (one, at) => read[at] !== one) ? undefined : read;
	},
});

const bigints = (name: string, type: typeof BigInt64Array | typeof BigUint64Array): BuiltInForm => ({
	expected: `${name} as an array of whole numbers, with large ones as strings`,
	read: (json, state) => {
		if (json instanceof type) return json;
		const list = Array.isArray(json) ? json.map((one) => readBigint(one, state)) : [undefined];
		if (list.includes(undefined)) return undefined;
		const read = type.from(list as bigint[]);
		return list.some((one, at) => read[at] !== one) ? undefined : read;
	},
});

const unsupported = (name: string): BuiltInForm => ({
	expected: `${name}, which JSON cannot represent`,
	read: () => undefined,
});

/** `from` ignores the parts of a string that its class lacks. In a union, it would read a date and a time as a date. */
const TEMPORAL_STRINGS: Readonly<Partial<Record<TemporalName, RegExp>>> = {
	"Temporal.Instant": /^[^[]+$/,
	"Temporal.PlainDateTime": /^[-+\d]+[Tt ][\d:.,]+(?:\[u-ca=[\w-]+\])?$/,
	"Temporal.PlainDate": /^[-+\d]+(?:\[u-ca=[\w-]+\])?$/,
	"Temporal.PlainTime": /^[Tt]?[\d:.,]+$/,
	// Other calendars than that of ISO 8601 write a whole date.
	"Temporal.PlainYearMonth": /^[-+]?\d+-\d\d$|^[-+\d]+\[u-ca=[\w-]+\]$/,
	"Temporal.PlainMonthDay": /^(?:--)?\d\d-\d\d$|^[-+\d]+\[u-ca=[\w-]+\]$/,
};

const temporal = (name: TemporalName): BuiltInForm => ({
	expected: `${name} as a string such as "${temporalExamples[name]}"`,
	read: (json) => {
		if (typeof json !== "string" || TEMPORAL_STRINGS[name]?.test(json) === false) return undefined;
		try {
			return temporalClass(name).from(json);
		} catch (error) {
			if (error instanceof RangeError) return undefined;
			throw error;
		}
	},
});

const builtInForms: Readonly<Record<Exclude<BuiltInName, TemporalName>, BuiltInForm>> = {
	Date: {
		expected: 'Date as a string with a time zone, such as "2024-05-01T10:00:00Z"',
		read: (json) => (typeof json === "string" ? readDate(json) : undefined),
	},
	URL: {
		expected: "URL as a string",
		read: (json) => (typeof json === "string" && URL.canParse(json) ? new URL(json) : undefined),
	},
	RegExp: unsupported("RegExp"),
	Error: unsupported("Error"),
	Buffer: bytes("Buffer", (buffer) => buffer),
	Uint8Array: bytes("Uint8Array", copyOf),
	ArrayBuffer: bytes("ArrayBuffer", (buffer) => copyOf(buffer).buffer),
	DataView: bytes("DataView", (buffer) => new DataView(copyOf(buffer).buffer)),
	Uint8ClampedArray: numbers("Uint8ClampedArray", Uint8ClampedArray, true),
	Int8Array: numbers("Int8Array", Int8Array, true),
	Uint16Array: numbers("Uint16Array", Uint16Array, true),
	Int16Array: numbers("Int16Array", Int16Array, true),
	Uint32Array: numbers("Uint32Array", Uint32Array, true),
	Int32Array: numbers("Int32Array", Int32Array, true),
	Float16Array: numbers("Float16Array", Float16, false),
	Float32Array: numbers("Float32Array", Float32Array, false),
	Float64Array: numbers("Float64Array", Float64Array, false),
	BigUint64Array: bigints("BigUint64Array", BigUint64Array),
	BigInt64Array: bigints("BigInt64Array", BigInt64Array),
};

const ISO =
	/^(\d{4})-(\d\d)-(\d\d)(?:[Tt ](\d\d):(\d\d)(?::(\d\d)(?:[.,](\d{1,9}))?)?\s?(?:[Zz]|UTC|GMT|([+-])(\d\d):?(\d\d)?))?$/;
/** `Wed, 01 May 2024 10:00:00 GMT`, as in headers and e-mails. */
const RFC_2822 =
	/^(?:[A-Z][a-z]{2}, )?(\d{1,2}) ([A-Z][a-z]{2}) (\d{4}) (\d\d):(\d\d)(?::(\d\d))? (?:GMT|UTC|Z|([+-])(\d\d)(\d\d))$/;
const MONTHS = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];

/**
 * Parses a date. Only unambiguous formats are accepted: a time without a zone, or a plain number, could mean several
 * instants.
 */
function readDate(text: string): Date | undefined {
	const iso = ISO.exec(text);
	if (iso !== null) {
		const [, year, month, day, hour, minute, second, fraction, sign, hours, minutes] = iso;
		const milliseconds = Number((fraction ?? "").padEnd(3, "0").slice(0, 3));
		return dateOf([year, month, day, hour, minute, second], milliseconds, zone(sign, hours, minutes));
	}
	const rfc2822 = RFC_2822.exec(text);
	if (rfc2822 === null) return undefined;
	const [, day, name, year, hour, minute, second, sign, hours, minutes] = rfc2822;
	const month = String(MONTHS.indexOf(name!) + 1);
	return dateOf([year, month, day, hour, minute, second], 0, zone(sign, hours, minutes));
}

const zone = (sign: string | undefined, hours = "0", minutes = "0"): number =>
	(sign === "-" ? -1 : 1) * (Number(hours) * 60 + Number(minutes));

/** Undefined for a day or an hour that does not exist. */
function dateOf(parts: readonly (string | undefined)[], milliseconds: number, offset: number): Date | undefined {
	const [year = 0, month = 0, day = 0, hour = 0, minute = 0, second = 0] = parts.map((part) => Number(part ?? 0));
	const date = new Date(0);
	date.setUTCFullYear(year, month - 1, day);
	date.setUTCHours(hour, minute, second, milliseconds);
	const exists =
		date.getUTCMonth() === month - 1 && date.getUTCDate() === day && hour < 24 && minute < 60 && second < 60;
	return exists ? new Date(date.getTime() - offset * 60_000) : undefined;
}
