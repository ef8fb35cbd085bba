// Tests worker threads under each Bun that the manual names. Bun's makers publish it on npm.
import { randomUUID } from "node:crypto";
import { readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeAll, describe, expect, it } from "vitest";
import { run } from "../support/install-skein.js";
import { runCommand } from "../support/run-command.js";
import { userProject } from "../support/user-project.js";

const FILES = {
	"jobs.ts": `import { distributed } from "skein";
export const twice = distributed(async (n: number) => new Promise((resolve) => setImmediate(resolve, 2 * n)));`,
	"app.ts": `import { isMainThread } from "node:worker_threads";
import { actor, createRuntime, distributed, spawnActor, spawnFn, spawnMap } from "skein";
import { twice } from "./jobs.js";

const where = distributed((): string => (isMainThread ? "main" : "thread"));
const exit = distributed(() => process.exit(1));
class Counter {
	count = 0;
	add(): number {
		return ++this.count;
	}
}
actor(Counter, { id: "my-app/Counter", module: import.meta.url });
console.log("once");
const runtime = await createRuntime();
let sum = 0;
for await (const n of spawnMap(twice, Array(100).fill(1))) sum += n;
console.log([await spawnFn(where), await spawnActor(Counter).add(), sum, await spawnFn(exit).catch(() => "fails")].join());
await runtime.shutdown();
`,
};

