// Tests supervisors whose actors live on threads of this process.
import { type ActorRef, createRuntime, killActor, type Runtime, stopActor, supervise, watchActor } from "skein";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { Mortal, Phoenix } from "../fixtures/crashing.js";
import { Counter, Unknown } from "../fixtures/rooms.js";

let runtime: Runtime;
beforeAll(async () => {
	runtime = await createRuntime({ pool: { threads: 1 } });
});
afterAll(() => runtime.shutdown());
const start: typeof supervise = (options) => runtime.run(() => supervise(options as never)) as never;
const endOf = async (ref: ActorRef<unknown>) => (await runtime.run(() => watchActor(ref)).next()).value;
const restart = { limit: 5, within: "1m" } as const;

/** Increases the count of each actor. The result is 1 for a new actor. */
const countIn = (...actors: ActorRef<Mortal>[]): Promise<number[]> => Promise.all(actors.map((one) => one.add(1)));
/** Ends the instance, and waits until the next one responds. */
async function fail(actor: ActorRef<Mortal>): Promise<void> {
	// The old instance may still respond after `failLater`, and must not count to 1 then.
	await actor.add(1);
	await actor.failLater();
	while ((await actor.add(1)) !== 1);
}

describe("a supervisor", () => {
	it.each([
		["oneForOne", [2, 2, 2]],
		["oneForAll", [1, 2, 1]],
		["restForOne", [2, 2, 1]],
	] as const)("restarts by %s, and the references stay valid", async (strategy, counts) => {
		const children = { a: [Mortal, "a"], b: [Mortal, "b"], c: [Mortal, "c"] } as const;
		const team = start({ strategy, restart, children });
		const { a, b, c } = team.children;
		expect(await countIn(a, b, c)).toEqual([1, 1, 1]);
		await fail(b);
		expect(await countIn(a, b, c)).toEqual(counts);
		const ends = [a, b, c, team].map(endOf);
		await stopActor(team);
		expect(await Promise.all(ends)).toEqual(Array(4).fill({ reason: "stopped" }));
		await expect(a.add(1)).rejects.toMatchObject({ code: "SKEIN_ACTOR_GONE" });
	});

	it("ends with its children when one fails too often", async () => {
		const team = start({ restart: { limit: 1, within: "1m" }, children: { a: [Mortal, "a"], b: [Mortal, "b"] } });
		const { a, b } = team.children;
		const ends = [team, a, b].map(endOf);
		await fail(a);
		await a.failLater();
		for (const end of await Promise.all(ends))
			expect(end).toMatchObject({ reason: "crashed", error: new RangeError("a burns") });
	});

	it("does not restart a child that somebody stops or kills, and restarts the others", async () => {
		const team = start({ strategy: "oneForAll", restart, children: { a: [Mortal], b: [Mortal], c: [Mortal] } });
		const { a, b, c } = team.children;
		await countIn(a, b, c);
		await stopActor(a);
		killActor(b);
		expect(await endOf(b)).toEqual({ reason: "killed" });
		expect(await c.add(1)).toBe(2);
		await fail(c);
		for (const gone of [a, b]) await expect(gone.add(1)).rejects.toMatchObject({ code: "SKEIN_ACTOR_GONE" });
		await stopActor(team);
	});

	it("restarts all when their thread ends, and a supervisor under it, too", async () => {
		const team = start({
			restart,
			children: { a: [Mortal], inner: { restart, children: { b: [Mortal], c: [Phoenix] } } },
		});
		const { a, inner } = team.children;
		expect(await countIn(a, inner.b, inner.c)).toEqual([1, 1, 1]);
		await expect(a.die()).rejects.toMatchObject({ code: "SKEIN_TASK_LOST" });
		expect(await countIn(a, inner.b, inner.c)).toEqual([1, 1, 1]);
		killActor(team);
		expect(await endOf(inner.b)).toEqual({ reason: "killed" });
	});

	it("stops those that have started when one does not start, and each call gets that error", async () => {
		const team = start({ children: { a: [Counter, 1], b: [Counter, -1] } });
		await expect(team.children.b.add(1)).rejects.toThrow("a counter begins at 0 or more");
		expect(await endOf(team)).toMatchObject({ reason: "crashed" });
		await expect(team.children.a.add(1)).rejects.toThrow();
	});

	it("refuses what is not a description before any child starts", () => {
		const wrong: [object, RegExp][] = [
			[{ strategy: "all", children: {} }, /strategy must be one of oneForOne, oneForAll, restForOne, not all/],
			[{ restart: { limit: 1, within: 0 }, children: {} }, /restart\.limit must be a whole number/],
			[{ children: { a: [] } }, /a needs a class/],
			[{ children: { a: { actor: [Mortal], restart: "always" } } }, /a: restart must be one of/],
			[{ children: { a: { actor: [Mortal], shutdown: -1 } } }, /a: shutdown/],
			[{ children: { a: [Unknown] } }, /Write @actor\(\) above the class/],
		];
		for (const [options, message] of wrong) expect(() => start(options as never)).toThrow(message);
	});
});

it("the arguments of children are checked against their constructors", () => {
	const start = (): void => {
		// @ts-expect-error the argument of a counter must be a number
		supervise({ children: { a: [Counter, "one"] } });
		// @ts-expect-error and it must not be missing
		supervise({ children: { inner: { children: { a: { actor: [Counter] } } } } });
	};
	expect(start).toBeTypeOf("function");
});
