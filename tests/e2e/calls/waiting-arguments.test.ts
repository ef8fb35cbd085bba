// Calls that wait for an argument, and functions that return the same object each time.
import { once } from "node:events";
import { Readable } from "node:stream";
import { actor, createRuntime, currentTask, distributed, type Runtime, spawnActor } from "skein";
import { share } from "skein/objects";
import { afterAll, beforeAll, expect, it } from "vitest";

const reused = { n: 0 };
export const fill = distributed((n: number, _?: unknown) => Object.assign(reused, { n }));
export const zeros = distributed((length: number) => new Uint8Array(length));
export const never = distributed(() => once(currentTask().signal, "abort"));
export const sum = distributed(async (first: number, others: AsyncIterable<number>) => {
	let total = first;
	for await (const n of others) total += n;
	return total;
});
export const echo = distributed((value: unknown) => value);

type Late = "a Blob" | "a shared value";

const row = { n: 0, bytes: new Uint8Array(1), late: undefined as unknown };
export const prepareRow = distributed(async (kind: Late) => {
	row.late = kind === "a Blob" ? new Blob(["a"]) : await share(new Uint8Array(200_000));
});
/** The result changes as soon as it was returned, as it would in the next call. */
export const returnRow = distributed(() => {
	const set = (n: number) => Object.assign(row, { n }).bytes.fill(n);
	set(1);
	queueMicrotask(() => set(2));
	return row;
});
export const yieldRow = distributed(async function* () {
	const value = { n: 1, blob: new Blob(["a"]) };
	// The value changes while its Blob is read.
	value.blob.arrayBuffer = () => {
		value.n = 2;
		return Blob.prototype.arrayBuffer.call(value.blob);
	};
	yield value;
});

export class Echo {
	echo(value: unknown): unknown {
		return value;
	}
}
actor(Echo);

export class Counter {
	readonly #state = { n: 0, padding: "" };
	async next(bytes: number): Promise<{ n: number }> {
		return Object.assign(this.#state, { n: this.#state.n + 1, padding: "x".repeat(bytes) });
	}
}
actor(Counter);

const range = (length: number): number[] => Array.from({ length }, (_, n) => n);

let runtime: Runtime;
beforeAll(async () => {
	runtime = await createRuntime({ pool: { threads: 1 } });
});
afterAll(() => runtime.shutdown());

it("a kept result is copied before the next call can change it, also the first one of a thread", async () => {
	await using fresh = await createRuntime({ pool: { threads: 1 } });
	for (const _ of ["the thread loads the object store", "it has loaded it"]) {
		const rows = await Promise.all(range(50).map((n) => fresh.spawnFn(fill, n).keep().value()));
		expect(rows.map(({ n }) => n)).toEqual(range(50));
	}
});

it.each([0, 100_000])(
	"a thread's first kept result of %i bytes is copied before its actor continues",
	async (bytes) => {
		await using fresh = await createRuntime({ pool: { threads: 1 } });
		const counter = fresh.run(() => spawnActor(Counter));
		await counter.next(0);
		const rows = await Promise.all(range(10).map(() => counter.next(bytes).keep().value()));
		expect(rows.map(({ n }) => n - 2)).toEqual(range(10));
	},
);

it("a result is copied before the next call can change it, if both have waited for one kept result", async () => {
	await runtime.spawnMap(fill, range(200), { chunk: 1 });
	for (const _ of range(3)) {
		await using table = runtime.spawnFn(zeros, 200_000).keep();
		const rows = await Promise.all(range(50).map((n) => runtime.spawnFn(fill, n, table)));
		expect(rows.map(({ n }) => n)).toEqual(range(50));
	}
});

it.each<Late>(["a Blob", "a shared value"])("a result with %s is copied before it can change", async (kind) => {
	await runtime.spawnFn(prepareRow, kind);
	const { n, bytes } = await runtime.spawnFn(returnRow);
	expect([n, bytes[0]]).toEqual([1, 1]);
});

it("a value of a stream with a Blob is copied before it can change", async () => {
	const values: number[] = [];
	for await (const { n } of runtime.spawnStream(yieldRow)) values.push(n);
	expect(values).toEqual([1]);
});

it("a stream can follow an argument that is not ready", async () => {
	const one = runtime.spawnFn(echo, 1).keep() as unknown as number;
	const blob = new Blob(["a"]);
	const call = runtime.spawnFn(sum, one, Readable.from([2, 3]));
	const map = runtime.spawnMap((others: AsyncIterable<number>) => sum(blob.size, others), [Readable.from([4])]);
	expect([await call, await map]).toEqual([6, [5]]);
});

it("a message that is aborted while it waits for a kept result does not hold up later ones", async () => {
	await runtime.run(async () => {
		await using pending = runtime.spawnFn(never).keep();
		const receiver = spawnActor(Echo);
		await receiver.echo(0);
		const [aborted, later] = [receiver.echo(pending), receiver.echo(1)];
		aborted.abort();
		expect(await later).toBe(1);
	});
});
