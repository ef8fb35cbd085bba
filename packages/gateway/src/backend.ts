/** What the gateway needs of actors and workflows. It does not import their packages. */
import type { JoinHandle, StreamHandle } from "@skein/runtime";

export interface Backend {
	readonly actors: KeyedActors;
	readonly runs: StoredRuns;
}

export interface ActorTarget {
	/** The id of the class. */
	readonly actor: string;
	readonly key: string;
}

export interface KeyedActors {
	/** Activates nothing. @throws SKEIN_ACTOR_KEY */
	open(target: ActorTarget): ServedActor;
	/** All listeners of an actor share one subscription, and get the same batches. */
	listen(options: ActorTarget & ActorListener): ActorSubscription;
}

/** Keeps its calls in order. `currentClient()` returns `client`. */
export interface ServedActor {
	/** Resolves when the timeouts of the class are known. Rejects if no node has the class. */
	readonly ready: Promise<void>;
	call(method: string, args: readonly unknown[], client: { readonly identity: unknown }): JoinHandle<unknown>;
	stream(method: string, args: readonly unknown[], client: { readonly identity: unknown }): StreamHandle<unknown>;
}

export interface ActorListener {
	/** The position after which to resume. */
	readonly after?: string | undefined;
	/** Must not throw. The first batch comes just before `ready`, even if it has no events. */
	onBatch(batch: EventBatch): void;
	/** The subscription has ended after `ready`. */
	onError(error: unknown): void;
}

export interface ActorSubscription {
	readonly ready: Promise<void>;
	close(): void;
}

export interface EventBatch {
	/** Reading `value` decodes it, which may throw. */
	readonly events: readonly { readonly position: string; readonly value: unknown }[];
	/** How many events before these the listener has missed. */
	readonly missed: number;
	/** The position after this batch. */
	readonly position: string;
}

/** A value of a run's stream, or a mark that takes back the values of `step` from the offset `discardFrom` on. */
export interface RunItem {
	readonly offset: number;
	readonly value?: unknown;
	readonly step?: string;
	readonly discardFrom?: number | undefined;
}

/** The workflow runs in the program's store. */
export interface StoredRuns {
	/**
	 * The run's function, its key, and the id by which it is read. The generation distinguishes the runs that have had
	 * this id, and is 0 if the run has none. With it, `stream` fails once a later run has taken the id.
	 * @throws SKEIN_DURABLE_UNKNOWN
	 */
	functionOf(
		run: string,
	): Promise<{ readonly id: string; readonly function: string; readonly key: string; readonly generation: number }>;
	/** Whether the run has created a link with this secret. */
	hasLink(run: string, signal: string, secret: string): Promise<boolean>;
	/** @throws SKEIN_DURABLE_UNKNOWN, also if the run has ended */
	signal(run: string, signal: string, value: unknown): Promise<void>;
	state(run: string): Promise<unknown>;
	/** Ends with the run, and returns its status then, which a retry may already have changed. Fails when the signal fires. */
	stream(run: string, from: number, signal: AbortSignal, generation: number): AsyncGenerator<RunItem, string>;
}
