// Tests that printing ends neither a node nor a task, whatever becomes of the output.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, openSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createRuntime } from "skein";
import { expect, it } from "vitest";
import { runCommand } from "../../support/run-command.js";
import { CLI, fixture, startNode } from "../../support/start-node.js";
import { printsAndAnswers } from "../fixtures/prints.js";

interface PrintingNode {
	readonly child: ChildProcess;
	readonly address: string;
}

async function startPrinting(stdout: "pipe" | number): Promise<PrintingNode> {
	const address = `unix://${join(mkdtempSync(join(tmpdir(), "skein-output-")), "node")}`;
	const args = ["node", "--name", "prints", "--transport", address, "--entry", fixture("prints.ts"), "--threads", "1"];
	const child = spawn(process.execPath, [CLI, ...args], {
		stdio: ["ignore", stdout, "inherit", "ipc"],
		env: { ...process.env, SKEIN_LOGS: "json" },
	});
	await once(child, "message");
	return { child, address };
}

/** Has the node's tasks print, and then the node itself. */
async function use({ child, address }: PrintingNode): Promise<void> {
	const program = await createRuntime({ pool: { threads: 0 }, discovery: { static: [address] } });
	const calls = Array.from({ length: 20 }, (_, i) => program.spawnFn(printsAndAnswers, i));
	expect(await Promise.all(calls)).toEqual(Array.from({ length: 20 }, (_, i) => i));
	// The node prints that another one has joined.
	const transport = `${address}-2`;
	const other = await createRuntime({ node: { name: "other" }, transport, discovery: { static: [address] } });
	await other.shutdown();
	expect(await program.place().onNode("prints").spawnFn(printsAndAnswers, 7)).toBe(7);
	await program.shutdown();
	child.kill("SIGTERM");
	expect(await once(child, "exit")).toEqual([0, null]);
}

it("a node whose reader of output has ended continues, with its tasks", async () => {
	const node = await startPrinting("pipe");
	node.child.stdout!.destroy();
	await use(node);
});

it("a node whose disk is full continues, with its tasks", async (context) => {
	if (!existsSync("/dev/full")) context.skip("missing /dev/full: it is a part of Linux");
	await use(await startPrinting(openSync("/dev/full", "w")));
});

it("a command writes its result alone to standard output, whatever `logs` says", async () => {
	const folder = mkdtempSync(join(tmpdir(), "skein-output-"));
	await using node = await startNode("a", `unix://${join(folder, "a")}`);
	const env = { SKEIN_LOGS: "json" };
	const listed = await runCommand(process.execPath, [CLI, "nodes", "--json", "--seed", node.address], { env });
	expect(JSON.parse(listed.stdout).map(({ name }: { name: string }) => name)).toEqual(["a"]);
});
