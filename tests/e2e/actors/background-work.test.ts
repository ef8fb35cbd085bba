// Tests that the work which a spawned actor has left in its thread keeps the program running, and that idle resources do not.
import { expect, it } from "vitest";
import { userProject } from "../../support/user-project.js";

const ROLLDOWN = JSON.stringify(import.meta.resolve("rolldown"));

/** Starts a worker in each thread of the pool, before Skein has loaded there. */
const PRELOAD = `import { isMainThread, Worker, workerData } from "node:worker_threads";
if (!isMainThread && workerData !== "nested") new Worker("setInterval(() => {}, 1000)", { eval: true, workerData: "nested" });`;

/** Runs a program whose actor starts `body` without awaiting it. Returns what the body and the disposer have noted, too. */
async function runInBackground(body: string, ...flags: string[]) {
	using project = userProject({
		"preload.js": PRELOAD,
		"app.js": `import { execSync } from "node:child_process";
import { scrypt } from "node:crypto";
import { once } from "node:events";
import { appendFileSync, openAsBlob, openSync, writeSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { promisify } from "node:util";
import { Worker } from "node:worker_threads";
import { gzip } from "node:zlib";
import { actor, spawnActor } from "skein";
const note = (line) => appendFileSync("notes.txt", line + "\\n");
async function repeat(step, milliseconds = 1_500) {
	for (const end = Date.now() + milliseconds; Date.now() < end; ) await step();
	note("done");
}
export class Busy {
	start() {
		void (async () => { ${body} })();
	}
	[Symbol.dispose]() {
		this.onDispose?.();
		note("disposed");
	}
}
actor(Busy);
await spawnActor(Busy).start();`,
	});
	const { code, stderr } = await project.node(...flags, "--import", "skein/register", "app.js");
	return { code, stderr, notes: project.lines("notes.txt") };
}

const IDLE_WORKER = 'new Worker("setInterval(() => {}, 1000)", { eval: true }).on("message", note);';

it.each([
	["reads files", 'await repeat(() => readFile("app.js"))'],
	["reads the blob of a file", 'const blob = await openAsBlob("app.js"); await repeat(() => blob.text())'],
	["compresses", "await repeat(() => promisify(gzip)(Buffer.alloc(1e6)))"],
	["derives keys", 'await repeat(() => promisify(scrypt)("password", "salt", 64))'],
	["reads files beside a worker of its own", `${IDLE_WORKER} await repeat(() => readFile("app.js"))`],
])("a program runs as long as its actor %s outside of a method", async (_, body) => {
	expect(await runInBackground(body)).toEqual({ code: 0, stderr: "", notes: ["done", "disposed"] });
});

it.each([
	["a worker", IDLE_WORKER],
	["ports", 'new MessageChannel().port1.on("message", note); new BroadcastChannel("news").onmessage = note'],
])("a program ends although its actor listens to %s", async (_, body) => {
	expect(await runInBackground(body, "--pending-deprecation")).toEqual({ code: 0, stderr: "", notes: ["disposed"] });
});

it("a program ends although a preloaded module has started a worker in the thread of its actor", async () => {
	expect(await runInBackground("", "--import", "./preload.js")).toEqual({ code: 0, stderr: "", notes: ["disposed"] });
});

it("a program ends although a worker of its actor is in a system call that only the disposer ends", async () => {
	const read =
		'import { parentPort, workerData } from "node:worker_threads"; import { readSync } from "node:fs"; parentPort.postMessage(0); readSync(workerData, Buffer.alloc(1));';
	const body = `execSync("mkfifo pipe");
const pipe = openSync("pipe", "r+");
this.onDispose = () => writeSync(pipe, "x");
const starting = setInterval(() => {}, 1_000);
await once(new Worker('${read}', { eval: true, workerData: pipe }), "message");
clearInterval(starting);`;
	expect(await runInBackground(body)).toEqual({ code: 0, stderr: "", notes: ["disposed"] });
});

it("the check of a thread calls none of its listeners for `beforeExit`, and keeps them", async () => {
	const body = `const listener = () => note("beforeExit");
process.once("beforeExit", listener);
this.onDispose = () => note(process.listeners("beforeExit").includes(listener));`;
	expect(await runInBackground(body)).toMatchObject({ code: 0, notes: ["true", "disposed"] });
});

/** Native code waits for the hook of a plugin. */
const bundle = (load: string): string => `const { rolldown } = await import(${ROLLDOWN});
const build = await rolldown({ input: "entry", plugins: [{ resolveId: (id) => id, load: ${load} }] });
await build.generate();
note("done");`;

it("a program runs while a native addon waits for a result", async () => {
	const load = '() => new Promise((resolve) => setTimeout(resolve, 1_500, "export {}").unref())';
	expect(await runInBackground(bundle(load))).toEqual({ code: 0, stderr: "", notes: ["done", "disposed"] });
});

it("a program ends with a warning if a native addon holds the thread of its actor for good", async () => {
	expect(await runInBackground(bundle("() => (globalThis.never = new Promise(() => {}))"))).toEqual({
		code: 0,
		stderr: expect.stringContaining("a native addon has kept the thread of an actor alive for 10000 ms"),
		notes: ["disposed"],
	});
});

it("the time limit for a native addon does not cut off the reading of files in the same thread", async () => {
	const hold = bundle("() => (globalThis.never = new Promise((resolve) => { this.release = resolve; }))");
	const body = `void repeat(() => readFile("app.js"), 13_000).then(() => this.release("export {}")); ${hold}`;
	expect(await runInBackground(body)).toEqual({ code: 0, stderr: "", notes: ["done", "done", "disposed"] });
});

it("a program ends if its actors run in the main thread, as they do under a debugger", async () => {
	using project = userProject({
		"app.js": `import { actor, spawnActor } from "skein";
export class Idle {
	start() {}
	[Symbol.dispose]() {
		console.log("disposed");
	}
}
actor(Idle);
await spawnActor(Idle).start();`,
	});
	expect(await project.skein("run", "--inspect=127.0.0.1:0", "app.js")).toMatchObject({
		code: 0,
		stdout: "disposed\n",
	});
});
