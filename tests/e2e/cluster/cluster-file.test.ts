import { fork } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, rmdirSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { runCommand } from "../../support/run-command.js";
import { CLI } from "../../support/start-node.js";
import { userProject } from "../../support/user-project.js";

const node = { name: "node-1", address: "unix:///tmp/x.sock", pid: process.pid };

async function statusWith(version: number, ...flags: string[]) {
	using project = userProject({
		".skein/cluster.json": JSON.stringify({ version, keeper: process.pid, nodes: [node] }),
	});
	return await project.skein("cluster", "status", ...flags);
}

it("skein cluster reads the file of version 1, and refuses a later one", async () => {
	expect(JSON.parse((await statusWith(1, "--json")).stdout)).toEqual([{ ...node, runs: true }]);
	expect((await statusWith(2)).stderr).toContain("has version 2, and this release reads 1");
});

it("skein cluster stop ends in a container whose first process reaps no orphans", async () => {
	using project = userProject({
		"first.js": `import { execFileSync } from "node:child_process";
for (const args of [["start", "--nodes", "1"], ["stop"]])
	execFileSync(process.execPath, [process.argv[2], "cluster", ...args], { stdio: "inherit" });`,
	});
	const container = ["--map-root-user", "--pid", "--fork", "--kill-child", "--mount-proc"];
	const ran = await runCommand("unshare", [...container, process.execPath, "first.js", CLI], { cwd: project.folder });
	expect(ran).toMatchObject({ code: 0, stdout: expect.stringContaining("1 nodes stopped") });
});

it("skein cluster restarts its only node, even while it cannot write its file", async () => {
	using project = userProject({});
	const findPid = (): number => JSON.parse(project.lines(".skein/cluster.json").join("")).nodes[0].pid;
	await project.skein("cluster", "start", "--nodes", "1");
	try {
		const first = findPid();
		const draft = join(project.folder, ".skein/cluster.json.new");
		mkdirSync(draft);
		process.kill(first, "SIGKILL");
		await expect.poll(() => project.lines(".skein/cluster.log").join()).toContain("EISDIR");
		rmdirSync(draft);
		await expect.poll(findPid).not.toBe(first);
	} finally {
		await project.skein("cluster", "stop");
	}
});

/** Starts the supervisor as `skein cluster start` does. */
function startSupervisor(cwd: string) {
	const supervisor = fork(CLI, ["cluster", "keep", "--nodes", "1"], { cwd, execArgv: [], stdio: "ignore" });
	onTestFinished(() => void supervisor.kill("SIGKILL"));
	return supervisor;
}

it("the supervisor of skein cluster ends if it cannot write its file at the start", async () => {
	using project = userProject({});
	mkdirSync(join(project.folder, ".skein/cluster.json.new"), { recursive: true });
	expect(await once(startSupervisor(project.folder), "exit")).toEqual([2, null]);
});

it("the supervisor of skein cluster ends if the start is interrupted", async () => {
	using project = userProject({});
	const supervisor = startSupervisor(project.folder);
	supervisor.disconnect();
	expect(await once(supervisor, "exit")).toEqual([0, null]);
	expect(existsSync(join(project.folder, ".skein/cluster.json"))).toBe(false);
});

it("the supervisor of skein cluster continues stopping its nodes if it is asked a second time", async () => {
	using project = userProject({
		"jobs.js": `import { readFileSync } from "node:fs";
import { distributed, threadLocal } from "skein";
const stopAgain = () => process.kill(JSON.parse(readFileSync(".skein/cluster.json", "utf8")).keeper, "SIGTERM");
const rows = threadLocal(() => 0, stopAgain);
export const collect = distributed(() => rows.get());`,
	});
	await project.skein("cluster", "start", "--nodes", "1", "--entry", "jobs.js");
	const [{ address, pid }] = JSON.parse(project.lines(".skein/cluster.json").join("")).nodes;
	await project.skein("call", "my-app/collect", "--seed", address);
	expect(await project.skein("cluster", "stop")).toMatchObject({ stdout: "1 nodes stopped\n", stderr: "" });
	expect(existsSync(join(project.folder, ".skein/cluster.json"))).toBe(false);
	expect(() => process.kill(pid, 0)).toThrow("ESRCH");
});

it("skein cluster does not take a later process with the same id for its supervisor", async () => {
	using project = userProject({});
	await project.skein("cluster", "start", "--nodes", "1");
	const state = JSON.parse(project.lines(".skein/cluster.json").join(""));
	await project.skein("cluster", "stop");
	// The file outlives a restart of the machine or the container.
	using restarted = userProject({ ".skein/cluster.json": JSON.stringify({ ...state, keeper: process.pid }) });
	expect((await restarted.skein("cluster", "status")).stderr).toContain("no cluster is running");
});

it("skein cluster start gives way to a start that has finished meanwhile", async () => {
	const other = JSON.stringify({ version: 1, keeper: process.pid, nodes: [node] });
	using project = userProject({
		// Only the node loads this file.
		"skein.config.js": `import { writeFileSync } from "node:fs";
writeFileSync(".skein/cluster.json", ${JSON.stringify(other)});
export default {};`,
	});
	const started = await project.skein("cluster", "start", "--nodes", "1");
	if (started.code === 0) await project.skein("cluster", "stop");
	expect(started).toMatchObject({ code: 2, stderr: expect.stringContaining("is already running") });
	expect(project.lines(".skein/cluster.json")).toEqual([other]);
});
