// `pool.recycle` replaces threads without losing a call, and `warmUp` prepares threads before their first one.
import { readFileSync } from "node:fs";
import { createRuntime, type Runtime, type SkeinConfig, spawnActor, stopActor } from "skein";
import { describe, expect, it } from "vitest";
import { makePipe } from "../../support/make-pipe.js";
import { userProject } from "../../support/user-project.js";
import {
	askForNewThread,
	awaitPipe,
	echoAll,
	leak,
	nestCalls,
	ones,
	startAndReturn,
	sumFloats,
	Tally,
	whichThread,
} from "../fixtures/pool-tasks.js";

type Limits = NonNullable<NonNullable<SkeinConfig["pool"]>["recycle"]>;

const recycling = (recycle: Limits): Promise<Runtime> => createRuntime({ pool: { threads: 1, recycle } });

/** How many times each value occurs, in the order of their first occurrence. */
const countsOf = (values: readonly number[]): number[] =>
	[...new Set(values)].map((value) => values.filter((one) => one === value).length);

it("a thread that asks for it is replaced without pool.recycle, and completes its call", async () => {
	await using runtime = await createRuntime({ pool: { threads: 1 } });
	expect(await runtime.spawnFn(askForNewThread)).not.toBe(await runtime.spawnFn(whichThread));
	expect(runtime.metrics().threadsLost).toBe(0);
});

describe("pool.recycle", () => {
	it("gives each thread no more than `tasks` calls of a burst, also those with large arguments", async () => {
		await using runtime = await recycling({ tasks: 40 });
		const calls = Array.from({ length: 100 }, (_, i) =>
			runtime.spawnFn(whichThread, new Uint8Array(i % 2 === 0 ? 1 : 20_000)),
		);
		expect(countsOf(await Promise.all(calls))).toEqual([40, 40, 20]);
		expect(runtime.metrics().threadsLost).toBe(0);
	});

	it("completes a call that moves between threads while they start", async () => {
		await using runtime = await createRuntime({ pool: { threads: 2, recycle: { tasks: 1 } } });
		expect(await runtime.spawnFn(whichThread)).not.toBe(await runtime.spawnFn(whichThread));
	});

	it("replaces a thread after the task that takes it over `memory`", async () => {
		await using runtime = await recycling({ memory: "300Mi" });
		const threads: number[] = [];
		for (let i = 0; i < 4; i += 1) threads.push(await runtime.spawnFn(leak, 160));
		expect(countsOf(threads)).toEqual([2, 2]);
	});

	it("lets an old thread finish its task and its stream while the new one takes calls", async () => {
		await using pipe = makePipe();
		await using runtime = await recycling({ tasks: 2 });
		const slow = runtime.spawnFn(awaitPipe, pipe.path);
		async function* values(): AsyncGenerator<number> {
			yield 1;
			yield await slow;
		}
		const stream = runtime.spawnStream(echoAll, values());
		await pipe.opened();
		expect((await stream.next()).value).toBe(1);
		const next = await runtime.spawnFn(whichThread);
		await pipe.release();
		expect((await stream.next()).value).toBe(await slow);
		expect(await slow).not.toBe(next);
	});

	it("does not abort a call that a finished task has made", async () => {
		await using pipe = makePipe();
		await using runtime = await recycling({ tasks: 1 });
		await runtime.spawnFn(startAndReturn, pipe.path);
		await pipe.opened();
		await runtime.spawnFn(whichThread);
		await pipe.release();
		await expect.poll(() => readFileSync(`${pipe.path}.note`, "utf8")).toBe("finished");
	});

	it("does not deadlock when more tasks wait for each other than old threads may stay", async () => {
		await using runtime = await recycling({ tasks: 1 });
		expect(countsOf(await runtime.spawnFn(nestCalls, 4))).toEqual([1, 1, 3]);
	});

	it("ends a thread when its last actor has ended, and makes later actors in a new one", async () => {
		await using runtime = await recycling({ tasks: 3 });
		await runtime.run(async () => {
			const tally = spawnActor(Tally);
			const old = await tally.thread();
			await expect.poll(() => runtime.spawnFn(whichThread)).not.toBe(old);
			expect(await tally.thread()).toBe(old);
			await stopActor(tally);
			const threadOfNewActor = async (): Promise<number> => {
				const later = spawnActor(Tally);
				const thread = await later.thread();
				await stopActor(later);
				return thread;
			};
			await expect.poll(threadOfNewActor).not.toBe(old);
			expect(runtime.metrics().threadsLost).toBe(0);
		});
	});

	it("keeps actors and kept results", async () => {
		await using runtime = await recycling({ tasks: 1 });
		await runtime.run(async () => {
			const tally = spawnActor(Tally);
			expect(await tally.add()).toBe(1);
			const kept = runtime.spawnFn(ones, 1_000_000).keep();
			for (const count of [2, 3, 4]) {
				expect(await runtime.spawnFn(sumFloats, kept)).toBe(1_000_000);
				expect(await tally.add()).toBe(count);
			}
		});
	});
});

describe("warmUp", () => {
	const FILES = {
		"jobs.ts": `import { appendFileSync } from "node:fs";
import { isMainThread } from "node:worker_threads";
import { actor, distributed } from "skein";
if (!isMainThread) appendFileSync("log", "loaded\\n");
export const job = distributed(() => appendFileSync("log", "ran\\n"));
@actor()
export class Room {}`,
		"other.ts": `import { distributed } from "skein";
export const other = distributed(() => "other");`,
		"broken.ts": `import { isMainThread } from "node:worker_threads";
import { distributed } from "skein";
if (!isMainThread) throw new Error("no model");
export const broken = distributed(() => 1);`,
	};
	const program = (body: string) =>
		userProject({
			...FILES,
			"main.ts": `import { createRuntime } from "skein";
import { broken } from "./broken.ts";
import { job, Room } from "./jobs.ts";
import { other } from "./other.ts";
${body}`,
		});

	it("loads the module once in every thread, and runs nothing", async () => {
		using project = program(`const runtime = await createRuntime({ pool: { threads: 2 } });
await runtime.warmUp(job, Room);
await runtime.warmUp(job);
await runtime.warmUp();
process.exit();`);
		expect(await project.skein("run", "main.ts")).toMatchObject({ code: 0, stderr: "" });
		expect(project.lines("log")).toEqual(["loaded", "loaded"]);
	});

	it("also loads it in a replacement, rejects for a module that fails, and does not keep the process alive", async () => {
		using project = program(`const runtime = await createRuntime({ pool: { threads: 1 } });
await runtime.warmUp(job);
await runtime.warmUp(broken).catch((error) => console.log(error.code, error.message));
console.log(await runtime.spawnFn(other));`);
		const { code, stdout } = await project.skein("run", "main.ts");
		expect([code, stdout]).toEqual([0, expect.stringMatching(/^SKEIN_FUNCTION_LOAD .*no model\nother\n$/)]);
		expect(project.lines("log")).toEqual(["loaded", "loaded"]);
	});
});