describe.for(["1.3.11", "1.3.14", "1.5.0"])("Bun %s", (version) => {
	const tools = join(tmpdir(), `skein-bun-${randomUUID()}`);
	const release = `@oven/bun-linux-${process.arch === "arm64" ? "aarch64" : process.arch}`;
	beforeAll(async () => {
		await run(tmpdir(), "npm", "install", "--prefix", tools, "--prefer-offline", "--no-audit", `${release}@${version}`);
		return () => rmSync(tools, { recursive: true });
	}, 180_000);

	const PATH = `${join(tools, "node_modules", release, "bin")}:${process.env.PATH}`;
	const env = { PATH, DO_NOT_TRACK: "1", SKEIN_POOL_THREADS: "1" };
	const runApp = (cwd: string, more: Record<string, string> = {}) =>
		runCommand("bun", ["--no-install", "--preload", "skein/register", "app.ts"], { cwd, env: { ...env, ...more } });

	it("runs functions, actors and maps in threads", async () => {
		using project = userProject(FILES);
		const result = await runApp(project.folder);
		expect(result).toMatchObject({ code: 0, stdout: "once\nthread,1,200,fails\n", stderr: "" });
	});

	it("a thread does not empty a file again, and finishes the writes that a task has not awaited", async () => {
		using project = userProject({
			"jobs.ts": `import fs, { writeFileSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { distributed } from "skein";
writeFileSync("out.csv", "header;");
export const save = distributed(() => {
	fs.createWriteStream("streamed").end(Buffer.alloc(3e7));
	void writeFile("whole", Buffer.alloc(3e7));
});`,
			"app.ts": `import { appendFileSync } from "node:fs";
import { spawnFn } from "skein";
import { save } from "./jobs.js";
appendFileSync("out.csv", "row");
await spawnFn(save);`,
		});
		expect(await runApp(project.folder)).toMatchObject({ code: 0, stderr: "" });
		expect(readFileSync(join(project.folder, "out.csv"), "utf8")).toBe("header;row");
		expect(["streamed", "whole"].map((name) => statSync(join(project.folder, name)).size)).toEqual([3e7, 3e7]);
	});

	it("the console loses nothing that does not fit into a pipe", async () => {
		using project = userProject({
			"app.ts": `import { distributed, spawnFn } from "skein";
const say = distributed(() => console.log("x".repeat(4_999_999)));
await spawnFn(say);
say();`,
		});
		expect((await runApp(project.folder)).stdout.length).toBe(10_000_000);
	});

	it.for(['transport: "tcp://127.0.0.1:0"', 'discovery: { static: ["tcp://127.0.0.1:" + server.address().port] }'])(
		"a secret is refused with the reason (%s)",
		async (setting) => {
			using project = userProject({
				"app.ts": `import { createServer } from "node:net";
import { createRuntime } from "skein";
const server = createServer().unref();
await new Promise((listening) => server.listen(0, "127.0.0.1", listening));
const runtime = await createRuntime({ secret: "a secret of two machines", ${setting} });
console.error(runtime.missing()[0].error.message);`,
			});
			expect((await runApp(project.folder)).stderr).toContain("which Bun lacks");
		},
	);

	it("a workflow is refused with the reason, and its run is left to Node.js", { timeout: 60_000 }, async () => {
		using project = userProject({
			"app.ts": `import { distributed, Runtime } from "skein";
import { durable, step } from "skein/durable";
const flow = distributed({ idempotent: true }, () => step("one", () => 1));
const warned = new Promise((resolve) => process.on("warning", ({ message }) => message.startsWith("workflows") && resolve(message)));
const run = await durable({ key: "only" }).spawnFn(flow);
console.log(await Promise.race([run.result().catch(String), ...("Bun" in globalThis ? [warned] : [])]));
await Runtime.current().shutdown({ grace: "10s" });`,
		});
		const { stdout, stderr } = await runApp(project.folder);
		// Without SQLite, the run is refused before it is stored.
		if (version.startsWith("1.3.")) expect(stderr).toContain("this version of Bun has no node:sqlite; use Node.js");
		else expect(stdout).toMatch(/wait, because .* workflows need promise hooks, which Bun lacks/);
		expect((await project.node("--import", "skein/register", "app.ts")).stdout).toBe("1\n");
	});

	it("a thread does not repeat Bun.write", async () => {
		using project = userProject({
			"jobs.ts": `import { write } from "bun";
import { distributed } from "skein";
await Bun.write("a", "header;");
await write(Bun.file("b"), "header;");
await Bun.file("c").write("header;");
export const save = distributed(() => Bun.write("d", "header;row"));`,
			"app.ts": `import { appendFileSync } from "node:fs";
import { spawnFn } from "skein";
import { save } from "./jobs.js";
for (const name of "abc") appendFileSync(name, "row");
await spawnFn(save);`,
		});
		expect(await runApp(project.folder)).toMatchObject({ code: 0, stderr: "" });
		for (const name of "abcd") expect(readFileSync(join(project.folder, name), "utf8"), name).toBe("header;row");
	});

	it("a thread appends through a FileSink, and warns of a repeated removal or shell command", async () => {
		using project = userProject({
			"jobs.ts": `import { $ } from "bun";
import { distributed } from "skein";
const sink = Bun.file("a").writer();
sink.write("header;");
await sink.flush();
if (await Bun.file("b").exists()) await Bun.file("b").delete();
$.nothrow();
await $\`echo header > c\`;
await $\`echo harmless 2>&1\`.text();
export const save = distributed(async () => void [sink.write("task"), await sink.end(), await $\`echo > d\`]);`,
			"app.ts": `import { appendFileSync } from "node:fs";
import { spawnFn } from "skein";
import { save } from "./jobs.js";
for (const name of "ab") appendFileSync(name, "row;");
await spawnFn(save);`,
		});
		const { code, stderr } = await runApp(project.folder);
		expect([code, project.lines("a")], stderr).toEqual([0, ["header;row;task"]]);
		expect(stderr.match(/(?<=jobs\.ts:\d+:\d+ )\w+/g), stderr).toEqual(["removes", "repeats", "opens"]);
	});

	it("a call leaves a pipe blocking", async () => {
		using project = userProject({
			"app.ts": `import { constants, readFileSync } from "node:fs";
import { distributed, spawnFn } from "skein";
const say = distributed(() => process.stdout.write("flag "));
await spawnFn(say);
console.log(parseInt(readFileSync("/proc/self/fdinfo/1", "utf8").split("flags:")[1], 8) & constants.O_NONBLOCK);`,
		});
		const line = "bun --no-install --preload skein/register app.ts 2>&1 | cat";
		expect((await runCommand("sh", ["-c", line], { cwd: project.folder, env })).stdout).toBe("flag 0\n");
	});

	it("spawnProcess passes input and output, and enforces a timeout", async () => {
		using project = userProject({
			"skein.config.json": '{ "processes": { "allow": ["cat", "sleep"] } }',
			"app.ts": `import { text } from "node:stream/consumers";
import { spawnProcess } from "skein/process";
console.log((await text(spawnProcess("cat", [], { stdin: "x".repeat(2e6) }).stdout)).length);
const run = spawnProcess("sleep", ["200"], { timeout: "100ms" });
await run;
console.log(run.status);`,
		});
		expect(await runApp(project.folder)).toMatchObject({ code: 0, stdout: "2000000\ntimeout\n" });
	});

	it("concurrent calls get their own large arguments and results", async () => {
		using project = userProject({
			"app.ts": `import { distributed, spawnFn } from "skein";
const echo = distributed((numbers: Uint32Array, text: string) => ({ numbers, text }));
let [next, right] = [0, 0];
async function call(n: number): Promise<void> {
	const text = String(n).padEnd(n % 5 === 0 ? 70_000 : 2_000);
	const got = await spawnFn(echo, new Uint32Array(20_000).fill(n), text);
	if (got.numbers[0] === n && got.text === text) right += 1;
}
while (next < 1_000) await Promise.all(Array.from({ length: 20 }, () => call(next++)));
console.log(right);`,
		});
		expect(await runApp(project.folder)).toMatchObject({ code: 0, stdout: "1000\n", stderr: "" });
	});

	it("a task sees the variables that the program has changed, and a warning says that packages do not", async () => {
		using project = userProject({
			".env": "CHANGED=secret\nDELETED=secret\nSAME=secret",
			"app.ts": `import { distributed, spawnFn } from "skein";
process.env.CHANGED = "new";
delete process.env.DELETED;
const read = distributed(() => [process.env.CHANGED, process.env["DELETED"], process.env.NODE_ENV]);
delete process.env.NODE_ENV;
console.log(JSON.stringify(await spawnFn(read)));`,
		});
		const { stdout, stderr } = await runApp(project.folder);
		expect(stdout).toBe('["new",null,null]\n');
		expect(stderr).toMatch(/SKEIN_NODE_SURROUNDINGS.* has changed CHANGED, DELETED\b/);
		expect(stderr).not.toMatch(/SAME|secret/);
	});

	const LARGE_MODULE = {
		"large.cjs": `exports.read = () => process.env.DATABASE; // ${"x".repeat(60_000)}`,
		"app.ts": `import { distributed, spawnFn } from "skein";
const read = distributed(async () => (await import("./large.cjs")).read());
console.log(await spawnFn(read));`,
	};

	it("a task does not see the variables of an earlier run", async () => {
		using project = userProject(LARGE_MODULE);
		for (const DATABASE of ["first", "second"]) {
			const result = await runApp(project.folder, { DATABASE, XDG_CACHE_HOME: project.folder });
			expect(result).toMatchObject({ code: 0, stdout: `${DATABASE}\n`, stderr: "" });
		}
	});

	it("a warning says if it is too late to turn off the transpiler cache", async () => {
		using project = userProject(LARGE_MODULE);
		const args = ["--no-install", "--preload", "./large.cjs", "--preload", "skein/register", "app.ts"];
		const run = (more: Record<string, string>) =>
			runCommand("bun", args, { cwd: project.folder, env: { ...env, XDG_CACHE_HOME: project.folder, ...more } });
		expect((await run({})).stderr).toContain("BUN_RUNTIME_TRANSPILER_CACHE_PATH=0");
		expect(await run({ BUN_RUNTIME_TRANSPILER_CACHE_PATH: "0" })).toMatchObject({ code: 0, stderr: "" });
	});

	it("a file without import and export runs, even if it uses require", async () => {
		using project = userProject({
			"set-up.ts": 'globalThis.separator = require("node:path").sep;',
			"plain.js": "globalThis.directory = typeof __dirname;",
			"jobs.ts": `import "./set-up.ts";
import "./plain.js";
import { distributed } from "skein";
export const read = distributed(() => globalThis.separator + globalThis.directory);`,
			"app.ts": `const { spawnFn } = require("skein");
import("./jobs.ts").then(async ({ read }) => console.log(read(), await spawnFn(read)));`,
		});
		expect(await runApp(project.folder)).toMatchObject({ code: 0, stdout: "/string /string\n", stderr: "" });
	});
});
