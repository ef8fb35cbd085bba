// Tests requests that are repeated because the server's acknowledgement was lost (rule S4).
import { startNatsServer } from "@skein/testkit";
import { expect, it, vi } from "vitest";
import { removeRemains } from "../../src/jetstream/queue-sweep.js";
import { runSignals } from "../../src/jetstream/run-messages.js";
import type { RunQueue } from "../../src/jetstream/run-queue.js";
import type { StreamName } from "../../src/jetstream/streams.js";
import { runId } from "../../src/run-records.js";
import type { NewRun } from "../../src/run-store.js";
import { HOUR, NEVER, NOTHING, openNats } from "./open-nats.js";

/** Lets the request fail after the server has stored its first write to the stream. */
async function loseResponse(queue: RunQueue, stream: StreamName, request: () => Promise<unknown>): Promise<void> {
	const put = queue.put.bind(queue);
	using _ = vi.spyOn(queue, "put").mockImplementation(async (...args) => {
		const number = await put(...args);
		if (args[0] === stream) throw new Error("the connection was closed");
		return number;
	});
	await expect(request()).rejects.toThrow("closed");
}

it("a signal without a key is stored once, and the next equal one is stored too", async (context) => {
	const { uri, queue, store, add } = await openNats(context);
	const [id, other] = [await add("order"), await add("other")];
	const signal = { name: "paid", bytes: NOTHING };
	await loseResponse(queue, "signals", () => store.signal(id, signal));
	// The server must still know the id after the signals of another run were purged.
	await store.signal(other, { ...signal });
	await store.cancel(other);
	const next = await openNats(context, { server: uri });
	expect(await next.store.signal(id, signal)).toBe(true);
	expect(await store.signals(id, 0, NEVER)).toHaveLength(1);
	await next.store.signal(id, signal);
	expect(await store.signals(id, 0, NEVER)).toHaveLength(2);
});

it("a signal that the run has taken is not stored again after a restart of the server", async (context) => {
	const nats = await startNatsServer();
	if (nats.missing !== undefined) context.skip(nats.missing);
	context.onTestFinished(() => nats.stop());
	const { queue, store, add } = await openNats(context, { server: nats.uri });
	const id = await add("order");
	const signal = { name: "paid", bytes: NOTHING };
	await loseResponse(queue, "signals", () => store.signal(id, signal));
	const [taken] = await runSignals.list(queue, id, 0);
	await runSignals.take(queue, id, taken!.number);
	await nats.kill().then(() => nats.restart());
	const next = await openNats(context, { server: nats.uri });
	await removeRemains(next.queue, NEVER);
	expect(await next.store.signal(id, signal)).toBe(true);
	expect(await runSignals.list(next.queue, id, 0)).toEqual([]);
});

it("a repeated signal to a run that has ended meanwhile says whether the run has got it", async (context) => {
	const { queue, store, add, startNode } = await openNats(context);
	const id = await add("order");
	const { run } = await (await startNode()).begin();
	const [stored, dropped] = [
		{ name: "paid", bytes: NOTHING },
		{ name: "sent", bytes: NOTHING },
	];
	await loseResponse(queue, "signals", () => store.signal(id, stored));
	vi.spyOn(queue, "put").mockRejectedValueOnce(new Error("the connection was closed"));
	await expect(store.signal(id, dropped)).rejects.toThrow("closed");
	await run.complete(NOTHING, true);
	expect([await store.signal(id, stored), await store.signal(id, dropped)]).toEqual([true, false]);
	expect(await queue.list("signals", 9)).toEqual([]);
});

it.for([
	["reuse", "runs", { reuse: "after-end", delay: 0 }],
	["debounce", "waits", { isDebounced: true, delay: 1 }],
] as const)("a call with %s gets its own run, although that has ended", async ([, stream, options], context) => {
	const { queue, store, startNode } = await openNats(context);
	const head = { function: "f", key: "sync", retries: 0 };
	const call: NewRun = { id: runId("sync", "f"), head, args: NOTHING, aliases: [], ...options };
	await loseResponse(queue, stream, () => store.add(call));
	const { run } = await (await startNode()).begin();
	await run.complete(NOTHING, false);
	expect(await store.add(call)).toBe(run.id);
	expect(await store.add(call)).not.toBe(run.id);
});

it.for([
	["runs", {}],
	["waits", { overlap: "skip" }],
] as const)(
	"a retry that is repeated after its write to %s triggers a schedule once",
	async ([stream, rule], context) => {
		const { queue, store, add } = await openNats(context);
		const id = await add("report", { cron: { expression: "0 0 1 1 *", timeZone: "UTC", missed: "run", ...rule } });
		const at = Date.now() - 1;
		await loseResponse(queue, stream, () => store.retry(id, at));
		await vi.waitUntil(() => Date.now() > at + 20);
		await store.retry(id, at);
		expect(await queue.list("runs", 9)).toHaveLength(1);
	},
);

it("a repeated cancel says that it has cancelled the run, and the next one does not", async (context) => {
	const { queue, store, add } = await openNats(context);
	const [id, request] = [await add("order"), {}];
	await loseResponse(queue, "ends", () => store.cancel(id, false, request));
	expect([await store.cancel(id, false, request), await store.cancel(id, false, {})]).toEqual([true, false]);
});

it("a repeated retry resumes a failed run once, whatever has become of it", async (context) => {
	const { queue, store, add, startNode } = await openNats(context);
	const [id, node] = [await add("order"), await startNode()];
	const first = (await node.begin()).run;
	await first.fail(first.head, NOTHING).then(() => first.release());
	const [request, next] = [{}, {}];
	await loseResponse(queue, "runs", () => store.retry(id, 0, request));
	const second = (await node.begin()).run;
	await second.fail(second.head, NOTHING).then(() => second.release());
	await store.retry(id, 0, request);
	expect((await store.find(id))!.status).toBe("failed");

	await loseResponse(queue, "runs", () => store.retry(id, 0, next));
	await (await node.begin()).run.complete(NOTHING, false);
	await store.retry(id, 0, next);
	expect(await queue.list("failed", 9)).toEqual([]);
	await expect(store.retry(id, 0, {})).rejects.toMatchObject({ code: "SKEIN_DURABLE_UNKNOWN" });
});

it("a repeated retry resumes the run if the first try has not stored it", async (context) => {
	const { queue, store, add, startNode } = await openNats(context);
	const [id, request] = [await add("order"), {}];
	const { run } = await (await startNode()).begin();
	await run.fail(run.head, NOTHING).then(() => run.release());
	vi.spyOn(queue, "put").mockRejectedValueOnce(new Error("the connection was closed"));
	await expect(store.retry(id, 0, request)).rejects.toThrow("closed");
	await store.retry(id, 0, request);
	expect(await queue.list("runs", 9)).toHaveLength(1);
});

it("a repeated retry of a sleeping run does not end its next sleep", async (context) => {
	const { queue, store, add, startNode } = await openNats(context);
	const [id, request] = [await add("order", {}, { delay: HOUR }), {}];
	await loseResponse(queue, "waits", () => store.retry(id, 0, request));
	const { run } = await (await startNode()).begin();
	await run.sleep(run.head, HOUR);
	const { due } = (await store.find(id))!;
	await store.retry(id, 0, request);
	expect(await store.find(id)).toMatchObject({ status: "sleeping", due });
});
