// Tests results that stay on the node where they were made, on threads of the program and on nodes in other processes.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createRuntime, type JoinHandle, type Runtime, spawnActor } from "skein";
import { durable } from "skein/durable";
import { type Shared, share } from "skein/objects";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { installedSkein } from "../../support/install-outside.js";
import { runCommand } from "../../support/run-command.js";
import { fixture, type NodeProcess, REGISTER, startNode } from "../../support/start-node.js";
import {
	chain,
	clean,
	countInside,
	countParts,
	countRows,
	labelOf,
	load,
	loadDeep,
	loadForever,
	loadIntoOutput,
	loadMissing,
	RowCount,
	raiseFirst,
	rename,
	split,
	spoil,
	type Table,
	watch,
} from "../fixtures/chain.js";

const directory = mkdtempSync(join(tmpdir(), "skein-kept-"));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

/** The table has 1.6 MB. */
const ROWS = 200_000;
const COUNTED = { low: 80_000, high: 100_000 };

const start = (name: string): Promise<NodeProcess> =>
	startNode(name, `unix://${join(directory, name)}`, "--entry", fixture("chain.ts"), "--threads", "2");

const bytesOver = ({ traffic }: { readonly traffic: { readonly sent: number; readonly received: number } }): number =>
	traffic.sent + traffic.received;

