// Tests what a schedule does when it is woken.
import { expect, it, type TestContext, vi } from "vitest";
import { findIn } from "../../src/jetstream/locate-run.js";
import { watchSleeping } from "../../src/jetstream/run-consumers.js";
import { runRemains } from "../../src/jetstream/run-remains.js";
import { runSchedule } from "../../src/jetstream/run-schedule.js";
import { type CronRule, runId } from "../../src/run-records.js";
import { writeRecord } from "../../src/stored-record.js";
import { HOUR, openNats, pauseBefore } from "./open-nats.js";

const YEAR = new Date().getUTCFullYear();
const newYear = (yearsAgo: number): number => Date.UTC(YEAR - yearsAgo);
const keyAt = (time: number): string => `k at ${new Date(time).toISOString()}`;

/** Stores a schedule for each New Year. */
async function open(context: TestContext, rule: Partial<CronRule>) {
	const { queue, store, add } = await openNats(context);
	const id = await add("k", { cron: { expression: "0 0 1 1 *", timeZone: "UTC", missed: "run", ...rule } });
	const read = async () => (await findIn(queue, "waits", id))!;
	const waiting = async () => (await store.list({ status: "waiting", limit: 9 })).runs.map(({ key }) => key);
	/** Wakes it, as if it had these times. Returns the keys of the waiting runs. */
	const wake = async (due?: number, owed?: number): Promise<readonly string[]> => {
		const { head, body } = await read();
		if (due !== undefined) await queue.put("waits", id, writeRecord({ ...head, due, owed }, body), { due });
		await runSchedule.tick(queue, id, await read());
		return waiting();
	};
	return {
		...{ wake, waiting, queue, store, id, add },
		head: async () => (await read()).head,
		end: (time: number) => store.cancel(runId(keyAt(time), "f")),
		retry: (at: number) => store.retry(id, at).catch((error) => error.code),
	};
}

it.for(["run", "skip"] as const)(
	"a time that is due is run, and a missed one as asked (%s)",
	async (missed, context) => {
		const { wake, head } = await open(context, { missed });
		const [due, long] = [Date.now() - 50, Date.now() - HOUR];
		expect(await wake(due)).toEqual([keyAt(due)]);
		expect(await wake(long)).toEqual([keyAt(due), ...(missed === "run" ? [keyAt(long)] : [])]);
		expect((await head()).due).toBe(newYear(-1));
	},
);

it('with overlap "skip", no run is made while the last one is open', async (context) => {
	const { wake, end } = await open(context, { overlap: "skip" });
	await wake(newYear(3));
	expect(await wake(newYear(2))).toEqual([keyAt(newYear(3))]);
	await end(newYear(3));
	expect(await wake(newYear(1))).toEqual([keyAt(newYear(1))]);
});

it('with overlap "queue", the end of a run wakes the schedule, and the owed times are run one after another', async (context) => {
	const { wake, end, head } = await open(context, { overlap: "queue" });
	await wake(newYear(2));
	expect(await wake(Date.now(), newYear(1))).toEqual([keyAt(newYear(2))]);
	expect((await head()).due).toBeGreaterThan(Date.now());
	await end(newYear(2));
	expect((await head()).due).toBeLessThanOrEqual(Date.now());
	expect([await wake(), await wake()]).toEqual([[keyAt(newYear(1))], [keyAt(newYear(1))]]);
	await end(newYear(1));
	expect(await wake()).toEqual([keyAt(newYear(0))]);
	expect([(await head()).due, (await head()).owed]).toEqual([newYear(-1), undefined]);
});

it('with overlap "queue", one run catches up for the owed times after an outage', async (context) => {
	const { wake, head } = await open(context, { overlap: "queue" });
	expect(await wake(Date.now() - HOUR, newYear(3))).toEqual([keyAt(newYear(3))]);
	expect([(await head()).due, (await head()).owed]).toEqual([newYear(-1), undefined]);
});

it("a schedule keeps a time that is due when it is stored with another overlap", async (context) => {
	const { queue, add } = await openNats(context);
	const cron: CronRule = { expression: "0 0 1 1 *", timeZone: "UTC", missed: "run" };
	const id = await add("k", { cron });
	const { head, body } = (await findIn(queue, "waits", id))!;
	await queue.put("waits", id, writeRecord({ ...head, due: newYear(0) }, body), { due: newYear(0) });
	await add("k", { cron: { ...cron, overlap: "skip" } });
	expect((await findIn(queue, "waits", id))!.head).toMatchObject({ due: newYear(0), cron: { overlap: "skip" } });
});

it("a new schedule does not overwrite a delayed run that has just taken its key", async (context) => {
	const { queue, add } = await openNats(context);
	const { read } = runRemains;
	using _ = vi.spyOn(runRemains, "read").mockImplementationOnce(async (...args) => {
		const remains = await read(...args);
		// A program of 0.3.0 takes no lock.
		const head = { function: "f", key: "k", retries: 0 };
		await runSchedule.once(queue, runId("k", "f"), { head, body: Buffer.from("delayed"), delay: HOUR });
		return remains;
	});
	const schedule = add("k", { cron: { expression: "0 0 1 1 *", timeZone: "UTC", missed: "run" } });
	await expect(schedule).rejects.toMatchObject({ code: "SKEIN_FUNCTION_OPTIONS" });
	expect(Buffer.from((await findIn(queue, "waits", runId("k", "f")))!.body).toString()).toBe("delayed");
});

const REFUSED = "SKEIN_FUNCTION_OPTIONS";

it.for(["waits", "runs"] as const)(
	"of two retries of a schedule without overlap, one is refused if the other is about to write to %s",
	async (stream, context) => {
		const { retry, waiting } = await open(context, { overlap: "skip" });
		let second: unknown;
		pauseBefore(stream, async () => (second = await retry(newYear(1))));
		const outcomes = [await retry(newYear(2)), second];
		expect(outcomes.toSorted()).toEqual([REFUSED, undefined]);
		expect(await waiting()).toEqual([keyAt(newYear(outcomes[0] === REFUSED ? 1 : 2))]);
	},
);

it("a retry and a time of a schedule without overlap create one run if they come at once", async (context) => {
	const { retry, wake, waiting } = await open(context, { overlap: "skip" });
	pauseBefore("runs", () => retry(newYear(1)));
	await wake(newYear(2));
	expect(await waiting()).toEqual([keyAt(newYear(2))]);
});

it("the run of a schedule is created although the process that has chosen it is lost", async (context) => {
	const { retry, wake, end, head, queue, store, id, add } = await open(context, { overlap: "skip" });
	const lose = async (at: number): Promise<void> => {
		pauseBefore("runs", () => Promise.reject(Object.assign(new Error("lost"), { code: "lost" })));
		expect(await retry(at)).toBe("lost");
	};
	await lose(newYear(3));
	const due = await new Promise<number>((found) => void watchSleeping(queue, (run) => found(run.due)));
	expect(due).toBeLessThanOrEqual(Date.now() + 1_000);
	const { runs: moved } = await store.transfer.exportRuns(undefined);
	expect(moved).toMatchObject([{ id, head: expect.stringContaining(`"owed":${newYear(3)}`) }]);
	expect(moved[0]!.due).toBeLessThanOrEqual(Date.now());
	expect([await wake(), (await head()).due]).toEqual([[keyAt(newYear(3))], newYear(-1)]);
	await end(newYear(3));
	await lose(newYear(2));
	await add("k", { cron: { expression: "0 0 2 1 *", timeZone: "UTC", missed: "run" } });
	expect(await store.find(runId(keyAt(newYear(2)), "f"))).toMatchObject({ status: "waiting" });
});
