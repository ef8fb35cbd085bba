// Tests that a service survives calls that never end: their threads are replaced, and other calls continue.
import { mkdtempSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createRuntime, isSkeinError, type Runtime } from "skein";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { fixture, type NodeProcess, startNode } from "../../support/start-node.js";
import { ENDLESS, hang, isValid, killOwnCall, waitOnce, workedIn } from "../fixtures/runaway.js";

/** In all, on one node or on two. */
const THREADS = 8;
/** For how long the calls are made. `RUNAWAY_SECONDS=60 npx vitest run tests/e2e/calls/runaway-tasks.test.ts` is a longer test. */
const SECONDS = Number(process.env.RUNAWAY_SECONDS ?? 2);
let program: Runtime;

async function startNodes(): Promise<NodeProcess[]> {
	const directory = mkdtempSync(join(tmpdir(), "skein-runaway-"));
	const options = ["--entry", fixture("runaway.ts"), "--threads", String(THREADS / 2)];
	return Promise.all(["a", "b"].map((name) => startNode(name, `unix://${join(directory, name)}`, ...options)));
}

/** The megabytes that the processes have now. */
const memoryOf = (pids: readonly number[]): number =>
	pids
		.map((pid) => Number(/VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, "latin1"))![1]) / 1_000)
		.reduce((sum, more) => sum + more);

interface Load extends Record<"good" | "bad", string[]> {
	/** The megabytes after each call that did not end. */
	readonly memory: number[];
}

/** Makes calls that end, and some that do not, one after the other. Returns how each kind ended. */
async function mixedLoad(callers: number, pids: readonly number[]): Promise<Load> {
	const ends: Load = { good: [], bad: [], memory: [] };
	const until = performance.now() + 1_000 * SECONDS;
	const place = program.place();
	const caller = async (kind: "good" | "bad"): Promise<void> => {
		while (performance.now() < until) {
			const call = place
				.withTimeout(kind === "bad" ? "500ms" : "30s")
				.spawnFn(isValid, kind === "bad" ? ENDLESS : "aaa");
			ends[kind].push(await call.then(String, (error: unknown) => (isSkeinError(error) ? error.code : String(error))));
			if (kind === "bad") ends.memory.push(memoryOf(pids));
		}
	};
	await Promise.all([caller("bad"), ...Array.from({ length: callers }, () => caller("good"))]);
	return ends;
}

describe.each(["threads", "two nodes"] as const)("calls on %s that do not end", (place) => {
	let nodes: NodeProcess[] = [];
	beforeAll(async () => {
		if (place === "two nodes") nodes = await startNodes();
		const threads = place === "threads" ? THREADS : 0;
		program = await createRuntime({ pool: { threads }, discovery: { static: nodes.map(({ address }) => address) } });
	});
	afterAll(async () => {
		await program.shutdown();
		await Promise.all(nodes.map((node) => node.kill()));
	});

	/** Waits until as many threads work as there should be. */
	async function untilAllWork(): Promise<void> {
		const used = new Set<string>();
		while (used.size < THREADS) {
			for (const thread of await Promise.all(Array.from({ length: 2 * THREADS }, () => program.spawnFn(workedIn))))
				used.add(thread);
		}
	}

	it("release what they hold if they only wait, and end no thread", async () => {
		const running = Array.from({ length: 8 }, () => program.spawnFn(hang));
		await program.spawnFn(workedIn);
		for (const call of running) call.abort();
		const ends = await Promise.all(running.map((call) => call.outcome()));
		expect(new Set(ends.map(({ status }) => status))).toEqual(new Set(["cancelled"]));
		await program.place().withResources({ cpu: 1 }).spawnFn(workedIn);
		expect(program.metrics().threadsLost).toBe(0);
	});

	it("cost no idempotent call of their thread, because that is retried", async () => {
		const neighbour = Array.from({ length: 2 * THREADS }, () => program.spawnFn(waitOnce));
		await Promise.all(neighbour.map(({ progress }) => progress.next()));
		// A single one would go to the thread with the fewest tasks, which may have none.
		const limited = program.place().withTimeout("1s");
		await Promise.all(Array.from({ length: THREADS }, () => limited.spawnFn(isValid, ENDLESS).outcome()));
		expect(await Promise.race(neighbour)).toBe("retried");
		for (const call of neighbour) call.abort();
		await Promise.all(neighbour.map((call) => call.outcome()));
	});

	it("fail at their deadline, and their threads are replaced while other calls continue", async () => {
		await untilAllWork();
		const pids = [process.pid, ...nodes.map(({ child }) => child.pid!)];
		const { good, bad, memory } = await mixedLoad(3, pids);
		expect(new Set(bad)).toEqual(new Set(["SKEIN_TASK_DEADLINE"]));
		expect(new Set(good)).toEqual(new Set(["true"]));
		expect(good.length).toBeGreaterThan(bad.length);
		const early = memory.slice(0, Math.ceil(memory.length / 2));
		if (process.env.RUNAWAY_SECONDS !== undefined)
			console.log(
				`${place}: ${good.length} good calls, ${bad.length} bad ones; ${memory.map(Math.round).join(" ")} MB`,
			);
		// A thread that remains has more than 20 MB.
		expect(memory.at(-1)).toBeLessThan(Math.max(...early) + 5 * bad.length + 50);
		await untilAllWork();
	});
});

it("an idempotent task that always has its own thread terminated causes a warning", async () => {
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	await using runtime = await createRuntime({ pool: { threads: 1 } });
	expect(await runtime.spawnFn(killOwnCall, 11)).toBe("retried too often");
	expect(warn).toHaveBeenCalledWith(expect.stringContaining("killOwnCall was retried 10 times"), expect.anything());
});
