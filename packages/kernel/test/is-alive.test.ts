import { spawn } from "node:child_process";
import { once } from "node:events";
import { expect, it, onTestFinished } from "vitest";
import { isAlive, platform } from "../src/platform.js";

it("a process that has exited is not alive, even before its parent reaps it", async (context) => {
	if (!platform.isLinux) context.skip("only Linux shows zombies");
	const child = spawn("sleep", ["1000"]);
	onTestFinished(() => void child.kill("SIGKILL"));
	const pid = child.pid!;
	expect(isAlive(pid)).toBe(true);
	child.kill("SIGKILL");
	// Node.js cannot reap it while this loop blocks the event loop.
	for (const deadline = Date.now() + 20_000; isAlive(pid) && Date.now() < deadline;);
	expect([isAlive(pid), process.kill(pid, 0)]).toEqual([false, true]);
	await once(child, "exit");
	expect(isAlive(pid)).toBe(false);
});
