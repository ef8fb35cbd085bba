/** The reading end of a subscription, in the thread that has subscribed. */
import { errorMessage, isSkeinError, wait } from "@skein/kernel";
import { type AddressedSpawns, callHere, findCurrentTask, type RunningTask } from "@skein/runtime/seam";
import { type ActorCell, ActorTurn } from "../actor-cell.js";
import { describeActor } from "../cell-errors.js";
import { countDeadLetter } from "../home-calls.js";
import { identityOf } from "../identity/identity.js";
import { decodeState } from "../state/state-record.js";
import { type ActorReader, addReader, deleteReader, isLeaving } from "./actor-readers.js";
import { endSubscription, parkSubscription, returnUnread } from "./handover-calls.js";
import { type SubscriptionId, subscribeTopic, type TopicBatch } from "./topic-calls.js";

/** How long a move or a stop waits for a loop to finish with its current value. The loop may be waiting for the actor's next activation. */
const LOOP_TIMEOUT_MS = 1_000;
/** A reader that has not asked for the next value for this long no longer keeps its actor active. It may not be a loop at all. */
const STALLED_AFTER_MS = 60_000;
const END = { done: true, value: undefined } as const;

type Batches = AsyncIterableIterator<TopicBatch> & { abort(): void };

let lastNumber = 0;

export class TopicReader<T> implements ActorReader {
	readonly ready: Promise<void>;
	dropped = 0;
	readonly #batches: Batches;
	readonly #cell: ActorCell | undefined;
	readonly #isKeyed: boolean;
	/** Set for the subscription of an actor. */
	readonly #task: RunningTask | undefined;
	/** Set if another instance of the actor may follow. */
	readonly #id: SubscriptionId | undefined;
	#values: readonly Uint8Array[] = [];
	#read = 0;
	/** The number of values that have reached this thread, or were reported as dropped. */
	#received = 0;
	#fetching: Promise<boolean> | undefined;
	#isReady = false;
	#isClosed = false;
	/** True from when a value is returned until the next one is requested. */
	#isBusy = false;
	#busySince = 0;
	#ending: Promise<void> | undefined;
	#onIdle: (() => void) | undefined;
	/** Set once the subscription is parked. Resolves when it ends. */
	#parked: Promise<void> | undefined;
	#onClosed: (() => void) | undefined;
	readonly #onActorEnd = (): void => void (this.#id === undefined ? this.return() : this.end());

	/** @param topic its name, or a function that opens another source, which the next instance of an actor does not continue */
	constructor(topic: string | ((here: AddressedSpawns) => Batches)) {
		const task = findCurrentTask();
		const cell = task?.heir instanceof ActorTurn ? task.heir.cell : undefined;
		const isKeyed = cell !== undefined && identityOf(cell.id) !== undefined;
		// A trial instance only reveals the names of the state fields.
		if (typeof topic === "string" && cell?.isReplaceable === true && !isLeaving(cell) && cell.birth?.isTrial !== true) {
			this.#id = { actor: cell.id, topic, number: ++lastNumber, isRestart: !isKeyed && cell.generation > 1 };
			addReader(cell, this);
		}
		// A keyed actor does not keep its program running.
		const subscribe = (): Batches => {
			const here = callHere(undefined, { background: isKeyed });
			return typeof topic === "string" ? here.spawnStream(subscribeTopic, topic, this.#id) : topic(here);
		};
		// A subscription of an actor lasts longer than the message that creates it, and ends with the instance.
		this.#task = cell && task!.successor();
		this.#batches = this.#task?.enter(subscribe) ?? subscribe();
		this.ready = this.#fetch().then((isOpen) => {
			this.#isReady = isOpen;
		});
		this.ready.catch(() => undefined);
		this.#cell = cell;
		this.#isKeyed = isKeyed;
		cell?.signal.addEventListener("abort", this.#onActorEnd, { once: true });
	}

