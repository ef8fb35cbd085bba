/**
 * The home's side of a session with one thread. A single long-lived stream reports the exits of all its actors there, and the loss of the
 * thread.
 */
import type { Clock } from "@skein/kernel";
import type { AnyFunction, RegisteredFunction } from "@skein/registry";
import type { Placer } from "@skein/runtime";
import { type AddressedSpawns, callAt } from "@skein/runtime/seam";
import type { ActorEntry, ActorExit, ActorHead, IdleMark, SentExit, Unsaved } from "./actor-call.js";
import { endThread, hostActors } from "./host-actor.js";
import type { TimeSpan } from "./idle-spans.js";
import { MakeBatches } from "./make-batches.js";

/** At this interval, a thread that has not responded to a kill is checked. */
const UNRESPONSIVE_AFTER_MS = 5_000;

export interface HomeSessionOptions {
	readonly id: string;
	/** The name of the home's node. */
	readonly home: string;
	readonly node: string;
	/** The number that decides in which thread the actors live. */
	readonly key: number;
	/** False if the node must open the session even if its key shares a thread. */
	readonly acceptsRedirect: boolean;
	/** The entry of the first actor's class. */
	readonly entry: RegisteredFunction;
	readonly by: Placer;
	onExit(exit: ActorExit): void;
	/** Called when the thread or its node is gone. */
	onLost(error: unknown): void;
}

/** The node lacks a thread, and the actors of the session should use this key instead. */
export class Redirect {
	readonly key: number;

	constructor(key: number) {
		this.key = key;
	}
}

/** @typeParam A what the home knows of an actor */
export class HomeSession<A> {
	readonly id: string;
	readonly node: string;
	readonly key: number;
	readonly actors = new Set<A>();
	/** Rejects when the thread cannot be reached, or with a `Redirect`. */
	readonly opened: Promise<unknown>;
	readonly #options: HomeSessionOptions;
	readonly #calls: AddressedSpawns;
	readonly #exits: AsyncIterableIterator<readonly SentExit[]> & { abort(): void };
	readonly #batches = new Map<AnyFunction, MakeBatches>();
	#isClosed = false;

	constructor(options: HomeSessionOptions) {
		const { id, home, node, key, entry, by, acceptsRedirect } = options;
		this.id = id;
		this.node = node;
		this.key = key;
		this.#options = options;
		this.#calls = callAt({ node, key }, {}, by);
		const request = { stay: id, home, key, entry: entry.id, module: entry.module, acceptsRedirect };
		this.#exits = callAt({ node }, { background: true }, by).spawnStream(hostActors, request);
		this.opened = this.#exits.next().then(({ done, value }) => {
			if (done === true && typeof value === "number") throw new Redirect(value);
		});
		this.opened.then(
			() => this.#read(),
			(error: unknown) => this.#lost(error),
		);
	}

	/** @param entry the entry of the actor's class */
	ask(entry: AnyFunction, ...call: Parameters<ActorEntry>): PromiseLike<unknown> {
		return this.#calls.spawnFn(entry as ActorEntry, ...call);
	}

	batchesOf(entry: AnyFunction): MakeBatches {
		if (!this.#batches.has(entry)) this.#batches.set(entry, new MakeBatches(this.id, (head) => this.ask(entry, head)));
		return this.#batches.get(entry)!;
	}

	get isLocal(): boolean {
		return this.node === this.#options.home;
	}

	/** Threads older than 0.3.0 do not know this request. Their actors may be busy. */
	async findIdleMark(): Promise<IdleMark> {
		return (await this.#poll<IdleMark>(["rests", this.id, true])) ?? false;
	}

	recordIdleSpans(duration: number): Promise<number | undefined> {
		return this.#poll(["record", this.id, duration]);
	}

	async takeIdleSpans(): Promise<readonly TimeSpan[]> {
		return (await this.#poll<readonly TimeSpan[]>(["spans", this.id])) ?? [];
	}

	/** Resolves with undefined if the request fails. The thread has then ended, and the session reports that. */
	async #poll<T>(head: ActorHead): Promise<T | undefined> {
		const response = await this.#calls.spawnFn(this.#options.entry.fn as ActorEntry, head).outcome();
		return response.status === "ok" ? (response.value as T | undefined) : undefined;
	}

	async leave(): Promise<Unsaved | undefined> {
		return (await this.ask(this.#options.entry.fn, ["leave", this.id])) as Unsaved | undefined;
	}

	async countUnsaved(): Promise<Unsaved | undefined> {
		return (await this.ask(this.#options.entry.fn, ["unsaved", this.id])) as Unsaved | undefined;
	}

	/**
	 * Resolves when the instance has ended, or its thread. A blocked thread is terminated, with all that runs there. The result is the
	 * number of queued tells that were dropped, or undefined if the thread does not say.
	 */
	kill(entry: AnyFunction, actor: string, clock: Clock, epoch?: number): Promise<number | undefined> {
		const { node, by } = this.#options;
		const ask = async (): Promise<void> => callAt({ node }, {}, by).spawnFn(endThread, this.id);
		const check = (): void => {
			timer = clock.schedule(UNRESPONSIVE_AFTER_MS, check);
			// If this fails, the next check asks again.
			ask().catch(() => undefined);
		};
		const killed = this.#calls.spawnFn(
			entry as ActorEntry,
			epoch === undefined ? ["kill", actor] : ["kill", actor, epoch],
		);
		let timer = clock.schedule(UNRESPONSIVE_AFTER_MS, check);
		return killed.outcome().then((response) => {
			timer.cancel();
			return response.status === "ok" ? (response.value as number | undefined) : undefined;
		});
	}

	close(): void {
		this.#isClosed = true;
		this.#exits.abort();
	}

	async #read(): Promise<void> {
		try {
			for await (const all of this.#exits)
				for (const exit of all)
					this.#options.onExit(typeof exit === "string" ? { actor: exit, end: { reason: "stopped" } } : exit);
			this.#lost(new Error("the thread has exited"));
		} catch (error) {
			this.#lost(error);
		}
	}

	#lost(error: unknown): void {
		if (!this.#isClosed) this.#options.onLost(error);
		this.#isClosed = true;
	}
}
