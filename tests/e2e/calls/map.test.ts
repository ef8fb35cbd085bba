// `spawnMap` on two real threads: inputs, ways to read, errors, and values that cannot share a chunk.
import { AsyncLocalStorage } from "node:async_hooks";
import { Readable } from "node:stream";
import { setImmediate as nextTurn } from "node:timers/promises";
import { threadId } from "node:worker_threads";
import { createRuntime, currentTask, distributed, type Runtime, sendable, spawnMap, transfer } from "skein";
import { share } from "skein/objects";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";

export class OddError extends Error {}
export class Money {
	cents = 0;
}
sendable(Money);

export const double = distributed((n: number) => 2 * n);
export const doubleAsync = distributed(async (n: number) => 2 * (await n));
export const doubleLater = distributed(async (n: number) => 2 * (await nextTurn(n)));
export const echo = distributed((value: unknown) => value);
export const failAt700 = distributed(function failAt700(n: number) {
	if (n === 700) throw new OddError("bad number");
	return n;
});
export const failEvery100 = distributed((n: number) => {
	if (n % 100 === 99) throw new Error(`bad ${n}`);
	return n;
});
const scratch = { n: 0 };
export const reuseResult = distributed((n: number) => Object.assign(scratch, { n }));
export const sumOfMap = distributed(async (count: number) => {
	const step = { by: 3 };
	const all = await spawnMap((n) => n * step.by, range(count));
	return all.reduce((sum, n) => sum + n, 0);
});
/** The state is 1 while the map waits, and 2 after it has ended. */
export const mapIdleStream = distributed(async (state: Int32Array) => {
	try {
		await spawnMap(echo, new Readable({ read: () => void Atomics.store(state, 0, 1) }));
	} finally {
		Atomics.store(state, 0, 2);
	}
});
const seen = new WeakSet<object>();

const range = (length: number): number[] => Array.from({ length }, (_, n) => n);
const doubled = (length: number): number[] => range(length).map((n) => 2 * n);
const counters = (length: number): Int32Array => new Int32Array(new SharedArrayBuffer(4 * length));

function largeFrom3(n: number, ran: Int32Array): Uint8Array {
	Atomics.add(ran, 0, 1);
	return new Uint8Array(n < 3 ? 0 : 2 ** 20);
}

async function toArray<T>(values: AsyncIterable<T>): Promise<T[]> {
	const all: T[] = [];
	for await (const value of values) all.push(value);
	return all;
}

function countingSource() {
	const state = { pulled: 0, isClosed: false };
	function* endless(): Generator<number> {
		try {
			for (;;) yield state.pulled++;
		} finally {
			state.isClosed = true;
		}
	}
	return { state, items: endless() };
}

let runtime: Runtime;
beforeAll(async () => {
	runtime = await createRuntime({ pool: { threads: 2 } });
});
afterAll(() => runtime.shutdown());

