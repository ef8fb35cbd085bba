/**
 * The connection to the store of the runs, which reconnects after an outage. Requests during an outage wait and
 * are sent again, so it must be safe to send each request twice.
 */
import { type Clock, errorMessage, isSkeinError, type Random, reconnectBackoff, SkeinError, wait } from "@skein/kernel";
import { InFlight } from "./in-flight.js";
import type { RunStore, StoreAccess } from "./run-store.js";

/** Milliseconds. */
const MAX_DELAY_MS = 1_000;
/** The error code of a cluster of servers that has no leader yet. */
const NO_LEADER = 10_008;
/** In milliseconds. So long, a node that ends waits for answers. */
const LAST_ANSWERS = 1_000;
/** An outage is reported after this many milliseconds. */
const SILENCE = 3_000;

export interface StoreConnectionOptions {
	readonly clock: Clock;
	readonly random: Random;
	readonly connect: () => Promise<RunStore>;
}

export class StoreConnection implements StoreAccess {
	readonly #options: StoreConnectionOptions;
	/** Functions that are called with each new connection. */
	readonly #openers: ((store: RunStore) => void)[] = [];
	#store: Promise<RunStore> | undefined;
	#isClosed = false;
	#waitsForServer = true;
	/** Those who wait for an answer. */
	readonly #asking = new InFlight<(error: Error) => void>();
	/** True when no answer is waited for any more. */
	#isEnded = false;
	/** True after the outage was reported. */
	#isTold = false;
	#outage: string | undefined;

	constructor(options: StoreConnectionOptions) {
		this.#options = options;
	}

	/**
	 * @param timeout for how many milliseconds the server may be unreachable; default: no limit
	 * @param signal ends the wait for an unreachable server
	 * @throws the errors of `ask` that are not about the connection, SKEIN_TRANSPORT_UNREACHABLE,
	 * SKEIN_TRANSPORT_DENIED
	 */
	async use<T>(
		ask: (store: RunStore) => Promise<T>,
		timeout = Number.POSITIVE_INFINITY,
		signal?: AbortSignal,
	): Promise<T> {
		const { clock, random } = this.#options;
		const since = clock.now();
		for (let failures = 0; ; failures += 1) {
			try {
				const response = await this.#untilEnd(this.#open().then(ask));
				this.#outage = undefined;
				return response;
			} catch (error) {
				if (signal?.aborted || !this.#waitsForServer || !isOutage(error)) throw error;
				if (clock.now() - since > timeout) throw unreachable(error);
				if (clock.now() - since > SILENCE) this.#tell(error);
			}
			const pause = reconnectBackoff(failures, MAX_DELAY_MS, random);
			await wait(clock, pause);
		}
	}

	/** Why requests have been failing for some seconds. Undefined once the server responds again. */
	get outage(): string | undefined {
		return this.#outage;
	}

	onOpen(tell: (store: RunStore) => void): void {
		this.#openers.push(tell);
	}

	/** From now on a request fails if the server cannot be reached, or does not answer soon. */
	stopWaiting(): void {
		if (!this.#waitsForServer) return;
		this.#waitsForServer = false;
		this.#options.clock.schedule(LAST_ANSWERS, () => {
			this.#isEnded = true;
			for (const give of this.#asking.takeAll()) give(silent());
		});
	}

	/** What was already published is still sent. */
	async close(): Promise<void> {
		this.#isClosed = true;
		this.stopWaiting();
		const closed = this.#store?.then((store) => store.close());
		await this.untilEnd(closed ?? Promise.resolve());
	}

	/** Resolves when the work has settled, or soon after `stopWaiting`. What is not stored by then is left to the lease. */
	async untilEnd(work: Promise<unknown>): Promise<void> {
		await this.#untilEnd(work).catch(() => undefined);
	}

	/** Reports each outage once, however many requests wait for its end. */
	#tell(error: unknown): void {
		const { message, code } = unreachable(error);
		this.#outage = message;
		if (this.#isTold) return;
		this.#isTold = true;
		process.emitWarning(`workflows are waiting for their server: ${message}`, { type: "SkeinWarning", code });
	}

	/** The answer, or an error when no answer is waited for any more. */
	#untilEnd<T>(answer: Promise<T>): Promise<T> {
		return new Promise((resolve, reject) => {
			if (this.#isEnded) reject(silent());
			const key = this.#asking.add(reject);
			answer.then(
				(value) => {
					this.#asking.delete(key);
					resolve(value);
				},
				(error: Error) => {
					this.#asking.delete(key);
					reject(error);
				},
			);
		});
	}

	#open(): Promise<RunStore> {
		if (this.#isClosed) throw new SkeinError("SKEIN_RUNTIME_CLOSED", "the runtime was shut down");
		this.#store ??= this.#connect();
		return this.#store;
	}

	async #connect(): Promise<RunStore> {
		try {
			const store = await this.#options.connect();
			this.#isTold = false;
			for (const tell of this.#openers) tell(store);
			void store.closed.then(() => {
				this.#store = undefined;
			});
			return store;
		} catch (error) {
			this.#store = undefined;
			throw error;
		}
	}
}

/** True if the server cannot be reached or does not answer yet, so that the request itself is not the problem. */
function isOutage(error: unknown): boolean {
	if (isSkeinError(error)) return error.code === "SKEIN_TRANSPORT_UNREACHABLE";
	// The client of NATS is not imported here, because most programs do not need it.
	const isAnswer = error instanceof Error && error.name === "JetStreamApiError";
	return !isAnswer || (error as Error & { readonly code?: number }).code === NO_LEADER;
}

const silent = (): SkeinError =>
	new SkeinError(
		"SKEIN_TRANSPORT_UNREACHABLE",
		"the workflow store is not responding, and this node is shutting down; a request in flight may have been stored",
	);

function unreachable(error: unknown): SkeinError {
	if (isSkeinError(error)) return error;
	const message = `the workflow server is not responding: ${errorMessage(error)}; is JetStream enabled on it?`;
	return new SkeinError("SKEIN_TRANSPORT_UNREACHABLE", message, { cause: error });
}
