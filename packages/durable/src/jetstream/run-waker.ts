/**
 * Wakes sleeping runs when they are due. Every node does this for all runs, because any other node may have ended. The
 * server lets only one of them succeed.
 */
import { type Clock, isSkeinError, type Random, realDate, type Timer, wait } from "@skein/kernel";
import type { RunHead } from "../run-records.js";
import { readRecord, writeRecord } from "../stored-record.js";
import type { ReadyRun } from "./ready-runs.js";
import { watchSleeping } from "./run-consumers.js";
import type { RunQueue } from "./run-queue.js";
import { runSchedule } from "./run-schedule.js";
import type { SleepingRun } from "./streams.js";
import type { UseQueue } from "./taken-run.js";

/** After this many milliseconds the list is read again, whatever changes were reported. */
const POLL_INTERVAL_MS = 600_000;
/** Timers cannot wait for more than 24 days. */
const MAX_TIMER_MS = 24 * 3_600_000;
/** Keeps the nodes from all waking the same run at once. */
const MAX_JITTER_MS = 50;
/** How often a node checks whether the missing function of a run has become available. */
const FUNCTION_POLL_MS = 2_000;
const RETRY_DELAY_MS = 1_000;

export interface RunWakerOptions {
	readonly use: UseQueue;
	readonly clock: Clock;
	readonly random: Random;
	/** Gets the runs with a rank when they are due. Those are not woken. */
	readonly ranked: { add(run: ReadyRun): void; remove(run: Pick<ReadyRun, "id" | "rank">): void };
	/** Whether a connected node has the function. */
	readonly hasFunction: (id: string) => boolean;
}

export class RunWaker {
	readonly #options: RunWakerOptions;
	readonly #timers = new Map<string, { readonly timer: Timer; readonly sequence: number }>();
	readonly #closing = new AbortController();

	constructor(options: RunWakerOptions) {
		this.#options = options;
	}

	async start(): Promise<void> {
		const { signal } = this.#closing;
		while (!signal.aborted) {
			try {
				await this.#options.use((queue) => this.#watch(queue, signal), signal);
			} catch (error) {
				if (signal.aborted || isSkeinError(error, "SKEIN_RUNTIME_CLOSED")) return;
				process.emitWarning(`workflows: could not check the sleeping runs: ${String(error)}`, { type: "SkeinWarning" });
				await wait(this.#options.clock, RETRY_DELAY_MS);
			}
		}
	}

	close(): void {
		this.#closing.abort();
		for (const { timer } of this.#timers.values()) timer.cancel();
		this.#timers.clear();
	}

	/** Resolves when the list must be read again. */
	async #watch(queue: RunQueue, signal: AbortSignal): Promise<void> {
		const stop = await watchSleeping(queue, (run) => this.#scheduleWake(run));
		if (signal.aborted) return stop();
		await new Promise<void>((resolve) => {
			const end = (): void => {
				timer.cancel();
				signal.removeEventListener("abort", end);
				resolve();
			};
			const timer = this.#options.clock.schedule(POLL_INTERVAL_MS, end);
			signal.addEventListener("abort", end, { once: true });
			void queue.closed.then(end);
		});
		stop();
	}

	#scheduleWake(run: SleepingRun): void {
		const { clock, random, ranked } = this.#options;
		const { id, sequence, due, rank } = run;
		if (this.#closing.signal.aborted) return;
		this.#timers.get(id)?.timer.cancel();
		this.#timers.delete(id);
		const left = due - realDate();
		// Runs with a rank are queued in the order in which they are added, so they get no jitter.
		if (rank !== undefined && left <= 0) {
			this.#enqueue({ ...run, rank });
			return;
		}
		if (rank !== undefined) ranked.remove({ id, rank });
		const jitter = rank === undefined ? random.next() * MAX_JITTER_MS : 0;
		const timer = clock.schedule(Math.min(MAX_TIMER_MS, Math.max(0, left) + jitter), () => {
			this.#timers.delete(id);
			if (left > MAX_TIMER_MS) this.#scheduleWake(run);
			else if (rank !== undefined) this.#enqueue({ ...run, rank });
			else void this.#wake(run);
		});
		this.#timers.set(id, { timer, sequence });
	}

	#enqueue(run: SleepingRun & ReadyRun): void {
		const { ranked, hasFunction } = this.#options;
		if (run.rank.needs === undefined || hasFunction(run.rank.needs)) ranked.add(run);
		else this.#scheduleWake({ ...run, due: realDate() + FUNCTION_POLL_MS });
	}

	/** Does nothing if a later record of the run has come meanwhile, whose timer must stay. */
	#retryAt(run: SleepingRun, due: number): void {
		if ((this.#timers.get(run.id)?.sequence ?? 0) <= run.sequence) this.#scheduleWake({ ...run, due });
	}

	async #wake(run: SleepingRun): Promise<void> {
		const { id, sequence, due } = run;
		try {
			const isAwake = await this.#options.use((queue) => wake(queue, id, sequence));
			if (!isAwake) this.#retryAt(run, Math.max(due, realDate() + RETRY_DELAY_MS));
		} catch (error) {
			if (this.#closing.signal.aborted || isSkeinError(error, "SKEIN_RUNTIME_CLOSED")) return;
			process.emitWarning(`workflows: could not wake the run ${id}: ${String(error)}`, { type: "SkeinWarning" });
			this.#retryAt(run, realDate() + RETRY_DELAY_MS);
		}
	}
}

/** Returns false if there is another record with this id in the queue. */
async function wake(queue: RunQueue, id: string, sequence: number): Promise<boolean> {
	const sleeping = await queue.find("waits", id);
	if (sleeping?.sequence !== sequence) return true;
	const { head, body } = readRecord<RunHead>(sleeping.bytes);
	if (head.cron !== undefined) {
		await runSchedule.tick(queue, id, sleeping);
		return true;
	}
	const { due, ...rest } = head;
	if (!(await queue.add("runs", id, writeRecord({ ...rest, woke: sequence }, body)))) {
		const there = await queue.find("runs", id);
		if (there === undefined) return false;
		const { woke = 0 } = readRecord<RunHead>(there.bytes).head;
		// This is the attempt that went to sleep. A NATS server that was killed may bring it back, and then gives it to nobody.
		if (woke < sequence && (await queue.find("waits", id))?.sequence === sequence) await queue.remove("runs", there);
		if (woke !== sequence) return false;
	}
	await queue.remove("waits", sleeping);
	return true;
}
