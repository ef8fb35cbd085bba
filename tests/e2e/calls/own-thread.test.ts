import { currentTask, distributed, place, spawnFn, spawnMap, spawnStream } from "skein";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { signUp } from "../fixtures/welcome.ts";

vi.mock("../fixtures/mailer.ts", () => ({ send: async (to: string) => `mocked ${to}` }));

// `skein/vitest` does this for users. In this repository, tests use threads unless they do this.
const realm = globalThis as unknown as Record<symbol, boolean>;
const MARK = Symbol.for("skein.ownThread");
beforeAll(() => {
	realm[MARK] = true;
});
afterAll(() => {
	realm[MARK] = false;
});

const next = distributed((n: number): number => n + 1);
const nested = distributed(async (n: number): Promise<number> => 10 * (await spawnFn(next, n)));
const count = distributed(async function* (to: number): AsyncGenerator<number> {
	for (let n = 0; n < to; n += 1) yield n;
});
const fail = distributed((): void => {
	throw new RangeError("too far");
});
const wait = distributed(async (): Promise<void> => {
	const { signal } = currentTask();
	await new Promise((resolve) => signal.addEventListener("abort", resolve));
});
const later = distributed((date: Date): Date => new Date(date.getTime() + 1));
const change = distributed((list: number[]): number => list.push(1));

describe("calls in the thread of the test", () => {
	it("meet its mocks, also those of a module that is imported again", async () => {
		expect(await signUp("ann")).toBe("signed up, mocked ann");
		vi.resetModules();
		vi.doMock("../fixtures/mailer.ts", () => ({ send: async () => "second" }));
		const again = await import("../fixtures/welcome.ts");
		expect(await again.signUp("ann")).toBe("signed up, second");
	});

	it("are calls all the same: encoded, nested, streamed, aborted, ended by their deadline", async () => {
		const list = [1];
		expect(await spawnFn(change, list)).toBe(2);
		expect(list).toEqual([1]);
		expect(() => spawnFn(next, (() => 1) as never)).toThrow("a function cannot cross threads");
		expect(await spawnFn(nested, 1)).toBe(20);
		const seen: number[] = [];
		for await (const n of spawnStream(count, 3_000)) seen.push(n);
		expect(seen).toHaveLength(3_000);
		await expect(spawnFn(fail)).rejects.toThrow(RangeError);
		const handle = spawnFn(wait);
		handle.abort();
		expect(await handle.outcome()).toEqual({ status: "cancelled" });
		await expect(place().withTimeout("20ms").spawnFn(wait)).rejects.toThrow("did not finish within the 20 ms");
	});

	it("include the items of a map, with a function or a closure", async () => {
		const numbers = Array.from({ length: 3_000 }, (_, n) => n);
		const factor = 3;
		expect(await spawnMap(next, numbers)).toEqual(numbers.map((n) => n + 1));
		expect(await spawnMap((n) => n * factor, numbers)).toEqual(numbers.map((n) => n * factor));
	});

	it("continue under fake timers, also with dates", async () => {
		vi.useFakeTimers();
		try {
			expect(await spawnFn(nested, 2)).toBe(30);
			expect((await spawnFn(later, new Date(5))).getTime()).toBe(6);
		} finally {
			vi.useRealTimers();
		}
	});
});
