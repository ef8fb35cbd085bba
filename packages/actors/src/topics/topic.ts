/** `topic()`: values for all who listen, on all nodes of the cluster. */
import { isSkeinError } from "@skein/kernel";
import { callHere, findCurrentTask } from "@skein/runtime/seam";
import { type ActorCell, ActorTurn } from "../actor-cell.js";
import { identityOf } from "../identity/identity.js";
import { decodeState, encodeState } from "../state/state-record.js";
import { publishValue, subscribeTopic, type TopicNews } from "./topic-calls.js";

/** A cluster-wide publish/subscribe topic. Values are not stored. */
export interface Topic<T> {
	/** The name that identifies the topic in the cluster. */
	readonly name: string;
	/**
	 * Sends the value to all subscriptions. Awaiting is optional: the promise resolves when all nodes have the value.
	 * @throws SKEIN_CODEC_UNSENDABLE
	 */
	publish(value: T): Promise<void>;
	/** Subscribes to the values that are published from now on. Each subscription receives all of them. */
	subscribe(): Subscription<T>;
}

/** The values of a topic, to read with `for await`. It buffers 10,000 values, and then drops the oldest. */
export interface Subscription<T> extends AsyncIterableIterator<T> {
	/** Resolves when the subscription also receives what other programs publish. Rejects if a node refuses it. */
	readonly ready: Promise<void>;
	/** How many values were dropped because the buffer was full. */
	readonly dropped: number;
	/** Ends the subscription, as leaving the loop does. */
	return(): Promise<IteratorResult<T>>;
}

/**
 * Returns the publish/subscribe topic with this name. It needs no declaration, and the name is cluster-wide.
 *
 * @example
 * const prices = topic<Tick>("prices");
 * for await (const tick of prices.subscribe()) show(tick);   // in any program, task or actor
 * prices.publish({ symbol: "SKN", price: 7 });               // in any other
 */
export const topic = <T>(name: string): Topic<T> => ({
	name,
	publish(value) {
		const told = Promise.resolve(callHere().spawnFn(publishValue, name, encodeState(value)));
		told.catch(() => undefined);
		return told;
	},
	subscribe: () => new TopicReader<T>(name),
});

class TopicReader<T> implements Subscription<T> {
	readonly ready: Promise<void>;
	dropped = 0;
	readonly #news: AsyncIterableIterator<TopicNews> & { abort(): void };
	#values: readonly Uint8Array[] = [];
	#read = 0;
	/** The actor that has this subscription, while it is open. */
	#cell: ActorCell | undefined;
	#isOver = false;
	readonly #actorEnd: AbortSignal | undefined;
	readonly #onActorEnd = (): void => void this.return();

	constructor(name: string) {
		const task = findCurrentTask();
		const turn = task?.heir;
		if (turn instanceof ActorTurn) {
			this.#cell = turn.cell;
			this.#cell.subscriptions += 1;
		}
		// An actor by identity does not keep its program running.
		const background = turn instanceof ActorTurn && identityOf(turn.cell.id) !== undefined;
		const subscribe = () => callHere(undefined, { background }).spawnStream(subscribeTopic, name);
		// A subscription of an actor lasts longer than the message that makes it, and ends with the instance.
		this.#news = turn instanceof ActorTurn ? task!.successor().enter(subscribe) : subscribe();
		this.ready = this.#next().then(() => undefined);
		this.ready.catch(() => undefined);
		if (turn instanceof ActorTurn) this.#actorEnd = turn.cell.signal;
		this.#actorEnd?.addEventListener("abort", this.#onActorEnd, { once: true });
	}

	async next(): Promise<IteratorResult<T>> {
		await this.ready;
		while (this.#read === this.#values.length) if (this.#isOver || !(await this.#next())) return END;
		this.#read += 1;
		return { done: false, value: decodeState(this.#values[this.#read - 1]!) as T };
	}

	async return(): Promise<IteratorResult<T>> {
		if (this.#cell !== undefined) this.#cell.subscriptions -= 1;
		this.#cell = undefined;
		this.#isOver = true;
		this.#news.abort();
		this.#actorEnd?.removeEventListener("abort", this.#onActorEnd);
		return END;
	}

	[Symbol.asyncIterator](): this {
		return this;
	}

	/** Resolves with false at the end. */
	async #next(): Promise<boolean> {
		try {
			const { done, value } = await this.#news.next();
			if (done === true) return false;
			[this.#values] = value;
			this.#read = 0;
			this.dropped += value[1];
			return true;
		} catch (error) {
			// This node or program stops.
			const isEnd = isSkeinError(error) && /^SKEIN_(TASK_CANCELLED|RUNTIME_CLOSED)$/.test(error.code);
			if (this.#isOver || isEnd) return false;
			throw error;
		}
	}
}

const END = { done: true, value: undefined } as const;
