/** What people do with runs: cancel, retry, dismiss, list and count them. */
import { expect } from "vitest";
import { bytesOf, until } from "./fake-node.js";
import { type Declare, FUNCTION, forever, HOUR, NO_RUN, newRun, UNKNOWN } from "./store-under-test.js";

export function controlCases(it: Declare): void {
	it("a cancelled run never starts, and only the first cancel returns true", async (world) => {
		const ids = [
			await world.add(),
			await world.add("a", { delay: 1 }),
			await world.add("b", { head: { priority: 1 } }),
		];
		for (const id of ids) expect([await world.store.cancel(id), await world.store.cancel(id)]).toEqual([true, false]);
		const node = await world.node();
		await world.expectIdle(node, { priority: 1 });
		const completed = await world.start(node);
		await completed.complete("done");
		expect([await world.store.cancel(completed.id), await world.end(completed.id)]).toEqual([false, "completed done"]);
		expect(await world.ids("cancelled")).toEqual(ids.sort());
	});

	it("an unknown run is not found, whatever its id looks like", async (world) => {
		const { store } = world;
		await world.add("k", { delay: HOUR });
		for (const id of [NO_RUN, "", "*", "a b", "a\0b"]) {
			expect([await store.find(id), await store.history(id)], id).toEqual([undefined, undefined]);
			await expect(store.cancel(id), id).rejects.toMatchObject(UNKNOWN);
			await expect(store.retry(id), id).rejects.toMatchObject(UNKNOWN);
			await expect(store.signal(id, { name: "paid", bytes: bytesOf("") }), id).rejects.toMatchObject(UNKNOWN);
			await expect(store.ended(id, forever()), id).rejects.toMatchObject(UNKNOWN);
		}
	});

	it("a failed run shows its errors, and a cancel dismisses it without freeing its key", async (world) => {
		const attempt = await world.start(await world.node(), "k");
		const { id } = attempt;
		await attempt.fail("broken");
		expect(await world.list("failed")).toMatchObject([{ id, status: "failed", errors: [{ message: "broken" }] }]);
		expect(await world.ids("dismissed")).toEqual([]);
		expect(await world.store.cancel(id)).toBe(false);
		expect(await world.list("dismissed")).toMatchObject([{ id, status: "failed" }]);
		expect([await world.ids("failed"), (await world.store.count()).failed]).toEqual([[], 0]);
		expect(await world.end(await world.add("k"))).toBe("failed broken");
		await expect(world.store.retry(id)).rejects.toMatchObject(UNKNOWN);
	});

	it("retry resumes a failed run with its steps, its options and all its retries", async (world) => {
		const node = await world.node();
		const head = { retries: 2, priority: 4, contract: "c1" };
		const first = await world.start(node, "k", { head });
		await first.step("charge");
		await first.fail();
		await world.store.retry(first.id);
		const ended = world.end(first.id);
		const second = await world.expectNext(node, first.id);
		expect(second.head).toMatchObject(head);
		expect([second.head.failures ?? 0, second.token > first.token]).toEqual([0, true]);
		expect(await second.open()).toMatchObject([{ name: "charge" }]);
		expect(await world.ids("failed")).toEqual([]);
		await second.complete("done");
		expect(await ended).toBe("completed done");
	});

	it("retry restarts the timeout of the wait that the run has failed with", async (world) => {
		const node = await world.node();
		const first = await world.start(node);
		for (const name of ["handled", "approval"]) await first.write({ group: "time", name });
		await first.write({ group: "signal", name: "handled", failed: true });
		await first.retries(await first.write({ group: "signal", name: "approval", failed: true }));
		await first.fail();
		await world.store.retry(first.id);
		const journal = await (await world.expectNext(node, first.id)).open();
		expect(journal.map(({ group, name }) => `${group} ${name}`)).toEqual(["time handled", "signal handled"]);
	});

	it("retry refuses a run that waits, runs, has completed or was cancelled", async (world) => {
		const node = await world.node({ slots: 1 });
		const completed = await world.start(node);
		await completed.complete();
		const [running, waiting, cancelled] = [await world.start(node), await world.add(), await world.add()];
		await world.store.cancel(cancelled);
		for (const id of [completed.id, running.id, waiting, cancelled])
			await expect(world.store.retry(id)).rejects.toMatchObject(UNKNOWN);
	});

	it("retryStep removes all errors of one step, and leaves a note of that", async (world) => {
		const node = await world.node();
		const first = await world.start(node);
		const { id } = first;
		const error = await first.write({ group: "step", name: "send", failed: true });
		for (const name of ["send", "other"]) await first.write({ group: "step", name, failed: true });
		await first.step("log");
		await first.fail();
		const results: boolean[] = [];
		for (const step of ["log", "unknown", "send", "send"]) results.push(await world.store.retryStep(id, step));
		expect(results).toEqual([false, false, true, false]);
		await world.store.retry(id);
		const journal = await (await world.expectNext(node, id)).open();
		expect(journal).toMatchObject([{ name: "other" }, { name: "log" }, { group: "redo", name: error }]);
	});

	it("retryStep leaves the history of a completed or cancelled run as it is", async (world) => {
		const node = await world.node();
		for (const end of ["complete", "cancel"]) {
			const attempt = await world.start(node);
			const { id } = attempt;
			await attempt.write({ group: "step", name: "send", failed: true });
			if (end === "cancel") await world.store.cancel(id);
			await attempt.complete();
			expect(await world.store.retryStep(id, "send"), end).toBe(false);
			expect((await world.store.history(id))!.journal, end).toMatchObject([{ name: "send", failed: true }]);
		}
		expect(await world.store.retryStep(NO_RUN, "send")).toBe(false);
	});

	it("retryStep refuses a running run, and keeps its errors", async (world) => {
		const attempt = await world.start(await world.node());
		await attempt.write({ group: "step", name: "send", failed: true });
		await expect(world.store.retryStep(attempt.id, "send")).rejects.toMatchObject({ code: "SKEIN_DURABLE_STEP" });
		expect((await world.store.history(attempt.id))!.journal).toMatchObject([{ name: "send", failed: true }]);
	});

	it("retryStep refuses a run that was dismissed, because no retry can follow", async (world) => {
		const attempt = await world.start(await world.node());
		await attempt.write({ group: "step", name: "send", failed: true });
		await attempt.fail();
		await world.store.cancel(attempt.id);
		expect(await world.store.retryStep(attempt.id, "send")).toBe(false);
	});

	it("close resolves `closed`, and what was asked before is stored", async (world) => {
		const [other, run] = [await world.connect(), newRun()];
		const added = other.add(run);
		await Promise.all([other.close(), other.closed, added]);
		expect(await world.status(run.id)).toBe("waiting");
	});

	it("close rejects the waits for a run", async (world) => {
		const [other, id] = [await world.connect(), await world.add()];
		const waits = Promise.allSettled([other.ended(id, forever()), other.progress(id, 0, forever())]);
		await other.find(id);
		await other.close();
		expect((await waits).map(({ status }) => status)).toEqual(["rejected", "rejected"]);
	});
}

