// Tests `skein exec` as people use it in a terminal and in scripts.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { realpathSync } from "node:fs";
import { tmpdir } from "node:os";
import { text } from "node:stream/consumers";
import { afterAll, beforeAll, expect, it } from "vitest";
import { CLI, type NodeProcess, startNode } from "../../support/start-node.js";

let node: NodeProcess;
beforeAll(async () => {
	process.env.SKEIN_PROCESSES_ALLOW = "sh,sleep";
	node = await startNode("b", "tcp://127.0.0.1:0", "--gpu", "2");
	delete process.env.SKEIN_PROCESSES_ALLOW;
});
afterAll(async () => {
	await node.kill();
});

const exec = (...args: string[]): ChildProcess =>
	spawn(process.execPath, [CLI, "exec", "--seed", node.address, ...args], { cwd: realpathSync(tmpdir()) });

async function run(input: string, ...args: string[]): Promise<unknown[]> {
	const child = exec(...args);
	child.stdin!.end(input);
	const [stdout, stderr, [code]] = await Promise.all([text(child.stdout!), text(child.stderr!), once(child, "close")]);
	return [stdout, stderr, code];
}

it("passes on input, output, directory, variables, GPUs and the exit code", async () => {
	const script = 'read line; echo "$line $1 $WORD $PWD $CUDA_VISIBLE_DEVICES"; echo oops >&2; exit 7';
	const answer = await run("hello\n", "--gpu", "2", "--env", "WORD=a=b", "--", "sh", "-c", script, "-", "a  $b");
	expect(answer).toEqual([`hello a  $b a=b ${realpathSync(tmpdir())} 0,1\n`, "oops\n", 7]);
});

it("passes on Ctrl-C, and ends as the program does", async () => {
	const child = exec("--", "sh", "-c", 'trap "echo stopped; exit 9" INT; echo ready; while :; do sleep 0.1; done');
	await once(child.stdout!, "data");
	child.kill("SIGINT");
	expect([await text(child.stdout!), child.exitCode ?? (await once(child, "exit"))[0]]).toEqual(["stopped\n", 9]);
	const other = exec("--", "sh", "-c", "echo ready; sleep 600");
	await once(other.stdout!, "data");
	other.kill("SIGINT");
	expect(await once(other, "exit")).toEqual([130, null]);
});

it("ends the program when the reader of its output leaves, as `head` does", async () => {
	const child = exec("--", "sh", "-c", "while echo line; do sleep 0.01; done");
	await once(child.stdout!, "data");
	child.stdout!.destroy();
	expect(await once(child, "exit")).toEqual([141, null]);
});

it("exits as shells do for what is not allowed, not there, or out of time", async () => {
	const [, denied, code] = await run("", "--", "true");
	expect([denied, code]).toEqual([
		expect.stringMatching(
			/^skein: node b is not allowed to start "true": .*\n {2}see .*ERRORS\.md#skein_process_denied\n$/,
		),
		126,
	]);
	expect(await run("", "--timeout", "200ms", "--", "sleep", "600")).toEqual(["", "", 124]);
	expect(await run("", "sleep", "600")).toEqual(["", expect.stringContaining("put the program after --"), 2]);
});
