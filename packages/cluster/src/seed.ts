/**
 * Keeps a link to one address. It dials, and dials again when the link has ended. The backoff grows with each failure.
 */
import { type Clock, type Link, type Random, reconnectBackoff, type Timer } from "@skein/kernel";
import { type Reachability, reachabilityOfError } from "./cluster-table.js";

/** The maximum number of milliseconds between two attempts, if the options do not have another one. */
const MAX_BACKOFF_MS = 5_000;

interface SeedOptions {
	readonly uri: string;
	readonly dial: (uri: string) => Promise<Link>;
	readonly onLink: (link: Link) => void;
	readonly onAttempt: () => void;
	/** The number of failures in a row after which it gives up. By default it never does. */
	readonly attempts?: number;
	/** The maximum number of milliseconds between two attempts. Default 5,000. */
	readonly maxBackoff?: number;
	readonly onGivenUp?: () => void;
	/**
	 * This is called when two attempts in a row were refused for the same reason, once until there is a link. A node that
	 * starts or stops may refuse a single one.
	 */
	readonly onRefused?: (reason: string) => void;
	/** Whether this node can do without the link at present. By default it never can. */
	readonly mayRest?: () => boolean;
	readonly clock: Clock;
	readonly random: Random;
}

export class Seed {
	/** Settles after the latest attempt, whether it succeeded or failed. */
	attempt: Promise<void>;
	connected = false;
	/** It is true if there is no link, and none is wanted. */
	isResting = false;
	lastError: unknown;
	/** The number of failures since the last link. */
	failures = 0;
	readonly #options: SeedOptions;
	#hasConnected = false;
	#refusals = 0;
	#closed = false;
	#timer: Timer | undefined;

	constructor(options: SeedOptions) {
		this.#options = options;
		this.attempt = this.#attempt();
	}

	get uri(): string {
		return this.#options.uri;
	}

