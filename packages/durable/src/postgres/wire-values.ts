/** Converts values to and from the protocol of PostgreSQL. The converters of `pg` are not used, because applications change them. */
import type { ColumnType } from "../sql/tables.js";

/** A value as it is sent. A buffer is in the binary format of its type. */
export interface Parameter {
	/** 0 lets the server choose. */
	readonly type: number;
	readonly value: string | Buffer | null;
}

export type Scalar = string | number | Uint8Array | null;

/** The OIDs of types. */
const TYPE = { bool: 16, bytea: 17, int8: 20, int2: 21, int4: 23, text: 25, float8: 701, numeric: 1700 } as const;
const ARRAY = { bytea: 1001, text: 1009, int8: 1016 } as const;

export function parameterOf(value: Scalar | readonly string[] | readonly number[]): Parameter {
	if (value === null) return { type: 0, value };
	if (typeof value === "string") return { type: TYPE.text, value };
	if (typeof value === "number")
		return { type: Number.isSafeInteger(value) ? TYPE.int8 : TYPE.float8, value: `${value}` };
	if (value instanceof Uint8Array)
		return { type: TYPE.bytea, value: Buffer.from(value.buffer, value.byteOffset, value.length) };
	if (value.length === 0) return { type: 0, value: "{}" };
	return arrayOf(typeof value[0] === "string" ? "text" : "integer", value);
}

/** Strings and bytes are sent in binary, so that they need no escapes. */
export function arrayOf(type: ColumnType, values: readonly Scalar[]): Parameter {
	if (type === "integer" || type === "serial")
		return { type: ARRAY.int8, value: `{${values.map((value) => Math.round(value as number)).join(",")}}` };
	const items = values as readonly (string | Uint8Array | null)[];
	const size = items.reduce((sum, item) => sum + 4 + (item === null ? 0 : Buffer.byteLength(item)), 20);
	const bytes = Buffer.allocUnsafe(size);
	const name = type === "text" ? "text" : "bytea";
	let offset = 0;
	// The dimensions, whether there are nulls, the type of the items, their count, and the first index.
	for (const word of [1, items.includes(null) ? 1 : 0, TYPE[name], items.length, 1])
		offset = bytes.writeInt32BE(word, offset);
	for (const item of items) {
		const length = item === null ? -1 : typeof item === "string" ? bytes.write(item, offset + 4) : item.length;
		if (item instanceof Uint8Array) bytes.set(item, offset + 4);
		offset = bytes.writeInt32BE(length, offset) + Math.max(length, 0);
	}
	return { type: ARRAY[name], value: bytes };
}

/** Returns a parser for the text of a column, which gives what SQLite would. */
export function parserOf(type: number): (text: string) => Scalar {
	if (type === TYPE.bytea) return (text) => Buffer.from(text.slice("\\x".length), "hex");
	if (type === TYPE.bool) return (text) => (text === "t" ? 1 : 0);
	return NUMBERS.includes(type) ? Number : String;
}

const NUMBERS: readonly number[] = [TYPE.int8, TYPE.int2, TYPE.int4, TYPE.float8, TYPE.numeric];
