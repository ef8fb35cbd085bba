/** `topic()`: values for all who listen, on all nodes of the cluster. */
import { callHere } from "@skein/runtime/seam";
import { outliveAbort } from "../outlive-abort.js";
import { encodeState } from "../state/state-record.js";
import { publishValue } from "./topic-calls.js";
import { TopicReader } from "./topic-reader.js";

/** A cluster-wide publish/subscribe topic. Values are not stored. */
export interface Topic<T> {
	/** The name that identifies the topic in the cluster. */
	readonly name: string;
	/**
	 * Sends the value to all subscriptions. Awaiting is optional: the promise resolves when all nodes that can be reached
	 * have the value.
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
	/** How many values were dropped because the buffer was full, or were missed in a partition, a crash, a move or a restart. */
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
		const published = Promise.resolve(outliveAbort(() => callHere().spawnFn(publishValue, name, encodeState(value))));
		published.catch(() => undefined);
		return published;
	},
	subscribe: () => new TopicReader<T>(name),
});
