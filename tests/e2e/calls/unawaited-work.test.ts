/** Tests what becomes of writes and errors in a worker thread that no task waits for. */
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { describe, expect, it, vi } from "vitest";
import { userProject } from "../../support/user-project.js";

vi.setConfig({ testTimeout: 60_000 });

const WRITES = `import { randomBytes } from "node:crypto";
import { createWriteStream, write } from "node:fs";
import { appendFile } from "node:fs/promises";
import { PassThrough } from "node:stream";
import { promisify } from "node:util";
import { createGzip } from "node:zlib";
import { createRuntime, distributed } from "skein";
export const save = distributed(async (name) => {
	if ((await promisify(write)(1, "")).bytesWritten !== 0) throw new Error("promisify has another result");
	const idle = new PassThrough();
	idle.pipe(createWriteStream(name + ".log"));
	idle.write("open");
	const gzip = createGzip();
	gzip.pipe(createWriteStream(name + ".gz"));
	gzip.end(randomBytes(3e6));
	void appendFile(name + ".txt", "a").then(() => appendFile(name + ".txt", "b"));
});
const end = process.argv[2];
const runtime = await createRuntime({ pool: { threads: 1, ...(end === "recycled" && { recycle: { tasks: 1 } }) } });
await runtime.spawnFn(save, "first");
if (end === "recycled") await runtime.spawnFn(save, "second");
if (end === "shut down") await runtime.shutdown().then(() => process.exit());
`;

it.each(["left behind", "shut down", "recycled"])(
	"a thread that is %s first finishes its writes to files",
	async (end) => {
		using project = userProject({ "app.js": WRITES });
		expect(await project.node("app.js", end)).toMatchObject({ code: 0, stderr: "" });
		const read = (name: string): Buffer => readFileSync(join(project.folder, name));
		expect([gunzipSync(read("first.gz")).length, `${read("first.txt")}`, `${read("first.log")}`]).toEqual([
			3e6,
			"ab",
			"open",
		]);
	},
);

it.each(["", "await runtime.shutdown();", "process.exit();"])(
	"a warning that a task emits last is printed before its thread ends: %s",
	async (end) => {
		// Node.js prints it in the next tick. The tick before that one lasts until the program has the result, and then some more.
		const app = `import { createRuntime, distributed } from "skein";
import { existsSync, writeFileSync } from "node:fs";
export const work = distributed(() => {
	process.nextTick(() => {
		while (!existsSync("done"));
		for (const end = Date.now() + 200; Date.now() < end; );
	});
	process.emitWarning("careful");
});
const runtime = await createRuntime();
await runtime.spawnFn(work);
writeFileSync("done", "");
${end}`;
		using project = userProject({ "app.js": app });
		expect(await project.node("app.js")).toMatchObject({
			code: 0,
			stderr: expect.stringContaining("Warning: careful"),
		});
	},
);

describe("a write that no task awaits", () => {
	const writing = (statement: string, end = "") => ({
		"app.js": `import { spawn } from "node:child_process";
import fs, { createWriteStream } from "node:fs";
import { writeFile } from "node:fs/promises";
import { distributed, Runtime, spawnFn } from "skein";
export const save = distributed(() => { ${statement}; });
await spawnFn(save);
${end}`,
	});
	const FAILS = 'writeFile("missing/out.txt", "data")';

	it.each([
		[FAILS, ""],
		[FAILS, "await Runtime.current().shutdown();"],
		['createWriteStream("missing/out.txt").end("data")', ""],
	])("makes the program exit with 1 if it fails: %s; %s", async (statement, end) => {
		using project = userProject(writing(statement, end));
		expect(await project.node("app.js")).toMatchObject({ code: 1, stderr: expect.stringContaining("ENOENT") });
	});

	// This occupies the threads of libuv, so the first step of a write takes a while.
	const DELAY =
		'for (let n = 0; n < 4; n++) process.getBuiltinModule("crypto").pbkdf2("", "", 2e5, 32, "sha256", () => {})';

	it.each([
		'fs.promises.cp("seed", "out", { recursive: true })',
		'fs.cp("seed", "out", { recursive: true }, () => {})',
		'new fs.Utf8Stream({ dest: "out/rows.txt", mkdir: true }).write("row")',
	])("is finished: %s", async (statement) => {
		using project = userProject({ ...writing(`${DELAY}; ${statement}`), "seed/rows.txt": "row" });
		expect(await project.node("app.js")).toMatchObject({ code: 0, stderr: "" });
		expect(project.lines("out/rows.txt")).toEqual(["row"]);
	});

	it("is finished after another one has failed at once, and its callback has thrown", async () => {
		const fails = 'fs.writeFile("no.txt", "", { signal: AbortSignal.abort() }, (error) => { throw error; })';
		using project = userProject(writing(`try { ${fails}; } catch {} ${DELAY}; fs.promises.cp("app.js", "copy.js")`));
		expect(await project.node("app.js")).toMatchObject({ code: 0, stderr: "" });
		expect(project.lines("copy.js")).toEqual(project.lines("app.js"));
	});

	it("makes skein run exit with 1 if it fails on a node", async () => {
		using project = userProject(writing(FAILS));
		const result = await project.skein("run", "app.js", "--nodes", "1");
		expect(result).toMatchObject({ code: 1, stderr: expect.stringContaining("ENOENT") });
	});

	it("makes the program exit with 1 if it is cut off", async () => {
		// The child reads nothing, and ends with its parent.
		const child =
			'spawn("sh", ["-c", "while kill -0 $PPID; do sleep 1; done"], { stdio: ["pipe", "ignore", "ignore"] })';
		using project = userProject(writing(`${child}.stdin.end(Buffer.alloc(2e7))`));
		const stderr = expect.stringContaining("has not finished writing the input of sh");
		expect(await project.node("app.js")).toMatchObject({ code: 1, stderr });
	});

	it("leaves the exit code at 0 if its error is handled, even though another error is not", async () => {
		using project = userProject(writing(`${FAILS}.catch(() => { throw new Error("another"); })`));
		expect(await project.node("app.js")).toMatchObject({ code: 0, stderr: expect.stringContaining("another") });
	});
});

