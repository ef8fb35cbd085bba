// Tests a second `skein build --standalone` into the same directory.
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, relative } from "node:path";
import { beforeEach, expect, it } from "vitest";
import { copyProgram } from "../src/cli/deploy/write-standalone.js";

let root: string;
beforeEach(() => {
	root = mkdtempSync(join(tmpdir(), "skein-standalone-"));
	return () => rmSync(root, { recursive: true });
});

const out = (name = ""): string => join(root, "out", name);

function build(names: readonly string[], content: string): string[] {
	const files = names.map((name) => join(root, name));
	for (const file of files) {
		mkdirSync(dirname(file), { recursive: true });
		writeFileSync(file, content);
	}
	const data = new Set(files.filter((file) => !file.endsWith(".js")));
	return copyProgram({ files: new Set(files), links: new Map(), data, placeOf: (path) => relative(root, path) }, out());
}

it("a build removes what only the last one needed, and nothing else (D1)", () => {
	build(["node_modules/a/index.js", "node_modules/a/node_modules/b/index.js"], "1");
	writeFileSync(out("server.js"), "");
	build(["node_modules/a/index.js", "node_modules/b/index.js"], "2");
	expect([out("node_modules/a/node_modules"), out("server.js")].map(existsSync)).toEqual([false, true]);
});

it("a build leaves the data files that have changed in the directory (D2)", () => {
	const names = ["rates.csv", "shop.db", "logged.db"];
	build([...names, "dropped.db"], "1");
	for (const name of ["shop.db", "logged.db-wal", "dropped.db", "new.db"]) writeFileSync(out(name), "live");
	for (const content of ["2", "3"])
		expect(build([...names, "new.db"], content)).toEqual(["shop.db", "logged.db", "new.db"]);
	const contents = [...names, "dropped.db", "new.db"].map((name) => readFileSync(out(name), "utf8"));
	expect(contents).toEqual(["3", "live", "1", "live", "live"]);
});

it("a build refuses the record of a later release", () => {
	build([], "");
	writeFileSync(out(".skein-standalone.json"), '{ "version": 2 }');
	expect(() => build([], "")).toThrow("a later Skein");
});
