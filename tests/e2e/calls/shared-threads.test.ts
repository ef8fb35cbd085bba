/** Tests that calls and threads do not disturb each other through what they share: async context, output, files and the environment. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { expect, it, vi } from "vitest";
import { userProject } from "../../support/user-project.js";

vi.setConfig({ testTimeout: 60_000 });

it("what a task enters into an AsyncLocalStorage is not seen by later calls or items", async () => {
	using project = userProject({
		"app.js": `import { AsyncLocalStorage } from "node:async_hooks";
import { distributed, spawnFn, spawnMap } from "skein";
const user = new AsyncLocalStorage();
export const handle = distributed(async (name) => {
	if (name !== undefined) user.enterWith(name);
	await new Promise(setImmediate);
	return user.getStore() ?? "nobody";
});
export const signIn = distributed((name) => user.enterWith(name));
const calls = () => [spawnFn(signIn, "ann"), spawnFn(handle), spawnFn(handle, "bob"), spawnFn(handle)];
console.log([await Promise.all(calls()), await Promise.all(calls())].join(" "));
const enter = (n) => [user.getStore(), user.enterWith(n)][0];
export const plain = distributed((n) => enter(n) === undefined);
export const awaits = distributed(async (n) => (await enter(n)) === undefined && user.getStore() === n);
export const lazy = distributed((n) => {
	const before = enter(n);
	return { then: (done) => done(before === undefined && user.getStore() === n) };
});
const items = [...Array(200).keys()];
for (const fn of [plain, awaits, lazy]) console.log((await spawnMap(fn, items, { chunk: 20 })).every(Boolean));`,
	});
	const stdout = ",nobody,bob,nobody ,nobody,bob,nobody\ntrue\ntrue\ntrue\n";
	expect(await project.node("app.js")).toMatchObject({ stdout, stderr: "" });
});

it("long lines of two threads stay whole in a pipe", async () => {
	using project = userProject({
		"app.js": `import { createRuntime, distributed } from "skein";
export const print = distributed((letter, arrived) => {
	Atomics.add(arrived, 0, 1);
	Atomics.notify(arrived, 0);
	Atomics.wait(arrived, 0, 1);
	for (let line = 0; line < 5; line++) console.log(letter.repeat(1e6));
});
const runtime = await createRuntime({ pool: { threads: 2 } });
const arrived = new Int32Array(new SharedArrayBuffer(4));
await Promise.all(["a", "b"].map((letter) => runtime.spawnFn(print, letter, arrived)));`,
	});
	const child = spawn(process.execPath, ["app.js"], { cwd: project.folder, timeout: 50_000 });
	const [output] = await Promise.all([text(child.stdout), once(child, "exit")]);
	const lines = output.trimEnd().split("\n");
	expect(lines.map((line) => [...new Set(line)].join("")).sort()).toEqual([..."aaaaabbbbb"]);
});

/** The line and the first word of each warning. */
const warningsIn = (stderr: string): string[] =>
	[...stderr.matchAll(/SkeinWarning: \S*?(\w+\.js:\d+):\d+ (\w+)/g)].map((one) => one.slice(1).join(" "));

