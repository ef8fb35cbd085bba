import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { builtRelease } from "../support/releases.js";
import { runCommand } from "../support/run-command.js";
import { CLI } from "../support/start-node.js";
import { userProject } from "../support/user-project.js";

/** Building a release takes minutes on a slow machine, once. */
const TIMEOUT_MS = 900_000;

const APP = `import { createRuntime, distributed } from "skein";
export const twice = distributed((n) => 2 * n);
const runtime = await createRuntime({ node: { name: "shop" }, pool: { threads: 1 }, discovery: { static: [process.argv[2]] } });
await runtime.spawnMap(twice, [1, 2, 3]);
console.log("done");
setInterval(() => undefined, 1_000);
`;

it("skein top of either release works with a program that has a map and a link to a node of 0.3.0", {
	timeout: TIMEOUT_MS,
}, async () => {
	const oldCli = join((await builtRelease("0.3.0")).folder, "node_modules/skein/bin/skein.js");
	using project = userProject({ "app.js": APP });
	const address = `unix://${join(project.folder, "old.sock")}`;
	const start = (...args: string[]): Promise<void> =>
		new Promise((prints, fails) => {
			runCommand(process.execPath, args, {
				cwd: project.folder,
				onStart: (child) => onTestFinished(() => void child.kill("SIGKILL")),
				onOutput: () => prints(),
			}).then(({ stderr }) => fails(new Error(stderr)), fails);
		});
	await start(oldCli, "node", "--name", "old", "--threads", "1", "--transport", address);
	await start("app.js", address);
	const now = await project.node(CLI, "top", "--seed", address);
	expect(now).toMatchObject({ code: 0, stdout: expect.stringMatching(/^my-app\/twice +shop +done +100% +3\/3 /m) });
	const old = await project.node(oldCli, "top", "--seed", address);
	expect(old).toMatchObject({ code: 0, stdout: expect.stringMatching(/^my-app\/twice +0 /m) });
});
