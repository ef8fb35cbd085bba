// An outcome never waits for a thread that native code holds, and ending a thread never aborts the process.
import { createRuntime } from "skein";
import { describe, expect, it, vi } from "vitest";
import { makePipe } from "../../support/make-pipe.js";
import { userProject } from "../../support/user-project.js";
import { readPipe, readPipeLater, reportAndHang, whichThread } from "../fixtures/pool-tasks.js";

const ONE_THREAD = { pool: { threads: 1 } };

describe("while a task is in a system call", () => {
	it.each(["kill", "abort"] as const)("%s() settles every handle of its thread, and later calls run", async (stop) => {
		await using pipe = makePipe();
		await using runtime = await createRuntime(ONE_THREAD);
		const neighbour = runtime.spawnFn(reportAndHang);
		await neighbour.progress.next();
		const stuck = runtime.spawnFn(readPipe, pipe.path);
		await pipe.opened();
		const queued = runtime.spawnFn(whichThread);
		stuck[stop]();
		expect((await stuck.outcome()).status).toBe("cancelled");
		await expect(neighbour).rejects.toMatchObject({ code: "SKEIN_TASK_LOST", mayHaveRun: true });
		expect(await queued).toBeGreaterThan(0);
		await pipe.release();
	});

	it("abort() settles its handle, and spares the others, if the thread cannot say which task blocks it", async () => {
		using warnings = vi.spyOn(process, "emitWarning").mockReturnValue();
		await using pipe = makePipe();
		await using runtime = await createRuntime(ONE_THREAD);
		const neighbour = runtime.spawnFn(reportAndHang);
		await neighbour.progress.next();
		const stuck = runtime.spawnFn(readPipeLater, pipe.path);
		await pipe.opened();
		stuck.abort();
		expect((await stuck.outcome()).status).toBe("cancelled");
		await expect.poll(() => warnings.mock.calls.join()).toMatch(/native code has blocked .* 1 other call waits/);
		expect(neighbour.status).toBe("running");
		await pipe.release();
		expect(await runtime.spawnFn(whichThread)).toBeGreaterThan(0);
		neighbour.abort();
	});

	it("abort() settles every handle of such a thread with pool.replaceBlocked", async () => {
		await using pipe = makePipe();
		await using runtime = await createRuntime({ pool: { threads: 1, replaceBlocked: true } });
		const neighbour = runtime.spawnFn(reportAndHang);
		await neighbour.progress.next();
		const stuck = runtime.spawnFn(readPipeLater, pipe.path);
		await pipe.opened();
		stuck.abort();
		expect((await stuck.outcome()).status).toBe("cancelled");
		await expect(neighbour).rejects.toMatchObject({ code: "SKEIN_TASK_LOST", mayHaveRun: true });
		expect(await runtime.spawnFn(whichThread)).toBeGreaterThan(0);
		await pipe.release();
	});

	it("a warning says why the process cannot exit", async () => {
		using warnings = vi.spyOn(process, "emitWarning").mockReturnValue();
		await using pipe = makePipe();
		await using runtime = await createRuntime(ONE_THREAD);
		const stuck = runtime.spawnFn(readPipe, pipe.path);
		await pipe.opened();
		stuck.kill();
		await stuck.outcome();
		await expect.poll(() => warnings.mock.calls.join()).toMatch(/readPipe.* cannot exit/);
		await pipe.release();
	});

	it("shutdown() resolves", async () => {
		await using pipe = makePipe();
		const runtime = await createRuntime(ONE_THREAD);
		const stuck = runtime.spawnFn(readPipe, pipe.path).outcome();
		await pipe.opened();
		await runtime.shutdown();
		expect((await stuck).status).toBe("cancelled");
	});
});

const range = (length: number): number[] => Array.from({ length }, (_, i) => i);
const NAMES = range(4_000).map((i) => `name${i}`);

/** Every name is looked up in every module, so nearly all the time of `require("./slow.mjs")` is spent on linking. */
const SLOW_TO_LINK = {
	"package.json": '{ "name": "my-app", "type": "commonjs" }',
	...Object.fromEntries(range(100).map((i) => [`${i}.mjs`, `export const own${i} = 0;`])),
	"names.mjs": NAMES.map((name) => `export const ${name} = 0;`).join("\n"),
	"all.mjs": [...range(100), "names"].map((file) => `export * from "./${file}.mjs";`).join("\n"),
	"slow.mjs": `import { ${NAMES.join(", ")} } from "./all.mjs";`,
	"jobs.js": `const { currentTask, distributed } = require("skein");
exports.link = distributed({ id: "my-app/link", module: require("node:url").pathToFileURL(__filename).href }, () => {
	for (let i = 0; i < 100; i += 1) require("./" + i + ".mjs");
	require("./names.mjs");
	currentTask().report("linking");
	require("./slow.mjs");
});`,
	"app.js": `const { Runtime, spawnFn } = require("skein");
const handle = spawnFn(require("./jobs.js").link);
const ways = { exit: () => process.exit(), kill: () => handle.kill(), shutdown: () => Runtime.current().shutdown() };
handle.outcome();
// No code runs during the linking that could report it. Processor time shows it, however busy the machine is.
handle.progress.next().then(() => {
	const before = process.cpuUsage();
	const poll = () => (process.cpuUsage(before).user < 40_000 ? setTimeout(poll, 2) : ways[process.argv[2]]());
	poll();
});`,
};

it.each(["exit", "kill", "shutdown"])(
	"%s while a thread requires an ES module does not abort the process",
	async (way) => {
		using project = userProject(SLOW_TO_LINK);
		const { code, stderr } = await project.node("app.js", way);
		expect([code, stderr]).toEqual([0, expect.not.stringContaining("FATAL")]);
	},
);
