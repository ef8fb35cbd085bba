// Tests reminders whose actor cannot start for longer than the retries of a failed method last, in simulated time.
import { expect, it, vi } from "vitest";
import { actor, actorOf, currentActor, stopActor } from "../src/index.js";
import { createTestCluster } from "../src/testing.js";

let broken: string | undefined;
let rings = 0;

function failIn(part: string): void {
	if (broken === part) throw new Error(`${part} is broken`);
}

class Alarm {
	constructor() {
		failIn("the constructor");
		currentActor().onStart(async () => failIn("onStart"));
	}
	async set(): Promise<void> {
		await currentActor<Alarm>().remind("ring", "1m");
	}
	ring(): void {
		failIn("the method");
		rings += 1;
	}
}
actor(Alarm, { id: "activation/Alarm", module: import.meta.url });

it.for([
	["the constructor", 1],
	["onStart", 0],
	["the method", 0],
] as const)("after %s has failed for 7 hours, a reminder fires %i times", async ([part, expected]) => {
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	using _ = vi.spyOn(console, "error").mockReturnValue();
	await using cluster = createTestCluster({ nodes: 1 });
	[broken, rings] = [undefined, 0];
	await cluster.program.run(async () => {
		await actorOf(Alarm, "ann").set();
		await stopActor(actorOf(Alarm, "ann"));
	});
	broken = part;
	await cluster.advance("7h");
	expect(warn.mock.calls.join()).toContain(`${part} is broken`);
	broken = undefined;
	await cluster.advance("30m");
	expect(rings).toBe(expected);
});
