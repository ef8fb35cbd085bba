// Tests that simultaneous calls with one key act as if one had come after the other, whatever their options are.
import { SkeinError } from "@skein/kernel";
import { createVirtualClock } from "@skein/testkit";
import { expect, it, type TestContext, vi } from "vitest";
import { addRun } from "../../src/jetstream/add-run.js";
import { removeRemains } from "../../src/jetstream/queue-sweep.js";
import { isUnavailable } from "../../src/journal/attempt-calls.js";
import { runId } from "../../src/run-records.js";
import { writeRecord } from "../../src/stored-record.js";
import { HOUR, NEVER, NOTHING, type OpenNats, openNats, pauseBefore } from "./open-nats.js";

const ID = runId("k", "f");
const LOCK = `lock-${ID}`;
const cron = { expression: "0 0 1 1 *", timeZone: "UTC", missed: "run" } as const;
const CALLS = {
	plain: ({ add }: OpenNats) => add("k"),
	cron: ({ add }: OpenNats) => add("k", { cron }),
	reuse: ({ add }: OpenNats) => add("k", {}, { reuse: "after-end" }),
};
type Kind = keyof typeof CALLS;

/** Makes a call from another connection, with a virtual clock. It and `advance` resolve when the call waits or has ended. */
async function startRival(context: TestContext, { uri }: OpenNats, kind: Kind) {
	const clock = createVirtualClock();
	const nats = await openNats(context, { clock, server: uri });
	const { schedule } = clock;
	let onWait = (): void => undefined;
	vi.spyOn(clock, "schedule").mockImplementation((...args) => {
		onWait();
		return schedule.apply(clock, args);
	});
	const outcome = CALLS[kind](nats).catch((error: SkeinError) => error.code);
	const next = () => Promise.race([outcome, new Promise((resolve) => (onWait = () => resolve("waits")))]);
	return {
		first: await next(),
		async advance(ms: number): Promise<unknown> {
			const state = next();
			clock.stall(ms);
			await clock.advance(0);
			return state;
		},
	};
}

/** Leaves a plain call just before it stores its run, as a lost process does. */
function loseCall(nats: OpenNats): Promise<void> {
	return new Promise((lost) => {
		pauseBefore("runs", () => new Promise(() => lost()));
		// The store would wait for the call when it closes.
		void addRun(nats.queue, {
			id: ID,
			head: { function: "f", key: "k", retries: 0 },
			args: NOTHING,
			delay: 0,
			aliases: [],
		});
	});
}

it.for([
	["plain", "cron"],
	["cron", "plain"],
	["reuse", "cron"],
	["cron", "reuse"],
	["reuse", "plain"],
] as const)("a %s call that is about to store keeps its key from a %s call", async ([first, second], context) => {
	const nats = await openNats(context);
	const { queue, store } = nats;
	// With an earlier run, `reuse` takes a new id.
	if (first === "reuse") await store.cancel(await nats.add("k"));
	let rival!: Awaited<ReturnType<typeof startRival>>;
	pauseBefore(first === "cron" ? "waits" : "runs", async () => {
		if (first === "reuse" && second === "plain") await queue.remove("ends", (await queue.find("ends", ID))!);
		rival = await startRival(context, nats, second);
	});
	const id = await CALLS[first](nats);
	const outcome = await rival.advance(100);
	const { waiting, sleeping } = await store.count();
	expect([waiting, sleeping]).toEqual(first === "cron" ? [0, 1] : [1, 0]);
	expect(outcome).toBe(second === "cron" ? "SKEIN_FUNCTION_OPTIONS" : id);
	expect(await queue.find("notes", LOCK)).toBeUndefined();
});

it.for([
	["plain", 1_000],
	["cron", HOUR],
] as const)("a lost plain call delays a %s call by %i ms", async ([kind, ms], context) => {
	const nats = await openNats(context);
	await loseCall(nats);
	const rival = await startRival(context, nats, kind);
	expect([await rival.advance(ms - 100), await rival.advance(100)]).toEqual(["waits", ID]);
});

it.for(["plain", "cron", "reuse"] as const)("a repeated %s call does not wait for the lock", async (kind, context) => {
	const nats = await openNats(context);
	using _ = vi.spyOn(nats.queue, "remove").mockRejectedValue(new Error("the connection was closed"));
	await CALLS[kind](nats);
	expect((await startRival(context, nats, kind)).first).toBe(ID);
});

it.for(["the sweep", "a call"])("%s removes a lock once it is older than a lease", async (who, context) => {
	const nats = await openNats(context);
	await loseCall(nats);
	await removeRemains(nats.queue, NEVER);
	expect(await nats.queue.find("notes", LOCK)).toBeDefined();
	using _ = vi.spyOn(Date, "now").mockReturnValue(Date.now() + 2 * HOUR);
	await (who === "a call" ? CALLS.cron(nats) : removeRemains(nats.queue, NEVER));
	expect(await nats.queue.find("notes", LOCK)).toBeUndefined();
});

it("a schedule that exists can be declared again on a full server", async (context) => {
	const nats = await openNats(context);
	await CALLS.cron(nats);
	using _ = vi.spyOn(nats.queue, "put").mockRejectedValue(new SkeinError("SKEIN_DURABLE_FULL", "full"));
	expect(await CALLS.cron(nats)).toBe(ID);
});

it.for(["plain", "cron", "reuse"] as const)(
	"a %s call stores nothing if the server has no space for its lock",
	async (kind, context) => {
		const nats = await openNats(context);
		const { queue, store } = nats;
		const put = queue.put.bind(queue);
		const full = new SkeinError("SKEIN_DURABLE_FULL", "full");
		using spy = vi.spyOn(queue, "put");
		const refuseLocks: typeof put = (...args) => (args[1] === LOCK ? Promise.reject(full) : put(...args));
		spy.mockImplementation(refuseLocks);
		await expect(CALLS[kind](nats)).rejects.toBe(full);
		expect(await store.count()).toMatchObject({ waiting: 0, sleeping: 0 });
		spy.mockImplementation(put);
		await CALLS[kind](nats);
		spy.mockImplementation(refuseLocks);
		expect(await CALLS[kind](nats)).toBe(ID);
	},
);

it("a call fails after two leases in which other calls have always had the lock", async (context) => {
	const nats = await openNats(context);
	const passLock = () => nats.queue.put("notes", LOCK, writeRecord({ kind: "plain" }, NOTHING));
	await passLock();
	const rival = await startRival(context, nats, "plain");
	await passLock();
	expect(await rival.advance(2 * HOUR - 100)).toBe("waits");
	await passLock();
	expect(await rival.advance(100)).toBe("SKEIN_DURABLE_KEY_LOCKED");
});

it("a workflow repeats a call whose key was locked", () => {
	expect(isUnavailable(new SkeinError("SKEIN_DURABLE_KEY_LOCKED", "locked"))).toBe(true);
});
