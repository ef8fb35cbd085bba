/** Programs that leave runs of each kind in a store, and finish them later. They work with 0.3.0 and with the work in progress. */
import { rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { builtRelease } from "./releases.js";
import { type CommandResult, runCommand } from "./run-command.js";
import { type UserProject, userProject } from "./user-project.js";

const SHOP = `import { appendFileSync, existsSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import { currentTask, distributed } from "skein";
import { durable, step, waitFor } from "skein/durable";
const note = (what) => step(what, () => appendFileSync("ledger", what + "\\n"));
export async function until(isTrue) {
	while (!(await isTrue())) await setTimeout(25);
}
export const sell = distributed({ idempotent: true }, async (name, size = 0) => {
	await note("charge " + name);
	currentTask().report("charged");
	return { name, token: currentTask().fencingToken, padding: "x".repeat(size) };
});
export const approve = distributed({ idempotent: true }, async (name) => {
	await note("ask " + name);
	return [await waitFor("first"), await waitFor("second")].join();
});
export const order = distributed({ idempotent: true }, async () => {
	const child = await durable().spawnFn(approve, "child");
	return "order of " + (await child.result());
});
export const ship = distributed({ idempotent: true }, async (name) => {
	await note("pack " + name);
	await step("send", () => {
		if (process.env.FIXED === undefined) throw new Error("no van");
	});
	return "shipped";
});
export const hold = distributed({ idempotent: true }, async (name) => {
	await note("begin " + name);
	await step("hold", async () => {
		appendFileSync("holds", JSON.stringify({ name, at: Date.now(), token: currentTask().fencingToken }) + "\\n");
		await until(() => existsSync("release"));
	});
	await note("end " + name);
	return currentTask().attempt;
});`;

const FILL = `import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { promisify } from "node:util";
import { durable, durableRun } from "skein/durable";
import { approve, order, sell, ship, until } from "./shop.js";
const runs = {};
const store = async (key, options, fn, ...args) => (runs[key] = await durable({ key, ...options }).spawnFn(fn, ...args));
const reach = (run, status) => until(async () => (await run.status()) === status);
await (await store("approval", {}, approve, "approval")).signal("first", 1);
await store("parent", {}, order);
for (const key of ["failed", "dismissed"]) await reach(await store(key, { retries: 0 }, ship, key), "failed");
await store("cancelled", { delay: "1d" }, sell, "cancelled");
for (const key of ["dismissed", "cancelled"]) await runs[key].cancel();
await store("delayed", { delay: "30d" }, sell, "delayed");
await store("schedule", { cron: "0 0 29 2 *" }, sell, "schedule");
await (await store("limited", { limit: { key: "api", rate: 1, per: "1h" } }, sell, "limited")).result();
await (await store("completed", {}, sell, "completed", 700_000)).result();
await reach(runs.parent, "sleeping");
runs.child = durableRun((await runs.parent.journal()).find(({ what }) => what === "call").value.run);
await until(async () => (await runs.approval.journal()).some(({ what }) => what === "signal"));
for (const key of ["approval", "child"]) await reach(runs[key], "sleeping");
writeFileSync("ids.json", JSON.stringify(Object.fromEntries(Object.entries(runs).map(([key, { id }]) => [key, id]))));
// A run is reported as sleeping before its node has released it. If the node exited in between, a drain of 0.3.0 would never end.
await promisify(execFile)(process.execPath, ["node_modules/skein/bin/skein.js", "durable", "drain"]);
process.exit(0);`;

/** Stores runs that wait, if the queue is drained or the program has no threads. */
const QUEUE = `import { readFileSync } from "node:fs";
import { durable, durableRun } from "skein/durable";
import { sell } from "./shop.js";
// The child does not wait for this one yet, so it stays in the store. The signal wakes it, so no node may take it now.
await durableRun(JSON.parse(readFileSync("ids.json", "utf8")).child).signal("second", "b");
await durable({ key: "waiting" }).spawnFn(sell, "waiting");
await durable({ key: "ranked", priority: 5 }).spawnFn(sell, "ranked");
process.exit(0);`;

const FINISH = `import { readFileSync } from "node:fs";
import { durable, durableRun } from "skein/durable";
import { sell } from "./shop.js";
const ids = JSON.parse(readFileSync("ids.json", "utf8"));
const run = (key) => durableRun(ids[key]);
const sold = async (key) => (await durable({ key }).spawnFn(sell, "again")).result();
await run("approval").signal("second", 2);
await run("child").signal("first", "a");
await run("failed").retry();
const [completed, waiting, ranked] = await Promise.all(["completed", "waiting", "ranked"].map(sold));
const reports = [];
for await (const report of run("completed").progress) reports.push(report);
console.log(JSON.stringify({
	results: await Promise.all(["approval", "parent", "failed"].map((key) => run(key).result())),
	sold: [completed.name, completed.padding.length, waiting.name, ranked.name],
	tokensGrow: waiting.token > completed.token,
	history: [...(await run("completed").journal()).map(({ name }) => name), ...reports],
	error: await run("dismissed").result().catch(({ message }) => message),
}));
process.exit(0);`;

export interface Shop extends UserProject {
	/** Runs the `skein` command that is installed in the project, with one thread. */
	cli(args: readonly string[], env?: Readonly<Record<string, string>>, options?: CliOptions): Promise<CommandResult>;
	/** Replaces the installed release with 0.3.0, or with the work in progress. */
	install(release: "0.3.0" | "current"): Promise<void>;
}

type CliOptions = Pick<NonNullable<Parameters<typeof runCommand>[2]>, "onStart" | "onOutput">;

export function shopProject(files: Readonly<Record<string, string>> = {}): Shop {
	const project = userProject({ "shop.js": SHOP, "fill.js": FILL, "queue.js": QUEUE, "finish.js": FINISH, ...files });
	const installed = join(project.folder, "node_modules/skein");
	const current = join(import.meta.dirname, "../../node_modules/skein");
	return {
		...project,
		cli: (args, env, options) =>
			runCommand(process.execPath, [join(installed, "bin/skein.js"), ...args], {
				...options,
				cwd: project.folder,
				env: { SKEIN_POOL_THREADS: "1", ...env },
			}),
		async install(release) {
			rmSync(installed);
			symlinkSync(
				release === "current" ? current : join((await builtRelease(release)).folder, "node_modules/skein"),
				installed,
			);
		},
	};
}

/** Leaves twelve runs in a drained store. */
export async function fillStore(shop: Shop, env: Readonly<Record<string, string>> = {}): Promise<void> {
	// A drained node of 0.3.0 takes a woken run before it gives it back, so the last program gets no thread.
	for (const [program, threads] of Object.entries({ "fill.js": "1", "queue.js": "0" })) {
		const { code, stderr } = await shop.cli(["run", program], { ...env, SKEIN_POOL_THREADS: threads });
		expect(code, stderr).toBe(0);
	}
}

/** Checks that the store has the runs of `fillStore`, that each goes on where it was, and that no step runs again. */
export async function expectRunsToFinish(shop: Shop, env: Readonly<Record<string, string>> = {}): Promise<void> {
	const listed = await shop.cli(["durable", "list", "--all", "--json"], env);
	const runs = JSON.parse(listed.stdout) as {
		readonly key: string;
		readonly status: string;
		readonly parent?: string;
	}[];
	expect(Object.fromEntries(runs.map(({ key, status, parent }) => [parent ? "child" : key, status]))).toEqual({
		...{
			approval: "sleeping",
			parent: expect.stringMatching(/sleeping|waiting/),
			child: expect.stringMatching(/sleeping|waiting/),
		},
		...{ delayed: "sleeping", schedule: "sleeping", waiting: "waiting", ranked: "waiting", cancelled: "cancelled" },
		...{ failed: "failed", dismissed: "failed", completed: "completed", limited: "completed" },
	});
	await shop.cli(["durable", "resume"], env);
	const { stdout, stderr } = await shop.cli(["run", "finish.js"], { ...env, FIXED: "1" });
	expect(stderr).toBe("");
	expect(JSON.parse(stdout)).toEqual({
		results: ["1,2", "order of a,b", "shipped"],
		sold: ["completed", 700_000, "waiting", "ranked"],
		tokensGrow: true,
		history: ["charge completed", "charged"],
		error: expect.stringContaining("no van"),
	});
	expect(shop.lines("ledger").sort()).toEqual([
		...["ask approval", "ask child", "charge completed", "charge limited", "charge ranked", "charge waiting"],
		...["pack dismissed", "pack failed"],
	]);
}
