/**
 * The thread's side of a session: hosts the actors of one home in one thread. It reports their exits to the home, and stops them when the
 * home is gone.
 */
import { isSkeinError, wait } from "@skein/kernel";
import type { RunningTask } from "@skein/runtime/seam";
import {
	type ActorEnd,
	type EvacuationOptions,
	type IdleMark,
	type LeaveMode,
	MAX_CONCURRENT_MOVES,
	type SentExit,
	UNSETTLED,
	type Unsaved,
	type VacateResult,
} from "./actor-call.js";
import type { ActorCell, CellOwner, NextCell } from "./actor-cell.js";
import { BackgroundWork } from "./background-work.js";
import { logCrash, sendableEnd, warnOfUnsavedIdle } from "./cell-errors.js";
import { cellsOn } from "./describe-cells.js";
import { recordEnd } from "./identity/early-crashes.js";
import { identityOf } from "./identity/identity.js";
import { Evacuation, hasUnsavedState, mayHaveStates } from "./identity/move-out.js";
import { requireRevalidation } from "./identity/revalidation.js";
import { findTellsLeft, reportSentTells } from "./identity/sent-tells.js";
import { ARRIVAL_TIMEOUT_MS } from "./identity/tell-reports.js";
import { IdleSpans, machineTime, type TimeSpan } from "./idle-spans.js";
import { BatchedStarts } from "./make-batches.js";
import { flushTells } from "./pending-tells.js";

export class ThreadSession implements CellOwner {
	readonly home: string;
	readonly key: number;
	readonly queuedTells: Int32Array | undefined;
	readonly starts = new BatchedStarts();
	/** Each goes back to the home with the exit. See `HomeActor`. */
	readonly epochs: WeakMap<ActorCell, number> = new WeakMap();
	/** All actors of this node that live in the thread, by their ids. */
	readonly #all: Map<string, ActorCell>;
	readonly #cells = new Set<ActorCell>();
	readonly #task: RunningTask;
	readonly #background: BackgroundWork;
	#idleSpans: IdleSpans | undefined;
	#exits: SentExit[] = [];
	#wake: () => void = () => undefined;
	#isLeaving = false;
	/** The actors that leave although the node does not stop. */
	readonly #dismissed = new Set<ActorCell>();
	/** Set when the node stops and the actors save their states. */
	#evacuation: Evacuation | undefined;
	#idleMoved: Promise<void> | undefined;
	/** The number of actors that have ended with their program and had unsaved changes, which `leave` has not reported yet. */
	#discarded = 0;
	/** The highest `lastCall` that was noted of a spawned actor. */
	#lastCall = 0;

	constructor(home: string, key: number, task: RunningTask, queuedTells?: SharedArrayBuffer) {
		this.queuedTells = queuedTells && new Int32Array(queuedTells);
		this.home = home;
		this.key = key;
		this.#all = cellsOn(task);
		this.#task = task;
		this.#background = new BackgroundWork(task.clock);
	}

	add(cell: ActorCell): void {
		this.#all.set(cell.id, cell);
		this.#cells.add(cell);
	}

