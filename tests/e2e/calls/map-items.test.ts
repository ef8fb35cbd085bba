// What `spawnMap` does with its items: it copies those of an iterator, gives each a task, and closes streams that it gives up.
import { once } from "node:events";
import { Readable } from "node:stream";
import { setImmediate as nextTurn } from "node:timers/promises";
import { type CurrentTask, createRuntime, currentTask, distributed, type Runtime, sendable, transfer } from "skein";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";

export class Price {
	cents = 0;
}
sendable(Price);

export const echo = distributed((value: unknown) => value);
export const waitOrFail = distributed(async (n: number) => {
	if (n > 0) throw new Error(`bad ${n}`);
	await once(currentTask().signal, "abort");
});

const seen = new Set<CurrentTask>();
export const readShared = distributed(async (_: number) => {
	const task = currentTask();
	const isNew = !seen.has(task);
	seen.add(task);
	await 0;
	return `${isNew && task === currentTask()} ${task.node} ${task.attempt} ${task.gpus.length}`;
});

const retained: CurrentTask[] = [];
/** The last item reads the tasks of those before it, and then has its own aborted. */
export const retainTask = distributed(async (n: number, last: number, found: Int32Array) => {
	retained.push(currentTask());
	if (n < last) return;
	Atomics.store(found, 0, new Set(retained.map(({ id }) => id)).size);
	await once(currentTask().signal, "abort");
	Atomics.store(found, 1, retained.filter(({ signal }) => signal.aborted).length);
});

const USES = {
	deadline: (task: CurrentTask) => task.deadline === undefined,
	log: (task: CurrentTask) => task.log() === undefined,
	output: (task: CurrentTask) => task.output(Uint8Array, 3).join() === "0,0,0",
};
export const useTask = distributed((use: keyof typeof USES) => USES[use](currentTask()));

const range = (length: number): number[] => Array.from({ length }, (_, n) => n);
const counters = (length: number): Int32Array => new Int32Array(new SharedArrayBuffer(4 * length));

async function toArray<T>(values: AsyncIterable<T>): Promise<T[]> {
	const all: T[] = [];
	for await (const value of values) all.push(value);
	return all;
}

let runtime: Runtime;
beforeAll(async () => {
	runtime = await createRuntime({ pool: { threads: 2 } });
});
afterAll(() => runtime.shutdown());

describe("the task of an item", () => {
	it("is an object of its own, and lets the item share a call if it reads only what all items have", async () => {
		const before = runtime.tasks().finished;
		const results = await runtime.spawnMap(readShared, range(20_000));
		expect(new Set(results)).toEqual(new Set([`true ${runtime.nodes()[0]!.name} 0 0`]));
		expect(runtime.tasks().finished - before).toBeLessThan(5_000);
	});

	it.each(["deadline", "log", "output"] as const)("gets a call of its own if the item uses `%s`", async (use) => {
		const before = runtime.tasks().finished;
		expect(await runtime.spawnMap(useTask, [use, use, use], { chunk: 3 })).toEqual([true, true, true]);
		await expect.poll(() => runtime.tasks().finished - before).toBeGreaterThanOrEqual(3);
	});

	it("has neither the id nor the signal of a later item of its chunk", async () => {
		await using single = await createRuntime({ pool: { threads: 1 } });
		const found = counters(2);
		const last = 49;
		const map = single.spawnMap((n) => retainTask(n, last, found), range(last + 1), { chunk: last + 1 });
		await expect.poll(() => found[0]).toBe(last + 1);
		map.abort();
		await expect(map).rejects.toMatchObject({ code: "SKEIN_TASK_CANCELLED" });
		await expect.poll(() => found[1]).toBe(1);
	});
});

