/** Tests that a function has the arguments, the environment, the Node.js flags and the terminal of its program. */
import { describe, expect, it, vi } from "vitest";
import { runCommand } from "../../support/run-command.js";
import { CLI } from "../../support/start-node.js";
import { userProject } from "../../support/user-project.js";

vi.setConfig({ testTimeout: 60_000 });

const FILES = {
	".env": "FROM_FILE=loaded\nTZ=Asia/Tokyo\n",
	"flag.env": "FROM_FLAG=loaded\n",
	"preload.cjs": "globalThis.isPreloaded = true;",
	// The file is called as piscina's own, which a thread is started with.
	"worker.js": `import { realpathSync } from "node:fs";
import { basename } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import { currentTask, distributed, spawnFn } from "skein";
import { scriptIsMain } from "./script.cjs";

process.loadEnvFile();
process.env.COMPUTED = await Promise.resolve("later");
delete process.env.SKEIN_POOL_THREADS;

const { values, positionals } = parseArgs({ options: { "dry-run": { type: "boolean" } }, allowPositionals: true });
const isMain = [
	import.meta.url.split("?")[0] === pathToFileURL(process.argv[1]).href,
	realpathSync(process.argv[1]) === fileURLToPath(import.meta.url),
	basename(process.argv[1]) === "worker.js",
];
const recurse = (depth) => (depth === 0 ? 0 : 1 + recurse(depth - 1));
const look = () => ({
	args: [values["dry-run"], ...positionals],
	env: ["FROM_FILE", "FROM_FLAG", "COMPUTED"].map((name) => process.env[name]),
	hour: new Date(0).getHours(),
	flags: [typeof gc, globalThis.isPreloaded, recurse(55_000)],
});
export const lookThere = distributed(() => ({ ...look(), node: currentTask().node, isMain }));

console.log(JSON.stringify([look(), await spawnFn(lookThere), await spawnFn(scriptIsMain)]));
`,
	"script.cjs": `const { distributed } = require("skein");
const isMain = [!module.parent, require.main === module];
exports.scriptIsMain = distributed(() => isMain);
`,
};

const FLAGS = ["--expose-gc", "--stack-size=7000", "--env-file", "flag.env", "-r", "./preload.cjs"];
const ARGS = ["--dry-run", "two words"];
const SEEN = {
	args: [true, "two words"],
	env: ["loaded", "loaded", "later"],
	hour: 9,
	flags: ["function", true, 55_000],
};

describe("a function has the arguments, the environment and the flags of its program, and is not its main module", () => {
	it.each([
		["on a thread", [...FLAGS, "worker.js", ...ARGS], expect.any(String)],
		[
			"on a node of `skein run`",
			[FLAGS[0]!, CLI, "run", "worker.js", "--nodes", "1", ...FLAGS.slice(1), "--", ...ARGS],
			"node-1",
		],
	])("%s", async (_, command, node) => {
		using project = userProject(FILES);
		const { stdout, stderr } = await project.node(...command);
		expect(stderr).toBe("");
		expect(JSON.parse(stdout)).toEqual([SEEN, { ...SEEN, node, isMain: [false, false, false] }, [false, false]]);
	});
});

it("threads start under `--input-type`, which Node.js refuses for them, and have the arguments after `--eval`", async () => {
	using project = userProject({
		"jobs.js": `import { distributed } from "skein";
export const look = distributed(() => [typeof gc, ...process.argv.slice(1)]);`,
	});
	const code = `import { spawnFn } from "skein"; import { look } from "./jobs.js"; console.log(...await spawnFn(look));`;
	const flags = ["--expose-gc", "--import", "skein/register", "--input-type", "module"];
	const { stdout, stderr } = await project.node(...flags, "--eval", code, "one", "two");
	expect({ stdout, stderr }).toEqual({ stdout: "function one two\n", stderr: "" });
});

it("`skein run` names a flag that neither it nor Node.js knows, and a flag without its value", async () => {
	using project = userProject({ "app.js": "" });
	expect((await project.skein("run", "app.js", "--node", "2")).stderr).toMatch(/did you mean "--nodes"/);
	expect((await project.skein("run", "app.js", "--import")).stderr).toMatch(/--import needs a value/);
});

it("a task prints in colour on a terminal, but not into the logs that its caller reads", async () => {
	using project = userProject({
		"app.js": `import { distributed, place, spawnFn } from "skein";
export const print = distributed(() => {
	if (process.stdout.isTTY) process.stdout.clearLine(0);
	console.log(7);
});
await spawnFn(print);
for await (const entry of place().withLogs().spawnFn(print).logs) console.log(JSON.stringify(entry.text));
`,
	});
	const env = { TERM: "xterm-256color", CI: undefined, NO_COLOR: undefined, FORCE_COLOR: undefined };
	const command = ["--quiet", "--return", "--command", `'${process.execPath}' app.js`, "/dev/null"];
	const { stdout } = await runCommand("script", command, { cwd: project.folder, env });
	expect(stdout).toBe('\x1b[2K\x1b[33m7\x1b[39m\r\n"7\\n"\r\n');
});
