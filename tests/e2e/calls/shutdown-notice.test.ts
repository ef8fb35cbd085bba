// Tests what tasks and their callers learn when a node is told to end.
import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createRuntime, type JoinHandle, type Runtime } from "skein";
import { expect, it } from "vitest";
import { fixture, startNode } from "../../support/start-node.js";
import { beginAndWait } from "../fixtures/functions.js";
import { collectSome, holdOn, ignoreAll } from "../fixtures/last-words.js";

const folder = mkdtempSync(join(tmpdir(), "skein-last-words-"));

/** Starts the three tasks, and returns their handles when they run. */
async function startTasks(runtime: Runtime, name: string): Promise<readonly JoinHandle<unknown>[]> {
	const logs = ["hold", "collect", "ignore"].map((task) => join(folder, `${name}-${task}`));
	const calls = [
		runtime.spawnFn(holdOn, logs[0]!),
		runtime.spawnFn(collectSome, logs[1]!),
		runtime.spawnFn(ignoreAll, logs[2]!),
	];
	await expect.poll(() => logs.every((log) => existsSync(log)), { timeout: 30_000 }).toBe(true);
	return calls;
}

async function check(name: string, calls: readonly JoinHandle<unknown>[]): Promise<void> {
	const [held, collected, ignored] = await Promise.all(calls.map((call) => call.outcome()));
	expect(readFileSync(join(folder, `${name}-hold`), "utf8")).toBe("taken, given back");
	expect(collected).toMatchObject({ status: "ok", value: "what I have" });
	// Whoever ends a runtime has cancelled its calls. Other callers learn why theirs are lost.
	const isOwn = name === "here";
	expect([held, ignored].map((end) => end?.status)).toEqual(isOwn ? ["cancelled", "cancelled"] : ["lost", "lost"]);
	for (const call of isOwn ? [] : [calls[0], calls[2]])
		await expect(call).rejects.toThrow("did not finish within the grace period of 2000 ms");
}

it("a runtime that shuts down notifies its tasks in time", async () => {
	const runtime = await createRuntime({ pool: { threads: 1 } });
	const calls = await startTasks(runtime, "here");
	await runtime.shutdown({ grace: "2s" });
	await check("here", calls);
});

it("a node that gets SIGTERM does so, too, and notifies the callers", async () => {
	const node = await startNode(
		"a",
		`unix://${join(folder, "a")}`,
		"--entry",
		fixture("last-words.ts"),
		"--grace",
		"2s",
	);
	await using program = await createRuntime({ pool: { threads: 0 }, discovery: { static: [node.address] } });
	const calls = await startTasks(program, "there");
	expect(await node.stop()).toBe(0);
	await check("there", calls);
});

it("a local node that is already stopping still asks for time when its command stops it", async () => {
	await using node = await startNode("b", `unix://${join(folder, "b")}`, "--faults", folder, "--grace", "5m");
	await using runtime = await createRuntime({ discovery: { static: [node.address] }, pool: { threads: 0 } });
	const call = runtime.spawnFn(beginAndWait);
	call.catch(() => undefined);
	await call.progress.next();
	const exited = once(node.child, "exit");
	// A service manager signals all processes of a service, and then the command signals its nodes.
	for (const sender of ["service manager", "command"]) {
		node.child.kill("SIGTERM");
		const [response] = await Promise.race([once(node.child, "message"), exited]);
		expect(response, sender).toMatchObject({ grace: 300_000 });
	}
});
