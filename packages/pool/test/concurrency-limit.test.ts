// Tests the adaptive limit against a model of one thread, in which time passes only as the model says.
import { describe, expect, it } from "vitest";
import { ConcurrencyLimit } from "../src/host/concurrency-limit.js";

interface Burst {
	readonly calls: number;
	/** In milliseconds: each task first waits, and then computes. */
	readonly wait: number;
	readonly compute: number | ((index: number) => number);
	/** No task computes before this many have started. */
	readonly barrier?: number;
	/** Whether something else uses all the time that the tasks leave. */
	readonly isBusy?: boolean;
}

interface Task {
	readonly epoch: number;
	readonly readyAt: number;
	left: number;
}

const STEP = 1;
const TIMEOUT = 60_000;

/** Returns how long the burst took, and how many tasks were in flight when each one started. */
function run(limit: ConcurrencyLimit, { calls, wait, compute, barrier = 0, isBusy = false }: Burst) {
	const running: Task[] = [];
	const inFlight: number[] = [];
	let now = 0;
	for (; (inFlight.length < calls || running.length > 0) && now < TIMEOUT; now += STEP) {
		while (inFlight.length < calls && running.length < limit.value) {
			const left = typeof compute === "number" ? compute : compute(inFlight.length);
			inFlight.push(running.push({ epoch: limit.start(), readyAt: now + wait, left }));
		}
		let free = STEP;
		while (free > 0 && inFlight.length >= barrier && running.length > 0 && running[0]!.readyAt <= now) {
			const used = Math.min(free, running[0]!.left);
			free -= used;
			running[0]!.left -= used;
			if (running[0]!.left === 0) limit.finish(running.shift()!.epoch);
		}
		const idleMs = isBusy ? 0 : free;
		const isHeld = inFlight.length < calls;
		limit.update({ busyMs: STEP - idleMs, idleMs, hasTurned: free > 0, isHeld, isShared: false });
	}
	limit.reset();
	return { took: now, inFlight, peak: Math.max(...inFlight) };
}

const fresh = (): ConcurrencyLimit => new ConcurrencyLimit(undefined);
const WAITS = { calls: 2_500, wait: 200, compute: 0.02 };
const COMPUTES = { calls: 400, wait: 1, compute: 5 };

describe("tasks that compute", () => {
	it("are few, and keep the thread busy (C1)", () => {
		const { took, peak } = run(fresh(), COMPUTES);
		expect(peak).toBeLessThanOrEqual(4);
		expect(took).toBeLessThan(1.01 * 400 * 5);
	});

	it("are enough to fill a wait before it (C1)", () => {
		const limit = fresh();
		run(limit, { calls: 4, wait: 50, compute: 5 });
		const { took, peak } = run(limit, { calls: 1_000, wait: 50, compute: 5 });
		expect(peak).toBeLessThanOrEqual(30);
		expect(took).toBeLessThan(1.05 * 1_000 * 5);
	});

	it("stay few however long one of them blocks the thread (C3)", () => {
		const { peak } = run(fresh(), { calls: 12, wait: 1, compute: 2_000 });
		expect(peak).toBe(2);
	});

	it("are few at once after a burst that only waited (C5)", () => {
		const limit = fresh();
		run(limit, WAITS);
		expect(run(limit, COMPUTES).peak).toBeLessThanOrEqual(6);
	});

	it("become few when the calls of one burst turn from short to long", () => {
		const compute = (index: number): number => (index < 5_000 ? 0.02 : 5);
		const { inFlight } = run(fresh(), { calls: 6_500, wait: 0, compute });
		expect(Math.max(...inFlight.slice(-500))).toBeLessThanOrEqual(6);
	});

	it("become few at once, although the short ones had earned a large window (C6)", () => {
		const limit = fresh();
		const finish = (tasks: number, busyMs: number, idleMs: number): void => {
			for (let i = 0; i < tasks; i += 1) limit.finish(limit.start());
			limit.update({ busyMs, idleMs, hasTurned: true, isHeld: true, isShared: false });
		};
		for (let i = 0; i < 50; i += 1) finish(10, 1, 1);
		expect(limit.value).toBeGreaterThan(1_000);
		for (let i = 0; i < 30; i += 1) finish(1, 5, 0);
		expect(limit.value).toBeLessThanOrEqual(6);
	});

	it("do not keep the limit of earlier tasks that waited in a busy thread, even if it is never reached (C4)", () => {
		const limit = fresh();
		run(limit, { ...WAITS, wait: 20, isBusy: true });
		run(limit, { calls: 40, wait: 1, compute: 50 });
		expect(run(limit, { calls: 40, wait: 1, compute: 50 }).peak).toBeLessThanOrEqual(4);
	});
});

describe("tasks that wait", () => {
	it("all start within milliseconds, in the first burst and in later ones", () => {
		const limit = fresh();
		for (let burst = 0; burst < 2; burst += 1) expect(run(limit, WAITS).took).toBeLessThan(200 + 50 + 25);
	});

	it("all start although earlier ones computed", () => {
		const limit = fresh();
		run(limit, COMPUTES);
		expect(run(limit, { ...WAITS, wait: 1_000 }).peak).toBe(2_500);
	});

	it.each([false, true])("for each other never deadlock (C2); the thread is busy: %s", (isBusy) => {
		const limit = fresh();
		run(limit, COMPUTES);
		expect(run(limit, { calls: 4_000, wait: 0, compute: 0.01, barrier: 4_000, isBusy }).took).toBeLessThan(2_000);
	});

	it("become many alongside other work that keeps the thread busy (C4)", () => {
		// Two at a time would take 25 s.
		expect(run(fresh(), { ...WAITS, wait: 20, isBusy: true }).took).toBeLessThan(1_500);
		// A limit that only doubles would take over 4 s.
		expect(run(fresh(), { ...WAITS, isBusy: true }).took).toBeLessThan(3_200);
	});
});

it("short tasks start a whole batch at once", () => {
	const limit = fresh();
	const short = { calls: 1_000, wait: 0, compute: 0.002 };
	run(limit, short);
	expect(run(limit, short).peak).toBe(1_000);
});
