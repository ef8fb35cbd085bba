// Runs programs that send instances of their classes, and errors of real libraries, in each way that threads load modules.
import { symlinkSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it, vi } from "vitest";
import { repository } from "../../house/planted-tree.js";
import { runCommand } from "../../support/run-command.js";
import { REGISTER, startNode } from "../../support/start-node.js";
import { COMPILER_OPTIONS, type UserProject, userProject } from "../../support/user-project.js";

vi.setConfig({ testTimeout: 180_000 });

function project(files: Readonly<Record<string, string>>): UserProject {
	const made = userProject(files);
	for (const name of ["zod", "decimal.js", "esbuild"]) {
		symlinkSync(join(repository, "node_modules", name), join(made.folder, "node_modules", name));
	}
	return made;
}

/** The functions know the classes only as types, and only the entry and a module of its own register them. */
const SHOP = {
	"tsconfig.json": JSON.stringify({ compilerOptions: COMPILER_OPTIONS }),
	"src/money.ts": `export class Money {
	static zero(): Money { return new Money(0); }
	cents: number;
	constructor(cents: number) { this.cents = cents; }
	plus(other: Money): Money { return new Money(this.cents + other.cents); }
}
export class Euro extends Money {}`,
	"src/token.ts": `import { sendable } from "skein";
export class Token {
	readonly #text: string;
	constructor(text: string) { this.#text = text; }
	text(): string { return this.#text; }
}
sendable(Token, { id: "shop/Token", write: (token) => token.text(), read: (text) => new Token(text) });`,
	"src/jobs.ts": `import type { Decimal } from "decimal.js";
import { distributed } from "skein";
import type { Money } from "./money.js";
import type { Token } from "./token.js";
export interface Tree { price: Money; parent?: Tree; children: Tree[] }
export const add = distributed((a: Money, b: Money): Money => a.plus(b));
export const third = distributed((n: Decimal, token: Token): [Decimal, string] => [n.div(3).toDP(2), token.text()]);
export const root = distributed((tree: Tree): Tree => tree.parent!);
export const each = distributed(async function* (prices: AsyncIterable<Money>) { for await (const one of prices) yield one.plus(one); });`,
	"src/app.ts": `import { Decimal } from "decimal.js";
import { sendable, spawnFn, spawnStream } from "skein";
import { add, each, root, third, type Tree } from "./jobs.js";
import { Euro, Money } from "./money.js";
import { Token } from "./token.js";
sendable(Money);
sendable(Euro);
sendable(Decimal);
console.log("start");
console.log((await spawnFn(add, new Money(1), new Euro(2))).plus(Money.zero()).cents);
const [part, text] = await spawnFn(third, new Decimal(1), new Token("t"));
console.log(part.times(2).toString(), text);
const child: Tree = { price: new Euro(1), children: [] };
child.parent = { price: new Money(5), children: [child] };
const tree = await spawnFn(root, child);
console.log(tree.children[0]!.parent === tree, tree.children[0]!.price instanceof Euro);
for await (const one of spawnStream(each, (async function* () { yield new Money(4); })())) console.log(one instanceof Money, one.cents);
try { await spawnFn(add, { cents: 1 } as Money, new Money(1)); } catch (error) { console.log((error as Error).message); }`,
};
const PRINTED = "start\n3\n0.66 t\ntrue true\ntrue 8\n";
const UNTYPED = { stdout: expect.stringMatching(`^${PRINTED}.*plus is not a function\n$`), stderr: "", code: 0 };

