/** Tests that the resources of a thread belong to the thread, and not to the task that came first. */
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createRuntime, distributed, place, threadLocal } from "skein";
import { createTestCluster } from "skein/testing";
import { afterAll, describe, expect, it, vi } from "vitest";
import { isRunning } from "../../support/run-command.js";
import { RUN_VITEST } from "../../support/start-node.js";
import { userProject } from "../../support/user-project.js";
import {
	compile,
	currentThread,
	useFaulty,
	useFlaky,
	useHelper,
	useLibrary,
	writeLate,
} from "../fixtures/thread-locals.js";

vi.setConfig({ testTimeout: 60_000 });

const folder = mkdtempSync(join(tmpdir(), "skein-locals-"));
afterAll(() => rmSync(folder, { recursive: true }));

const oneThread = () => createRuntime({ pool: { threads: 1 } });
const until = (isSo: () => boolean | Promise<boolean>) => vi.waitUntil(isSo, { timeout: 50_000 });
const firstReport = async <T>(call: PromiseLike<T> & { readonly progress: AsyncIterator<unknown> }): Promise<T> =>
	(await call.progress.next()).value as T;

describe("a threadLocal in a worker thread", () => {
	it("is made once, outside of the first task, survives its abort, and is disposed of at shutdown", async () => {
		const journal = join(folder, "shutdown");
		await using runtime = await oneThread();
		const first = runtime.spawnFn(useHelper, journal, true);
		const made = await firstReport(first);
		expect(made).toMatchObject({ isInTask: false, request: undefined });
		first.abort();
		await first.outcome();
		expect(await runtime.spawnFn(useHelper, journal)).toEqual(made);
		expect([isRunning(made.pid), existsSync(journal)]).toEqual([true, false]);
		await runtime.shutdown();
		expect(readFileSync(journal, "utf8")).toBe(`disposed in ${made.threadId}\n`);
		await until(() => !isRunning(made.pid));
	});

	it("is disposed of when its thread is recycled", async () => {
		const journal = join(folder, "recycled");
		await using runtime = await createRuntime({ pool: { threads: 1, recycle: { tasks: 1 } } });
		const made = await runtime.spawnFn(useHelper, journal);
		await until(() => !isRunning(made.pid));
		expect(readFileSync(journal, "utf8")).toBe(`disposed in ${made.threadId}\n`);
	});

	it("is retried after a failure, and loses its child processes when its thread is killed", async () => {
		await using runtime = await oneThread();
		await expect(runtime.spawnFn(useFlaky)).rejects.toThrow("the database is starting");
		expect(await runtime.spawnFn(useFlaky)).toEqual([2, 2]);
		const call = runtime.spawnFn(useHelper, undefined, true);
		const { pid } = await firstReport(call);
		call.kill();
		await call.outcome();
		await until(() => !isRunning(pid));
	});

	it("fails no task with its uncaught error, and the thread that is replaced disposes of its values", async () => {
		const journal = join(folder, "replaced");
		await using runtime = await oneThread();
		const { threadId } = await runtime.spawnFn(useHelper, journal);
		expect(await runtime.spawnFn(useFaulty)).toMatch(/outside of any task: the connection broke/);
		await until(() => existsSync(journal));
		expect(await runtime.spawnFn(currentThread)).not.toBe(threadId);
	});
});