describe("inputs", () => {
	it.each([
		["an array", () => range(5_000)],
		["a Set", () => new Set(range(5_000))],
		["a typed array", () => Int32Array.from(range(5_000))],
		["an iterator", () => ({ [Symbol.iterator]: () => range(5_000).values() })],
		["a stream", () => Readable.from(range(5_000)) as AsyncIterable<number>],
	])("maps %s in order", async (_, input) => {
		expect(await runtime.spawnMap(double, input())).toEqual(doubled(5_000));
		expect(await toArray(runtime.spawnMap(doubleAsync, input()))).toEqual(doubled(5_000));
	});

	it("gives nothing for an empty input", async () => {
		expect(await runtime.spawnMap(double, [])).toEqual([]);
		expect(await toArray(runtime.spawnMap(double, new Set<number>()))).toEqual([]);
		expect(await toArray(runtime.spawnMap(double, Readable.from([])).outcomes())).toEqual([]);
	});

	it("maps the items that an array had at the call", async () => {
		const batch = range(3);
		const handle = runtime.spawnMap(double, batch);
		batch.length = 0;
		expect(await handle).toEqual([0, 2, 4]);
	});

	it("maps the items that a Set or a Map had at the call", async () => {
		const ids = new Set([1, 2]);
		const names = new Map([[1, "one"]]);
		const handles = [runtime.spawnMap(double, ids), runtime.spawnMap(echo, names)];
		ids.clear();
		names.set(1, "changed").set(2, "added");
		expect(await Promise.all(handles)).toEqual([[2, 4], [[1, "one"]]]);
	});

	it("throws the error of a stream that fails before its first item is pulled", async () => {
		const stream = new Readable({ read: () => undefined });
		const map = runtime.spawnMap(echo, stream);
		const error = new Error("no such file");
		// Without a listener this throws, which ends a program.
		stream.destroy(error).emit("error", error);
		await expect(map).rejects.toBe(error);
	});

	it("sends an item of an async input without waiting for the next one", async () => {
		let answered = (): void => undefined;
		async function* dialogue(): AsyncGenerator<number> {
			for (let n = 0; n < 50; n += 1) {
				const answer = new Promise<void>((resolve) => {
					answered = resolve;
				});
				yield n;
				await answer;
			}
		}
		const results = [];
		for await (const result of runtime.spawnMap(double, dialogue())) {
			results.push(result);
			answered();
		}
		expect(results).toEqual(doubled(50));
	});

	it.each([false, true])("gives the event loop a turn between slow items of its input (async: %s)", async (isAsync) => {
		const turnsOfItems = new Set<number>();
		let turn = 0;
		let ticker = setImmediate(function tick() {
			turn += 1;
			ticker = setImmediate(tick);
		});
		function* slow(): Generator<number> {
			for (let n = 0; n < 40; n += 1) {
				turnsOfItems.add(turn);
				Atomics.wait(counters(1), 0, 0, 4);
				yield n;
			}
		}
		const slowAsync = async function* (): AsyncGenerator<number> {
			yield* slow();
		};
		const map = runtime.spawnMap(double, isAsync ? slowAsync() : slow());
		expect(await map.finally(() => clearImmediate(ticker))).toEqual(doubled(40));
		expect(turnsOfItems.size).toBe(40);
	});

	it.each([false, true])("delivers the items before the error of its input (async: %s)", async (isAsync) => {
		function* broken(): Generator<number> {
			yield* range(300);
			throw new Error("disk full");
		}
		const brokenAsync = async function* (): AsyncGenerator<number> {
			yield* broken();
		};
		const input = isAsync ? brokenAsync : broken;
		const results: number[] = [];
		const read = async (): Promise<void> => {
			for await (const result of runtime.spawnMap(double, input())) results.push(result);
		};
		await expect(read()).rejects.toThrow(/^disk full$/);
		expect(results).toEqual(doubled(300));
		await expect(runtime.spawnMap(double, input())).rejects.toThrow(/^disk full$/);
		await expect(toArray(runtime.spawnMap(double, input()).outcomes())).rejects.toThrow(/^disk full$/);
	});

	it.each([
		["abc", undefined, "the input is a string"],
		[Promise.resolve([]), undefined, "the input is a promise; await it first"],
		[countingSource, undefined, "the input is a function; call it"],
		[{ a: 1 }, undefined, "must be an array, an iterable or an async iterable, not { a: 1 }"],
		[undefined, undefined, "not undefined"],
		[[], 4, "the options must be an object"],
		[[], { concurrency: 0 }, "concurrency must be a whole number of at least 1, or Infinity, not 0"],
		[[], { chunk: 1.5 }, "chunk must be a whole number"],
		[[], { ordered: "no" }, "ordered must be true or false"],
		[[], { timeout: 5 }, 'unknown option "timeout"'],
	])("refuses the input %o with the options %o", (input, options, message) => {
		const invalid = expect.objectContaining({ code: "SKEIN_MAP_INVALID", message: expect.stringContaining(message) });
		expect(() => runtime.spawnMap(double, input as number[], options as never)).toThrow(invalid);
	});
});

