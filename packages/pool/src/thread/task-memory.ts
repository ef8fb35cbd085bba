/**
 * Determines how many tasks of a function may be in flight in this thread, from the memory that they use. The node asks when calls wait
 * because the current limit is reached (`MemoryLimits`).
 *
 * The memory of one task is the growth of heap and buffers since a sample with fewer tasks, divided by the number of tasks added.
 *
 * M1  tasks count as large only if memory has grown with additional tasks, between two garbage collections. So memory that modules and
 *     actors allocated earlier does not count.
 * M2  tasks that wait for a Skein operation do not count against a limit.
 * M3  no limit is final. After a delay the thread takes twice as many tasks, and measures again. So tasks that wait for each other in ways
 *     that Skein cannot see never deadlock.
 * M4  a thread that this function alone keeps busy, and that allocates much, takes more tasks only after each delay. Garbage that dies in
 *     the young generation does not count, because all code creates some.
 */
import { findYoungGeneration, platform, realClock, wait } from "@skein/kernel";
import type { MemoryRequest, MemoryResponse } from "../channel-messages.js";
import { countCallback, wrap } from "./pending-writes.js";
import type { RunningTask } from "./running-task.js";

/** The bytes that the tasks of one function may hold together, and at most a quarter of the heap's limit. */
const BUDGET_BYTES = 64 * 1024 * 1024;
/** Tasks that use at most this much each are not limited. A request with its socket needs less. */
const SMALL_TASK_BYTES = 256 * 1024;
/** Memory counts as stable if it changes by less than this while the thread watches. */
const STABLE_BYTES = 2 * 1024 * 1024;
/** The sampling interval, the maximum wait for tasks that are still loading, and the delay of M3. */
const [SAMPLE_MS, MAX_LOADING_MS, RETRY_DELAY_MS] = [5, 250, 5_000];
/** A sample expires after this long, because too much else may have changed. */
const SAMPLE_TTL_MS = 30_000;

interface Measure {
	readonly tasks: number;
	readonly bytes: number;
	readonly at: number;
	readonly isCollected?: boolean;
}

interface Known {
	/** The recent sample with the least memory. */
	base?: Measure;
	/** When the thread last took more tasks. */
	raisedAt?: number;
	/** How many tasks fit. Undefined if they hold little. */
	fit?: number | undefined;
	/** Until when that holds. Undefined while the thread tries more. */
	until?: number | undefined;
}

/** Returns the tasks of the function that are in flight now. */
type FindTasks = () => readonly RunningTask[];

export interface MeasuredTasks {
	readonly find: FindTasks;
	/** Whether other functions use the thread, too. */
	isShared(): boolean;
}

export class TaskMemory {
	readonly #known: Known[] = [];
	/** How many milliseconds the last collection took. */
	#collecting = 0;
	/** The memory of the thread when it last had no tasks. */
	#empty: Measure | undefined;

