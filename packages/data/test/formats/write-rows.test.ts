import { existsSync, readFileSync } from "node:fs";
import { runInNewContext } from "node:vm";
import { gunzipSync } from "node:zlib";
import { ByteWriter, ParquetWriter } from "hyparquet-writer";
import { expect, it } from "vitest";
import { read, useScratchFiles } from "./scratch-files.js";

const { newPath, save, write } = useScratchFiles();
const textOf = async (path: Promise<string>): Promise<string> => readFileSync(await path, "utf8");

it("escapes formulas in CSV, but never numbers or bytes", async () => {
	expect(await textOf(write("csv", [{ a: Uint8Array.of(248, 1) }]))).toBe("a\n+AE=\n");
	const rows = ["=1+1", "-2+3", "@a", "-12.50", "+1e3", -4].map((value) => ({ "=a": value }));
	expect(await textOf(write("csv", rows))).toBe("'=a\n'=1+1\n'-2+3\n'@a\n-12.50\n+1e3\n-4\n");
	expect(await textOf(write("csv", rows.slice(0, 1), { escapeFormulas: false }))).toBe("=a\n=1+1\n");
});

it("writes a value of Temporal as its string", async () => {
	const a = "2024-05-01T10:00:00.000000001+02:00[Europe/Berlin]";
	const rows = [{ a: Temporal.ZonedDateTime.from(a) }];
	for (const format of ["csv", "jsonl", "parquet"] as const)
		expect((await read(format, await write(format, rows))).rows).toEqual([{ a }]);
	await expect(write("csv", [rows[0]!.a])).rejects.toThrow(`Temporal.ZonedDateTime ${a}`);
});

it("writes decimal commas in numbers, and nowhere else", async () => {
	const rows = [{ a: -1.125, b: "1.5", c: [0.5] }];
	expect(await textOf(write("csv", rows, { separator: ";", decimal: "," }))).toBe('a;b;c\n"-1,125";1.5;[0.5]\n');
});

it("writes the chosen columns of CSV, even without rows or values", async () => {
	const options = { columns: ["b", "a"], separator: ";" };
	expect(await textOf(write("csv", [], options))).toBe("b;a\n");
	const rows = [{ a: [1], b: new Date(0), c: 3 }, {}];
	expect(await textOf(write("csv", rows, options))).toBe('b;a\n1970-01-01T00:00:00.000Z;[1]\n"";\n');
});

it("reads back CSV rows whose values are all null", async () => {
	for (const columns of [["column1"], ["column1", "column2"]])
		for (const header of [true, false])
			expect((await read("csv", await write("csv", [{}, {}], { columns, header }), { header })).rows).toHaveLength(2);
});

it("quotes a leading # in CSV, so that it is not taken for a comment", async () => {
	const rows = [{ "#tag": "#a" }, { "#tag": "b" }];
	expect((await read("csv", await write("csv", rows))).rows).toEqual(rows);
});

it("reads back dates outside of the years 0 to 9999 from CSV", async () => {
	const rows = [-8.64e15, "-000001-12-31T23:59Z", "+010000-01-01", 8.64e15].map((time) => ({ a: new Date(time) }));
	expect((await read("csv", await write("csv", rows), { columns: { a: "date" } })).rows).toEqual(rows);
});

it.each(["h\0e\0l\0l\0o\0", "<html>", "PK\x03\x04", -0])("reads back %o at the start of a CSV file", async (a) => {
	const path = await write("csv", [{ a }], { header: false });
	expect((await read("csv", path, { header: ["a"], columns: { a: typeof a } })).rows).toEqual([{ a }]);
});

it("separates a .tsv file with tabs, and leaves a missing column empty whatever its name is", async () => {
	const options = { path: newPath(".tsv"), columns: ["a", "constructor"] };
	expect(await textOf(write("csv", [{ a: "😀" }], options))).toBe("a\tconstructor\n😀\t\n");
});

it("creates directories, compresses a .gz file, and loses no digit of a bigint", async () => {
	const path = await write("jsonl", [{ a: 1n }, [2n ** 60n]], { path: newPath("/a/b.jsonl.gz") });
	expect(String(gunzipSync(readFileSync(path)))).toBe('{"a":1}\n["1152921504606846976"]\n');
});

it.each([
	["lines", ["a", {}], "needs strings"],
	["jsonl", [1, undefined], "JSON can represent"],
	["csv", [{ a: 1 }, { b: 2 }], 'no "b"'],
	["jsonl", [{ a: Promise.resolve() }], "Promise] would lose its contents"],
	["jsonl", [{ a: new Set([1]).values() }], "Set Iterator] would lose its contents"],
	["jsonl", [[new Date(Number.NaN)]], "a date is invalid"],
	[
		"jsonl",
		[
			new (class Money {
				#cents = 1;
				get cents(): number {
					return this.#cents;
				}
			})(),
		],
		"Money] would lose its contents",
	],
	["jsonl", [{ a: Number.NaN }], "JSON has no NaN"],
	["csv", [{ a: Float32Array.of(Infinity) }], "JSON has no Infinity"],
	["parquet", [{ a: [-Infinity] }], "JSON has no -Infinity"],
	["lines", ["a\ud83d"], "surrogate"],
	["csv", [{ a: "\ud83d" }], "surrogate"],
	["parquet", [{ a: "\ude00" }], "surrogate"],
	["jsonl", [{ a: [Symbol.iterator] }], "a symbol would be lost"],
	["csv", [{ a: Math.abs }], "a function would be lost"],
	["parquet", [{ a: Math.abs }], "a function would be lost"],
	["csv", [{}], "at least one column"],
	["csv", [1], "needs objects"],
	["parquet", [{ a: 1 }, { a: "x" }], "has the type number, not string"],
	["parquet", [{ a: 2n ** 63n }], "out of range"],
] as const)("stores no %s file if a row cannot be written", async (format, rows, message) => {
	for (const path of [newPath(), newPath(".gz")]) {
		await expect(write(format, [...rows], { path })).rejects.toThrow(message);
		expect(existsSync(path)).toBe(false);
	}
});

