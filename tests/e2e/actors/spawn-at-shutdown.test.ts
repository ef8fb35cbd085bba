// Tests an actor that is spawned just before its runtime shuts down.
import { actor, createRuntime, spawnActor } from "skein";
import { expect, it } from "vitest";
import { blockFor } from "../fixtures/blocking-work.js";

@actor()
class Greeter {
	greet(): string {
		return "hello";
	}
}

it("an actor whose start waits for a busy thread answers within the grace period", async () => {
	await using runtime = await createRuntime({ pool: { threads: 1 } });
	await runtime.run(() => spawnActor(Greeter).greet());
	const blocked = runtime.spawnFn(blockFor, 1_000);
	const greeting = runtime.run(() => spawnActor(Greeter).greet());
	expect(await Promise.all([greeting, blocked, runtime.shutdown({ grace: "30s" })])).toEqual([
		"hello",
		1_000,
		undefined,
	]);
});
