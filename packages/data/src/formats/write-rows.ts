/** Encodes rows, and stores them as one file. */
import { pipeline } from "node:stream";
import { createGzip } from "node:zlib";
import { writeFile } from "@skein/files";
import { unwritable, wellFormed } from "./columns.js";
import type { Batches, Columns, Sink, WriteRows } from "./format.js";
import { toJson } from "./json/encode-json.js";
import { invalid } from "./options.js";

export const writeRows: WriteRows = async (sink, address, batches, options) => {
	if (sink.format !== "parquet" && /\.(?:zstd?|bz2|xz|lz4|br|zip)$/i.test(address))
		throw invalid(`${address}: only gzip can be written; end the name in .gz`);
	const isTsv = sink.format === "csv" && /\.tsv(?:\.gz)?$/i.test(address);
	let columns: Columns | undefined;
	async function* chunks(): AsyncGenerator<string | Uint8Array> {
		columns = yield* encode(isTsv ? { ...sink, options: { separator: "\t", ...sink.options } } : sink, batches);
	}
	const isCompressed = sink.format !== "parquet" && /\.gz$/i.test(address);
	let bytes = 0;
	async function* counted(): AsyncGenerator<Uint8Array> {
		for await (const chunk of isCompressed ? gzip(chunks()) : chunks()) {
			const encoded = typeof chunk === "string" ? Buffer.from(chunk) : chunk;
			bytes += encoded.length;
			yield encoded;
		}
	}
	await writeFile(address, counted(), options);
	return { bytes, columns };
};

/** Reads no row before the file is open. An error of the rows destroys the stream, whose reader gets it. */
async function* gzip(chunks: AsyncIterable<string | Uint8Array>): AsyncGenerator<Uint8Array> {
	yield* pipeline(chunks, createGzip(), () => undefined);
}

/** Far below the longest string that V8 allows, however large a batch is. Readers detect the encoding in as many bytes. */
const CHUNK_LENGTH = 64 * 1024;

async function* encode(
	{ format, options }: Sink,
	batches: Batches,
): AsyncGenerator<string | Uint8Array, Columns | undefined> {
	if (format === "parquet") return yield* (await import("./parquet/encode-parquet.js")).encodeParquet(batches, options);
	const csv = format === "csv" ? (await import("./csv/encode-csv.js")).createCsvEncoder(options) : undefined;
	const encodeRow = csv?.encodeRow ?? (format === "jsonl" ? encodeJsonLine : encodeLine);
	let text = csv?.head ?? "";
	let mayNeedMark = csv !== undefined;
	function takeChunk(): string {
		// Readers take zero bytes at the start of a file for UTF-16, unless it has a byte-order mark.
		const chunk = mayNeedMark && text.includes("\0") ? `\ufeff${text}` : text;
		[text, mayNeedMark] = ["", false];
		return wellFormed(chunk);
	}
	for await (const rows of batches) {
		for (const row of rows) {
			text += `${encodeRow(row)}\n`;
			if (text.length >= CHUNK_LENGTH) yield takeChunk();
		}
	}
	yield takeChunk();
	return csv?.getColumns();
}

function encodeLine(row: unknown): string {
	if (["string", "number", "bigint", "boolean"].includes(typeof row)) return String(row);
	throw unwritable("writeLines needs strings as rows; use map() to format them, or writeJsonl", row);
}

function encodeJsonLine(row: unknown): string {
	const json = toJson(row, row);
	if (json === undefined) throw unwritable("writeJsonl needs rows that JSON can represent", row);
	return json;
}
