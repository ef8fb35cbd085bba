import { wait } from "@skein/kernel";
import { createVirtualClock } from "@skein/testkit";
import { expect, it, vi } from "vitest";
import { ActiveLimit } from "../src/identity/active-limit.js";

vi.mock("../src/identity/identity.js", () => ({ entryOf: () => undefined }));

it("a blocked thread does not keep the idle actors of other threads active, and its late response counts (L4)", async () => {
	const clock = createVirtualClock();
	/** By actor, the number of its thread. */
	const activations = new Map(Object.entries({ a: 0, b: 1, c: 0, d: 1 }));
	const scans = [0, 0];
	const respond = async (thread: number, [kind, id]: [string, string]): Promise<unknown> => {
		if (kind === "evict") return activations.delete(id);
		scans[thread]! += 1;
		if (thread === 0) await wait(clock, 10_000);
		return [...activations].flatMap(([id, at]) => (at === thread ? [{ id, lastUsed: 0 }] : []));
	};
	const thread = (key: number) => ({
		spawnFn: (_: unknown, head: [string, string]) => ({
			outcome: async () => ({ status: "ok", value: await respond(key, head) }),
		}),
	});
	const home = {
		watch(_: string, onEnd: () => void) {
			onEnd();
			return () => undefined;
		},
	};
	const nodes = { thread, isLeaving: () => false };
	const limit = new ActiveLimit({ max: 1, clock, activations, home: home as never, nodes: nodes as never });
	const advanceTo = async (time: number): Promise<void> => {
		do await new Promise(setImmediate);
		while (clock.step(time));
	};
	limit.enforce("a", 0);
	limit.enforce("b", 1);
	await advanceTo(5_000);
	expect([[...activations.keys()], scans[0]]).toEqual([["a", "c"], 1]);
	await advanceTo(15_000);
	expect(activations.size).toBe(1);
});
