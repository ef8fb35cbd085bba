// Tests what a node writes about itself into its output and its log file.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createRuntime } from "skein";
import { expect, it, onTestFinished } from "vitest";
import { runCommand } from "../../support/run-command.js";
import { CLI, fixture } from "../../support/start-node.js";
import { userProject } from "../../support/user-project.js";
import { ignoreAll } from "../fixtures/last-words.js";

interface Line {
	readonly level: string;
	readonly node: string;
	readonly message: string;
}

const linesOf = (text: string): Line[] =>
	text
		.trimEnd()
		.split("\n")
		.map((line) => JSON.parse(line));

it.each(["json", "text"])(
	"with `logs: %s` a node logs who changed it, why it ends and what it cuts off",
	async (form) => {
		const folder = mkdtempSync(join(tmpdir(), "skein-node-log-"));
		onTestFinished(() => rmSync(folder, { recursive: true }));
		const [address, file] = [`unix://${join(folder, "a")}`, join(folder, "a.log")];
		const args = ["node", "--name", "a", "--transport", address, "--entry", fixture("last-words.ts"), "--grace", "1s"];
		let stop = (): void => undefined;
		const env = { SKEIN_LOGS: form, SKEIN_LOGS_LEVEL: "info", SKEIN_LOGS_FILE: file };
		const ended = runCommand(process.execPath, [CLI, ...args, "--threads", "1"], {
			env,
			onStart: (child) => {
				stop = () => void child.kill("SIGTERM");
			},
		});
		await expect.poll(() => existsSync(file) && readFileSync(file, "utf8"), { timeout: 30_000 }).toMatch(/a runs/);
		const program = await createRuntime({
			node: { name: "batch" },
			pool: { threads: 0 },
			discovery: { static: [address] },
		});
		await program.changeNode("a", { setLabels: { disk: "ssd" } });
		const begun = join(folder, "begun");
		const cut = program.spawnFn(ignoreAll, begun).outcome();
		await expect.poll(() => existsSync(begun), { timeout: 30_000 }).toBe(true);
		stop();
		const { stdout, stderr, code } = await ended;
		expect(code).toBe(0);
		expect((await cut).status).toBe("lost");
		await program.shutdown();

		const runs = `node a runs and listens on ${address}`;
		const late =
			"node a is shutting down, and 1 call (1 of skein-e2e/ignoreAll for batch) did not finish within 1000 ms";
		const wanted = [
			runs,
			"node a changed: +disk=ssd, by batch",
			"node a is shutting down, because it received SIGTERM",
		];
		const lines = linesOf(readFileSync(file, "utf8"));
		expect(lines.map(({ message }) => message)).toEqual([...wanted, expect.stringContaining(late)]);
		const printed = lines.slice(0, -1);
		expect(printed.map(({ level }) => level)).toEqual(["info", "info", "info"]);
		if (form === "json") expect(linesOf(stdout)).toEqual(printed);
		else expect(stdout).toBe(`${runs}\n`);
		expect(stderr).toContain(late);
	},
);

it("a gateway reopens its log on SIGHUP, and a fatal signal loses no line", async () => {
	const folder = mkdtempSync(join(tmpdir(), "skein-node-log-"));
	onTestFinished(() => rmSync(folder, { recursive: true }));
	const file = join(folder, "gateway.log");
	const args = ["gateway", "--entry", fixture("last-words.ts"), "--expose", "skein-e2e/*", "--http", "127.0.0.1:0"];
	const gateway = spawn(process.execPath, [CLI, ...args, "--threads", "1"], {
		env: { ...process.env, SKEIN_LOGS: "text", SKEIN_LOGS_FILE: file },
		stdio: ["ignore", "ignore", "pipe", "ipc"],
	});
	onTestFinished(() => void gateway.kill("SIGKILL"));
	const exited = once(gateway, "exit");
	const [{ ready: origin }] = await once(gateway, "message");
	await expect.poll(() => existsSync(file), { timeout: 30_000 }).toBe(true);
	rmSync(file);
	gateway.kill("SIGHUP");
	await expect.poll(() => existsSync(file), { timeout: 30_000 }).toBe(true);
	const request = { method: "POST", headers: { "content-type": "application/json" }, body: '["last"]' };
	await expect(fetch(`${origin}/call/skein-e2e/logAndDie`, request)).rejects.toThrow();
	expect(await exited).toEqual([null, "SIGKILL"]);
	expect(linesOf(readFileSync(file, "utf8")).at(-1)?.message).toBe("last");
});

it.each([
	["by itself, with a warning", "", "ENOSPC"],
	// The write may still be in flight, so its error can come too late.
	["at process.exit()", "process.exit();", ""],
])("a program whose log file is on a full disk ends %s", async (_, exit, warning) => {
	using project = userProject({
		"app.ts": `import { distributed, spawnFn } from "skein";
			const work = distributed(() => console.log("a line"));
			await spawnFn(work);
			${exit}`,
	});
	const env = { SKEIN_LOGS: "json", SKEIN_LOGS_FILE: "/dev/full" };
	const { code, stderr } = await runCommand(process.execPath, [CLI, "run", "app.ts"], { cwd: project.folder, env });
	expect([code, stderr]).toEqual([0, expect.stringContaining(warning)]);
});
