/** The public types of `skein/client`. They refer to no other part of Skein, and to no types of Node.js. */

/** The options of `connect`. */
export interface ConnectOptions {
	/**
	 * What `gateway.authorize` gets as `request.token`. Use a function for tokens that expire: it is called for each
	 * connection, and once more before a refusal is reported.
	 */
	readonly token?: string | (() => string | undefined | Promise<string | undefined>) | undefined;
	/** One of `gateway.keys`. */
	readonly key?: string | undefined;
	/** Closes the client when it aborts. Errors then have the `name` of its reason, such as `AbortError`. */
	readonly signal?: AbortSignal | undefined;
	/** How long a call or a new subscription waits for a connection, in milliseconds, or `Infinity`. Default 15,000. */
	readonly connectTimeout?: number | undefined;
	/** Called when the state of the connection changes. It is `closed` if there is none and none is needed. */
	readonly onStatus?: ((status: "connecting" | "open" | "closed") => void) | undefined;
}

/** A client of a gateway. Its calls, streams and subscriptions share one WebSocket, and fail with a `ClientError`. */
export interface Client {
	/** Returns the actor with this class id and key. `T` is its class, imported with `import type`. Calls start in order. */
	// biome-ignore lint/suspicious/noExplicitAny: without a class, any method may be called
	actor<T = any>(id: string, key: string): ActorClient<T>;
	/** Subscribes to what an actor broadcasts. After a reconnection, the subscription continues where it was. */
	events<E = unknown>(id: string, key: string, options?: EventOptions): EventStream<E>;
	/** Returns the workflow run with this id. */
	run(id: string): RunClient;
	/** Calls an exposed function. */
	call<R = unknown>(id: string, ...args: unknown[]): Promise<R>;
	/** Calls an exposed generator function. Leaving the loop stops it. */
	stream<V = unknown>(id: string, ...args: unknown[]): AsyncIterableIterator<V>;
	/** Disconnects permanently. Loops over events end. Calls and streams fail with SKEIN_GATEWAY_DISCONNECTED. */
	close(): void;
}

/** The public methods of an actor's class. Each returns a promise, or an async iterator if it is a generator. */
export type ActorClient<T> = 0 extends 1 & T
	? T
	: {
			readonly [K in keyof T & string as T[K] extends (...args: never) => unknown ? K : never]: T[K] extends (
				...args: infer A
			) => infer R
				? (...args: A) => Reply<Awaited<R>>
				: never;
		};

type Reply<R> = 0 extends 1 & R
	? Promise<R>
	: [R] extends [never]
		? Promise<never>
		: [R] extends [AsyncIterable<infer V> | Generator<infer V>]
			? AsyncIterableIterator<V>
			: Promise<R>;

/** The options of `Client.events`. */
export interface EventOptions {
	/** How many unread events are buffered. Beyond that, the oldest are dropped. Default 10,000. */
	readonly buffer?: number | undefined;
	/** Called when `dropped` grows, with the increase. A page would then load the actor's state again. */
	readonly onGap?: ((count: number) => void) | undefined;
}

/** The events of an actor, in order and without duplicates. */
export interface EventStream<E> extends AsyncIterableIterator<E> {
	/** Resolves when the subscription receives all later events. Rejects if the gateway refuses it or cannot be reached. */
	readonly ready: Promise<void>;
	/** How many events were missed. If a crash has made the number unknown, it grows by at least 1. */
	readonly dropped: number;
	/** Ends the subscription, as leaving the loop does. */
	return(): Promise<IteratorResult<E>>;
}

/** A workflow run, as a client sees it. */
export interface RunClient {
	/** Returns the latest value of `currentRun().setState()`, or undefined if there is none. */
	state<S = unknown>(): Promise<S | undefined>;
	/**
	 * The items of `currentRun().write()` until the run has ended. After a reconnection, the stream continues where it was.
	 * @throws SKEIN_GATEWAY_RUN after the last item, if the run has failed or was cancelled
	 */
	stream<V = unknown>(options?: RunStreamOptions): RunStream<V>;
}

/** The options of `RunClient.stream`. */
export interface RunStreamOptions {
	/** The first offset. Default 0. */
	readonly from?: number;
	/** That of an earlier stream. If a later run has taken the id, the stream fails with SKEIN_DURABLE_UNKNOWN. Default: any run. */
	readonly generation?: number | undefined;
}

/** The items of a run. */
export interface RunStream<V = unknown> extends AsyncIterableIterator<RunItem<V>> {
	/** Distinguishes the runs that have had this id. It is set before the first item. Store it with the offset. */
	readonly generation?: number | undefined;
}

/** An item of a run's stream: a value, or a mark that takes earlier values back. */
export type RunItem<V = unknown> =
	| {
			/** The position in the stream, from 0 and without gaps. */
			readonly offset: number;
			/** What the run has written. */
			readonly value: V;
			/** The step that has written it, if any. */
			readonly step?: string;
			/** Only a mark has it. */
			readonly discardFrom?: undefined;
	  }
	| {
			/** A mark has a position of its own. */
			readonly offset: number;
			/** A mark has none. */
			readonly value?: undefined;
			/** The step whose attempt has failed. */
			readonly step: string;
			/** Discard the earlier items of that step from this offset on. */
			readonly discardFrom: number;
	  };
