/** Stores what has become of a run that this node has taken, and then removes the run from the queue. */
import { type Clock, realDate, type Timer } from "@skein/kernel";
import type { Parked } from "./journal/stored-journal.js";
import { largeValues } from "./large-values.js";
import type { QueueServer } from "./queue-server.js";
import { runControl } from "./run-control.js";
import type { EndHead, RunHead } from "./run-records.js";
import { rankOf } from "./run-records.js";
import { valueBytes, writeRecord } from "./stored-record.js";
import type { TakenRun } from "./taken-run.js";

/** After this many milliseconds, a run looks again whether another run has ended that it has not made itself. */
const LOOK_AGAIN = 60_000;
/** In milliseconds: ten years. */
const FOREVER = 3_650 * 24 * 3_600_000;

/** In milliseconds. So long, a run that has ended well may stay in the queue, so that it is removed with the next end. */
const LINGER = 10;

export interface Work {
	readonly taken: TakenRun;
	readonly head: RunHead;
	readonly body: Uint8Array;
	/** 0 for the first one. */
	readonly attempt: number;
}

export class NextState {
	readonly #server: QueueServer;
	readonly #clock: Clock;
	/** Runs whose ends are stored, and that are still in the queue. */
	readonly #lingering: TakenRun[] = [];
	#timer: Timer | undefined;

	constructor(server: QueueServer, clock: Clock) {
		this.#server = server;
		this.#clock = clock;
	}

	/** Removes the runs from the queue that have ended well. */
	flush(): void {
		this.#timer?.cancel();
		this.#timer = undefined;
		for (const taken of this.#lingering.splice(0)) taken.done();
	}

	/** Stores the run so that it is woken after `pause` milliseconds. */
	async sleep({ taken, head, body, attempt }: Work, pause: number): Promise<void> {
		const due = realDate() + pause;
		const { woke, claim, isParked, ...rest } = head;
		const record = writeRecord({ ...rest, attempts: attempt, due }, body);
		await this.#server.use((queue) => queue.put("waits", taken.id, record, { due, rank: rankOf(head) }));
		taken.done();
	}

	/** Stores the run so that a time, a signal or the end of another run wakes it. */
	async park({ taken, head, body, attempt }: Work, { until, signal, runs }: Parked): Promise<void> {
		const server = this.#server;
		const { id } = taken;
		const { woke, claim, lost, problem, needsNode, ...rest } = head;
		// Only the end of a call that the run has made itself wakes it.
		const due = Math.min(until ?? Number.POSITIVE_INFINITY, realDate() + (runs.length === 0 ? FOREVER : LOOK_AGAIN));
		const record = writeRecord({ ...rest, attempts: attempt, due, isParked: true, hasJournal: true }, body);
		await server.use((queue) => queue.put("waits", id, record, { due, rank: rankOf(rest) }));
		taken.done();
		// What came before the record was there has not woken it.
		const hasNews = await server.use(async (queue) => {
			if (signal !== undefined && (await queue.list("signals", 1, { id, after: signal })).length > 0) return true;
			return queue.hasAnyEnded(runs);
		});
		if (hasNews) await server.use((queue) => runControl.wake(queue, id));
	}

	/** Stores the run twice: in the list of failed runs for people, and as ended for those who wait for it. */
	async failed(work: Work, error: unknown): Promise<void> {
		const { taken, head, body } = work;
		await this.#server.use((queue) => queue.put("failed", taken.id, writeRecord(head, body)));
		await this.ended(work, "failed", valueBytes.ofError(error));
	}

	async ended({ taken, head }: Work, status: EndHead["status"], body: Uint8Array): Promise<void> {
		const end: EndHead = { status, function: head.function, key: head.key };
		await this.#server.use(async (queue) => {
			const record = await largeValues.put(queue, "results", { head: end, body });
			this.flush();
			await queue.add("ends", taken.id, writeRecord(record.head, record.body));
			if (head.parent !== undefined) await runControl.wake(queue, head.parent);
		});
		// Others wait for the place of a claimed run, and a failed one may be stored again at once.
		if (status !== "completed" || taken.claim !== undefined) return taken.done();
		this.#lingering.push(taken);
		this.#timer ??= this.#clock.schedule(LINGER, () => this.flush());
	}
}
