import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { effectImports } from "../src/bundler/bundler-macro.js";
import { knownFunctions } from "../src/reach/known-functions.js";
import { createImportResolver } from "../src/reach/resolve-import.js";
import { createProgram } from "./program-fixture.js";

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

it.each([
	["./both.js", "import", "both.js"],
	["./both", "require", "both.js"],
	["#both", "import", "both.js"],
	["./both.ts", "import", "both.ts"],
	["./both", "import", "both.ts"],
	["#mapped", "import", "both.ts"],
	["./source.js", "import", "source.ts"],
] as const)("%s in an %s stands for %s, which the loader loads", async (specifier, kind, file) => {
	await using program = createProgram({
		"package.json": '{ "imports": { "#both": "./both.js", "#mapped": "./both.js" } }',
		"tsconfig.json": '{ "compilerOptions": { "paths": { "#mapped": ["./both.ts"] } } }',
		"app.ts": "",
		"both.js": "",
		"both.ts": "",
		"source.ts": "",
	});
	expect(createImportResolver()(specifier, program.path("app.ts"), kind)).toBe(program.path(file));
});

it("a node knows the functions of the JavaScript that the program loads, and not those of a source next to it", async () => {
	const job = 'import { distributed } from "skein"; export const job = distributed(() => 1);';
	await using program = createProgram({ "app.js": 'import "./job.js";', "job.js": job, "job.ts": job });
	const { functions } = knownFunctions([program.path("app.js")]);
	expect(functions.map(({ module }) => basename(module))).toEqual(["job.js"]);
});
