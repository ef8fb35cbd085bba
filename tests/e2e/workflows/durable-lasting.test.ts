// Tests with real threads and each store what keeps a long run right: its stay in memory, restarts, undoing, and its output.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createRuntime, type Runtime } from "skein";
import { type DurableRun, durable, durableRun } from "skein/durable";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { runCommand } from "../../support/run-command.js";
import { CLI } from "../../support/start-node.js";
import { books, counts, grows, mailsAside, quotes, refunds, sharesLimiter } from "../fixtures/lasting-runs.js";
import { openStore, STORES, type TestStore } from "./durable-store.js";

let log: string;
beforeEach(() => {
	log = join(mkdtempSync(join(tmpdir(), "skein-lasting-")), "log");
	writeFileSync(log, "");
});
afterEach(() => rmSync(join(log, ".."), { recursive: true, force: true }));
const lines = (): string[] => readFileSync(log, "utf8").split("\n").slice(0, -1);
const asleep = (run: DurableRun): Promise<void> => expect.poll(() => run.status()).toBe("sleeping");

async function addUp(key: string): Promise<unknown> {
	await durable({ key }).spawnFn(counts, log);
	const run = durableRun(counts, key);
	for (const [next, sum] of [
		[1, 1],
		[2, 3],
	]) {
		await asleep(run);
		await run.signal("add", next);
		await expect.poll(() => run.state()).toBe(sum);
	}
	expect((await run.progress.next()).value).toBe(3);
	await run.signal("add", 0);
	return run.result();
}

describe.each(STORES)("with the runs in %s", (kind) => {
	let store: TestStore;
	let runtime: Runtime;
	beforeAll(async () => {
		store = await openStore(kind);
		runtime = await createRuntime({ pool: { threads: 3 }, durable: store.config });
	});
	beforeEach((context) => {
		if (store.missing !== undefined) context.skip(store.missing);
	});
	afterAll(async () => {
		await runtime.shutdown();
		await store[Symbol.asyncDispose]();
	});

	it("a sleeping run continues in its thread without a replay, and the metrics show no failed or internal calls", () =>
		runtime.run(async () => {
			expect([await addUp("warm"), lines()]).toEqual([[3, false, true], ["top"]]);
			const { functions, ran } = runtime.metrics();
			expect(functions).toMatchObject([{ function: "skein-e2e/counts", ok: ran.count, threw: 0, open: 0 }]);
		}));

	it("work concurrent with a wait wakes its sleeping run, for a step or for the run's end", () =>
		runtime.run(async () => {
			const [mails, ends] = await durable.many([
				[mailsAside, log, false],
				[mailsAside, log, true],
			]);
			await expect.poll(lines).toEqual(["mail"]);
			await mails.signal("approval", "yes");
			expect([await mails.result(), await ends.result()]).toEqual(["yes", "drawn"]);
		}));

	it("runs that share a limiter each keep their own steps and children", () =>
		runtime.run(async () => {
			const names = Array.from({ length: 9 }, (_, number) => `customer ${number}`);
			const runs = await durable.many(names.map((name) => [sharesLimiter, name] as const));
			expect(await Promise.all(runs.map((run) => run.result()))).toEqual(names);
			for (const [index, run] of runs.entries())
				expect((await run.journal()).map(({ name }) => name)).toEqual([
					`charge ${names[index]}`,
					`charge ${names[index]} again`,
					"0",
					`mail ${names[index]}`,
				]);
		}));

	it("continueAsNew takes large arguments, gives steps new keys, and continues with the stream", () =>
		runtime.run(async () => {
			const run = await durable({ key: "big" }).spawnFn(grows, new Uint8Array(1), []);
			expect(await run.result()).toEqual([2_250_000, 3, "big"]);
			const items: unknown[] = [];
			for await (const item of run.stream!({ from: 1 })) items.push(item);
			expect(items).toEqual([
				{ offset: 1, value: 1_500 },
				{ offset: 2, value: 2_250_000 },
			]);
		}));

	it('a sleeping run undoes its work only with onCancel: "throw"', () =>
		runtime.run(async () => {
			for (const options of [{}, { onCancel: "throw" }] as const) {
				const run = await durable(options).spawnFn(books, log);
				await asleep(run);
				expect(await run.cancel()).toBe(true);
				await expect(run.result()).rejects.toMatchObject({ code: "SKEIN_DURABLE_CANCELLED" });
			}
			expect(lines()).toEqual(["hotel", "hotel", "undo after SKEIN_DURABLE_CANCELLED"]);
		}));

	it("an inner step gets its signal after a lost race, and a retry moves its items", () =>
		runtime.run(async () => {
			const items: unknown[] = [];
			for await (const item of (await durable().spawnFn(quotes)).stream!()) items.push(item.value ?? item.discardFrom);
			expect(items).toEqual(["<", "quote", 0, "<", 1, "quote"]);
		}));

	it("a run that is not retried because it has handled the error names the step", () =>
		runtime.run(async () => {
			await expect((await durable({ retries: 3 }).spawnFn(refunds)).result()).rejects.toThrow("no stock");
			const { value } = await durable.list({ fn: refunds, status: "failed" })[Symbol.asyncIterator]().next();
			expect(value.error).toMatch(/^no stock \(not retried, .* step "ship" .* steps: \{ retries \}/);
		}));
});

it("with durable.idle 0, each wake is a replay, which sets no earlier state", async () => {
	await using runtime = await createRuntime({ pool: { threads: 1 }, durable: { store: "memory:cold", idle: 0 } });
	await runtime.run(async () => expect(await addUp("cold")).toEqual([3, false, true]));
	expect(lines().length).toBeGreaterThanOrEqual(3);
});

it("skein durable cancel lets a run undo its work, and with --force ends it at once", async () => {
	const store = `file:${join(log, "../runs")}`;
	const skein = async (...args: string[]): Promise<string> =>
		(await runCommand(process.execPath, [CLI, "durable", ...args, "--store", store])).stdout;
	await using runtime = await createRuntime({ pool: { threads: 1 }, durable: { store } });
	const { id } = await runtime.run(() => durable({ onCancel: "throw" }).spawnFn(books, log));
	await runtime.run(async () => await asleep(durableRun(id)));
	await runtime.shutdown();
	expect(await skein("cancel", id)).toBe(`${id}: asked to cancel; it undoes its work first, unless you add --force\n`);
	expect(await skein("cancel", id, "--force")).toBe(`${id}: cancelled\n`);
	expect(await skein("show", id)).toMatch(/cancelled.*step hotel/s);
});

it("`skein top` shows no failed call of a sleeping run, and none of Skein's own functions", async () => {
	const folder = join(log, "..");
	await using runtime = await createRuntime({
		transport: `unix://${join(folder, "node")}`,
		pool: { threads: 1 },
		durable: { store: `file:${join(folder, "runs")}` },
	});
	await runtime.run(async () => asleep(await durable().spawnFn(books, log)));
	const { code, stdout, stderr } = await runCommand(process.execPath, [
		CLI,
		"top",
		"--json",
		"--seed",
		`unix://${join(folder, "node")}`,
	]);
	expect([code, stderr]).toEqual([0, ""]);
	const { troubles, functions } = JSON.parse(stdout);
	expect(functions).toMatchObject([{ function: "skein-e2e/books", open: 0, ok: 1, failed: 0 }]);
	expect(troubles).toEqual([]);
});
