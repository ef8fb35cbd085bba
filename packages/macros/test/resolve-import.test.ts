import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { effectImports } from "../src/bundler/bundler-macro.js";
import { createImportResolver } from "../src/reach/resolve-import.js";

it("`paths` and `baseUrl` apply in a project whose path has a #, and a broken tsconfig.json fails no relative import", () => {
	const top = realpathSync(mkdtempSync(join(tmpdir(), "skein-C#-")));
	onTestFinished(() => rmSync(top, { recursive: true }));
	const files = {
		"tsconfig.json": '{ "extends": "./base/tsconfig.json" }',
		"base/tsconfig.json": '{ "compilerOptions": { "baseUrl": "../src", "paths": { "@/*": ["lib/*"] } } }',
		"src/lib/math.ts": "",
		"broken/tsconfig.json": '{ "extends": "./missing.json" }',
	};
	for (const [name, text] of Object.entries(files)) {
		mkdirSync(dirname(join(top, name)), { recursive: true });
		writeFileSync(join(top, name), text);
	}
	const [resolve, math] = [createImportResolver(), join(top, "src/lib/math.ts")];
	for (const specifier of ["@/math", "@/math.js", "lib/math"])
		expect(resolve(specifier, join(top, "src/app.ts"))).toBe(math);
	expect(resolve("../src/lib/math", join(top, "broken/app.ts"))).toBe(math);
});

it("a bundler that watches finds a file that is created after the entry's import of it", () => {
	const top = realpathSync(mkdtempSync(join(tmpdir(), "skein-watched-")));
	onTestFinished(() => rmSync(top, { recursive: true }));
	const find = () => effectImports(join(top, "app.ts"), 'import "./server.js";');
	expect(find()).toEqual([]);
	writeFileSync(join(top, "server.ts"), "");
	expect(find()).toEqual([join(top, "server.ts")]);
});
