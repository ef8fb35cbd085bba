/**
 * Keeps nested calls in the thread that makes them, as long as the node allows it (`CallStealer`), and starts them.
 *
 * L1  only small calls without options stay, and only those of a function that is called often. The others gain little.
 * L2  a task's calls start in order on both paths: before one is sent to the node, those that wait here are, and while the node has one,
 *     later ones go there too.
 * L3  the node limits how many tasks await something, except for those that spawn others. So once such a task is seen here, its function
 *     no longer stays. Calls start in batches that grow from one, so that this is seen early.
 */
import { afterMicrotasks, type Frame, frameSections } from "@skein/kernel";
import { type Delivery, type DirectInbox, type RunningTask, SLOT_WORD } from "@skein/pool/thread";
import { findFunctionById } from "@skein/registry";
import type { CallPlan } from "../call/call-plan.js";
import type { OutgoingCall } from "../call/outgoing-call.js";
import { arePlain } from "./direct-call.js";
import { QueuedSpawn, relayAll, type SpawnHost } from "./queued-spawn.js";
import { Siblings, SpawnOrder } from "./spawn-order.js";
import type { TaskCall } from "./task-call.js";

/** How many calls of a function go through the node first, and again after two in a row have computed for LONG_MS. */
const WARM_UP_CALLS = 32;
const LONG_MS = 50;
/** A task that has started cannot move, so a batch ends after this many calls or milliseconds. */
const [MAX_BATCH, BATCH_MS] = [64, 1];

interface FunctionUse {
	readonly plan: CallPlan;
	/** How many more of its calls go through the node. Infinity if all do. */
	toRelay: number;
	/** One of its calls ends a batch that has this size. */
	batch: number;
	wasLong: boolean;
}

export class LocalSpawns implements Delivery {
	behind: Delivery | undefined = undefined;
	readonly #host: SpawnHost;
	readonly #inbox: DirectInbox;
	readonly #words: Int32Array;
	readonly #order = new SpawnOrder<QueuedSpawn>();
	/** By the index of the function. */
	readonly #uses: (FunctionUse | undefined)[] = [];
	/** For tasks that did not start here. */
	readonly #siblings = new WeakMap<RunningTask, Siblings<QueuedSpawn>>();
	/** The calls of the last batch. */
	#started: QueuedSpawn[] = [];
	#startedAt = 0;
	#isBusy = false;

	constructor(host: SpawnHost, inbox: DirectInbox) {
		this.#host = host;
		this.#inbox = inbox;
		this.#words = host.slots.words;
	}

	/**
	 * Gets each call that the scheduler would place, with its frame for the node. Returns false if that has to be sent.
	 * @param args undefined if there are handles among them, which the node has to see
	 */
	keeps(record: TaskCall, frame: Frame, parent: RunningTask, args: readonly unknown[] | undefined): boolean {
		const siblings = this.#siblingsOf(parent);
		const isOfRun = parent.fence !== undefined || parent.isForRun === true;
		const mayStay =
			args !== undefined && !isOfRun && this.#qualifies(record.call, frame) && siblings.relayed === 0 && this.#isOpen;
		const recalls = this.#words[SLOT_WORD.recalls]!;
		const slot = mayStay ? this.#host.slots.put(frame, record.call.deadline) : -1;
		if (slot < 0) {
			if (siblings.relayed === 0) relayAll(siblings);
			record.countIn(siblings);
			return false;
		}
		const plain = arePlain(record.call, args!, 0) ? args : undefined;
		this.#order.push(siblings, new QueuedSpawn(this.#host, record, { slot, recalls, siblings, plain }));
		record.attach(parent);
		if (!this.#isBusy) {
			this.#setBusy(true);
			this.#inbox.push(this);
		}
		return true;
	}

