// Tests what a move does about interruptions, running runs, and runs that change meanwhile.
import { realClock, realDate, realRandom, type SkeinError } from "@skein/kernel";
import { expect, it, onTestFinished } from "vitest";
import { type MoveOptions, moveRuns, type UseStore } from "../src/move-runs.js";
import { runId } from "../src/run-records.js";
import type { ClaimedRun, NewRun, RunStore } from "../src/run-store.js";
import { RunMemory } from "../src/sqlite/run-memory.js";
import { StoreConnection } from "../src/store-connection.js";

const LEASE = 30_000;
const bytes = Uint8Array.of(1);
const idOf = (key: string): string => runId(key, "sell");

const newMemory = (now = realDate): RunMemory => new RunMemory({ now, lease: LEASE, keep: 3_600_000 });

async function open(memory = newMemory()): Promise<RunStore> {
	const store = await memory.open(realClock);
	onTestFinished(() => store.close());
	return store;
}

const add = (store: RunStore, key: string, more: Partial<NewRun> = {}): Promise<string> =>
	store.add({
		id: idOf(key),
		head: { function: "sell", key, retries: 0 },
		args: bytes,
		delay: 0,
		aliases: [],
		...more,
	});

const use =
	(store: RunStore, before = async (): Promise<unknown> => undefined): UseStore =>
	async (ask) => {
		await before();
		return ask(store);
	};

const move = (source: RunStore, target: RunStore, more: Partial<MoveOptions> = {}): ReturnType<typeof moveRuns> =>
	moveRuns({ source: use(source), target: use(target), clock: realClock, timeout: 60_000, onWait() {}, ...more });

/** Claims one run, and no more. */
async function claimOne(store: RunStore): Promise<ClaimedRun> {
	const connection = new StoreConnection({ clock: realClock, random: realRandom, connect: async () => store });
	let free = 1;
	return new Promise((resolve, warn) => {
		const take = (run: ClaimedRun): void => {
			free = 0;
			resolve(run);
		};
		store.claim(connection, { name: "node", free: () => free, hasFunction: () => true, take, cancelled() {}, warn });
	});
}

it("an interrupted move leaves the target drained, and its repetition copies only the rest", async () => {
	const [source, target] = [await open(), await open()];
	await Promise.all(Array.from({ length: 700 }, (_, index) => add(source, `${index}`)));
	const failing = use(target, async () => {
		if ((await target.count()).waiting > 0) throw new Error("killed");
	});
	await expect(move(source, target, { target: failing })).rejects.toThrow("killed");
	expect(await target.isDrained()).toBe(true);
	expect(await move(source, target)).toMatchObject({
		runs: { waiting: 700 },
		written: 200,
		missing: 0,
		isSettled: true,
	});
	expect([(await source.count()).waiting, (await target.count()).waiting]).toEqual([700, 700]);
});

it("runs, signals, cancels and wakes that reach the source after it was read are copied, too", async () => {
	const [source, target] = [await open(), await open()];
	for (const key of ["signalled", "cancelled", "woken"]) await add(source, key, { delay: 3_600_000 });
	let late: Promise<unknown> | undefined;
	const changing = use(source, async () => {
		if ((await target.count()).sleeping === 0) return;
		late ??= Promise.all([
			source.signal(idOf("signalled"), { name: "paid", bytes, key: "once" }),
			source.cancel(idOf("cancelled")),
			source.retry(idOf("woken")),
		]).then(() => add(source, "new"));
		await late;
	});
	const runs = { sleeping: 1, cancelled: 1, waiting: 2 };
	expect(await move(source, target, { source: changing })).toMatchObject({ runs, missing: 0, isSettled: true });
	expect(await target.count()).toMatchObject({ sleeping: 1, waiting: 2 });
	await target.signal(idOf("signalled"), { name: "paid", bytes, key: "once" });
	expect(await target.signals(idOf("signalled"), 0, new AbortController().signal)).toHaveLength(1);
	expect([await source.isDrained(), await target.isDrained()]).toEqual([true, false]);
});

it("a source that keeps getting runs is reported, and the target stays drained", async () => {
	const [source, target] = [await open(), await open()];
	const growing: UseStore = async (ask) => {
		const response = await ask(source);
		if (typeof response === "number") await add(source, `after token ${response}`);
		return response;
	};
	expect(await move(source, target, { source: growing })).toMatchObject({ isSettled: false, isTargetDrained: true });
});

it("a move waits for a running run, and reports it after the timeout", async () => {
	const [source, target] = [await open(), await open()];
	const id = await add(source, "slow");
	const run = await claimOne(source);
	const problems = [{ id, reason: "it is still running" }];
	expect(await move(source, target, { timeout: 0 })).toMatchObject({ missing: 1, problems, written: 0 });
	const onWait = (): void => void run.complete(bytes, false).then(() => run.release());
	expect(await move(source, target, { onWait })).toMatchObject({ runs: { completed: 1 }, missing: 0 });
});

