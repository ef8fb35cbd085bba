// Tests large values. They are moved, shared or copied only once to a thread, and sent in parts over a link.
import { runInThisContext } from "node:vm";
import { createRuntime, type Runtime, transfer } from "skein";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { clusterOf, type TestCluster, TRANSPORTS } from "../../support/cluster-of.js";
import { runCommand } from "../../support/run-command.js";
import { fixture } from "../../support/start-node.js";
import {
	add,
	blockAfterAwait,
	bufferOf,
	countUp,
	describeFloats,
	echo,
	floatsOf,
	shareMemory,
	size,
} from "../fixtures/functions.js";

const MEGABYTE = 1024 * 1024;

/** The types of Node have no names for WebAssembly. */
const sharedWebMemory = () => runInThisContext("new WebAssembly.Memory({ initial: 1, maximum: 1, shared: true })");

describe("a thread of this node", () => {
	let runtime: Runtime;
	beforeAll(async () => {
		runtime = await createRuntime({ pool: { threads: 1 } });
	});
	afterAll(() => runtime.shutdown());

	it("gets a transferred buffer, which is gone here as soon as it was spawned", async () => {
		const floats = new Float64Array(8 * MEGABYTE).fill(2);
		const handle = runtime.spawnFn(describeFloats, transfer(floats));
		expect(floats.length).toBe(0);
		expect(await handle).toEqual({ sum: 16 * MEGABYTE, length: 8 * MEGABYTE, isAligned: true });
	});

	it("gets a copy of what was not transferred, as it was at the spawn", async () => {
		const floats = new Float64Array(100_000).fill(1);
		const handle = runtime.spawnFn(describeFloats, floats);
		floats.fill(9);
		expect((await handle).sum).toBe(100_000);
		expect(floats.length).toBe(100_000);
	});

	it("gives a result back, moved or copied", async () => {
		for (const move of [true, false]) {
			const floats = await runtime.spawnFn(floatsOf, 1_000_000, move);
			expect([floats.length, floats[999_999], floats.buffer.byteLength]).toEqual([1_000_000, 0.5, 8_000_000]);
		}
	});

	it("shares a SharedArrayBuffer", async () => {
		const shared = new SharedArrayBuffer(4);
		await Promise.all(Array.from({ length: 50 }, () => runtime.spawnFn(countUp, shared)));
		expect(new Int32Array(shared)[0]).toBe(50);
	});

	it("that takes 800 MB, a megabyte at a time, seldom has its whole heap collected", async () => {
		// V8 collects the whole heap after every 64 MB that came from another thread, which makes 12 times. With a heap of
		// over 8 MB it also starts incremental collections, whose number depends on the load of the machine.
		const args = ["--no-incremental-marking", "--import", "skein/register", fixture("collections.mjs")];
		const { stdout, stderr } = await runCommand(process.execPath, args);
		expect(stdout, stderr).toMatch(/^\d+\n$/);
		expect(Number(stdout)).toBeLessThanOrEqual(14);
	});

	it("begins a large call that arrives just before another task returns an object", async () => {
		await using alone = await createRuntime({ pool: { threads: 1 } });
		const floats = new Float64Array(MEGABYTE / 8);
		await alone.spawnFn(size, floats);
		const words = new Int32Array(new SharedArrayBuffer(8));
		const first = alone.spawnFn(blockAfterAwait, words);
		await expect.poll(() => Atomics.load(words, 0)).toBe(1);
		const large = alone.place().withTimeout("20s").spawnFn(size, floats);
		// The call is sent at the end of this turn.
		await new Promise((resolve) => setImmediate(resolve));
		Atomics.store(words, 1, 1);
		Atomics.notify(words, 1);
		expect(await Promise.all([first, large])).toEqual([{}, floats.length]);
	});

	it("keeps the order of calls when large ones stand between small ones", async () => {
		const big = new Uint8Array(300_000).fill(7);
		const handles = Array.from({ length: 60 }, (_, i) => runtime.spawnFn(echo, i % 3 === 0 ? big : i));
		const values = await Promise.all(handles);
		expect(values.map((value) => (typeof value === "number" ? value : (value as Uint8Array).length))).toEqual(
			values.map((_, i) => (i % 3 === 0 ? 300_000 : i)),
		);
	});
});

describe.each(TRANSPORTS)("over %s", (transport) => {
	let cluster: TestCluster;
	beforeAll(async () => {
		cluster = await clusterOf(transport);
	});
	afterAll(() => cluster.close());

	it("a large argument arrives as a view, copied or transferred", async () => {
		for (const move of [false, true]) {
			const floats = new Float64Array(5 * MEGABYTE).fill(0.25);
			const handle = cluster.program.spawnFn(describeFloats, move ? transfer(floats) : floats);
			expect(floats.length).toBe(move ? 0 : 5 * MEGABYTE);
			expect(await handle).toEqual({ sum: 1.25 * MEGABYTE, length: 5 * MEGABYTE, isAligned: true });
		}
	});

	it("values of all sizes come back as they were", async () => {
		for (const length of [0, 1, 2_000, 16_384, 70_000, 600_000, 3_000_000]) {
			const bytes = new Uint8Array(length).map((_, i) => i * 31);
			const text = "é".repeat(length);
			const [bytesBack, textBack] = await Promise.all([
				cluster.program.spawnFn(echo, bytes),
				cluster.program.spawnFn(echo, text),
			]);
			expect(Buffer.compare(bytesBack as Uint8Array, bytes)).toBe(0);
			expect(textBack === text).toBe(true);
		}
	});

	it("small calls continue while a long result comes in", async () => {
		const long = cluster.program.spawnFn(floatsOf, 12 * MEGABYTE, true);
		let small = 0;
		while (!long.isFinished()) {
			expect(await cluster.program.spawnFn(add, small, 1)).toBe(small + 1);
			small += 1;
		}
		expect((await long).byteLength).toBe(96 * MEGABYTE);
		expect(small).toBeGreaterThan(1);
	});

	it("a SharedArrayBuffer is refused, by name, and never sent, also as memory of WebAssembly", async () => {
		for (const shared of [new SharedArrayBuffer(4), sharedWebMemory() as unknown as SharedArrayBuffer]) {
			const outcome = await cluster.program.spawnFn(countUp, shared).outcome();
			expect(outcome).toMatchObject({ status: "threw", error: { code: "SKEIN_UNSCHEDULABLE" } });
			expect(String((outcome as { error: Error }).error.message)).toMatch(
				/SharedArrayBuffer is shared with threads of this/,
			);
		}
	});

	it("a SharedArrayBuffer that a task returns fails that call alone", async () => {
		await expect(cluster.program.spawnFn(shareMemory)).rejects.toMatchObject({ code: "SKEIN_CODEC_UNSENDABLE" });
		expect(await cluster.program.spawnFn(add, 1, 2)).toBe(3);
	});
});

it("a result above the limit of the caller fails with its size, and the link continues", async () => {
	const cluster = await clusterOf("unix", { limits: { maxFrame: "1Mi" } });
	const outcome = await cluster.program.spawnFn(bufferOf, 2 * MEGABYTE).outcome();
	expect(outcome).toMatchObject({ status: "threw", error: { code: "SKEIN_LINK_FRAME" } });
	expect(await cluster.program.spawnFn(add, 1, 2)).toBe(3);
	await cluster.close();
});
