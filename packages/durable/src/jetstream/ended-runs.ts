/**
 * Waits for the ends of runs. With many waits, it subscribes to all ends instead of querying each run, so that the
 * queue continues meanwhile.
 *
 * E1  the subscription starts before the store is queried, so no end is missed in between.
 * E2  the store is not asked for a new run that was stored during the subscription to all ends, unless its end has come already.
 */
import type { Clock } from "@skein/kernel";

/** With more waits than this, one subscription receives all ends. */
const MAX_SUBSCRIPTIONS = 100;
/** Most of the runs that queue for a lookup end before their turn. */
const MAX_CONCURRENT_LOOKUPS = 16;

interface Wait {
	readonly resolve: (end?: Uint8Array) => void;
	readonly reject: (error: unknown) => void;
}

export interface EndSource {
	readonly closed: Promise<unknown>;
	find(id: string): Promise<{ readonly bytes: Uint8Array } | undefined>;
	watchNext(id: string, timeout: number): { first: Promise<Uint8Array | undefined>; stop(): void };
	subscribeToEnds(listener: (id: string, end: Uint8Array) => void): () => void;
}

export class EndedRuns {
	readonly #source: EndSource;
	readonly #waits = new Map<string, Set<Wait>>();
	/** Ids that are to be looked up. */
	readonly #unseen = new Set<string>();
	/** Ids of runs that have not ended, according to the subscription to all ends. */
	readonly #unended = new Set<string>();
	#lookups = 0;
	/** Cancels the subscription to all ends. */
	#stop: (() => void) | undefined;

	constructor(source: EndSource) {
		this.#source = source;
		void source.closed.then(() => {
			for (const waits of this.#waits.values())
				for (const { reject } of waits) reject(new Error("the connection was closed"));
		});
	}

	/** Called before a run is stored whose id nobody has used yet. */
	expect(id: string): void {
		if (this.#stop !== undefined) this.#unended.add(id);
	}

	/** Undefined if the run did not end within `timeout` milliseconds, or if `signal` fired. */
	async next(id: string, timeout: number, clock: Clock, signal?: AbortSignal): Promise<Uint8Array | undefined> {
		let give = (): void => undefined;
		const wait = new Promise<Uint8Array | undefined>((resolve, reject) => {
			const one: Wait = { resolve, reject };
			const waits = this.#waits.get(id) ?? new Set();
			this.#waits.set(id, waits.add(one));
			give = () => {
				waits.delete(one);
				if (waits.size === 0) this.#waits.delete(id);
				resolve(undefined);
			};
		});
		if (this.#waits.size > MAX_SUBSCRIPTIONS)
			this.#stop ??= this.#source.subscribeToEnds((ended, end) => this.#notify(ended, end));
		const watch = this.#stop === undefined ? this.#source.watchNext(id, timeout) : undefined;
		watch?.first.then((end) => end && this.#notify(id, end)).catch((error: unknown) => this.#fail(id, error));
		const timer = clock.schedule(timeout, give);
		signal?.addEventListener("abort", give, { once: true });
		if (!this.#unended.delete(id)) {
			this.#unseen.add(id);
			void this.#lookUp();
		}
		try {
			return await wait;
		} finally {
			give();
			timer.cancel();
			watch?.stop();
			signal?.removeEventListener("abort", give);
			if (this.#waits.size === 0) {
				this.#stop?.();
				this.#stop = undefined;
				this.#unended.clear();
			}
		}
	}

	async #lookUp(): Promise<void> {
		if (this.#lookups >= MAX_CONCURRENT_LOOKUPS) return;
		this.#lookups += 1;
		for (const id of this.#unseen) {
			this.#unseen.delete(id);
			if (!this.#waits.has(id)) continue;
			try {
				const found = await this.#source.find(id);
				if (found !== undefined) this.#notify(id, found.bytes);
			} catch (error) {
				this.#fail(id, error);
			}
		}
		this.#lookups -= 1;
	}

	#notify(id: string, end: Uint8Array): void {
		this.#unseen.delete(id);
		this.#unended.delete(id);
		for (const { resolve } of this.#waits.get(id) ?? []) resolve(end);
	}

	#fail(id: string, error: unknown): void {
		for (const { reject } of this.#waits.get(id) ?? []) reject(error);
	}
}
