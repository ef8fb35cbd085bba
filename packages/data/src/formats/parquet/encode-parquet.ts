/** Encodes rows as Parquet with hyparquet-writer, one row group at a time. */
import { ByteWriter, type ColumnSource, ParquetWriter, type SchemaElement } from "hyparquet-writer";
import { isBytes, isDate } from "../../built-in-types.js";
import { checkSpelling, recordOf, unwritable, valueAt, wellFormed } from "../columns.js";
import type { Batches } from "../format.js";
import { toJson } from "../json/encode-json.js";
import type { ParquetColumnType, WriteParquetOptions } from "../options.js";

type Row = Record<string, unknown>;
/** A column has the type `"null"` until its first value. Other tools would convert the values of other files to a guessed type. */
type StoredType = ParquetColumnType | "null";
type Columns = Map<string, StoredType>;

const MAX_GROUP_ROWS = 65_536;
const MAX_GROUP_BYTES = 32 * 1024 * 1024;

export const STORED: Record<StoredType, Omit<SchemaElement, "name">> = {
	null: { type: "INT32", logical_type: { type: "NULL" } },
	string: { type: "BYTE_ARRAY", converted_type: "UTF8" },
	number: { type: "DOUBLE" },
	bigint: { type: "INT64" },
	boolean: { type: "BOOLEAN" },
	date: { type: "INT64", converted_type: "TIMESTAMP_MILLIS" },
	bytes: { type: "BYTE_ARRAY" },
	json: { type: "BYTE_ARRAY", converted_type: "JSON" },
};

export async function* encodeParquet(
	batches: Batches,
	options: WriteParquetOptions,
): AsyncGenerator<Uint8Array, string[]> {
	const output = new ByteWriter();
	const columns: Columns = new Map(Object.entries(options.columns ?? {}));
	const writer = new ParquetWriter({ writer: output, schema: [] });
	for await (const rows of rowGroups(batches, options.columns && columns)) {
		if (options.columns === undefined) inferColumns(rows, columns);
		if (columns.size === 0) throw unwritable("writeParquet needs at least one column", rows[0]);
		// The library's JSON encoder rounds bigints and drops a key `__proto__`. It gets text, and the footer says JSON.
		writer.schema = schemaOf(new Map(Array.from(columns, ([name, type]) => [name, type === "json" ? "string" : type])));
		const columnData = Array.from(columns, ([name, type]) => sourceOf(name, valuesOf(rows, name, type)));
		await writer.write({ columnData, rowGroupSize: rows.length });
		yield output.getBytes();
		// The bytes are stored, so the buffer is reused. The position in the file is counted separately.
		output.index = 0;
	}
	// Other tools refuse a file without columns.
	writer.schema = schemaOf(columns.size > 0 ? columns : new Map([["column1", "null"]]));
	// Plain pages of nulls are the same for every type, so earlier row groups can get the final one.
	for (const group of writer.row_groups)
		for (const [at, chunk] of group.columns.entries()) chunk.meta_data!.type = writer.schema[at + 1]!.type!;
	await writer.finish();
	yield output.getBytes();
	return Array.from(columns, ([name, type]) => `${name}: ${type}`);
}

async function* rowGroups(batches: Batches, listed: Columns | undefined): AsyncGenerator<Row[]> {
	let [group, bytes]: [Row[], number] = [[], 0];
	for await (const rows of batches) {
		for (const row of rows) {
			const record = recordOf(row, "writeParquet");
			group.push(record);
			for (const name in record) {
				if (listed?.has(name) === false && record[name] !== undefined) refuseUnlisted(name, record, listed);
				bytes += estimateBytes(record[name], 3);
			}
			if (group.length < MAX_GROUP_ROWS && bytes < MAX_GROUP_BYTES) continue;
			yield group;
			[group, bytes] = [[], 0];
		}
	}
	if (group.length > 0) yield group;
}

/** The same option of `readCsv` keeps the other columns, so users do not expect to lose them. */
function refuseUnlisted(name: string, row: Row, listed: Columns): never {
	checkSpelling([...listed.keys()], row, "writeParquet");
	throw unwritable(`writeParquet: \`columns\` has no "${name}"; list all columns, or remove it with map()`, row);
}

function estimateBytes(value: unknown, depth: number): number {
	if (typeof value === "string") return value.length;
	if (typeof value !== "object" || value === null || depth === 0) return 8;
	if (ArrayBuffer.isView(value)) return value.byteLength;
	return Object.values(value).reduce((sum: number, part) => sum + estimateBytes(part, depth - 1), 8);
}

/** The first row group decides the names. A column that has both numbers and bigints in it gets the type bigint. */
function inferColumns(rows: readonly Row[], columns: Columns): void {
	const names = columns.size === 0 ? undefined : new Set(columns.keys());
	for (const row of rows) {
		for (const name in recordOf(row, "writeParquet", names)) {
			const known = columns.get(name);
			const isOpen =
				names === undefined && (known === undefined || (known === "number" && typeof row[name] === "bigint"));
			if (isOpen || known === "null") columns.set(name, typeOf(row[name]) ?? "null");
		}
	}
}

function sourceOf(name: string, data: unknown[]): ColumnSource {
	// The library's dictionary takes 0 and -0 for one value.
	const isPlain = data.every((value) => value === null) || data.some((value) => Object.is(value, -0));
	// A minimum and maximum leave out NaN, so other tools would skip its rows.
	return { name, data, statistics: !data.includes(Number.NaN), ...(isPlain && { encoding: "PLAIN" }) };
}

/** Undefined for what is stored as null. */
function typeOf(value: unknown): ParquetColumnType | undefined {
	const type = typeof value;
	if (value === null || type === "undefined") return undefined;
	if (type !== "object" && type !== "function" && type !== "symbol") return type;
	if (isDate(value)) return "date";
	return isBytes(value) ? "bytes" : "json";
}

const schemaOf = (columns: Columns): SchemaElement[] => [
	{ name: "root", num_children: columns.size },
	...Array.from(
		columns,
		([name, type]): SchemaElement => ({ name: wellFormed(name), ...STORED[type], repetition_type: "OPTIONAL" }),
	),
];

function valuesOf(rows: readonly Row[], name: string, type: StoredType): unknown[] {
	return rows.map((row) => {
		const given = valueAt(row, name);
		const value = type === "bigint" && Number.isSafeInteger(given) ? BigInt(given as number) : given;
		const found = typeOf(value);
		if (found === undefined) return null;
		if (type === "json") {
			const json = toJson(value, row) ?? "null";
			return json === "null" ? null : json;
		}
		if (found !== type)
			throw unwritable(
				`writeParquet: the column "${name}" has the type ${type}, not ${found}; convert the value, or set \`columns\``,
				row,
			);
		if (typeof value === "bigint" ? BigInt.asIntN(64, value) !== value : type === "date" && Number.isNaN(Number(value)))
			throw unwritable(`writeParquet: the ${type} in the column "${name}" is out of range`, row);
		if (typeof value === "string") return wellFormed(value);
		if (typeof value !== "object" || value instanceof Object) return value;
		// The library does not recognise the objects of another realm.
		return type === "date" ? new Date(Number(value)) : new Uint8Array(given as Uint8Array);
	});
}