describe.each(["on threads of the program", "on two nodes"])("a kept result %s", (where) => {
	let nodes: NodeProcess[] = [];
	let runtime: Runtime;
	beforeAll(async () => {
		if (where === "on two nodes") nodes = await Promise.all(["a", "b"].map(start));
		runtime = await createRuntime({
			node: { name: "program" },
			pool: { threads: nodes.length === 0 ? 2 : 0 },
			discovery: { static: nodes.map(({ address }) => address) },
		});
	});
	afterAll(async () => {
		await runtime.shutdown();
		await Promise.all(nodes.map((node) => node.stop()));
	});

	it.each([10, ROWS])("may be an output array of %i numbers, which is sent as a copy", async (rows) => {
		await using table = runtime.spawnFn(loadIntoOutput, rows).keep();
		const raise = (): JoinHandle<Float64Array> => runtime.spawnFn(raiseFirst, table);
		const arrays = [await raise(), await raise(), (await runtime.spawnFn(loadIntoOutput, rows)).prices];
		for (const array of arrays)
			expect([array.length, array.at(-1), array.buffer instanceof ArrayBuffer]).toEqual([rows, 8, true]);
		expect([...arrays, (await table.value()).prices].map((array) => array[0])).toEqual([0, 0, -1, -1]);
		await expect(runtime.spawnFn(loadIntoOutput, 1.5)).rejects.toMatchObject({ code: "SKEIN_CONFIG_INVALID" });
	});

	it("can be an argument before it is ready, and only the last result travels", async () => {
		const before = bytesOver(runtime.metrics());
		const cleaned = runtime.spawnFn(clean, runtime.spawnFn(load, ROWS).keep()).keep();
		const parts = runtime.spawnFn(split, cleaned, 4).keep();
		expect(cleaned.byteLength).toBe(0);
		const { nodes: used, ...counted } = await runtime.spawnFn(countParts, parts);
		expect(counted).toEqual(COUNTED);
		expect(used).toHaveLength(1);
		expect(bytesOver(runtime.metrics()) - before).toBeLessThan(50_000);
		expect(cleaned.byteLength).toBeGreaterThan(1_440_000);
		const { prices } = await cleaned.value();
		expect(prices.length).toBe(180_000);
		await Promise.all([cleaned.free(), parts.free(), cleaned.free()]);
		await expect(runtime.spawnFn(split, cleaned, 4)).rejects.toMatchObject({ code: "SKEIN_OBJECT_GONE" });
		await expect(cleaned.value()).rejects.toMatchObject({ code: "SKEIN_OBJECT_GONE" });
	});

	it("can be made and used inside a task", async () => {
		const before = bytesOver(runtime.metrics());
		const { nodes: used, ...counted } = await runtime.spawnFn(chain, ROWS);
		expect(counted).toEqual(COUNTED);
		expect(used).toHaveLength(1);
		expect(bytesOver(runtime.metrics()) - before).toBeLessThan(50_000);
	});

	it("can be the result of a function, or a part of it, and stays on the nodes if that is kept too", async () => {
		const before = bytesOver(runtime.metrics());
		await using outer = runtime.spawnFn(loadDeep, ROWS, 5).keep() as Shared<{ table: Table }>;
		expect(await runtime.spawnFn(countInside, outer)).toBe(ROWS);
		expect(bytesOver(runtime.metrics()) - before).toBeLessThan(50_000);
		expect(outer.byteLength).toBeGreaterThan(8 * ROWS);
		expect(((await runtime.spawnFn(loadDeep, ROWS, 5)) as { table: Table }).table.prices.length).toBe(ROWS);
	});

	it("comes with the reply if it is small, and nobody sees what others change in it", async () => {
		const small = runtime.spawnFn(load, 20).keep();
		const value = await small.value();
		value.prices.fill(100);
		expect(await runtime.spawnFn(labelOf, small, { label: "small" })).toBe("small 20");
		expect((await small.value()).prices[0]).toBe(-1);
		await using number = runtime.spawnFn(countParts, runtime.spawnFn(split, small, 4).keep()).keep();
		expect(await number.value()).toMatchObject({ low: 10, high: 10 });
	});

	it("is what awaiting the handle gives, too", async () => {
		const handle = runtime.spawnFn(load, ROWS);
		const kept = handle.keep();
		expect(handle.keep()).toBe(kept);
		expect((await handle).prices.length).toBe(ROWS);
		expect(await handle.outcome()).toMatchObject({ status: "ok", value: { madeOn: [expect.any(String)] } });
		await kept.free();
		const ended = runtime.spawnFn(load, ROWS);
		await ended;
		await using late = ended.keep();
		expect(await runtime.spawnFn(labelOf, late, { label: "late" })).toBe(`late ${ROWS}`);
	});

	it.each([200, ROWS / 10, ROWS])("with %i rows is never changed by a call that writes to it", async (rows) => {
		await using table = runtime.spawnFn(load, rows).keep();
		expect(await Promise.all([runtime.spawnFn(spoil, table), runtime.spawnFn(spoil, table)])).toEqual([7, 7]);
		const own = await table.value();
		expect(own.prices.subarray(0, 3)).toEqual(Float64Array.of(-1, 0, 1));
		own.prices.fill(8);
		const { low, high } = await runtime.spawnFn(countParts, runtime.spawnFn(split, table, 4).keep());
		expect([low, high]).toEqual([rows / 2, rows / 2]);
		if (rows > 10_000)
			await expect(runtime.spawnFn(rename, table)).rejects.toThrow("Cannot assign to read only property");
	});

	it("is used with the other arguments as they were when the call was spawned", async () => {
		await using table = runtime.spawnFn(load, ROWS).keep();
		const options = { label: "" };
		const labels = ["one", "two"].map((label) => {
			options.label = label;
			return runtime.spawnFn(labelOf, table, options);
		});
		expect(await Promise.all(labels)).toEqual([`one ${ROWS}`, `two ${ROWS}`]);
	});

	it("fails everything that needs it with the error that was thrown, which says where", async () => {
		const missing = runtime.spawnFn(loadMissing, "/jan.csv").keep();
		const parts = runtime.spawnFn(split, runtime.spawnFn(clean, missing).keep(), 4).keep();
		const error = await runtime.spawnFn(countParts, parts).catch((thrown: unknown) => thrown);
		expect(error).toMatchObject({ name: "NoSuchFile", message: "there is no file /jan.csv", path: "/jan.csv" });
		expect((error as Error).stack).toMatch(/chain\.ts:\d+[\s\S]*--- task \S+ \S*loadMissing on node/);
		await expect(missing.value()).rejects.toBe(error);
		await expect(parts.value()).rejects.toBe(error);
	});

	it("is never made if its call is aborted, and a call that waits for it can be aborted alone", async () => {
		const handle = runtime.spawnFn(loadForever);
		const table = handle.keep();
		const [waiting, other] = [runtime.spawnFn(clean, table), runtime.spawnFn(clean, table)];
		await handle.progress.next();
		waiting.abort();
		await expect(waiting).rejects.toMatchObject({ code: "SKEIN_TASK_CANCELLED" });
		expect(handle.isFinished()).toBe(false);
		handle.abort();
		await expect(other).rejects.toMatchObject({ code: "SKEIN_TASK_CANCELLED", taskId: handle.id });
		const freed = runtime.spawnFn(loadForever);
		await freed.keep().free();
		expect(freed.status).toBe("cancelled");
	});
});

it("a task that returns a result which is not ready leaves its only thread to the call that makes it", async () => {
	await using runtime = await createRuntime({ pool: { threads: 1 } });
	expect(await runtime.spawnFn(loadDeep, 20, 2)).toMatchObject({ table: { prices: { length: 20 } } });
});