it("a thread that loads a module keeps the files that the program has written", async () => {
	using project = userProject({
		"old.txt": "of an earlier run",
		"source.txt": "copied;",
		"node_modules/report/index.js": 'require("node:fs").writeFileSync("package.txt", "head;");',
		"jobs.js": `import fs from "node:fs"; import { threadId } from "node:worker_threads"; import { distributed } from "skein"; import "report";
export const stream = fs.createWriteStream("stream.txt"); stream.write("head;");
export const fd = fs.openSync("fd.txt", "w"); fs.writeSync(fd, "head;");
fs.writeFileSync("state.txt", "initial");
fs.rmSync("out", { recursive: true, force: true }); fs.mkdirSync("out");
fs.writeFileSync("rows.txt", "head;"); fs.appendFileSync("rows.txt", "more;");
await fs.promises.copyFile("source.txt", "copy.txt");
export const handle = await fs.promises.open("handle.txt", "w"); await handle.write("head;");
const idle = fs.createWriteStream("idle.txt");
const piped = new Promise((done) => fs.createReadStream("source.txt").pipe(fs.createWriteStream("piped.txt")).on("close", done));
const late = fs.promises.stat(".").then(() => fs.promises.writeFile("late.txt", "head;"));
if (threadId > 0) for (const text of ["scratch", "own"]) fs.writeFileSync("old.txt", text);
export const ready = Promise.all([piped, late, new Promise((done) => idle.write("head;", done))]);
export const save = distributed(async (who) => {
	await ready;
	await new Promise((done) => stream.write(who, done));
	fs.writeSync(fd, who);
	await handle.write(who[0], 0);
	for (const name of ["rows", "copy", "package", "late", "idle", "piped", "out/a"]) fs.appendFileSync(name + ".txt", who);
	fs.writeFileSync("last.txt", who);
});`,
		"app.js": `import fs from "node:fs"; import { spawnFn } from "skein"; import { save } from "./jobs.js";
await save("main;");
fs.writeFileSync("state.txt", "changed");
await spawnFn(save, "task;");
const names = fs.readdirSync(".").filter((name) => name.endsWith(".txt"));
console.log(JSON.stringify(Object.fromEntries(names.map((name) => [name.slice(0, -4), fs.readFileSync(name, "utf8")]))));`,
	});
	const { stdout, stderr } = await project.node("app.js");
	const [all, copied] = ["head;main;task;", "copied;main;task;"];
	expect(JSON.parse(stdout)).toEqual({
		...{ stream: all, fd: all, package: all, late: all, idle: all, rows: "head;more;main;task;", handle: "tead;" },
		...{ source: "copied;", copy: copied, piped: copied, state: "changed", old: "own", last: "task;" },
	});
	expect(warningsIn(stderr)).toEqual([
		"jobs.js:4 is",
		"jobs.js:5 removes",
		"jobs.js:11 is",
		"jobs.js:2 opens",
		"jobs.js:3 opens",
	]);
});

it.each(["fs.cpSync", "await fs.promises.cp", "await promisify(fs.cp)"])(
	"%s at the top level of a module keeps the files that the program has written",
	async (copy) => {
		using project = userProject({
			"seed/rows.txt": "head;",
			"seed/deep/rows.txt": "head;",
			"seed/state.txt": "initial",
			"seed/secret.txt": "",
			"jobs.js": `import fs from "node:fs"; import { promisify } from "node:util"; import { threadId } from "node:worker_threads"; import { distributed } from "skein";
${copy}("seed/rows.txt", "one.txt");
${copy}("seed", "out", { recursive: true });
${copy}("seed", "filtered", { recursive: true, filter: (path) => !path.includes("secret") });
${copy}("seed", "own" + threadId, { recursive: true }); fs.writeFileSync("own" + threadId + "/state.txt", "own");
export const look = distributed(() => fs.readFileSync("own" + threadId + "/state.txt", "utf8"));`,
			"app.js": `import fs from "node:fs"; import { spawnFn } from "skein"; import { look } from "./jobs.js";
const files = ["one.txt", "out/deep/rows.txt", "filtered/rows.txt"];
for (const file of files) fs.appendFileSync(file, "main;");
fs.writeFileSync("out/state.txt", "changed");
console.log(await spawnFn(look), fs.existsSync("filtered/secret.txt"), ...[...files, "out/state.txt"].map((file) => fs.readFileSync(file, "utf8")));`,
		});
		const { stdout, stderr } = await project.node("app.js");
		expect(stdout, stderr).toBe("own false head;main; head;main; head;main; changed\n");
		expect(stderr.match(/(?<=SkeinWarning: ).*/g)).toEqual([
			expect.stringMatching(/jobs\.js:3:\d+ is skipped in worker threads, because it would overwrite \S*state\.txt/),
		]);
	},
);

