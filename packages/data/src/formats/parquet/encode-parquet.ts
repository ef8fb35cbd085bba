/** Encodes rows as Parquet with hyparquet-writer, one row group at a time. */
import { ByteWriter, ParquetWriter, type SchemaElement } from "hyparquet-writer";
import { recordOf, unwritable } from "../columns.js";
import type { Batches } from "../format.js";
import { toJson } from "../json/encode-json.js";
import type { ParquetColumnType, WriteParquetOptions } from "../options.js";

type Row = Record<string, unknown>;
type Column = readonly [name: string, type: ParquetColumnType];

const MAX_GROUP_ROWS = 65_536;
const MAX_GROUP_BYTES = 32 * 1024 * 1024;

const STORED: Record<ParquetColumnType, Omit<SchemaElement, "name">> = {
	string: { type: "BYTE_ARRAY", converted_type: "UTF8" },
	number: { type: "DOUBLE" },
	bigint: { type: "INT64" },
	boolean: { type: "BOOLEAN" },
	date: { type: "INT64", converted_type: "TIMESTAMP_MILLIS" },
	bytes: { type: "BYTE_ARRAY" },
	json: { type: "BYTE_ARRAY", converted_type: "JSON" },
};

export async function* encodeParquet(batches: Batches, options: WriteParquetOptions): AsyncGenerator<Uint8Array> {
	const output = new ByteWriter();
	let columns: readonly Column[] | undefined = options.columns && Object.entries(options.columns);
	let writer: ParquetWriter | undefined;
	for await (const rows of rowGroups(batches)) {
		columns ??= inferColumns(rows);
		if (options.columns === undefined) {
			const inferred = new Set(columns.map(([name]) => name));
			for (const row of rows) recordOf(row, "writeParquet", inferred);
		}
		if (columns.length === 0) throw unwritable("writeParquet needs at least one column", rows[0]);
		writer ??= new ParquetWriter({ writer: output, schema: schemaOf(columns) });
		const columnData = columns.map((column) => ({ name: column[0], data: valuesOf(rows, column) }));
		await writer.write({ columnData, rowGroupSize: rows.length });
		yield output.getBytes();
		// The bytes are stored, so the buffer is reused. The position in the file is counted separately.
		output.index = 0;
	}
	await (writer ?? new ParquetWriter({ writer: output, schema: schemaOf(columns ?? []) })).finish();
	yield output.getBytes();
}

async function* rowGroups(batches: Batches): AsyncGenerator<Row[]> {
	let [group, bytes]: [Row[], number] = [[], 0];
	for await (const rows of batches) {
		for (const row of rows) {
			group.push(recordOf(row, "writeParquet"));
			bytes += estimateBytes(row, 4);
			if (group.length < MAX_GROUP_ROWS && bytes < MAX_GROUP_BYTES) continue;
			yield group;
			[group, bytes] = [[], 0];
		}
	}
	if (group.length > 0) yield group;
}

function estimateBytes(value: unknown, depth: number): number {
	if (typeof value === "string") return value.length;
	if (typeof value !== "object" || value === null || depth === 0) return 8;
	if (ArrayBuffer.isView(value)) return value.byteLength;
	return Object.values(value).reduce((sum: number, part) => sum + estimateBytes(part, depth - 1), 8);
}

function inferColumns(rows: readonly Row[]): Column[] {
	const types = new Map<string, ParquetColumnType | undefined>();
	for (const row of rows) for (const name in row) if (types.get(name) === undefined) types.set(name, typeOf(row[name]));
	return Array.from(types, ([name, type = "string"]) => [name, type]);
}

/** Undefined for what is stored as null. */
function typeOf(value: unknown): ParquetColumnType | undefined {
	const type = typeof value;
	if (value === null || type === "undefined" || type === "function" || type === "symbol") return undefined;
	if (type !== "object") return type;
	if (value instanceof Date) return "date";
	return value instanceof Uint8Array ? "bytes" : "json";
}

const schemaOf = (columns: readonly Column[]): SchemaElement[] => [
	{ name: "root", num_children: columns.length },
	...columns.map(([name, type]): SchemaElement => ({ name, ...STORED[type], repetition_type: "OPTIONAL" })),
];

function valuesOf(rows: readonly Row[], [name, type]: Column): unknown[] {
	return rows.map((row) => {
		const given = row[name];
		const value = type === "bigint" && Number.isSafeInteger(given) ? BigInt(given as number) : given;
		const found = typeOf(value);
		if (found === undefined) return null;
		// The library would round bigints, and write a typed array as an object.
		if (type === "json") return JSON.parse(toJson(value, row) ?? "null");
		if (found !== type)
			throw unwritable(
				`writeParquet: the column "${name}" has the type ${type}, not ${found}; convert the value, or set \`columns\``,
				row,
			);
		if (typeof value === "bigint" ? BigInt.asIntN(64, value) !== value : type === "date" && Number.isNaN(Number(value)))
			throw unwritable(`writeParquet: the ${type} in the column "${name}" is out of range`, row);
		return value;
	});
}
