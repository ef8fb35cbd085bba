/**
 * Sorts a directory of CSV or Parquet files by a column, on all nodes. The rows stay on the nodes, in memory or on
 * disk, so the directory may be larger than their memory. All nodes must see both directories.
 *
 *     npx skein run examples/tables/tables.ts --nodes 3 -- FOLDER COLUMN NEW-FOLDER [csv|parquet]
 */
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { type Dataset, type DatasetKey, readCsv, readParquet } from "skein/data";

type Row = Record<string, unknown>;

/** Numbers and dates come first, then strings, then empty cells. Numbers have a decimal point and no commas. */
function keyOf(row: Row, column: string): DatasetKey {
	if (!(column in row)) throw new Error(`a file has no column ${column}, only ${Object.keys(row).join(", ")}`);
	const cell = row[column] ?? "";
	if (cell === "") return null;
	if (typeof cell === "bigint") return cell;
	// A number would round a long id.
	if (typeof cell === "string" && /^-?\d{16,}$/.test(cell)) return BigInt(cell);
	return Number.isNaN(Number(cell)) ? String(cell) : Number(cell);
}

const sortByColumn = (rows: Dataset<Row>, column: string): Dataset<Row> => rows.sortBy((row) => keyOf(row, column));

function refuse(reason: string): never {
	console.error(reason);
	process.exit(2);
}

const [folder, column, target, format] = process.argv.slice(2);
if (folder === undefined || column === undefined || target === undefined || !/^(csv|parquet)$/.test(format ?? "csv"))
	refuse("give a folder, a column, a new folder, and csv or parquet if the format is to change");
if (!existsSync(folder)) refuse(`there is no folder ${folder}`);
if (existsSync(target)) refuse(`${target} is there already; name a new folder`);
const paths = readdirSync(folder).map((name) => join(folder, name));
const csv = paths.filter((path) => /\.csv(\.gz|\.zst)?$/i.test(path));
const parquet = paths.filter((path) => /\.parquet$/i.test(path));
const isCsv = csv.length > 0;
if (isCsv ? parquet.length > 0 : parquet.length === 0) refuse(`${folder} must have either CSV or Parquet files`);
const tables = new Set([...csv, ...parquet]);
for (const path of paths) if (!tables.has(path)) console.error(`${path} is left out: it is not a CSV or Parquet file`);

const sorted = sortByColumn(isCsv ? readCsv<Row>(csv) : readParquet<Row>(parquet), column);
if (format === undefined ? isCsv : format === "csv")
	await sorted.writeCsv(`${target}/`, { progress: true, escapeFormulas: false });
else await sorted.writeParquet(`${target}/`, { progress: true });
console.log(`${csv.length + parquet.length} file(s) sorted by ${column}`);
