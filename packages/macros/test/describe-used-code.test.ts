import { mkdirSync, mkdtempSync, renameSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { readSource, recordSources } from "../src/loaded-sources.js";
import { describeUsedCode, rememberFiles } from "../src/reach/describe-used-code.js";
import { CodeReader } from "../src/reach/used-code.js";

const directory = mkdtempSync(join(tmpdir(), "skein-used-code-"));
afterAll(() => rmSync(directory, { recursive: true }));

const since = (time: number) => ({ time, isSwapped: false });

/** Whether the description of a closure that calls `f` depends on the number in place of `@`. */
function notices(head: string, others: Record<string, string> = {}): boolean {
	const main = `import { fromItems } from "skein/data"; ${head}\nawait fromItems([@]).map(() => f()).count();`;
	const [first, second] = ["1", "2"].map((version) => {
		for (const [name, text] of Object.entries({ ...others, "main.ts": main }))
			writeFileSync(join(directory, name), text.replaceAll("@", version));
		const file = join(directory, "main.ts");
		const { functions } = new CodeReader(new Set()).read(file)!.scanned;
		return describeUsedCode(file, functions.find(({ kind }) => kind === "closure")!.id);
	});
	return first !== second;
}

const DECLARES = 'import { distributed } from "skein"; const g = distributed(() => @);';

it.each<[string, Record<string, string>?]>([
	['import c from "./c.json" with { type: "json" }; const f = () => c;', { "c.json": "@" }],
	['const f = () => import("./a.js");', { "a.ts": 'export * from "./b.js";', "b.ts": "export const b = @;" }],
	["const f = () => import(`./a.js`);", { "a.ts": "export const a = @;" }],
	['import f from "./d.cjs";', { "d.cts": 'import b = require("./b.cjs"); export = b;', "b.cjs": "exports.b = @;" }],
	['import f from "./a.cjs";', { "a.cjs": 'module.exports = require("./b.cjs");', "b.cjs": "exports.b = @;" }],
	['const f = () => createRequire(import.meta.url)("./c.json");', { "c.json": "@" }],
	['const load = createRequire(import.meta.url); const f = () => load("./c.json");', { "c.json": "@" }],
	['import "./a.js";', { "a.ts": "globalThis.f = () => @;" }],
	['import { f } from "./a.js";', { "a.ts": "class T {} T.rate = @; export const f = () => T.rate;" }],
	['import Decimal from "decimal.js"; Decimal.set({ precision: @ }); const f = () => new Decimal(1);'],
	["const rules = []; function add(rule) { rules.push(rule); } add(@); const f = () => rules;"],
	["const rules = []; const add = (rule) => rules.push(rule); export const first = add(@); const f = () => rules;"],
	["const kinds = new Map(); class Circle { static { kinds.set(Circle, @); } } const f = () => kinds;"],
	[`${DECLARES} const rules = new Map(); rules.set("g", g); const f = () => rules;`],
	[`${DECLARES} const rules = []; function add(rule) { rules.push(rule); } add(g); const f = () => rules;`],
	['import { f } from "./both.js";', { "both.js": "export const f = () => @;", "both.ts": "export const f = 0;" }],
	[
		'import { f } from "./large.js";',
		{ "large.js": 'export * from "./b.js";'.padEnd(600_000), "b.ts": "export const f = () => @;" },
	],
])("notices a change of what the function uses in %s", (head, others) => {
	expect(notices(head, others)).toBe(true);
});

it("ignores comments, types and the rest of the program", () => {
	const others = { "a.ts": "export const f = (): @ => 0; // @", "b.ts": "export const b = @;" };
	expect(notices('import { f } from "./a.js"; import { b } from "./b.js"; console.log(b, @);', others)).toBe(false);
});

it("ignores the other functions and datasets that use the same code", () => {
	const head = 'import { distributed } from "skein"; const f = () => 0; const g = distributed(() => f() + @);';
	expect(notices(`${head} await fromItems([@]).map(g).count(); const rows = fromItems([@]).map(() => f());`)).toBe(
		false,
	);
});

it("trusts no module whose directory was swapped", () => {
	const [app, staged] = ["app", "staged"].map((name) => {
		mkdirSync(join(directory, name));
		writeFileSync(join(directory, name, "a.js"), "");
		return join(directory, name);
	}) as [string, string];
	rememberFiles([`${app}/a.js`]);
	const before = describeUsedCode(`${app}/a.js`, "", since(1e15));
	renameSync(app, `${app}.old`);
	renameSync(staged, app);
	expect(describeUsedCode(`${app}/a.js`, "", since(1e15))).not.toBe(before);
});

it("judges a loaded file by its text, whatever its times are", () => {
	const file = join(directory, "loaded.js");
	const isTrusted = (text: string, time: number): boolean => {
		writeFileSync(file, text);
		return describeUsedCode(file, "", since(time)) === describeUsedCode(file, "");
	};
	recordSources();
	writeFileSync(file, "1");
	readSource(file);
	expect([isTrusted("1", 0), isTrusted("2", 1e15)]).toEqual([true, false]);
	readSource(file);
	expect([isTrusted("1", 1e15), isTrusted("2", 1e15)]).toEqual([false, false]);
});

it("describes a bundle by its text, and trusts no file that changed after the process started", () => {
	const bundle = join(directory, "bundle.js");
	writeFileSync(bundle, "rate = 2;".padEnd(600_000));
	utimesSync(bundle, 5, 5);
	const [earlier, later] = [6_000, 1e15].map((startedAt) => describeUsedCode(bundle, "", since(startedAt))?.trim());
	expect([later, earlier === later]).toEqual(["rate = 2;", false]);
});