	async next(): Promise<IteratorResult<T>> {
		this.#isBusy = false;
		this.#onIdle?.();
		await this.ready;
		let hasMore = true;
		while (hasMore && this.#parked === undefined && this.#read === this.#values.length)
			hasMore = !this.#isClosed && (await this.#fetch());
		if (this.#parked !== undefined) return this.#parked.then(() => END);
		// A save for this value would leave the next activation with an outdated state.
		if (!hasMore || (this.#isKeyed && this.#cell!.outcome !== undefined)) return END;
		this.#isBusy = true;
		if (this.#isKeyed) this.#busySince = this.#task!.clock.now();
		this.#read += 1;
		return { done: false, value: decodeState(this.#values[this.#read - 1]!) as T };
	}

	async return(): Promise<IteratorResult<T>> {
		if (this.#cell !== undefined) deleteReader(this.#cell, this);
		this.#isBusy = false;
		this.#isClosed = true;
		this.#batches.abort();
		this.#cell?.signal.removeEventListener("abort", this.#onActorEnd);
		this.#onIdle?.();
		this.#onClosed?.();
		return END;
	}

	[Symbol.asyncIterator](): this {
		return this;
	}

	get isWorking(): boolean {
		return this.#isBusy && this.#task!.clock.now() - this.#busySince < STALLED_AFTER_MS;
	}

	async park(): Promise<void> {
		if (this.#isKeyed) await this.#logFailure(() => this.#park());
	}

	end(): Promise<void> {
		this.#ending ??= this.#logFailure(() => this.#end()).then(() => void this.return());
		return this.#ending;
	}

	/** Values wait at the node until the loop asks for them, so only a loop that has had some and asks for more has caught up. */
	get #mayHaveUnread(): boolean {
		return this.#isReady && (this.#isBusy || this.#received === 0);
	}

	/** Returns the unread values to the node. */
	async #park(): Promise<void> {
		const [id, here, dropped] = [this.#id!, callHere(), this.dropped];
		this.#parked = new Promise((resolve) => {
			this.#onClosed = resolve;
		});
		await this.ready;
		await here.spawnFn(parkSubscription, id);
		while (await this.#fetch());
		const unread = this.#values.slice(this.#read);
		const lost = this.dropped - dropped;
		const returned = await here.spawnFn(returnUnread, id, [unread, lost]).outcome();
		if (returned.status !== "ok") await here.spawnFn(returnUnread, id, [[], lost + unread.length]);
		if (!this.#isClosed) await this.#awaitLoop();
	}

	async #end(): Promise<void> {
		if (this.#isClosed || this.#parked !== undefined || (this.#isKeyed && !this.#mayHaveUnread)) return;
		this.#isClosed = true;
		// The loop of a spawned actor has no state to corrupt, so it still gets what has reached the thread.
		const unread = this.#isKeyed ? this.#values.length - this.#read : 0;
		if (this.#isKeyed) this.#read = this.#values.length;
		const here = callHere();
		const ended = await here.spawnFn(endSubscription, this.#id!, this.#received - unread).outcome();
		if (!this.#isKeyed) return;
		const lost = Math.max(unread, ended.status === "ok" ? ended.value : 0);
		this.dropped += lost;
		const what = `${lost} unread ${lost === 1 ? "value" : "values"} of the topic ${JSON.stringify(this.#id!.topic)}`;
		if (lost > 0) await here.spawnFn(countDeadLetter, `${describeActor(this.#cell!)} has ended with ${what}`, lost);
		if (this.isWorking) await this.#awaitLoop();
	}

	/** Waits until the loop is done with its current value, so that its effect is saved before the next activation loads the state. */
	async #awaitLoop(): Promise<void> {
		if (!this.#isBusy) return;
		const idle = new Promise<void>((resolve) => {
			this.#onIdle = resolve;
		});
		await Promise.race([idle, wait(this.#task!.clock, LOOP_TIMEOUT_MS)]);
	}

	#logFailure(work: () => Promise<void>): Promise<void> {
		const task = this.#task!;
		return task.enter(work).catch((error: unknown) => {
			task.log(`${describeActor(this.#cell!)}: values of a topic may be lost: ${errorMessage(error)}`);
		});
	}

	/** Appends the next batch to the unread values. Resolves with false at the end. */
	#fetch(): Promise<boolean> {
		this.#fetching ??= this.#receive();
		return this.#fetching;
	}

	async #receive(): Promise<boolean> {
		try {
			const { done, value } = await this.#batches.next();
			if (done === true || this.#isClosed) return false;
			this.#received += value[0].length + value[1];
			this.#values = this.#values.slice(this.#read).concat(value[0]);
			this.#read = 0;
			this.dropped += value[1];
			return true;
		} catch (error) {
			// This node or program stops.
			const isEnd = isSkeinError(error) && /^SKEIN_(TASK_CANCELLED|RUNTIME_CLOSED)$/.test(error.code);
			if (this.#isClosed || isEnd) return false;
			throw error;
		} finally {
			this.#fetching = undefined;
		}
	}
}
