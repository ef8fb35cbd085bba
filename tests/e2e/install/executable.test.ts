// Tests one file that `skein build --executable` has written. tests/release has a cluster of such files.
import {
	chmodSync,
	closeSync,
	cpSync,
	existsSync,
	mkdirSync,
	mkdtempSync,
	openSync,
	readdirSync,
	readFileSync,
	rmSync,
	utimesSync,
	writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { buildExecutable } from "../../support/build-executable.js";
import { runCommand } from "../../support/run-command.js";
import { CLI } from "../../support/start-node.js";
import { userProject } from "../../support/user-project.js";

const FILES = {
	"skein.config.ts":
		'export default { pool: { threads: 1 }, node: { name: "packed" }, processes: { allow: ["node"] }, actors: { store: "file:./states" } };',
	"src/word.txt": "hello",
	"src/child.cjs": 'console.log("child", process.argv[2], require.main === module);',
	"src/app.ts": `import { execFileSync, fork } from "node:child_process";
import { readFileSync, realpathSync } from "node:fs";
import { actor, actorOf, actorState, currentTask, distributed, spawnFn } from "skein";
import { durable, step } from "skein/durable";
import { spawnProcess } from "skein/process";

const word = new URL("./word.txt", import.meta.url);
const read = distributed(() => readFileSync(word, "utf8") + " from " + currentTask().node);
const flow = distributed({ idempotent: true }, async (n: number) => step("add", () => n + 1));
const asNode = distributed(() => String(execFileSync(process.execPath, ["other.cjs"], { env: { SKEIN_UNPACK_DIR: "." } })));
const withAddon = distributed(async () => {
	const { getCurrentProcessPriority } = await import("@napi-rs/nice");
	const addon = readFileSync("/proc/self/maps", "utf8").match(/\\/.*nice.*\\.node$/m)?.[0];
	return JSON.stringify({ priority: getCurrentProcessPriority(), addon });
});
@actor()
class Visits {
	count = actorState(0);
	async add() {
		await this.count.update((count) => count + 1);
		return this.count.value;
	}
}
if (process.argv[2] === "where") console.log(word.pathname);
else if (process.argv[2] === "addon") console.log(await spawnFn(withAddon));
else if (process.argv[2] === "fork") fork(new URL("./child.cjs", import.meta.url), ["a"]);
else if (process.argv[2] === "other.cjs") console.log("program");
else if (process.argv[2] === "children") {
	execFileSync(realpathSync(process.execPath), ["other.cjs"], { stdio: "inherit" });
	process.stdout.write(await spawnFn(asNode));
	for await (const chunk of spawnProcess("node", ["other.cjs"], { env: { SKEIN_UNPACK_DIR: "." } }).stdout) process.stdout.write(chunk);
} else console.log(await spawnFn(read), await actorOf(Visits, "a").add(), await (await durable().spawnFn(flow, 1)).result());
`,
};

const cwd = mkdtempSync(join(tmpdir(), "skein-executable-"));
const tool = (args: string[], SKEIN_UNPACK_DIR = cwd) =>
	runCommand(join(cwd, "tool"), args, { cwd, env: { PATH: "", SKEIN_UNPACK_DIR } });

/** The path of an unpacked file. */
let word: string;
beforeAll(async () => {
	expect(await buildExecutable(FILES, join(cwd, "tool"), ["@napi-rs/nice"])).toContain("data files: src/word.txt\n");
	word = (await tool(["where"])).stdout.trim();
}, 600_000);
afterAll(() => rmSync(cwd, { recursive: true }));

it("an executable runs a function, an actor and a workflow, and stores data in its working directory", async () => {
	expect(await tool([])).toMatchObject({ code: 0, stdout: "hello from packed 1 2\n", stderr: "" });
	expect(existsSync(join(cwd, "states"))).toBe(true);
});

it("an executable runs them as a node, too", async () => {
	const options = { cwd: mkdtempSync(join(cwd, "nodes-")), env: { PATH: "", SKEIN_UNPACK_DIR: cwd } };
	const { code, stdout, stderr } = await runCommand(join(cwd, "tool"), ["skein", "run", "--nodes", "1"], options);
	expect([code, stdout, stderr]).toEqual([0, "hello from node-1 1 2\n", ""]);
});

// piscina depends on this addon, which finds its binary in an optional package for the platform.
it("a worker thread of an executable calls the native addon of a library, from the unpacked files", async () => {
	const { code, stdout, stderr } = await tool(["addon"]);
	expect([code, stderr]).toEqual([0, ""]);
	expect(JSON.parse(stdout)).toEqual({ priority: expect.any(Number), addon: expect.stringContaining(cwd) });
});

it("an executable restores a changed file when it starts, and saves what was in it (X1)", async () => {
	chmodSync(word, 0o600);
	writeFileSync(word, "oth");
	writeFileSync(`${word}-wal`, "log");
	const running = openSync(word, "a");
	const { code, stderr } = await tool(["skein", "--version"]);
	const saved = /saved as (.*?);/.exec(stderr)![1]!;
	writeFileSync(running, "er");
	closeSync(running);
	expect([`${word}-wal`, `${saved}-wal`].map(existsSync)).toEqual([false, true]);
	expect([code, readFileSync(word, "utf8"), readFileSync(saved, "utf8")]).toEqual([0, "hello", "other"]);
});

it("an executable refuses a directory that others can write to (X2)", async () => {
	const open = join(cwd, `open/skein-executables-${process.geteuid!()}`);
	mkdirSync(open, { recursive: true });
	chmodSync(open, 0o777);
	expect(await tool([], join(cwd, "open"))).toMatchObject({ code: 2, stderr: expect.stringContaining("other users") });
});

it("fork() in an executable runs the script, and not the program again (X3)", async () => {
	expect(await tool(["fork"])).toMatchObject({ code: 0, stdout: "child a true\n" });
});

it("a descendant gets the program by the executable's path, and Node.js by process.execPath (X3)", async () => {
	writeFileSync(join(cwd, "other.cjs"), 'console.log("script");');
	expect(await tool(["children"])).toMatchObject({ code: 0, stdout: "program\nscript\nscript\n" });
});

it("an executable removes the files of builds that are no longer used (X4)", async () => {
	const builds = [..."abcde"].map((digit) => join(cwd, `skein-executables-${process.geteuid!()}`, digit.repeat(24)));
	const [unused, running, withNew, withChanged] = builds as [string, string, string, string, recent: string];
	for (const build of builds) mkdirSync(build, { mode: 0o700 });
	// What a real run has left must not count as the program's data.
	const own = word.split("/app/")[0]!;
	cpSync(own, unused, { recursive: true, verbatimSymlinks: true, filter: (path) => path !== join(own, "changed") });
	// Root writes to read-only files, too.
	for (const [build, name] of [
		[withNew, "shop.db"],
		[withChanged, "package.json"],
	] as const) {
		writeFileSync(join(build, name), "live", { mode: 0o400 });
		cpSync(join(own, "checksums.json"), join(build, "checksums.json"));
	}
	for (const build of builds.slice(0, -1)) utimesSync(build, 0, 0);
	const held = openSync(running, "r");
	expect(await tool(["skein", "--version"]).finally(() => closeSync(held))).toMatchObject({
		code: 0,
		stderr: expect.stringMatching(/^.*has stored .*shop.db.*\n.*has stored .*package.json.*\n$/),
	});
	expect(builds.map(existsSync)).toEqual([false, true, true, true, true]);
});

it("a cancelled build leaves no files", async () => {
	const cancel = `require("node:diagnostics_channel").subscribe("child_process", ({ process: child }) =>
	child.on("spawn", () => child.spawnargs.includes("--build-sea") && process.kill(process.pid)));`;
	using project = userProject({ "app.ts": "", "cancel.cjs": cancel });
	const build = [CLI, "build", "--executable", "app.ts", "--out", "out/tool"];
	expect(await project.node("--require", "./cancel.cjs", ...build)).toMatchObject({ code: 143 });
	expect(readdirSync(join(project.folder, "out"))).toEqual([]);
});

it("an executable refuses a store among its unpacked files", async () => {
	const store = `file:${join(word, "../runs")}`;
	const refused = await runCommand(join(cwd, "tool"), [], {
		cwd,
		env: { SKEIN_UNPACK_DIR: cwd, SKEIN_DURABLE_STORE: store },
	});
	expect(refused).toMatchObject({ code: 1, stderr: expect.stringContaining("durable.store must be outside") });
});
