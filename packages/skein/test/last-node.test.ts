// Tests clean-up on a node that stops and has no other, in simulated time.
import { expect, it } from "vitest";
import { actor, actorOf, distributed, spawnActor, spawnFn } from "../src/index.js";
import { createTestCluster } from "../src/testing.js";

const audit = distributed({ id: "last/audit", module: import.meta.url }, (): void => undefined);

let errors: string[] = [];

/** Its disposer records how its calls end. */
class Auditor {
	hello(): void {}
	async [Symbol.asyncDispose](): Promise<void> {
		for (const call of [() => spawnFn(audit), () => spawnActor(Auditor).hello()])
			await call().then(undefined, ({ code, message }) => errors.push(`${code}: ${message}`));
	}
}
actor(Auditor, { id: "last/Auditor", module: import.meta.url });

it.each([0, 60_000])("calls of a disposer fail at once on the last node (grace period %i)", async (grace) => {
	await using cluster = createTestCluster({ nodes: 1 });
	errors = [];
	await cluster.program.run(() => actorOf(Auditor, "ann").hello());
	const stopped = cluster.runtimeOf("node-1")!.shutdown({ grace });
	await cluster.advance(100);
	const why = "node node-1 is shutting down, and there is no other node";
	expect(errors).toEqual([
		`SKEIN_NODE_DRAINING: last/audit cannot run: ${why}`,
		`SKEIN_NODE_DRAINING: the actor last/Auditor cannot start: ${why}`,
	]);
	await Promise.all([stopped, cluster.advance("2s")]);
});
