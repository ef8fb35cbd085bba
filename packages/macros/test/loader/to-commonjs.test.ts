import { describe, expect, it } from "vitest";
import { createProgram, withMacro } from "../program-fixture.js";

/** Runs a program whose files are CommonJS and TypeScript, and returns what it prints. */
async function outputOf(files: Record<string, string>): Promise<string> {
	await using program = createProgram({ "package.json": '{ "name": "my-app" }', ...files });
	const { stdout, stderr } = await program.run("app.cts", withMacro());
	expect(stderr).toBe("");
	return stdout.trim();
}

describe("import and export in CommonJS TypeScript", () => {
	it("reach packages of both kinds, by default, by name and as a whole", async () => {
		const app = `import fs, { readFileSync as read } from "node:fs"; import * as path from "node:path"; import made from "made";
const o = { read };
console.log(fs.readFileSync === o.read, typeof path.join, typeof path.default, made(1), new made(2).n, typeof __dirname);`;
		const made = "module.exports = function (n) { if (new.target) this.n = n; else return this === undefined && n; };";
		expect(await outputOf({ "app.cts": app, "node_modules/made/index.js": `"use strict"; ${made}` })).toBe(
			"true function object 1 2 string",
		);
	});

	it("see values change, also in an import cycle", async () => {
		const files = {
			"app.cts": 'import { n, add, late } from "./a.cjs"; add(); console.log(n, late());',
			"a.cts":
				'import { b } from "./b.cjs"; export let n = 1; export function add() { n += 1; } export const late = () => b();',
			"b.cts": 'import { n as now } from "./a.cjs"; export const b = () => now;',
		};
		expect(await outputOf(files)).toBe("2 2");
	});

	it("pass on what other modules export, to modules as well", async () => {
		const files = {
			"app.cts": 'import("./user.mjs");',
			"user.mts":
				'import value, { a, renamed, all, Named } from "./a.cjs"; console.log(value, a, renamed, all.a, new Named().constructor.name);',
			"a.cts":
				'export * from "./b.cjs"; export * as all from "./b.cjs"; export { a as renamed } from "./b.cjs"; export class Named {} export default 3;',
			"b.cts": "export const a: number = 1; export default 2;",
		};
		expect(await outputOf(files)).toBe("3 1 1 1 Named");
	});

	it("keep the user's lines", async () => {
		const app =
			'import path from "node:path";\ninterface A { a: 1 }\nexport const a = path.sep;\nconsole.log(new Error().stack);';
		expect(await outputOf({ "app.cts": app })).toMatch(/app\.cts:4:13/);
	});
});
