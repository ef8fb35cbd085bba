// Tests what docs/WORKFLOW-SEMANTICS.md promises, for each store of runs, with nodes in their own processes.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startNatsServer } from "@skein/testkit";
import { createRuntime, type Runtime, spawnFn } from "skein";
import { durable, durableRun } from "skein/durable";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, type TestContext } from "vitest";
import { installedSkein } from "../../support/install-outside.js";
import { runCommand } from "../../support/run-command.js";
import { CLI, fixture, type NodeProcess, REGISTER, startNode } from "../../support/start-node.js";
import {
	chargeOnce,
	doubleText,
	endThread,
	failTwice,
	grind,
	outlastCrashes,
	printSlowly,
	refuse,
	refuseWithout,
	remindLater,
	reportProgress,
	sendInvoice,
	sendSlowly,
	stepTwice,
	stumble,
} from "../fixtures/invoices.js";
import { openStore, STORES, type TestStore } from "./durable-store.js";

let folder: string;
let log: string;

beforeEach(() => {
	folder = mkdtempSync(join(tmpdir(), "skein-durable-"));
	log = join(folder, "log");
	writeFileSync(log, "");
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));
const lines = (): string[] => readFileSync(log, "utf8").split("\n").slice(0, -1);
/** Waits for something that other processes do. */
async function until<T>(find: () => T | undefined): Promise<T> {
	for (;;) {
		const found = find();
		if (found !== undefined) return found;
		await new Promise((turn) => setTimeout(turn, 20));
	}
}

