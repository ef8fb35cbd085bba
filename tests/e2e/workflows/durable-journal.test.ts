// Tests what durable functions can wait for, for each store of runs: steps and their errors, time, signals and runs.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createRuntime, type Runtime } from "skein";
import { durable, durableRun, waitFor } from "skein/durable";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from "vitest";
import {
	askChild,
	askFailing,
	awaitApproval,
	awaitForever,
	double,
	order,
	overtime,
	PLACES,
	refund,
	tryStep,
	WAITS,
	WORKS,
	waitsAs,
	worksAs,
} from "../fixtures/workflows.js";
import { openStore, STORES, type TestStore } from "./durable-store.js";

let log: string;
beforeEach(() => {
	log = join(mkdtempSync(join(tmpdir(), "skein-journal-")), "log");
	writeFileSync(log, "");
});
afterEach(() => rmSync(join(log, ".."), { recursive: true, force: true }));
const lines = (): string[] => readFileSync(log, "utf8").split("\n").slice(0, -1);

describe.each(STORES)("with the runs in %s", (kind) => {
	let store: TestStore;
	let runtime: Runtime;
	beforeAll(async () => {
		store = await openStore(kind);
		runtime = await createRuntime({ pool: { threads: 1 }, durable: store.config, control: "127.0.0.1:0" });
	});
	beforeEach((context) => {
		if (store.missing !== undefined) context.skip(store.missing);
	});
	afterAll(async () => {
		await runtime.shutdown();
		await store[Symbol.asyncDispose]();
	});

	it("wherever its thread ends, a run comes to the same outcome, and only the step that was cut off runs again", () =>
		runtime.run(async () => {
			for (const place of PLACES) {
				writeFileSync(log, "");
				const run = await durable().spawnFn(order, log, place);
				await run.signal("approval", "yes");
				expect([place, await run.result()]).toEqual([place, "RangeError declined, too late, 42, yes"]);
				const effects = ["charge", "double", "send"].flatMap((effect) =>
					place === `in ${effect}` ? [effect, effect] : [effect],
				);
				expect([place, ...lines()]).toEqual([place, ...effects]);
				const seen = (await run.journal()).map(({ what, name }) => (what === "step" ? name : what));
				expect(seen.filter((what) => what !== "bank")).toEqual(["charge", "sleep", "call", "run", "signal", "send"]);
			}
		}));

	/** As the page of the dashboard does it when somebody has opened it. */
	async function tellByDashboard(id: string, name: string, value: string): Promise<unknown[]> {
		const opened = await fetch(runtime.dashboard, { redirect: "manual" });
		const cookie = opened.headers.get("set-cookie")!.split(";")[0]!;
		const asked = new URLSearchParams({ how: "signal", id, name, value });
		const response = await fetch(new URL(`/run?${asked}`, runtime.dashboard), { method: "POST", headers: { cookie } });
		return [response.status, await response.text()];
	}

	it("many runs wait for runs of their own on one thread, and none blocks the others", () =>
		runtime.run(async () => {
			const numbers = Array.from({ length: 40 }, (_, number) => number);
			const runs = await durable.many(numbers.map((number) => [askChild, number] as const));
			const results = await Promise.all(runs.map((run) => run.result()));
			expect(results).toEqual(numbers.map((number) => 2 * number));
		}));

	it("a run gets signals in order, also those that came before it waited, and holds no thread meanwhile", () =>
		runtime.run(async () => {
			const run = await durable().spawnFn(awaitApproval, log);
			await expect.poll(() => run.status()).toBe("sleeping");
			expect(runtime.metrics().running).toBe(0);
			expect(await durableRun(run.id).signal("approval", { by: "ann" })).toBe(true);
			expect(await tellByDashboard(run.id, "approval", "bob")).toEqual([200, "null"]);
			expect(await run.result()).toEqual([{ by: "ann" }, "bob", "SKEIN_DURABLE_TIMEOUT"]);
			expect(await run.signal("approval", "late")).toBe(false);
			expect(await tellByDashboard(run.id, "approval", "late")).toEqual([
				503,
				expect.stringMatching(/it cannot receive/),
			]);
			await expect(durableRun("none").signal("approval")).rejects.toMatchObject({ code: "SKEIN_DURABLE_UNKNOWN" });
			await expect(waitFor("approval")).rejects.toMatchObject({ code: "SKEIN_DURABLE_OUTSIDE" });
		}));

	it("a run that still waits after an outcome holds no thread, and one that works outside of a step continues", () =>
		runtime.run(async () => {
			const shapesOf = <T extends object>(all: T) => Object.keys(all) as (keyof T)[];
			const working = await durable.many(shapesOf(WORKS).map((shape) => [worksAs, shape, log] as const));
			await expect.poll(lines).toHaveLength(working.length);
			const waiting = await durable.many(shapesOf(WAITS).map((shape) => [waitsAs, shape] as const));
			const statuses = (runs: typeof waiting) => Promise.all(runs.map((run) => run.status()));
			await expect.poll(() => statuses(waiting)).toEqual(waiting.map(() => "sleeping"));
			expect(await statuses(working)).toEqual(working.map(() => "running"));
			writeFileSync(`${log}.done`, "");
			for (const run of working) expect(await run.result()).toBe("done");
			expect(lines()).toHaveLength(working.length);
			for (const run of waiting) await run.signal("answer", 42);
			for (const run of waiting) expect(await run.result()).toBe(42);
		}));

	it("a retried run repeats the calls whose errors made it fail", () =>
		runtime.run(async () => {
			const run = await durable({ retries: 1 }).spawnFn(askFailing, log);
			expect(await run.result()).toBe("sent");
			expect(lines()).toEqual(["asks", "fails", "asks", "sends"]);
		}));

	it("cancelling a run cancels the calls that it has made, except for one with a key of its own", () =>
		runtime.run(async () => {
			const run = await durable().spawnFn(awaitForever, log);
			await expect.poll(lines).toHaveLength(3);
			const made = lines().find((line) => line.startsWith("made"))!;
			const [child, kept] = made
				.split(" ")
				.slice(1)
				.map((id) => durableRun(id));
			await run.cancel();
			expect(await child!.status()).toBe("cancelled");
			expect(await kept!.status()).not.toBe("cancelled");
			await kept!.cancel();
		}));

	it("a refund stays in effect: the failed step is not retried, and the run fails at once", () =>
		runtime.run(async () => {
			const run = await durable({ retries: 5 }).spawnFn(refund, log);
			await expect(run.result()).rejects.toThrow("no stock");
			expect(lines()).toEqual(["charge", "send", "refund"]);
		}));

	it("a function that takes longer than its timeout has failed, and counts its attempts", () =>
		runtime.run(async () => {
			const run = await durable({ retries: 1 }).spawnFn(overtime, log);
			await expect(run.result()).rejects.toMatchObject({ code: "SKEIN_TASK_DEADLINE" });
			expect(lines()).toEqual(["attempt 0", "attempt 1"]);
		}));

	it("thousands of calls are stored in one go, and whoever waits for all results gets them", () =>
		runtime.run(async () => {
			const numbers = Array.from({ length: 1_000 }, (_, number) => number);
			const runs = await durable.many(numbers.map((number) => [double, number] as const));
			const results = await Promise.all(runs.map((run) => run.result()));
			expect(results).toEqual(numbers.map((number) => 2 * number));
		}));

	it("a step can have retries and a timeout of its own", () =>
		runtime.run(async () => {
			expect(await (await durable().spawnFn(tryStep, log)).result()).toBe("answered");
			expect(lines()).toEqual(["asked", "asked"]);
		}));
});