describe("chunks", () => {
	const callsOf = async (work: () => PromiseLike<unknown>): Promise<number> => {
		const before = runtime.tasks().finished;
		await work();
		return runtime.tasks().finished - before;
	};

	it("makes few calls for short items, also of an async function", async () => {
		expect(await callsOf(() => runtime.spawnMap(double, range(50_000)))).toBeLessThan(2_500);
		expect(await callsOf(() => runtime.spawnMap(doubleAsync, range(50_000)))).toBeLessThan(5_000);
	});

	it("makes one call for each item with a chunk of 1", async () => {
		expect(await callsOf(() => runtime.spawnMap(double, range(300), { chunk: 1 }))).toBe(300);
	});

	it("runs each item once, whichever of them end their chunks (W281, W282)", async () => {
		const runs = counters(20_000);
		const mixed = runtime.spawnMap((n) => {
			Atomics.add(runs, n, 1);
			if (n % 211 === 0) return nextTurn(n);
			if (n % 307 === 0) currentTask().signal.throwIfAborted();
			if (n % 401 === 0) throw new Error("expected");
			if (n % 2_003 === 0) Atomics.wait(runs, n, 1, 10);
			return n % 2 === 0 ? n : Promise.resolve(n);
		}, range(20_000));
		const outcomes = await toArray(mixed.outcomes());
		expect(outcomes.map(({ value }) => value)).toEqual(range(20_000).map((n) => (n % 401 || n === 0 ? n : undefined)));
		expect(new Set(runs)).toEqual(new Set([1]));
	});

	it("gives each item a task of its own", async () => {
		const ids = await runtime.spawnMap(() => currentTask().id, range(2_000));
		expect(new Set(ids).size).toBe(2_000);
	});

	it("copies a result before the next item can change it", async () => {
		expect(await runtime.spawnMap(reuseResult, range(5_000))).toEqual(range(5_000).map((n) => ({ n })));
	});

	it("lets items wait for each other", async () => {
		const arrived = counters(1);
		const all = await runtime.spawnMap(
			async (n) => {
				Atomics.add(arrived, 0, 1);
				while (Atomics.load(arrived, 0) < 200) await new Promise((resolve) => setTimeout(resolve, 5));
				return n;
			},
			range(200),
			{ chunk: 50 },
		);
		expect(all).toEqual(range(200));
	});

	it("has no more items in flight than its concurrency", async () => {
		const running = counters(1);
		const together = await runtime.spawnMap(
			async () => {
				const count = Atomics.add(running, 0, 1) + 1;
				await new Promise((resolve) => setTimeout(resolve, 2));
				Atomics.sub(running, 0, 1);
				return count;
			},
			range(100),
			{ concurrency: 3 },
		);
		expect(Math.max(...together)).toBeLessThanOrEqual(3);
	});
});