it("a parent that begins to wait after its child was copied is woken by that child's end", async () => {
	const [source, target] = [await open(), await open()];
	const id = await add(source, "parent");
	const parent = await claimOne(source);
	const child = await add(source, "child", { head: { function: "sell", key: "child", retries: 0, parent: id } });
	expect(await move(source, target, { timeout: 0 })).toMatchObject({ missing: 1, written: 1 });
	await parent.park(parent.head, { why: "waits", until: undefined, signal: undefined, runs: [child] });
	await parent.release();
	expect(await move(source, target)).toMatchObject({ runs: { waiting: 1, sleeping: 1 }, missing: 0 });
	await target.cancel(child);
	expect((await target.find(id))!.status).toBe("waiting");
});

it("the run of a lost node is copied as waiting, and its next attempt has a greater token", async () => {
	let later = 0;
	const memory = newMemory(() => realDate() + later);
	const [source, target] = [await open(memory), await open()];
	await add(source, "lost");
	const first = await (await claimOne(await open(memory))).begin();
	later = LEASE + 1;
	expect(await move(source, target, { timeout: 0 })).toMatchObject({ runs: { waiting: 1 }, missing: 0 });
	const next = await claimOne(target);
	expect(next.head).toMatchObject({ attempts: 1, lost: 1 });
	expect((await next.begin())!.token).toBeGreaterThan(first!.token);
});

it("a copied run with a priority is found by its key and starts, and new runs get tokens that the source never gave", async () => {
	const memory = newMemory();
	const [source, target] = [await open(memory), await open()];
	await add(source, "ended");
	const ended = await claimOne(await open(memory));
	await ended.complete(bytes, false);
	const id = await add(source, "urgent", { head: { function: "sell", key: "urgent", retries: 0, priority: 1 } });
	await move(source, target);
	expect(await target.findByKey("urgent")).toEqual([id]);
	const run = await claimOne(target);
	expect(run.id).toBe(id);
	expect((await run.begin())!.token).toBeGreaterThan((await ended.begin())!.token);
});

it("a repeated move leaves a run that has continued in the target", async () => {
	const [source, target] = [await open(), await open()];
	const id = await add(source, "order");
	await move(source, target);
	await (await claimOne(target)).complete(bytes, false);
	expect(await move(source, target)).toMatchObject({ written: 0, missing: 0, problems: [] });
	expect((await target.find(id))!.status).toBe("completed");
});

it("another run with the same key in the target is reported and stays, and the same call counts as copied", async () => {
	const [source, target] = [await open(), await open()];
	for (const key of ["same", "other"]) await add(source, key);
	await add(target, "same");
	await add(target, "other", { args: Uint8Array.of(2) });
	expect(await move(source, target)).toMatchObject({ runs: { waiting: 1 }, problems: [{ id: idOf("other") }] });
	expect([...(await target.history(idOf("other")))!.args]).toEqual([2]);
});

it.each([false, true])("a move to the same store is refused, and changes nothing (drained: %s)", async (isDrained) => {
	const store = await open();
	await store.setDrained(isDrained);
	expect(await move(store, store).catch(({ message }: SkeinError) => message)).toContain("the same store");
	expect(await store.isDrained()).toBe(isDrained);
});

it("a debounced run that was postponed after it was copied gets its new time", async () => {
	let later = 0;
	const [source, target] = [await open(newMemory(() => realDate() + later)), await open()];
	const debounced = { isDebounced: true, delay: 3_600_000 } as const;
	const id = await add(source, "search", debounced);
	await move(source, target);
	later = 60_000;
	expect(await add(source, "search", debounced)).toBe(id);
	expect(await move(source, target)).toMatchObject({ missing: 0, isSettled: true });
	expect((await target.find(id))!.due).toBe((await source.find(id))!.due);
});

it("a schedule without overlap that has created a run after it was copied creates no second one in the target", async () => {
	let later = 0;
	const [source, target] = [await open(newMemory(() => realDate() + later)), await open()];
	const cron = { expression: "0 0 1 1 *", timeZone: "UTC", missed: "run", overlap: "skip" } as const;
	const id = await add(source, "yearly", { head: { function: "sell", key: "yearly", retries: 0, cron } });
	await move(source, target);
	later = 60_000;
	await source.retry(id);
	expect(await move(source, target)).toMatchObject({ runs: { waiting: 1, sleeping: 1 }, isSettled: true });
	await expect(target.retry(id)).rejects.toThrow("allows no overlap");
});
