/**
 * Ends keyed actors in their thread so that they can be activated on another node. It does not activate them there.
 *
 * M1  an actor refuses messages only once a save has succeeded. Until then it stays where it is and keeps handling messages.
 * M2  once it refuses a message, it refuses all later ones, so their senders can send them again in order.
 * M3  a `tell` in the mailbox has been acknowledged, and nobody would send it again. So the actor handles such a mailbox before it ends, and
 *     saves again.
 * M4  the number of idle actors that save and dispose at the same time is bounded.
 * M5  subscriptions are parked after the last message and before the last save, so each value is either read here or by the next activation.
 * M6  streams that change a state during the last save are ended, and the actor saves again. A disposer may still need them, and what it
 *     changes must not be saved. So changes that remain at the end of an actor with streams count as lost.
 */
import { backoff, errorMessage, isSkeinError, wait } from "@skein/kernel";
import type { RunningTask } from "@skein/runtime/seam";
import type { EvacuationOptions } from "../actor-call.js";
import { type ActorCell, ActorTurn } from "../actor-cell.js";
import { cellsOn } from "../describe-cells.js";
import { disposerOf } from "../dispose-actor.js";
import { fieldsOf } from "../state/saved-fields.js";
import { waitForStore } from "../store-waits.js";
import { endSubscriptions, hasSubscriptions, parkSubscriptions } from "../topics/actor-readers.js";
import { identityOf } from "./identity.js";

const retryDelay = (retry: number): number => backoff(retry, 100, 2_000);
/** Rebalancing leaves an actor with more messages alone, because its callers would wait too long. */
const MAX_BACKLOG = 100;
/** A generator that was ended still runs until its next `yield`, and then its `finally`. */
const MAX_SAVES_AFTER_STREAMS = 3;
const CHANGED_AFTER_SAVE =
	"it was changed after the last save, while a stream was open; end the stream and call save() in the disposer";

/** Only its instance can tell whether a keyed actor has states. */
export const mayHaveStates = (cell: ActorCell): boolean =>
	cell.isStarting ? identityOf(cell.id) !== undefined : (fieldsOf(cell)?.all.length ?? 0) > 0;

/**
 * Ends an actor for rebalancing. Resolves with false if it has to stay: it has no states, has something that would be lost with the
 * instance, is too busy, or has ended in another way meanwhile.
 * @throws the error of the store
 */
export async function moveOut(cell: ActorCell | undefined, task: RunningTask): Promise<boolean> {
	const mayMove = (now: ActorCell): boolean =>
		!now.isRead && now.timers === 0 && !hasSubscriptions(now) && now.messages <= MAX_BACKLOG;
	return cell !== undefined && new Evacuation(task).end(cell, mayMove);
}

/** Moves actors out of one thread, and keeps track of the states that were not saved. */
export class Evacuation {
	/** The number of actors that have ended with a changed state that could not be saved. */
	lost = 0;
	/** The error of the last save that failed. */
	reason: string | undefined;
	readonly #task: RunningTask;
	readonly #isMove: boolean;
	/** The actors to try again. */
	readonly #failed: string[] = [];
	readonly #busy = new Map<string, Promise<void>>();

	/** @param isMove false if no activation follows, so that subscriptions end with their actors */
	constructor(task: RunningTask, isMove = true) {
		this.#task = task;
		this.#isMove = isMove;
	}