describe("items of an iterator", () => {
	it.each([
		[false, undefined],
		[true, undefined],
		[false, 100],
		[true, 100],
	])("copies a row or buffer that its input fills again (async: %s, chunk: %s)", async (isAsync, chunk) => {
		const row = { n: 0 };
		const buffer = Buffer.alloc(8);
		async function* later<T>(items: Iterable<T>): AsyncGenerator<T> {
			yield* items;
		}
		const echoAll = async (fill: (n: number) => unknown): Promise<unknown[]> => {
			const items = (function* () {
				for (const n of range(300)) yield fill(n);
			})();
			return await runtime.spawnMap(echo, isAsync ? later(items) : items, chunk === undefined ? {} : { chunk });
		};
		expect(await echoAll((n) => Object.assign(row, { n }))).toEqual(range(300).map((n) => ({ n })));
		expect(await echoAll((n) => ({ part: buffer.fill(n).subarray(0, 4) }))).toEqual(
			range(300).map((n) => ({ part: Buffer.alloc(4, n) })),
		);
	});

	it("keeps the value of a pulled item that is handed back, is large, or is not plain data", async () => {
		const [small, large] = [new Uint8Array(1), new Uint8Array(20_000)];
		const price = new Price();
		const runs = counters(1);
		const originals: { bytes: Uint8Array; price?: Price; runs?: Int32Array }[] = [];
		function* items() {
			for (const n of range(200)) {
				price.cents = n;
				const extra = n % 50 === 20 ? { price } : n % 50 === 30 ? { runs } : {};
				originals.push({ bytes: (n % 50 === 10 ? large : small).fill(n), ...extra });
				yield originals[n]!;
			}
		}
		const map = runtime.spawnMap(
			(item) => {
				if (item.runs !== undefined) Atomics.add(item.runs, 0, 1);
				const n = item.price?.cents ?? item.bytes[0]!;
				return n % 7 === 0 ? nextTurn(n) : n;
			},
			items(),
			{ chunk: 50 },
		);
		const outcomes = await toArray(map.outcomes());
		expect(outcomes.map(({ value }) => value)).toEqual(range(200));
		expect(outcomes.every(({ item, index }) => item === originals[index])).toBe(true);
		expect(runs[0]).toBe(4);
	});

	it("moves the transferred buffers of an iterator, also together with shared memory", async () => {
		const runs = counters(1);
		const items = range(6).map((n) => ({ bytes: transfer(Uint8Array.of(n)), runs: n < 3 ? runs : undefined }));
		const lazily = { [Symbol.iterator]: () => items.values() };
		expect(await runtime.spawnMap(({ bytes }) => bytes[0], lazily)).toEqual(range(6));
		expect(items.map(({ bytes }) => bytes.length)).toEqual([0, 0, 0, 0, 0, 0]);
	});
});

describe("items that are streams", () => {
	it.each([
		["an array", (items: AsyncIterable<unknown>[]) => items],
		["a Set", (items: AsyncIterable<unknown>[]) => new Set(items)],
	])("closes the items of %s that are streams when it is aborted", async (_, input) => {
		const read = vi.fn();
		const cancel = vi.fn();
		const streams = range(2).map(() => new Readable({ objectMode: true, read }));
		const items = input([...streams, new ReadableStream({ cancel })]);
		const map = runtime.spawnMap(async (values) => (await toArray(values)).length, items, { concurrency: 1 });
		await vi.waitFor(() => expect(read).toHaveBeenCalled(), 30_000);
		await map[Symbol.asyncDispose]();
		expect(streams.map(({ destroyed }) => destroyed)).toEqual([true, true]);
		expect(cancel).toHaveBeenCalledOnce();
	});
});

describe("items of a collection", () => {
	it("maps the items that a typed array or the iterator of a collection had at the call", async () => {
		const [floats, bytes, array, byName] = [Float64Array.of(1.5), Buffer.of(2), ["a"], new Map([["b", 3]])];
		const inputs: Iterable<unknown>[] = [floats, bytes, array.entries(), byName.values()];
		const maps = inputs.map((input) => runtime.spawnMap(echo, input));
		floats.fill(0);
		bytes.fill(0);
		array.length = 0;
		byName.clear();
		expect(await Promise.all(maps)).toEqual([[1.5], [2], [[0, "a"]], [3]]);
	});

	it("maps all keys of a very long array", async () => {
		const all = await runtime.spawnMap(echo, Array(1_000_002).keys());
		expect(all.slice(999_999)).toEqual([999_999, 1_000_000, 1_000_001]);
	});
});

it("a map names no item if it is aborted before an ordered loop has got the results before the failed one", async () => {
	const input = new Readable({ objectMode: true, read: () => undefined });
	for (const n of [0, 1]) input.push(n);
	const map = runtime.spawnMap(waitOrFail, input);
	const read = toArray(map).catch((error: unknown) => error);
	await vi.waitFor(() => expect(input.destroyed).toBe(true), 30_000);
	map.abort();
	expect(await read).toMatchObject({ code: "SKEIN_TASK_CANCELLED" });
});

it("outcomes() has each item or throws, if the input aborts its map and ends", async () => {
	function* items(): Generator<number> {
		yield* range(3);
		map.abort();
	}
	const map = runtime.spawnMap(echo, items(), { chunk: 10 });
	const end = await toArray(map.outcomes()).then(
		({ length }) => length,
		({ code }) => code,
	);
	// On a slow machine, the map may have taken all items before the abort.
	expect(["SKEIN_TASK_CANCELLED", 3]).toContain(end);
});
