/** Tests the conditions with which threads skip the program's work in a module that they load as a whole. */
import { runInNewContext } from "node:vm";
import { transformSource } from "@skein/macros";
import { describe, expect, it } from "vitest";
import { parseModule } from "../src/source/parse-module.js";

/** Runs a CommonJS module, and returns its exports and the results of what it has spawned. */
function load(code: string, isThread: boolean, isForEffect = false): { exports: object; spawned: unknown[] } {
	const [exports, spawned] = [{}, [] as unknown[]];
	const skein = { spawnFn: (fn: () => unknown) => spawned.push(fn()), registerFunction() {}, registerErrorClass() {} };
	const made = transformSource({ code, file: "/p/a.cjs", packageName: "p", isForEffect })!.code;
	const mark = `globalThis[Symbol.for("skein.thread")] = ${isThread};`;
	runInNewContext(mark + made, { exports, require: () => skein, __filename: "" });
	return { exports, spawned };
}

describe("a declaration that spawns", () => {
	it.each([
		"@Injectable() export class A { run(n: number) { return spawnFn(() => n); } }",
		"export class A { static log = createLog(); run(n: number) { return spawnFn(() => n); } }",
		"export default class A extends mixin(B) { run(n: number) { return spawnFn(() => n); } }",
		"export namespace A { export const run = (n: number) => spawnFn(() => n); export const first = run(1); }",
		"const result = await spawnFn(() => 1); export enum A { First = Number(result) }",
	])("is still a declaration: %s", (declaration) => {
		const source = { code: `import { spawnFn } from "skein";\n${declaration}`, file: "/p/a.ts" };
		const { code } = transformSource({ ...source, packageName: "p" })!;
		expect(parseModule({ ...source, code }).program.body.at(-2)).toMatchObject({ declaration: { id: { name: "A" } } });
	});

	it("loses only its static parts that spawn in a thread", () => {
		const code = `const { spawnFn } = require("skein");
class A {
	static limit = Math.max(1, 2);
	static twice = A.limit * 2;
	static first = spawnFn(() => "field");
	static { exports.twice = A.twice; spawnFn(() => "block"); }
	run() { return spawnFn(() => "method"); }
}
new A().run();`;
		expect(load(code, false)).toEqual({ exports: { twice: 4 }, spawned: ["field", "block", "method"] });
		expect(load(code, true)).toEqual({ exports: { twice: 4 }, spawned: [] });
	});
});

it("a module whose first statement is the program's work still has its registrations", () => {
	const code = 'console.log("loaded");\nclass Missing extends Error {}\nexports.name = Missing.name;';
	expect(load(code, true, true).exports).toEqual({ name: "Missing" });
});
