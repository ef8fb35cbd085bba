/** The home's side of its actors in one thread. One long call, however many actors there are, tells of their ends and of that of the thread. */
import type { AnyFunction, RegisteredFunction } from "@skein/registry";
import type { Placer } from "@skein/runtime";
import { type AddressedSpawns, callAt } from "@skein/runtime/seam";
import type { ActorEntry, ActorNews } from "./actor-call.js";
import { endThread, hostActors } from "./host-actor.js";

export interface HomeStayOptions {
	readonly id: string;
	/** The name of the home's node. */
	readonly home: string;
	readonly node: string;
	/** The number that decides in which thread the actors live. */
	readonly key: number;
	/** The entry of the first actor's class. */
	readonly entry: RegisteredFunction;
	readonly by: Placer;
	onNews(news: ActorNews): void;
	/** Called when the thread or its node is gone. */
	onLost(error: unknown): void;
}

/** @typeParam A what the home knows of an actor */
export class HomeStay<A> {
	readonly id: string;
	readonly node: string;
	readonly key: number;
	readonly actors = new Set<A>();
	/** Rejects when the thread cannot be reached. */
	readonly begun: Promise<unknown>;
	readonly #options: HomeStayOptions;
	readonly #calls: AddressedSpawns;
	readonly #news: AsyncIterableIterator<readonly ActorNews[]> & { abort(): void };
	#isClosed = false;

	constructor(options: HomeStayOptions) {
		const { id, home, node, key, entry, by } = options;
		this.id = id;
		this.node = node;
		this.key = key;
		this.#options = options;
		this.#calls = callAt({ node, key }, {}, by);
		const request = { stay: id, home, key, entry: entry.id, module: entry.module };
		this.#news = callAt({ node }, { background: true }, by).spawnStream(hostActors, request);
		this.begun = this.#news.next();
		this.begun.then(
			() => this.#read(),
			(error: unknown) => this.#lost(error),
		);
	}

	/** @param entry the entry of the actor's class */
	ask(entry: AnyFunction, ...call: Parameters<ActorEntry>): PromiseLike<unknown> {
		return this.#calls.spawnFn(entry as ActorEntry, ...call);
	}

	/** Threads older than 0.3.0 do not know this question. Their actors may have something to do. */
	async rests(): Promise<boolean> {
		const answer = await this.#calls.spawnFn(this.#options.entry.fn as ActorEntry, ["rests", this.id]).outcome();
		return answer.status === "ok" && answer.value === true;
	}

	leave(): PromiseLike<unknown> {
		return this.ask(this.#options.entry.fn, ["leave", this.id]);
	}

	/** Ends the thread, with all that runs there. */
	async endThread(): Promise<void> {
		const { node, by } = this.#options;
		await callAt({ node }, {}, by).spawnFn(endThread, this.id);
	}

	close(): void {
		this.#isClosed = true;
		this.#news.abort();
	}

	async #read(): Promise<void> {
		try {
			for await (const all of this.#news) for (const news of all) this.#options.onNews(news);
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
