// `spawnMap` in whole programs: the examples of its guide, programs that were built, and how a program ends.
import { readFileSync } from "node:fs";
import { describe, expect, it, vi } from "vitest";
import { COMPILER_OPTIONS, userProject } from "../../support/user-project.js";

// Each of these tests starts a compiler or a program with threads.
vi.setConfig({ testTimeout: 240_000 });

const page = readFileSync(new URL("../../../docs/MAP.md", import.meta.url), "utf8");
const examples = [...page.matchAll(/```ts\n(\/\/ (\S+)\n.*?)```/gs)].map(([, code, name]) => ({
	name: name!,
	code: code!,
}));
/** What the comments after `console.log` say. */
const outputOf = (code: string): string =>
	[...code.matchAll(/console\.log\(.*; \/\/ (.*\n)/g)].map(([, line]) => line).join("");

async function run(code: string) {
	using project = userProject({ "app.ts": code });
	return await project.node("--import", "skein/register", "app.ts");
}

describe("the guide", () => {
	it("has only examples that are run", () => {
		expect(examples).toHaveLength(page.split("```ts").length - 1);
	});

	it.each(examples)("runs $name", async ({ code }) => {
		expect(await run(code)).toMatchObject({ code: 0, stderr: "", stdout: outputOf(code) });
	});
});

const CONTRACTS = `import { distributed, type MapHandle, spawnMap } from "skein";
import { share } from "skein/objects";

export const half = distributed((n: number): number => (n === 700 ? ("none" as never) : n / 2));
export const seven = distributed((): number => 7);
const range = (length: number): number[] => Array.from({ length }, (_, n) => n);

async function printFailures(map: MapHandle<number, number>): Promise<void> {
	for await (const { index, error } of map.outcomes()) if (error) console.log(index, (error as { code: string }).code);
}

async function main(): Promise<void> {
	let reads = 0;
	const table = range(5_000);
	const wrong = { get n(): number { reads += 1; return "text" as never; } };
	const items = range(1_000).with(0, null as never).with(300, "text" as never);
	await printFailures(spawnMap(half, items, { chunk: 100 }));
	await printFailures(spawnMap((n) => table[n]!, items, { chunk: 100 }));
	await printFailures(spawnMap((n) => wrong.n + n, [1, 2], { chunk: 100 }));
	console.log(reads, await spawnMap(seven, ["a", "b"], { chunk: 2 }), await spawnMap(() => table.length, [1, 2], { chunk: 2 }));
	const halves: number[] = await spawnMap(half, [await share(4), 6]);
	console.log(halves);
}
await main();

export function typesOnly(): void {
	// @ts-expect-error
	spawnMap(half, ["text"]);
	// @ts-expect-error
	spawnMap((text: string) => text, "text");
	// @ts-expect-error
	spawnMap(half, Promise.resolve([1]));
}
`;

it("checks the types of items, results and captured variables in a program that was built", async () => {
	using project = userProject({
		"tsconfig.json": JSON.stringify({ compilerOptions: COMPILER_OPTIONS, include: ["src"] }),
		"src/app.ts": CONTRACTS,
		...Object.fromEntries(examples.map(({ name, code }) => [`src/${name}`, code])),
	});
	const built = await project.skein("build");
	expect(built, built.stdout + built.stderr).toMatchObject({ code: 0, stderr: "" });
	const violations = [0, 300, 700, 0, 300, 0, 1].map((index) => `${index} SKEIN_CONTRACT_VIOLATION\n`).join("");
	const stdout = `${violations}1 [ 7, 7 ] [ 5000, 5000 ]\n[ 2, 3 ]\n`;
	expect(await project.node("dist/app.js")).toMatchObject({ code: 0, stderr: "", stdout });
});

it("finishes maps that nobody awaits, and prints what went wrong in them", async () => {
	const { code, stdout, stderr } = await run(`import { distributed, spawnMap } from "skein";
const last = distributed((n: number) => { if (n === 4_999) console.log("finished"); });
const fail = distributed((n: number) => { if (n === 3) throw new Error("bad"); });
function* endless() { for (;;) yield 0; }
spawnMap(last, Array.from({ length: 5_000 }, (_, n) => n));
spawnMap(fail, [0, 1, 2, 3]);
spawnMap(last, endless());`);
	expect({ code, stdout }).toEqual({ code: 0, stdout: "finished\n" });
	expect(stderr).toContain("Error: bad\n    from item 3 of spawnMap(my-app/fail), a call that nobody awaits");
	expect(stderr).toContain("spawnMap(my-app/last) stopped after 1024 items, because nobody awaits it");
});

it("loses only the item that ends its thread, if the function is idempotent", async () => {
	const { stdout } = await run(`import { distributed, spawnMap } from "skein";
const crash = distributed({ idempotent: true, retries: 1 }, (n: number) => (n === 150 ? process.exit(1) : n));
for await (const { index, status, value } of spawnMap(crash, Array.from({ length: 500 }, (_, n) => n), { chunk: 100 }).outcomes())
	if (value !== index) console.log(index, status);`);
	expect(stdout).toBe("150 lost\n");
});

it("loses only the item that ends its thread, even while other items are waiting", async () => {
	const { stdout } = await run(`import { setTimeout as sleep } from "node:timers/promises";
import { createRuntime, distributed } from "skein";
const crash = distributed({ idempotent: true, retries: 1, tasks: 8 }, async (n: number) => {
	if (n === 3) process.exit(1);
	return await sleep(50, n);
});
await using runtime = await createRuntime({ pool: { threads: 1 } });
for await (const { index, status, value } of runtime.spawnMap(crash, [0, 1, 2, 3, 4, 5]).outcomes())
	if (value !== index) console.log(index, status);`);
	expect(stdout).toBe("3 lost\n");
});

it("holds a bounded number of items and results of a long input", async () => {
	using project = userProject({
		"app.ts": `import { distributed, spawnMap } from "skein";
const label = distributed(({ n }: { n: number }) => ({ text: "item " + n }));
function* items() { for (let n = 0; n < 600_000; n += 1) yield { n }; }
let read = 0;
const heap: number[] = [];
for await (const _ of spawnMap(label, items())) if (++read % 300_000 === 1) { gc(); heap.push(process.memoryUsage().heapUsed); }
console.log(heap[1] - heap[0]);`,
	});
	const { stdout } = await project.node("--expose-gc", "--import", "skein/register", "app.ts");
	// 300,000 items and results take 30 MB.
	expect(Number.parseInt(stdout, 10)).toBeLessThan(10_000_000);
});

it("warns when items change a captured variable, and not when they read it", async () => {
	const { stdout, stderr } = await run(`import { spawnMap } from "skein";
const add = (totals: { sum: number }, n: number) => (totals.sum += n);
async function read(prices: Map<string, number>) { return await spawnMap((name) => prices.get(name), ["a", "b"]); }
async function change(totals: { sum: number }) { return await spawnMap((n) => add(totals, n), [1, 2, 3, 4]); }
console.log(await read(new Map([["a", 1], ["b", 2]])));
await change({ sum: 0 });`);
	expect(stdout).toBe("[ 1, 2 ]\n");
	expect(stderr).toMatch(/spawnMap\(\S*change\S*\) has changed a variable that it captured/);
	expect(stderr).not.toMatch(/spawnMap\(\S*read/);
});

it("warns if only the last item changes a captured variable, whatever its size, and the program exits at once", async () => {
	const { stderr } = await run(`import { spawnMap } from "skein";
type Totals = { sum: number; more?: unknown };
const add = (totals: Totals, n: number) => (totals.sum += n);
const [items, singly] = [[0, 0, 0, 0, 0, 1], { chunk: 1, concurrency: 1 }];
async function small(totals: Totals) { await spawnMap((n) => add(totals, n), items, singly); }
async function large(totals: Totals) { await spawnMap((n) => add(totals, n), items, singly); }
async function shared(totals: Totals) { await spawnMap((n) => add(totals, n), [1, 1], { chunk: 2 }); }
async function read(totals: Totals) { await spawnMap((n) => totals.sum + n, items); }
async function count(words: Int32Array) { await spawnMap((n) => Atomics.add(words, 0, n), [1, 1], { chunk: 2 }); }
await small({ sum: 0 });
await shared({ sum: 0, more: new SharedArrayBuffer(4) });
await count(new Int32Array(new SharedArrayBuffer(4)));
await read({ sum: 0, more: [new Uint8Array(3e6), new RangeError("no"), new Date()] });
await large({ sum: 0, more: new Uint8Array(3e6) });
process.exit();`);
	const warned = stderr.match(/(small|large|shared|read|count)(?=\S*\) has changed a variable)/g);
	expect(new Set(warned), stderr).toEqual(new Set(["small", "large", "shared"]));
});

it("warns of a changed variable although the program ends before the thread's next tick", async () => {
	const { stderr } = await run(`import { spawnMap } from "skein";
function add(totals: { sum: number }, n: number) {
	if (n === 2) process.nextTick(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10_000));
	return (totals.sum += n);
}
async function change(totals: { sum: number }) { return await spawnMap((n) => add(totals, n), [1, 2], { chunk: 2 }); }
await change({ sum: 0 });
process.exit();`);
	expect(stderr).toContain("has changed a variable that it captured");
});

it("loses nothing that its input emits while the runtime starts", async () => {
	const { stdout } = await run(`import { createInterface } from "node:readline";
import { Readable } from "node:stream";
import { distributed, spawnMap } from "skein";
const double = distributed((n: number) => 2 * n);
async function* numbers(lines: AsyncIterable<string>) { for await (const line of lines) yield Number(line); }
async function main() {
	const lines = createInterface({ input: Readable.from(["1\\n2\\n3\\n"]) });
	console.log(await spawnMap(double, numbers(lines)));
}
await main();`);
	expect(stdout).toBe("[ 2, 4, 6 ]\n");
});
