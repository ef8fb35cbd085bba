/**
 * The listeners of one process. It follows each actor once on every node, so it needs no address, activates nothing, and is already
 * there when the actor is activated or moves.
 */
import { hash } from "node:crypto";
import { type Clock, isSkeinError, SkeinError, wait } from "@skein/kernel";
import type { Runtime } from "@skein/runtime";
import { callAt } from "@skein/runtime/seam";
import { identityOf, idOf } from "../identity/identity.js";
import { NodeNames, UndiscoveredNodes } from "../identity/node-names.js";
import type { EventBatch } from "./event-batches.js";
import { EVENT_FEED_ID, type FeedUpdate } from "./event-calls.js";
import { LogBudget } from "./event-log.js";
import { FeedReader } from "./feed-reader.js";
import { type Listener, LogMirror, type MirrorContext } from "./log-mirror.js";

export interface ListenOptions {
	/** The id of the class. */
	readonly actor: string;
	readonly key: string;
	/** A position from an earlier batch or event, of any process. Default: only events from now on. */
	readonly after?: string | undefined;
	/** Listeners share the batches. The first one comes before `ready` resolves, and may be empty. It must not throw. */
	readonly onBatch: (batch: EventBatch) => void;
	/** Called if the subscription fails after `ready` has resolved. Nothing follows. */
	readonly onError: (error: unknown) => void;
}

export interface Listening {
	/** Rejects if a node refuses the subscription, or the runtime closes. */
	readonly ready: Promise<void>;
	close(): void;
}

/** How long a node that does not respond delays `ready`. Its events still arrive when it does. */
const READY_TIMEOUT_MS = 5_000;
const RECONNECT_DELAY_MS = 500;
const DISCOVERY_POLL_MS = 50;
const BACKGROUND = { background: true };
/** The errors that a retry would only repeat. */
const REFUSAL_CODES = /^SKEIN_(ACCESS_DENIED|CODEC_\w+)$/;
/** The errors that may last until an operator raises a limit. */
const LIMIT_CODES = /^SKEIN_(NODE_OVERLOADED|LINK_FRAME)$/;

const byRuntime = new WeakMap<Runtime, FollowedActors>();

/** @throws SKEIN_ACTOR_KEY */
export function listenToActor(runtime: Runtime, { actor, key, after, onBatch, onError }: ListenOptions): Listening {
	const id = idOf({ entry: actor, key });
	const actors = byRuntime.get(runtime) ?? new FollowedActors(runtime);
	byRuntime.set(runtime, actors);
	const listener = { onBatch, onError, ahead: undefined };
	const followed = actors.follow(id);
	followed.users.add(listener);
	const ready = followed.started.then(() => {
		if (followed.failure !== undefined) throw followed.failure;
		if (followed.users.has(listener)) followed.mirror.add(listener, after);
	});
	const close = (): void => {
		followed.mirror.listeners.delete(listener);
		if (followed.users.delete(listener) && followed.users.size === 0) actors.unfollow(id);
	};
	return { ready, close };
}

interface Followed {
	readonly mirror: LogMirror;
	/** All its listeners, including those that are not ready. */
	readonly users: Set<Listener & Pick<ListenOptions, "onError">>;
	/** Resolves when all nodes have reported what they have. */
	readonly started: Promise<void>;
	readonly start: () => void;
	failure?: unknown;
}

class FollowedActors implements MirrorContext {
	readonly clock: Clock;
	readonly budget = new LogBudget();
	emptySeries = "";
	readonly #runtime: Runtime;
	readonly #nodes: NodeNames;
	readonly #actors = new Map<string, Followed>();
	/** By the instances of their nodes. Undefined while a feed waits to be opened again. */
	readonly #feeds = new Map<string, FeedReader | undefined>();
	readonly #epochs = new Map<string, string>();
	readonly #warned = new Set<string>();
	readonly #discovered: Promise<void>;
	#lastFeed = 0;
	/** Why the runtime is closed, or has failed to start. */
	#closed: unknown;

	constructor(runtime: Runtime) {
		this.#runtime = runtime;
		this.clock = runtime.clock;
		this.#nodes = new NodeNames(runtime, EVENT_FEED_ID);
		this.#discovered = this.#discover();
		void this.#watchNodes();
	}

	follow(id: string): Followed {
		const known = this.#actors.get(id);
		if (known !== undefined) return known;
		let start = (): void => undefined;
		const started = new Promise<void>((resolve) => {
			start = resolve;
		});
		const followed: Followed = { mirror: new LogMirror(this), users: new Set(), started, start };
		this.#actors.set(id, followed);
		for (const feed of this.#feeds.values()) feed?.follow(id);
		void this.#discovered.then(() => {
			if (this.#closed !== undefined) return this.unfollow(id, this.#closed);
			const timer = this.clock.schedule(READY_TIMEOUT_MS, start);
			void started.then(() => timer.cancel());
		});
		return followed;
	}

