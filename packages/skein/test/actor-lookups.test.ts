// Tests the first calls of keyed actors while links break and are dialled again, in simulated time.
import { expect, it, vi } from "vitest";
import { actor, actorOf } from "../src/index.js";
import { createTestCluster } from "../src/testing.js";

class Greeter {
	hello(): void {}
}
actor(Greeter, { id: "lookups/Greeter", module: import.meta.url });

it.each([1, 2, 5])("a call does not fail because a link breaks before it is sent (seed %i)", async (seed) => {
	using _warnings = vi.spyOn(process, "emitWarning").mockReturnValue();
	await using cluster = createTestCluster({ nodes: 3, seed, repeats: 2 });
	await cluster.advance("5s");
	const errors: string[] = [];
	for (let key = 0; key < 200; key += 1)
		await cluster.program.run(() => actorOf(Greeter, `${key}`).hello()).catch(({ message }) => errors.push(message));
	// The message itself may still be lost.
	expect(errors.filter((message) => !message.includes("(lookups/Greeter) was lost"))).toEqual([]);
});