describe("a helper process that a library starts at its first use", () => {
	it.each([
		["is unref'ed and has an input, as that of esbuild", "esbuild", 0],
		["was used by another task", "plain", 1],
	] as const)("survives the abort of the first task if it %s", async (_, library, otherCalls) => {
		await using runtime = await oneThread();
		const first = runtime.spawnFn(useLibrary, library, true);
		const seen = await firstReport(first);
		if (otherCalls > 0) await runtime.spawnFn(useLibrary, library);
		first.abort();
		await first.outcome();
		expect(await runtime.spawnFn(useLibrary, library)).toEqual({ ...seen, text: "let a;" });
	});

	it.each(["plain", "withoutInput"] as const)("is otherwise ended, and its thread is replaced: %s", async (library) => {
		await using runtime = await oneThread();
		const first = runtime.spawnFn(useLibrary, library, true);
		const { threadId } = await firstReport(first);
		first.abort();
		await first.outcome();
		await until(async () => (await runtime.spawnFn(currentThread)) !== threadId);
		expect(await runtime.spawnFn(useLibrary, library)).toMatchObject({ text: "let a;" });
	});

	it.each([
		["is spared if it is the idle compiler of sass", "--embedded", /^let a;$/],
		["fails the first task that writes to it after the abort", "--other", /thread-locals\.[jt]s:\d+.*in a threadLocal/],
	])("%s", async (_, flag, expected) => {
		await using runtime = await oneThread();
		const first = runtime.spawnFn(compile, flag, true);
		await first.progress.next();
		first.abort();
		await first.outcome();
		expect(await runtime.spawnFn(compile, flag).catch(String)).toMatch(expected);
		expect(await runtime.spawnFn(compile, flag)).toBe("let a;");
	});

	it("has its thread replaced, too, if the abort comes before the library's first write", async () => {
		await using runtime = await oneThread();
		const first = runtime.spawnFn(writeLate);
		const { value: threadId } = await first.progress.next();
		first.abort();
		await first.outcome();
		await until(async () => (await runtime.spawnFn(currentThread)) !== threadId);
	});
});

const PROGRAM = `import { setTimeout } from "node:timers/promises";
import { isMainThread } from "node:worker_threads";
import { distributed, spawnFn, threadLocal } from "skein";
const where = isMainThread ? "main" : "thread";
const pool = threadLocal(() => "pool", (name) => console.log(where, name));
const cache = threadLocal(async () => (await pool.get()) && "cache", async (name) => {
	if (!isMainThread) await setTimeout(process.argv[2] === "slow" ? 3_200 : 10);
	console.log(where, name);
	if (process.argv[2] === "faults") throw new Error("the disk is full");
});
const stuck = threadLocal(() => 0, () => new Promise(() => undefined));
export const use = distributed(async () => {
	await cache.get();
	if (process.argv[2] === "faults") await stuck.get();
});
await spawnFn(use);
if (process.argv[2] !== "faults") await use();
if (process.argv[2] === "exit") process.exit(3);
`;

describe("when the program ends, values are disposed of, the newest first", () => {
	it.each([
		["by itself", ["app.js"], 0],
		["by process.exit()", ["app.js", "exit"], 3],
		["beside a node", ["node_modules/skein/bin/skein.js", "run", "app.js", "--nodes", "1"], 0],
	])("%s", async (_, command, exitCode) => {
		using project = userProject({ "app.js": PROGRAM });
		const { code, stdout, stderr } = await project.node(...command);
		expect({ code, stderr }).toEqual({ code: exitCode, stderr: "" });
		// The threads dispose of their values concurrently.
		const linesOf = (where: string): string[] => stdout.split("\n").filter((line) => line.startsWith(where));
		expect([...linesOf("main"), ...linesOf("thread")].join()).toBe("main cache,main pool,thread cache,thread pool");
	});

	it("even if that takes a node of `skein run` several seconds", async () => {
		using project = userProject({ "app.js": PROGRAM });
		const { stdout, stderr } = await project.skein("run", "app.js", "--nodes", "1", "--", "slow");
		expect({ stdout, stderr }).toEqual({ stdout: expect.stringContaining("thread cache"), stderr: "" });
	});

	it("even if a node of `skein run` still runs a call", async () => {
		using project = userProject({
			"app.js": `
				import { currentTask, distributed, spawnFn, threadLocal } from "skein";
				const rows = threadLocal(() => "rows", (name) => console.log("flushed", name));
				export const endless = distributed(async () => {
					await rows.get();
					currentTask().report("started");
					await new Promise(() => setInterval(() => undefined, 1000));
				});
				await spawnFn(endless).progress.next();
				process.exit(0);`,
		});
		const { stdout, stderr } = await project.skein("run", "app.js", "--nodes", "1");
		expect(stdout).toBe("flushed rows\n");
		expect(stderr).not.toContain("killing a node");
	});

	it("even if that takes a node of `skein cluster` several seconds, and `stop` prints the warnings", async () => {
		using project = userProject({
			"jobs.js": `
				import { setTimeout } from "node:timers/promises";
				import { distributed, threadLocal } from "skein";
				const rows = threadLocal(() => 0, () => setTimeout(3_100).then(() => Promise.reject(new Error("the disk is full"))));
				export const collect = distributed(() => rows.get());`,
		});
		await project.skein("cluster", "start", "--nodes", "1", "--entry", "jobs.js");
		const [{ address }] = JSON.parse((await project.skein("cluster", "status", "--json")).stdout);
		await project.skein("call", "my-app/collect", "--seed", address);
		expect((await project.skein("cluster", "stop")).stderr).toMatch(
			/THREAD_LOCAL_DISPOSE.*failed\nError: the disk is full/,
		);
	});

	it("even after one that fails and one that never finishes, which warnings name", async () => {
		using project = userProject({ "app.js": PROGRAM });
		const { code, stdout, stderr } = await project.node("app.js", "faults");
		expect({ code, stdout }).toEqual({ code: 0, stdout: "thread cache\nthread pool\n" });
		expect(stderr).toMatch(/SKEIN_THREAD_LOCAL_DISPOSE.*app\.js:6:\d+ failed\nError: the disk is full/);
		expect(stderr).toMatch(/SKEIN_THREAD_LOCAL_DISPOSE.*app\.js:11:\d+ was not disposed of within 5 s/);
	});
});