	/** Called when a task awaits something, and no other one is in flight. */
	begins(): void {
		const at = realClock.now();
		if (this.#empty === undefined || at - this.#empty.at > MAX_LOADING_MS)
			this.#empty = { tasks: 0, bytes: usedBytes(), at };
	}

	async respond({ target, limit }: MemoryRequest, tasks: MeasuredTasks): Promise<MemoryResponse> {
		this.#known[target] ??= {};
		const known = this.#known[target];
		const next = await (known.until === undefined
			? this.#measure(known, limit, tasks)
			: this.#hold(known, limit, tasks.find));
		return { target, limit: next, holdsMuch: known.fit !== undefined || next === limit };
	}

	async #measure(known: Known, limit: number, tasks: MeasuredTasks): Promise<number> {
		const { find } = tasks;
		const { isBusy, isCalm } = await watch(tasks);
		let now = measure(limit, find);
		known.raisedAt ??= now.at;
		if (isBusy && !isCalm && now.at - known.raisedAt < RETRY_DELAY_MS) return limit;
		known.raisedAt = now.at;
		const base = (known.base?.at ?? -1) > (this.#empty?.at ?? -1) ? known.base : this.#empty;
		if (base === undefined || now.at - base.at > SAMPLE_TTL_MS || now.tasks <= base.tasks) {
			known.base = now;
			if (known.fit !== undefined) known.until = now.at;
			return known.fit ?? 2 * limit;
		}
		if (known.fit !== undefined || fitting(base, now) < 2 * limit) now = await this.#collect(limit, find);
		const fit = fitting(base, now);
		if (fit >= 2 * limit) {
			// Less memory than before means that garbage was collected, and says nothing about the tasks.
			const hasShrunk = now.bytes < base.bytes;
			known.base = { ...(hasShrunk ? now : base), at: now.at, isCollected: false };
			known.fit = undefined;
			return (
				(fit === Number.POSITIVE_INFINITY && isCalm && !hasShrunk && !base.isCollected && limit > 2 ? 8 : 2) * limit
			);
		}
		if (base.isCollected !== true && known.fit === undefined) {
			known.base = now;
			return Math.ceil(1.5 * now.tasks);
		}
		known.fit = fit;
		known.until = now.at + Math.max(RETRY_DELAY_MS, 50 * this.#collecting);
		return fit;
	}

	/** Responds when the limit has to change (M2, M3). */
	async #hold(known: Known, limit: number, find: FindTasks): Promise<number> {
		do {
			await wait(realClock, 4 * SAMPLE_MS);
			const wanted = known.fit! + find().filter(({ waits }) => waits?.isWaiting).length;
			if (wanted !== limit) return wanted;
		} while (realClock.now() < known.until!);
		if (find().length === 0) return limit;
		known.until = undefined;
		known.base = await this.#collect(limit, find);
		return 2 * known.base.tasks;
	}

	async #collect(limit: number, find: FindTasks): Promise<Measure> {
		const began = realClock.now();
		await collectGarbage();
		this.#collecting = realClock.now() - began;
		return { ...measure(limit, find), isCollected: true };
	}
}

function fitting(before: Measure, after: Measure): number {
	const each = (after.bytes - before.bytes) / (after.tasks - before.tasks);
	if (!(each > SMALL_TASK_BYTES)) return Number.POSITIVE_INFINITY;
	return Math.max(1, Math.floor(Math.min(BUDGET_BYTES, statistics().heap_size_limit / 4) / each));
}

/**
 * Resolves when the tasks are over, or when the thread is idle: it reads no file, and its memory stays as it is. It is busy if it was
 * never idle, although no other function used it.
 */
async function watch({ find, isShared }: MeasuredTasks): Promise<{ isBusy: boolean; isCalm: boolean }> {
	const [tasks, until] = [find(), realClock.now() + MAX_LOADING_MS];
	let moved = 0;
	for (let samples = 1; ; samples += 1) {
		const [before, youngBefore] = [usedBytes(), youngBytes()];
		await wait(realClock, SAMPLE_MS);
		const growth = usedBytes() - before;
		const change = Math.abs(growth);
		moved += Math.abs(growth - (youngBytes() - youngBefore));
		const isCalm = moved < STABLE_BYTES;
		if (tasks.every(({ isOver }) => isOver) || realClock.now() > until) return { isBusy: !isShared(), isCalm };
		// Other functions may never let the thread be idle.
		if (!readsFiles() && (change < SMALL_TASK_BYTES || (samples > 2 && isShared()))) return { isBusy: false, isCalm };
	}
}

/** The calls of `readFile` in flight, which Node.js does not list among its active requests. */
let reads = 0;

const readsFiles = (): boolean =>
	reads > 0 || process.getActiveResourcesInfo().some((name) => name.startsWith("FSReq"));

/** Called before modules are loaded. An async hook would slow down every callback of the thread. */
export function countReads(): void {
	const fs = process.getBuiltinModule("node:fs");
	const count = (change: number): void => {
		reads += change;
	};
	wrap(fs, "readFile", (call, args) => countCallback(count, call, args));
	wrap(fs.promises, "readFile", async (call, args) => {
		count(1);
		try {
			return await call(args);
		} finally {
			count(-1);
		}
	});
}

function measure(limit: number, find: FindTasks): Measure {
	return { tasks: Math.max(limit, find().length), bytes: usedBytes(), at: realClock.now() };
}

/** The heap and the buffers of this thread, including garbage. */
export function usedBytes(): number {
	const { used_heap_size: heap, external_memory: buffers } = statistics();
	return heap + buffers;
}

const youngBytes = (): number => findYoungGeneration()?.space_used_size ?? 0;

/** A thread whose tasks never await does not load this module. `process.memoryUsage` would need a free file descriptor. */
const statistics = () => process.getBuiltinModule("node:v8").getHeapStatistics();

async function collectGarbage(): Promise<void> {
	if (!process.features.inspector || platform.isBun || process.permission?.has("inspector") === false) return;
	const session = new (process.getBuiltinModule("node:inspector").Session)();
	session.connect();
	// If this fails, garbage counts as memory of the tasks until the next delay is over.
	await new Promise((resolve) => session.post("HeapProfiler.collectGarbage", resolve));
	// The session must not be closed from its own callback.
	await wait(realClock, 0);
	session.disconnect();
}
