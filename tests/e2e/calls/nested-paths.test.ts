// Tests that nested calls keep their promises on both paths: through the node, and inside their thread.
import { createRuntime, type Runtime, type SkeinConfig } from "skein";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { blockOnChild, everStays, fib, occupy, play, type Scenario } from "../fixtures/nested-paths.js";

const CANCELLED = "SKEIN_TASK_CANCELLED";

describe.each([
	{ path: "through the node", direct: false },
	{ path: "inside a thread", direct: true },
])("nested calls $path", ({ direct }) => {
	let runtime: Runtime;
	beforeAll(async () => {
		runtime = await createRuntime({ pool: { threads: 1, direct } });
	});
	afterAll(() => runtime.shutdown());

	it("are in the metrics when their root has returned", async () => {
		expect(await runtime.spawnFn(fib, 12)).toBe(144);
		expect(runtime.metrics().completed).toBe(465);
	});

	it("do not deadlock when more than 4,096 parents wait", async () => {
		expect(await runtime.spawnFn(fib, 20)).toBe(6_765);
	});

	it.each<[string, Scenario, unknown]>([
		["get and return copies", "copies", [[1], [2]]],
		["report errors and unsendable results", "errors", ["RangeError: no", "SKEIN_CODEC_UNSENDABLE"]],
		["have the ids of their handles", "ids", true],
		["start in order, also when some need the node", "order", 8_207],
		["never run if they are aborted at once", "abortBeforeStart", [CANCELLED, false]],
		["are aborted with their parent, unless they are detached", "abortTree", [CANCELLED, CANCELLED, "survives"]],
		["continue when their parent has returned", "outlivesParent", "ran"],
		["inherit the deadline", "deadline", true],
		["and timers are not starved by an endless chain", "endlessChain", true],
		["come under the limits of the node once they await a timer", "limits", false],
	])("%s", async (_, scenario, result) => {
		expect(await runtime.spawnFn(play, scenario)).toEqual({ stays: direct, result });
	});

	it.each(["timeout", "retries", "tasks"] as const)("with the option %s go through the node", async (option) => {
		expect(await runtime.spawnFn(everStays, option)).toBe(false);
	});
});

async function start(config: SkeinConfig): Promise<Runtime> {
	const runtime = await createRuntime(config);
	onTestFinished(() => runtime.shutdown());
	return runtime;
}

it("a thread that becomes idle takes the call for which a blocked parent waits", async () => {
	const runtime = await start({ pool: { threads: 2 } });
	const word = new Int32Array(new SharedArrayBuffer(4));
	void runtime.spawnFn(occupy, word);
	await expect.poll(() => Atomics.load(word, 0), { timeout: 60_000 }).toBe(1);
	expect(await runtime.spawnFn(blockOnChild, word)).toEqual({ stays: true, hasMoved: true });
	expect(await runtime.spawnFn(fib, 17)).toBe(1_597);
});

it("a thread is replaced when a nested task holds it in native code after the abort of its root", async () => {
	const runtime = await start({ node: { stopGrace: "50ms" }, pool: { threads: 1 } });
	const bystander = runtime.spawnFn(play, "bystander");
	const outcome = bystander.outcome();
	await bystander.progress.next();
	const root = runtime.spawnFn(play, "native");
	await root.progress.next();
	root.abort();
	expect(await outcome).toMatchObject({ status: "lost" });
});

it("no call stays in a thread whose tasks the node counts", async () => {
	const runtime = await start({ pool: { threads: 1, recycle: { tasks: 1_000 } } });
	expect(await runtime.spawnFn(everStays, "plain")).toBe(false);
});
