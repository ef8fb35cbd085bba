// Tests what a map says of an item whose attempts were lost in different ways. A real thread rarely loses a call that it has not started.
import { realmFunctions, registerFunction, requireFunction } from "@skein/registry";
import { createVirtualClock } from "@skein/testkit";
import { expect, it } from "vitest";
import { compilePlan } from "../src/call/call-plan.js";
import type { OutgoingCall } from "../src/call/outgoing-call.js";
import type { Caller } from "../src/caller.js";
import type { MapHost } from "../src/map/chunk-sender.js";
import { ChunksInFlight, type EndedItems } from "../src/map/chunks-in-flight.js";
import { MapPacer } from "../src/map/map-pacer.js";

const echo = (number: number): number => number;
registerFunction(echo, { id: "map-losses/echo" });

it.each([
	[[true, false], true],
	[[false, true], true],
	[[false, false], false],
])("an item whose attempts may have run (%j) may have run: %s", async (attempts, mayHaveRun) => {
	const entry = requireFunction(echo, "spawnMap", realmFunctions);
	const left = [...attempts];
	const start = (call: OutgoingCall): void =>
		call.settleFailure({ kind: "lost", mayHaveRun: left.shift()!, error: new Error("its thread has ended") });
	const host: MapHost = {
		caller: { origin: 1, clock: createVirtualClock(), start } as unknown as Caller,
		entry,
		captured: [],
		overrides: { idempotent: true },
		site: {},
		planWith: (overrides) => compilePlan(entry, overrides),
		statedRetries: () => 1,
		spawn: () => expect.unreachable(),
	};
	const { failure } = await new Promise<EndedItems>((ended) => {
		const chunks = new ChunksInFlight(host, new MapPacer({}), {
			ended,
			handedBack: (range) => chunks.send(range),
			changed() {},
		});
		chunks.send({ from: 0, items: [1], attempts: 0, losses: 0 });
	});
	expect(left).toEqual([]);
	const message = expect.stringContaining(mayHaveRun ? "it may have run" : "it did not run");
	expect(failure).toMatchObject({ status: "lost", error: { mayHaveRun, message } });
});
