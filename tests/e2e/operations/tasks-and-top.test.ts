// Tests `skein tasks` and `skein top`. They show what the programs of a cluster do, whichever node is asked.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir, userInfo } from "node:os";
import { join } from "node:path";
import { createRuntime, type Runtime } from "skein";
import { channel, vector } from "skein/channels";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { type CommandResult, runCommand } from "../../support/run-command.js";
import { CLI, fixture, type NodeProcess, startNode } from "../../support/start-node.js";
import { countInto } from "../fixtures/frames.js";
import { add, callUntilAborted, hold, throwText, untilAborted } from "../fixtures/functions.js";
import { greet, halfway } from "../fixtures/greeting.js";
import { failToSend, missGuest } from "../fixtures/orderly.js";

const folder = mkdtempSync(join(tmpdir(), "skein-sight-"));
let node: NodeProcess;
let program: Runtime;
beforeAll(async () => {
	// The node inherits the environment of this process.
	process.env.SKEIN_LOGS = "json";
	const entries = ["greeting.ts", "orderly.ts", "frames.ts"].flatMap((name) => ["--entry", fixture(name)]);
	node = await startNode("a", `unix://${join(folder, "a")}`, ...entries);
	// The program does not listen, so only its node has a link to it.
	program = await createRuntime({
		node: { name: "program" },
		pool: { threads: 0 },
		discovery: { static: [node.address] },
	});
});
afterAll(async () => {
	await program.shutdown();
	await node.stop();
	rmSync(folder, { recursive: true, force: true });
});

const skein = (...args: string[]): Promise<CommandResult> =>
	runCommand(process.execPath, [CLI, ...args, "--seed", node.address]);

describe("skein tasks", () => {
	it("shows what a program's calls do and did, asked at another node", async () => {
		const runs = program.spawnFn(halfway);
		await runs.progress.next();
		const waits = program.place().inZone("mars").waitForNodes().spawnFn(add, 1, 1);
		await program.spawnFn(add, 1, 2);
		await program.spawnFn(throwText, "\x1b[31mnot a PNG").outcome();
		const { stdout, stderr, code } = await skein("tasks", "--json");
		expect([stderr, code]).toEqual(["", 0]);
		const seen = JSON.parse(stdout);
		expect(seen).toMatchObject({ running: 1, waiting: 1 });
		const brief = seen.tasks.map((task: Record<string, unknown>) => [task.state, task.function, task.node, task.id]);
		expect(brief.slice(0, 2)).toEqual([
			["running", "skein-e2e/halfway", "a", runs.id],
			["waiting", "skein-e2e/add", undefined, waits.id],
		]);
		expect(brief.slice(2)).toEqual([
			["threw", "skein-e2e/throwText", "a", expect.any(String)],
			["ok", "skein-e2e/add", "a", expect.any(String)],
		]);
		expect(seen.tasks[0]).toMatchObject({ progress: 0.5 });
		expect(seen.tasks[3]).toMatchObject({
			by: "program",
			attempt: 0,
			waited: expect.any(Number),
			ran: expect.any(Number),
		});

		const table = await skein("tasks", "--function", "throw", "--state", "threw", "--node", "a");
		expect(table.stdout).toMatch(/^1 running, 1 waiting\nSTATE .*\nthrew +skein-e2e\/throwText +a .*not a PNG\n$/);
		expect(table.stdout).toContain("\\u001b[31m");
		runs.abort();
		waits.abort();
		await Promise.all([runs.outcome(), waits.outcome()]);
		expect(JSON.parse((await skein("tasks", "--json", "--state", "cancelled")).stdout)).toMatchObject({
			running: 0,
			waiting: 0,
			tasks: [{ state: "cancelled" }, { state: "cancelled" }],
		});
	});

	it("refreshes each second with --watch, until it is told to stop", async () => {
		const { stdout, code } = await runCommand(
			process.execPath,
			[CLI, "tasks", "--watch", "--json", "--seed", node.address],
			{ onOutput: (all, child) => all.split("\n").length > 2 && child.kill("SIGINT") },
		);
		expect(code).toBe(0);
		const refreshes = stdout.trimEnd().split("\n");
		expect(refreshes.length).toBeGreaterThanOrEqual(2);
		for (const refresh of refreshes) expect(JSON.parse(refresh)).toMatchObject({ running: 0, waiting: 0 });
	});

	it("reports invalid arguments", async () => {
		expect((await skein("tasks", "--state", "done")).stderr).toMatch(
			/--state must be one of waiting, running, .*not "done"/,
		);
		expect((await skein("tasks", "all")).stderr).toMatch(/unexpected "all"/);
	});
});

