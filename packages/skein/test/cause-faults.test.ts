import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createVirtualClock } from "@skein/testkit";
import { expect, it, onTestFinished, vi } from "vitest";
import { withFaults } from "../src/cli/cause-faults.js";
import { faultDirectory, writeClusterFile } from "../src/cli/cluster-file.js";

// The command exits at once after an uncaught error, and gets SIGHUP when its terminal is closed.
it.each(["exit", "SIGHUP"])("no fault is left after the event %s", async (event) => {
	const [cwd, directory] = [process.cwd(), mkdtempSync(join(tmpdir(), "skein-faults-"))];
	process.chdir(directory);
	const kill = vi.spyOn(process, "kill").mockReturnValue(true);
	const printed = vi.spyOn(console, "log").mockImplementation(() => undefined);
	onTestFinished(() => {
		kill.mockRestore();
		printed.mockRestore();
		process.chdir(cwd);
		rmSync(directory, { recursive: true });
	});
	writeClusterFile({ keeper: process.pid, nodes: ["a", "b"].map((name) => ({ name, address: "", pid: 7 })) });
	const listeners = () => (process as NodeJS.EventEmitter).listeners(event);
	const [before, clock] = [listeners(), createVirtualClock()];
	const caused = withFaults({ clock, stopped: new Promise(() => undefined) }, async ({ strike }) => {
		await Promise.all([strike("freeze", "a", 1_000), strike("corrupt", "b", 1_000)]);
	});
	expect(kill).toHaveBeenCalledWith(7, "SIGSTOP");
	for (const listener of listeners()) if (!before.includes(listener)) listener();
	if (event === "SIGHUP") await new Promise(setImmediate);
	expect(kill).toHaveBeenCalledWith(7, "SIGCONT");
	expect(existsSync(faultDirectory())).toBe(false);
	clock.advance(1_000);
	await caused;
	expect(listeners()).toEqual(before);
});