const LAST_WORK = `import { createWriteStream } from "node:fs";
import { appendFile } from "node:fs/promises";
import { setImmediate } from "node:timers/promises";
import { distributed, threadLocal } from "skein";
import pino from ${JSON.stringify(createRequire(import.meta.url).resolve("pino"))};
const db = threadLocal(() => "db.log", (file) => appendFile(file, "closed\\n"));
const batch = threadLocal(() => [], async (rows) => {
	await appendFile(await db.get(), rows.join("") + "\\n");
	await setImmediate();
	createWriteStream("report.txt").end("x".repeat(2e7));
});
export const log = distributed(() => {
	const buffered = pino(pino.destination({ dest: "buffered.log", sync: false }));
	for (let line = 0; line < 5_000; line++) buffered.info({ line });
	const batched = pino(pino.destination({ dest: "batched.log", minLength: 4096 }));
	for (let line = 0; line < 300; line++) batched.info({ line });
	pino(pino.destination({ dest: "short.log", minLength: 4096 })).info("only");
	pino({ transport: { target: "pino/file", options: { destination: "transport.log" } } }).info("done");
});
export const collect = distributed(async () => void (await batch.get()).push("row"));
export const nothing = distributed(() => undefined);`;

describe.each(["left behind", "recycled"])("a thread that is %s", (end) => {
	const calling = (name: string) => ({
		"jobs.js": LAST_WORK,
		"app.js": `import { createRuntime } from "skein";
import { ${name}, nothing } from "./jobs.js";
const runtime = await createRuntime({ pool: { threads: 1, recycle: { tasks: ${end === "recycled" ? 1 : 9} } } });
await runtime.spawnFn(${name});
await runtime.spawnFn(nothing);`,
	});

	it("writes all lines that pino has buffered", async () => {
		using project = userProject(calling("log"));
		expect(await project.node("app.js")).toMatchObject({ code: 0, stderr: "" });
		expect(project.lines("buffered.log")).toHaveLength(5_000);
		expect(project.lines("batched.log").map((line) => JSON.parse(line).line)).toEqual([...Array(300).keys()]);
		expect(project.lines("short.log")).toEqual([expect.stringContaining('"only"')]);
		expect(project.lines("transport.log")).toEqual([expect.stringContaining('"done"')]);
	});

	it("lets the disposal of a threadLocal use another one, and finishes the writes that it starts", async () => {
		using project = userProject(calling("collect"));
		expect(await project.node("app.js")).toMatchObject({ code: 0, stderr: "" });
		expect([project.lines("db.log"), project.lines("report.txt")[0]!.length]).toEqual([["row", "closed"], 2e7]);
	});
});

it("an ending thread prints the failure that nobody awaits, and calls no exit listener of the program", async () => {
	using project = userProject({
		"app.js": `import { setTimeout } from "node:timers/promises";
import { distributed, spawnFn } from "skein";
export const fail = distributed(() => { throw new Error("the mail was not sent"); });
export const order = distributed(async () => {
	process.once("exit", () => console.log("called"));
	const sending = spawnFn(fail);
	while (!sending.isFinished()) await setTimeout(5);
});
await spawnFn(order);`,
	});
	const { stdout, stderr } = await project.node("app.js");
	expect(stdout).toBe("");
	expect(stderr).toMatch(/SKEIN_NODE_SURROUNDINGS.* "exit" listener at .*app\.js:5:\d+ is not called/);
	expect(stderr).toContain("the mail was not sent");
});