it("what a module's timer writes to its streams in a thread is appended, with a warning", async () => {
	using project = userProject({
		"jobs.js": `import fs from "node:fs"; import { once } from "node:events"; import { PassThrough } from "node:stream"; import { distributed } from "skein";
const same = fs.createWriteStream("same.txt");
const end = fs.createWriteStream("end.txt");
const piped = fs.createWriteStream("piped.txt"), logger = new PassThrough(); logger.pipe(piped);
const head = fs.createWriteStream("head.txt"), headed = once(head, "open").then(() => write(head, "head;"));
const write = (stream, text) => new Promise((done) => stream.write(text, done));
const queue = []; setInterval(() => queue.shift()?.(), 1).unref();
const inTimer = (flush) => new Promise((done) => queue.push(() => done(flush())));
export const open = () => Promise.all([headed, write(same, "ok;"), write(end, ""), write(piped, "")]);
export const log = distributed(async () => {
	await headed;
	await inTimer(() => write(same, "ok;"));
	await inTimer(async () => write(end, await "ok;"));
	await inTimer(async () => write(logger, await "ok;"));
});`,
		"app.js": `import { spawnFn } from "skein"; import { log, open } from "./jobs.js";
await open();
await spawnFn(log);`,
	});
	const { stderr } = await project.node("app.js");
	const texts = ["same", "end", "piped", "head"].flatMap((name) => project.lines(`${name}.txt`));
	expect(texts).toEqual(["ok;ok;", "ok;", "ok;", "head;"]);
	expect(warningsIn(stderr)).toEqual(["jobs.js:6 is", "jobs.js:2 opens", "jobs.js:3 opens", "jobs.js:4 opens"]);
});

it("a module's timer writes its files while the thread imports another module", async () => {
	using project = userProject({
		"stats.js": `import fs from "node:fs"; import { distributed } from "skein";
export const queue = []; setInterval(() => queue.shift()?.(), 1).unref();
export const save = (done) => { fs.writeFileSync("stats.txt", "new"); done(); };
export const first = distributed(() => {});`,
		"late.js": `import fs from "node:fs"; import { isMainThread } from "node:worker_threads"; import { distributed } from "skein";
import { queue, save } from "./stats.js";
if (!isMainThread) await new Promise((done) => queue.push(() => save(done)));
fs.writeFileSync("rows.txt", "head;");
export const nothing = distributed(() => {});`,
		"app.js": `import fs from "node:fs"; import { createRuntime } from "skein"; import { first } from "./stats.js"; import { nothing } from "./late.js";
const runtime = await createRuntime({ pool: { threads: 1 } });
await runtime.spawnFn(first);
fs.writeFileSync("stats.txt", "old"); fs.appendFileSync("rows.txt", "main;");
await runtime.spawnFn(nothing);`,
	});
	expect(await project.node("app.js")).toMatchObject({ code: 0, stderr: "" });
	expect(["stats", "rows"].flatMap((name) => project.lines(`${name}.txt`))).toEqual(["new", "head;main;"]);
});

it("input that a task writes to a child process and does not await arrives whole", async () => {
	using project = userProject({
		"app.js": `import { spawn } from "node:child_process"; import { createWriteStream } from "node:fs"; import { distributed, spawnFn } from "skein";
export const send = distributed(() => {
	const child = spawn("sh", ["-c", "sleep 0.2; wc -c; sleep 0.1; echo done"]);
	child.stdout.pipe(createWriteStream("count.txt"));
	child.stdin.end("x".repeat(5e6));
	spawn("cat").stdin.write("a helper that waits for more");
});
await spawnFn(send);`,
	});
	expect(await project.node("app.js")).toMatchObject({ code: 0, stderr: "" });
	expect(readFileSync(join(project.folder, "count.txt"), "utf8").trim()).toBe("5000000\ndone");
});