	/**
	 * Resolves with the ids of the actors that are still there, because their states could not be saved or they are busy.
	 * @param onIdleMoved called when each actor that was idle has been tried once
	 */
	async run(ids: readonly string[], options: EvacuationOptions, onIdleMoved?: () => void): Promise<string[]> {
		const { clock } = this.#task;
		const deadline = clock.now() + (options.retryFor ?? Number.POSITIVE_INFINITY);
		await this.#round(ids, options);
		onIdleMoved?.();
		for (let retry = 0; this.#failed.length + this.#busy.size > 0; retry += 1) {
			const delay = wait(clock, retryDelay(retry));
			await (this.#failed.length > 0 ? delay : Promise.race([Promise.all(this.#busy.values()), delay]));
			if (clock.now() < deadline) await this.#round(this.#failed.splice(0), options);
			else break;
		}
		if (options.leavesBusy !== true) await Promise.all(this.#busy.values());
		return [...this.#failed, ...this.#busy.keys()];
	}

	/** Time is running out. The actor saves after its running message; queued calls go elsewhere, and queued tells are dead letters. */
	stopEarly(cell: ActorCell): void {
		void cell.stop(false, this.#task, () => this.#saveAtEnd(cell));
	}

	/**
	 * Resolves with true when the actor has ended. The request waits in the mailbox like a message.
	 * @throws the error of the store. The actor then stays (M1)
	 */
	async end(cell: ActorCell, mayMove: (cell: ActorCell) => boolean): Promise<boolean> {
		const canEnd = (now: ActorCell): boolean => mayHaveStates(now) && now.isOpen && mayMove(now);
		if (!canEnd(cell)) return false;
		const own = this.#task.successor();
		// If the instance is replaced while this message waits, the message goes to the next one, and `turn.cell` changes.
		const turn = new ActorTurn(cell, own);
		let ended: Promise<void> | undefined;
		const saveAndStop = async (): Promise<void> => {
			const now = turn.cell;
			await waitForStore(turn, fieldsOf(now)?.saveChanges());
			if (!canEnd(now)) return;
			const drain = now.queuedTells > 0;
			// A reentrant method or a stream may have run from start to end during the save.
			const mayChange = drain || now.isRead || hasSubscriptions(now) || hasUnsavedState(now);
			ended = now.stop(drain, this.#task, mayChange ? () => this.#saveAtEnd(now) : undefined);
		};
		try {
			await own.enter(() => cell.send(turn, saveAndStop, []));
		} catch (error) {
			// The message was refused. No instance is left whose states could be saved.
			if (!isSkeinError(error, "SKEIN_ACTOR_GONE")) throw error;
		}
		await ended;
		return ended !== undefined;
	}

	async #round(ids: readonly string[], options: EvacuationOptions): Promise<void> {
		const cells = cellsOn(this.#task);
		const queue = ids.values();
		const work = async (): Promise<void> => {
			for (const id of queue) {
				const cell = cells.get(id);
				if (cell === undefined) continue;
				if (cell.isIdle && mayHaveStates(cell)) await this.#evict(cell, options);
				else {
					// It may wait for long, even for another actor of this list, so it must not hold up a worker.
					const evicted = this.#evict(cell, options).then(() => void this.#busy.delete(id));
					this.#busy.set(id, evicted);
				}
			}
		};
		await Promise.all(Array.from({ length: Math.min(ids.length, options.concurrency) }, work));
	}

	/** Ends an actor that may not stay. One without states first handles its mailbox, and saves a state that it creates meanwhile. */
	async #evict(cell: ActorCell, { retryFor }: EvacuationOptions): Promise<void> {
		let isLost = false;
		try {
			if (await this.end(cell, () => true)) return;
		} catch (error) {
			const mayStay = retryFor !== undefined && !isSkeinError(error, "SKEIN_ACTOR_STATE_CONFLICT");
			if (mayStay || !isFinal(error)) {
				this.reason = errorMessage(error);
				this.#failed.push(cell.id);
				return;
			}
			this.lose(cell, error);
			isLost = true;
		}
		// Another instance may have replaced it meanwhile.
		const now = cellsOn(this.#task).get(cell.id);
		if (now?.stay === cell.stay)
			await now.stop(true, this.#task, () => (isLost ? parkSubscriptions(now) : this.#saveAtEnd(now)));
	}

	async #saveAtEnd(cell: ActorCell): Promise<void> {
		await (this.#isMove ? parkSubscriptions(cell) : endSubscriptions(cell));
		const hasStreams = cell.isRead;
		if (!(await this.#save(cell)) || !hasStreams) return;
		const mayEndStreams = disposerOf(cell) === undefined;
		for (let saves = 0; mayEndStreams && saves < MAX_SAVES_AFTER_STREAMS && needsSave(cell); saves += 1) {
			cell.endStreams();
			if (!(await this.#save(cell))) return;
		}
		const onEnd = (): void => {
			if (needsSave(cell)) this.lose(cell, CHANGED_AFTER_SAVE);
		};
		cell.signal.addEventListener("abort", onEnd, { once: true });
	}

	/**
	 * The actor refuses messages already and cannot go back (M2), so it keeps its state until the store takes it.
	 * Resolves with false if that never happens.
	 */
	async #save(cell: ActorCell): Promise<boolean> {
		for (let retry = 0; !cell.signal.aborted; retry += 1) {
			try {
				await fieldsOf(cell)?.saveChanges();
				return true;
			} catch (error) {
				if (isFinal(error)) {
					this.lose(cell, error);
					break;
				}
				this.reason = errorMessage(error);
				if (retry === 0) this.#task.log(`${describe(cell)} waits for the store before it moves: ${this.reason}`);
			}
			await wait(this.#task.clock, retryDelay(retry));
		}
		return false;
	}

	/** Counts an actor that ends with a changed state. */
	lose(cell: ActorCell, error: unknown): void {
		this.lost += 1;
		this.reason = errorMessage(error);
		this.#task.log(`${describe(cell)} ends with a changed state that could not be saved: ${this.reason}`);
	}
}

/** Whether a save would fail in the same way again. */
const isFinal = (error: unknown): boolean =>
	isSkeinError(error) && /^SKEIN_(ACTOR_STATE|ACTOR_GONE|CODEC)/.test(error.code);

/** A write in flight has the changes, and reports its failure to the code that has asked for it. */
const needsSave = (cell: ActorCell): boolean => cell.writes === undefined && hasUnsavedState(cell);

const describe = ({ name, id }: ActorCell): string => `${name} ${JSON.stringify(identityOf(id)!.key)}`;

/** Whether the actor has a state that is not in the store. */
export function hasUnsavedState(cell: ActorCell): boolean {
	const fields = fieldsOf(cell);
	try {
		return fields?.all.some((field, at) => field.isChanged(fields.find(at))) === true;
	} catch {
		// The value cannot be encoded, so it is not the stored one.
		return true;
	}
}
