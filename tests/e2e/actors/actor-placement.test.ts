// Tests on which nodes many new actors start.
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createRuntime } from "skein";
import { expect, it, onTestFinished } from "vitest";
import { fixture, startNode } from "../../support/start-node.js";
import { Phoenix } from "../fixtures/crashing.js";
import { blockUntil, heldUntil } from "../fixtures/functions.js";

const ACTORS = 1_000;

it("a node that is busy for a moment gives up its queued calls, but gets its share of new actors", async () => {
	const folder = mkdtempSync(join(tmpdir(), "skein-placement-"));
	onTestFinished(() => rmSync(folder, { recursive: true }));
	const [begun, end] = [join(folder, "begun"), join(folder, "end")];
	const start = (name: string) => startNode(name, "tcp://127.0.0.1:0", "--entry", fixture("crashing.ts"));
	await using busy = await start("busy");
	await using idle = await start("idle");
	await using runtime = await createRuntime({
		pool: { threads: 0 },
		discovery: { static: [busy.address, idle.address] },
	});
	await runtime.place().onNode("idle").spawnActor(Phoenix).add(1);
	const blocking = runtime.place().onNode("busy").spawnFn(blockUntil, begun, end);
	await expect.poll(() => existsSync(begun)).toBe(true);

	// Newer calls move first. So once these have moved, so has everything that can.
	const older = Array.from({ length: 6 }, () => runtime.spawnFn(heldUntil, begun, 0));
	const calls = Array.from({ length: ACTORS }, () => runtime.place().spawnActor(Phoenix).add(1));
	await Promise.all(older);
	writeFileSync(end, "");
	await Promise.all([blocking, ...calls]);

	expect(older.map(({ node }) => node)).toEqual(older.map(() => "idle"));
	const share = calls.filter(({ node }) => node === "busy").length / ACTORS;
	expect(Math.abs(share - 0.5)).toBeLessThan(0.1);
});