describe("instances of sendable classes arrive", () => {
	it("in the example of docs/VALUES.md", async () => {
		const ran = await runCommand(process.execPath, ["--import", REGISTER, "examples/hello/prices.ts"], {
			cwd: repository,
		});
		expect(ran).toMatchObject({ stdout: "Money { cents: 750 }\n", stderr: "" });
	});

	it("on another node, which runs none of the program", async () => {
		using shop = project(SHOP);
		const entry = join(shop.folder, "src/app.ts");
		await using node = await startNode("shop", `unix://${join(shop.folder, "node")}`, "--entry", entry);
		const env = { SKEIN_POOL_THREADS: "0", SKEIN_DISCOVERY_STATIC: node.address };
		const ran = await runCommand(process.execPath, ["--import", REGISTER, entry], { cwd: shop.folder, env });
		expect(ran).toMatchObject(UNTYPED);
	});

	it("in a built program, whose contracts name the classes", async () => {
		using shop = project(SHOP);
		expect(await shop.skein("build")).toMatchObject({ stderr: "", code: 0 });
		expect(await shop.node("dist/app.js")).toMatchObject({
			stdout: `${PRINTED}my-app/add: argument 1: expected Money, got object\n`,
			stderr: "",
		});
	});

	it("in a minified bundle", async () => {
		using shop = project({
			...SHOP,
			"bundle.js": `import { build } from "esbuild";
import { skein } from "skein/esbuild";
await build({ entryPoints: ["src/app.ts"], bundle: true, minify: true, platform: "node", format: "esm", outdir: "out", plugins: [skein()] });`,
		});
		expect(await shop.node("bundle.js")).toMatchObject({ stderr: "", code: 0 });
		expect(await shop.node("out/app.js")).toMatchObject(UNTYPED);
	});

	it("in CommonJS without the macro", async () => {
		using shop = project({
			"jobs.cjs": `const { distributed } = require("skein");
exports.twice = distributed((point) => point.twice());`,
			"app.cjs": `const { sendable, spawnFn } = require("skein");
const { twice } = require("./jobs.cjs");
class Point { x = 2; twice() { return Object.assign(new Point(), { x: this.x * 2 }); } }
for (const one of [Point]) sendable(one);
spawnFn(twice, new Point()).then((point) => console.log(point));`,
		});
		expect(await shop.node("app.cjs")).toMatchObject({ stdout: "Point { x: 4 }\n", stderr: "" });
	});

	it("from a module that is imported after the function's first call", async () => {
		using shop = project({
			"late.js": `import { sendable } from "skein";
export class Late { twice() { return 2; } }
sendable(Late);`,
			"app.js": `import { distributed, spawnFn } from "skein";
export const twice = distributed((value) => value?.twice());
await spawnFn(twice);
const { Late } = await import("./late.js");
console.log(await spawnFn(twice, new Late()));`,
		});
		expect(await shop.skein("run", "app.js")).toMatchObject({ stdout: "2\n", stderr: "" });
	});

	it("from saved states and journals, in the next run of the program", async () => {
		using shop = project({
			"app.js": `import { actorOf, actorState, distributed, sendable } from "skein";
import { durable, step } from "skein/durable";
class Money { constructor(cents) { this.cents = cents; } text() { return this.cents + " cents"; } }
sendable(Money);
/** @actor */
export class Wallet {
	state = actorState({ money: new Money(0), words: {} });
	async add() {
		await this.state.update((value) => {
			value.money = new Money(value.money.cents + 1);
			value.words = { constructor: value };
		});
	}
	read() { const { value } = this.state; return [value.money.text(), value.words.constructor === value]; }
}
let attempts = 0;
export const pay = distributed({ idempotent: true }, async (due) => {
	const paid = await step("pay", () => ({ constructor: new Money(due.cents * 2 + attempts) }));
	if (++attempts === 1) throw new Error("the second attempt replays the step");
	return paid.constructor;
});
const wallet = actorOf(Wallet, "a");
console.log(...(await wallet.read()));
await wallet.add();
const run = await durable({ key: "k", retries: 1 }).spawnFn(pay, new Money(2));
console.log((await run.result()).text());`,
		});
		expect(await shop.skein("run", "app.js")).toMatchObject({ stdout: "0 cents false\n4 cents\n", stderr: "" });
		expect(await shop.skein("run", "app.js")).toMatchObject({ stdout: "1 cents true\n4 cents\n", stderr: "" });
	});
});

it("runs wait for other code if this code lacks a class in their journal or arguments", async () => {
	const program = (id: string) => `import { setTimeout } from "node:timers/promises";
import { distributed, sendable } from "skein";
import { durable, step, waitFor } from "skein/durable";
class Money {}
sendable(Money, { id: "${id}" });
export const charge = distributed({ id: "charge", idempotent: true }, async () => { await step("pay", () => new Money()); await waitFor("go"); });
export const refund = distributed({ id: "refund", idempotent: true }, async (money) => { await waitFor("go"); });
let warnings = 0;
process.on("warning", ({ message }) => { if (message.includes("class Money")) warnings++; });
for (const [index, fn] of [charge, refund].entries()) {
	const run = await durable({ key: "k" + index, retries: 0 }).spawnFn(fn, ...(fn === refund ? [new Money()] : []));
	if ("${id}" === "Cash") {
		await run.signal("go");
		while (warnings === index && (await run.status()) !== "failed") await setTimeout(20);
	}
	while (!["sleeping", "failed"].includes(await run.status())) await setTimeout(20);
	console.log(await run.status());
}
process.exit(0);`;
	using shop = project({ "first.js": program("Money"), "renamed.js": program("Cash") });
	expect(await shop.skein("run", "first.js")).toMatchObject({ stdout: "sleeping\nsleeping\n", stderr: "" });
	expect(await shop.skein("run", "renamed.js")).toMatchObject({
		stdout: "sleeping\nsleeping\n",
		stderr: expect.stringMatching(
			/charge is paused: the workflow's code cannot read.*refund is paused: the workflow's code cannot read/s,
		),
	});
});

it("errors of zod 3 and 4 are instances of their ZodError, with their issues", async () => {
	using shop = project({
		"app.js": `import { distributed, spawnFn } from "skein";
import * as z3 from "zod/v3";
import * as z4 from "zod/v4";
export const parse = distributed((version) => (version === 3 ? z3 : z4).object({ mail: (version === 3 ? z3 : z4).string() }).parse({}));
export const check = distributed(() => z4.string().safeParse(1));
for (const [version, z] of [[3, z3], [4, z4]]) {
	const error = await spawnFn(parse, version).catch((thrown) => thrown);
	console.log(error instanceof z.ZodError, error instanceof Error, error.issues[0].path);
}
const { error } = await spawnFn(check);
console.log(error instanceof z4.ZodError, z4.flattenError(error).formErrors.length, Object.keys(error));`,
	});
	expect(await shop.node("app.js")).toMatchObject({
		stdout: "true true [ 'mail' ]\ntrue true [ 'mail' ]\ntrue 1 [ 'name' ]\n",
		stderr: "",
	});
});
