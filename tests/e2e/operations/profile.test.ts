import type { ChildProcess } from "node:child_process";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import type { Profiler } from "node:inspector";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { makeAuthority } from "../../support/make-authority.js";
import { runCommand } from "../../support/run-command.js";
import { CLI } from "../../support/start-node.js";
import { type UserProject, userProject } from "../../support/user-project.js";

// The types make the lines of the running code differ from those of the file.
const JOBS = `import { existsSync, writeFileSync } from "node:fs";
import { distributed } from "skein";

interface Work {
	readonly rounds: number;
}

export const burn = distributed(({ rounds }: Work): number => {
	let sum = 0;
	for (let round = 0; round < rounds && !existsSync("stop"); round += 1) {
		for (let i = 0; i < 1e7; i += 1) sum += i % 7;
		if (round === 3) writeFileSync("hot", "");
	}
	return sum;
});`;
const BURN_ROW = /^\S+ +[\d.]+% +burn +jobs\.ts:8$/m;

/** Checks that the file is one tree with samples, and returns the names from the root to each node that has samples. */
function sampledStacks({ folder }: UserProject, name: string): string[] {
	const profile = JSON.parse(readFileSync(join(folder, name), "utf8")) as Profiler.Profile;
	const nodes = new Map(profile.nodes.map((node) => [node.id, node]));
	const stacks = new Map<number, string>();
	const walk = (id: number, above: string): void => {
		const { callFrame, children = [] } = nodes.get(id)!;
		stacks.set(id, `${above}/${callFrame.functionName}`);
		for (const child of children) walk(child, stacks.get(id)!);
	};
	walk(profile.nodes[0]!.id, "");
	expect(stacks.size).toBe(profile.nodes.length);
	expect(profile.timeDeltas).toHaveLength(profile.samples!.length);
	expect(profile.timeDeltas!.filter((delta) => !(delta >= 0))).toEqual([]);
	return [...new Set(profile.samples)].map((id) => stacks.get(id)!);
}

describe("skein run --profile", () => {
	it("writes one profile of the program and its nodes after Ctrl+C, with the lines of the sources", async () => {
		using project = userProject({
			"jobs.ts": JOBS,
			"app.ts": `
				import { existsSync, rmSync } from "node:fs";
				import { place } from "skein";
				import { burn } from "./jobs.ts";
				await Promise.all(["node-1", "node-2"].map((name) => place().onNode(name).spawnFn(burn, { rounds: 40 })));
				// This call still computes at Ctrl+C.
				rmSync("hot");
				place().onNode("node-2").spawnFn(burn, { rounds: Infinity });
				while (!existsSync("hot")) await new Promise((resolve) => setTimeout(resolve, 20));
				console.log("done");`,
		});
		const args = [CLI, "run", "app.ts", "--nodes", "2", "--profile", "--profile-out", "app.cpuprofile"];
		const { stdout, stderr, code } = await runCommand(process.execPath, args, {
			cwd: project.folder,
			onOutput: (_all, child) => child.kill("SIGINT"),
		});
		expect({ stdout, code }).toEqual({ stdout: "done\n", code: 130 });
		expect(stderr).toMatch(BURN_ROW);
		expect(stderr.match(/%/g)).toHaveLength(10);
		const stacks = sampledStacks(project, "app.cpuprofile").join("\n");
		expect(stacks).toMatch(/^\/\(root\)\/\[node-1\]\/\[thread \d+\]\/.*burn$/m);
		expect(stacks).toMatch(/^\/\(root\)\/\[node-2\]\/\[thread \d+\]\/.*burn$/m);
		expect(stacks).toContain("/[program]/[main thread]/");
		expect(stacks).not.toContain("(idle)");
	});
});

describe("skein profile", () => {
	it("finds a loop that began before it and blocks its thread, if the access rules allow it", async () => {
		using project = userProject({ "jobs.ts": JOBS });
		const authority = await makeAuthority(project.folder);
		const access = [
			{ identity: "web", call: "*" },
			{ identity: "eye", read: true },
		];
		for (const name of ["a", "web", "eye"])
			writeFileSync(join(project.folder, `${name}.json`), JSON.stringify({ tls: await authority.issue(name), access }));
		let node!: ChildProcess;
		let seed = "";
		const flags = ["--name", "a", "--entry", "jobs.ts", "--threads", "1", "--transport", "tcp://127.0.0.1:0"];
		const ended = runCommand(process.execPath, [CLI, "node", ...flags, "--config", "a.json"], {
			cwd: project.folder,
			onStart: (child) => {
				node = child;
			},
			onOutput: (all) => {
				seed = /listens on (\S+)/.exec(all)?.[1] ?? "";
			},
		});
		onTestFinished(() => void node.kill("SIGKILL"));
		await expect.poll(() => seed).not.toBe("");
		const as = (name: string, ...args: string[]) => project.skein(...args, "--seed", seed, "--config", `${name}.json`);
		const call = as("web", "call", "my-app/burn", '{"rounds":1e9}', "--timeout", "100s");
		await expect.poll(() => existsSync(join(project.folder, "hot"))).toBe(true);

		const allowed = await as("eye", "profile", "--seconds", "1", "--out", "a.cpuprofile");
		writeFileSync(join(project.folder, "stop"), "");
		expect(allowed).toMatchObject({ stderr: "", code: 0 });
		expect(allowed.stdout).toMatch(BURN_ROW);
		expect(sampledStacks(project, "a.cpuprofile").join("\n")).toMatch(/^\/\(root\)\/\[a\]\/\[thread \d+\]\/.*burn$/m);
		expect((await call).code).toBe(0);

		const refused = await as("web", "profile", "--seconds", "1", "--out", "b.cpuprofile");
		expect(refused.stderr).toMatch(/node a is left out: "web" may not /);
		expect([refused.code, existsSync(join(project.folder, "b.cpuprofile"))]).toEqual([1, false]);
		node.kill();
		expect(await ended).toMatchObject({ stderr: "", code: 0 });
	});
});
