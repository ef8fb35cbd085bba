import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { condaProgram } from "@skein/testkit";
import { beforeEach, expect, it } from "vitest";
import { read, useScratchFiles } from "../formats/scratch-files.js";

const DUCKDB = condaProgram("duckdb");
const { newPath, write } = useScratchFiles();
const query = (sql: string): string =>
	execFileSync(DUCKDB, ["-csv", "-noheader", "-c", `SET autoinstall_known_extensions = false; ${sql}`], {
		encoding: "utf8",
	}).trim();

beforeEach((context) => {
	if (!existsSync(DUCKDB)) context.skip("missing duckdb: micromamba installs it from conda-forge");
});

const tableOf = (count: number): string =>
	`SELECT i AS id, ' "ö",' || chr(10) || i AS note, (nullif(i % 9, 0) / -10)::DECIMAL(9, 1) AS price, i % 2 = 0 AS even,
		epoch_ms(i * 1001) AS paid FROM range(${count}) t(i)`;
const rowsOf = (length: number): object[] =>
	Array.from({ length }, (_, i) => ({
		id: BigInt(i),
		note: ` "ö",\n${i}`,
		price: i % 9 === 0 ? null : (i % 9) / -10,
		even: i % 2 === 0,
		paid: new Date(i * 1001),
	}));

it.each([
	["csv", 500],
	["parquet", 66_000],
] as const)("DuckDB reads the %s that Skein writes", async (format, count) => {
	const path = await write(format, rowsOf(count), { path: newPath(`.${format}`) });
	const ours = `SELECT * REPLACE (epoch_ms(epoch_ms(paid)) AS paid) FROM '${path}'`;
	expect(query(`SELECT count(*), (SELECT count(*) FROM '${path}') FROM (${ours} INTERSECT ${tableOf(count)})`)).toBe(
		`${count},${count}`,
	);
});

it("reads DuckDB's CSV", async () => {
	const path = newPath(".csv");
	query(`COPY (${tableOf(500)}) TO '${path}'`);
	const columns = { id: "bigint", price: "number", even: "boolean", paid: "date" };
	expect((await read("csv", path, { columns, partitionBytes: 5000 })).rows).toEqual(rowsOf(500));
});

it.each(["snappy", "gzip", "brotli", "lz4", "zstd"])(
	"reads DuckDB's Parquet with %s, split into row groups",
	async (codec) => {
		const path = newPath(".parquet");
		query(`COPY (${tableOf(2100)}) TO '${path}' (COMPRESSION ${codec}, ROW_GROUP_SIZE 2048)`);
		const { partitions, rows } = await read("parquet", path, { partitionBytes: 100 });
		expect(partitions).toHaveLength(2);
		expect(rows).toEqual(rowsOf(2100));
	},
);

it("DuckDB finds the right values in Parquet with nulls, NaN, zeros or no rows", async () => {
	const numbers = await write(
		"parquet",
		Array(20)
			.fill([
				{ a: 9, z: -0 },
				{ a: Number.NaN, z: 0 },
			])
			.flat(),
	);
	expect(query(`SELECT count(*) FROM read_parquet('${numbers}') WHERE a > 9 AND NOT signbit(z)`)).toBe("20");
	const late = await write("parquet", [...Array(65_536).fill({ a: null }), { a: 10 }, { a: 9 }]);
	const paths = [await write("parquet", [{ a: null }]), await write("parquet", []), late].join("','");
	expect(query(`SELECT max(a) FROM read_parquet(['${paths}'], union_by_name = true)`)).toBe("10.0");
	expect((await read("parquet", late)).rows.slice(-3)).toEqual([{ a: null }, { a: 10 }, { a: 9 }]);
});

function parquetOf(select: string): string {
	const path = newPath(".parquet");
	query(`COPY (SELECT ${select}) TO '${path}'`);
	return path;
}

it("reads nested values, rare types and odd column names", async () => {
	const columns: [name: string, sql: string, value: unknown][] = [
		["__proto__", "[[-0.05, NULL], [], NULL]", [[-0.05, null], [], null]],
		["a.b", "[{ day: DATE '1969-12-31' }, NULL]", [{ day: new Date("1969-12-31") }, null]],
		["a", "{ b: 18446744073709551615::UBIGINT }", { b: 2n ** 64n - 1n }],
		["byName", "MAP { '__proto__': 1.5 }", { ["__proto__"]: 1.5 }],
		["byList", "MAP { [1]: 'a' }", [{ key: [1], value: "a" }]],
		["wide", "-1234.56::DECIMAL(38, 22)", -1234.56],
		["times", "[TIME '13:04:10', TIME '00:00:00.00025']", ["13:04:10", "00:00:00.00025"]],
		["span", "INTERVAL '1 year 2 days 3 seconds'", { months: 12, days: 2, milliseconds: 3000 }],
	];
	const { rows } = await read("parquet", parquetOf(columns.map(([name, sql]) => `${sql} AS "${name}"`).join()));
	expect(Object.entries(rows[0]!)).toEqual(columns.map(([name, , value]) => [name, value]));
});

it("rounds a decimal only on request", async () => {
	const path = parquetOf("[-12345678901234567890.10] AS sums");
	await expect(read("parquet", path)).rejects.toThrow(/column "sums".*`decimals`/);
	expect((await read("parquet", path, { decimals: "string" })).rows).toEqual([{ sums: ["-12345678901234567890.10"] }]);
	expect((await read("parquet", path, { decimals: "number" })).rows).toEqual([{ sums: [-12345678901234567000] }]);
});

it.each([
	["{'a.b': 1, 'a': {'b': 2}}", "two fields with one path"],
	["1234567890123456789.12::VARIANT", "unsupported type VARIANT"],
])("refuses the Parquet value %s, which would be misread", async (value, message) => {
	const path = newPath(".parquet");
	query(`COPY (SELECT 1 AS id, ${value} AS v) TO '${path}'`);
	await expect(read("parquet", path)).rejects.toThrow(message);
	expect((await read("parquet", path, { columns: ["id"] })).rows).toEqual([{ id: 1 }]);
});
