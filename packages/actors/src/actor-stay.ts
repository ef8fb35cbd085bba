/** Has the actors of one home in one thread. It tells the home of their ends, and ends them when the home is gone. */
import { isSkeinError } from "@skein/kernel";
import type { RunningTask } from "@skein/runtime/seam";
import type { ActorEnd, ActorNews, WayToLeave } from "./actor-call.js";
import { type ActorCell, ActorTurn, type CellOwner, type NextCell } from "./actor-cell.js";
import { logCrash } from "./cell-errors.js";
import { cellsOn } from "./describe-cells.js";
import { identityOf } from "./identity/identity.js";
import { fieldsOf } from "./state/saved-fields.js";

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
		signal.addEventListener("abort", () => this.#wake(), { once: true });
		try {
			yield [];
			while (!signal.aborted) {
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

	/** Resolves when all actors have answered the messages that wait, and have ended. */
	async leave(task: RunningTask, way?: WayToLeave): Promise<void> {
		this.#leaves = true;
		const cells = [...this.#cells].filter(({ isIdle }) => way !== "short" || isIdle);
		await Promise.all(cells.map((cell) => (way === "moving" ? endToLeave(cell, task) : cell.stop(true, task))));
	}
}

/** Ends an actor that cannot stay, because its node drains. One without saved states first handles the messages that wait. */
export async function endToLeave(cell: ActorCell | undefined, task: RunningTask): Promise<void> {
	if (cell === undefined) return;
	try {
		if (await endToMove(cell, task, true)) return;
	} catch (error) {
		task.log(`${cell.name}: the actor's state could not be saved before the node shut down: ${error}`);
	}
	// Another instance may have replaced it meanwhile.
	await cellsOn(task).get(cell.id)?.stop(true, task);
}

/**
 * Ends an actor by identity in its thread, so that it can live on another node.
 * Resolves with true when the actor has ended, with its states saved. Messages that wait are refused, and their callers find the next instance.
 * Resolves with false if the actor has to stay, because it has no saved states, or has timers or streams that are read. The same
 * holds if it has ended in another way meanwhile.
 * @throws the error of the store
 */
export async function endToMove(cell: ActorCell | undefined, task: RunningTask, isForced = false): Promise<boolean> {
	const mayMove = (now: ActorCell): boolean => {
		// Only its instance can tell whether an actor by identity has saved states.
		const mayHaveStates = now.isStarting ? identityOf(now.id) !== undefined : (fieldsOf(now)?.all.length ?? 0) > 0;
		return mayHaveStates && now.isOpen && (isForced || (!now.isRead && now.timers === 0));
	};
	if (cell === undefined || !mayMove(cell)) return false;
	const own = task.successor();
	// If the instance is replaced while this message waits, the message goes to the next one, and `turn.cell` changes.
	const turn = new ActorTurn(cell, own);
	let ended: Promise<void> | undefined;
	// No other message may change the states after they were saved.
	const end = async (): Promise<void> => {
		await fieldsOf(turn.cell)?.saveChanges();
		if (mayMove(turn.cell)) ended = turn.cell.stop(false, task);
	};
	try {
		await own.enter(() => cell.send(turn, end, []));
	} catch (error) {
		// The message was refused. No instance is left whose states could be saved.
		if (!isSkeinError(error, "SKEIN_ACTOR_GONE")) throw error;
	}
	await ended;
	return ended !== undefined;
}
