// Tests three copies of an executable in network namespaces. The root directory of each has only that file and the system's libraries.
import { type ChildProcess, execFileSync } from "node:child_process";
import { cpSync, linkSync, mkdtempSync, realpathSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { canMakeHosts, makeHosts } from "../hosts/make-hosts.mjs";
import { buildExecutable } from "../support/build-executable.js";
import { type CommandOptions, runCommand } from "../support/run-command.js";

const APP = `import { currentTask, distributed, place } from "skein";
const where = distributed(() => currentTask().node);
for (const name of ["a", "b"]) console.log(await place().onNode(name).spawnFn(where));
`;

it("three copies of an executable form a cluster with a secret and a seed", { timeout: 900_000 }, async (context) => {
	if (!canMakeHosts()) context.skip("needs network namespaces, so root and iproute2");
	const directory = mkdtempSync(join(tmpdir(), "skein-copies-"));
	onTestFinished(() => rmSync(directory, { recursive: true }));
	const tool = join(directory, "tool");
	await buildExecutable({ "src/app.ts": APP }, tool);
	const { hosts, remove } = makeHosts(3);
	onTestFinished(remove);
	const libraries = execFileSync("ldd", [tool], { encoding: "utf8" }).match(/\/\S+/g)!;
	// These parts of the C library are needed by addons.
	const more = ["librt.so.1", "libutil.so.1"].map((name) => join(dirname(libraries[0]!), name));
	const env = { SKEIN_SECRET: "a secret of three machines", SKEIN_DISCOVERY_STATIC: `tcp://${hosts[0]!.address}:7420` };
	const children: ChildProcess[] = [];
	onTestFinished(() => {
		for (const child of children) child.kill("SIGKILL");
	});
	const start = (at: number, args: string[], options: CommandOptions = {}) => {
		const root = join(directory, String(at));
		for (const file of [...libraries, ...more]) cpSync(realpathSync(file), root + file);
		linkSync(tool, join(root, "tool"));
		const command = hosts[at]!.command("chroot", root, "/tool", ...args);
		return runCommand(...command, { ...options, env, onStart: (child) => children.push(child) });
	};
	for (const [at, name] of ["a", "b"].entries()) {
		const args = ["skein", "node", "--name", name];
		const first = await new Promise(
			(onOutput) => void start(at, args, { onOutput }).then(({ stderr }) => onOutput(stderr)),
		);
		expect(first).toContain(`node ${name} runs`);
	}
	expect(await start(2, [])).toMatchObject({ code: 0, stdout: "a\nb\n", stderr: "" });
});
