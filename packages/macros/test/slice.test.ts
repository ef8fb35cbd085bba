import { runInNewContext } from "node:vm";
import { knownFunctions, transformSource } from "@skein/macros";
import { describe, expect, it } from "vitest";
import { createProgram } from "./program-fixture.js";

const HEAD = 'import { distributed, registered } from "skein";\n';

interface SliceRun {
	/** For each export its value, or its type if JSON cannot represent the value. */
	readonly exports: Record<string, unknown>;
	readonly registered: string[];
	readonly stdout: string;
	readonly code: string;
}

/** Makes a slice of JavaScript, imports it, and returns the result. */
async function slice(code: string, files: Record<string, string> = {}, after = ""): Promise<SliceRun> {
	await using program = createProgram(files);
	const made = transformSource({ code, file: program.path("app.js"), packageName: "my-app", slice: true })!.code;
	program.write({
		"app.js": made,
		"main.js": `
			const app = await import("./app.js");
			const shown = Object.entries(app).map(([name, value]) => [name, JSON.stringify(value) === undefined ? typeof value : value]);
			const registered = (globalThis.registered ?? []).map(({ id, errorClass }) => id ?? errorClass);
			${after}
			console.log(JSON.stringify({ exports: Object.fromEntries(shown), registered }));`,
	});
	const { stdout, stderr, printed } = await program.run("main.js");
	expect(stderr).toBe("");
	expect(made.split("\n")).toHaveLength(code.split("\n").length);
	return { ...(printed.at(-1) as Pick<SliceRun, "exports" | "registered">), stdout, code: made };
}

