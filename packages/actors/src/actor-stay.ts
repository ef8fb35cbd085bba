/** Has the actors of one home in one thread. It tells the home of their ends, and ends them when the home is gone. */
import type { RunningTask } from "@skein/runtime/seam";
import {
	type ActorEnd,
	type ActorNews,
	type EvacuationOptions,
	MAX_CONCURRENT_MOVES,
	type Unsaved,
	type Vacated,
	type WayToLeave,
} from "./actor-call.js";
import type { ActorCell, CellOwner, NextCell } from "./actor-cell.js";
import { logCrash } from "./cell-errors.js";
import { cellsOn } from "./describe-cells.js";
import { identityOf } from "./identity/identity.js";
import { Evacuation, hasUnsavedState, mayHaveStates } from "./identity/move-out.js";
import { doubt } from "./identity/revision-check.js";

export class ActorStay implements CellOwner {
	readonly home: string;
	readonly key: number;
	/** All actors of this node that live in the thread, by their ids. */
	readonly #all: Map<string, ActorCell>;
	readonly #cells = new Set<ActorCell>();
	readonly #task: RunningTask;
	#news: ActorNews[] = [];
	#wake: () => void = () => undefined;
	#leaves = false;
	/** Set when the node stops and the actors save their states. */
	#evacuation: Evacuation | undefined;
	#idleMoved: Promise<void> | undefined;

	constructor(home: string, key: number, task: RunningTask) {
		this.home = home;
		this.key = key;
		this.#all = cellsOn(task);
		this.#task = task;
	}

	add(cell: ActorCell): void {
		this.#all.set(cell.id, cell);
		this.#cells.add(cell);
	}

	ended(cell: ActorCell, end: ActorEnd | undefined, next?: NextCell): void {
		if (this.#all.get(cell.id) === cell) this.#all.delete(cell.id);
		this.#cells.delete(cell);
		if (next !== undefined) this.add(next.cell);
		// A replacement is logged as an event of the node. The error of a first start goes to the callers.
		if (next === undefined && (end !== undefined || cell.generation > 1)) logCrash(cell, this.#task);
		if (end === undefined) return;
		const more = { ...(this.#leaves && { leaves: true }), ...(next !== undefined && { replaced: next.why }) };
		this.#news.push({ actor: cell.id, end, ...more });
		this.#wake();
	}

	/** Yields the ends of the actors until `task` is aborted. The first list is empty and says that the stay has begun. */
	async *news(task: RunningTask): AsyncGenerator<readonly ActorNews[], void, undefined> {
		const { signal } = task;
		const onAbort = (): void => {
			if (!task.aborted) this.#hurry(task);
			this.#wake();
		};
		signal.addEventListener("abort", onAbort, { once: true });
		// The signal also fires when a stopping node has a quarter of its grace period left. That time is for the remaining saves.
		const isSaving = (): boolean => !task.aborted && this.#evacuation !== undefined && this.#cells.size > 0;
		try {
			yield [];
			while (!signal.aborted || isSaving()) {
				if (this.#news.length === 0) {
					await new Promise<void>((resolve) => {
						this.#wake = resolve;
					});
				}
				if (this.#news.length > 0) yield this.#news.splice(0);
			}
		} finally {
			for (const cell of this.#cells) {
				if (cell.isStarting) cell.end({ reason: "lost" });
				else void cell.stop(false, task);
			}
		}
	}

	/**
	 * True if no actor that `spawnActor` made has a message or a timer, and nothing in this thread would keep a program alive, such as a
	 * server. The thread itself has only ports.
	 */
	get rests(): boolean {
		for (const cell of this.#cells) {
			if (identityOf(cell.id) === undefined && (!cell.isIdle || cell.timers > 0)) return false;
		}
		return process.getActiveResourcesInfo().every((kind) => kind === "MessagePort");
	}

	/** @param id undefined means all actors */
	doubt(until: number, id: string | undefined): void {
		for (const cell of id === undefined ? this.#cells : [this.#all.get(id)])
			if (cell !== undefined && mayHaveStates(cell)) doubt(cell, until);
	}

	get unsaved(): Unsaved {
		const { lost = 0, reason } = this.#evacuation ?? {};
		return { states: lost + [...this.#cells].filter(hasUnsavedState).length, reason };
	}

	/**
	 * Resolves when all actors have answered the messages that wait, and have ended.
	 * @param concurrency how many idle actors save at the same time
	 */
	async leave(task: RunningTask, way?: WayToLeave, concurrency = MAX_CONCURRENT_MOVES): Promise<Unsaved | undefined> {
		this.#leaves = true;
		const cells = [...this.#cells];
		if (way === "moving") {
			const evacuation = new Evacuation(task);
			this.#evacuation = evacuation;
			let onIdleMoved: (() => void) | undefined;
			this.#idleMoved = new Promise((resolve) => {
				onIdleMoved = resolve;
			});
			const ids = cells.map(({ id }) => id);
			await evacuation.run(ids, { concurrency }, onIdleMoved);
			return { states: evacuation.lost, reason: evacuation.reason };
		}
		const isStopped = (cell: ActorCell): boolean =>
			way !== "short" || (cell.isIdle && !(this.#evacuation !== undefined && mayHaveStates(cell)));
		await Promise.all([this.#idleMoved, ...cells.filter(isStopped).map((cell) => cell.stop(true, task))]);
		return undefined;
	}

	/** No actor works off its mailbox any longer. */
	#hurry(task: RunningTask): void {
		if (this.#evacuation === undefined) return;
		for (const cell of this.#cells) {
			if (cell.isStarting) cell.end({ reason: "lost" });
			else if (!mayHaveStates(cell)) void cell.stop(false, task);
			else if (cell.messages > 1) this.#evacuation.cutShort(cell);
		}
	}
}

/** Resolves when each of these actors has ended, or has to stay. */
export async function vacate(ids: readonly string[], options: EvacuationOptions, task: RunningTask): Promise<Vacated> {
	const evacuation = new Evacuation(task);
	const left = (await evacuation.run(ids, options)).flatMap((id) => cellsOn(task).get(id) ?? []);
	const states = left.filter(hasUnsavedState).length + evacuation.lost;
	return { states, reason: evacuation.reason, isComplete: left.length === 0 };
}
