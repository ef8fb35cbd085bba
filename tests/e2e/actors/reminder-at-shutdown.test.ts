// Tests a node that is told to stop just as it takes a due reminder from the store.
import { setTimeout as wait } from "node:timers/promises";
import { actor, actorOf, createRuntime, currentActor, type Runtime } from "skein";
import type { StateStore } from "skein/extend";
import { expect, it } from "vitest";

@actor()
class Alarm {
	async set(): Promise<void> {
		await currentActor<Alarm>().remind("ring", "10ms");
	}
	ring(): void {}
}

/** A node writes this into a reminder while it calls the method. Other nodes then leave the reminder alone for a minute. */
const isLeased = (bytes: Uint8Array): boolean => Buffer.from(bytes).includes('"call":{"by"');
/** How long the slow store needs for that write. */
const LATENCY_MS = 500;

it("a node that stops while it takes a reminder leaves it in the store without a lease", async () => {
	const saved = new Map<string, { bytes: Uint8Array; revision: number }>();
	let stopped: Promise<void> | undefined;
	let isClosed = false;
	const store: StateStore = {
		load: async (name) => saved.get(name),
		async save(name, bytes, revision) {
			if (isClosed) throw new Error("the store is closed");
			if ((saved.get(name)?.revision ?? 0) !== revision) return undefined;
			saved.set(name, { bytes, revision: revision + 1 });
			if (isLeased(bytes)) {
				stopped ??= runtime.shutdown({ grace: "1m" });
				await wait(LATENCY_MS);
			}
			return revision + 1;
		},
		delete: async (name) => !isClosed && saved.delete(name),
		async close() {
			isClosed = true;
		},
	};
	const runtime: Runtime = await createRuntime({ pool: { threads: 1 }, actors: { store } });
	await runtime.run(() => actorOf(Alarm, "ann").set());
	await expect.poll(() => stopped !== undefined).toBe(true);
	await stopped;
	const tables = [...saved.values()].filter(({ bytes }) => Buffer.from(bytes).includes('"method":"ring"'));
	expect(tables.map(({ bytes }) => isLeased(bytes))).toEqual([false]);
});