it("set-up of the entry that a function of another module misses is named once, and following the advice helps", async () => {
	const setUp = 'import dns from "node:dns"; dns.setDefaultResultOrder("ipv4first");';
	const app = 'import { spawnFn } from "skein"; import { order } from "./jobs.js"; console.log(await spawnFn(order));';
	const jobs = `import dns from "node:dns"; import { distributed } from "skein";
export const order = distributed(() => dns.getDefaultResultOrder());`;
	using project = userProject({ "app.js": `\n${setUp}\n${app}`, "jobs.js": jobs, "set-up.js": setUp });
	for (const flags of [[], ["--import", "skein/register"]]) {
		const { stderr } = await project.node(...flags, "app.js");
		expect(stderr.match(/\w+\.js:\d+(?=:\d+: warning SKEIN_MACRO_LEFT_OUT.*import that in jobs\.js)/g)).toEqual([
			"app.js:2",
		]);
	}
	writeFileSync(join(project.folder, "app.js"), app);
	writeFileSync(join(project.folder, "jobs.js"), `import "./set-up.js"; ${jobs}`);
	expect(await project.node("app.js")).toMatchObject({ stdout: "ipv4first\n", stderr: "" });
});

it("a thread has the variables of an object that the program has assigned to process.env", async () => {
	using project = userProject({
		"app.js": `import { distributed, spawnFn } from "skein";
process.env.GONE = "set";
process.env = { ...process.env, DRY_RUN: "1", GONE: undefined };
export const look = distributed(() => [process.env.DRY_RUN, process.env.GONE]);
console.log(JSON.stringify(await spawnFn(look)));`,
	});
	expect(await project.node("app.js")).toMatchObject({ stdout: '["1",null]\n', stderr: "" });
});

it("a module that a task imports gets a warning if it empties a file of this run, and the task's own write does not", async () => {
	using project = userProject({
		"report.js": `import fs from "node:fs";
fs.writeFileSync("rows.txt", "head;");
fs.openSync("log.txt", "w");`,
		"jobs.js": `import fs from "node:fs"; import { distributed } from "skein";
export const job = distributed(async () => { await import("./report.js"); fs.writeFileSync("state.txt", "done"); });`,
		"app.js": `import fs from "node:fs"; import { spawnFn } from "skein"; import { job } from "./jobs.js";
for (const name of ["rows.txt", "log.txt", "state.txt"]) fs.writeFileSync(name, "head;row;");
// Files that were created just before an import count as its own.
while (Date.now() - fs.statSync("state.txt").birthtimeMs < 50);
await spawnFn(job);`,
	});
	const { stderr } = await project.node("app.js");
	expect(stderr.match(/\w+\.js:\d+(?=:\d+ overwrites )/g)).toEqual(["report.js:2", "report.js:3"]);
});

it("what an async timer sends through a pipe is not skipped without a warning", async () => {
	using project = userProject({
		"jobs.js": `import fs from "node:fs"; import { PassThrough } from "node:stream"; import { distributed } from "skein";
const logger = new PassThrough(); logger.pipe(fs.createWriteStream("log.txt"));
const queue = []; setInterval(async () => { await null; queue.shift()?.(); }, 1).unref();
export const log = distributed(() => new Promise((done) => queue.push(() => logger.write("row;", () => done()))));`,
		"app.js": `import fs from "node:fs"; import { setTimeout } from "node:timers/promises"; import { spawnFn } from "skein"; import { log } from "./jobs.js";
void log();
do await setTimeout(5); while (!fs.existsSync("log.txt") || fs.statSync("log.txt").size === 0);
await spawnFn(log);`,
	});
	expect((await project.node("app.js")).stderr).toMatch(
		/is skipped in a worker thread, because \S*log\.txt already has/,
	);
});