	/** @param failure what the remaining listeners get */
	unfollow(id: string, failure?: unknown): void {
		const followed = this.#actors.get(id);
		if (followed === undefined) return;
		this.#actors.delete(id);
		for (const feed of this.#feeds.values()) feed?.unfollow(id);
		const users = [...followed.users];
		followed.users.clear();
		followed.failure = failure;
		followed.start();
		followed.mirror.close();
		for (const user of users) if (followed.mirror.listeners.delete(user)) user.onError(failure);
	}

	/** A node that is found after `ready` would send events that are older than the listener. */
	async #discover(): Promise<void> {
		try {
			await this.#runtime.settled;
		} catch (error) {
			this.#closed = error;
			return;
		}
		const undiscovered = new UndiscoveredNodes(this.#runtime, this.clock);
		while (undiscovered.areAwaited()) await wait(this.clock, DISCOVERY_POLL_MS);
	}

	async #watchNodes(): Promise<void> {
		await this.#discovered;
		const events = this.#runtime.events();
		this.#connect();
		for await (const { kind } of events) if (kind !== "moved" && kind !== "replaced") this.#connect();
		// The shutdown has begun, so this only waits for it. Its caller gets its error.
		void Promise.allSettled([this.#runtime.shutdown()]).then(() => this.#close());
		// The runtime has no events during its grace period, in which tasks still listen.
		for (; this.#closed === undefined; this.#connect()) await wait(this.clock, RECONNECT_DELAY_MS);
	}

	#close(): void {
		this.#closed ??= new SkeinError("SKEIN_RUNTIME_CLOSED", "the runtime has closed, so no more events arrive");
		for (const id of [...this.#actors.keys()]) this.unfollow(id, this.#closed);
	}

	/** Opens a feed to each member. The feed of a node that is only suspected stays open. */
	#connect(): void {
		if (this.#closed !== undefined) return;
		const members = this.#nodes.members();
		const present = new Set(this.#runtime.nodes().map(({ instance = "" }) => instance));
		for (const [node, feed] of this.#feeds) if (!present.has(node)) feed?.close();
		for (const node of members) if (!this.#feeds.has(node)) void this.#read(node);
		for (const node of this.#epochs.keys()) if (!this.#feeds.has(node)) this.#epochs.delete(node);
		this.#updateEmptySeries();
	}

	#updateEmptySeries(): void {
		const epochs = Array.from(this.#feeds.keys(), (node) => this.#epochs.get(node) ?? node);
		const series = `0-${hash("sha256", epochs.sort().join(), "hex").slice(0, 12)}`;
		if (series === this.emptySeries) return;
		this.emptySeries = series;
		for (const { mirror } of this.#actors.values()) mirror.refreshPosition();
	}

	async #read(node: string): Promise<void> {
		const calls = callAt({ node: this.#nodes.nameOf(node)! }, BACKGROUND, this.#runtime.place());
		const feed = new FeedReader(calls, `${this.#nodes.self}/${++this.#lastFeed}`, {
			onUpdate: (update) => this.#receive(node, update),
			onRefused: (id, error) => this.#onRefused(node, id, error),
		});
		this.#feeds.set(node, feed);
		for (const id of this.#actors.keys()) feed.follow(id);
		const error = await feed.closed;
		this.#feeds.set(node, undefined);
		if (isSkeinError(error) && LIMIT_CODES.test(error.code) && !this.#warned.has(error.code)) {
			this.#warned.add(error.code);
			process.emitWarning(`events of actors are delayed: ${error.message}`, { type: "SkeinWarning", code: error.code });
		}
		for (const [id, { mirror }] of [...this.#actors]) {
			if (isSkeinError(error) && REFUSAL_CODES.test(error.code)) this.#onRefused(node, id, error);
			else mirror.onDisconnected(node);
			this.#startIfComplete(id);
		}
		await wait(this.clock, RECONNECT_DELAY_MS);
		this.#feeds.delete(node);
		this.#connect();
	}

	/** The refusal of a node without the class does not matter, if another node has it. */
	#onRefused(node: string, id: string, error: SkeinError): void {
		const hosts = this.#runtime.nodes().filter(({ functions }) => functions?.has(identityOf(id)!.entry) === true);
		if (hosts.length === 0 || hosts.some(({ instance }) => instance === node)) this.unfollow(id, error);
		else this.#startIfComplete(id);
	}

	#receive(node: string, update: FeedUpdate): void {
		this.#actors.get(update.id)?.mirror.receive(node, update);
		if (update.epoch !== undefined && update.epoch !== this.#epochs.get(node)) {
			this.#epochs.set(node, update.epoch);
			this.#updateEmptySeries();
		}
		if (update.isSnapshot === true) this.#startIfComplete(update.id);
	}

	#startIfComplete(id: string): void {
		for (const feed of this.#feeds.values()) if (feed?.awaited.has(id) === true) return;
		this.#actors.get(id)?.start();
	}
}
