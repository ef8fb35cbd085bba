/** Tests that a function has the arguments, the environment, the Node.js flags and the terminal of its program. */
import { fork } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { describe, expect, it, vi } from "vitest";
import { addLibrary } from "../../support/add-library.js";
import { runCommand } from "../../support/run-command.js";
import { CLI } from "../../support/start-node.js";
import { type UserProject, userProject } from "../../support/user-project.js";

vi.setConfig({ testTimeout: 60_000 });

const FILES = {
	".env": "FROM_FILE=loaded\nTZ=Asia/Tokyo\n",
	"flag.env": "FROM_FLAG=loaded\nDELETED=loaded\n",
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
delete process.env.DELETED;

const { values, positionals } = parseArgs({ options: { "dry-run": { type: "boolean" } }, allowPositionals: true });
const isMain = [
	import.meta.url.split("?")[0] === pathToFileURL(process.argv[1]).href,
	realpathSync(process.argv[1]) === fileURLToPath(import.meta.url),
	basename(process.argv[1]) === "worker.js",
	import.meta.main,
];
const recurse = (depth) => (depth === 0 ? 0 : 1 + recurse(depth - 1));
const look = () => ({
	args: [values["dry-run"], ...positionals],
	env: ["FROM_FILE", "FROM_FLAG", "COMPUTED", "DELETED"].map((name) => process.env[name]),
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
	env: ["loaded", "loaded", "later", null],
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
		expect(JSON.parse(stdout)).toEqual([SEEN, { ...SEEN, node, isMain: Array(4).fill(false) }, [false, false]]);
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

it("tasks that hold much memory run without a warning if the permission model refuses the inspector", async () => {
	using project = userProject({
		"app.js": `import { setTimeout } from "node:timers/promises"; import { distributed, spawnFn } from "skein";
export const hold = distributed(async () => (await setTimeout(200, new Uint8Array(2 ** 24).fill(1)))[0]);
console.log((await Promise.all(Array.from({ length: 20 }, () => spawnFn(hold)))).length);`,
	});
	const allowed = ["fs-read=*", "fs-write=*", "worker", "addons"].map((what) => `--allow-${what}`);
	const result = await project.node("--permission", ...allowed, "--disable-warning=SecurityWarning", "app.js");
	expect(result).toMatchObject({ stdout: "20\n", stderr: "" });
});

it.each([
	["data", /^1\n$/],
	["other", /^SkeinWarning: the store in \S+data is outside .*--allow-fs-write.*\n1\n$/],
])("under the permission model, a store warns unless it may be written: %s is allowed", async (directory, output) => {
	using project = userProject({
		"app.js": `import { distributed } from "skein"; import { durable } from "skein/durable";
process.on("warning", (warning) => warning.name === "SkeinWarning" && console.log(String(warning)));
export const one = distributed({ idempotent: true }, () => 1);
console.log(await (await durable().spawnFn(one)).result());`,
		"skein.config.json": '{ "durable": { "store": "file:./data" } }',
	});
	const allowed = ["fs-read=*", `fs-write=./${directory}/*`, "worker", "addons"].map((what) => `--allow-${what}`);
	const { stdout, stderr } = await project.node("--permission", ...allowed, "--no-warnings", "app.js");
	expect({ stdout, stderr }).toEqual({ stdout: expect.stringMatching(output), stderr: "" });
});

it("`skein run` names a flag that neither it nor Node.js knows, and a flag without its value", async () => {
	using project = userProject({ "app.js": "" });
	expect((await project.skein("run", "app.js", "--node", "2")).stderr).toMatch(/did you mean "--nodes"/);
	expect((await project.skein("run", "app.js", "--import")).stderr).toMatch(/--import needs a value/);
});

it.each([
	["on a thread", "app.js"],
	["on a node of `skein run`", `'${CLI}' run app.js --nodes 1`],
])("a task %s prints in colour on a terminal, but not into the logs that its caller reads", async (_, args) => {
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
	const command = ["--quiet", "--return", "--command", `'${process.execPath}' ${args}`, "/dev/null"];
	const { stdout } = await runCommand("script", command, { cwd: project.folder, env });
	expect(stdout).toBe('\x1b[2K\x1b[33m7\x1b[39m\r\n"7\\n"\r\n');
});

it("a node has the umask of its program, and warns that it stays in its directory", async () => {
	using project = userProject({
		"app.js": `import { distributed, spawnFn } from "skein";
process.umask(0o077);
process.chdir("node_modules");
export const look = distributed(() => process.umask().toString(8));
console.log(await spawnFn(look));
`,
	});
	const { stdout, stderr } = await project.skein("run", "app.js", "--nodes", "1");
	expect(stdout).toBe("77\n");
	expect(stderr).toMatch(/changed its working directory/);
});

describe("a task that reads the input and sets the exit code", () => {
	const LINT = `import { once } from "node:events";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { isMainThread } from "node:worker_threads";
import { distributed, spawnFn } from "skein";
export const lint = distributed(async () => {
	process.exitCode = 3;
	return (await text(process.stdin)).length;
});
// What the top level sets in a thread does not concern the program.
export const atTop = isMainThread || (process.exitCode = 9);
export const ask = distributed(async () => {
	const lines = createInterface({ input: process.stdin });
	const [line] = await once(lines, "line");
	await new Promise(setImmediate);
	lines.close();
	return atTop && line;
});
if (process.env.READ) process.exitCode = 0;
console.log(await spawnFn(process.env.ASK ? ask : lint));
if (process.env.READ) process.exit(process.exitCode ?? 0);
if (process.env.OWN) process.exitCode = 0;
if (process.env.EXIT) process.exit();
`;
	/** The shell gives the program a pipe as its input. */
	async function run(script: string, env: Record<string, string> = {}) {
		using project = userProject({ "app.js": LINT });
		const all = { SKEIN_POOL_THREADS: "1", NODE: process.execPath, CLI, ...env };
		return await runCommand("bash", ["-c", script], { cwd: project.folder, env: all });
	}

	it.each([
		["on a thread", '"$NODE" app.js'],
		["on a node of `skein run`", '"$NODE" "$CLI" run app.js --nodes 1'],
	])("does so for its program %s", async (_, command) => {
		expect(await run(`head -c 300000 /dev/zero | ${command}`)).toMatchObject({
			code: 3,
			stdout: "300000\n",
			stderr: "",
		});
	});

	it.each([
		["on a thread", '"$NODE" app.js'],
		["on a node of `skein run`", '"$NODE" "$CLI" run app.js --nodes 1'],
	])("overrules an earlier code of the program, which can read it and set a later one, %s", async (_, command) => {
		expect(await run(`echo hi | ${command}`, { READ: "1" })).toMatchObject({ code: 3, stdout: "3\n" });
		expect(await run(`echo hi | ${command}`, { OWN: "1" })).toMatchObject({ code: 0, stdout: "3\n" });
	});

	it.each([
		["on a thread", ["app.js"]],
		["on a node of `skein run`", [CLI, "run", "app.js", "--nodes", "1"]],
	])("can set the same code again after the program has reset it, %s", async (_, command) => {
		using project = userProject({
			"app.js": `import { distributed, spawnFn } from "skein";
export const check = distributed((isBad) => isBad ? (process.exitCode = 3) : (process.exitCode ?? 0));
for (const isBad of [true, true, false, true]) {
	console.log(await spawnFn(check, isBad), process.exitCode);
	process.exitCode = 0;
}`,
		});
		expect(await project.node(...command)).toMatchObject({ stdout: "3 3\n3 3\n0 0\n3 3\n", stderr: "" });
	});

	it("lets the program end when it stops reading an input that stays open", async () => {
		const script = 'mkfifo in; exec 3<>in; echo yes >&3; "$NODE" app.js <in';
		expect(await run(script, { ASK: "1" })).toMatchObject({ code: 0, stdout: "yes\n", stderr: "" });
	});

	it("sees whether the input is a terminal, and has its descriptor", async () => {
		using project = userProject({
			"app.js": `import { execFileSync } from "node:child_process";
import { distributed, spawnFn } from "skein";
export const look = distributed(() => ({ isTTY: process.stdin.isTTY, fd: process.stdin.fd }));
export const hide = distributed(async () => {
	process.stdin.setRawMode(true);
	const modes = () => execFileSync("stty", ["-a"], { stdio: [process.stdin, "pipe", "pipe"], encoding: "utf8" });
	while (!modes().includes("-icanon")) await new Promise(setImmediate);
	return process.stdin.isRaw;
});
const seen = await spawnFn(look);
console.log(JSON.stringify({ ...seen, isRaw: seen.isTTY && (await spawnFn(hide)) }));
`,
		});
		const options = { cwd: project.folder, env: { SKEIN_POOL_THREADS: "1", NODE: process.execPath } };
		const command = 'echo hi | "$NODE" app.js; "$NODE" app.js';
		const { stdout } = await runCommand("script", ["--quiet", "--return", "--command", command, "/dev/null"], options);
		expect(stdout.match(/\{.*\}/g)).toEqual(['{"fd":0}', '{"isTTY":true,"fd":0,"isRaw":true}']);
	});

	it("gets warnings instead in a program that others can call", async () => {
		const script = 'echo hi | SKEIN_TRANSPORT="unix://$PWD/app.sock" "$NODE" app.js';
		const stderr = expect.stringMatching(/process\.stdin is empty.*process\.exitCode was set to 3/s);
		expect(await run(script, { EXIT: "1" })).toMatchObject({ code: 0, stdout: "0\n", stderr });
	});
});

it("a thread's output has a descriptor, and continues after a pipeline has ended or destroyed it", async () => {
	using project = userProject({
		"app.js": `import { execFileSync } from "node:child_process";
import { pipeline } from "node:stream/promises";
import { distributed, spawnFn } from "skein";
export const print = distributed(async (word) => {
	await pipeline([word, "\\n"], process.stdout);
	await pipeline(async function* () { throw new Error("broken"); }, process.stdout).catch(() => {});
	console.log("after", word);
	execFileSync("echo", ["child"], { stdio: ["ignore", process.stdout, process.stderr] });
});
for (const word of ["one", "two"]) await spawnFn(print, word);
`,
	});
	const env = { SKEIN_POOL_THREADS: "1" };
	const { stdout } = await runCommand(process.execPath, ["app.js"], { cwd: project.folder, env });
	expect(stdout).toBe("one\nafter one\nchild\ntwo\nafter two\nchild\n");
});

const VERSIONS = [
	["commander 14 and yargs 17", ["commander14", "yargs17"]],
	["commander 15 and yargs 18", ["commander", "yargs"]],
] as const;

function withLibraries(parsers: readonly string[], files: Readonly<Record<string, string>>): UserProject {
	const project = userProject(files);
	for (const name of [...parsers, "dotenv"]) addLibrary(project, name);
	return project;
}

const PARSERS = {
	".env": "DATABASE=orders\n",
	"flags.js": `import { program } from "commander";
program.option("--dry-run");
program.parse();
export const flags = program.opts();
`,
	"app.js": `import { parseArgs } from "node:util";
import { Command } from "commander";
import dotenv from "dotenv";
import { distributed, spawnFn } from "skein";
import yargs from "yargs";
import { flags } from "./flags.js";
dotenv.config({ quiet: true });
const { values } = parseArgs({ options: { "dry-run": { type: "boolean" } } });
const argv = yargs(process.argv.slice(2)).boolean("dry-run").parse();
const command = new Command();
command.option("--dry-run");
const options = command.parse().opts();
export const reading = distributed(() => values["dry-run"]);
export const readingYargs = distributed(() => argv.dryRun);
export const readingCommander = distributed(() => options.dryRun);
export const readingModule = distributed(() => flags.dryRun);
export const readingEnv = distributed(() => process.env.DATABASE);
export const given = distributed((...all) => all.map((one) => one.dryRun ?? one["dry-run"]));
const read = [reading, readingYargs, readingCommander, readingModule, readingEnv];
console.log(...(await Promise.all(read.map((fn) => spawnFn(fn)))), ...(await spawnFn(given, values, argv, options)));
`,
};

describe.each(VERSIONS)("functions that read the results of parseArgs, dotenv, %s", (_, parsers) => {
	it("get them on a node of `skein run`, without a warning", async () => {
		using project = withLibraries(parsers, PARSERS);
		const { stdout, stderr } = await project.skein("run", "app.js", "--nodes", "1", "--", "--dry-run");
		expect({ stdout, stderr }).toEqual({ stdout: "true true true true orders true true true\n", stderr: "" });
	});

	it("are named with their lines if another node runs them, where values that are passed as arguments arrive", async () => {
		using project = withLibraries(parsers, PARSERS);
		const address = `unix://${join(project.folder, "far.sock")}`;
		const flags = ["node", "--name", "far", "--entry", "app.js", "--transport", address, "--threads", "1"];
		const node = fork(CLI, flags, { cwd: project.folder, execArgv: [], stdio: ["ignore", "ignore", "pipe", "ipc"] });
		const printedByNode = text(node.stderr!);
		const linesIn = (output: string): string[] =>
			[...output.matchAll(/SKEIN_NODE_SURROUNDINGS.*?(\w+\.js:\d+):\d+ reads/g)].map(([, line]) => line!);
		try {
			await once(node, "message");
			const env = { SKEIN_POOL_THREADS: "0", SKEIN_DISCOVERY_STATIC: address };
			const program = await runCommand(process.execPath, ["app.js", "--dry-run"], { cwd: project.folder, env });
			expect(program.stdout).toBe("undefined undefined undefined undefined undefined true true true\n");
			expect(linesIn(program.stderr)).toEqual(["app.js:8", "app.js:9", "app.js:12", "flags.js:3"]);
		} finally {
			node.kill();
		}
		expect(linesIn(await printedByNode)).toEqual(["app.js:8", "flags.js:3", "app.js:17"]);
		expect(await printedByNode).toContain("lacks DATABASE");
	});
});

it("a node names the statements of its entry that its functions will not see", async () => {
	using project = userProject({
		"rates.js": `import { distributed } from "skein";
const rates = new Map();
rates.set("EUR", 2);
export const rateOf = distributed((currency) => rates.get(currency));
`,
	});
	const flags = ["node", "--entry", "rates.js", "--threads", "1"];
	const node = fork(CLI, flags, { cwd: project.folder, execArgv: [], stdio: ["ignore", "ignore", "pipe", "ipc"] });
	const printed = text(node.stderr!);
	try {
		await once(node, "message");
	} finally {
		node.kill();
	}
	expect(await printed).toMatch(/rates\.js:3:1: warning SKEIN_MACRO_LEFT_OUT: .*"rates"/);
});

describe.each(VERSIONS)("with %s", (_, parsers) => {
	it("threads repeat neither the handler of a command nor an action that an argument asks for", async () => {
		using project = withLibraries(parsers, {
			"migrate.js": 'if (process.argv.includes("charge")) console.log("migrated");\nexport const version = 2;',
			"app.js": `import { distributed, spawnFn } from "skein";
import yargs from "yargs";
import { version } from "./migrate.js";
const argv = yargs(process.argv.slice(2))
	.command("charge", "", () => {}, () => console.log("charged"))
	.command({ command: "refund", handler: () => console.log("refunded") })
	.parseSync();
export const price = distributed(() => version * argv.rate);
console.log(await spawnFn(price));
`,
		});
		const charged = await project.node("app.js", "charge", "--rate", "3");
		expect(charged).toMatchObject({ stdout: "migrated\ncharged\n6\n", stderr: "" });
		expect(await project.node("app.js", "refund", "--rate", "4")).toMatchObject({
			stdout: "refunded\n8\n",
			stderr: "",
		});
	});

	it("threads run no command of a module with functions, and a function that reads its options is warned of", async () => {
		using project = withLibraries(parsers, {
			"app.js": 'import "./commands.js";',
			"commands.js": `import { program } from "commander";
import { distributed, spawnFn } from "skein";
export const tidy = distributed((given) => [given.dryRun, program.opts().dryRun]);
program.option("--dry-run").action(async (options) => console.log(...(await spawnFn(tidy, options))));
await program.parseAsync();
`,
		});
		const { stdout, stderr } = await project.node("app.js", "--dry-run");
		expect(stdout).toBe("true true\n");
		expect(stderr).toMatch(/commands\.js:5:1: warning SKEIN_MACRO_LEFT_OUT: .*; pass the options to the function/);
	});
});

it.each([
	["a thread", []],
	["a node of `skein run`", [CLI, "run", "--nodes", "1"]],
])("`--no-warnings` holds on %s", async (_, command) => {
	using project = userProject({
		"app.js": `import { distributed, spawnFn } from "skein";
export const warn = distributed(() => process.emitWarning("of a task"));
await spawnFn(warn);
`,
	});
	expect((await project.node(...command, "app.js")).stderr).toContain("of a task");
	expect(await project.node("--no-warnings", ...command, "app.js")).toMatchObject({ code: 0, stderr: "" });
});
