/**
 * The connection to the store of the runs, which reconnects after an outage. Requests during an outage wait and
 * are sent again, so it must be safe to send each request twice.
 */
import {
	type Clock,
	errorMessage,
	InFlight,
	isSkeinError,
	nextTurn,
	type Random,
	reconnectBackoff,
	SkeinError,
	wait,
} from "@skein/kernel";
import type { RunStore, StoreAccess } from "./run-store.js";
import { findStoreFault } from "./store-fault.js";

const MAX_DELAY_MS = 1_000;
/** The error code of a cluster of servers that has no leader yet. */
const NO_LEADER = 10_008;
/** How long a node that shuts down waits for responses. */
const SHUTDOWN_TIMEOUT_MS = 1_000;
const REPORT_OUTAGE_AFTER_MS = 3_000;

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
	/** Set a turn after `#store` has resolved, so that no request overtakes those that have waited for it. */
	#opened: RunStore | undefined;
	#isClosed = false;
	#waitsForServer = true;
	/** Those who wait for a response. */
	readonly #requests = new InFlight<(error: Error) => void>();
	/** True when no response is waited for any more. */
	#isEnded = false;
	/** True after the outage was reported. */
	#hasWarned = false;
	#outage: string | undefined;

	constructor(options: StoreConnectionOptions) {
		this.#options = options;
	}

	/**
	 * @param timeout for how many milliseconds the server may be unreachable; default: no limit
	 * @param signal ends the wait for an unreachable server
	 * @throws the errors of `request` that are not about the connection, SKEIN_TRANSPORT_UNREACHABLE,
	 * SKEIN_TRANSPORT_DENIED, SKEIN_DURABLE_FORMAT for a programming error
	 */
	use<T>(
		request: (store: RunStore) => Promise<T>,
		timeout = Number.POSITIVE_INFINITY,
		signal?: AbortSignal,
	): Promise<T> {
		const { clock, random } = this.#options;
		const since = clock.now();
		// Each run makes several requests, so one that succeeds creates as few promises as it can.
		return new Promise((resolve, reject) => {
			let failures = 0;
			const key = this.#requests.add(reject);
			const succeed = (response: T): void => {
				this.#requests.delete(key);
				this.#outage = undefined;
				// An SQL store stays open during an outage, so no new connection marks its end.
				if (failures > 0 && clock.now() - since > REPORT_OUTAGE_AFTER_MS) this.#hasWarned = false;
				resolve(response);
			};
			const fail = (thrown: unknown): void => {
				const error = signal?.aborted ? thrown : (findStoreFault(thrown) ?? thrown);
				const isFinal = signal?.aborted || !this.#waitsForServer || !isOutage(error);
				if (isFinal || clock.now() - since > timeout) {
					this.#requests.delete(key);
					reject(isFinal ? error : unreachable(error));
					return;
				}
				if (clock.now() - since > REPORT_OUTAGE_AFTER_MS) this.#report(error);
				void wait(clock, reconnectBackoff(failures++, MAX_DELAY_MS, random)).then(send);
			};
			const send = (): void => {
				try {
					const opening = this.#open();
					if (this.#isEnded) reject(silent());
					(this.#opened === undefined ? opening.then(request) : request(this.#opened)).then(succeed, fail);
				} catch (error) {
					fail(error);
				}
			};
			send();
		});
	}

	/** Why requests have been failing for some seconds. Undefined once the server responds again. */
	get outage(): string | undefined {
		return this.#outage;
	}

	onOpen(listener: (store: RunStore) => void): void {
		this.#openers.push(listener);
	}

	/** From now on a request fails if the server cannot be reached, or does not respond soon. */
	stopWaiting(): void {
		if (!this.#waitsForServer) return;
		this.#waitsForServer = false;
		this.#options.clock.schedule(SHUTDOWN_TIMEOUT_MS, () => {
			this.#isEnded = true;
			for (const rejectRequest of this.#requests.takeAll()) rejectRequest(silent());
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
	untilEnd(work: Promise<unknown>): Promise<void> {
		return new Promise((resolve) => {
			const end = (): void => resolve();
			if (this.#isEnded) end();
			this.#requests.add(end);
			work.then(end, end);
		});
	}

	/** Reports each outage once, however many requests wait for its end. */
	#report(error: unknown): void {
		const { message, code } = unreachable(error);
		this.#outage = message;
		if (this.#hasWarned) return;
		this.#hasWarned = true;
		process.emitWarning(`workflows are waiting for their server: ${message}`, { type: "SkeinWarning", code });
	}

	#open(): Promise<RunStore> {
		if (this.#isClosed) throw new SkeinError("SKEIN_RUNTIME_CLOSED", "the runtime was shut down");
		this.#store ??= this.#connect();
		return this.#store;
	}

	async #connect(): Promise<RunStore> {
		try {
			const store = await this.#options.connect();
			this.#hasWarned = false;
			for (const listener of this.#openers) listener(store);
			const opening = this.#store;
			nextTurn(() => {
				if (this.#store === opening) this.#opened = store;
			});
			void store.closed.then(() => {
				this.#opened = undefined;
				this.#store = undefined;
			});
			return store;
		} catch (error) {
			this.#store = undefined;
			throw error;
		}
	}
}

/** True if the server cannot be reached or does not respond yet, so that the request itself is not the problem. */
function isOutage(error: unknown): boolean {
	if (isSkeinError(error)) return error.code === "SKEIN_TRANSPORT_UNREACHABLE";
	// The client of NATS is not imported here, because most programs do not need it.
	const isResponse = error instanceof Error && error.name === "JetStreamApiError";
	return !isResponse || (error as Error & { readonly code?: number }).code === NO_LEADER;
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