	/** What is known of the node at the address. */
	get fate(): Reachability {
		if (this.connected) return { state: "met" };
		if (this.isResting) return { state: "known" };
		if (this.lastError === undefined) return { state: this.#hasConnected ? "left" : "known" };
		const fate = reachabilityOfError(this.lastError);
		return this.#hasConnected && this.failures === 0 ? { ...fate, state: "lost" } : fate;
	}

	/** Whether no node has responded at the address so far. A refusal is a response. */
	get isUnreached(): boolean {
		if (this.#hasConnected || this.isResting) return false;
		return this.lastError === undefined || reachabilityOfError(this.lastError).state === "silent";
	}

	close(): void {
		this.#closed = true;
		this.#timer?.cancel();
		this.#timer = undefined;
	}

	/** Dials at once if it waits for the next attempt. */
	hurry(): void {
		if (this.#timer === undefined) return;
		this.#timer.cancel();
		this.failures = 0;
		this.attempt = this.#attempt();
	}

	async #attempt(): Promise<void> {
		this.#timer = undefined;
		this.isResting = false;
		try {
			const link = await this.#options.dial(this.#options.uri);
			if (this.#closed) {
				await link.close();
				return;
			}
			this.connected = true;
			this.#hasConnected = true;
			this.failures = 0;
			this.#refusals = 0;
			// This runs before `onLink`, so that an owner who learns that the peer is gone already finds the seed
			// missing.
			void link.closed.then(({ error }) => {
				this.connected = false;
				this.lastError = error;
				this.#scheduleRetry();
			});
			this.#options.onLink(link);
		} catch (error) {
			this.#noteRefusal(error);
			this.lastError = error;
			this.failures += 1;
			if (this.failures < (this.#options.attempts ?? Number.POSITIVE_INFINITY)) this.#scheduleRetry();
			else this.#giveUp();
		}
		this.#options.onAttempt();
	}

	#noteRefusal(error: unknown): void {
		const { state, reason = "" } = reachabilityOfError(error);
		if (state !== "refused") this.#refusals = 0;
		else if (this.#refusals === 0 || reason !== reachabilityOfError(this.lastError).reason) this.#refusals = 1;
		else {
			this.#refusals += 1;
			if (this.#refusals === 2) this.#options.onRefused?.(reason);
		}
	}

	#giveUp(): void {
		this.#closed = true;
		this.#options.onGivenUp?.();
	}

	#scheduleRetry(): void {
		if (this.#closed) return;
		const { clock, random, maxBackoff = MAX_BACKOFF_MS, mayRest } = this.#options;
		this.isResting = mayRest?.() === true;
		const backoff = this.isResting ? MAX_BACKOFF_MS : reconnectBackoff(this.failures, maxBackoff, random);
		this.#timer = clock.schedule(backoff, () => {
			if (this.isResting) this.#scheduleRetry();
			else this.attempt = this.#attempt();
		});
	}
}

/** The milliseconds between two attempts if the network cannot be asked. */
const RETRY_DELAY_MS = 1_000;
/** A node that was found on a network counts for this many milliseconds. If it is still there, it is found again within this time. */
const RETENTION_MS = 40_000;
/** The number of failed dials after which a node is forgotten. They take about ten seconds. */
const MAX_ATTEMPTS = 6;

export interface NetworkOptions {
	readonly uri: string;
	/**
	 * Resolves when the nodes that are there have had time to respond. The result is a function that ends the search.
	 */
	readonly discover: (uri: string, onFound: (address: string) => void) => Promise<() => void>;
	/** Whether there already is a link to the node with this address. */
	readonly isLinked: (address: string) => boolean;
	readonly dial: (uri: string) => Promise<Link>;
	readonly onLink: (link: Link) => void;
	readonly onAttempt: () => void;
	readonly onRefused?: (reason: string) => void;
	readonly clock: Clock;
	readonly random: Random;
}

/**
 * Looks for other nodes on a network, such as a server that all of them know, until it is closed. It opens a link to
 * each node that it finds. It forgets a node that cannot be reached until the node is found again.
 */
export class Network {
	/**
	 * Settles when all nodes that were found first have been dialled once, or when the network itself cannot be
	 * reached.
	 */
	readonly firstAttempt: Promise<void>;
	lastError: unknown;
	readonly #options: NetworkOptions;
	readonly #found = new Map<string, Seed>();
	/** What became of the last node that was forgotten. */
	#forgotten: { readonly fate: Reachability; readonly at: number } | undefined;
	/** The last node that was forgotten without having responded. */
	#unreached: { readonly seed: Seed; readonly at: number } | undefined;
	#hasResponded = false;
	#end: (() => void) | undefined;
	#timer: Timer | undefined;
	#closed = false;

	constructor(options: NetworkOptions) {
		this.#options = options;
		this.firstAttempt = this.#ask();
	}

	get uri(): string {
		return this.#options.uri;
	}

	/** One node is enough. A network or a name that leads to this node alone counts as met. */
	get fate(): Reachability {
		if (!this.#hasResponded)
			return this.lastError === undefined ? { state: "known" } : reachabilityOfError(this.lastError);
		const fates = [...this.#found.values()].map(({ fate }) => fate);
		const { fate, at } = this.#forgotten ?? { at: Number.NEGATIVE_INFINITY };
		if (fate !== undefined && this.#options.clock.now() - at < RETENTION_MS) fates.push(fate);
		const find = (wanted: Reachability["state"]): Reachability | undefined =>
			fates.find(({ state }) => state === wanted);
		const linked = fates.find(({ state, isSelf }) => state === "met" && isSelf !== true);
		return linked ?? find("refused") ?? find("met") ?? find("silent") ?? fates[0] ?? { state: "met", isSelf: true };
	}

	/** The nodes that were found and have never responded, or the network itself if it has not. */
	unreached(): readonly Pick<Seed, "uri" | "lastError">[] {
		if (!this.#hasResponded) return [this];
		const seeds = [...this.#found.values()].filter(({ isUnreached }) => isUnreached);
		const last = this.#unreached;
		return last !== undefined && this.#options.clock.now() - last.at < RETENTION_MS ? [...seeds, last.seed] : seeds;
	}

	close(): void {
		this.#closed = true;
		this.#timer?.cancel();
		this.#end?.();
		for (const seed of this.#found.values()) seed.close();
	}

	async #ask(): Promise<void> {
		try {
			this.#end = await this.#options.discover(this.uri, (address) => this.#want(address));
			this.lastError = new Error("no other node was found there");
			this.#hasResponded = true;
			if (this.#closed) this.#end();
		} catch (error) {
			this.lastError = error;
			if (this.#closed) return;
			const { clock, random, onAttempt } = this.#options;
			this.#timer = clock.schedule(RETRY_DELAY_MS * (0.5 + random.next() / 2), () => void this.#ask());
			onAttempt();
		}
		await Promise.all([...this.#found.values()].map((seed) => seed.attempt));
	}

	#want(address: string): void {
		if (this.#closed || this.#found.has(address) || this.#options.isLinked(address)) return;
		const seed = new Seed({
			...this.#options,
			uri: address,
			attempts: MAX_ATTEMPTS,
			onGivenUp: () => {
				this.#forgotten = { fate: seed.fate, at: this.#options.clock.now() };
				if (seed.isUnreached) this.#unreached = { seed, at: this.#forgotten.at };
				this.#found.delete(address);
			},
		});
		this.#found.set(address, seed);
	}
}
