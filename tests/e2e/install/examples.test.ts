// Runs the examples that no test of their part runs, with the installed package and outside of this repository.
import { fork } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { expect, inject, it, onTestFinished } from "vitest";
import { installedSkein } from "../../support/install-outside.js";
import { ROOT } from "../../support/install-skein.js";

it("the archive packs files on two nodes", async () => {
	const example = ["examples/archive/archive.ts", "--nodes", "2", "--", "node_modules/skein/docs"];
	const { stdout, stderr } = await installedSkein(["run", ...example]);
	expect(stderr).toBe("");
	expect(stdout).toMatch(/^\d+ files packed to [3-6]\d % on [12] node\(s\)\n$/);
});

it("the tables are sorted on two nodes that have too little memory for them, from CSV to Parquet and back", async () => {
	const folder = mkdtempSync(join(tmpdir(), "skein-tables-"));
	onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
	const lineOf = (id: number): string => `${id},${(id * 7919) % 24_000},"a note, with ""quotes"" ${"-".repeat(200)}"`;
	const lines = Array.from({ length: 24_000 }, (_, id) => lineOf(id));
	mkdirSync(join(folder, "first"));
	for (let file = 0; file < 6; file += 1) {
		const own = lines.filter((_, id) => id % 6 === file);
		writeFileSync(join(folder, "first", `${file}.csv`), ["id,price,note", ...own].join("\n"));
	}
	// The files have 5.6 MB.
	const env = { ...process.env, SKEIN_OBJECTS_MEMORY: "2Mi", SKEIN_OBJECTS_FOLDER: join(folder, "objects") };
	const sort = (from: string, column: string, to: string, format: string) => {
		const args = [join(folder, from), column, join(folder, to), format];
		return installedSkein(["run", "examples/tables/tables.ts", "--nodes", "2", "--", ...args], { env });
	};
	const there = await sort("first", "id", "second", "parquet");
	expect(there.stderr).toMatch(/sortBy → writeParquet: \d+ partitions? in \S+, 24,000 rows/);
	expect(there.stdout).toBe("6 file(s) sorted by id\n");
	expect(readdirSync(folder)).toContain("objects");
	// All rows are now in one row group, and so in one partition, which must fit.
	env.SKEIN_OBJECTS_MEMORY = "16Mi";
	expect((await sort("second", "price", "third", "csv")).stdout).toMatch(/sorted by price/);
	const files = readdirSync(join(folder, "third")).sort();
	const sorted = files.flatMap((name) =>
		readFileSync(join(folder, "third", name), "utf8")
			.split("\n")
			.slice(1, -1),
	);
	const priceOf = (line: string): number => Number(line.split(",")[1]);
	expect(sorted).toEqual(lines.toSorted((a, b) => priceOf(a) - priceOf(b)));
}, 180_000);

it("the tables may be saved as spreadsheets do it, and the new directory must be new", async () => {
	const folder = mkdtempSync(join(tmpdir(), "skein-tables-"));
	onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
	writeFileSync(join(folder, "A.CSV"), "name;price\r\nMüller;1,5\r\nMöller;2\r\n", "latin1");
	mkdirSync(join(folder, "2025"));
	writeFileSync(join(folder, "b.csv.gz"), gzipSync(Buffer.from("\ufeffname\tprice\r\nAbt\t3\r\n", "utf16le")));
	const sort = () => installedSkein(["run", "examples/tables/tables.ts", "--", folder, "name", join(folder, "new")]);
	expect(await sort()).toMatchObject({
		stdout: "2 file(s) sorted by name\n",
		stderr: expect.stringContaining("2025 is left out"),
	});
	const parts = readdirSync(join(folder, "new")).map((name) => readFileSync(join(folder, "new", name), "utf8"));
	expect(parts.join("").replaceAll("name,price\n", "")).toBe('Abt,3\nMöller,2\nMüller,"1,5"\n');
	expect(await sort()).toMatchObject({
		code: 2,
		stderr: expect.stringMatching(/is there already; name a new folder\n$/),
	});
});

it("a large log has a few patterns, a slow request and a rare line", async () => {
	const { stdout, stderr, code } = await installedSkein(["run", "examples/log-patterns/log-patterns.ts"]);
	expect([stderr, code]).toEqual(["", 0]);
	const [first, ...others] = stdout.split("\n");
	expect(first).toBe("100001 lines of 4 kinds");
	expect(others.slice(-4)).toEqual([
		"what does not fit:",
		"    slow  2026-01-01T00:38:03.900Z POST /invoices/1091 200 9800 ms",
		"    rare  2026-01-01T01:05:45.050Z disk sda: block 7713 cannot be read",
		"",
	]);
});

it("the shop serves its prices over HTTP, and says what is missing where no compiler is installed", async () => {
	const flags = ["--entry", "examples/gateway/jobs.ts", "--expose", "shop/*", "--http", "127.0.0.1:0"];
	const order = [[{ name: "lamp", cents: 4900, count: 2 }], "2026-12-24"];
	const answers: unknown[] = [];
	// The examples need no compiler, and this repository has one.
	for (const cwd of [inject("installed"), ROOT]) {
		const command = join(cwd, "node_modules/skein/bin/skein.js");
		const gateway = fork(command, ["gateway", ...flags], { cwd, silent: true });
		const [{ ready }] = (await once(gateway, "message")) as [{ ready: string }];
		const response = await fetch(`${ready}/call/shop/price`, { method: "POST", body: JSON.stringify(order) });
		answers.push([response.status, await response.json()]);
		gateway.kill();
		await once(gateway, "exit");
	}
	expect(answers).toEqual([
		[503, expect.objectContaining({ code: "SKEIN_GATEWAY_TYPES" })],
		[200, { cents: 9800, isCheaper: false }],
	]);
});
