// Runs the examples of work that spreads from neighbour to neighbour.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { installedSkein } from "../../support/install-outside.js";

const folder = mkdtempSync(join(tmpdir(), "skein-examples-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const example = (name: string, nodes: readonly string[], ...args: string[]) =>
	installedSkein(["run", `examples/${name}/${name}.ts`, ...nodes, "--", ...args]);

it("the search engine finds the files that say most about a query", async () => {
	const filler = "words of no interest ".repeat(30);
	const texts = {
		"once.md": `${filler} event`,
		"both.md": `${filler} event loop`,
		"none.md": filler,
		"loop.txt": "loop",
	};
	// Editors on Windows save such files, too.
	for (const [name, text] of Object.entries(texts)) writeFileSync(join(folder, name), `\uFEFF${text}`, "utf16le");
	const { stdout, code } = await example("search", [], folder, "Event loop");
	expect(code).toBe(0);
	expect(stdout).toMatch(
		/^3 files in 1 parts; the best for "Event loop":\n +\d\.\d\d {2}both\.md\n +\d\.\d\d {2}once\.md\n$/,
	);
});

it("k-means finds the five centers around which its points are", async () => {
	const picture = join(folder, "groups.svg");
	const { stdout, stderr, code } = await example("k-means", [], picture);
	expect([stderr, code]).toEqual(["", 0]);
	expect(stdout).toBe("200000 points in 5 groups after 9 rounds, around 199,249 249,780 499,501 750,200 801,750\n");
	expect(readFileSync(picture, "utf8").match(/<circle/g)).toHaveLength(605);
});

it("nodes that watch each other agree on an alert and on its end, and a subscriber gets both", async () => {
	const { stdout, code } = await example("monitoring", ["--nodes", "3"]);
	expect(code).toBe(0);
	const lines = stdout.split("\n");
	expect(lines.slice(0, 3)).toEqual(["0 alerts", "node-2: too much memory", "node-2 is ended"]);
	expect(lines.slice(-2)).toEqual(["node-2: fine", ""]);
});
