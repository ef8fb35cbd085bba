/** Reads and writes files in a temporary directory through the formats alone, without a runtime. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll } from "vitest";
import { toAddress } from "../../src/formats/addresses.js";
import { locateBadRow } from "../../src/formats/bad-rows.js";
import type { BadRow, Partition, Sink, Source } from "../../src/formats/format.js";
import { createSink, createSource } from "../../src/formats/options.js";
import { partitionsOf } from "../../src/formats/partitions.js";
import { readPartition } from "../../src/formats/read-partition.js";
import { writeRows } from "../../src/formats/write-rows.js";

export const { signal } = new AbortController();

/** Call it once in each test file. */
export function useScratchFiles() {
	const directory = mkdtempSync(join(tmpdir(), "skein-formats-"));
	afterAll(() => rmSync(directory, { recursive: true }));
	let count = 0;
	const newPath = (suffix = ""): string => join(directory, `${count++}${suffix}`);
	function save(content: string | Uint8Array, path = newPath()): string {
		writeFileSync(path, content);
		return path;
	}
	async function write(format: Sink["format"], rows: unknown[], { path = newPath(), ...options }: Options = {}) {
		async function* batches(): AsyncGenerator<unknown[]> {
			yield rows.slice(0, 1);
			yield rows.slice(1);
		}
		await writeRows(createSink(format, options), toAddress(path), batches());
		return path;
	}
	return { newPath, save, write };
}

type Options = { readonly path?: string; readonly partitionBytes?: number; readonly [option: string]: unknown };

export async function read(
	format: Source["format"],
	path: string,
	{ partitionBytes = 2 ** 30, ...options }: Options = {},
) {
	const source = createSource(format, path, options);
	const [batches, bad, partitions]: [unknown[][], BadRow[], Partition[]] = [[], [], []];
	for await (const partition of partitionsOf(source, { partitionBytes, signal })) {
		partitions.push(partition);
		const reading = { signal, onBadRow: (row: BadRow) => bad.push(row) };
		for await (const rows of readPartition(source, structuredClone(partition), reading)) batches.push(rows);
	}
	return { rows: batches.flat(), skipped: await Promise.all(bad.map((row) => locateBadRow(row))), partitions };
}
