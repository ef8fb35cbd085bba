import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createRuntime, spawnFn } from "skein";
import { diffuse } from "skein/mesh";
import { explore } from "skein/testing";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { runCommand } from "../../support/run-command.js";
import { CLI, fixture } from "../../support/start-node.js";
import { beginAndWait, careful, takeAWhile } from "../fixtures/functions.js";
import { sumUp } from "../fixtures/sum-up.js";

let folder: string;
beforeEach(() => {
	folder = mkdtempSync(join(tmpdir(), "skein-mesh-"));
});
afterEach(() => {
	spawnSync(process.execPath, [CLI, "cluster", "stop"], { cwd: folder });
	rmSync(folder, { recursive: true, force: true });
});

const cluster = (...args: string[]) => {
	const { status, stdout, stderr } = spawnSync(process.execPath, [CLI, "cluster", ...args], {
		cwd: folder,
		encoding: "utf8",
	});
	return { status, stdout, stderr };
};

/** Writes files with known numbers of words. Some are saved as other programs do it, and one is a picture. */
function writeTexts(): Record<string, number> {
	const texts = join(folder, "some texts");
	mkdirSync(join(texts, "inner"), { recursive: true });
	const line = "Über den Wolken, über the sea: it's 7 o'clock\n";
	for (let i = 0; i < 30; i += 1) writeFileSync(join(texts, `${i}.txt`), line.repeat(2_000));
	writeFileSync(join(texts, "inner", "windows.txt"), Buffer.from(`\uFEFF${line}`, "utf16le"));
	writeFileSync(join(texts, "inner", "spreadsheet.csv"), Buffer.from(line, "latin1"));
	writeFileSync(join(texts, "inner", "mac.txt"), line.normalize("NFD"));
	writeFileSync(join(texts, "picture.png"), Buffer.from([0x89, 0x50, 0x4e, 0x47, 0, 0, 0, 1]));
	const times = 30 * 2_000 + 3;
	const once = Object.fromEntries(
		["den", "wolken", "the", "sea", "it's", "7", "o'clock"].map((word) => [word, times] as const),
	);
	return { über: 2 * times, ...once };
}