	/** Starts a batch. */
	deliver(): void {
		const { tasks } = this.#host.tasks;
		// A task may have been aborted while it computed.
		this.#host.poll();
		this.#startedAt = tasks.now;
		for (let call = this.#order.shift(); call !== undefined; call = this.#order.shift()) {
			const use = this.#uses[call.record.call.entry.index]!;
			if (use.toRelay === Number.POSITIVE_INFINITY || this.#words[SLOT_WORD.open] === 0) {
				call.relayFirst();
				continue;
			}
			const before = tasks.now;
			call.deliver();
			const isLong = tasks.now - before > LONG_MS;
			// A single call may only have waited for a core.
			if (isLong && use.wasLong) use.toRelay = WARM_UP_CALLS;
			use.wasLong = isLong;
			if (this.#started.push(call) >= use.batch || tasks.now - this.#startedAt > BATCH_MS) break;
		}
		this.#order.endTurn(this.#host.slots.isHalfFull);
		afterMicrotasks(this.#endBatch);
	}

	readonly #endBatch = (): void => {
		const wasShort = this.#host.clock.now() - this.#startedAt <= BATCH_MS;
		for (const { record, task, children } of this.#started) {
			const use = this.#uses[record.call.entry.index]!;
			use.batch = wasShort ? Math.min(MAX_BATCH, use.batch + 1) : 1;
			if (task >= 0 && children === undefined) use.toRelay = Number.POSITIVE_INFINITY;
		}
		this.#started = [];
		if (this.#order.isEmpty) this.#setBusy(false);
		else this.#inbox.push(this);
	};

	/** The node cannot see frames that wait for capacity in the ring, and a call that it takes would overtake them. */
	get #isOpen(): boolean {
		return this.#words[SLOT_WORD.open] === 1 && !this.#host.sender.blocked;
	}

	#setBusy(isBusy: boolean): void {
		this.#isBusy = isBusy;
		Atomics.store(this.#words, SLOT_WORD.busy, Number(isBusy));
		if (!isBusy && Atomics.exchange(this.#words, SLOT_WORD.wake, 0) === 1) this.#host.sender.nudge();
	}

	#siblingsOf(parent: RunningTask): Siblings<QueuedSpawn> {
		const { direct } = parent;
		if (direct instanceof QueuedSpawn) {
			direct.children ??= new Siblings();
			return direct.children;
		}
		if (!this.#siblings.has(parent)) this.#siblings.set(parent, new Siblings());
		return this.#siblings.get(parent)!;
	}

	/** L1. Most options, and traces, contexts and streams, are sections of the frame. */
	#qualifies(call: OutgoingCall, frame: Frame): boolean {
		const { entry, plan, extras } = call;
		if (frameSections(frame.view, frame.start) !== 0 || frame.attachments !== undefined) return false;
		let use = this.#uses[entry.index];
		if (use?.plan !== plan) {
			use = {
				plan,
				toRelay: needsNode(call, this.#host) ? Number.POSITIVE_INFINITY : WARM_UP_CALLS,
				batch: 1,
				wasLong: false,
			};
			this.#uses[entry.index] = use;
		}
		if (use.toRelay === 0) return !extras.isKept && !extras.detached && !this.#host.tasks.avoids(call.sequence);
		use.toRelay -= 1;
		if (use.toRelay === 0) Atomics.store(this.#words, SLOT_WORD.wanted, 1);
		return false;
	}
}

/** A timeout or a retry must work even if the task blocks or ends its thread. */
function needsNode({ entry, plan }: OutgoingCall, { isOwnThread }: SpawnHost): boolean {
	const isLoaded = entry.isElsewhere !== true && entry.isForeign !== true && findFunctionById(entry.id) === entry;
	// Only a call from the node reloads a module of a development server after an edit.
	const mayChange = !isOwnThread && entry.module?.includes("?skein-by=") === true;
	return (
		!isLoaded ||
		mayChange ||
		plan.timeout > 0 ||
		plan.retries > 0 ||
		Object.keys(plan.request).some((key) => key !== "function")
	);
}
