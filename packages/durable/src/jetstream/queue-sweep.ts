/**
 * Repairs what a lost node, or a node of 0.3.0, has left undone: it wakes parked runs whose wait is over, lists failed runs, and
 * removes what belongs to runs that cannot continue. It replays no run. The nodes take turns.
 */
import { JetStreamApiError } from "@nats-io/jetstream";
import { type Clock, errorMessage, isSkeinError, realDate, type Timer, wait } from "@skein/kernel";
import { readRecord } from "../stored-record.js";
import { isLockExpired } from "./key-lock.js";
import { canContinue, findIn, isOpen, locateRun } from "./locate-run.js";
import { runEnds, wakeRun } from "./run-ends.js";
import { CALLERS } from "./run-links.js";
import { runSignals } from "./run-messages.js";
import { type Notes, noteId, runNotes } from "./run-notes.js";
import { runOutput, STATE_OF } from "./run-output.js";
import type { RunQueue } from "./run-queue.js";
import { runRemains } from "./run-remains.js";
import { type Listed, STREAMS, type StreamName } from "./streams.js";
import type { UseQueue } from "./taken-run.js";
import { unlistedFailures } from "./unlisted-failures.js";

/** In milliseconds: how often missed wakes are repaired, and how often remains are removed. */
const PERIODS = { wakes: 60_000, remains: 24 * 3_600_000 } as const;
/** For this long after a signal was consumed, a repeated request is recognised as a duplicate. */
const SIGNAL_DEDUP_WINDOW_MS = 3_600_000;
/** Releases before 0.4.0 let journals, signals and large arguments expire after this time. */
const LEGACY_MAX_AGE_NS = 400 * 24 * 3_600_000 * 1e6;
const STREAM_NOT_FOUND = 10_059;
const COPY = noteId("end", "");

export interface QueueSweepOptions {
	readonly use: UseQueue;
	readonly clock: Clock;
	readonly warn: (problem: unknown) => void;
}

export class QueueSweep {
	readonly #options: QueueSweepOptions;
	readonly #closing = new AbortController();
	#timer: Timer;

	constructor(options: QueueSweepOptions) {
		this.#options = options;
		this.#timer = this.#scheduleSweep();
	}

	/** Called with each connection. */
	connect(queue: RunQueue): void {
		Promise.all([endExpiry(queue), removeLeftovers(queue)]).catch((error: unknown) => {
			// The next connection does it again.
			if (!queue.connection.isClosed()) this.#warn(error);
		});
	}

	close(): void {
		this.#closing.abort();
		this.#timer.cancel();
	}

	#scheduleSweep(): Timer {
		return this.#options.clock.schedule(PERIODS.wakes, () => void this.#sweep());
	}

	async #sweep(): Promise<void> {
		const { signal } = this.#closing;
		try {
			await this.#options.use(async (queue) => {
				if (await takeTurn(queue, "wakes")) await repairWakes(queue, signal);
				if (await takeTurn(queue, "remains")) await removeRemains(queue, signal);
			}, signal);
		} catch (error) {
			if (isSkeinError(error, "SKEIN_RUNTIME_CLOSED")) return;
			this.#warn(error);
		}
		if (!signal.aborted) this.#timer = this.#scheduleSweep();
	}

	#warn(error: unknown): void {
		if (!this.#closing.signal.aborted) this.#options.warn(`could not check the stored runs: ${errorMessage(error)}`);
	}
}

/** Returns false if a node has begun this sweep within most of its period. */
const takeTurn = (queue: RunQueue, sweep: keyof typeof PERIODS): Promise<boolean> =>
	runNotes.change(queue, "swept", sweep, (last) =>
		last !== undefined && Math.abs(realDate() - last.at) < 0.9 * PERIODS[sweep] ? undefined : { at: realDate() },
	);

