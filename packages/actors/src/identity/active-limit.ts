/**
 * Keeps the number of keyed actors on a node at `actors.maxActive`, by deactivating those that have been idle longest.
 *
 * L1  an activation never waits or fails because of the limit. Busy actors stay, so the node can exceed it for a while.
 * L2  threads are scanned for a share of the limit at a time. An actor that was used since the scan is skipped.
 * L3  a slow save or disposer holds up the next batch for `RETRY_DELAY_MS` at most.
 * L4  so does a blocked thread. It is not scanned again before it responds, and its actors become candidates then.
 */
import { type Clock, wait } from "@skein/kernel";
import type { IdleActor } from "../actor-call.js";
import type { ActorHome } from "../actor-home.js";
import { entryOf } from "./identity.js";
import type { NodeNames } from "./node-names.js";

export interface ActiveLimitOptions {
	readonly max: number;
	readonly clock: Clock;
	readonly nodes: NodeNames;
	readonly home: ActorHome;
	readonly activations: ReadonlyMap<string, unknown>;
}

const MAX_BATCH_SIZE = 64;
const SCAN_FRACTION = 0.01;
const RETRY_DELAY_MS = 1_000;

export class ActiveLimit {
	readonly #options: ActiveLimitOptions;
	/** The last actor that each thread got. Calls to the thread use its class. */
	readonly #threads = new Map<number, string>();
	/** The threads that have not responded to their last scan. */
	readonly #scanning = new Set<number>();
	/** The longest idle comes last. */
	#candidates: (IdleActor & { readonly thread: number })[] = [];
	/** The number of actors that were asked to end, and have not yet ended or refused. */
	#evicting = 0;
	#isRunning = false;

	constructor(options: ActiveLimitOptions) {
		this.#options = options;
	}

	/** Called when an actor has been activated in that thread. */
	enforce(id: string, thread: number): void {
		this.#threads.set(thread, id);
		if (!this.#isRunning) void this.#run();
	}

	get #excess(): number {
		return this.#options.activations.size - this.#evicting - this.#options.max;
	}

	async #run(): Promise<void> {
		const { activations, max, clock, nodes } = this.#options;
		this.#isRunning = true;
		// A node that stops ends all its actors anyway.
		while (activations.size > max && !nodes.isLeaving(nodes.self)) {
			const isFresh = this.#candidates.length === 0;
			if (isFresh && this.#excess > 0) await this.#scan(Math.max(this.#excess, Math.ceil(max * SCAN_FRACTION)));
			const count = Math.min(this.#excess, MAX_BATCH_SIZE);
			const batch = count > 0 ? this.#candidates.splice(-count) : [];
			const delay = wait(clock, RETRY_DELAY_MS);
			const evicted = Promise.all(batch.map((candidate) => this.#evict(candidate)));
			// After a batch of outdated candidates, the next scan follows at once.
			const isStuck = (ended: boolean[]): boolean => !ended.includes(true) && (isFresh || batch.length === 0);
			await Promise.race([delay, evicted.then((ended) => (isStuck(ended) ? delay : undefined))]);
		}
		this.#isRunning = false;
	}

	async #scan(count: number): Promise<void> {
		const { nodes, clock } = this.#options;
		const scans = [...this.#threads].map(async ([thread, id]) => {
			if (this.#scanning.has(thread)) return;
			this.#scanning.add(thread);
			const found = await nodes.thread(thread).spawnFn(entryOf(id), ["idle", count]).outcome();
			this.#scanning.delete(thread);
			// A thread that has ended has no actors.
			if (found.status !== "ok") return;
			this.#candidates = this.#candidates
				.concat((found.value as IdleActor[]).map((actor) => ({ ...actor, thread })))
				.sort((one, other) => other.lastUsed - one.lastUsed)
				.slice(-count);
		});
		await Promise.race([Promise.all(scans), wait(clock, RETRY_DELAY_MS)]);
	}

	async #evict({ id, lastUsed, thread }: IdleActor & { readonly thread: number }): Promise<boolean> {
		const { nodes, home } = this.#options;
		let unwatch = (): void => undefined;
		const ended = new Promise((resolve) => {
			unwatch = home.watch(id, resolve);
		});
		this.#evicting += 1;
		const response = await nodes.thread(thread).spawnFn(entryOf(id), ["evict", id, lastUsed]).outcome();
		const hasEnded = response.status === "ok" && response.value === true;
		if (hasEnded) await ended;
		else unwatch();
		this.#evicting -= 1;
		return hasEnded;
	}
}
