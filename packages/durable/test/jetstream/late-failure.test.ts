// Tests runs whose node stores their end as failed after another node has taken over, and is then lost.
import { expect, it, type TestContext, vi } from "vitest";
import { AttemptFence } from "../../src/jetstream/attempt-fence.js";
import { removeRemains, repairWakes } from "../../src/jetstream/queue-sweep.js";
import { transferOf } from "../../src/jetstream/whole-runs.js";
import type { ClaimedRun } from "../../src/run-store.js";
import { HOUR, NEVER, NOTHING, openNats, pauseBefore } from "./open-nats.js";

/** @param meanwhile what the next node does during the pause */
async function failLate(context: TestContext, meanwhile?: (next: ClaimedRun) => Promise<void>) {
	const { queue, store, add, startNode } = await openNats(context);
	const id = await add("order", {}, { args: Uint8Array.of(7) });
	const { run, token } = await (await startNode()).begin();
	await store.addEntries(id, token, [{ group: "step", name: "charge", bytes: NOTHING }], 0);
	let next!: ClaimedRun;
	pauseBefore("ends", async () => {
		queue.connection.publish("$JS.ACK.skein-runs.nodes.1.1.1.0.0", "-NAK");
		next = (await (await startNode()).begin()).run;
		await meanwhile?.(next);
	});
	using afterEnd = vi.spyOn(AttemptFence.prototype, "restoreFailure");
	await new Promise<void>((resolve, reject) => {
		afterEnd.mockImplementation(() => new Promise(() => resolve()));
		run.fail(run.head, NOTHING).then(resolve, reject);
	});
	async function sweepAndList(): Promise<string[]> {
		await repairWakes(queue, NEVER);
		return (await store.list({ status: "failed", limit: 9 })).runs.map((one) => one.id);
	}
	return { queue, store, id, next, sweepAndList };
}

it.for(["runs", "sleeps", "completes"])(
	"the sweep lists the run with its arguments and journal if the next attempt %s",
	async (outcome, context) => {
		const meanwhile = outcome === "sleeps" ? (run: ClaimedRun) => run.sleep(run.head, HOUR) : undefined;
		const { queue, store, id, next, sweepAndList } = await failLate(context, meanwhile);
		if (outcome === "completes") await next.complete(NOTHING, true).then(() => next.release());
		await removeRemains(queue, NEVER);
		expect(await sweepAndList()).toEqual([id]);
		const history = await store.history(id);
		expect([history?.args[0], history?.journal.length]).toEqual([7, 1]);
	},
);

it("the run can be retried before the sweep", async (context) => {
	const { store, id, sweepAndList } = await failLate(context);
	await store.retry(id);
	expect([await sweepAndList(), (await store.find(id))?.status]).toEqual([[], "waiting"]);
});

it("the run can be moved to another store before the sweep", async (context) => {
	const { queue } = await failLate(context);
	expect((await transferOf(queue).exportRuns()).runs.map(({ args }) => args?.[0])).toEqual([7]);
});

it.for([
	["cancel", "before"],
	["cancel", "during"],
	["retry", "during"],
] as const)("a %s %s the sweep keeps the run off the list", async ([action, moment], context) => {
	const { store, id, sweepAndList } = await failLate(context);
	if (moment === "before") await store[action](id);
	else pauseBefore("failed", () => store[action](id));
	await sweepAndList();
	expect((await store.count()).failed).toBe(0);
});

it("nothing remains of the failure if the next attempt has completed first", async (context) => {
	const { queue, id, sweepAndList } = await failLate(context, (next) => next.complete(NOTHING, true));
	expect(await sweepAndList()).toEqual([]);
	await removeRemains(queue, NEVER);
	expect((await queue.list("notes", 9)).filter((note) => note.id.includes(id))).toEqual([]);
});