describe("reading", () => {
	it("delivers other results while the first item blocks its thread, if the order does not matter", async () => {
		const gate = counters(1);
		const map = runtime.spawnMap(
			(n) => {
				if (n === 0) Atomics.wait(gate, 0, 0);
				return n;
			},
			range(1_000),
			{ ordered: false },
		);
		const results: number[] = [];
		for await (const n of map) {
			if (results.push(n) < 999) continue;
			Atomics.store(gate, 0, 1);
			Atomics.notify(gate, 0);
		}
		expect(results.at(-1)).toBe(0);
		expect(results.toSorted((a, b) => a - b)).toEqual(range(1_000));
	});

	const settled = (): Promise<void> => vi.waitFor(() => expect(runtime.tasks().running).toBe(0), 30_000);

	it("pulls little ahead of a slow reader, and closes its input when the loop is left", async () => {
		const { state, items } = countingSource();
		const map = runtime.spawnMap(double, items);
		for await (const result of map) {
			await settled();
			if (result === 10) break;
		}
		expect(state.pulled).toBeLessThan(5_000);
		expect(state.isClosed).toBe(true);
		expect(map.status).toBe("cancelled");
	});

	it("stops ahead of a slow reader when its results become large, although their items were pulled", async () => {
		const ran = counters(1);
		const map = runtime.spawnMap((n) => largeFrom3(n, ran), range(300), { chunk: 300 });
		const results = map[Symbol.asyncIterator]();
		await results.next();
		await vi.waitFor(() => expect([ran[0]! > 50, runtime.metrics().pending]).toEqual([true, 0]), 30_000);
		expect(ran[0]).toBeLessThan(250);
		let rest = 0;
		while ((await results.next()).done !== true) rest += 1;
		expect(rest).toBe(299);
	});

	it("destroys an idle stream when the loop is left or an item fails", async () => {
		const [left, failing] = [1, 700].map((n) => {
			const stream = new Readable({ objectMode: true, read: () => undefined });
			stream.push(n);
			return stream;
		});
		for await (const _ of runtime.spawnMap(double, left!)) break;
		await expect(runtime.spawnMap(failAt700, failing!)).rejects.toThrow(OddError);
		expect([left!.destroyed, failing!.destroyed]).toEqual([true, true]);
	});

	it("ends with its task while its input is idle", async () => {
		const state = counters(1);
		const task = runtime.spawnFn(mapIdleStream, state);
		await vi.waitFor(() => expect(Atomics.load(state, 0)).toBe(1), 30_000);
		task.abort();
		await task.outcome();
		expect(Atomics.load(state, 0)).toBe(2);
	}, 60_000);

	it("ends with its runtime while its input is idle", async () => {
		const own = await createRuntime({ pool: { threads: 0 } });
		const idle = new Readable({ read() {} });
		const error = own.spawnMap(echo, idle).catch((error: unknown) => error);
		await own.shutdown();
		expect(await error).toMatchObject({ code: "SKEIN_TASK_CANCELLED", cause: { code: "SKEIN_RUNTIME_CLOSED" } });
		expect(idle.destroyed).toBe(true);
	});

	it("cancels an idle web stream when the loop is left, and unlocks one that has ended", async () => {
		const cancel = vi.fn();
		const idle = new ReadableStream<number>({ start: (controller) => controller.enqueue(1), cancel });
		for await (const _ of runtime.spawnMap(double, idle)) break;
		expect(cancel).toHaveBeenCalledOnce();
		const whole = Readable.toWeb(Readable.from(range(3)));
		expect(await runtime.spawnMap(double, whole)).toEqual(doubled(3));
		expect([idle.locked, whole.locked]).toEqual([false, false]);
	});

	it("pulls a bounded number of items past one that does not end", async () => {
		const { state, items } = countingSource();
		const map = runtime.spawnMap(
			(n) => (n === 0 ? new Promise((end) => currentTask().signal.addEventListener("abort", end)) : n),
			items,
		);
		const first = toArray(map).catch((error: unknown) => error);
		await vi.waitFor(() => expect([state.pulled, runtime.tasks().running]).toEqual([4_096, 1]), 30_000);
		map.abort();
		expect(await first).toMatchObject({ code: "SKEIN_TASK_CANCELLED" });
	});

	it("resolves calls of next() that overlap in order", async () => {
		const iterator = runtime.spawnMap(doubleLater, range(3))[Symbol.asyncIterator]();
		const steps = await Promise.all(range(4).map(() => iterator.next()));
		expect(steps.map(({ value }) => value)).toEqual([0, 2, 4, undefined]);
	});

	it("runs without a reader, and can be awaited later and twice", async () => {
		const map = runtime.spawnMap(double, range(5_000));
		await vi.waitFor(() => expect(map.status).toBe("ok"), 30_000);
		expect(await map).toEqual(doubled(5_000));
		expect(await map).toBe(await map);
		expect(() => map.outcomes()).toThrow("is read with await, so outcomes() cannot read it");
	});

	it("refuses a second loop, which would get only a part of the results", async () => {
		const map = runtime.spawnMap(double, range(50));
		const first = runtime.spawnMap(double, map);
		expect(() => runtime.spawnMap(echo, map)).toThrow("is read with for await already");
		expect(await first).toHaveLength(50);
		await expect(toArray(map)).rejects.toMatchObject({ code: "SKEIN_MAP_INVALID" });
	});

	it("pulls its input in the async context of its start", async () => {
		const storage = new AsyncLocalStorage<string>();
		function* stores(): Generator<unknown> {
			for (const _ of range(500)) yield storage.getStore();
		}
		const map = storage.run("start", () => runtime.spawnMap(echo, stores()));
		expect(new Set(await storage.run("reader", () => toArray(map)))).toEqual(new Set(["start"]));
	});
});