export function listCases(it: Declare): void {
	it("each run is listed under its status, in pages of any size", async (world) => {
		const node = await world.node();
		const expected = { completed: [], failed: [], cancelled: [], sleeping: [], running: [], waiting: [] };
		const ids: Record<keyof typeof expected, string[]> = expected;
		const heads = [{}, { priority: 1 }, {}];
		for (const head of heads)
			for (const status of ["completed", "failed", "cancelled", "sleeping", "running"] as const) {
				const attempt = await world.start(node, undefined, { head });
				ids[status].push(attempt.id);
				if (status === "cancelled") await world.store.cancel(attempt.id);
				if (status === "sleeping") await attempt.sleep(HOUR);
				else if (status !== "running") await attempt[status === "failed" ? "fail" : "complete"]();
			}
		await node.claims.stop();
		for (const head of heads) ids.waiting.push(await world.add(undefined, { head }));
		for (const status of Object.keys(ids) as (keyof typeof ids)[]) {
			for (const limit of [1, 3, 100]) expect(await world.ids(status, limit), status).toEqual(ids[status].sort());
			for (const run of await world.list(status)) {
				expect(run).toMatchObject({ status, function: FUNCTION, since: new Date(run.since).toISOString() });
				expect(await world.store.find(run.id)).toEqual(run);
			}
		}
	});

	it("a list ends although runs keep getting its status", async (world) => {
		const delays = { waiting: 0, sleeping: HOUR } as const;
		for (const status of ["waiting", "sleeping"] as const) {
			const add = () => world.add(undefined, { delay: delays[status] });
			const ids = [await add(), await add(), await add()];
			let page = await world.store.list({ status, limit: 1 });
			const [listed, read] = [[...page.runs], Date.now()];
			await until(() => Date.now() > read + 1);
			for (let pages = 0; page.next !== undefined; pages += 1) {
				expect(pages, status).toBeLessThan(20);
				await Promise.all([add(), add()]);
				page = await world.store.list({ status, limit: 1, after: page.next });
				listed.push(...page.runs);
			}
			expect(listed.map(({ id }) => id).sort()).toEqual(ids.sort());
		}
	});

	it("the counts follow the statuses", async (world) => {
		const empty = { waiting: 0, running: 0, sleeping: 0, failed: 0, oldestSeconds: 0 };
		expect(Object.entries(await world.store.count())).toEqual(Object.entries(empty));
		const node = await world.node({ slots: 2 });
		await (await world.start(node)).fail();
		await Promise.all([world.add(), world.add(), ...[1, 2, 3].map(() => world.add(undefined, { delay: HOUR }))]);
		await node.nextOnes(2);
		const since = Date.now();
		await Promise.all([1, 2, 3, 4].map(() => world.add()));
		const counts = await until(async () => {
			const read = await world.store.count();
			return read.oldestSeconds > 0.05 && read;
		});
		expect(counts).toMatchObject({ waiting: 4, running: 2, sleeping: 3, failed: 1 });
		expect(counts.oldestSeconds).toBeLessThanOrEqual((Date.now() - since + 1) / 1_000);
	});
}