describe("skein cluster", () => {
	it("counts words right while nodes are killed, and leaves nothing behind", { timeout: 120_000 }, async () => {
		const counts = writeTexts();
		expect(cluster("start", "--nodes", "4")).toMatchObject({ status: 0, stderr: "" });
		expect(cluster("start")).toMatchObject({
			status: 2,
			stderr: expect.stringContaining("a cluster of 4 nodes is already running"),
		});

		const notText = `skein: ${join("some texts", "picture.png")} is not a text file, so its words are not counted\n`;
		expect(cluster("inject", "word-count", join("some texts", "picture.png"))).toMatchObject({ stderr: notText });

		const faults = ["--kill", "50%", "--freeze", "1", "--slow", "1", "--for", "1s"];
		const chaos = spawn(process.execPath, [CLI, "cluster", "chaos", ...faults], { cwd: folder });
		let killed = "";
		chaos.stdout.on("data", (text) => {
			killed += text;
		});
		const ended = once(chaos, "exit");
		while (chaos.exitCode === null) {
			const { status, stdout, stderr } = cluster("inject", "word-count", "some texts", "--json");
			expect(status, stderr).toBe(0);
			// If a killed node is slow to come back, there is also a warning about it.
			expect(stderr).toContain(notText);
			expect(JSON.parse(stdout)).toEqual(counts);
			await new Promise((next) => setImmediate(next));
		}
		await ended;
		expect(killed.match(/killed node-\d/g)).toHaveLength(2);
		expect(killed.match(/(stopped|slowed down) node-\d/g)).toHaveLength(2);
		expect(new Set(killed.match(/node-\d/g)).size).toBe(4);

		const status = JSON.parse(cluster("status", "--json").stdout) as { pid: number }[];
		expect(status).toHaveLength(4);
		expect(cluster("stop")).toMatchObject({ status: 0, stdout: "4 nodes stopped\n" });
		for (const { pid } of status) expect(() => process.kill(pid, 0)).toThrow("ESRCH");
		expect(readdirSync(folder)).toEqual(["some texts"]);
	});

	it("chooses the same nodes for the same seed, and those that are named", async () => {
		cluster("start", "--nodes", "3", "--entry", fixture("functions.ts"));
		const causes = (...flags: string[]) =>
			cluster("chaos", ...flags, "--for", "1ms")
				.stdout.replace(/, process \d+/g, "")
				.split("\n")
				.sort();
		expect(causes("--slow", "2", "--seed", "7")).toEqual(causes("--slow", "2", "--seed", "7"));
		expect(causes("--partition", "node-3,node-1", "--corrupt", "1", "--seed", "7")).toEqual([
			"",
			"corrupted the results of node-2",
			"cut off node-1",
			"cut off node-3",
			"seed 7",
		]);
		expect(causes("--freeze", "node-3,node-1", "--seed", "7")).toEqual([
			"",
			"seed 7",
			"stopped node-1",
			"stopped node-3",
		]);
		expect(cluster("chaos", "--kill", "node-4").stderr).toContain("--kill takes a share such as 30%");

		// A program with plain calls continues while nodes are killed.
		const nodes = JSON.parse(cluster("status", "--json").stdout) as { address: string }[];
		const addresses = nodes.map(({ address }) => address);
		await using program = await createRuntime({ discovery: { static: addresses }, pool: { threads: 0 } });
		const chaos = spawn(process.execPath, [CLI, "cluster", "chaos", "--kill", "2", "--for", "1s"], { cwd: folder });
		while (chaos.exitCode === null) {
			const calls = Array.from({ length: 10 }, () => program.spawnFn(careful, 10));
			for (const node of await Promise.all(calls)) expect(node).toMatch(/^node-[1-3]$/);
		}
		expect(chaos.exitCode).toBe(0);
	});

	it("gives real nodes the faults of a run in which explore has found a mistake", async () => {
		const { message } = await explore(async () => void (await spawnFn(takeAWhile, "")), { runs: 1_000 }).then(
			() => expect.fail("no call was lost"),
			(error: Error) => error,
		);
		const [, seed = ""] = /SKEIN_TEST_SEED=(\S+)/.exec(message)!;
		expect(message).toContain(`skein cluster chaos --replay ${seed}`);
		cluster("start", "--nodes", "3", "--entry", fixture("functions.ts"));
		const nodes = JSON.parse(cluster("status", "--json").stdout) as { address: string }[];
		const discovery = { static: nodes.map(({ address }) => address) };
		await using program = await createRuntime({ discovery, pool: { threads: 0 } });
		const replayed = runCommand(process.execPath, [CLI, "cluster", "chaos", "--replay", seed, "--for", "5m"], {
			cwd: folder,
		});
		// It does not end by itself, and it runs on another node than in the simulated run.
		const other = /[ks]1w/.test(seed) ? "node-2" : "node-1";
		await expect(program.place().onNode(other).spawnFn(takeAWhile, "for ever")).rejects.toMatchObject({
			code: "SKEIN_TASK_LOST",
		});
		expect(await replayed).toMatchObject({ code: 0, stdout: expect.stringMatching(`(killed|SIGTERM to) ${other}`) });

		const idle = cluster("chaos", "--replay", "9f3a1c.7p2w40f20.3c3a10f30.5l", "--for", "1ms").stdout;
		expect(idle.replace(/, process \d+/g, "")).toBe(
			"cut off node-3\nno node is running a call\nstopped node-2\nnot replayed: a response that a world.service lost\nnot replayed: the delays of the network and of services\n",
		);
		expect(cluster("chaos", "--replay", "9f3a1c.5l").stderr).toContain("comes from a lost response from a service");
		expect(cluster("chaos", "--replay", "9f3a1c").stderr).toContain("give the whole seed");
	});

	it("replays a stop as a stop: the node says why its call is lost, and starts again", async () => {
		cluster("start", "--nodes", "2", "--entry", fixture("functions.ts"));
		const nodes = () =>
			JSON.parse(cluster("status", "--json").stdout) as { address: string; pid: number; runs: boolean }[];
		const before = nodes();
		const discovery = { static: before.map(({ address }) => address) };
		await using program = await createRuntime({ discovery, pool: { threads: 0 } });
		const call = program.place().onNode("node-2").spawnFn(beginAndWait);
		// A node that stops gives back a call that has not begun, and that call would run again on the new node.
		await call.progress.next();
		const ended = call.catch((error: Error) => error);
		const args = [CLI, "cluster", "chaos", "--replay", "9f3a1c.7s2w4f250", "--for", "5m"];
		const { stdout } = await runCommand(process.execPath, args, { cwd: folder });
		expect(stdout).toContain(`sent SIGTERM to node-2, process ${before[1]!.pid}`);
		expect(stdout).toContain("not replayed: the 250 ms for which node-2 was down");
		// A killed node could not have said why.
		expect(await ended).toMatchObject({
			code: "SKEIN_TASK_LOST",
			message: expect.stringContaining("is shutting down"),
		});
		await expect.poll(() => nodes()[1]).toSatisfy(({ pid, runs }) => runs && pid !== before[1]!.pid);
	});

	it("measures the nodes, cuts them off, and lets them give wrong results", { timeout: 120_000 }, async () => {
		writeTexts();
		cluster("start", "--nodes", "3");
		const measured = JSON.parse(cluster("bench", "--for", "100ms", "--json").stdout) as { perSecond: number }[];
		expect(measured).toHaveLength(3);
		for (const { perSecond } of measured) expect(perSecond).toBeGreaterThan(0);

		const addresses = (JSON.parse(cluster("status", "--json").stdout) as { address: string }[]).map(
			({ address }) => address,
		);
		const own = await createRuntime({ discovery: { static: addresses }, pool: { threads: 1 } });
		const numbers = Array.from({ length: 20 }, (_, i) => i);
		// The nodes do not have the functions of this job, so the program does all of it.
		expect(await own.run(() => diffuse(sumUp, numbers))).toBe(190);
		await own.shutdown();
		expect(cluster("inject", fixture("sum-up.ts"), "[1, 2, 39]", "--json").stdout).toBe("42\n");
		expect(cluster("inject", fixture("functions.ts")).stderr).toContain("exports no job; export one");
		expect(cluster("inject", "sum-pu.ts").stderr).toMatch(/^skein: .*sum-pu\.ts/);

		const faults = join(folder, ".skein/faults");
		const cause = (fault: string) => {
			mkdirSync(faults, { recursive: true });
			writeFileSync(join(faults, fault), "");
		};
		cause("corrupt node-2");
		await expect
			.poll(() => cluster("inject", "word-count", "some texts", "--replicas", "3").stderr, { timeout: 60_000 })
			.toContain("node-2 was outvoted");

		const nodes = JSON.parse(cluster("status", "--json").stdout) as { name: string; address: string }[];
		const address = nodes.find(({ name }) => name === "node-3")!.address;
		const seenByThird = async () => {
			await using program = await createRuntime({ discovery: { static: [address] }, pool: { threads: 0 } });
			return program.nodes().filter(({ name }) => name.startsWith("node-")).length;
		};
		expect(await seenByThird()).toBe(3);
		cause("partition node-3");
		await expect.poll(seenByThird, { timeout: 60_000, interval: 500 }).toBe(1);
		rmSync(faults, { recursive: true });
		await expect.poll(seenByThird, { timeout: 60_000, interval: 500 }).toBe(3);
	});

	it("says what is wrong", () => {
		expect(cluster("status").stderr).toContain("no cluster is running in this directory; start one with");
		expect(cluster("inject").stderr).toContain("the job must be word-count");
		expect(cluster("start", "--nodes", "0").stderr).toContain("at least one node");
		expect(cluster("strat").stderr).toContain('unknown "strat"; did you mean "start"?');
	});
});

describe("a job of a program", () => {
	it.each([[], ["--nodes", "2"]])("has one result on whatever nodes there are (%s)", (...nodes) => {
		const program = fixture("longest-line.ts");
		const { stdout, stderr } = spawnSync(process.execPath, [CLI, "run", program, ...nodes], { encoding: "utf8" });
		const length = Math.max(
			...readFileSync(program, "utf8")
				.split("\n")
				.map((line) => line.length),
		);
		expect({ stdout, stderr }).toEqual({ stdout: `the longest line has ${length} characters\n`, stderr: "" });
	});
});
