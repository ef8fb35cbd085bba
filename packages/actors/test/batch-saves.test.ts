import { setImmediate as turn } from "node:timers/promises";
import type { StateStore, StateWrite } from "@skein/kernel";
import { RESPONSE_TIMEOUT_MS } from "@skein/kernel/database-client";
import { createVirtualClock } from "@skein/testkit";
import { expect, it } from "vitest";
import { batchSaves } from "../src/state/batch-saves.js";

type Results = readonly (number | undefined)[];

interface Request {
	readonly names: readonly string[];
	/** By default, revision 0 is a conflict, and any other is incremented. */
	answer(results?: Results): void;
	fail(error: Error): void;
}

/** A store whose requests stay in flight until the test ends them. */
function setUp({ hasSaveMany = true } = {}) {
	const requests: Request[] = [];
	const saveMany = (writes: readonly StateWrite[]): Promise<Results> =>
		new Promise((resolve, fail) => {
			const usual = writes.map(({ revision }) => (revision === 0 ? undefined : revision + 1));
			requests.push({ names: writes.map(({ name }) => name), answer: (results = usual) => resolve(results), fail });
		});
	const backend: StateStore = {
		load: async () => undefined,
		save: async (name, bytes, revision) => (await saveMany([{ name, bytes, revision }]))[0],
		...(hasSaveMany && { saveMany }),
		delete: async () => true,
		close: async () => undefined,
	};
	const clock = createVirtualClock();
	const store = batchSaves(backend, clock);
	const save = (name: unknown, revision = 1, size = 1) =>
		store.save(String(name), new Uint8Array(size), revision).catch((error: Error) => error.message);
	return { store, save, requests, clock };
}

it("B1: saves leave in ten batches of 500 at a time, and each gets its own result", async () => {
	const { save, requests } = setUp();
	const saves = Array.from({ length: 5_200 }, (_, at) => save(at, at));
	await turn();
	expect(requests.map(({ names }) => names.length)).toEqual(Array(10).fill(500));
	requests[3]!.answer();
	await turn();
	expect(requests[10]!.names).toHaveLength(200);
	for (const { answer } of requests) answer();
	expect(await Promise.all(saves)).toEqual(saves.map((_, at) => (at === 0 ? undefined : at + 1)));
});

it("B3: the 1,000 saves of a drain use all ten connections", async () => {
	const { save, requests } = setUp();
	for (let at = 0; at < 1_000; at += 1) void save(at);
	await turn();
	expect(requests.map(({ names }) => names.length)).toEqual(Array(10).fill(100));
});

it("a batch has no name twice, and at most 1 MiB", async () => {
	const { save, requests } = setUp();
	void [save("a"), save("b"), save("a"), save("c", 1, 600_000), save("d", 1, 600_000), save("e", 1, 2e6), save("f")];
	await turn();
	expect(requests.map(({ names }) => names.join(""))).toEqual(["ab", "ac", "d", "e", "f"]);
});

it("B2: a queued save outwaits a slow store, and fails with one that does not work", async () => {
	const { store, save, requests, clock } = setUp({ hasSaveMany: false });
	const saves = Array.from({ length: 258 }, (_, at) => save(at));
	expect(requests).toHaveLength(256);
	clock.advance(RESPONSE_TIMEOUT_MS);
	const [, last] = [save("recent"), save("last")];
	requests[0]!.answer();
	await turn();
	requests[1]!.fail(new Error("no response"));
	expect(await Promise.all([saves[1], saves[257]])).toEqual(["no response", "no response"]);
	expect(requests.slice(256).flatMap(({ names }) => names)).toEqual(["256", "recent"]);
	await store.close();
	expect(await last).toMatch("the node stopped before");
});

it("too few results of saveMany are an error, and not a conflict", async () => {
	const { save, requests } = setUp();
	const saves = [save("a"), save("b")];
	await turn();
	requests[0]!.answer([2]);
	expect(await Promise.all(saves)).toEqual(Array(2).fill(expect.stringContaining("one result for each")));
});
