import { Readable } from "node:stream";
import { gzipSync } from "node:zlib";
import { beforeEach, describe, expect, it, vi } from "vitest";
import { readHead } from "../../src/formats/csv/layout.js";
import { RowParser } from "../../src/formats/csv/row-parser.js";
import type { ReadCsvOptions } from "../../src/formats/options.js";
import { read, useScratchFiles } from "./scratch-files.js";

const { save } = useScratchFiles();
const rowsOf = async (content: string | Uint8Array, options: ReadCsvOptions = {}): Promise<unknown[]> =>
	(await read("csv", save(content), { ...options })).rows;

beforeEach(() => {
	const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
	return () => warn.mockRestore();
});

describe("CSV as people save it", () => {
	const CLEAN = "city,price\nKöln,12.5\nOslo,7\n";
	const TYPED = [
		{ city: "Köln", price: 12.5 },
		{ city: "Oslo", price: 7 },
	];

	it.each(
		Object.entries({
			"a byte-order mark": `\ufeff${CLEAN}`,
			"UTF-16": Buffer.from(`\ufeff${CLEAN}`, "utf16le"),
			"Windows-1252": Buffer.from(CLEAN, "latin1"),
			gzip: gzipSync(CLEAN),
			"mixed line endings": "city,price\r\nKöln,12.5\rOslo,7",
			semicolons: CLEAN.replaceAll(",", ";"),
			tabs: CLEAN.replaceAll(",", "\t"),
			"a sep= line": `sep=:\n${CLEAN.replaceAll(",", ":")}`,
			"empty rows": `\n${CLEAN.replaceAll("\n", "\n \n,\n")}`,
			"a title": `Prices\n${CLEAN}`,
			"a quoted sep= line": `"sep=:"\n${CLEAN.replaceAll(",", ":")}`,
			"many comments": `${"# note\n".repeat(120)}${CLEAN.replaceAll(",", ";")}`,
			"a padded title": `Prices,\n,\n${CLEAN}`,
			"a title with another separator": `Prices, net\n${CLEAN.replaceAll(",", ";")}`,
			"an empty last column": CLEAN.replaceAll("\n", ",\n"),
			"spaces after separators": 'city, price\nKöln, "12.5"\nOslo, 7\n',
		}),
	)("gives the rows of the clean file with %s", async (_, content) => {
		expect(await rowsOf(content)).toEqual(TYPED.map(({ city, price }) => ({ city, price: String(price) })));
		expect((await read("csv", save(content), { columns: { price: "number" }, partitionBytes: 9 })).rows).toEqual(TYPED);
	});

	it("finds the header by the names in `columns`, regardless of spaces and letter case", async () => {
		const content = "Exported;today\n\n CITY ;Pri ce\nKöln;12,5\nOslo;7\n";
		expect(await rowsOf(content, { columns: { city: "string", price: "number" } })).toEqual(TYPED);
	});

	it.each([
		"Full name\nAnn Lee\nSmith; John\nDoe; Jane\nRoe; Rick\n",
		"Movie genres\nAction|Drama\nCrime|War\n",
		"Customers\nname;city\nAnn;Oslo\n",
		"Full name,\nAnn Lee,x\nBob Ray,y\n",
		"name,city\nAnn,Oslo\n\nCy,Bern,CH\nDi,Rome,IT\n",
		"name,n\nAnn,1\n\nname,n,city\nCy,2,Bern\nDi,3,Rome\n",
		"a,b,\r\r\nAnn,Oslo,x\r\r\nBob,Rome,y\r\r\n",
		"Report of March 3, 2026\n\nname,n\n\nAnn,1\n",
		"Sales report\n\nname\nAnn\n",
		"name,,\nAnn,2020,2021\nBo,2019,2022\n",
		"Report of March 3, 2026\n\nname,n\nAnn,1\n",
	])("does not guess whether %j has a title", async (content) => {
		await expect(rowsOf(content, { onBadRow: "skip" })).rejects.toThrow("the header may be the first row or");
	});

	it.each([
		["tags\na;b\nc;d\n", { skipRows: 0 }, [{ tags: "a;b" }, { tags: "c;d" }]],
		["tags\na;b\nc;d\n", { columns: { tags: "string" } }, [{ tags: "a;b" }, { tags: "c;d" }]],
		["tags\na;b\nc;d\n", { columns: { a: "string" } }, [{ a: "c", b: "d" }]],
		["Sales\ncity;2024;2025\nOslo;1;2\n", {}, [{ city: "Oslo", 2024: "1", 2025: "2" }]],
		[",\t,\n", { header: ["a", "b"] }, [{ a: ",", b: "," }]],
		[";,;\n", { header: ["a", "b"], separator: "," }, [{ a: ";", b: ";" }]],
		["1,5\n", { header: false, decimal: "," }, [{ column1: "1,5" }]],
		["a\n1,5\n", { decimal: "," }, [{ a: "1,5" }]],
		["a, net;b, net\n1,5;2,5\n", {}, [{ "a, net": "1,5", "b, net": "2,5" }]],
		["1,5;2,5\n", { header: false }, [{ column1: "1,5", column2: "2,5" }]],
		[",\t\n", { header: ["a", "b"] }, [{ a: ",", b: "" }]],
		['""\nx\n', {}, [{ column1: "x" }]],
		["Sales\n\ncity;note\nOslo;\n", {}, [{ city: "Oslo", note: "" }]],
		["Sales\n\ncity;n\n", {}, []],
		[
			"a,b\nm,kg\n1,2\nTotal,2\n",
			{ header: ["a", "b"], skipRows: 2 },
			[
				{ a: "1", b: "2" },
				{ a: "Total", b: "2" },
			],
		],
	] as const)("finds the table in %j with %j", async (content, options, rows) => {
		expect(await rowsOf(content, options)).toEqual(rows);
	});

	it.each([5, 150])("does not take a header that begins with # for a comment above %i rows", async (length) => {
		const rows = Array.from({ length }, (_, id) => ({ "#id": String(id), tags: "a|b|c" }));
		expect(await rowsOf(`#id,tags\n${rows.map((row) => Object.values(row).join()).join("\n")}`)).toEqual(rows);
	});

	it.each([
		["# a, b\n".repeat(6), "name,n\nAnn,1\n"],
		["# a, b\n".repeat(150), "name,2026\nAnn,1\n"],
		["# a, b\n", "name,city\nAnn,Oslo\n"],
		["# a\n# b, c\n# d\n", "name,city\nAnn,Oslo\n"],
		["# a\n", "name\nAnn\n"],
		["#a\n\n#b; c\n", "name\nAnn\n"],
	])("asks whether lines with # that fit the table are comments, unless an option says so (%#)", async (top, table) => {
		await expect(rowsOf(top + table, { onBadRow: "skip" })).rejects.toThrow("set `skipRows`");
		for (const options of [{ skipRows: top.split("\n").length - 1 }, { columns: { name: "string" } }] as const)
			expect(await rowsOf(top + table, options)).toEqual(await rowsOf(table));
	});

	it.each([
		["# made by x, 2026\nname,n\nAnn,1\n", {}],
		["#id,tags\nx,a|b|c\ny,a|b|c\n", {}],
		["# id, name\nid,name\n1,Ann\n", { columns: { name: "string" } }],
	] as const)("does not guess whether %j begins with a comment", async (content, options) => {
		await expect(rowsOf(content, options)).rejects.toThrow("may be a comment or the header");
	});

	it("warns of a header that begins with #, unless quotes or an option confirm it", async () => {
		const rows = [{ "#": "1", name: "Ann" }];
		expect(await rowsOf('"#",name\n1,Ann\n')).toEqual(rows);
		for (const options of [{ skipRows: 0 }, { columns: { name: "string" } }] as const)
			expect(await rowsOf("#,name\n1,Ann\n", options)).toEqual(rows);
		expect(process.emitWarning).not.toHaveBeenCalled();
		expect(await rowsOf("#,name\n1,Ann\n")).toEqual(rows);
		expect(process.emitWarning).toHaveBeenCalledExactlyOnceWith(expect.stringContaining("`skipRows`"), "SkeinWarning");
	});

	it.each([
		['"# made by x, in May"\nname\nAnn\n', 1],
		['"# made by","x"\n"name","n"\n"Ann","1"\n', 1],
		['"# of orders",name\n1,Ann\n', 0],
		['"#tag"\nred\n', 0],
	])("warns of a quoted # line only if it has several words and no number below it: %j", async (content, warnings) => {
		await rowsOf(content);
		expect(process.emitWarning).toHaveBeenCalledTimes(warnings);
	});

	it.each([5_000, 2 ** 30])("finds the table below 100 kB of comments, in partitions of %i", async (partitionBytes) => {
		const path = save(`${`# ${"x".repeat(1_000)}\r\n\r\n`.repeat(100)}a;b\r\n1;2\r\n`);
		expect((await read("csv", path, { partitionBytes })).rows).toEqual([{ a: "1", b: "2" }]);
		expect(process.emitWarning).not.toHaveBeenCalled();
	});

	it("reads more than 1 MiB of lines that begin with # as the table, and warns unless `skipRows` is set", async () => {
		const content = `#id,note\n${`#1,${"x".repeat(11_000)}\n`.repeat(100)}`;
		expect(await rowsOf(content, { skipRows: 0 })).toHaveLength(100);
		expect(await rowsOf(content)).toHaveLength(100);
		expect(process.emitWarning).toHaveBeenCalledExactlyOnceWith(expect.stringContaining("`skipRows`"), "SkeinWarning");
	});

	it("finds the separator of a file without a header, or asks for it", async () => {
		const long = "x\n".repeat(20_000);
		expect(await rowsOf(`1;"${long}"\n`, { header: false })).toEqual([{ column1: "1", column2: long }]);
		await expect(rowsOf("1,GET,(X11; Linux)\n", { header: false })).rejects.toThrow("set `separator`");
	});

	it.each([
		["freq,unit,geo\t2020\nA,PC,AT\t1.2\n", true, { "freq,unit,geo": "A,PC,AT", 2020: "1.2" }],
		["id;City, State, Zip\n1;Austin, TX, 7\n", true, { id: "1", "City, State, Zip": "Austin, TX, 7" }],
		['id,"a|b|c"\n1,"1|2|3"\n', true, { id: "1", "a|b|c": "1|2|3" }],
		['1,"a;b;c"\n', false, { column1: "1", column2: "a;b;c" }],
		['1,"a\tb"\n', false, { column1: "1", column2: "a\tb" }],
		['1\t{"a":1,"b":2}\n', false, { column1: "1", column2: '{"a":1,"b":2}' }],
	])("does not split %j at the separators inside its values", async (content, header, row) => {
		expect(await rowsOf(content, { header })).toEqual([row]);
	});

	it("shows what it leaves out as a title, once for files of one shape", async () => {
		for (const title of ["# note", "Scores", "More scores"]) await rowsOf(`${title}\nplayer,score\nBob,1\n`);
		expect(process.emitWarning).toHaveBeenCalledExactlyOnceWith(
			expect.stringContaining('"Scores" is left out'),
			"SkeinWarning",
		);
	});

	it("does not stop warning of titles after many shapes", async () => {
		for (let shape = 0; shape < 201; shape++)
			await readHead(Readable.from(`Scores\nplayer,round${shape}\nBob,1\n`)[Symbol.asyncIterator](), {}, "a.csv");
		expect(process.emitWarning).toHaveBeenCalledTimes(201);
	});

	it("reads rows of bare separators on request", async () => {
		const options = { skipEmptyRows: false, columns: { a: "number" } } as const;
		const empty = { a: null, b: "" };
		expect(await rowsOf("a,b\n,\n\n1,x\n", options)).toEqual([empty, { a: 1, b: "x" }]);
		expect(await rowsOf(";\n;\n", { ...options, header: ["a", "b"] })).toEqual([empty, empty]);
		expect(await rowsOf("a\n\n1\n", options)).toEqual([{ a: null }, { a: 1 }]);
	});

	it("follows the options instead of detecting", async () => {
		expect(await rowsOf('"x\n1,2\n', { skipRows: 1, header: false })).toEqual([{ column1: "1", column2: "2" }]);
		const options = { header: ["a", "b"], separator: ":", quotes: false, trim: true };
		expect(await rowsOf('"1: 2,3\n', options)).toEqual([{ a: '"1', b: "2,3" }]);
	});

	it("preserves strings, and takes any string as a column name", async () => {
		const [row] = await rowsOf('__proto__,"a"": \\",\n007, 5" nail \n');
		expect(Object.entries(row!)).toEqual([
			["__proto__", "007"],
			['a": \\', ' 5" nail '],
		]);
	});
});

describe("typed columns", () => {
	it.each([
		["number", "1,234.5", {}, 1234.5],
		["number", "−1.234,5", {}, -1234.5],
		["number", "1.234", {}, 1.234],
		["number", "1,234", { decimal: "," }, 1.234],
		["number", "1,234", { decimal: "." }, 1234],
		["number", " ", {}, null],
		["bigint", "9007199254740993", {}, 9007199254740993n],
		["boolean", "FALSE", {}, false],
		["date", "03/04/2026", { dateOrder: "mdy" }, new Date("2026-03-04")],
		["date", "25.11.2026 12:05 AM", {}, new Date("2026-11-25T00:05Z")],
		["date", "2026-03-04 01:02:03.4567+02", {}, new Date("2026-03-03T23:02:03.456Z")],
	] as const)("reads the %s %j with %j", async (type, text, options, value) => {
		expect(await rowsOf(`a\n"${text}"`, { ...options, columns: { a: type } })).toEqual([{ a: value }]);
	});

	it.each([
		["number", "0x10"],
		["number", "1,23,4"],
		["number", "9007199254740993"],
		["number", "9007199254740993.0"],
		["bigint", "1.5"],
		["date", "2026-02-30"],
		["date", "2026-02-03 25:00"],
	] as const)("refuses the %s %j", async (type, text) => {
		await expect(rowsOf(`a\n"${text}"`, { columns: { a: type } })).rejects.toThrow(
			`line 2: "${text}" in the column "a"`,
		);
	});

	it.each([
		["number", "1,234", "`decimal`"],
		["number", "1.234", "`decimal`"],
		["date", "03/04/2026", "`dateOrder`"],
	] as const)("never guesses or skips the ambiguous %s %s", async (type, text, option) => {
		await expect(rowsOf(`a;b\n${text};x`, { columns: { a: type }, onBadRow: "skip" })).rejects.toThrow(option);
	});

	it("doubts a decimal point if another column or a late row has a decimal comma", async () => {
		for (const content of [
			"a\tb\n1.234\t12,50",
			...["1", "1.234", "1.5"].map((first) => `a\tb\n${`${first}\tx\n`.repeat(101)}1.234\tx\n12,5\tx`),
		])
			await expect(rowsOf(content, { columns: { a: "number" }, onBadRow: "skip" })).rejects.toThrow("`decimal`");
	});
});

describe("malformed CSV", () => {
	it("names the file, line and text of a bad row in any partition", async () => {
		const path = save(`a,b\n${'"x\r\ny",1\n'.repeat(5)}short\n1,2,3\n"a"b,4\nz,5\n`);
		const failure = read("csv", path, { partitionBytes: 16 });
		await expect(failure).rejects.toThrow(`${path}, line 12: expected 2 fields but found 1`);
		const { rows, skipped } = await read("csv", path, { partitionBytes: 16, onBadRow: "skip" });
		expect(rows).toHaveLength(6);
		expect(skipped.map((text) => text.replace(/.*line (\d+):.*is:/, "$1"))).toEqual([
			"12 short",
			"13 1,2,3",
			'14 "a"b,4',
		]);
	});

	it.each([
		['a,b\n1,"x\n2,y\n', "line 2: a quote is never closed, so the file may be truncated"],
		['a,b\n1,"x\n2,y\n3,"z"\n', "line 2: text follows a closing quote"],
		['a,b,c\n1,"x,1\n2,y,2\n3,z,3"\n', "line 2: expected 3 fields but found 2"],
		["a,a\n1,2\n", '"a" twice'],
		["b,c\na,d\n", 'no column "a"; its columns are ["b","c"]'],
	])("fails for %j even if bad rows are skipped", async (content, message) => {
		await expect(rowsOf(content, { onBadRow: "skip", columns: { a: "string" } })).rejects.toThrow(message);
	});

	it.each([
		["a,b\nx,y\na,b,c\nx,y,1\n", { columns: { c: "number" } }, "`skipRows`"],
		["<!DOCTYPE html><html>Sign in</html>", {}, "is HTML"],
		[",\nx,1\n", { skipRows: 0 }, "has no names"],
		["Ann,a;b\n", { header: ["name", "tags"] }, "set `separator`"],
		["a\n9007199254740993\n", { columns: { a: "number" } }, "too large"],
	] as const)("refuses %j with %j", async (content, options, message) => {
		await expect(rowsOf(content, { ...options, onBadRow: "skip" })).rejects.toThrow(message);
	});

	it("refuses a row as soon as it exceeds 64 MiB", () => {
		const layout = { separator: ",", quotes: true, trim: false, names: ["a"], offset: 0, isPointAmbiguous: false };
		const parser = new RowParser(layout, {}, 1);
		const line = `${"x".repeat(2 ** 20 - 1)}\n`;
		for (const text of ['"\n', ...Array(64).fill(line)]) parser.push(text);
		expect(parser.problems.map(({ reason }) => reason)).toEqual([expect.stringContaining("longer than 64 MiB")]);
	});
});