describe("errors", () => {
	it("throws the item's own error with its index and both stacks, and stops", async () => {
		const { state, items } = countingSource();
		const error = (await runtime.spawnMap(failAt700, items).catch((thrown: unknown) => thrown)) as Error;
		expect(error).toBeInstanceOf(OddError);
		expect(error).toMatchObject({
			itemIndex: 700,
			message: expect.stringMatching(/^bad number \(item 700 of spawnMap/),
		});
		expect(error.stack).toMatch(/item 700 of[\s\S]*failAt700[\s\S]*spawned ---[\s\S]*map\.test\.ts/);
		expect(state.isClosed).toBe(true);
	});

	it("delivers all results before the failed item to an ordered loop", async () => {
		const results: number[] = [];
		const read = async (): Promise<void> => {
			for await (const n of runtime.spawnMap(failEvery100, range(5_000), { chunk: 30 })) results.push(n);
		};
		await expect(read()).rejects.toMatchObject({ itemIndex: 99 });
		expect(results).toEqual(range(99));
	});

	it("continues after errors with outcomes(), even if it is called after the first one", async () => {
		const map = runtime.spawnMap(failEvery100, range(3_000));
		await runtime.spawnMap(double, range(3_000));
		const expected = range(3_000).map((n) =>
			n % 100 === 99
				? { index: n, item: n, status: "threw", error: new Error(`bad ${n}`) }
				: { index: n, item: n, status: "ok", value: n },
		);
		expect(await toArray(map.outcomes())).toEqual(expected);
	});

	it("names the item that threw something other than an error", async () => {
		const map = runtime.spawnMap((n) => (n === 1 ? Promise.reject("no") : n), range(3));
		await expect(map).rejects.toMatchObject({ code: "SKEIN_MAP_ITEM", cause: "no", itemIndex: 1 });
	});

	it("fails only the item or result that cannot be sent", async () => {
		const items: unknown[] = range(3_000);
		items[1_500] = { onDone: () => undefined };
		const map = runtime.spawnMap((item) => (item === 2_500 ? { mark: Symbol("a") } : item), items);
		const failed = (await toArray(map.outcomes())).filter(({ status }) => status !== "ok");
		expect(failed).toMatchObject([
			{ index: 1_500, error: { code: "SKEIN_CODEC_UNSENDABLE", message: expect.stringContaining(".onDone") } },
			{ index: 2_500, error: { code: "SKEIN_CODEC_UNSENDABLE", message: expect.stringContaining(".mark") } },
		]);
	});
});

describe("values", () => {
	it("sends instances, cycles, errors, large buffers and shared values among plain items", async () => {
		const cycle: { self?: unknown } = {};
		cycle.self = cycle;
		const special = [
			Object.assign(new Money(), { cents: 5 }),
			cycle,
			new RangeError("a value"),
			new Uint8Array(20_000).fill(7),
			"x".repeat(100_000),
			undefined,
			new Map([[1, new Date(5)]]),
		];
		const items = special.flatMap((value) => [...range(200), value]);
		expect(await runtime.spawnMap(echo, items, { chunk: 64 })).toStrictEqual(items);
		const shared = await runtime.run(() => share({ large: true }));
		expect(await runtime.spawnMap(echo, [1, shared, 2], { chunk: 64 })).toEqual([1, { large: true }, 2]);
	});

	it("moves the items that transfer() has marked", async () => {
		const buffers = range(100).map((n) => transfer(Uint8Array.of(n)));
		expect(await runtime.spawnMap((bytes) => bytes[0], buffers, { chunk: 10 })).toEqual(range(100));
		expect(new Set(buffers.map(({ length }) => length))).toEqual(new Set([0]));
	});

	it("streams an item that is an async iterable", async () => {
		const base = { n: 10 };
		const inputs = [Readable.from([1, 2]), Readable.from([3])] as AsyncIterable<number>[];
		const counts = await runtime.spawnMap(async (numbers) => base.n + (await toArray(numbers)).length, inputs);
		expect(counts).toEqual([12, 11]);
	});
});

describe("closures", () => {
	it.each([3, 100_000])("decodes %i captured numbers once in each thread", async (length) => {
		const table = range(length);
		const runs = counters(1);
		const map = runtime.spawnMap(
			(n) => {
				const isNew = !seen.has(table);
				seen.add(table);
				Atomics.add(runs, 0, 1);
				return { value: table[n % table.length], newIn: isNew ? threadId : undefined };
			},
			range(2_000),
			{ chunk: 10 },
		);
		table.fill(-1);
		const results = await map;
		expect(results.map(({ value }) => value)).toEqual(range(2_000).map((n) => n % length));
		const threads = results.flatMap(({ newIn }) => newIn ?? []);
		expect(threads).toEqual([...new Set(threads)]);
		expect(runs[0]).toBe(2_000);
	});

	it("copies each result at once, also in chunks that have waited for the captured variables", async () => {
		const table = range(1_000);
		// In the first round, a thread may get the chunks one by one.
		for (const _ of range(5)) {
			const results = await runtime.spawnMap((n) => Object.assign(scratch, { n: table[n]! }), range(8), { chunk: 1 });
			expect(results).toEqual(range(8).map((n) => ({ n })));
		}
	});

	it("waits for a captured result that is kept, and reads it together with other variables", async () => {
		const table = range(5_000);
		const kept = runtime.spawnFn(echo, range(50_000)).keep() as unknown as number[];
		const sums = await runtime.spawnMap((n) => table[n]! + kept[n]!, range(1_000));
		expect(sums).toEqual(doubled(1_000));
	});

	it.each([0, 5_000])("copies a variable with references at the start, with %i other numbers", async (length) => {
		const other = length === 0 ? undefined : range(length);
		await using shared = await runtime.run(() => share([7]));
		const job = { shared, runs: counters(1), list: [1], weights: Float64Array.of(2), day: new Date(3) };
		const map = runtime.spawnMap(() => {
			Atomics.add(job.runs, 0, 1);
			return [job.shared, job.list[0], job.weights[0], job.day.getTime(), other?.length ?? 0];
		}, range(20));
		job.list[0] = -1;
		job.weights[0] = -1;
		job.day.setTime(-1);
		expect(await map).toEqual(range(20).map(() => [[7], 1, 2, 3, length]));
		expect(job.runs[0]).toBe(20);
	});

	it("copies the variables at the start also for items that are streams", async () => {
		const prefix = ["a"];
		const map = runtime.spawnMap(
			async (letters) => prefix[0]! + (await letters[Symbol.asyncIterator]().next()).value,
			[Readable.from(["b"]), Readable.from(["c"])],
		);
		prefix[0] = "changed";
		expect(await map).toEqual(["ab", "ac"]);
	});

	it("refuses a captured value that cannot be sent, before anything runs", () => {
		const options = { onDone: [() => undefined] };
		expect(() => runtime.spawnMap(() => options, [1])).toThrow("captured variable 1, .onDone[0]");
	});

	it("maps inside a task, in chunks", async () => {
		const before = runtime.metrics().completed;
		expect(await runtime.spawnMap(sumOfMap, [20_000, 10])).toEqual([(3 * 19_999 * 20_000) / 2, 135]);
		expect(runtime.metrics().completed - before).toBeLessThan(2_000);
	});
});