it("can be sent to an actor, and to a durable call, which survives it", async () => {
	const store = `file:${join(directory, "runs")}`;
	await using runtime = await createRuntime({ pool: { threads: 1 }, durable: { store } });
	await runtime.run(async () => {
		const table = runtime.spawnFn(load, ROWS).keep();
		const rows = spawnActor(RowCount);
		expect([await rows.add(table), await rows.add(table)]).toEqual([ROWS, 2 * ROWS]);
		const run = await durable({ delay: "100ms" }).spawnFn(countRows, table);
		const inside = await durable({ delay: "100ms" }).spawnFn(countInside, { table });
		await table.free();
		expect([await run.result(), await inside.result()]).toEqual([ROWS, ROWS]);
	});
});

it("what nobody refers to is freed in an idle program, unless a call uses it, and a command shows the rest", async () => {
	const address = `unix://${join(directory, "idle")}`;
	await using runtime = await createRuntime({ transport: address, node: { name: "idle" }, pool: { threads: 2 } });
	const rows = async (): Promise<string[]> => {
		const { stdout } = await installedSkein(["objects", "--seed", address]);
		return stdout.split("\n").filter((line) => line.startsWith("idle "));
	};
	/** The stack of a method refers to the object to which it belongs. */
	class Shop {
		prices: Shared<Float64Array> | undefined;

		async open(): Promise<void> {
			this.prices = await runtime.run(() => share(new Float64Array(ROWS)));
		}
	}
	const held: unknown[] = [];
	const begin = async (): Promise<{ watching: JoinHandle<number> }> => {
		const used = runtime.spawnFn(load, ROWS).keep();
		const unused = runtime.spawnFn(clean, used).keep();
		await runtime.spawnFn(labelOf, unused, { label: "" });
		const watching = runtime.spawnFn(watch, used);
		await watching.progress.next();
		const shop = new Shop();
		await shop.open();
		held.push(unused, shop);
		return { watching };
	};
	const { watching } = await begin();
	await using _ = watching;
	expect(await rows()).toEqual([
		expect.stringMatching(/^idle +1\.5 MiB +memory +\S+load \(task \S+\) +- +idle/),
		expect.stringMatching(/^idle +1\.5 MiB +memory +a shared value +- +idle/),
		expect.stringMatching(/^idle +1\.4 MiB +memory +\S+clean \(task \S+\) +- +idle/),
	]);
	// The command is not polled until then, because its requests would keep the program from being idle.
	let left = held.length;
	const collected = new FinalizationRegistry<undefined>(() => {
		left -= 1;
	});
	while (held.length > 0) collected.register(held.pop() as object, undefined);
	// A registry that is collected itself reports nothing.
	held.push(collected);
	await vi.waitUntil(() => left === 0, { interval: 500, timeout: 60_000 });
	await expect.poll(rows).toEqual([expect.stringContaining("load (task")]);
});

it.each([
	["maps a result and a shared value", []],
	["without koffi reads a result and a shared value from files in memory", ["--require", fixture("without-koffi.cjs")]],
])("another node of the same machine %s, so they do not go over their link", async (_, flags) => {
	vi.stubEnv("NODE_OPTIONS", flags.join(" "));
	await using maker = await start("maker").finally(() => vi.unstubAllEnvs());
	const args = [...flags, "--import", REGISTER, fixture("reads-nearby.ts"), maker.address];
	const { stdout, stderr } = await runCommand(process.execPath, args);
	expect(stderr).toBe("");
	const found = JSON.parse(stdout) as { sent: number; received: number; shared: unknown };
	expect(found).toMatchObject({ low: 1_000_000, high: 1_000_000, nodes: ["maker", expect.any(String)], last: 8 });
	expect(found.shared).toEqual([1, 2_000_000, "SharedArrayBuffer"]);
	expect(found.sent + found.received).toBeLessThan(1_000_000);
});

it("a result that was lost with its node says which call made it, and where", async () => {
	const node = await start("lost");
	await using runtime = await createRuntime({ pool: { threads: 1 }, discovery: { static: [node.address] } });
	const table = runtime.place().onNode("lost").spawnFn(load, ROWS).keep();
	expect(await runtime.spawnFn(labelOf, table, { label: "here" })).toBe(`here ${ROWS}`);
	const forever = runtime.place().onNode("lost").spawnFn(loadForever);
	const never = runtime.spawnFn(clean, forever.keep());
	await forever.progress.next();
	await node.kill();
	await expect(never).rejects.toMatchObject({ code: "SKEIN_TASK_LOST", taskId: forever.id });
	const lost = { code: "SKEIN_OBJECT_GONE", message: expect.stringMatching(/load \(task \S+\), kept on node lost,/) };
	await expect(runtime.spawnFn(clean, table)).rejects.toMatchObject(lost);
	await expect(table.value()).rejects.toMatchObject(lost);
});
