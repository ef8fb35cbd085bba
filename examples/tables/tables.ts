/**
 * Sorts a folder of CSV or Parquet files by a column, on all nodes. The rows stay on the nodes, in memory or on disk, so the
 * folder may be larger than their memory. One file, and all rows with the same value in the column, must fit into a thread. All
 * nodes must see both folders.
 *
 *     npx skein run examples/tables/tables.ts --nodes 3 -- FOLDER COLUMN NEW-FOLDER [csv|parquet]
 *
 * Two things would make it shorter and faster: a call that keeps several results, so that `load` could cut its table itself, and
 * a way to wait for a kept result without a further call.
 */
import { existsSync } from "node:fs";
import { mkdir, readdir, writeFile } from "node:fs/promises";
import { extname, join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { parse } from "csv-parse/sync";
import { stringify } from "csv-stringify/sync";
import { asyncBufferFromFile, parquetMetadataAsync, parquetReadObjects, type SchemaElement } from "hyparquet";
import { parquetWriteBuffer } from "hyparquet-writer";
import { distributed, spawnFn } from "skein";
import { openFile } from "skein/files";
import type { Shared } from "skein/objects";

type Key = number | bigint | string;

interface Table {
	readonly columns: string[];
	/** The types of the columns, if the file has them. */
	readonly schema: SchemaElement[] | undefined;
	/** In the order of their keys. */
	readonly rows: (readonly [key: Key, cells: unknown[]])[];
}

/** Empty cells come first, then numbers and dates, then texts. Numbers have a decimal point and no commas: `1,500` is a text. */
function keyOf(cell: unknown): Key {
	if (typeof cell === "bigint") return cell;
	if (cell === null || cell === undefined || cell === "") return Number.NEGATIVE_INFINITY;
	return Number.isNaN(Number(cell)) ? String(cell) : Number(cell);
}

function compare(a: Key, b: Key): number {
	const kinds = Number(typeof a === "string") - Number(typeof b === "string");
	return kinds || (a < b ? -1 : Number(a > b));
}

async function read(path: string): Promise<Omit<Table, "rows"> & { readonly cells: unknown[][] }> {
	if (/\.csv$/i.test(path)) {
		// `lines` knows the encodings in which spreadsheets save. The first line shows what stands between the cells.
		await using file = await openFile(pathToFileURL(path).href);
		const lines: string[] = [];
		for await (const line of file.lines()) lines.push(line);
		const delimiter = /[,;\t]/.exec(lines[0]?.replace(/"[^"]*"/g, "") ?? "")?.[0] ?? ",";
		const [columns = [], ...cells] = parse(lines.join("\n"), { delimiter, skip_empty_lines: true });
		return { columns, schema: undefined, cells };
	}
	const file = await asyncBufferFromFile(path);
	const [{ schema }, objects] = await Promise.all([parquetMetadataAsync(file), parquetReadObjects({ file })]);
	const columns = Object.keys(objects[0] ?? {});
	return { columns, schema, cells: objects.map((row) => columns.map((name) => row[name])) };
}

/** If a node is lost, its calls are retried, and its results are computed again. A thread works on one file at a time. */
export const load = distributed(
	{ idempotent: true, retries: 3, tasks: 1 },
	async (path: string, column: string): Promise<Table> => {
		const { columns, schema, cells } = await read(path).catch((cause: Error) => {
			throw new Error(`${path}: ${cause.message}`, { cause });
		});
		const at = columns.indexOf(column);
		if (at < 0 && cells.length > 0) throw new Error(`${path} has no column ${column}, only ${columns.join(", ")}`);
		const rows = cells.map((row) => [keyOf(row[at]), row] as const);
		return { columns, schema, rows: rows.sort(([a], [b]) => compare(a, b)) };
	},
);

/** Returns the key of every hundredth row. */
export const sample = distributed({ idempotent: true, retries: 3 }, ({ rows }: Table): Key[] =>
	rows.filter((_, at) => at % 100 === 0).map(([key]) => key),
);

/** Returns the rows from one key up to another. Without a key, there is no limit on that side. */
export const cut = distributed({ idempotent: true, retries: 3 }, (table: Table, from?: Key, to?: Key): Table => {
	const isBefore = (key: Key, limit?: Key): boolean => limit !== undefined && compare(key, limit) < 0;
	const rows = table.rows.filter(([key]) => !isBefore(key, from) && (to === undefined || isBefore(key, to)));
	return { ...table, rows };
});

/** Writes the pieces as one sorted file, and returns the number of its rows. */
export const write = distributed(
	{ idempotent: true, retries: 3, tasks: 1 },
	async (path: string, pieces: readonly Table[]): Promise<number> => {
		const filled = pieces.filter(({ rows }) => rows.length > 0);
		if (filled.length === 0) return 0;
		const { columns, schema } = filled[0]!;
		if (filled.some((piece) => piece.columns.join() !== columns.join())) throw new Error("the files differ in columns");
		const sorted = filled.flatMap(({ rows }) => rows).sort(([a], [b]) => compare(a, b));
		const rows = sorted.map(([, cells]) => cells);
		if (extname(path) === ".csv") {
			const cast = { boolean: String, date: (date: Date) => date.toISOString() };
			await writeFile(path, stringify([columns, ...rows], { cast }));
		} else {
			const columnData = columns.map((name, at) => ({ name, data: rows.map((cells) => cells[at]) }));
			await writeFile(path, new Uint8Array(parquetWriteBuffer({ columnData, ...(schema && { schema }) })));
		}
		return rows.length;
	},
);

/** Like `Promise.all`, and tells how many are done. */
function withProgress<T>(verb: string, calls: readonly PromiseLike<T>[]): Promise<T[]> {
	let done = 0;
	const tell = (value: T): T => {
		done += 1;
		console.error(`${verb} ${done} of ${calls.length} files`);
		return value;
	};
	return Promise.all(calls.map((call) => call.then(tell)));
}

/** Returns the pieces of each new file. The whole tables are freed by themselves when their pieces are made. */
async function divide(paths: readonly string[], column: string): Promise<Shared<Table>[][]> {
	const tables = paths.map((path) => spawnFn(load, path, column).keep());
	const samples = tables.map((table) => spawnFn(sample, table));
	const keys = (await withProgress("read", samples)).flat().sort(compare);
	const limits = paths.map((_, at) => (at === 0 ? undefined : keys[Math.floor((at * keys.length) / paths.length)]));
	const pieces = tables.map((table) => limits.map((from, at) => spawnFn(cut, table, from, limits[at + 1]).keep()));
	return limits.map((_, at) => pieces.map((ofTable) => ofTable[at]!));
}

function refuse(reason: string): never {
	console.error(reason);
	process.exit(2);
}

const [folder, column, sorted, format] = process.argv.slice(2);
if (folder === undefined || column === undefined || sorted === undefined || !/^(csv|parquet)$/.test(format ?? "csv"))
	refuse("give a folder, a column, a new folder, and csv or parquet if the format is to change");
if (!existsSync(folder)) refuse(`there is no folder ${folder}`);
if (existsSync(sorted)) refuse(`${sorted} is there already; name a new folder`);
const names = (await readdir(folder)).filter((name) => /\.(csv|parquet)$/i.test(name)).sort();
if (names.length === 0) refuse(`${folder} has no CSV or Parquet files`);
await mkdir(sorted);
const paths = names.map((name) => resolve(folder, name));
const ending = format ?? extname(names[0]!).slice(1).toLowerCase();
const written = (await divide(paths, column)).map((pieces, at) =>
	spawnFn(write, join(resolve(sorted), `part-${String(at).padStart(5, "0")}.${ending}`), pieces),
);
const rows = (await withProgress("wrote", written)).reduce((sum, count) => sum + count);
const nodes = new Set(written.map(({ node }) => node));
console.log(`${rows} rows sorted by ${column} on ${nodes.size} node(s)`);
