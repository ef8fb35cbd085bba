// Tests what a call costs. The tests count steps and do not measure time, so that a slow machine gives the same result.
// A busy machine can still split a batch, so the best of several turns counts. A change that breaks batching breaks it
// in all of them.
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createRuntime, type Runtime } from "skein";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { countWrites, type WriteCounter } from "../../support/count-writes.js";
import { runCommand } from "../../support/run-command.js";
import { fixture } from "../../support/start-node.js";
import { add, size } from "../fixtures/functions.js";

const CALLS = 1_000;
/** After this many calls, the pool knows how long the function takes, and passes on many calls at once. */
const WARM_UP = 20;
/** On a busy machine, some turns are interrupted. Of this many turns, at least one is not. */
const TRIES = 40;

async function oneTurn(runtime: Runtime): Promise<void> {
	const handles = Array.from({ length: CALLS }, (_, i) => runtime.spawnFn(add, i, 2));
	const sums = await Promise.all(handles);
	expect(sums).toEqual(sums.map((_, i) => i + 2));
}

/** Calls `count` for several turns, and returns the smallest value of each of its numbers. */
async function bestOf<K extends string>(
	turn: () => Promise<void>,
	count: () => Record<K, number>,
): Promise<Record<K, number>> {
	let best: Record<K, number> | undefined;
	for (let i = 0; i < TRIES; i += 1) {
		await turn();
		const now = count();
		const least = best ?? now;
		best = Object.fromEntries(
			Object.entries(now).map(([key]) => [key, Math.min(now[key as K], least[key as K])]),
		) as Record<K, number>;
	}
	return best!;
}

const folder = mkdtempSync(join(tmpdir(), "skein-test-"));
afterAll(() => rmSync(folder, { recursive: true }));

describe("a thousand calls of one turn to a thread of this node", () => {
	it("are posted in a handful of messages", async () => {
		await using runtime = await createRuntime({ pool: { threads: 1 } });
		for (let i = 0; i < WARM_UP; i += 1) await oneTurn(runtime);
		let before = runtime.metrics().messages;
		const { messages } = await bestOf(
			() => oneTurn(runtime),
			() => {
				const posted = runtime.metrics().messages - before;
				before += posted;
				return { messages: posted };
			},
		);
		// A thread that finishes before the turn is over is woken again, but only after twice as many calls. So there
		// are at most 5 messages for 44 KB.
		expect(messages).toBeLessThanOrEqual(5);
		expect(runtime.metrics().messages).toBeGreaterThan(0);
	});
});

describe("a thousand calls of one turn to a thread of another node", () => {
	let writes: WriteCounter;
	let node: Runtime;
	let program: Runtime;
	let cost: Record<"messages" | "writesOut" | "writesBack" | "bytesOut" | "bytesBack", number>;

	beforeAll(async () => {
		writes = countWrites();
		const pool = { threads: 1 };
		node = await createRuntime({ transport: "tcp://127.0.0.1:0", node: { name: "there" }, pool });
		program = await createRuntime({
			node: { name: "here" },
			pool: { threads: 0 },
			discovery: { static: [node.address] },
		});
		for (let i = 0; i < WARM_UP; i += 1) await oneTurn(program);
		writes.reset();
		let before = node.metrics().messages;
		cost = await bestOf(
			() => oneTurn(program),
			() => {
				// The side that has dialled writes first.
				const [out, back] = writes.counts();
				const messages = node.metrics().messages - before;
				before += messages;
				writes.reset();
				return {
					messages,
					writesOut: out!.writes,
					writesBack: back!.writes,
					bytesOut: out!.bytes / CALLS,
					bytesBack: back!.bytes / CALLS,
				};
			},
		);
	});
	it("one of which carries a megabyte sends that megabyte once", async () => {
		const values = new Float64Array(131_072).fill(1.5);
		writes.reset();
		expect(await program.spawnFn(size, values)).toBe(values.length);
		const [out] = writes.counts();
		// This includes the header, a few bytes that describe the array, and space to align its elements.
		expect(out!.bytes).toBeGreaterThan(values.byteLength);
		expect(out!.bytes).toBeLessThanOrEqual(values.byteLength + 256);
	});

	afterAll(async () => {
		writes.restore();
		await program.shutdown();
		await node.shutdown();
	});

	it("leave in two writes", () => {
		expect(cost.writesOut).toBeGreaterThan(0);
		// Usually there are 2 writes: one after 512 frames, and one at the end of the turn. With 3, there may also be a
		// report of the load.
		expect(cost.writesOut).toBeLessThanOrEqual(3);
	});

	it("are handed to the thread in a handful of messages", () => {
		// Usually there are 0 or 1, as above. There are 2 if the socket delivers the frames in two chunks of 64 KB.
		expect(cost.messages).toBeLessThanOrEqual(3);
		expect(node.metrics().messages).toBeGreaterThan(0);
	});

	it("get their replies in a handful of writes", () => {
		expect(cost.writesBack).toBeGreaterThan(0);
		// Usually there are 1 or 2, and 4 on a busy machine. A thread lets a finished reply wait for a quarter of a
		// millisecond, and a thousand calls take one or two.
		expect(cost.writesBack).toBeLessThanOrEqual(10);
	});

	it("cost little more than their headers on the wire, both ways", () => {
		// A header of 32 bytes, and one or two small numbers. The measured values are 36.7 and 34.7.
		expect(cost.bytesOut).toBeGreaterThan(32);
		expect(cost.bytesOut).toBeLessThanOrEqual(40);
		expect(cost.bytesBack).toBeGreaterThan(32);
		expect(cost.bytesBack).toBeLessThanOrEqual(38);
	});
});

