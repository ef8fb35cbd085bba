// Tests how programs find runs, what keys mean, how many runs work at once, and runs that are stored in a transaction.
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import pg from "pg";
import { createRuntime, type Runtime } from "skein";
import { type DurableOptions, type DurableRun, durable, durableRun } from "skein/durable";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { runCommand } from "../../support/run-command.js";
import { CLI } from "../../support/start-node.js";
import { COMPILER_OPTIONS, userProject } from "../../support/user-project.js";
import {
	attemptOf,
	awaitByKey,
	awaitLimitedChild,
	collect,
	countWorking,
	echo,
	echoAsChild,
	echoEach,
	holdUntilOpen,
	reportAndWait,
	ship,
	shipAsChild,
	storeInStep,
	useClientOutsideStep,
} from "../fixtures/keyed-runs.js";
import { openStore, STORES, type TestStore } from "./durable-store.js";

const UNKNOWN = { code: "SKEIN_DURABLE_UNKNOWN" };

let folder: string;
let log: string;
let gate: string;
beforeEach(() => {
	folder = mkdtempSync(join(tmpdir(), "skein-keys-"));
	[log, gate] = [join(folder, "log"), join(folder, "gate")];
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

const resultsOf = <T>(runs: readonly DurableRun<T>[]): Promise<T[]> => Promise.all(runs.map((run) => run.result()));

async function arrayOf<T>(items: AsyncIterable<T>): Promise<T[]> {
	const all: T[] = [];
	for await (const item of items) all.push(item);
	return all;
}

describe.each(STORES)("with the runs in %s", (kind) => {
	let store: TestStore;
	beforeAll(async () => {
		store = await openStore(kind);
	});
	beforeEach((context) => {
		if (store.missing !== undefined) context.skip(store.missing);
	});
	afterAll(() => store[Symbol.asyncDispose]());

	describe("on one node", () => {
		let runtime: Runtime;
		beforeAll(async () => {
			runtime = await createRuntime({ pool: { threads: 1 }, durable: store.config });
		});
		afterAll(() => runtime.shutdown());

		it("a run is found by its function and key, even if another function has that key", () =>
			runtime.run(async () => {
				const found = durableRun(reportAndWait, 7);
				await expect(found.status()).rejects.toThrow('no workflow run of skein-e2e/reportAndWait with the key "7"');
				await expect(found.result()).rejects.toMatchObject(UNKNOWN);
				const run = await durable({ key: 7 }).spawnFn(reportAndWait);
				await durable({ key: 7 }).spawnFn(echo, "other");
				expect(found).toMatchObject({ id: run.id, key: "7", function: "skein-e2e/reportAndWait" });
				expect((await found.progress.next()).value).toBe("ready");
				expect(await found.signal("go", "mine")).toBe(true);
				expect([await found.result(), await durableRun(echo, "7").result()]).toEqual(["mine", "other"]);
				expect(await found.journal()).toMatchObject([{ what: "signal", value: "mine" }]);
				expect([await found.status(), await found.cancel()]).toEqual(["completed", false]);
				await expect(found.retry()).rejects.toMatchObject(UNKNOWN);
				await expect(durableRun("*").retry!()).rejects.toMatchObject(UNKNOWN);
			}));

		it("failed runs are listed with their errors, and a retry resumes them after their finished steps", () =>
			runtime.run(async () => {
				const runs = await Promise.all(["a", "b", "c"].map((key) => durable({ key }).spawnFn(ship, log, gate)));
				for (const run of runs) await expect(run.result()).rejects.toThrow("the door is closed");
				await durableRun(ship, "c").cancel();
				const failed = await arrayOf(durable.list({ fn: ship, status: "failed" }));
				const shown = { function: "skein-e2e/ship", listedStatus: "failed", error: "the door is closed" };
				expect(failed.toSorted((one, other) => one.key.localeCompare(other.key))).toMatchObject([
					{ ...shown, id: runs[0]!.id, key: "a", since: expect.stringMatching(/^\d{4}-.*Z$/) },
					{ ...shown, key: "b" },
				]);
				expect(await arrayOf(durable.list({ fn: echo, status: "failed" }))).toEqual([]);
				writeFileSync(gate, "");
				for (const run of failed) await run.retry();
				expect(await resultsOf(failed)).toEqual(["sent", "sent"]);
				expect(readFileSync(log, "utf8")).toBe("pack\npack\npack\n");
				const ended = await arrayOf(durable.list({ fn: ship }));
				expect(ended.map(({ listedStatus, error }) => [listedStatus, error])).toEqual([
					["completed", undefined],
					["completed", undefined],
				]);
			}));

		it("a list has each run once, over several pages and while their status changes", () =>
			runtime.run(async () => {
				const calls = Array.from({ length: 520 }, () => [attemptOf] as const);
				const runs = await durable.many(calls, { delay: "1h" });
				const listed: string[] = [];
				for await (const run of durable.list({ fn: attemptOf, status: ["cancelled", "sleeping"] })) {
					listed.push(run.id);
					if (listed.length % 100 === 0) await run.cancel();
				}
				expect(listed.toSorted()).toEqual(runs.map(({ id }) => id).sort());
			}));

		it("a second signal with the same key is ignored, even after the run has taken the first", () =>
			runtime.run(async () => {
				const run = await durable().spawnFn(collect);
				await run.signal("paid", "first", { key: 1 });
				await expect.poll(() => run.journal()).toHaveLength(1);
				expect(await run.signal("paid", "again", { key: "1" })).toBe(true);
				await run.signal("other", "unheard", { key: 2 });
				await run.signal("paid", "second", { key: 2 });
				for (const value of ["plain", "plain", "last"]) await run.signal("paid", value);
				expect(await run.result()).toEqual(["first", "second", "plain", "plain", "last"]);
				await expect(run.signal("paid", 1, { key: "" })).rejects.toThrow("signal(): key must be a non-empty string");
			}));

		it("reuse frees a key after any end or only after a failure, and never while its run is open", () =>
			runtime.run(async () => {
				const call = (reuse: DurableOptions["reuse"], text: string, delay = 0) =>
					durable({ key: "reused", delay, ...(reuse && { reuse }) }).spawnFn(echo, text);
				const open = await call("after-end", "open", 3_600_000);
				expect(await (await call("after-end", "ignored")).status()).toBe("sleeping");
				await open.cancel();
				expect(await (await call(undefined, "ignored")).status()).toBe("cancelled");
				expect(await (await call("after-failure", "one")).result()).toBe("one");
				expect(await (await call("after-failure", "ignored")).result()).toBe("one");
				const last = await call("after-end", "two");
				expect([await last.result(), await durableRun(echo, "reused").result()]).toEqual(["two", "two"]);
				await expect(open.result()).rejects.toMatchObject({ code: "SKEIN_DURABLE_CANCELLED" });
			}));

		it("a run under a reused key gets neither the steps nor the children of the earlier one", () =>
			runtime.run(async () => {
				const again = durable({ key: "fresh", reuse: "after-end" });
				await expect((await again.spawnFn(ship, log, gate)).result()).rejects.toThrow("the door is closed");
				expect(await (await again.spawnFn(ship, log, log)).result()).toBe("sent");
				expect(readFileSync(log, "utf8")).toBe("pack\npack\n");
				for (const text of ["one", "two"]) expect(await (await again.spawnFn(echoAsChild, text)).result()).toBe(text);
				const child = { key: "child", reuse: "after-end" } as const;
				for (const text of ["one", "two"])
					expect(await (await again.spawnFn(echoAsChild, text, child)).result()).toBe(text);
			}));

		it("two schedules without a key stay apart although the hashes of their arguments begin alike", () =>
			runtime.run(async () => {
				const create = (user: string) => durable({ cron: "0 0 1 1 *" }).spawnFn(echo, user);
				const [one, other] = await Promise.all([create("user-59713"), create("user-79840")]);
				const keys = (await arrayOf(durable.list({ fn: echo, status: "sleeping" }))).map(({ key }) => key).sort();
				expect(keys).toEqual([expect.any(String), expect.stringMatching(`^${keys[0]}.{56}$`)]);
				expect(await one.cancel()).toBe(true);
				expect((await create("user-79840")).id).toBe(other.id);
				expect(await other.cancel()).toBe(true);
			}));

		it("a step that waits for a child whose only slot it holds fails, and a wait outside the step works", () =>
			runtime.run(async () => {
				const limit = { key: "one at a time", concurrency: 1 };
				writeFileSync(gate, "");
				const inside = await durable({ limit }).spawnFn(awaitLimitedChild, limit, true, log, gate);
				await expect(inside.result()).rejects.toThrow('same limit key "one at a time", and holds the only slot');
				await (await durable({ limit }).spawnFn(awaitLimitedChild, limit, false, log, gate)).result();
				expect(readFileSync(log, "utf8")).toBe("child in\nchild out\n".repeat(2));
			}));

		it("a step that waits for a child under a limit with several slots gets its result, and a warning", () =>
			runtime.run(async () => {
				const limit = { key: "two at a time", concurrency: 2 };
				const warning = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
				onTestFinished(() => warning.mockRestore());
				const run = await durable({ limit }).spawnFn(awaitLimitedChild, limit, true, log, gate);
				const expected = [[expect.stringContaining("deadlocks when 2 runs"), expect.anything()]];
				await expect.poll(() => warning.mock.calls).toEqual(expected);
				writeFileSync(gate, "");
				await run.result();
			}));

		it("the next run under a limit starts when the step of a cancelled one has ended", () =>
			runtime.run(async () => {
				const spawns = durable({ limit: { key: "account", concurrency: 1 } });
				const first = await spawns.spawnFn(holdUntilOpen, "first", log, gate);
				await expect.poll(() => existsSync(log)).toBe(true);
				const second = await spawns.spawnFn(holdUntilOpen, "second", log, gate);
				await first.cancel();
				await (await durable({ limit: { key: "other", concurrency: 1 } }).spawnFn(echo, "")).result();
				expect(await second.status()).toBe("waiting");
				writeFileSync(gate, "");
				await second.result();
				expect(readFileSync(log, "utf8")).toBe("first in\nfirst out\nsecond in\nsecond out\n");
			}));

		it("debounced calls become one run with the last arguments, and a later call leaves its result alone", () =>
			runtime.run(async () => {
				const call = (text: string, debounce: "1h" | "1ms") => durable({ key: "typed", debounce }).spawnFn(echo, text);
				const burst = [await call("a", "1h"), await call("ab", "1h"), await call("abc", "1ms")];
				expect(await resultsOf(burst)).toEqual(["abc", "abc", "abc"]);
				const later = await call("abcd", "1ms");
				expect(await resultsOf([later, durableRun(echo, "typed"), burst[0]!])).toEqual(["abcd", "abcd", "abc"]);
			}));

		it("a workflow that calls one key several times gets each result, also in a replay", () =>
			runtime.run(async () => {
				const texts = ["one", "two", "three"];
				const rules: DurableOptions[] = [
					{ key: "loop", reuse: "after-end" },
					{ key: "burst", debounce: "1ms" },
				];
				const runs = await durable.many(
					rules.map((options) => [echoEach, options, texts] as const),
					{ retries: 1 },
				);
				expect(await resultsOf(runs)).toEqual([texts, texts]);
			}));

		it("the retry of a workflow resumes its failed child with a reused key", () =>
			runtime.run(async () => {
				await durable({ key: "parent" }).spawnFn(shipAsChild, log, gate);
				const parent = durableRun(shipAsChild, "parent");
				await expect(parent.result()).rejects.toThrow("the door is closed");
				writeFileSync(gate, "");
				await parent.retry();
				expect([await parent.result(), readFileSync(log, "utf8")]).toEqual(["sent", "pack\n"]);
			}));

		it("a workflow that awaits a key is suspended, and keeps the run that it has found", () =>
			runtime.run(async () => {
				const call = (text: string, debounce: "1h" | "1ms") => durable({ key: "found", debounce }).spawnFn(echo, text);
				await call("early", "1h");
				const run = await durable().spawnFn(awaitByKey, "found");
				await expect.poll(() => run.journal()).toHaveLength(1);
				await expect.poll(() => run.status()).toBe("sleeping");
				await call("first", "1ms");
				await expect.poll(() => run.journal()).toHaveLength(2);
				await expect.poll(() => run.status()).toBe("sleeping");
				await (await call("second", "1ms")).result();
				await run.signal("go");
				expect(await run.result()).toBe("first");
			}));

		if (kind !== "PostgreSQL") {
			it("a transaction is refused", async () => {
				const call = () => durable({ transaction: new pg.Client() }).spawnFn(echo, "a");
				await expect(runtime.run(call)).rejects.toThrow("`transaction` needs the runs to be in PostgreSQL");
			});
			return;
		}

		it.each(["COMMIT", "ROLLBACK"])("a batch in a transaction is stored only by a commit: %s", async (end) => {
			const client = new pg.Client(store.config.store);
			await client.connect();
			onTestFinished(() => client.end());
			await runtime.run(async () => {
				await client.query("BEGIN");
				const calls = ["a", "b"].map((text) => [echo, text] as const);
				const runs = await durable.many(calls, { transaction: client });
				for (const run of runs) await expect(run.result()).rejects.toMatchObject(UNKNOWN);
				await client.query(end);
				if (end === "COMMIT") expect(await resultsOf(runs)).toEqual(["a", "b"]);
				else for (const run of runs) await expect(run.result()).rejects.toMatchObject(UNKNOWN);
			});
		});

		it("a workflow uses a transaction only in a step, which stores the run again after a rollback", () =>
			runtime.run(async () => {
				await expect((await durable().spawnFn(useClientOutsideStep)).result()).rejects.toThrow("only in a step");
				const run = await durable({ retries: 1 }).spawnFn(storeInStep, store.config.store!);
				expect(await run.result()).toBe("from a step");
			}));

		it("`skein durable` shows no internal field, and no password of a mistyped address", async () => {
			await runtime.run(() => durable({ key: "shown", delay: "1h" }).spawnFn(echo, "text"));
			const show = (address: string) =>
				runCommand(process.execPath, [CLI, "durable", "show", "shown", "--json", "--store", address]);
			const [shown, mistyped] = await Promise.all([show(store.config.store!), show("pg://ann:hunter2@127.0.0.1/shop")]);
			expect(Object.keys(JSON.parse(shown.stdout)).join(" ")).toBe(
				"function key retries id since status due arguments",
			);
			expect(mistyped.stderr).toContain("durable.store must be");
			expect(mistyped.stderr).not.toContain("hunter2");
		});
	});

	it("each caller gets its own copy of a result, and a shutdown ends the wait for another", async () => {
		await using runtime = await createRuntime({ pool: { threads: 1 }, durable: store.config });
		const waiting = await runtime.run(async () => {
			const run = await durable({ delay: "10ms" }).spawnFn(echo, Uint8Array.of(1, 2) as never);
			const [one, other] = (await resultsOf([run, run])) as unknown as Uint8Array[];
			one!.fill(0);
			expect(other).toEqual(Uint8Array.of(1, 2));
			return durable({ delay: "1h" }).spawnFn(echo, "late");
		});
		const outcome = runtime.run(() => waiting.result()).catch((error) => error.code);
		await runtime.shutdown({ grace: 0 });
		expect(await outcome).toBe("SKEIN_TASK_CANCELLED");
	});

	// It has the statements of the SQLite file.
	if (kind === "memory") return;

	it("a call that is in flight at a shutdown is not reported as cancelled while it is stored", async () => {
		const runtime = await createRuntime({ pool: { threads: 0 }, durable: store.config });
		const call = () => runtime.run(() => durable({ delay: "1h" }).spawnFn(echo, "late"));
		await call();
		const outcome = call().then(
			() => "stored",
			(error: Error) => error.message,
		);
		await runtime.shutdown({ grace: 0 });
		expect(await outcome).toMatch(/^stored$|may have been stored/);
	});

	it.for([1, 50])("with a concurrency of %i, that many runs work at once on one thread", async (concurrency) => {
		await using runtime = await createRuntime({ pool: { threads: 1 }, durable: { ...store.config, concurrency } });
		await runtime.run(async () => {
			const calls = Array.from({ length: concurrency + 10 }, () => [countWorking, concurrency] as const);
			const runs = await Promise.all([durable.many(calls), durable.many(calls, { priority: 1 })]);
			expect(Math.max(...(await resultsOf(runs.flat())))).toBe(concurrency);
		});
	});

	it("the first attempt of each run is 0, with many runs in flight", async () => {
		await using runtime = await createRuntime({ pool: { threads: 1 }, durable: store.config });
		await runtime.run(async () => {
			const attempts: number[] = [];
			const callTen = async (): Promise<void> => {
				for (let count = 0; count < 10; count += 1) attempts.push(await (await durable().spawnFn(attemptOf)).result());
			};
			await Promise.all(Array.from({ length: 200 }, callTen));
			expect([attempts.length, attempts.filter((attempt) => attempt !== 0)]).toEqual([2_000, []]);
		});
	});
});

it.each<[DurableOptions, string]>([
	[{ reuse: "after-end" }, "reuse must be omitted unless key is set"],
	[{ key: 1, reuse: "always" as never }, 'reuse must be "after-end" or "after-failure", not always'],
	[{ key: 1, reuse: "after-end", cron: "* * * * *" }, "reuse must be omitted when cron is set"],
	[{ debounce: "1s" }, "debounce must be omitted unless key is set"],
	[{ key: 1, debounce: "soon" as never }, "durable(): debounce"],
	[{ key: 1, debounce: "1s", cron: "* * * * *" }, "debounce must be omitted when cron is set"],
	[{ key: 1, debounce: "1s", delay: "1s" }, "debounce must be omitted when delay is set"],
	[{ key: 1, debounce: "1s", reuse: "after-end" }, "debounce must be omitted when reuse is set"],
	[{ key: 1, debounce: "1s", transaction: new pg.Client() }, "debounce must be omitted when transaction is set"],
	[{ overlap: "skip" }, "overlap must be omitted unless cron is set"],
	[{ cron: "* * * * *", overlap: "never" as never }, 'overlap must be "skip" or "queue", not never'],
	[{ transaction: new pg.Pool() }, "is a pool"],
])("wrong options are refused at once: %$", (options, message) => {
	expect(() => durable(options)).toThrow(message);
});

it("a wrong function, key or filter is refused at once", () => {
	expect(() => durableRun(echo, undefined as never)).toThrow("durableRun(): key must be a non-empty string");
	expect(() => durableRun(() => 1, "key")).toThrow(expect.objectContaining({ code: "SKEIN_FUNCTION_UNREGISTERED" }));
	expect(() => durable.list({ status: "done" as never })).toThrow("status must be one of");
	expect(() => durable.list(echo as never)).toThrow("filter must be an object");
});

it("a key finds a run under an earlier id of its function, and a check accepts a workflow that has awaited a key", async () => {
	const program = (options: string, body: string): string => `import { distributed } from "skein";
import { durable, durableRun, waitFor } from "skein/durable";
export const sell = distributed({ idempotent: true, ${options} }, async (): Promise<string> => "sold");
export const watch = distributed({ idempotent: true }, async (): Promise<unknown> => [await durableRun(sell, 17).result(), await waitFor("go")]);
${body}
process.exit(0);`;
	using project = userProject({
		"tsconfig.json": JSON.stringify({ compilerOptions: { ...COMPILER_OPTIONS, noEmit: true } }),
		"src/main.ts": program(
			'id: "shop/sell"',
			`const run = await durable({ key: 17 }).spawnFn(sell);
const watcher = await durable().spawnFn(watch);
while ((await watcher.journal()).length < 2);
console.log(run.id);`,
		),
	});
	const id = (await project.skein("run", "src/main.ts")).stdout.trim();
	const renamed = `for await (const run of durable.list({ fn: sell })) console.log(run.id, await durableRun(sell, run.key).result());`;
	writeFileSync(join(project.folder, "src/main.ts"), program('id: "shop/offer", aliases: ["shop/sell"]', renamed));
	const [found, checked] = [await project.skein("run", "src/main.ts"), await project.skein("check", "--durable")];
	expect([found.stdout, checked.stderr]).toEqual([`${id} sold\n`, ""]);
});

it("a schedule without a key stays one schedule when its function is renamed twice", async () => {
	const program = (options: string): string => `import { distributed } from "skein";
import { durable } from "skein/durable";
export const report = distributed({ idempotent: true, ${options} }, async (kind: string): Promise<string> => kind);
await durable({ cron: "0 0 1 1 *" }).spawnFn(report, "yearly");
for await (const run of durable.list()) console.log(run.id, run.function);
process.exit(0);`;
	using project = userProject({
		"tsconfig.json": JSON.stringify({ compilerOptions: COMPILER_OPTIONS }),
		"src/main.ts": "",
	});
	const outputs: string[] = [];
	for (const options of [
		'id: "shop/a"',
		'id: "shop/b", aliases: ["shop/a"]',
		'id: "shop/c", aliases: ["shop/a", "shop/b"]',
	]) {
		writeFileSync(join(project.folder, "src/main.ts"), program(options));
		outputs.push((await project.skein("run", "src/main.ts")).stdout);
	}
	expect(outputs).toEqual(["a", "b", "c"].map((name) => `${outputs[0]!.slice(0, 64)} shop/${name}\n`));
});
