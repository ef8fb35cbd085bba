import { once } from "node:events";
import { mkdirSync, symlinkSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { toAddress } from "../../src/formats/addresses.js";
import { createSink, createSource } from "../../src/formats/options.js";
import { read, useScratchFiles } from "./scratch-files.js";

const { newPath, save, write } = useScratchFiles();

it("bundles small files and splits large ones, in the order of their names", async () => {
	const directory = newPath(" [100%25]");
	mkdirSync(directory);
	const names = Array.from({ length: 60 }, (_, index) => String(100 + index));
	for (const name of [...names, "_SUCCESS", ".hidden", "a_$folder$"]) save(name, `${directory}/${name}`);
	save("line\n".repeat(30), `${directory}/large`);
	const { rows, partitions } = await read("lines", directory, { partitionBytes: 50 });
	expect(rows).toEqual([...names, ...Array(30).fill("line")]);
	expect(partitions.length).toBeLessThan(45);
	expect(partitions.slice(-3).map(({ bytes }) => bytes)).toEqual([50, 50, 50]);
	const listed = await read("files", `${directory}/l*`, { partitionBytes: 50 });
	expect(listed.rows).toEqual([
		{ address: expect.stringMatching(/large$/), path: `${directory}/large`, size: 150, modified: expect.any(Number) },
	]);
	await expect(read("lines", `${directory}/*.csv`)).rejects.toThrow("no file matches");
});

it("refuses a directory whose files are all ignored, and does not ignore the name of a Hive partition", async () => {
	const directory = newPath();
	mkdirSync(`${directory}/_year=2026`, { recursive: true });
	save("marker", `${directory}/_SUCCESS`);
	await expect(read("lines", directory)).rejects.toThrow("no file matches");
	save("row", `${directory}/_year=2026/a`);
	expect((await read("lines", directory)).rows).toEqual(["row"]);
});

it("reads a directory that a glob matches as if it were named", async () => {
	const directory = newPath();
	mkdirSync(`${directory}/jan.txt/_temporary`, { recursive: true });
	for (const name of ["feb.txt", "jan.txt/a", "jan.txt/_SUCCESS", "jan.txt/_temporary/a"])
		save(name, `${directory}/${name}`);
	for (const glob of ["*.txt", "**/*.txt", "{jan,feb}.txt"])
		expect((await read("lines", `${directory}/${glob}`)).rows).toEqual(["feb.txt", "jan.txt/a"]);
	expect((await read("files", `${directory}/*`)).rows).toHaveLength(1);
});

it.each([
	[".skein-incomplete", "part-0", "is incomplete"],
	["_delta_log/0.json", "part-0", "Delta"],
	["_delta_log/0.json", "0", "Delta"],
])("refuses a directory with %s however %s is found", async (marker, name, message) => {
	const directory = newPath();
	for (const path of [`day/${marker}`, `day/${name}.parquet`, "other.pq"])
		await write("parquet", [{ a: 1 }], { path: `${directory}/${path}` });
	for (const glob of ["day", "d*", "day/*.parquet", "**/*.parquet"])
		await expect(read("parquet", `${directory}/${glob}`)).rejects.toThrow(message);
	expect((await read("parquet", `${directory}/**/*.pq`)).rows).toHaveLength(1);
});

it("refuses a subdirectory whose job has written no part yet", async () => {
	const directory = newPath();
	for (const path of ["1/part-0", "2/.skein-incomplete"]) await write("lines", [], { path: `${directory}/${path}` });
	for (const glob of ["", "*"]) await expect(read("lines", `${directory}/${glob}`)).rejects.toThrow("2/ is incomplete");
});

it("refuses a missing name in braces, and a link that would double rows", async () => {
	const directory = newPath();
	mkdirSync(`${directory}/2026`, { recursive: true });
	for (const name of ["1", "2"]) save(name, `${directory}/2026/${name}.txt`);
	for (const glob of ["2026/{1,2}.txt", "{2026..2026}/*.{txt,log}", "{2026/*,none}"])
		expect((await read("lines", `${directory}/${glob}`)).rows).toEqual(["1", "2"]);
	await expect(read("lines", `${directory}/2026/{1..3}.txt`)).rejects.toThrow("no file matches 3.txt in");
	await expect(read("lines", `${directory}/{2025,2026}/*`)).rejects.toThrow("no file matches 2025/ in");
	symlinkSync("2026", `${directory}/latest`);
	await expect(read("lines", directory)).rejects.toThrow("latest/1.txt are one file");
});

it("refuses a later CSV file that seems to have no header, or spells it differently", async () => {
	const directory = newPath();
	mkdirSync(directory);
	for (const [name, text] of ["", "a,b\n1,2\n", "b,c\n1,2\n", "3,4\n5,6\n"].entries())
		save(text, `${directory}/${name}`);
	await expect(read("csv", directory)).rejects.toThrow('"3,4" has no name in common');
	expect((await read("csv", directory, { skipRows: 0 })).rows).toHaveLength(3);
	save("a,B\n1,2\n", `${directory}/3`);
	await expect(read("csv", directory)).rejects.toThrow('spells the column "B" differently');
});

it("asks for the encoding if a web server names one that is not detected", async () => {
	const server = createServer((_, response) =>
		response.setHeader("content-type", "text/plain; charset=windows-1251").end(Buffer.of(0xdf)),
	);
	await once(server.listen(0, "127.0.0.1"), "listening");
	onTestFinished(() => void server.close());
	const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/a`;
	await expect(read("lines", url)).rejects.toThrow('"windows-1251", which is not detected');
	expect((await read("lines", url, { encoding: "windows-1251" })).rows).toEqual(["Я"]);
});

it("resolves paths in the program, so that tasks do not depend on their working directory", () => {
	expect(toAddress("out/")).toMatch(/^file:\/.*\/out\/$/);
	expect(toAddress("file:a/*.csv")).toBe(toAddress("a/*.csv"));
	expect(toAddress("s3://bucket/a%b")).toBe("s3://bucket/a%b");
});

it("skips empty lines of JSON Lines, and names the line of a bad one", async () => {
	const path = save('1\n\n \n\ufeff{"a":2}\n{oops\nnull');
	await expect(read("jsonl", path, { partitionBytes: 4 })).rejects.toThrow(/line 5: .*The row is: \{oops/);
	expect((await read("jsonl", path, { onBadRow: "skip" })).rows).toEqual([1, { a: 2 }, null]);
});

it("rounds a large integer of JSON Lines only on request", async () => {
	const others = ['" 9007199254740993 \\', 0.1 + 0.2, 2 ** 53 - 1];
	const path = save(`1\n[${JSON.stringify(others)},-9007199254740993]`);
	await expect(read("jsonl", path, { onBadRow: "skip" })).rejects.toThrow(/line 2: -9007199254740993 .*`bigIntegers`/);
	for (const id of [-9007199254740993n, "-9007199254740993", -(2 ** 53)])
		expect((await read("jsonl", path, { bigIntegers: typeof id })).rows).toEqual([1, [others, id]]);
	expect((await read("jsonl", save(JSON.stringify(2 ** 60)))).rows).toEqual([2 ** 60]);
});

it("refuses unknown and invalid options", () => {
	expect(() => createSource("csv", "a", { seperator: ";" })).toThrow('did you mean "separator"?');
	expect(() => createSource("csv", "a", { columns: { a: "int" } })).toThrow("columns must be");
	expect(() => createSource("lines", "a", { encoding: "ansi" })).toThrow("encoding must be");
	expect(() => createSource("lines", "")).toThrow("readLines takes a path");
	expect(() => createSink("jsonl", { header: true })).toThrow('writeJsonl: unknown option "header"');
});
