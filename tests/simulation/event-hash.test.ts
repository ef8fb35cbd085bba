// The first run of a process has the same events as later ones. `versions.test.ts` compares them between versions of Node.
import { writeFileSync } from "node:fs";
import { explore } from "skein/testing";
import { expect, it } from "vitest";
import { ACTOR_PROOFS } from "./promises/actors.js";
import { DURABLE_PROOFS } from "./promises/durable.js";
import { type Program, stays } from "./promises/notes.js";
import { runSchedule } from "./run-schedule.js";
import { errorOf, nobodyPaysTwice, sell } from "./shop.js";

/** Where and when each task of some explored runs began and ended, with the faults of each run. */
async function traceRuns(): Promise<string> {
	const runs: string[] = [];
	for (const program of [
		ACTOR_PROOFS.Order,
		ACTOR_PROOFS["At least once"],
		DURABLE_PROOFS["Runs: placed like any call"],
	] as Program[]) {
		const traced: Program = async (world) => {
			stays.length = 0;
			await program(world);
			runs.push(JSON.stringify([stays, world.faults(), performance.now()]));
		};
		await explore(traced, { runs: 4 });
	}
	return runs.join("\n");
}

it("the same seed gives the same events, from the first run on", async () => {
	const first = await runSchedule(3);
	expect(first.calls).toBeGreaterThan(20);
	expect(first.hash).toHaveLength(64);
	expect((await runSchedule(3)).hash).toBe(first.hash);
	const { message } = await errorOf(nobodyPaysTwice(sell, { runs: 1_000 }));
	expect((await errorOf(nobodyPaysTwice(sell, { runs: 1_000 }))).message).toBe(message);
	const trace = await traceRuns();
	expect(trace).toContain('"kind":');
	expect(await traceRuns()).toBe(trace);
	const { SKEIN_TEST_HASH_FILE: file } = process.env;
	if (file !== undefined) writeFileSync(file, first.hash + message + trace);
});
