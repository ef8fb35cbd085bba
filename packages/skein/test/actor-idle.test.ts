// Tests what a keyed actor loses at its idle timeout, in simulated time.
import { expect, it, vi } from "vitest";
import { actor, actorOf, actorState } from "../src/index.js";
import { createTestCluster } from "../src/testing.js";

class Counter {
	readonly count = actorState(0);
	read(): number {
		return this.count.value;
	}
	change(): void {
		this.count.value += 1;
	}
	save(): Promise<void> {
		return this.count.update((count) => count + 1);
	}
}

actor(Counter, { id: "idle/Counter", module: import.meta.url, idleTimeout: "1s" });

it("an actor that reaches its idle timeout warns if that loses changes, once for its class", async () => {
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	await using cluster = createTestCluster({ nodes: 1, seed: 1 });
	await cluster.advance("5s");
	await cluster.program.run(async () => {
		await Promise.all([actorOf(Counter, "saved").save(), actorOf(Counter, "read").read()]);
		await cluster.advance("10s");
		expect(warn).not.toHaveBeenCalled();
		for (const key of ["changed", "too"]) {
			await actorOf(Counter, key).change();
			await cluster.advance("10s");
		}
		expect(await actorOf(Counter, "changed").read()).toBe(0);
	});
	expect(warn).toHaveBeenCalledExactlyOnceWith(
		expect.stringContaining('idle/Counter "changed" has reached its idleTimeout'),
		{ type: "SkeinWarning", code: "SKEIN_ACTOR_STATE_UNSAVED" },
	);
});
