/** One connection of a listening process to one node: a single stream for all actors, and the calls that say which of them to follow. */
import { SkeinError } from "@skein/kernel";
import type { AddressedSpawns } from "@skein/runtime/seam";
import { changeEventFeed, type FeedBatch, type FeedUpdate, openEventFeed } from "./event-calls.js";

const MAX_CHANGES_PER_CALL = 500;

export interface FeedHandlers {
	onUpdate(update: FeedUpdate): void;
	onRefused(id: string, error: SkeinError): void;
}

export class FeedReader {
	/** Resolves when the feed has ended, with the error if there was one. */
	readonly closed: Promise<unknown>;
	/** The followed actors whose first snapshot has not arrived. */
	readonly awaited: Set<string> = new Set();
	readonly #node: AddressedSpawns;
	readonly #name: string;
	readonly #handlers: FeedHandlers;
	readonly #stream: AsyncIterableIterator<FeedBatch> & { abort(): void };
	/** What the node has yet to be sent. True means to follow the actor. */
	readonly #changes = new Map<string, boolean>();
	#hasFlushed = false;
	/** True until the feed is open, and while a change is in flight. */
	#isBusy = true;
	#failure: unknown;

	constructor(node: AddressedSpawns, name: string, handlers: FeedHandlers) {
		this.#node = node;
		this.#name = name;
		this.#handlers = handlers;
		this.#stream = node.spawnStream(openEventFeed, name);
		this.closed = this.#read().catch((error: unknown) => this.#failure ?? error);
	}

	follow(id: string): void {
		this.awaited.add(id);
		this.#changes.set(id, true);
		void this.#sendChanges();
	}

	unfollow(id: string): void {
		this.awaited.delete(id);
		this.#changes.set(id, false);
		void this.#sendChanges();
	}

	close(): void {
		this.#stream.abort();
	}

	async #read(): Promise<unknown> {
		await this.#stream.next();
		this.#isBusy = false;
		void this.#sendChanges();
		for await (const batch of this.#stream) {
			if (batch === "flush") {
				this.#hasFlushed = true;
				void this.#sendChanges();
			} else for (const update of batch) this.#receive(update);
		}
		return this.#failure;
	}

	#receive(update: FeedUpdate): void {
		if (update.isSnapshot === true) this.awaited.delete(update.id);
		if (!this.awaited.has(update.id)) this.#handlers.onUpdate(update);
	}

	async #sendChanges(): Promise<void> {
		if (this.#isBusy) return;
		this.#isBusy = true;
		try {
			while (this.#changes.size > 0 || this.#hasFlushed) {
				const change = { follow: [] as string[], unfollow: [] as string[], hasFlushed: this.#hasFlushed };
				this.#hasFlushed = false;
				for (const [id, isFollowed] of this.#changes) {
					this.#changes.delete(id);
					if ((isFollowed ? change.follow : change.unfollow).push(id) >= MAX_CHANGES_PER_CALL) break;
				}
				for (const [id, reason] of await this.#node.spawnFn(changeEventFeed, this.#name, change)) {
					this.awaited.delete(id);
					this.#handlers.onRefused(id, new SkeinError("SKEIN_ACCESS_DENIED", reason));
				}
			}
			this.#isBusy = false;
		} catch (error) {
			this.#failure = error;
			this.close();
		}
	}
}
