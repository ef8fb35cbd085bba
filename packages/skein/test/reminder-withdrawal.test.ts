// Tests a reminder that is withdrawn after it has fired, by an activation that ends before the call runs, in simulated time.
import { expect, it } from "vitest";
import { actor, actorOf, actorState, currentActor, currentTask, stopActor } from "../src/index.js";
import { createTestCluster } from "../src/testing.js";
import { sleep } from "./virtual-sleep.js";

type Change = "nothing" | "cancel" | "postpone" | "schedule";

let rings = 0;

class Alarm {
	readonly state = actorState(0);
	async set(): Promise<string> {
		await currentActor<Alarm>().remind("ring", "1s");
		return currentTask().node;
	}
	/** The reminder fires meanwhile. */
	async changeLate(change: Change): Promise<void> {
		await sleep(3_000);
		if (change === "cancel") for (const reminder of await currentActor().reminders()) await reminder.cancel();
		if (change === "postpone") await currentActor<Alarm>().remind("ring", "1h");
		if (change === "schedule") await currentActor<Alarm>().remind("ring", { every: "1h" });
	}
	ring(): void {
		rings += 1;
	}
}
actor(Alarm, { id: "withdrawal/Alarm", module: import.meta.url });

const CHANGES = [
	["nothing", 1],
	["cancel", 0],
	["postpone", 0],
	["schedule", 1],
] as const;
const CASES = CHANGES.flatMap(([change, expected]) =>
	["moves", "is stopped"].flatMap((end) => [500, 2_000].map((after) => ({ change, expected, end, after }))),
);

// After 500 ms the reminder has yet to fire, and after 2 s its call is in the mailbox.
it.for(CASES)("after $change, it fires $expected times if its actor $end from $after ms on", async (one) => {
	await using cluster = createTestCluster({ nodes: 2 });
	await cluster.advance("5s");
	rings = 0;
	await cluster.program.run(async () => {
		const alarm = actorOf(Alarm, "ann");
		const node = await alarm.set();
		const changed = alarm.changeLate(one.change);
		await cluster.advance(one.after);
		const ended = one.end === "moves" ? cluster.runtimeOf(node)!.shutdown({ grace: "30s" }) : stopActor(alarm);
		await Promise.all([changed, ended, cluster.advance("2m")]);
	});
	expect(rings).toBe(one.expected);
});
