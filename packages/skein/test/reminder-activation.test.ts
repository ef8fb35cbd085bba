// Tests reminders whose actor cannot start for longer than the retries of a failed method last, in simulated time.
import { expect, it, vi } from "vitest";
import { actor, actorOf, currentActor, stopActor } from "../src/index.js";
import { createTestCluster } from "../src/testing.js";
import { sleep } from "./virtual-sleep.js";

let broken: string | undefined;
let rings = 0;

function failIn(part: string): void {
	if (broken === part) throw new Error(`${part} is broken`);
}

class Alarm {
	constructor() {
		failIn("the constructor");
		currentActor().onStart(async () => {
			if (broken === "a slow onStart") await sleep(60_000);
			failIn("onStart");
		});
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
	["the constructor", 1, "the constructor is broken"],
	["onStart", 1, "onStart is broken"],
	["a slow onStart", 1, "30000 ms"],
	["the method", 0, "the method is broken"],
] as const)("after %s has failed for 7 hours, a reminder fires %i times", async ([part, expected, reason]) => {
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
	expect(warn.mock.calls.join()).toContain(reason);
	broken = undefined;
	await cluster.advance("30m");
	expect(rings).toBe(expected);
});