describe("skein logs", () => {
	it("shows what tasks write, as lines with a level and the task, and follows it", async () => {
		const greeting = program.spawnFn(greet, "ann");
		await greeting;
		const { stdout } = await skein("logs", "--json", "--task", greeting.id);
		expect(JSON.parse(stdout)).toMatchObject({
			level: "warn",
			node: "a",
			function: "skein-e2e/greet",
			taskId: greeting.id,
			message: "greets ann",
		});
		let later: Promise<unknown> | undefined;
		const followed = await runCommand(process.execPath, [CLI, "logs", "--follow", "--seed", node.address], {
			onOutput: (all, child) => {
				// The earlier line is there, so the command has begun to follow the output.
				if (all.includes("greets ann")) later ??= program.spawnFn(greet, "\x1b[2Jeve").outcome();
				if (all.includes("eve")) child.kill("SIGINT");
			},
		});
		await later;
		expect(followed.code).toBe(0);
		expect(followed.stdout).toMatch(/^[\d:.]+ {2}warn {3}a {2}skein-e2e\/greet {2}\S+ {2}greets \\u001b\[2Jeve$/m);
	});
});

it("logs report what happens to other nodes, as `runtime.events()` does", async () => {
	const other = await createRuntime({
		transport: `unix://${join(folder, "b")}`,
		node: { name: "b" },
		pool: { threads: 1 },
		discovery: { static: [node.address] },
	});
	await other.shutdown();
	const wanted = ["node b joined", "node b left"];
	let told: string[] = [];
	while (told.length < wanted.length) {
		const { stdout } = await skein("logs", "--json");
		const messages = stdout.split("\n").flatMap((line) => (line === "" ? [] : [JSON.parse(line).message as string]));
		expect(messages).not.toContain("node program joined");
		told = messages.filter((message) => wanted.includes(message));
	}
	expect(told).toEqual(wanted);
});

it("logs report which labels and taints of the node have changed, and who did it", async () => {
	await skein("cordon", "a");
	await skein("uncordon", "a");
	const { stdout } = await skein("logs", "--json");
	const messages = stdout.split("\n").flatMap((line) => (line === "" ? [] : [JSON.parse(line).message as string]));
	expect(messages.filter((message) => message.startsWith("node a changed"))).toEqual([
		expect.stringMatching(new RegExp(`^node a changed: \\+\\S+:NoSchedule, by ${userInfo().username}@\\S+-\\d+$`)),
		expect.stringMatching(new RegExp(`^node a changed: -\\S+:NoSchedule, by ${userInfo().username}@\\S+-\\d+$`)),
	]);
});

it("keeps what a task writes with pino, with its level, its fields and the task", async () => {
	const missed = program.spawnFn(missGuest, "ann");
	await missed;
	const { stdout } = await skein("logs", "--json", "--task", missed.id);
	expect(JSON.parse(stdout)).toMatchObject({
		level: "error",
		message: "no such guest",
		guest: "ann",
		node: "a",
		taskId: missed.id,
	});
});

it("keeps the fields of an error and of a warning that a task writes", async () => {
	const failed = program.spawnFn(failToSend);
	await failed;
	const { stdout } = await skein("logs", "--json", "--task", failed.id);
	const lines = stdout.trimEnd().split("\n");
	expect(lines.map((line) => JSON.parse(line))).toMatchObject([
		{
			level: "error",
			message: expect.stringMatching(/^not sent: RangeError: refused\n {4}at /),
			err: {
				type: "RangeError",
				message: "refused: too long",
				code: "E_LONG",
				stack: expect.stringMatching(/orderly\.ts[\s\S]*\ncaused by: Error: too long/),
			},
			function: "skein-e2e/failToSend",
		},
		{
			level: "warn",
			message: "send less",
			type: "PostWarning",
			code: "POST1",
			detail: "at most 10",
			taskId: failed.id,
		},
	]);
	expect(lines[0]).not.toContain('"key"');
});

describe("skein channels", () => {
	it("shows how full the channels of programs are, and those that functions have opened", async () => {
		const numbers = channel("tcp://127.0.0.1:0", { of: vector("f64", 1), slots: 8 });
		expect(await program.spawnFn(countInto, numbers, 0, 3)).toBe("a");
		const growing = channel("memory://growing", { of: vector("f64", 1), slots: { min: 4, max: 64 } });
		for (let n = 0; n < 10; n++) await growing.send([n]);
		const received = channel("memory://heard", { of: vector("f64", 1), consumers: "all" });
		for (let n = 0; n < 5; n++) await received.send([n]);
		await received.receive();
		await vi.waitFor(
			async () => {
				const { stdout, code } = await skein("channels");
				expect(stdout).toMatch(/^memory:\/\/heard +process \d+(, thread \d+)? +4 +0$/m);
				expect(code).toBe(0);
				expect(stdout).toMatch(/^tcp:\/\/127\.0\.0\.1:\d+ +f64 1 +3\/8 +0 +0 +0 +0 +program$/m);
				expect(stdout).toMatch(/^memory:\/\/growing +f64 1 +10\/16 /m);
				expect(stdout).toMatch(/^tcp:\/\/127\.0\.0\.1:\d+ +f64 1 .* a, thread \d+$/m);
			},
			{ timeout: 60_000 },
		);
		const seen = JSON.parse((await skein("channels", "--json")).stdout);
		expect(seen).toContainEqual(expect.objectContaining({ node: "program", sent: 3, received: 0, waiting: 3 }));
		numbers.close();
		growing.close();
		received.close();
	});
});

describe("skein top", () => {
	it("shows nodes with their load, and functions by how often they are called", async () => {
		const runs = program.spawnFn(untilAborted);
		await program.spawnFn(add, 1, 2);
		const { stdout, code } = await skein("top");
		expect(code).toBe(0);
		expect(stdout).toMatch(/^1 node, 1 running, 0 waiting$/m);
		expect(stdout).toMatch(/^a +1 +1 +\d+ .* ready$/m);
		expect(stdout).toMatch(/^skein-e2e\/add +0 +\d+ +0 +2 +1$/m);
		expect(stdout).toMatch(/^skein-e2e\/untilAborted +1 /m);
		expect(stdout).not.toContain("$skein");
		runs.abort();
		await runs.outcome();
	});
});

it("says what is wrong, and what a call waits for inside its node", async () => {
	const blocks = program.spawnFn(hold, 600_000);
	await blocks.progress.next();
	const waits = program.spawnFn(add, 1, 2);
	await vi.waitFor(
		async () => {
			const { stdout } = await skein("top");
			expect(stdout).toMatch(
				/^! A call to skein-e2e\/add has waited \d+ s for a thread on a\. The thread of a is busy with skein-e2e\/hold \(1\)\.$/m,
			);
		},
		{ timeout: 60_000 },
	);
	const { stdout } = await skein("explain", waits.id);
	expect(stdout).toMatch(/runs on a\nIt has waited \d+ s for a thread on a\. The thread of a is busy with/);
	blocks.kill();
	expect(await waits).toBe(3);
	const outer = program.spawnFn(callUntilAborted);
	await vi.waitFor(async () => {
		const explained = await skein("explain", outer.id);
		expect(explained.stdout).toMatch(/is waiting for skein-e2e\/untilAborted \(task \S+\), which has been on a for/);
	}, 60_000);
	outer.abort();
	await outer.outcome();
});
