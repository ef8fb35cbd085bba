import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { createRuntime } from "skein";
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from "vitest";
import { createGate } from "../../support/create-gate.js";
import { runCommand } from "../../support/run-command.js";
import { CLI, fixture, type NodeProcess, startNode } from "../../support/start-node.js";
import { add, stoppableUntil } from "../fixtures/functions.js";

const SECRET = "marker-of-a-secret-7f31";
const cwd = fileURLToPath(new URL("../../..", import.meta.url));

let node: NodeProcess;
beforeAll(async () => {
	process.env.SKEIN_SECRET = SECRET;
	node = await startNode("guarded", "tcp://127.0.0.1:0").finally(() => delete process.env.SKEIN_SECRET);
});
afterAll(() => node.kill());

const programOf = (secret?: string) =>
	createRuntime({
		node: { name: "program" },
		pool: { threads: 0 },
		discovery: { static: [node.address], joinTimeout: "100ms" },
		...(secret === undefined ? {} : { secret }),
	});

it("calls go to a node that has the same secret", async () => {
	const program = await programOf(SECRET);
	expect(await program.spawnFn(add, 40, 2)).toBe(42);
	await program.shutdown();
});

it.each([
	["a different secret", "some-other-secret-0000", /it has a different `secret`/],
	["none", undefined, /may require the `secret` of its cluster/],
])("a call from a program with %s fails, and says what to change", async (_, secret, words) => {
	const warnings = vi.spyOn(process, "emitWarning").mockReturnValue();
	const program = await programOf(secret);
	await expect(program.spawnFn(add, 40, 2)).rejects.toThrow(words);
	// It says so by itself, too, because a node may make no calls.
	const refusal = () => warnings.mock.calls.map(([text]) => String(text)).find((text) => /^no link/.test(text)) ?? "";
	await expect.poll(refusal).toMatch(words);
	await program.shutdown();
	warnings.mockRestore();
});

it("the command takes the secret from the environment, and shows it nowhere", async () => {
	const nodes = [CLI, "nodes", "--seed", node.address];
	const right = await runCommand(process.execPath, nodes, { cwd, env: { SKEIN_SECRET: SECRET } });
	expect(right.stdout).toContain("guarded");
	const short = await runCommand(process.execPath, nodes, { cwd, env: { SKEIN_SECRET: "marker-of-a" } });
	expect([short.code, short.stderr]).toEqual([2, expect.stringContaining("a string of at least 16 characters")]);
	expect(right.stdout + right.stderr + short.stdout + short.stderr).not.toContain("marker-of-a");
});

it("a node reads a new secret at SIGHUP, and the calls that run there continue", async () => {
	const [before, after] = ["the-secret-of-before", "the-secret-of-after"];
	const folder = mkdtempSync(join(tmpdir(), "skein-secret-"));
	const config = join(folder, "skein.config.js");
	const write = (secrets: readonly string[]): void =>
		writeFileSync(config, `export default { secret: [${secrets.map((one) => `"${one}"`)}, undefined] };`);
	writeFileSync(join(folder, "package.json"), '{ "type": "module" }');
	write([before]);
	const args = ["node", "--config", config, "--entry", fixture("functions.ts"), "--transport", "tcp://127.0.0.1:0"];
	const child = spawn(process.execPath, [CLI, ...args, "--name", "served", "--threads", "1"], { stdio: "pipe" });
	onTestFinished(async () => {
		child.kill("SIGKILL");
		if (child.exitCode === null && child.signalCode === null) await once(child, "exit");
		rmSync(folder, { recursive: true });
	});
	const chunks: string[] = [];
	for (const output of [child.stdout, child.stderr]) output.on("data", (piece) => chunks.push(String(piece)));
	await vi.waitFor(() => expect(chunks.join("")).toContain("listens on"), 30_000);
	const [address = ""] = /tcp:\S+/.exec(chunks.join("")) ?? [];
	const start = async (secret: string | readonly string[]) => {
		const program = await createRuntime({
			secret,
			pool: { threads: 0 },
			discovery: { static: [address], joinTimeout: 1 },
		});
		onTestFinished(() => program.shutdown());
		return program;
	};
	const old = await start(before);
	const gate = createGate();
	const running = old.spawnFn(stoppableUntil, gate.file);
	await expect.poll(() => running.status).not.toBe("pending");
	// The only thread of the node begins calls in order.
	await old.spawnFn(add, 1, 1);
	write([after]);
	child.kill("SIGHUP");
	await vi.waitFor(() => expect(chunks.join("")).toContain("was read again"), 60_000);
	expect(await (await start([after, before])).spawnFn(add, 1, 2)).toBe(3);
	vi.spyOn(process, "emitWarning").mockReturnValue();
	await expect((await start(before)).spawnFn(add, 1, 2)).rejects.toThrow(/a different `secret`/);
	gate.open();
	expect(await running).toEqual({ node: "served", attempt: 0 });
	expect(chunks.join("")).not.toContain(after);
});