export async function repairWakes(queue: RunQueue, signal: AbortSignal): Promise<void> {
	for (const note of await idsIn(queue, "notes", signal)) {
		const [kind, id = ""] = note.split("-");
		if (kind === "unlisted") await unlistedFailures.restore(queue, id);
		if (kind === "waiters" && !isOpen(await locateRun(queue, id))) await runEnds.wakeWaiters(queue, id);
	}
	for (const id of await idsIn(queue, "signals", signal)) {
		const run = await findIn(queue, "waits", id);
		if (typeof run?.awaits === "number" && (await runSignals.list(queue, id, run.awaits)).length > 0)
			await wakeRun(queue, id);
	}
}

export async function removeRemains(queue: RunQueue, signal: AbortSignal): Promise<void> {
	for (const id of await idsIn(queue, "failed", signal)) await runEnds.removeStaleFailure(queue, id);
	for (const stream of ["steps", "signals", "links"] as const)
		for (const id of await idsIn(queue, stream, signal)) {
			if (id.startsWith(CALLERS)) await runEnds.release(queue, id.slice(CALLERS.length));
			if (id.startsWith(CALLERS) || (await canContinue(queue, id))) continue;
			const remains = await runRemains.read(queue, id);
			if (!(await canContinue(queue, id))) await runRemains.remove(queue, remains);
		}
	for (const subject of await idsIn(queue, "output", signal)) {
		const id = subject.replace(STATE_OF, "");
		const remove = await runOutput.findRemains(queue, id);
		if ((await locateRun(queue, id, 3)) === undefined) await remove?.();
	}
	for (const id of await idsIn(queue, "notes", signal)) {
		if (id.startsWith(COPY)) await runEnds.release(queue, id.slice(COPY.length));
		const stored = await queue.find("notes", id);
		if (stored === undefined) continue;
		if (id.startsWith("lock-") && isLockExpired(queue, stored)) await queue.remove("notes", stored);
		const owner = readRecord<Partial<Notes["large"]>>(stored.bytes).head.run;
		const age = realDate() - Date.parse(stored.since);
		// These would pile up in a run that never ends.
		const isNeeded = id.startsWith("taken-")
			? age < SIGNAL_DEDUP_WINDOW_MS
			: owner === undefined || (await canContinue(queue, owner));
		if (owner === undefined || isNeeded) continue;
		// A key names its run before that is stored, and after it has ended.
		const isNew = age < PERIODS.wakes;
		if (id.startsWith("latest-") && (isNew || (await locateRun(queue, owner)) !== undefined)) continue;
		await queue.remove("notes", stored);
	}
}

/** The ids that have records in a stream. The list ends early when `signal` fires. */
async function idsIn(queue: RunQueue, stream: StreamName, signal: AbortSignal): Promise<Iterable<string>> {
	const { state } = await queue.manager.streams.info(STREAMS[stream], { subjects_filter: `skein.${stream}.*` });
	return (function* (): Generator<string> {
		for (const subject of Object.keys(state.subjects ?? {})) if (!signal.aborted) yield subject.split(".").at(-1)!;
	})();
}

/** Keeps what belongs to open runs from expiring in streams that an earlier release has created. An operator's own limit stays. */
export async function endExpiry({ manager }: RunQueue): Promise<void> {
	for (const name of [STREAMS.steps, STREAMS.signals, "OBJ_skein-arguments"]) {
		const info = await manager.streams.info(name).catch((error: unknown) => {
			if (!(error instanceof JetStreamApiError && error.code === STREAM_NOT_FOUND)) throw error;
		});
		if (info?.config.max_age === LEGACY_MAX_AGE_NS) await manager.streams.update(name, { max_age: 0 });
	}
}

/**
 * NATS 2.9 can keep the acknowledgement of a record and lose its removal. Then nobody gets that record. Others are removed by
 * their nodes, or are given to another node, before two leases are over.
 */
export async function removeLeftovers(queue: RunQueue): Promise<void> {
	const { last } = await queue.deliveries();
	const ended: Listed[] = [];
	for (let [run] = await queue.list("runs", 1); run !== undefined && run.sequence <= last;) {
		if ((await queue.find("ends", run.id)) !== undefined) ended.push(run);
		[run] = await queue.list("runs", 1, { after: run.sequence });
	}
	if (ended.length > 0) await wait(queue.clock, 2 * queue.lease);
	for (const run of ended) await queue.remove("runs", run);
}
