// Tests `actors.maxActive` with real threads.
import { actorOf, actorsOf, createRuntime, killActor, topic } from "skein";
import { expect, it, vi } from "vitest";
import { Tally, TallyListener } from "../fixtures/tallies.js";

async function activeKeys(): Promise<string[]> {
	const keys: string[] = [];
	for await (const { key } of actorsOf(Tally)) keys.push(key!);
	return keys.sort();
}

it("the least recently used idle actor ends with its state saved, and a busy one stays", async () => {
	await using runtime = await createRuntime({ pool: { threads: 2 }, actors: { store: "memory:", maxActive: 3 } });
	await runtime.run(async () => {
		const add = (key: string) => actorOf(Tally, key).add();
		const expectActive = (...keys: string[]) => expect.poll(() => runtime.run(activeKeys)).toEqual(keys);
		const busy = actorOf(Tally, "busy").watch();
		await busy.next();
		for (const key of ["a", "b", "a", "c"]) await add(key);
		await expectActive("a", "busy", "c");
		expect(await add("b")).toBe(2);
		await expectActive("b", "busy", "c");
		await busy.return(undefined);

		const keys = Array.from({ length: 20 }, (_, at) => `key ${at}`);
		for (const count of [1, 2]) expect(await Promise.all(keys.map(add))).toEqual(keys.map(() => count));
		await expect.poll(() => runtime.run(activeKeys)).toHaveLength(3);

		// An actor whose disposer hangs does not keep the others from ending.
		for (const key of ["hangs", "d", "e", "f", "g", "h"]) await add(key);
		await expect
			.poll(async () => (await runtime.run(activeKeys)).filter((key) => key !== "hangs"))
			.toEqual(["f", "g", "h"]);
		killActor(actorOf(Tally, "hangs"));
	});
});

it("the subscriptions of an evicted actor end with it, without a warning", async () => {
	using warnings = vi.spyOn(process, "emitWarning");
	await using runtime = await createRuntime({ pool: { threads: 1 }, actors: { store: "memory:", maxActive: 1 } });
	await runtime.run(async () => {
		await actorOf(Tally, "listener").subscribe();
		await actorOf(Tally, "other").add();
		await expect.poll(() => runtime.run(activeKeys)).toEqual(["other"]);
		await topic("tallies").publish(1);
	});
	await runtime.shutdown();
	expect(warnings.mock.calls.filter(([message]) => String(message).includes("subscribe"))).toEqual([]);
});

it("a subscriber without an idle timeout stays, because no value would activate it again", async () => {
	await using runtime = await createRuntime({ pool: { threads: 1 }, actors: { store: "memory:", maxActive: 2 } });
	await runtime.run(async () => {
		await actorOf(TallyListener, "listener").subscribe();
		for (const key of ["a", "b"]) await actorOf(Tally, key).add();
		await expect.poll(() => runtime.run(activeKeys)).toEqual(["b"]);
	});
});