it("a callback of process.finalization gets the warning of an exit listener", async () => {
	using project = userProject({
		"app.js": `import { distributed, spawnFn } from "skein";
export const open = distributed(() => void process.finalization.register(globalThis, () => console.log("called")));
await spawnFn(open);`,
	});
	const stderr = expect.stringMatching(/SKEIN_NODE_SURROUNDINGS.* "exit" listener at .*app\.js:2:\d+ is not called/);
	expect(await project.node("app.js")).toMatchObject({ stdout: "", stderr });
});

it("a thread that is blocked when it should write its buffered output is reported as blocked", async () => {
	using project = userProject({
		"app.js": `import { once } from "node:events";
import { distributed, spawnFn } from "skein";
import pino from ${JSON.stringify(createRequire(import.meta.url).resolve("pino"))};
export const log = distributed(async (blocked) => {
	const destination = pino.destination({ dest: "short.log", minLength: 4096 });
	// Opening the file counts as a write in flight, which has a warning of its own.
	await once(destination, "ready");
	pino(destination).info("only");
	setInterval(() => Atomics.compareExchange(blocked, 0, 1, 2) === 1 && Atomics.wait(blocked, 0, 2), 5);
});
const blocked = new Int32Array(new SharedArrayBuffer(4));
await spawnFn(log, blocked);
Atomics.store(blocked, 0, 1);
while (Atomics.load(blocked, 0) === 1) await new Promise(setImmediate);`,
	});
	const { stderr } = await project.node("app.js");
	expect(stderr).toMatch(/SKEIN_TASK_UNAWAITED.* ends without flushing its buffered logs and warnings, if it has any/);
	expect(stderr).not.toContain("Await the writes");
});

describe("an uncaught error of no task", () => {
	const program = (body: string) => ({
		"app.js": `import { createRuntime } from "skein";
import { job } from "./jobs.js";
const runtime = await createRuntime({ pool: { threads: 1 } });
${body}`,
	});
	const IMPORTS =
		'import { isMainThread } from "node:worker_threads";\nimport { distributed, threadLocal } from "skein";\n';
	const NEVER = 'new Promise(() => setImmediate(() => { throw new Error("refused"); }))';
	const CALL = "await runtime.spawnFn(job).catch((error) => console.log(error.code, error.message));";

	it("fails the calls that wait for the threadLocal that has caused it", async () => {
		const jobs = `${IMPORTS}const db = threadLocal(() => ${NEVER});\nexport const job = distributed(() => db.get());`;
		using project = userProject({ ...program(CALL), "jobs.js": jobs });
		expect(await project.node("app.js")).toMatchObject({ code: 0, stdout: "undefined refused\n" });
	});

	it("gives an actor new values in place of the one that has caused it, and of those made from that", async () => {
		const jobs = `import { once } from "node:events";
import { actor, threadLocal } from "skein";
let made = 0;
const db = threadLocal(() => {
	let reset;
	void new Promise((resolve) => { reset = resolve; }).then(() => setImmediate(() => { throw new Error("reset"); }));
	return { id: ++made, reset };
}, ({ id }) => console.log("closed", id));
const orders = threadLocal(async () => ({ db: await db.get() }));
export class Cart {
	async read() {
		const first = (await orders.get()).db;
		first.reset();
		await once(process, "warning");
		return [first.id, (await orders.get()).db.id];
	}
}
actor(Cart, { id: "app/Cart", module: import.meta.url });`;
		const call = 'import { actorOf } from "skein";\nconsole.log(...(await actorOf(Cart, "ann").read()));';
		using project = userProject({ "app.js": `import { Cart } from "./jobs.js";\n${call}`, "jobs.js": jobs });
		const { stdout, stderr } = await project.node("app.js");
		expect(stdout, stderr).toBe("1 2\nclosed 2\nclosed 1\n");
	});

	it("fails the call whose module never finishes loading", async () => {
		const jobs = `${IMPORTS}export const job = distributed(() => 1);\nif (!isMainThread) await ${NEVER};`;
		using project = userProject({ ...program(CALL), "jobs.js": jobs });
		expect((await project.node("app.js")).stdout).toMatch(/^SKEIN_FUNCTION_LOAD .*jobs\.js failed: refused\n$/);
	});

	it("does not fail a call whose module loads nevertheless", async () => {
		const later = `${NEVER}; await new Promise((resolve) => setTimeout(resolve, 50));`;
		const jobs = `${IMPORTS}export const job = distributed(() => 1);\nif (!isMainThread) { ${later} }`;
		using project = userProject({ ...program("console.log(await runtime.spawnFn(job));"), "jobs.js": jobs });
		expect((await project.node("app.js")).stdout).toBe("1\n");
	});
});
