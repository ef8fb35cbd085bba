// Tests on which nodes many new actors start.
import { existsSync } from "node:fs";
import { createRuntime } from "skein";
import { expect, it } from "vitest";
import { createGate } from "../../support/create-gate.js";
import { fixture, startNode } from "../../support/start-node.js";
import { Phoenix } from "../fixtures/crashing.js";
import { blockUntil, heldUntil } from "../fixtures/functions.js";

const ACTORS = 1_000;

it("a node that is busy for a moment gives up its queued calls, but gets its share of new actors", async () => {
	const [begun, gate] = [createGate(), createGate()];
	const start = (name: string) => startNode(name, "tcp://127.0.0.1:0", "--entry", fixture("crashing.ts"));
	await using busy = await start("busy");
	await using idle = await start("idle");
	await using runtime = await createRuntime({
		pool: { threads: 0 },
		discovery: { static: [busy.address, idle.address] },
	});
	await runtime.place().onNode("idle").spawnActor(Phoenix).add(1);
	const blocking = runtime.place().onNode("busy").spawnFn(blockUntil, begun.file, gate.file);
	await expect.poll(() => existsSync(begun.file)).toBe(true);

	// Newer calls move first. So once these have moved, so has everything that can.
	const older = Array.from({ length: 6 }, () => runtime.spawnFn(heldUntil, begun.file, 0));
	const calls = Array.from({ length: ACTORS }, () => runtime.place().spawnActor(Phoenix).add(1));
	await Promise.all(older);
	gate.open();
	await Promise.all([blocking, ...calls]);

	expect(older.map(({ node }) => node)).toEqual(older.map(() => "idle"));
	const share = calls.filter(({ node }) => node === "busy").length / ACTORS;
	expect(Math.abs(share - 0.5)).toBeLessThan(0.1);
});