	ended(cell: ActorCell, end: ActorEnd | undefined, next?: NextCell): void {
		if (this.#all.get(cell.id) === cell) this.#all.delete(cell.id);
		this.#cells.delete(cell);
		this.#noteCalls(cell);
		const leaves = this.#dismissed.delete(cell) || this.#isLeaving;
		if (next !== undefined) this.add(next.cell);
		// A replacement is logged as an event of the node. The error of a first start goes to the callers.
		if (next === undefined && (end !== undefined || cell.generation > 1)) logCrash(cell, this.#task);
		if (end === undefined) return;
		recordEnd(cell, this.#task.clock);
		// An actor that stops has reported them itself. This report is not awaited, but it leaves before the exit does.
		if (end.reason !== "stopped") void reportSentTells(cell, this.#task);
		if (this.#isLeaving && this.#evacuation === undefined && hasUnsavedState(cell)) this.#discarded += 1;
		else if (cell.idle?.hasExpired === true && hasUnsavedState(cell)) warnOfUnsavedIdle(cell);
		if (isSkeinError(end.error, "SKEIN_NODE_DRAINING") && hasUnsavedState(cell))
			this.#evacuation?.lose(cell, end.error);
		this.#exits.push(this.#exitOf(cell, end, next, leaves));
		if (this.#exits.length === 1) this.#wake();
	}

	#exitOf(cell: ActorCell, end: ActorEnd, next: NextCell | undefined, leaves: boolean): SentExit {
		const { id, node } = cell;
		const epoch = this.epochs.get(cell);
		const tells = identityOf(id) === undefined ? findTellsLeft(id, this.#task.clock) : undefined;
		const isPlain = end.reason === "stopped" && end.error === undefined && !leaves && next === undefined;
		if (isPlain && tells === undefined && epoch === undefined && node === this.home) return id;
		const more = { ...(leaves && { leaves }), ...(next !== undefined && { replaced: next.why }) };
		return {
			actor: id,
			end: sendableEnd(end),
			...more,
			...(tells && { tells }),
			...(epoch !== undefined && { epoch }),
		};
	}

	/** Yields the exits of the actors until `task` is aborted. The first list is empty and signals that the session has started. */
	async *exits(task: RunningTask): AsyncGenerator<readonly SentExit[], void, undefined> {
		// A task that reads `signal` and ends after it has fired causes a warning, which would name the class of the actors.
		const signal = task.ownSignal;
		const onAbort = (): void => {
			if (!task.aborted) this.#skipMailboxes(task);
			this.#wake();
		};
		signal.addEventListener("abort", onAbort, { once: true });
		// The signal also fires when a stopping node has a quarter of its grace period left. That time is for the remaining saves.
		const isSaving = (): boolean => !task.aborted && this.#evacuation !== undefined && this.#cells.size > 0;
		try {
			yield [];
			while (!signal.aborted || isSaving() || (!task.aborted && this.#exits.length > 0)) {
				if (this.#exits.length === 0) {
					await new Promise<void>((resolve) => {
						this.#wake = resolve;
					});
				}
				if (this.#exits.length > 0) yield this.#exits.splice(0);
			}
		} finally {
			this.#background.close();
			for (const cell of this.#cells) {
				if (cell.isStarting) cell.end({ reason: "lost" });
				else void cell.stop(false, task);
			}
		}
	}

	/** False if an actor from `spawnActor` has a message or a timer, or something in this thread would keep a program alive. */
	async findIdleMark(takesMark = false): Promise<IdleMark> {
		// A method that has just returned may have left work in `process.nextTick`, as `server.listen` does.
		await wait(this.#task.clock, 0);
		const isBusy = (cell: ActorCell): boolean => identityOf(cell.id) === undefined && (!cell.isIdle || cell.timers > 0);
		const activity = await this.#background.find(() => this.#cells.values().some(isBusy));
		if (activity === "calling" && takesMark) return UNSETTLED;
		if (activity !== "idle") return false;
		for (const cell of this.#cells) this.#noteCalls(cell);
		return takesMark ? this.#lastCall : true;
	}

	/** The messages of keyed actors count here, because they may be links in a chain of spawned ones. */
	recordIdleSpans(duration: number): number {
		const hasWork = (cell: ActorCell): boolean =>
			!cell.isIdle || (cell.timers > 0 && identityOf(cell.id) === undefined);
		// A home knows whether the threads of its own node have tells in flight. They read the confirmations only later.
		const withTells = this.home !== this.#task.node;
		this.#idleSpans = new IdleSpans({ hasWork: () => this.#cells.values().some(hasWork), withTells }, duration);
		return machineTime();
	}

	async takeIdleSpans(): Promise<readonly TimeSpan[]> {
		// The check waits for short work. The recording goes on meanwhile, to see whether that work ends in a send.
		const mark = await this.findIdleMark(true);
		const spans = this.#idleSpans?.stop() ?? [];
		return mark === false ? [] : spans;
	}

	#noteCalls({ id, lastCall }: ActorCell): void {
		if (identityOf(id) === undefined) this.#lastCall = Math.max(this.#lastCall, lastCall);
	}

	/** @param id undefined means all actors */
	revalidate(until: number, id: string | undefined): void {
		for (const cell of id === undefined ? this.#cells : [this.#all.get(id)])
			if (cell !== undefined && mayHaveStates(cell)) requireRevalidation(cell, until);
	}

	get unsaved(): Unsaved {
		const { lost = 0, reason } = this.#evacuation ?? {};
		const cells = [...this.#cells];
		const tells = cells.reduce((sum, { queuedTells }) => sum + queuedTells, 0);
		const changed = cells.filter(hasUnsavedState);
		const saving = changed.filter(({ writes }) => writes !== undefined).length;
		return { states: lost + this.#discarded + changed.length, saving, reason, tells };
	}

	/** Yields the actors, until `leave` is called. */
	*untilLeaving(): Generator<ActorCell> {
		for (const cell of [...this.#cells]) if (!this.#isLeaving) yield cell;
	}

	/**
	 * Resolves when all actors have drained their mailboxes, and have ended.
	 * @param concurrency how many idle actors save at the same time
	 */
	async leave(task: RunningTask, mode?: LeaveMode, concurrency = MAX_CONCURRENT_MOVES): Promise<Unsaved | undefined> {
		this.#isLeaving = true;
		if (mode === "moving") {
			const evacuation = new Evacuation(task);
			this.#evacuation = evacuation;
			let onIdleMoved: (() => void) | undefined;
			this.#idleMoved = new Promise((resolve) => {
				onIdleMoved = resolve;
			});
			const ids = Array.from(this.#cells, ({ id }) => id);
			await evacuation.run(ids, { concurrency }, onIdleMoved);
			return { states: evacuation.lost, reason: evacuation.reason };
		}
		this.#background.warnIfCutOff();
		const cells = [...this.#cells];
		const isStopped = (cell: ActorCell): boolean =>
			mode !== "short" || (cell.isIdle && !(this.#evacuation !== undefined && mayHaveStates(cell)));
		await Promise.all([this.#idleMoved, ...cells.filter(isStopped).map((cell) => cell.stop(true, task))]);
		const states = this.#discarded;
		this.#discarded = 0;
		return states === 0 ? undefined : { states };
	}

	/**
	 * Resolves when the spawned actors have drained their mailboxes and have ended, and their last tells have arrived.
	 * @param ids undefined means all
	 */
	async dismiss(task: RunningTask, ids: readonly string[] | undefined): Promise<void> {
		const cells = (ids?.flatMap((id) => this.#all.get(id) ?? []) ?? [...this.#cells]).filter(
			(cell) => this.#cells.has(cell) && identityOf(cell.id) === undefined,
		);
		if (cells.length === 0) return;
		// An actor that is stopping already must not come back.
		for (const cell of cells) if (cell.isOpen) this.#dismissed.add(cell);
		await Promise.all(cells.map((cell) => cell.stop(true, task)));
		// Actors that stay may keep sending.
		await flushTells(task, task.clock.now() + ARRIVAL_TIMEOUT_MS);
	}

	/** Stops the actors without draining their mailboxes. */
	#skipMailboxes(task: RunningTask): void {
		if (this.#evacuation === undefined) return;
		for (const cell of this.#cells) {
			if (cell.isStarting) cell.end({ reason: "lost" });
			else if (!mayHaveStates(cell)) void cell.stop(false, task);
			else if (cell.messages > 1) this.#evacuation.stopEarly(cell);
		}
	}
}

/** The spawned actors that stop permanently and have not ended yet. They refuse every call, which ends a method that calls back in a loop. */
export const closedCells: WeakSet<ActorCell> = new WeakSet();

export function stopCell(
	cell: ActorCell | undefined,
	task: RunningTask,
	drain = false,
	mayReturn = false,
): Promise<void> | undefined {
	if (cell === undefined) return undefined;
	const stopped = cell.stop(drain, task);
	if (!mayReturn && cell.outcome === undefined && identityOf(cell.id) === undefined) closedCells.add(cell);
	return stopped;
}

/** A cell of a later epoch is the next activation of the key, for which the kill is not meant. */
export function killCell(cell: ActorCell | undefined, epoch = 0): number {
	if (cell === undefined || ((cell.stay as ThreadSession).epochs.get(cell) ?? 0) > epoch) return 0;
	const tells = cell.queuedTells;
	cell.end({ reason: "killed" });
	return tells;
}

export async function stopAll(ids: readonly string[], task: RunningTask): Promise<void> {
	const cells = cellsOn(task);
	await Promise.all(ids.map((id) => stopCell(cells.get(id), task)));
}

/** Resolves when each of these actors has ended, or has to stay. */
export async function vacate(
	ids: readonly string[],
	options: EvacuationOptions,
	task: RunningTask,
): Promise<VacateResult> {
	const evacuation = new Evacuation(task);
	const left = (await evacuation.run(ids, options)).flatMap((id) => cellsOn(task).get(id) ?? []);
	const states = left.filter(hasUnsavedState).length + evacuation.lost;
	return { states, reason: evacuation.reason, isComplete: left.length === 0 };
}