it("reads back each type from Parquet", async () => {
	const full = { s: "ö", n: 1.5, i: 2n ** 60n, b: true, d: new Date(5), y: Uint8Array.of(255), j: { a: [1] } };
	const rows = [Object.fromEntries(Object.keys(full).map((name) => [name, null])), full];
	expect((await read("parquet", await write("parquet", rows))).rows).toEqual(rows);
	expect((await read("parquet", await write("parquet", []))).rows).toEqual([]);
	await expect(read("parquet", save("a,b\n1,2\n3,4\n"))).rejects.toThrow("cannot be read as Parquet");
});

it("does not read the Parquet columns that are not named", async () => {
	const bytes = readFileSync(await write("parquet", [{ damaged: "text", Price: 2 }]));
	const path = save(bytes.fill(255, 4, 16));
	await expect(read("parquet", path)).rejects.toThrow("cannot be read as Parquet");
	expect((await read("parquet", path, { columns: ["price"] })).rows).toEqual([{ price: 2 }]);
});

it.each(["jsonl", "csv", "parquet"] as const)("writes the contents of collections and errors as %s", async (format) => {
	const a = [
		new Set([1]),
		new Map([["k", 2]]),
		new Map([[[1], 2]]),
		Float32Array.of(0.5),
		Buffer.of(1),
		new Error("no"),
	];
	const json = [[1], { k: 2 }, [{ key: [1], value: 2 }], [0.5], "AQ==", { name: "Error", message: "no" }];
	const { rows } = await read(format, await write(format, [{ a }]));
	expect(rows).toEqual([{ a: format === "csv" ? JSON.stringify(json) : json }]);
});

it("keeps a key `__proto__` in a JSON column of Parquet", async () => {
	const json = '[{"a":{"__proto__":{"x":1},"b":2}},{"a":"text"},{"a":null}]';
	expect(JSON.stringify((await read("parquet", await write("parquet", JSON.parse(json)))).rows)).toBe(json);
});

it("gives each Parquet row its own objects, although equal values are stored once", async () => {
	const path = await write("parquet", Array(50).fill({ d: new Date(5), y: Uint8Array.of(1), j: [1] }));
	const { rows } = await read("parquet", path);
	expect(new Set(rows.flatMap((row) => Object.values(row!))).size).toBe(150);
});

it("refuses a misspelled column, and a compression that it cannot write", async () => {
	await expect(write("csv", [{ City: 1 }], { columns: ["city"] })).rejects.toThrow('did you mean "City"');
	await expect(write("parquet", [{ City: 1 }], { columns: { city: "number" } })).rejects.toThrow('did you mean "City"');
	await expect(write("lines", [], { path: newPath(".zst") })).rejects.toThrow("only gzip");
});

it("refuses a Parquet column that has fewer values than its row group", async () => {
	const output = new ByteWriter();
	const writer = new ParquetWriter({
		writer: output,
		schema: [
			{ name: "root", num_children: 1 },
			{ name: "a", type: "DOUBLE", repetition_type: "OPTIONAL" },
		],
	});
	await writer.write({ columnData: [{ name: "a", data: [1] }] });
	writer.row_groups[0]!.num_rows++;
	await writer.finish();
	await expect(read("parquet", save(output.getBytes()))).rejects.toThrow('"a" has too few values');
});

it("verifies the checksums of Parquet pages", async () => {
	// From pyarrow, with `write_page_checksum` and no compression.
	const bytes = Buffer.from(
		"UEFSMRUEFRIVEhX0geDKCzwVAhUAEgAABQAAAGhlbGxvFQAVEhUSFbCCuJcHHBUCFRAVBhUGHAAAAAIAAAACAQECABUEGSw1ABgGc2NoZW1hFQIAFQwlAhgBcyUATBwAAAAWAhkcGRwmABwVDBk1AAYQGRgBcxUAFgIWfhZ+JkImCCksFQQVABUCABUAFRAVAgA8FgoZBhkmAAIAAAAWfhYCJggWfgAoIHBhcnF1ZXQtY3BwLWFycm93IHZlcnNpb24gMjUuMC4wGRwcAAAAjAAAAFBBUjE=",
		"base64",
	);
	expect((await read("parquet", save(bytes))).rows).toEqual([{ s: "hello" }]);
	bytes.write("j", bytes.indexOf("hello"));
	await expect(read("parquet", save(bytes))).rejects.toThrow('"s" has a wrong checksum');
});

it("refuses a property that the columns of Parquet would drop", async () => {
	const rows = [
		{ cents: 1, note: undefined },
		{ cents: 2, city: "Oslo" },
	];
	await expect(write("parquet", rows, { columns: { cents: "number" } })).rejects.toThrow('`columns` has no "city"');
});

it("writes values of another realm, as under Jest, like its own", async () => {
	const rows = runInNewContext(
		"[{ d: new Date(5), b: Uint8Array.of(1), j: [new Map([['a', 1]]), new Set([2]), new Error('x')] }]",
	);
	expect((await read("parquet", await write("parquet", rows))).rows).toEqual([
		{ d: new Date(5), b: Uint8Array.of(1), j: [{ a: 1 }, [2], { name: "Error", message: "x" }] },
	]);
	await expect(write("jsonl", runInNewContext("[[new Date(NaN)]]"))).rejects.toThrow("a date is invalid");
});
