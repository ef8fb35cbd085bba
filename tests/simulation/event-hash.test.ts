// The first run of a process has the same events as later ones. So has each other version of Node; CI has two on its PATH.
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { satisfies } from "semver";
import { explore } from "skein/testing";
import { expect, it, onTestFinished } from "vitest";
import { runCommand } from "../support/run-command.js";
import { ACTOR_PROOFS } from "./promises/actors.js";
import { DURABLE_PROOFS } from "./promises/durable.js";
import { type Program, stays } from "./promises/notes.js";
import { runSchedule } from "./run-schedule.js";
import { errorOf, nobodyPaysTwice, sell } from "./shop.js";

const ROOT = fileURLToPath(new URL("../..", import.meta.url));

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

/** Returns one executable for each version of Node on the PATH that Skein accepts. */
async function supportedNodes(): Promise<string[]> {
	const found = (process.env.PATH ?? "").split(delimiter).map((folder) => join(folder, "node"));
	const versions = new Map<string, string>();
	for (const node of found.filter((file) => existsSync(file)))
		versions.set((await runCommand(node, ["--version"])).stdout.trim(), node);
	const { engines } = JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8"));
	return [...versions].flatMap(([version, node]) => (satisfies(version, engines.node) ? node : []));
}

/** Runs this file in another process, and returns the events that it writes. */
async function eventsOn(node: string): Promise<string> {
	const folder = mkdtempSync(join(tmpdir(), "skein-hashes-"));
	onTestFinished(() => rmSync(folder, { recursive: true }));
	const env = { PATH: `${dirname(node)}${delimiter}${process.env.PATH}`, SKEIN_TEST_HASH_FILE: join(folder, "events") };
	const args = ["node_modules/vitest/vitest.mjs", "run", fileURLToPath(import.meta.url)];
	const { code, stdout, stderr } = await runCommand(node, args, { cwd: ROOT, env });
	expect(code, stdout + stderr).toBe(0);
	return readFileSync(env.SKEIN_TEST_HASH_FILE, "utf8");
}

it("the same seed gives the same events, from the first run on and on each Node", { timeout: 600_000 }, async () => {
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
	const events = first.hash + message + trace;
	if (file !== undefined) writeFileSync(file, events);
	else for (const node of await supportedNodes()) expect(await eventsOn(node), node).toBe(events);
});
