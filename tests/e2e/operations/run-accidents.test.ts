// Tests what happens to `skein run` when one of its processes is killed.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, vi } from "vitest";
import { runCommand } from "../../support/run-command.js";
import { CLI, fixture } from "../../support/start-node.js";

const alive = (pid: number): boolean => {
	try {
		process.kill(pid, 0);
		return true;
	} catch {
		return false;
	}
};

describe("skein run", () => {
	it.each(["unix", "tcp"])("replaces a node that crashed, on %s, and says what ended it", async (transport) => {
		const args = [CLI, "run", fixture("crash-node.ts"), "--nodes", "1", "--transport", transport];
		const { stdout, stderr, code } = await runCommand(process.execPath, args, {
			// On a busy machine, it takes long to start a process.
			env: { SKEIN_DISCOVERY_JOIN_TIMEOUT: "100s" },
		});
		expect(stderr).toMatch(/^skein: node-1 was killed by SIGKILL; restarting it$/m);
		expect(stdout).toBe("lost\ntrue false\n");
		expect(code).toBe(0);
	});

	it("starts nodes where the temporary directory is too long for a socket", async () => {
		const directory = join(mkdtempSync(join(tmpdir(), "skein-long-")), "build-of-a-branch-with-a-name".repeat(4));
		mkdirSync(directory);
		const args = [CLI, "run", fixture("own-entry.ts"), "--nodes", "1"];
		const { stdout, stderr, code } = await runCommand(process.execPath, args, { env: { TMPDIR: directory } });
		expect(stderr).toBe("");
		expect(stdout).toMatch(/^nodes node-1$/m);
		expect(code).toBe(0);
	});

	it.each([
		["waits", "await new Promise(() => setInterval(() => undefined, 1000));"],
		["is in a loop", "for (;;);"],
	])("that is killed takes its program along, also one that %s", async (_what, program) => {
		const file = `data:text/javascript,${encodeURIComponent(`console.log(process.pid); ${program}`)}`;
		const run = spawn(process.execPath, [CLI, "run", fixture("run-code.mjs"), "--", file], {
			stdio: ["ignore", "pipe", "inherit"],
		});
		const [output] = (await once(run.stdout, "data")) as [Buffer];
		const pid = Number(output.toString());
		expect(alive(pid)).toBe(true);
		run.kill("SIGKILL");
		await vi.waitFor(() => expect(alive(pid)).toBe(false), { timeout: 20_000 });
	});
});
