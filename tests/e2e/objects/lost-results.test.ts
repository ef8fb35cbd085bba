// Tests kept results whose nodes, which are processes, are killed. tests/simulation/kept-values.test.ts tries more orders.
import { mkdtempSync, readdirSync, readFileSync, readlinkSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PassThrough } from "node:stream";
import * as fc from "fast-check";
import { createRuntime, type Runtime, stopActor, tell } from "skein";
import type { Shared } from "skein/objects";
import { afterAll, beforeAll, expect, it } from "vitest";
import { fixture, type NodeProcess, startNode } from "../../support/start-node.js";
import { addArrays, collectGarbage, keepAndRead, LastNumbers } from "../fixtures/chain.js";

const directory = mkdtempSync(join(tmpdir(), "skein-lost-"));
const nodes = new Map<string, NodeProcess>();
let runtime: Runtime;

async function start(name: string): Promise<void> {
	const flags = ["--entry", fixture("chain.ts"), "--label", "keeps=yes"];
	nodes.set(name, await startNode(name, `unix://${join(directory, name)}`, ...flags));
}

/** Resolves when the program knows the new node. */
async function killAndStart(name: string): Promise<void> {
	const instance = (): string | undefined => runtime.nodes().find((node) => node.name === name)?.instance;
	const before = instance();
	await nodes.get(name)!.kill();
	await start(name);
	await expect.poll(() => instance() ?? before, { timeout: 30_000 }).not.toBe(before);
}

/** The files without names that the node has open or mapped. Results of this size are in such files. */
function memoryOf({ child: { pid } }: NodeProcess): string[] {
	const open = readdirSync(`/proc/${pid}/fd`).flatMap((file) => {
		try {
			return readlinkSync(`/proc/${pid}/fd/${file}`);
		} catch {
			// It was closed meanwhile.
			return [];
		}
	});
	const mapped = readFileSync(`/proc/${pid}/maps`, "utf8").split("\n");
	return [...open, ...mapped].filter((line) => line.includes("/memfd:skein"));
}

beforeAll(async () => {
	await Promise.all(["a", "b"].map(start));
	const discovery = { static: [...nodes.values()].map(({ address }) => address) };
	runtime = await createRuntime({ node: { name: "program" }, pool: { threads: 1 }, discovery });
});
afterAll(async () => {
	await runtime.shutdown();
	await Promise.all([...nodes.values()].map((node) => node.kill()));
	rmSync(directory, { recursive: true, force: true });
});

it("a task gets a result that it has kept although all nodes that had anything of it were killed", async () => {
	const goOn = new PassThrough();
	const task = runtime.spawnBlocking(keepAndRead, goOn);
	await task.progress.next();
	await Promise.all(["a", "b"].map(killAndStart));
	goOn.end();
	expect(await task).toBe(3);
});

it("an actor gets its messages in order although the node of an argument was killed as they were sent", async () => {
	const made = runtime.place().withNodeSelector({ keeps: "yes" }).spawnFn(addArrays, 7);
	await using numbers = made.keep();
	await expect.poll(() => numbers.byteLength, { timeout: 30_000 }).toBeGreaterThan(0);
	const seen = runtime
		.place()
		.onNode(made.node === "a" ? "b" : "a")
		.spawnActor(LastNumbers);
	await seen.note(Float64Array.of(1));
	const killed = killAndStart(made.node!);
	tell(seen).note(numbers);
	expect(await seen.note(Float64Array.of(2))).toEqual([1, 7, 2]);
	await Promise.all([killed, stopActor(seen)]);
});

it("random graphs give the results of a plain run under kills, and then no node has a byte of them", async () => {
	const step = fc.record({ own: fc.nat(9), uses: fc.array(fc.nat(), { minLength: 1, maxLength: 3 }) });
	const graphs = fc.array(step, { minLength: 6, maxLength: 12 });
	const property = fc.asyncProperty(graphs, fc.nat(5), async (steps, before) => {
		const placer = runtime.place().withNodeSelector({ keeps: "yes" });
		const first = placer.spawnFn(addArrays, 1);
		const kept: Shared<Float64Array>[] = [first.keep()];
		const plain = [1];
		for (const { own, uses } of steps) {
			const used = uses.map((use) => use % kept.length);
			kept.push(placer.spawnFn(addArrays, own, ...used.map((at) => kept[at]!)).keep());
			plain.push(used.reduce((sum, at) => sum + plain[at]!, own));
		}
		await kept[before]!.value();
		expect(memoryOf(nodes.get(first.node!)!)).not.toEqual([]);
		const killed = killAndStart(first.node!);
		const results = await Promise.all(kept.map(async (value) => (await value.value()).at(-1)));
		expect(results).toEqual(plain);
		await killed;
		expect((await placer.spawnFn(addArrays, 0, ...kept))[0]).toBe(plain.reduce((sum, one) => sum + one));
		await Promise.all(kept.map((value) => value.free()));
	});
	await fc.assert(property, { numRuns: 3, seed: 46, endOnFailure: true });
	// A thread unmaps a result when it collects its garbage, and Skein forces that only after 128 MiB were freed.
	const memoryInUse = async (): Promise<string[]> => {
		await Promise.all([...nodes.keys()].map((name) => runtime.place().onNode(name).spawnFn(collectGarbage)));
		return [...nodes.values()].flatMap(memoryOf);
	};
	await expect.poll(memoryInUse, { interval: 500 }).toEqual([]);
});
