// Tests deadlines over real links. The nodes are in this process, so that the test can count what they still hold.
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createRuntime, isSkeinError, type JoinHandle, type Runtime } from "skein";
import { advance, pause, resume } from "skein/sync";
import { afterAll, afterEach, beforeEach, describe, expect, it } from "vitest";
import {
	ancestor,
	codeOfChild,
	countsHere,
	lateCodes,
	outlivesItsTime,
	sleeper,
	timeLeft,
	timesOfFamily,
} from "../fixtures/families.js";
import { blockUntil, spin } from "../fixtures/functions.js";

/** In milliseconds. It is longer than a test may take, so it ends only when the test skips it. */
const TIMEOUT = 600_000;
const directory = mkdtempSync(join(tmpdir(), "skein-deadlines-"));
let node: Runtime;
let program: Runtime;
let rounds = 0;

beforeEach(async () => {
	rounds += 1;
	node = await createRuntime({
		transport: `unix://${join(directory, String(rounds))}`,
		// A skipped timeout must not end a blocked thread.
		node: { name: "node", stopGrace: "1h" },
		pool: { threads: 1 },
	});
	program = await createRuntime({
		node: { name: "program" },
		pool: { threads: 0 },
		discovery: { static: [node.address] },
	});
});
afterEach(async () => {
	await program.shutdown();
	await node.shutdown();
});
afterAll(() => rmSync(directory, { recursive: true, force: true }));

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
const codeOf = (handle: JoinHandle<unknown>): PromiseLike<string> =>
	handle.then(
		() => "none",
		(error: unknown) => (isSkeinError(error) ? error.code : String(error)),
	);
async function untilIdle(): Promise<void> {
	while (node.metrics().running > 0 || node.metrics().pending > 0) await turn();
}
async function skipTimeout(): Promise<void> {
	pause();
	await advance(TIMEOUT);
	resume();
}

describe("10,000 deadlines of a millisecond against a task that sleeps", () => {
	it("are errors at the caller, stop every task that had begun, and leave nothing behind", async () => {
		await program.spawnFn(countsHere);
		const before = process.getActiveResourcesInfo().length;
		const codes = new Map<string, number>();
		for (let round = 0; round < 20; round += 1) {
			const brief = program.place().withTimeout(1);
			const all = await Promise.all(Array.from({ length: 500 }, () => codeOf(brief.spawnFn(sleeper))));
			for (const code of all) codes.set(code, (codes.get(code) ?? 0) + 1);
		}
		expect(Object.fromEntries(codes)).toEqual({ SKEIN_TASK_DEADLINE: 10_000 });
		await untilIdle();
		const { started, stopped } = await program.spawnFn(countsHere);
		expect(stopped).toBe(started);
		expect(started).toBeGreaterThan(0);
		expect(program.metrics().pending).toBe(0);
		// The report of the node arrives a little later.
		while (program.nodes().some(({ running }) => running > 0)) await turn();
		expect(process.getActiveResourcesInfo().length).toBeLessThanOrEqual(before + 1);
	});
});

describe("a task's deadline", () => {
	it("is what its children have at most, and less where they have a limit of their own (W76)", async () => {
		const [own, inherited, limited] = await program.place().withTimeout(TIMEOUT).spawnFn(timesOfFamily);
		expect(own).toBeLessThanOrEqual(TIMEOUT);
		expect(inherited).toBeGreaterThan(0);
		expect(inherited).toBeLessThanOrEqual(own!);
		expect(limited).toBeLessThanOrEqual(TIMEOUT / 2);
	});

	it("is unknown where nobody set one", async () => {
		expect((await program.spawnFn(timesOfFamily)).slice(0, 2)).toEqual([undefined, undefined]);
	});

	it("may stand in the configuration of the node, for the calls of tasks, too", async () => {
		const functions = { "skein-e2e/timeLeft": { timeout: TIMEOUT } };
		const configured = await createRuntime({ functions, node: { name: "configured" }, pool: { threads: 1 } });
		await configured.spawnFn(countsHere);
		const start = performance.now();
		const [own, inherited] = await configured.spawnFn(timesOfFamily);
		expect(own).toBeUndefined();
		// A deadline may be rounded each time it is passed on.
		expect(inherited).toBeGreaterThanOrEqual(TIMEOUT - (performance.now() - start) - 10);
		expect(inherited).toBeLessThanOrEqual(TIMEOUT);
		await configured.shutdown();
	});

	it("does not count the time that the call waited for a thread (W74)", async () => {
		const hog = program.spawnFn(spin, 60);
		// These calls fill the queue that a thread gets in advance.
		const fill = Array.from({ length: 20 }, () => program.spawnFn(spin, 5));
		const left = await program.place().withTimeout(TIMEOUT).spawnFn(timeLeft);
		expect(left).toBeLessThan(TIMEOUT - 60);
		await Promise.all([hog, ...fill]);
	});

	it("of a call that a task made arrives there as a deadline", async () => {
		expect(await program.spawnFn(codeOfChild, 5)).toBe("SKEIN_TASK_DEADLINE");
		await untilIdle();
	});

	it("ends its children and lets it make no more", async () => {
		await program.spawnFn(timeLeft);
		const handle = program.place().withTimeout(TIMEOUT).spawnFn(outlivesItsTime);
		const code = codeOf(handle);
		await expect.poll(async () => await program.spawnFn(countsHere)).toEqual({ started: 1, stopped: 0 });
		await skipTimeout();
		expect(await code).toBe("SKEIN_TASK_DEADLINE");
		await untilIdle();
		const [first, second] = await program.spawnFn(lateCodes);
		// The deadline of the child and the end of the parent come at the same moment, so either may be reported.
		expect(["SKEIN_TASK_DEADLINE", "SKEIN_TASK_CANCELLED"]).toContain(first);
		expect(["SKEIN_TASK_DEADLINE", "SKEIN_TASK_CANCELLED"]).toContain(second);
	});

	it("settles the handle on time although the task holds its thread, and says that it is a deadline", async () => {
		await program.spawnFn(timeLeft);
		const [begun, end] = [join(directory, "begun"), join(directory, "end")];
		const code = codeOf(program.place().withTimeout(TIMEOUT).spawnFn(blockUntil, begun, end));
		const after = program.spawnFn(timeLeft);
		await expect.poll(() => [existsSync(begun), node.metrics().running]).toEqual([true, 2]);
		await skipTimeout();
		expect(await code).toBe("SKEIN_TASK_DEADLINE");
		expect(after.isFinished()).toBe(false);
		expect(node.metrics().running).toBe(2);
		writeFileSync(end, "");
		await after;
		expect(node.metrics().running).toBe(0);
	});

	it("settles the handle of a task that was aborted and does not stop as cancelled", async () => {
		const other = await createRuntime({
			node: { name: "other", labels: { at: "other" } },
			pool: { threads: 1 },
			discovery: { static: [node.address] },
		});
		await program.spawnFn(timeLeft);
		await other.place().withNodeSelector({ at: "other" }).spawnFn(timeLeft);
		const gate = join(directory, "gate");
		const limited = program.place().onNode("node").withTimeout(TIMEOUT);
		const handle = limited.spawnFn(ancestor, { at: ["other"], blocksUntil: gate });
		const code = codeOf(handle);
		while (other.metrics().running === 0) await turn();
		handle.abort();
		await expect.poll(() => other.metrics().running).toBe(0);
		await skipTimeout();
		expect(await code).toBe("SKEIN_TASK_CANCELLED");
		expect(node.metrics().running).toBe(1);
		writeFileSync(gate, "");
		await untilIdle();
		await other.shutdown();
	});
});