describe("the work that a call costs", () => {
	interface Cost {
		readonly collections: number;
		readonly entered: number;
		readonly enteredInThread: number;
		readonly allocated: number;
		readonly kept: number;
		readonly keptInBuffers: number;
	}

	/**
	 * What one of a thousand calls of a turn costs: the functions that the main thread and the worker
	 * thread enter for it, and the bytes of heap that the main thread takes. `unix` is for the caller and the node
	 * together. Whoever needs more for each call changes these numbers, and says why in the commit.
	 */
	const BUDGET = {
		local: { entered: 179, enteredInThread: 128, allocated: 2_000 },
		unix: { entered: 307, enteredInThread: 128, allocated: 2_200 },
	};

	/** With a young generation of this size, nothing is collected while ten thousand calls are counted. */
	const room = ["--min-semi-space-size=128", "--max-semi-space-size=128"];

	it.each(["local", "unix"] as const)("stays within its budget, and its memory is given back: %s", async (where) => {
		// Code that V8 optimizes in the background while the count begins may hide the functions that it inlines.
		const flags = ["--expose-gc", "--no-concurrent-recompilation", ...room];
		const args = [...flags, fixture("call-budget.mjs"), where, join(folder, "budget")];
		const { code, stdout, stderr } = await runCommand(process.execPath, args);
		expect(code, stderr).toBe(0);
		const cost = JSON.parse(stdout) as Cost;
		const { entered, enteredInThread, allocated } = BUDGET[where];
		// A busy machine splits a turn now and then, which costs a few functions.
		expect(cost.entered / entered, `${cost.entered} functions`).toBeLessThan(1.01);
		expect(cost.enteredInThread / enteredInThread, `${cost.enteredInThread} functions`).toBeLessThan(1.02);
		// How much V8 allocates also depends on what it has compiled by then.
		expect(cost.allocated).toBeLessThan(allocated);
		// A budget that is higher than the cost would allow the next change to add to it.
		expect(cost.entered / entered, `only ${cost.entered} functions`).toBeGreaterThan(0.98);
		expect(cost.collections).toBe(0);
		// Tables that keep their size and compiled code leave a few bytes. A leak of one object per call would be 50.
		expect(cost.kept).toBeLessThanOrEqual(40);
		// Buffers that are used again may have grown once, which is 4 MiB for ten thousand calls.
		expect(cost.keptInBuffers).toBeLessThanOrEqual(400);
	});
});

describe("the system calls of a lone call", () => {
	const STRACE = "/usr/bin/strace";
	/**
	 * For all threads of caller and node together. Each passage to another thread or over a socket is one write and one read, and
	 * each turn of an event loop one or two polls. The locks of the threads (futex) are non-deterministic, and are not counted.
	 */
	const BUDGET = {
		local: { write: 2, read: 2, poll: 4, other: 0 },
		unix: { write: 4, read: 4, poll: 7, other: 0 },
	};
	const kindOf = (name: string): string =>
		/^(write|read)v?$/.exec(name)?.[1] ?? (/^epoll_p?wait/.test(name) ? "poll" : "other");

	it.for(["local", "unix"] as const)("stay within their budget: %s", async (where, context) => {
		if (!existsSync(STRACE)) context.skip("missing strace: apt-get install strace");
		const trace = join(folder, `trace-${where}`);
		// Some virtual machines have no way to read the clock without a system call.
		const flags = ["-f", "-qq", "-e", "trace=!futex,clock_gettime", "-o", trace];
		// On one core, no thread spins.
		const core = /Cpus_allowed_list:\s*(\d+)/.exec(readFileSync("/proc/self/status", "utf8"))![1]!;
		const program = ["taskset", "-c", core, process.execPath, fixture("lone-calls.mjs"), where, join(folder, "lone")];
		const { code, stderr } = await runCommand(STRACE, [...flags, ...program]);
		expect(code, stderr).toBe(0);
		const traces = readFileSync(trace, "utf8").split("getppid(").slice(-200, -1);
		const calls = traces.map((text) => [...text.matchAll(/^\d+ +(\w+)\(/gm)].map(([, name]) => kindOf(name!)));
		// Timers and the collector add to some calls, so the one in the middle counts.
		const usual = (kind: string): number =>
			calls.map((kinds) => kinds.filter((one) => one === kind).length).sort((a, b) => a - b)[100]!;
		for (const [kind, most] of Object.entries(BUDGET[where])) expect(usual(kind), kind).toBeLessThanOrEqual(most);
		expect(usual("write")).toBeGreaterThanOrEqual(BUDGET[where].write / 2);
	});
});
