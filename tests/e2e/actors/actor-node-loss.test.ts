// Kills a node on which many actors live.
import { createRuntime } from "skein";
import { expect, it } from "vitest";
import { fixture, startNode } from "../../support/start-node.js";
import { Phoenix } from "../fixtures/crashing.js";

const ACTORS = 1_000;

it("every call settles when a node with many actors is killed, and every actor responds again", async () => {
	const start = (name: string) => startNode(name, "tcp://127.0.0.1:0", "--entry", fixture("crashing.ts"));
	const [a, b] = await Promise.all([start("a"), start("b")]);
	await using runtime = await createRuntime({
		pool: { threads: 0 },
		discovery: { static: [a.address, b.address] },
	});
	const actors = Array.from({ length: ACTORS }, () => runtime.place().spawnActor(Phoenix));
	const calls = actors.map((actor) => actor.add(1));
	expect(await Promise.all(calls)).toEqual(Array(ACTORS).fill(1));
	const onA = actors.filter((_, at) => calls[at]!.node === "a");
	expect(onA.length).toBeGreaterThan(ACTORS / 10);

	const endless = onA.map((actor) => actor.endless());
	const waiting = onA.map((actor) => actor.add(1));
	await a.kill();
	for (const { status } of await Promise.allSettled(endless)) expect(status).toBe("rejected");
	await Promise.allSettled(waiting);
	const later = onA.map((actor) => actor.add(1));
	// If a call had not left the program when the node ended, the new instance got it.
	for (const count of await Promise.all(later)) expect([1, 2]).toContain(count);
	for (const { node } of later) expect(node).toBe("b");
	await b.stop();
});
