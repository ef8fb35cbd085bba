// Tests that a directory with the workflow runs of 0.3.0 is converted whole, even while a process of 0.3.0 works in it.
import type { ChildProcess } from "node:child_process";
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { expectRunsToFinish, fillStore, shopProject } from "../support/stored-workflows.js";

/** Building a release takes minutes on a slow machine, once. */
const timeout = 900_000;

const LIMITED = `import { durable } from "skein/durable";
import { sell } from "./shop.js";
const spawn = (key) => durable({ priority: 1, limit: { key, rate: 1, per: "1h" } }).spawnFn(sell, key);
const limited = await spawn("api");
await (await spawn("another api")).result();
console.log(await limited.status());
process.exit(0);`;

it("runs of each kind that 0.3.0 has stored continue where they were, and its drain and rate limits hold", {
	timeout,
}, async () => {
	using shop = shopProject({ "limited.js": LIMITED });
	await shop.install("0.3.0");
	await fillStore(shop);
	await shop.install("current");
	expect((await shop.cli(["durable", "list"])).stderr).toContain("the queue is drained");
	await expectRunsToFinish(shop);
	expect((await shop.cli(["run", "limited.js"])).stdout).toBe("waiting\n");
	await shop.install("0.3.0");
	expect((await shop.cli(["durable", "list"])).stderr).toContain("has durable runs of version 2");
});

const HOLD = `import { durable } from "skein/durable";
import { hold } from "./shop.js";
const runs = [await durable({ key: "plain" }).spawnFn(hold, "plain"), await durable({ key: "ranked", priority: 1 }).spawnFn(hold, "ranked")];
console.log(JSON.stringify(await Promise.all(runs.map((run) => run.result()))));
process.exit(0);`;

it("a process of 0.3.0 that has the directory open stores nothing more and says why, and its runs are resumed after their lease", {
	timeout,
}, async () => {
	using shop = shopProject({ "hold.js": HOLD });
	const patient = { timeout: 120_000, interval: 25 };
	const holds = (): { at: number; token: number }[] =>
		existsSync(join(shop.folder, "holds")) ? shop.lines("holds").map((line) => JSON.parse(line)) : [];
	await shop.install("0.3.0");
	let output = "";
	const onStart = (child: ChildProcess): void => {
		child.stderr!.on("data", (text) => {
			output += text;
		});
		onTestFinished(() => void child.kill("SIGKILL"));
	};
	const started = Date.now();
	void shop.cli(["run", "hold.js"], { SKEIN_DURABLE_LEASE: "8s" }, { onStart });
	await vi.waitFor(() => expect(holds()).toHaveLength(2), patient);

	await shop.install("current");
	const listed = JSON.parse((await shop.cli(["durable", "list", "--json"])).stdout) as { status: string }[];
	expect(listed.map(({ status }) => status)).toEqual(["running", "running"]);
	writeFileSync(join(shop.folder, "release"), "");
	expect(await shop.cli(["run", "hold.js"])).toMatchObject({ stdout: "[1,1]\n", stderr: "" });
	await vi.waitFor(() => expect(output).toContain("has durable runs of version 2"), patient);

	expect(shop.lines("ledger").sort()).toEqual(["begin plain", "begin ranked", "end plain", "end ranked"]);
	const [before, after] = [holds().slice(0, 2), holds().slice(2)];
	expect(Math.min(...after.map(({ at }) => at))).toBeGreaterThan(started + 8_000);
	expect(Math.min(...after.map(({ token }) => token))).toBeGreaterThan(Math.max(...before.map(({ token }) => token)));
});
