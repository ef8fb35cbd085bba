// Tests what workflows and their readers do when the store refuses a request or responds late. The time is simulated.
import { setTimeout as pause } from "node:timers/promises";
import { RunMemory, type RunStore } from "@skein/durable/service";
import { type ErrorCode, realClock, SkeinError } from "@skein/kernel";
import { Runtime } from "@skein/runtime";
import { afterEach, expect, it, vi } from "vitest";
import { currentRun, durable, step } from "../src/durable.js";
import { distributed } from "../src/index.js";
import { storedRuns } from "../src/internal/dashboard-jobs.js";
import { explore } from "../src/testing.js";

const sample = await new RunMemory({ now: () => 0, lease: 1, keep: 1 }).open(realClock);
/** The methods of the store of every simulated node. */
const stores = Object.getPrototypeOf(sample) as RunStore;
await sample.close();

const options = (name: string) => ({ id: `store-faults/${name}`, module: import.meta.url, idempotent: true }) as const;
const simulate = (program: () => Promise<void>): Promise<void> =>
	explore(program, { nodes: 1, faults: false, runs: 1 });

afterEach(() => void vi.restoreAllMocks());

let refuse: () => void;
const child = distributed(options("child"), () => pause(300, "shipped"));
const parent = distributed(options("parent"), async () => {
	await step("refuse", () => refuse());
	try {
		const run = await durable().spawnFn(child);
		await run.signal("paid");
		return await run.result();
	} catch {
		return step("refund", () => "refunded");
	}
});

it.each<["add" | "signal" | "ended", ErrorCode, string]>([
	["add", "SKEIN_CONFIG_INVALID", "failed"],
	["signal", "SKEIN_TRANSPORT_DENIED", "failed"],
	["ended", "SKEIN_CONFIG_INVALID", "failed"],
	["ended", "SKEIN_DURABLE_FORMAT", "failed"],
	["ended", "SKEIN_DURABLE_FULL", "completed"],
])("a workflow does not get the error of a store that refuses %s once with %s", (method, code, status) =>
	simulate(async () => {
		const spy = vi.spyOn(stores, method);
		refuse = () => void spy.mockRejectedValueOnce(new SkeinError(code, "refused"));
		const run = await durable().spawnFn(parent);
		await pause(10_000);
		const before = await run.status();
		if (before === "failed") await run.retry!();
		expect([await run.result(), before]).toEqual(["shipped", status]);
	}),
);

let tries = 0;
const answer = distributed(options("answer"), async () => {
	if (tries++ === 0) throw new Error("model down");
	await currentRun().write("whole");
});

it("a stream has the last items of a failed run that is retried and completes before its status is read", () =>
	simulate(async () => {
		tries = 0;
		const run = await durable().spawnFn(answer);
		await expect(run.result()).rejects.toThrow("model down");
		vi.spyOn(stores, "output").mockImplementationOnce(async function (this: RunStore, ...args) {
			const page = await this.output(...args);
			await this.retry(run.id);
			await this.ended(run.id, undefined);
			return page;
		});
		expect((await run.stream!().next()).value).toEqual({ offset: 0, value: "whole" });
	}));

it("a gateway's stream does not end as completed if it lacks the items of a retry", () =>
	simulate(async () => {
		tries = 0;
		const run = await durable().spawnFn(answer);
		await expect(run.result()).rejects.toThrow("model down");
		// A reader that has items looks for missing marks after it has read the status.
		vi.spyOn(stores, "lastOutput").mockImplementationOnce(async function (this: RunStore, ...args) {
			await this.retry(run.id);
			await this.ended(run.id, undefined);
			return this.lastOutput(...args);
		});
		const runs = storedRuns(Runtime.current());
		const { id, generation } = await runs.functionOf(run.id);
		const end = await runs.stream(id, 1, new AbortController().signal, generation).next();
		expect([end, await run.status()]).toEqual([{ done: true, value: "failed" }, "completed"]);
	}));
