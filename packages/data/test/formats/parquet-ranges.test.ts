// Records the byte ranges that the partitions of a Parquet file request from a web server.
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { parquetMetadata } from "hyparquet";
import { parquetWriteBuffer } from "hyparquet-writer";
import { expect, it, onTestFinished } from "vitest";
import { createSource } from "../../src/formats/options.js";
import { partitionsOf } from "../../src/formats/partitions.js";
import { readPartition } from "../../src/formats/read-partition.js";
import { collect } from "../../src/job/map-in-order.js";
import { signal } from "./scratch-files.js";

const COLUMNS = ["a", "b", "c"];
const GROUP_ROWS = 10;
const FOOTER_BYTES = 64 * 1024;
const cell = (column: string, row: number): string => `${column}${row}`.padEnd(10_000);

/** Six row groups. Each column chunk is larger than the request for the footer. */
const file = parquetWriteBuffer({
	columnData: COLUMNS.map((name) => ({ name, data: Array.from({ length: 6 * GROUP_ROWS }, (_, n) => cell(name, n)) })),
	rowGroupSize: GROUP_ROWS,
	codec: "UNCOMPRESSED",
});
const chunks = parquetMetadata(file).row_groups.flatMap(({ columns }, group) =>
	columns.map(({ meta_data: chunk }) => {
		const start = Number(chunk!.dictionary_page_offset ?? chunk!.data_page_offset);
		return { group, column: chunk!.path_in_schema[0]!, start, end: start + Number(chunk!.total_compressed_size) };
	}),
);

async function serve() {
	const requests: { start: number; end: number }[] = [];
	const server = createServer(({ headers }, response) => {
		const [start = 0, last = Infinity] = headers.range?.match(/\d+/g)?.map(Number) ?? [];
		const end = Math.min(last + 1, file.byteLength);
		requests.push({ start, end });
		response.writeHead(206, { etag: '"1"', "content-range": `bytes ${start}-${end - 1}/${file.byteLength}` });
		response.end(new Uint8Array(file, start, end - start));
	});
	await once(server.listen(0, "127.0.0.1"), "listening");
	onTestFinished(() => server.close().closeAllConnections());
	/** Returns how many bytes of each column chunk were requested since the last call. The footer's request is left out. */
	const takeRequested = () => {
		const ranges = requests.splice(0).filter(({ start }) => start < file.byteLength - FOOTER_BYTES);
		return chunks.flatMap(({ group, column, ...chunk }) => {
			const overlaps = ranges.map(({ start, end }) => Math.min(end, chunk.end) - Math.max(start, chunk.start));
			const bytes = overlaps.reduce((sum, overlap) => sum + Math.max(0, overlap), 0);
			return bytes === 0 ? [] : [{ group, column, bytes }];
		});
	};
	return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/rows.parquet`, takeRequested };
}

it.for([
	["all columns", undefined],
	["the named columns", ["a", "c"]],
] as const)("a Parquet partition requests %s of its own row groups once, and no others", async ([, columns]) => {
	const { url, takeRequested } = await serve();
	const names: readonly string[] = columns ?? COLUMNS;
	const source = createSource("parquet", url, columns && { columns });
	const partitions = await collect(partitionsOf(source, { partitionBytes: 700_000, signal }));
	expect(partitions).toHaveLength(3);
	expect(takeRequested()).toEqual([]);
	for (const [at, partition] of partitions.entries()) {
		const rows = (await collect(readPartition(source, partition, { signal, onBadRow() {} }))).flat();
		const numbers = Array.from({ length: 2 * GROUP_ROWS }, (_, n) => 2 * GROUP_ROWS * at + n);
		expect(rows).toEqual(numbers.map((n) => Object.fromEntries(names.map((name) => [name, cell(name, n)]))));
		const own = chunks.filter(({ group, column }) => Math.floor(group / 2) === at && names.includes(column));
		expect(takeRequested()).toEqual(
			own.map(({ group, column, start, end }) => ({ group, column, bytes: end - start })),
		);
	}
});