describe.each(STORES)("with the runs in %s", (kind) => {
	let store: TestStore;
	let runtime: Runtime;

	beforeAll(async () => {
		store = await openStore(kind);
		runtime = await createRuntime({
			node: { name: "program" },
			pool: { threads: 1 },
			durable: { ...store.config, lease: "3s" },
		});
	});
	beforeEach((context) => {
		if (store.missing !== undefined) context.skip(store.missing);
	});
	afterAll(async () => {
		await runtime.shutdown();
		await store[Symbol.asyncDispose]();
	});
	/** Skips a test that needs other processes. */
	const needProcesses = (context: TestContext): void => {
		if (store.isPrivate !== undefined) context.skip(store.isPrivate);
	};
	/** Opens another store and starts a runtime that takes no work. */
	async function startOther(
		lease = "2s",
	): Promise<{ readonly runtime: Runtime; readonly store: TestStore } & AsyncDisposable> {
		const own = await openStore(kind);
		Object.assign(process.env, own.env, { SKEIN_DURABLE_LEASE: lease });
		const waiting = await createRuntime({ pool: { threads: 0 }, durable: { ...own.config, lease } });
		return {
			runtime: waiting,
			store: own,
			async [Symbol.asyncDispose]() {
				await waiting.shutdown();
				await own[Symbol.asyncDispose]();
				for (const name of [...Object.keys(own.env), "SKEIN_DURABLE_LEASE"]) delete process.env[name];
			},
		};
	}
	it("a durable call is stored, runs once for its key, and has a result for all callers", () =>
		runtime.run(async () => {
			const run = await durable({ key: "order-1" }).spawnFn(sendInvoice, log, 1);
			const same = await durable({ key: "order-1" }).spawnFn(sendInvoice, log, 1);
			expect(same.id).toBe(run.id);
			expect(await Promise.all([run.result(), same.result()])).toEqual(["invoice 1", "invoice 1"]);
			const later = await durable({ key: "order-1" }).spawnFn(sendInvoice, log, 1);
			expect(await later.result()).toBe("invoice 1");
			expect(await (await durable().spawnFn(sendInvoice, log, 2)).result()).toBe("invoice 2");
			// A key belongs to a function.
			const other = await durable({ key: "order-1" }).spawnFn(doubleText, "no invoice ");
			expect(await other.result()).toBe("no invoice no invoice ");
			expect(lines()).toEqual(["1 on program", "2 on program"]);
		}));

	it("an error of the function is the error of its run", () =>
		runtime.run(async () => {
			const run = await durable().spawnFn(refuse, 7);
			await expect(run.result()).rejects.toThrow(new RangeError("there is no order 7"));
		}));

	it("an attempt that fails is retried after a backoff, with a greater number and token", () =>
		runtime.run(async () => {
			const run = await durable({ retries: 2 }).spawnFn(failTwice, log);
			expect(await run.result()).toBe("attempt 2");
			const seen = lines().map((line) => line.split(" ").map(Number));
			expect(seen.map(([attempt]) => attempt)).toEqual([0, 1, 2]);
			const tokens = seen.map(([, token]) => token!);
			expect(tokens).toEqual([...new Set(tokens)].sort((a, b) => a - b));
			const poisoned = await durable({ retries: 1 }).spawnFn(failTwice, log);
			await expect(poisoned.result()).rejects.toThrow("attempt 1 fails");
		}));

	it("a run keeps its lease while its thread is busy", () =>
		runtime.run(async () => {
			const run = await durable().spawnFn(grind, log, 4_000);
			expect(await run.result()).toBe(4_000);
			expect(lines()).toEqual(["begun"]);
		}));

	it("a run can be inspected and cancelled by its id", () =>
		runtime.run(async () => {
			const { id } = await durable().spawnFn(sendSlowly, log, join(folder, "never"));
			const run = durableRun(id);
			await until(() => lines()[0]);
			expect(await run.status()).toBe("running");
			const refused = expect(run.result()).rejects.toMatchObject({ code: "SKEIN_DURABLE_CANCELLED" });
			expect(await run.cancel()).toBe(true);
			await refused;
			expect([await run.status(), await run.cancel()]).toEqual(["cancelled", false]);
			await until(() => lines()[1]);
			expect(lines()).toEqual(["begun on program", "aborted on program"]);
			for (const none of ["none", "*", "a run"].map((unknown) => durableRun(unknown)))
				for (const asked of [none.result(), none.status(), none.cancel(), none.progress.next()])
					await expect(asked).rejects.toMatchObject({ code: "SKEIN_DURABLE_UNKNOWN" });
		}));

	it("the command lists, shows, repeats and cancels runs", async (context) => {
		needProcesses(context);
		const skein = async (...args: string[]) => {
			const { stdout, stderr, code } = await runCommand(process.execPath, [CLI, "durable", ...args, ...store.flags]);
			return { stdout, stderr, code };
		};
		await runtime.run(async () => {
			const key = "order 9\u001b[2J";
			const run = await durable({ key }).spawnFn(refuseWithout, log, join(folder, "stock"));
			await expect(run.result()).rejects.toThrow("there is no stock");
			const list = await skein("list");
			expect(list.stdout).toMatch(/order 9\\u001b\[2J +skein-e2e\/refuseWithout +failed .* there is no stock\n/);
			const shown = JSON.parse((await skein("show", key, "--json")).stdout) as object;
			expect(shown).toMatchObject({
				id: run.id,
				status: "failed",
				failures: 1,
				arguments: [log, join(folder, "stock")],
			});
			writeFileSync(join(folder, "stock"), "");
			expect(await skein("retry", run.id)).toEqual({ stdout: `${run.id}: retry scheduled\n`, stderr: "", code: 0 });
			expect(await run.result()).toBe("sent");
			expect((await skein("cancel", run.id)).stdout).toBe(`${run.id}: already finished\n`);
			expect((await skein("list", "--json")).stdout).not.toContain(run.id);
			rmSync(join(folder, "stock"));
			const others = await durable.many([1, 2].map(() => [refuseWithout, log, join(folder, "stock")] as const));
			await Promise.allSettled(others.map((other) => other.result()));
			writeFileSync(join(folder, "stock"), "");
			expect((await skein("retry", "--search", "no such text")).stdout).toBe("no matching runs\n");
			expect((await skein("retry", "--status", "failed", "--search", "no stock")).stdout).toMatch(
				/^(?:.*: retry scheduled\n){2}$/,
			);
			expect(await Promise.all(others.map((other) => other.result()))).toEqual(["sent", "sent"]);
		});
		expect(await skein("show", "nobody")).toMatchObject({
			code: 2,
			stderr: expect.stringMatching(/^skein: no workflow run .* is stored\n {2}see .*#skein_durable_unknown\n$/),
		});
		expect(await skein("lst")).toMatchObject({ code: 2, stderr: expect.stringContaining('did you mean "list"?') });
	});

	it("a run can begin later, and takes its key at once", () =>
		runtime.run(async () => {
			const run = await durable({ key: "later", delay: "1h" }).spawnFn(sendInvoice, log, 4);
			const same = await durable({ key: "later" }).spawnFn(sendInvoice, log, 4);
			expect([same.id, await same.status(), await same.cancel()]).toEqual([run.id, "sleeping", true]);
			const start = Date.now();
			expect(await (await durable({ delay: "100ms" }).spawnFn(sendInvoice, log, 3)).result()).toBe("invoice 3");
			expect(Date.now() - start).toBeGreaterThanOrEqual(99);
			expect(lines()).toEqual(["3 on program"]);
		}));

	it("a schedule runs at its times, once however often it is registered, until it is cancelled", (context) => {
		needProcesses(context);
		return runtime.run(async () => {
			const every = (cron: string) => durable({ cron }).spawnFn(sendInvoice, log, 5);
			const schedule = await every("0 0 1 1 *");
			expect((await every("* * * * *")).id).toBe(schedule.id);
			const { stdout } = await runCommand(process.execPath, [CLI, "durable", "retry", schedule.id, ...store.flags]);
			expect(stdout).toBe(`${schedule.id}: retry scheduled\n`);
			expect(await until(() => lines()[0])).toBe("5 on program");
			expect([await schedule.status(), await schedule.cancel(), await schedule.status()]).toEqual([
				"sleeping",
				true,
				"cancelled",
			]);
			expect(await (await every("0 0 1 1 *")).status()).toBe("sleeping");
			expect(() => durable({ cron: "often" })).toThrow("1 fields");
		});
	});

	it("a run that ends its thread each time fails after ten times, and a concurrent run does not", () =>
		runtime.run(async () => {
			const [beside, run] = await durable.many([
				[outlastCrashes, log],
				[endThread, log],
			]);
			await expect(run.result()).rejects.toMatchObject({ code: "SKEIN_TASK_LOST" });
			expect(lines()).toHaveLength(10);
			const { value } = await durable.list({ fn: endThread, status: "failed" })[Symbol.asyncIterator]().next();
			expect(value.error).toBe("the run crashed its thread or node 10 times");
			expect(await beside.result()).toBe("survived");
		}));

	it("a step that is done is not run again after its thread has ended, nor after a later error", () =>
		runtime.run(async () => {
			const run = await durable({ retries: 1 }).spawnFn(stumble, log);
			expect(await run.result()).toEqual([new Map([["euros", 20]]), "parcel"]);
			expect(lines()).toEqual(["charge", "the thread ends", "pack", "the door is closed"]);
		}));

	it("a run sleeps between its steps without a call, and continues after them", () =>
		runtime.run(async () => {
			const later = await durable().spawnFn(remindLater, log, 24 * 3_600_000);
			while ((await later.status()) !== "sleeping");
			expect([lines(), runtime.metrics().running]).toEqual([["ask"], 0]);
			expect(await later.cancel()).toBe(true);
			const start = Date.now();
			const run = await durable().spawnFn(remindLater, log, 500);
			expect(await run.result()).toBe("reminded");
			expect(Date.now() - start).toBeGreaterThanOrEqual(500);
			expect(lines()).toEqual(["ask", "ask", "remind"]);
		}));

	it("steps of one name are refused, and outside of a durable run steps only run", () =>
		runtime.run(async () => {
			const run = await durable().spawnFn(stepTwice);
			await expect(run.result()).rejects.toMatchObject({ code: "SKEIN_DURABLE_STEP" });
			await spawnFn(stepTwice);
			expect(await remindLater(log, 10)).toBe("reminded");
			expect(lines()).toEqual(["ask", "remind"]);
		}));

	it("the progress of a run can be read by its id", () =>
		runtime.run(async () => {
			const gate = join(folder, "go on");
			const { id } = await durable().spawnFn(reportProgress, gate);
			const seen: unknown[] = [];
			for await (const report of durableRun(id).progress) {
				seen.push(report);
				writeFileSync(gate, "");
			}
			expect(seen).toEqual([{ percent: 50 }, { percent: 100 }]);
			const later: unknown[] = [];
			for await (const report of durableRun(id).progress) later.push(report);
			expect(later).toEqual([{ percent: 100 }]);
		}));

	it("a limit holds for all runs with its key, and one with a priority starts although others wait", () =>
		runtime.run(async () => {
			const limit = { key: "the printer", concurrency: 1, rate: 1, per: "200ms" };
			const start = Date.now();
			const runs = [1, 2, 3].map((number) => durable({ limit, priority: number }).spawnFn(printSlowly, log, number));
			for (const run of runs) await (await run).result();
			expect(Date.now() - start).toBeGreaterThanOrEqual(400);
			const begun = lines().filter((line) => line.startsWith("begun"));
			expect(lines()).toEqual(begun.flatMap((line) => [line, line.replace("begun", "done")]));
			expect(begun.sort()).toEqual(["begun 1", "begun 2", "begun 3"]);
			expect(() => durable({ priority: 0.5 })).toThrow("priority must be a whole number");
			expect(() => durable({ limit: { key: "x" } })).toThrow("concurrency or rate");
			expect(() => durable({ limit: { key: "x", rate: 0 } })).toThrow("limit.rate must be from 1 to 1000");
		}));

	it("a run that sleeps can have a priority, and be cancelled", () =>
		runtime.run(async () => {
			const run = await durable({ priority: 5, delay: "1h" }).spawnFn(sendInvoice, log, 6);
			expect(await run.status()).toBe("sleeping");
			expect(await run.cancel()).toBe(true);
			const failing = await durable({ priority: 5, retries: 2 }).spawnFn(failTwice, log);
			expect(await failing.result()).toBe("attempt 2");
		}));

	it("the size of the queue is among the metrics", async () => {
		const counts = (): Readonly<Record<string, number>> => runtime.metrics().services.durable ?? {};
		const store = () => durable({ delay: "1h" }).spawnFn(sendInvoice, log, 7);
		await runtime.run(() => Promise.all([store(), store(), store()]));
		await until(() => (counts().sleeping! >= 3 ? true : undefined));
		expect(Object.keys(counts())).toEqual(["waiting", "running", "sleeping", "failed", "oldestSeconds"]);
	});

	it("a node that stops finishes its runs, takes no new ones, and releases what it cannot finish", async () => {
		await using other = await startOther("1h");
		const begun = (node: string): number => lines().filter((line) => line === `begun on ${node}`).length;
		const start = (name: string) =>
			createRuntime({ node: { name }, pool: { threads: 1 }, durable: { ...other.store.config, lease: "1h" } });
		const gate = join(folder, "drained");
		const store = () => other.runtime.run(() => durable().spawnFn(sendSlowly, log, gate));
		const first = await start("first");
		const runs = await Promise.all([store(), store(), store(), store(), store()]);
		await until(() => (begun("first") === 4 ? true : undefined));
		const stopped = first.shutdown({ grace: "1h" });
		await until(() => (first.nodes()[0]!.draining ? true : undefined));
		writeFileSync(gate, "");
		await stopped;
		expect([begun("first"), lines().filter((line) => line === "done on first").length]).toEqual([4, 4]);
		const second = await start("second");
		const results = await other.runtime.run(() => Promise.all(runs.map((run) => run.result())));
		expect(results.sort()).toEqual(["first", "first", "first", "first", "second"]);
		rmSync(gate);
		const last = await store();
		await until(() => (begun("second") === 2 ? true : undefined));
		await second.shutdown();
		const third = await start("third");
		await until(() => (begun("third") === 1 ? true : undefined));
		writeFileSync(gate, "");
		expect(await other.runtime.run(() => last.result())).toBe("third");
		await third.shutdown();
	});

	it("a function that may not run twice is refused", () =>
		runtime.run(async () => {
			await expect(durable().spawnFn(chargeOnce, 1)).rejects.toMatchObject({ code: "SKEIN_DURABLE_NOT_IDEMPOTENT" });
		}));

	it("a run outlives its caller and its node", async (context) => {
		needProcesses(context);
		await using other = await startOther();
		const nodes = new Map<string, NodeProcess>();
		for (const name of ["a", "b"])
			nodes.set(name, await startNode(name, "tcp://127.0.0.1:0", "--entry", fixture("invoices.ts")));
		const gate = join(folder, "gate");
		const caller = ["--import", REGISTER, fixture("order-and-wait.ts"), log, gate];
		const { stdout, signal } = await runCommand(process.execPath, caller, {
			env: { SKEIN_POOL_THREADS: "0" },
			onOutput: async (_all, child) => {
				await until(() => lines()[1]);
				child.kill("SIGKILL");
			},
		});
		expect(signal).toBe("SIGKILL");
		const [charged] = lines();
		const first = charged!.split(" ").at(-1)!;
		await nodes.get(first)!.kill();
		const second = await until(() => lines()[2]);
		expect(second).toBe(`begun on ${first === "a" ? "b" : "a"}`);
		writeFileSync(gate, "");
		expect(await other.runtime.run(() => durableRun(stdout.trim()).result())).toBe(second.split(" ").at(-1));
		expect(lines()).toEqual([`charged on ${first}`, `begun on ${first}`, second, second.replace("begun", "done")]);
		for (const node of nodes.values()) await node.kill();
	});

	it("a task can make durable calls, and a program that waits for nothing ends by itself", async (context) => {
		needProcesses(context);
		const run = ["--import", REGISTER, fixture("order-from-task.ts"), log];
		const { stdout, stderr, code } = await runCommand(process.execPath, run, {
			env: store.env,
		});
		expect([stderr, stdout, code]).toEqual(["", "invoice 5\n", 0]);
	});
});

it("a node that is told to end does so although its server is gone", async (context) => {
	const own = await startNatsServer();
	if (own.missing !== undefined) return context.skip(own.missing);
	const node = await createRuntime({ durable: { server: own.uri }, pool: { threads: 1 } });
	await own.stop();
	await expect(node.shutdown({ grace: "1h" })).resolves.toBeUndefined();
});

it("the example sends every invoice although a node is killed", async () => {
	const { stdout, stderr, code } = await installedSkein(["run", "examples/orders/orders.ts"]);
	expect([stderr, code]).toEqual(["", 0]);
	expect(stdout).toMatch(/^3 orders are stored\n(?:(?:east|west) writes .*\n)+(?:east|west) is killed\n/);
	expect(stdout.split("\n").slice(-5)).toEqual([
		"invoice 1001: Ann pays 20 euros",
		"invoice 1002: Bob pays 35 euros",
		"invoice 1003: Cleo pays 50 euros",
		"asked again: invoice 1001: Ann pays 20 euros",
		"",
	]);
});