describe("the functions-only variant of a module", () => {
	it("runs no statement of the program", async () => {
		const { stdout, registered } = await slice(`${HEAD}import { writeFileSync as write } from "node:fs";
console.log("ran: call");
export const f = distributed((n) => n + 1);
for (const a of [1])
	console.log(
		"ran: loop",
	);
if (f) { console.log("ran: if"); }
try { console.log("ran: try"); } catch {}
label: console.log("ran: label");
{ console.log("ran: block"); }
const result = await (async () => console.log("ran: await"))();
let unused = console.log("ran: let"), other = console.log("ran: let");
export const server = console.log("ran: exported const");
export default console.log("ran: default");
throw new Error("ran: throw");`);
		expect(stdout).not.toContain("ran");
		expect(registered).toEqual(["my-app/f"]);
	});

	it("keeps what the functions need, and what that needs in turn", async () => {
		const { exports, registered } = await slice(
			`${HEAD}import { base, unneeded } from "./base.js";
const table = { limit: base * 2 }, unused = console.log("ran");
const { limit, ...rest } = table;
class Step { static size = limit; take() { return deep(); } }
function deep() { return Step.size + later; }
const later = 1;
export const f = distributed(() => new Step().take());
`,
			{ "base.js": "export const base = 20; export const unneeded = 1;" },
			"shown.push(['called', app.f()]);",
		);
		expect(exports.called).toBe(41);
		expect(registered).toEqual(["my-app/f"]);
	});

	it("keeps no statement that only shares a name with something inside a function", async () => {
		const { stdout, exports } = await slice(
			`${HEAD}const result = console.log("ran"), value = console.log("ran"), name = console.log("ran");
export const f = distributed((value) => { const result = { name: value.name }; return result.name; });`,
			{},
			"shown.push(['called', app.f({ name: 7 })]);",
		);
		expect(stdout).not.toContain("ran");
		expect(exports.called).toBe(7);
	});

	it("loads no module that only the program needs, and every module imported for its effect", async () => {
		const { stdout } = await slice(
			`${HEAD}import express, { Router } from "./express.js";
import * as everything from "./everything.js";
import "./effect.js";
export { reexported } from "./reexported.js";
export const f = distributed(() => 1);
express(Router, everything);`,
			{
				"express.js": 'console.log("loaded express"); export default 1; export const Router = 1;',
				"everything.js": 'console.log("loaded everything");',
				"effect.js": 'console.log("loaded effect");',
				"reexported.js": "export const reexported = 1;",
			},
		);
		expect(stdout).toContain("loaded effect");
		expect(stdout).not.toMatch(/loaded (?:express|everything)/);
	});

	it("keeps an import that gives place() a verb, when a function uses that", () => {
		const sliced = (body: string): string | undefined => {
			const code = `import { place, distributed } from "skein";
import { spawnProcess } from "skein/process";
export const f = distributed(() => ${body});
await spawnProcess("true"); place().spawnProcess("true");`;
			return transformSource({ code, file: "/app.js", packageName: "my-app", slice: true })?.code;
		};
		expect(sliced('place().spawnProcess("true")')).toContain('import "skein/process";');
		expect(sliced("place().inZone(1)")).not.toContain("skein/process");
	});

	it("keeps statements that configure an import which functions use, and no other call of one", async () => {
		const { exports, stdout } = await slice(
			`${HEAD}import dayjs, { plugin } from "./dayjs.js";
import axios from "./axios.js";
import { logger } from "./logger.js";
const options = { plugin };
dayjs.extend(options);
dayjs.settle();
await dayjs.register();
const done = dayjs.setUp();
axios.post("ran");
logger.configure();
export const f = distributed(() => [dayjs.called, typeof axios]);`,
			{
				"dayjs.js": `const dayjs = { called: [] }; export default dayjs; export const plugin = 1;
for (const name of ["extend", "settle", "register", "setUp"]) dayjs[name] = () => dayjs.called.push(name);`,
				"axios.js": "export default { post: console.log };",
				"logger.js": "export const logger = { configure: () => console.log('ran') };",
			},
			"shown.push(['called', app.f()]);",
		);
		expect(exports.called).toEqual([["extend"], "object"]);
		expect(stdout).not.toContain("ran");
	});

	it("keeps `module.exports = { … }` if a function reads an export that only this assigns", () => {
		const sliced = (read: string): string => {
			const code = `const { distributed } = require("skein");
const f = distributed(() => ${read});
module.exports = { rate: readRate() };
module.exports.limit = 5;`;
			return transformSource({ code, file: "/app.cjs", packageName: "my-app", slice: true })!.code;
		};
		expect(sliced("module.exports.rate")).toContain("readRate()");
		expect(sliced("module.exports.limit")).not.toContain("readRate()");
	});

	it("keeps the decorators of a class, also as compilers write them", async () => {
		const { exports } = await slice(
			`${HEAD}const __decorate = (decorators, target) => decorators.reduce((made, one) => one(made) ?? made, target);
const mark = (target) => { target.marks = (target.marks ?? 0) + 1; };
let Cart = class Cart {};
__decorate([mark], Cart.prototype, "add", null);
Cart = __decorate([mark], Cart);
export const f = distributed(() => [Cart.marks, new Cart().marks]);`,
			{},
			"shown.push(['called', app.f()]);",
		);
		expect(exports.called).toEqual([1, 1]);
	});

	it("keeps methods that the program adds to built-in classes, and no others", async () => {
		const { exports } = await slice(
			`${HEAD}class Own {}
Own.prototype.ran = function () {};
(BigInt.prototype).toJSON = function () { return this.toString(); };
export const f = distributed(() => [JSON.stringify(7n), typeof Own.prototype.ran]);`,
			{},
			"shown.push(['called', app.f()]);",
		);
		expect(exports.called).toEqual(['"7"', "undefined"]);
	});

	it("keeps error classes, decorated classes and tagged functions with what they need", async () => {
		const { registered } = await slice(`${HEAD}const CODE = 7;
export class MyError extends Error { code = CODE; }
const count = 1;
class Images { @distributed({ gpu: count }) static thumb() { return CODE; } }
/** @distributed */ function tagged() { return CODE; }
/** @distributed */
const constant = () => CODE;
class Unneeded { static x = console.log("ran"); }`);
		expect(registered.sort()).toEqual(["my-app/Images.thumb", "my-app/MyError", "my-app/constant", "my-app/tagged"]);
	});

	it("keeps the options of an actor below its class, and the declarations that they use", () => {
		const source = 'const MAY = ["name"];\nexport class Room { name() {} }\nactor(Room, { reentrant: MAY });';
		const code = `import { actor, spawnActor } from "skein";\n${source}\nconst room = spawnActor(Room);`;
		const made = transformSource({ code, file: "/p/app.js", packageName: "my-app", slice: true })!.code;
		expect(made).toContain(source);
		expect(made).not.toContain("spawnActor(Room)");
	});

	it("waits where an initializer that is needed waits", async () => {
		const { exports } = await slice(
			`${HEAD}const model = await Promise.resolve(3);\nexport const f = distributed(() => model);`,
			{},
			"shown.push(['called', app.f()]);",
		);
		expect(exports.called).toBe(3);
	});

	it("has every export the module had, so that modules which import it still link", async () => {
		const { exports, stdout } = await slice(
			`${HEAD}import os from "node:os";
export const f = distributed(() => LIMIT);
const LIMIT = 5;
export const server = console.log("ran"), port = os.cpus(), answer = 42, table = new Map([[1, 2]]);
export const logger = new Logger(), tagged = Logger.name.at(0), list = [...Logger.all];
class Logger { static all = []; constructor() { console.log("ran"); } }
export const alias = pure;
export function pure(n) { return n + answer; }
export function main() { return os; }
class Shape {}
let inner = console.log("ran");
export { inner as outer, LIMIT, os as system, Shape };
export default main;`,
			{},
			"shown.push(['pure', app.pure(1)]); try { app.main() } catch (error) { shown.push(['why', error.message]) }",
		);
		expect(exports).toMatchObject({
			f: "function",
			LIMIT: 5,
			answer: 42,
			table: {},
			logger: "undefined",
			tagged: "undefined",
			list: "undefined",
			server: "undefined",
			port: "undefined",
			outer: "undefined",
			system: "undefined",
			Shape: "function",
			pure: 43,
			alias: "function",
			main: "function",
			default: "function",
		});
		expect(stdout).not.toContain("ran");
		expect(exports.why).toMatch(/^"main" belongs to the program in app\.js, /);
	});

	it("keeps a default export of a distributed function", async () => {
		expect((await slice(`${HEAD}export default distributed(() => 1);`)).exports).toEqual({ default: "function" });
		expect((await slice(`${HEAD}const f = distributed(() => 1);\nexport default f;`)).exports).toEqual({
			default: "function",
		});
		expect((await slice(`${HEAD}/** @distributed */\nexport default function () {}`)).exports).toEqual({
			default: "function",
		});
		expect((await slice(`${HEAD}export default console.log("ran");`)).exports).toEqual({ default: "undefined" });
		expect((await slice(`${HEAD}export default { a: [1, "two"] };`)).exports).toEqual({ default: { a: [1, "two"] } });
	});

	it("drops some of several constants of one statement", async () => {
		const run = (list: string): Promise<SliceRun> =>
			slice(`${HEAD}const ${list};\nexport const f = distributed(() => [a, b]);`);
		const ran = 'console.log("ran")';
		for (const list of [
			`a = 1, x = ${ran}, b = 2`,
			`x = ${ran}, a = 1, b = 2`,
			`a = 1, b = 2, x = ${ran}`,
			`x = ${ran}, y = ${ran}, a = 1, z = ${ran},\n b = 2`,
			`[a, { b }] = [1, { b: 2 }], x = ${ran}`,
		]) {
			expect((await run(list)).stdout).not.toContain("ran");
		}
	});

	it.each([
		["", 'static main = actorOf(Yard, "main");', true],
		["", 'static { actorOf(this, "main"); }', true],
		["@expose", "", true],
		["", 'static size = 1; static main() { return actorOf(Yard, "main"); }', false],
	])(
		"keeps @actor with its own module only if the class is used during its definition: %s%s",
		(other, body, isKept) => {
			const code = `import { actor, actorOf } from "skein";
${other} @actor({ id: "my-app/Yard", module: import.meta.url }) class Yard { ${body} }`;
			const made = transformSource({ file: "/app.js", packageName: "my-app", code, slice: true })!.code;
			expect(made.includes("@actor")).toBe(isKept);
		},
	);

	it.each([
		'var Room = class {};\ndefine(Room, "size", 2);',
		'var _Room = class {};\ndefine(_Room, "size", 2);\nvar Room = _Room;',
		"var _Room;\nlet Room = _Room = class {};\n_Room.size = 2;",
	])("has the static fields that a compiler writes after the class of an actor: %j", (declaration) => {
		const code = `import { actor, spawnActor } from "skein";
${declaration}
console.log("the program");
actor(Room, { id: "my-app/Room", module: import.meta.url });
await spawnActor(Room, "the program");`;
		const made = transformSource({ file: "/app.js", packageName: "my-app", code, slice: true })!.code;
		expect(made).toContain(declaration);
		expect(made).not.toContain("the program");
	});

	it("has what registers itself, whether the module was built or not, and a node finds it there", async () => {
		const code = `import { actor, distributed } from "skein";
export const f = distributed({ id: "my-app/f", module: import.meta.url }, () => 1);
export const g = distributed(() => 2);
export class Room {}
actor(Room, { id: "my-app/Room", module: import.meta.url, idleTimeout: 0 });
export const Hall = actor(class {}, { id: "my-app/Hall", module: import.meta.url });
@actor({ id: "my-app/Yard", module: import.meta.url }) export class Yard {}
console.log("the program");`;
		const input = { file: "/app.js", packageName: "my-app" };
		const built = transformSource({ ...input, code })!.code;
		for (const one of [code, built]) {
			const made = transformSource({ ...input, code: one, slice: true })!.code;
			expect(made.match(/"my-app\/\w+"/g)).toEqual(
				expect.arrayContaining(['"my-app/f"', '"my-app/g"', '"my-app/Room"', '"my-app/Hall"', '"my-app/Yard"']),
			);
			expect(made).not.toContain("@actor");
			expect(made).not.toContain("the program");
			await using program = createProgram({ "app.js": one });
			const { functions } = knownFunctions([program.path("app.js")]);
			expect(functions.map(({ id }) => id).sort()).toEqual([
				"my-app/Hall",
				"my-app/Room",
				"my-app/Yard",
				"my-app/f",
				"my-app/g",
			]);
		}
	});

	it("of a module that was transformed before is the same", async () => {
		const code = `${HEAD}console.log("ran");
const CODE = 7;
export const f = distributed(() => CODE);
/** @distributed */ function tagged() {}
class A { @distributed() static b() {} }
class MyError extends Error {}`;
		const before = transformSource({ code, file: "/p/app.js", packageName: "my-app" })!.code;
		const { stdout, registered } = await slice(before);
		expect(stdout).not.toContain("ran");
		expect(registered.sort()).toEqual(["my-app/A.b", "my-app/MyError", "my-app/f", "my-app/tagged"]);
	});

	it("of TypeScript stands in once for a function with overloads, and keeps what merges with what it keeps", () => {
		const { code } = transformSource({
			code: `${HEAD}import os from "node:os";
export function main(a: string): void;
export function main(a: number): void;
export function main(a: any): void { os.cpus(); }
export class A { static f = distributed(() => 1); }
export namespace A { export const b = 1; }
@log export class Unneeded {}`,
			file: "/p/app.ts",
			packageName: "p",
			slice: true,
		})!;
		expect(code.match(/main\(/g)).toHaveLength(1);
		expect(code).toContain("export function main() { throw new Error(");
		expect(code).toContain("namespace A");
		expect(code.split("\n").at(-1)).toBe("export let Unneeded;");
	});

	it("of TypeScript keeps types, and drops what only types need", () => {
		const { code } = transformSource({
			code: `${HEAD}import { Model, type Other } from "./model.ts";
interface Input { model: Model }
type Server = typeof server;
const server = start();
enum Color { Red }
enum Unneeded { A }
declare const GLOBAL: number;
export function f(a: string): void;
export function f(a: number): void;
/** @distributed */
export function f(a: any): void { Color.Red; }
export const g = distributed((input: Input, s?: Server): Other => null!);`,
			file: "/p/app.ts",
			packageName: "p",
			slice: true,
		})!;
		expect(code).toContain("interface Input");
		expect(code).toContain("type Server");
		expect(code).toContain("declare const GLOBAL");
		expect(code).toContain("enum Color");
		expect(code.match(/export function f/g)).toHaveLength(3);
		expect(code).not.toContain("start()");
		expect(code).not.toContain("enum Unneeded");
		expect(code).not.toContain("./model.ts");
	});
});

it("the slice of a module without semicolons does not join the statements around a dropped one", () => {
	const { code } = transformSource({
		code: `const { distributed } = require("skein")
const unit = "n"
console.log("ran")
;(BigInt.prototype).toJSON = function () { return this + unit }
exports.f = distributed(() => JSON.stringify(1n))`,
		file: "/p/app.cjs",
		packageName: "p",
		slice: true,
	})!;
	const skein = { distributed: (fn: unknown) => fn, registerFunction: (fn: unknown) => fn };
	expect(runInNewContext(`${code}\nexports.f()`, { exports: {}, require: () => skein, __filename: "" })).toBe('"1n"');
});

it("the slice of CommonJS has what an export with a unary operator needs", () => {
	const { code } = transformSource({
		code: `const { distributed } = require("skein");
exports.f = exports.quiet = exports.verbose = void 0;
const LIMIT = Math.max(1, 2);
exports.verbose = process.argv.includes("-v");
exports.quiet = !exports.verbose;
exports.floor = -LIMIT;
exports.hasFlags = !!process.argv.slice(0).length;
exports.f = distributed(() => [exports.quiet, exports.floor]);`,
		file: "/p/app.cjs",
		packageName: "p",
		slice: true,
	})!;
	const skein = { distributed: (fn: unknown) => fn, registerFunction: (fn: unknown) => fn };
	const exported: { f?: () => unknown; hasFlags?: boolean } = {};
	new Function("exports", "require", "process", "__filename", code)(exported, () => skein, { argv: ["-v"] });
	expect([exported.f?.(), exported.hasFlags]).toEqual([[false, -2], true]);
});
