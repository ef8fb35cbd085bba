// Runs the code for macOS on Linux: with SKEIN_TEST_PLATFORM, Skein does without /proc, /dev/shm and control groups.
import { afterAll, expect, it } from "vitest";
import { runCommand } from "../../support/run-command.js";
import { CLI } from "../../support/start-node.js";
import { userProject } from "../../support/user-project.js";

const PROGRAM = `import { distributed, spawnFn } from "skein";
import { channel, value } from "skein/channels";
import { mount } from "skein/files";
import { share } from "skein/objects";
import { spawnProcess } from "skein/process";

const last = distributed((bytes) => bytes.at(-1));
const put = distributed((words) => words.send("a frame"));
const report = (error) => console.log(error.message);

console.log(await spawnFn(last, await share(new Uint8Array(2 ** 24).fill(7))));
const words = channel("ipc://other-systems-" + process.pid, { of: value(100) });
console.log((await Promise.all([words.receive(), spawnFn(put, words)]))[0]);
words.close();
const run = spawnProcess("true", [], { memory: "256Mi", cpu: 0.5 });
console.log((await run).status, JSON.stringify(run.limits));
await spawnProcess("true", [], { sandbox: true }).then(undefined, report);
await mount("file:data", "mounted").catch(report);
`;

/** Stands in for npm, which sets its title and starts commands through a shell. */
const NPM = `process.title = "npm exec";
require("node:child_process").spawn("sh", ["-c", '"$@"; exit', "sh", process.execPath, ...process.argv.slice(2)], { stdio: "inherit" });`;

const project = userProject({
	"app.js": PROGRAM,
	"npm.cjs": NPM,
	"wait.js":
		'process.on("SIGTERM", () => process.exit(console.log("stopped"))); setTimeout(() => {}, 100_000); console.log("ready");',
	"skein.config.json": '{ "processes": { "allow": ["true"] } }',
	"data/a.txt": "",
});
afterAll(() => project[Symbol.dispose]());
const options = { cwd: project.folder, env: { SKEIN_TEST_PLATFORM: "darwin", npm_execpath: "npm.cjs" } };

it("a program starts without a warning, and what needs Linux is refused where it is used", async () => {
	const { code, stdout, stderr } = await runCommand(process.execPath, [CLI, "run", "app.js", "--nodes", "1"], options);
	expect([code, stderr]).toEqual([0, ""]);
	expect(stdout.split("\n", 5)).toEqual([
		"7",
		"a frame",
		'completed {"cpu":"none","memory":"watch","processes":"group"}',
		expect.stringContaining("a sandbox needs Linux, and the node runs on macOS"),
		expect.stringContaining("mounts need Linux, and this is macOS"),
	]);
});

it("the program is stopped when npm is killed", async () => {
	const { stdout } = await runCommand(process.execPath, ["npm.cjs", CLI, "run", "wait.js"], {
		...options,
		onOutput: (_, npm) => npm.kill("SIGKILL"),
	});
	expect(stdout).toBe("ready\nstopped\n");
});

it.each([
	["build --executable app.js --out tool", "supports only Linux; build in a Linux container"],
	["volumes docker", "volumes are mounts, which need Linux, and this is macOS"],
])("`skein %s` is refused with the reason", async (args, reason) => {
	const { code, stderr } = await runCommand(process.execPath, [CLI, ...args.split(" ")], options);
	expect({ code, stderr }).toEqual({ code: 2, stderr: expect.stringContaining(reason) });
});

it("the command names a Node.js that is too old", async () => {
	const old = 'data:text/javascript,Object.defineProperty(process.versions, "node", { value: "22.1.0" })';
	const { stderr } = await runCommand(process.execPath, ["--import", old, CLI, "--version"]);
	expect(stderr).toBe(`skein: Node.js 26 or newer is required, but ${process.execPath} is 22.1.0\n`);
});

it("a runtime without Float16Array runs programs that use none", async () => {
	const without = "data:text/javascript,delete globalThis.Float16Array";
	const code = 'await import("skein"); await import("skein/gateway"); console.log("loaded")';
	expect(await project.node("--import", without, "--input-type=module", "-e", code)).toMatchObject({
		stdout: "loaded\n",
	});
});