it("the example of the manual runs", async () => {
	const page = readFileSync(new URL("../../../docs/FUNCTIONS.md", import.meta.url), "utf8");
	using project = userProject({ "app.ts": /## Resources of a thread.*?```ts\n(.*?)```/s.exec(page)![1]! });
	expect(await project.node("--import", "skein/register", "app.ts")).toMatchObject({ code: 0, stderr: "" });
	expect(project.lines("audit.log")).toEqual(["signed in"]);
});

it("under vitest, values are disposed of with their runtime, or else after the test file", async () => {
	using project = userProject({
		"vitest.config.js": `import { skein } from "skein/vitest"; export default { plugins: [skein()], test: { globals: true } };`,
		"jobs.test.js": `import { appendFileSync } from "node:fs";
import { createRuntime, distributed, spawnFn, threadLocal } from "skein";
const note = (text) => appendFileSync("notes.txt", text + "\\n");
let made = 0;
const local = threadLocal(() => ++made, (id) => note("disposed " + id));
const use = distributed(() => local.get());
it("uses it", async () => {
	const runtime = await createRuntime();
	note([await spawnFn(use), await runtime.spawnFn(use), await spawnFn(use)]);
	await runtime.shutdown();
	note("shut down");
});`,
	});
	expect(await project.node(...RUN_VITEST)).toMatchObject({ code: 0 });
	expect(project.lines("notes.txt")).toEqual(["1,2,1", "disposed 2", "shut down", "disposed 1"]);
});

it("close() disposes of the value of the calling thread, and get() then makes another", async () => {
	const disposed: number[] = [];
	let made = 0;
	await using local = threadLocal(
		() => ++made,
		(value) => disposed.push(value),
	);
	expect([await local.get(), await local.get()]).toEqual([1, 1]);
	await local.close();
	expect([disposed, await local.get()]).toEqual([[1], 2]);
});

const events: string[] = [];
const model = threadLocal(
	async () => {
		const id = events.push("made");
		// This takes no real time.
		await new Promise((loaded) => setTimeout(loaded, 120_000));
		return id;
	},
	(id) => events.push(`disposed ${id}`),
);
export const useModel = distributed(() => model.get());

it("each start of a simulated node has its own value, which is made in simulated time", async () => {
	{
		await using cluster = createTestCluster({ nodes: 2 });
		const on = (node: string) => cluster.program.run(() => place().onNode(node).spawnFn(useModel));
		expect([await on("node-1"), await on("node-2"), await on("node-1")]).toEqual([1, 2, 1]);
		cluster.restart("node-1");
		await cluster.advance("30s");
		expect(await on("node-1")).toBe(3);
		expect(events).toEqual(["made", "made", "made"]);
	}
	expect(events.slice(3).toSorted()).toEqual(["disposed 1", "disposed 2", "disposed 3"]);
});
