// A keyed actor that ends during `onStart` fails its callers, who would otherwise activate it again forever. Uncaught errors need a real thread.
import { actorOf, createRuntime, type Runtime } from "skein";
import { afterAll, beforeAll, expect, it } from "vitest";
import { FalseStart } from "../fixtures/false-starts.js";

let runtime: Runtime;
beforeAll(async () => {
	runtime = await createRuntime({ pool: { threads: 1 }, actors: { store: "memory:" } });
});
afterAll(() => runtime.shutdown());

it.each([
	["crash", "no database"],
	["stop", "stopped itself in onStart"],
	["kill", "stopped itself in onStart"],
])("a call fails if its actor ends during onStart: %s", async (how, message) => {
	await expect(runtime.run(() => actorOf(FalseStart, how).hello())).rejects.toThrow(message);
});
