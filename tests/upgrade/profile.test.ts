import type { ChildProcess } from "node:child_process";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { builtRelease } from "../support/releases.js";
import { runCommand } from "../support/run-command.js";
import { CLI } from "../support/start-node.js";
import { userProject } from "../support/user-project.js";

/** Building a release takes minutes on a slow machine, once. */
const TIMEOUT_MS = 900_000;

it("skein profile names a node of 0.3.0 as left out, and profiles the others", { timeout: TIMEOUT_MS }, async () => {
	const oldCli = join((await builtRelease("0.3.0")).folder, "node_modules/skein/bin/skein.js");
	using project = userProject({});
	const address = (name: string): string => `unix://${join(project.folder, `${name}.sock`)}`;
	const start = (cli: string, name: string): Promise<void> =>
		new Promise((listens, fails) => {
			runCommand(process.execPath, [cli, "node", "--name", name, "--threads", "1", "--transport", address(name)], {
				cwd: project.folder,
				onStart: (child: ChildProcess) => onTestFinished(() => void child.kill("SIGKILL")),
				onOutput: () => listens(),
			}).then(({ stderr }) => fails(new Error(stderr)), fails);
		});
	await Promise.all([start(oldCli, "old"), start(CLI, "new")]);
	const seeds = ["--seed", address("old"), "--seed", address("new")];
	const { stdout, stderr, code } = await project.skein("profile", "--seconds", "0.2", ...seeds);
	expect(stderr).toBe("skein: node old is left out: profiles need Skein 0.4.0 or later\n");
	expect(stdout).toMatch(/^wrote skein-\w+\.cpuprofile: \d+ threads? in 1 process$/m);
	expect(code).toBe(0);
});
