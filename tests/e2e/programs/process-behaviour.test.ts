import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { describe, expect, it, vi } from "vitest";
import { runCommand } from "../../support/run-command.ts";
import { CLI, fixture } from "../../support/start-node.ts";
import { userProject } from "../../support/user-project.ts";

vi.setConfig({ testTimeout: 120_000 });

/** The vitest plugin sets this variable, and programs would inherit it. */
const env = { SKEIN_TEST_STORES: undefined };
const run = (deed: string, ...flags: string[]) =>
	runCommand(process.execPath, [CLI, "run", ...flags, fixture("manners.ts"), "--", deed], { env });

const LINES = Array.from({ length: 1_000 }, (_, at) => `line ${at + 1}`);
/** The arguments that decide where the tasks of a program run. */
const PLACES: readonly (readonly string[])[] = [[], ["--nodes", "1"]];

describe("what a task prints", () => {
	it.each(PLACES)("arrives when the program ends at once (%s %s)", async (...flags) => {
		const { stdout, stderr } = await run("print", ...flags);
		expect(stderr).toBe("");
		expect(stdout.trim().split("\n")).toEqual(LINES);
	});
});

describe("variables", () => {
	it("that the program has set are there in its threads, and programs that a task starts have none of skein's own", async () => {
		expect((await run("variables")).stdout).toBe('["","yes"]\n');
		expect((await run("variables", "--nodes", "1", "--transport", "memory")).stdout).toBe('["","yes"]\n');
		expect((await run("variables", "--nodes", "1")).stdout).toBe('["","yes"]\n');
	});
});

describe("a failed call", () => {
	it("that nobody awaits is reported with its function, not when it was detached or is awaited later", async () => {
		const { code, stdout, stderr } = await run("fail");
		expect(stderr).toBe("Error: no address for order 7\n    from skein-e2e/sendReceipt, a call that nobody awaits\n");
		expect(stdout).toBe("caught late\n");
		expect(code).toBe(0);
	});
});

describe("Ctrl-C", () => {
	const withGroup = (child: ChildProcess): unknown => process.kill(-child.pid!, "SIGINT");
	const alone = (child: ChildProcess): unknown => child.kill("SIGINT");
	it.each([
		["of a terminal, which signals the whole group", withGroup],
		["sent to `skein run` alone", alone],
	])("reaches the program once, %s", async (_, signal) => {
		const child = spawn(process.execPath, [CLI, "run", fixture("manners.ts"), "--", "signals"], {
			stdio: ["ignore", "pipe", "inherit"],
			detached: true,
		});
		let stdout = "";
		child.stdout.setEncoding("utf8").on("data", (piece: string) => {
			stdout += piece;
			if (stdout === "ready\n") signal(child);
			// `skein run` passes signals on in order, so a second SIGINT would arrive before this one.
			if (stdout === "ready\ninterrupted\n") child.kill("SIGTERM");
		});
		const [code] = await once(child, "close");
		expect(stdout).toBe("ready\ninterrupted\nsignals: 1\n");
		expect(code).toBe(0);
	});

	it("ends a run whose node never gets ready", async () => {
		using project = userProject({
			"app.ts": 'console.log("the program runs");',
			"skein.config.js": 'console.log("waiting for a secret"); await new Promise(() => undefined);',
		});
		const ran = await runCommand(process.execPath, [CLI, "run", "app.ts", "--nodes", "2"], {
			cwd: project.folder,
			onOutput: (_, child) => alone(child),
		});
		expect(ran).toMatchObject({ code: 130, stdout: "waiting for a secret\n" });
	});
});
