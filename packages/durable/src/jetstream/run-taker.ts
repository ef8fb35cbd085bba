/**
 * A node takes its runs here. Runs without a rank come from the queue, in their order. Runs with a priority or a limit
 * wait among the sleeping runs. Every node knows all of these that are due, so each can take the right one next, and the
 * server lets only one node succeed.
 *
 * R1  the node asks for no more runs than it can start. One that comes although it cannot is put back, which counts as nothing.
 * R2  a run with a negative priority starts only when no run without a rank waits.
 * R3  the runs of a limit are admitted one at a time, so that they start in their order.
 * R4  if the queues share their slots, runs with a limit do not take the last one twice in a row while a plain run waits.
 */
import type { Msg } from "@nats-io/transport-node";
import {
	type Clock,
	createSharedController,
	InFlight,
	isSkeinError,
	type Random,
	realDate,
	type Timer,
	wait,
} from "@skein/kernel";
import type { RunHead } from "../run-records.js";
import type { Claims, QueueKind, RunConsumer } from "../run-store.js";
import { readRecord } from "../stored-record.js";
import type { AttemptFence } from "./attempt-fence.js";
import { QueueSweep } from "./queue-sweep.js";
import { RankedRun } from "./ranked-run.js";
import { type ReadyRun, ReadyRuns } from "./ready-runs.js";
import { DeliveredRun, WorkRequests } from "./run-consumers.js";
import { POLL_INTERVAL_MS, runLimits } from "./run-limits.js";
import type { RunQueue } from "./run-queue.js";
import { RunWaker } from "./run-waker.js";
import { StreamRun } from "./stream-run.js";
import type { Stored } from "./streams.js";
import { Lease, type TakenRun, type UseQueue } from "./taken-run.js";

/** How many runs of a queue are asked for at a time. The server holds 512 requests of all nodes. */
const MAX_REQUESTS = 16;
/**
 * While runs may be queued, the node checks this often whether it can take one. Also the delay after a failed claim.
 */
const RECHECK_INTERVAL_MS = 1_000;
/** How long a completed run may stay in the queue, so that it is removed in a batch with others. */
const REMOVAL_LINGER_MS = 10;

export interface RunTakerOptions {
	readonly use: UseQueue;
	readonly node: RunConsumer;
	readonly random: Random;
}

export class RunTaker implements Claims {
	/** The attempts that have begun and are not released, by their tokens. */
	readonly attempts: InFlight<AttemptFence> = new InFlight();
	readonly #options: RunTakerOptions;
	readonly #clock: Clock;
	readonly #stopping = createSharedController();
	readonly #ready = new ReadyRuns();
	readonly #waker: RunWaker;
	readonly #sweep: QueueSweep;
	#queue: RunQueue;
	#requests: WorkRequests | undefined;
	/** How many runs are in flight to the node. */
	readonly #incoming: Record<QueueKind, number> = { plain: 0, ranked: 0 };
	/** What `stop` waits for. */
	readonly #pending = new Set<Promise<void>>();
	/** How many runs the node has not released. */
	#held = 0;
	readonly #lingering: TakenRun[] = [];
	#lingerTimer: Timer | undefined;
	/** Until then, runs with a negative priority wait for others. In milliseconds since 1970. */
	#busyUntil = 0;
	/** Whether the last run that came had a rank. */
	#isPlainNext = false;
	/** Until then, or until a plain run comes, the last slot is reserved for one. */
	#reservedUntil = 0;
	/** Counts the slots that were freed in any group. */
	#freed = 0;
	#timer: Timer | undefined;

