// Tests that `advance` of `skein/sync` also moves what the runtime times, in threads too, and leaves links alone.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { actorOf, createRuntime, type Runtime, spawnActor } from "skein";
import { advance, pause, resume } from "skein/sync";
import { afterAll, afterEach, beforeAll, beforeEach, expect, it } from "vitest";
import { codeOfCall, runsOn, Ticking } from "../fixtures/ticking.js";

let runtime: Runtime;
beforeAll(async () => {
	runtime = await createRuntime({ pool: { threads: 2 } });
});
afterAll(() => runtime.shutdown());
beforeEach(() => pause());
afterEach(() => resume());

it("timers of actors run as often as in that time, and before what is called next", async () => {
	const clock = runtime.run(() => spawnActor(Ticking));
	expect(await clock.count()).toBe(0);
	await advance("12h");
	expect(await clock.count()).toBe(12);
	await advance("30m");
	expect(await clock.count()).toBe(12);
});

it("an actor by identity ends after its idle time, and is activated again", async () => {
	const clock = runtime.run(() => actorOf(Ticking, "one"));
	await clock.count();
	await advance("1d");
	expect(await clock.count()).toBe(24);
	await advance("10d");
	expect(await clock.count()).toBe(0);
});

it("the timeout of a call that a task has made is over", async () => {
	const code = runtime.spawnFn(codeOfCall);
	await code.progress.next();
	await advance("1h");
	expect(await code).toBe("SKEIN_TASK_DEADLINE");
});

it("other nodes stay connected, whatever time was skipped", async () => {
	const directory = mkdtempSync(join(tmpdir(), "skein-clock-"));
	const node = await createRuntime({ transport: `unix://${directory}/node`, node: { name: "node" } });
	const program = await createRuntime({ pool: { threads: 0 }, discovery: { static: [node.address] } });
	const events = program.events()[Symbol.asyncIterator]();
	const next = events.next();
	const handle = program.place().withTimeout("2d").spawnFn(runsOn);
	await handle.progress.next();
	await advance("1d");
	await program.place().onNode("node").spawnActor(Ticking).count();
	expect(handle.isFinished()).toBe(false);
	expect(await Promise.race([next, "nothing"])).toBe("nothing");
	handle.abort();
	await handle.outcome();
	await program.shutdown();
	await node.shutdown();
	rmSync(directory, { recursive: true, force: true });
});