	constructor(queue: RunQueue, options: RunTakerOptions) {
		const { node } = options;
		this.#options = options;
		this.#queue = queue;
		this.#clock = queue.clock;
		const add = (run: ReadyRun): void => {
			this.#ready.add(run);
			this.poll();
		};
		const ranked = { add, remove: this.#ready.remove.bind(this.#ready) };
		this.#waker = new RunWaker({ ...options, clock: queue.clock, ranked, hasFunction: (id) => node.hasFunction(id) });
		this.#sweep = new QueueSweep({ ...options, clock: queue.clock, warn: (problem) => node.warn(problem) });
		this.#listen(queue);
		// The waker also makes the node connect again after an outage.
		void this.#waker.start();
		queueMicrotask(() => this.poll());
	}

	/** Called with each connection. */
	connect(queue: RunQueue): void {
		if (queue === this.#queue) return;
		this.#withdraw();
		this.#queue = queue;
		this.#listen(queue);
		this.poll();
	}

	poll(): void {
		const now = realDate();
		while (this.#incoming.ranked < MAX_REQUESTS && this.#capacity("ranked") > 0) {
			const run = this.#ready.take(now, this.#lowestPriority(now));
			if (run === undefined) break;
			this.#expect("ranked", () => this.#claim(run));
		}
		this.#request(Math.min(MAX_REQUESTS, this.#capacity("plain")));
		this.#timer?.cancel();
		if (this.#ready.isEmpty || this.#stopping.signal.aborted) return;
		this.#timer = this.#clock.schedule(Math.min(RECHECK_INTERVAL_MS, this.#ready.nextTime(now) - now), () =>
			this.poll(),
		);
	}

	async stop(): Promise<void> {
		this.#stopping.abort();
		this.#waker.close();
		this.#sweep.close();
		this.#timer?.cancel();
		this.#withdraw();
		while (this.#pending.size > 0) await Promise.all(this.#pending);
	}

	#listen(queue: RunQueue): void {
		queue.onEvent("cancelled", (id) => this.#options.node.cancelled(id));
		queue.onEvent("freed", (group) => {
			this.#freed += 1;
			this.#ready.free(group);
			this.poll();
		});
		queue.onDrainChange = () => this.poll();
		if (!this.#stopping.signal.aborted) this.#sweep.connect(queue);
	}

	#free(queueKind: QueueKind): number {
		const { node } = this.#options;
		return this.#stopping.signal.aborted || this.#queue.isDrained ? 0 : Math.min(node.free(queueKind), node.free());
	}

	/** How many more runs of a queue may be in flight. */
	#capacity(queueKind: QueueKind): number {
		const { plain, ranked } = this.#incoming;
		return Math.min(this.#free(queueKind) - this.#incoming[queueKind], this.#options.node.free() - plain - ranked);
	}

	/** Runs below it leave the next slot to a plain run (R2, R4). */
	#lowestPriority(now: number): number {
		if (this.#reservedUntil > now && this.#capacity("plain") === 1) return 1;
		return this.#busyUntil > now ? 0 : Number.NEGATIVE_INFINITY;
	}

	#request(wanted: number): void {
		if (wanted <= 0 && (this.#requests?.open ?? 0) > 0 && this.#free("plain") <= 0) this.#withdraw();
		if (wanted <= 0 || this.#queue.connection.isClosed()) return;
		this.#requests ??= new WorkRequests(this.#queue, {
			deliver: (message) => this.#deliver(message),
			expire: () => this.poll(),
		});
		while (this.#requests.open < wanted) this.#requests.request();
	}

	#withdraw(): void {
		if (this.#requests !== undefined) this.#track(this.#requests.withdraw());
		this.#requests = undefined;
	}

	#deliver(message: Msg): void {
		this.#expect("plain", () => this.#handOver(new DeliveredRun(message, () => this.#queue.connection), "plain"));
	}

	/** Counts a run as incoming until `work` has passed it to the node. After an error, its slot stays empty for a while. */
	#expect(queueKind: QueueKind, work: () => Promise<void>): void {
		this.#incoming[queueKind] += 1;
		const finished = (): void => {
			this.#incoming[queueKind] -= 1;
			this.poll();
		};
		const failed = (error: unknown): void => {
			if (isSkeinError(error, "SKEIN_RUNTIME_CLOSED")) return void this.stop();
			if (this.#stopping.signal.aborted) return;
			this.#options.node.warn(error);
			void wait(this.#clock, RECHECK_INTERVAL_MS).then(finished);
		};
		this.#track(work().then(finished, failed));
	}

	#track(work: Promise<void>): void {
		const pending: Promise<void> = work.then(() => void this.#pending.delete(pending));
		this.#pending.add(pending);
	}

	/** @param leave is called when the node no longer has the run */
	async #handOver(taken: TakenRun, queueKind: QueueKind, leave?: () => Promise<void>): Promise<void> {
		const { use, node } = this.#options;
		const lease = new Lease(taken, this.#queue.lease, this.#clock);
		const released = async (): Promise<void> => {
			lease.release();
			this.#held -= 1;
			if (this.#held === 0) this.#flush();
			await taken.written?.();
			await leave?.();
		};
		this.#held += 1;
		this.#isPlainNext = queueKind === "ranked";
		if (queueKind === "plain") this.#reservedUntil = 0;
		let run: StreamRun | undefined;
		try {
			const { attempts } = this;
			run = await StreamRun.open(taken, { use, node, lease, attempts, released, linger: (one) => this.#linger(one) });
		} finally {
			if (run === undefined) await released();
		}
		if (run === undefined) return;
		if (this.#free(queueKind) > 0) return node.take(run);
		await run.putBack();
	}

	#linger(taken: TakenRun): void {
		this.#lingering.push(taken);
		this.#lingerTimer ??= this.#clock.schedule(REMOVAL_LINGER_MS, () => this.#flush());
	}

	#flush(): void {
		this.#lingerTimer?.cancel();
		this.#lingerTimer = undefined;
		for (const taken of this.#lingering.splice(0)) taken.done();
	}

	async #claim(run: ReadyRun): Promise<void> {
		const { use, node } = this.#options;
		const { id, rank } = run;
		try {
			this.#ready.lock(rank.group);
			const record = await this.#admit(run).finally(() => this.#ready.unlock(rank.group));
			if (record === undefined) return;
			const { limit } = readRecord<RunHead>(record.bytes).head;
			const leave = limit && (() => use((queue) => runLimits.leave(queue, limit, id)));
			if (limit !== undefined) this.poll();
			const taken = await RankedRun.take(id, record, { use, fail: (error) => node.warn(error) });
			if (taken !== undefined) await this.#handOver(taken, "ranked", leave);
			// It may have ended on another node before it was admitted here.
			else if (leave !== undefined && (await use((queue) => queue.find("waits", id))) === undefined) await leave();
		} catch (error) {
			this.#ready.putBack(run);
			throw error;
		}
	}

	/** Returns the record of the run if it may start. */
	async #admit(run: ReadyRun): Promise<Stored | undefined> {
		const { use } = this.#options;
		const { signal } = this.#stopping;
		const { id, sequence, rank } = run;
		const hasLastSlot = this.#incoming.plain === 0 && this.#free("plain") > 0 && this.#capacity("plain") <= 0;
		const yields = rank.priority < 0 || (rank.priority === 0 && this.#isPlainNext && hasLastSlot);
		if (yields && (await use((queue) => queue.deliveries(), signal)).waiting > 0) {
			if (rank.priority < 0) this.#busyUntil = realDate() + RECHECK_INTERVAL_MS;
			else this.#reservedUntil = realDate() + RECHECK_INTERVAL_MS;
			return void this.#ready.putBack(run);
		}
		const record = await use((queue) => queue.find("waits", id), signal);
		// Another node has it, or it was cancelled.
		if (record?.sequence !== sequence) return undefined;
		const { limit } = readRecord<RunHead>(record.bytes).head;
		const freed = this.#freed;
		const refusal = limit && (await use((queue) => runLimits.enter(queue, limit, id, sequence)));
		if (refusal === undefined) return record;
		// A later run of the group may have a higher rate.
		const until = Math.min(refusal.until, realDate() + POLL_INTERVAL_MS);
		if (this.#freed === freed) this.#ready.hold(rank.group, until, refusal.holders);
		return void this.#ready.putBack(run);
	}
}
