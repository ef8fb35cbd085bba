/** The connection of one process to an SQL store: its writes, its reads, and the change hints that it receives. */
import { randomUUID } from "node:crypto";
import { type Clock, errorMessage, isSkeinError, SkeinError, wait } from "@skein/kernel";
import type { NewRun } from "../run-store.js";
import {
	type ChangeHints,
	type Exchange,
	isScan,
	type Outcome,
	type Reply,
	type Request,
	type SqlLink,
} from "./exchange.js";
import type { READS } from "./reads.js";
import { RequestBatches } from "./request-batches.js";
import type { WRITES } from "./run-exchange.js";

/** SQLite and PostgreSQL end at 1 GB for a row. */
export const MAX_VALUE_BYTES = 250_000_000;
const DISK_FULL_RETRY_DELAY_MS = 1_000;
const MAX_LINGER_MS = 60;

type Values<F> = F extends (first: never, ...values: infer V) => unknown ? V : never;
type Result<F> = F extends (...values: never) => infer R ? Awaited<R> : never;
type Writes = typeof WRITES & { add(rows: never, run: NewRun): string };
export type WriteValues<K extends keyof Writes> = Values<Writes[K]>;

/** The part of a process that claims runs. It takes part in each exchange. */
export interface Claimer {
	/** See `RunConsumer`. */
	readonly backlog: number;
	plan(): Pick<Exchange, "demand" | "prunes">;
	accept(outcome: Outcome, exchange: Exchange): void;
	failed(error: unknown): void;
}

export const isInDoubt = (error: unknown): boolean => isSkeinError(error) && error.details?.isInDoubt === true;

export class SqlSession {
	claimer: Claimer | undefined;
	readonly #link: SqlLink;
	readonly #clock: Clock;
	readonly #writes: RequestBatches;
	readonly #reads: RequestBatches;
	/** Lists and counts can take long, and must not hold up results. */
	readonly #scans: RequestBatches;
	readonly #listeners: ((hints: ChangeHints) => void)[] = [];
	#owner = randomUUID();
	#exchanges = 0;
	#endLinger: (() => void) | undefined;
	#isUrgent = false;
	#isFull = false;
	#isClosed = false;

	constructor(link: SqlLink, clock: Clock) {
		this.#link = link;
		this.#clock = clock;
		const options = { linger: () => this.#linger(), splitAbove: link.batchSize };
		this.#writes = new RequestBatches((requests) => this.#exchange(requests), options);
		this.#reads = new RequestBatches((requests) => link.read(requests));
		this.#scans = new RequestBatches((requests) => link.read(requests));
		link.onHints((hints) => this.#notify(hints));
	}

	/** @param bytes the size of the values, roughly */
	write<K extends keyof Writes>(operation: K, values: WriteValues<K>, bytes = 0): Promise<Result<Writes[K]>> {
		if (this.#isClosed) return Promise.reject(closed());
		if (operation !== "complete" && operation !== "addEntries") this.skipLinger();
		else if (this.#endLinger !== undefined && !this.#expectsMore()) this.#endLinger();
		return bytes > MAX_VALUE_BYTES ? Promise.reject(tooLarge(bytes)) : this.#writes.request(operation, values, bytes);
	}

	/** The same for what an attempt has done, which is too costly to drop. It waits while the disk is full. */
	async keep<K extends keyof Writes>(operation: K, values: WriteValues<K>, bytes = 0): Promise<Result<Writes[K]>> {
		for (;;) {
			try {
				const result = await this.write(operation, values, bytes);
				this.#isFull = false;
				return result;
			} catch (error) {
				if (!isSkeinError(error, "SKEIN_DURABLE_FULL")) throw error;
				if (!this.#isFull)
					process.emitWarning(`workflows are paused until their store has free space: ${errorMessage(error)}`, {
						type: "SkeinWarning",
						code: error.code,
					});
				this.#isFull = true;
			}
			await wait(this.#clock, DISK_FULL_RETRY_DELAY_MS);
		}
	}

	read<K extends keyof typeof READS>(
		operation: K,
		...values: Values<(typeof READS)[K]>
	): Promise<Result<(typeof READS)[K]>> {
		if (this.#isClosed) return Promise.reject(closed());
		return (isScan(operation) ? this.#scans : this.#reads).request(operation, values);
	}

	/** Lets the next exchange begin without waiting for more writes, because a run may wait for it in its slot. */
	skipLinger(): void {
		this.#isUrgent = true;
		this.#endLinger?.();
	}

	/** Makes an exchange, even if nothing is to be written. */
	exchangeSoon(): void {
		if (!this.#isClosed) this.#writes.sendSoon();
	}

	/** `listener` gets the hints of all processes. `hasWork` is set only for those of others. */
	onHints(listener: (hints: ChangeHints) => void): void {
		this.#listeners.push(listener);
	}

	async close(): Promise<void> {
		this.#isClosed = true;
		this.#endLinger?.();
		await this.#writes.settled();
		await this.#link.close();
	}

	/** A node with prefetched runs commits one half of them while it works on the other. Smaller commits would only cost more. */
	#expectsMore(): boolean {
		return (this.claimer?.backlog ?? 0) > this.#writes.size + 1 && !this.#isUrgent && !this.#isClosed;
	}

	#linger(): Promise<void> | undefined {
		if (!this.#expectsMore()) return undefined;
		return new Promise((resolve) => {
			this.#endLinger = () => {
				this.#endLinger = undefined;
				timer.cancel();
				resolve();
			};
			const timer = this.#clock.schedule(MAX_LINGER_MS, this.#endLinger);
		});
	}

	async #exchange(requests: readonly Request[]): Promise<readonly Reply[]> {
		this.#exchanges += 1;
		this.#isUrgent &&= this.#writes.size > 0;
		// A claimer that arrives meanwhile has no part in this exchange.
		const { claimer } = this;
		const exchange = { owner: this.#owner, number: this.#exchanges, requests, ...claimer?.plan() };
		let outcome: Outcome;
		try {
			outcome = await this.#link.exchange(exchange);
		} catch (error) {
			// The exchange may have claimed runs that this process knows nothing of. Their lease must end.
			if (isInDoubt(error)) this.#owner = randomUUID();
			claimer?.failed(error);
			throw error;
		}
		claimer?.accept(outcome, exchange);
		if (outcome.hints.changed.length > 0) this.#notify({ ...outcome.hints, hasWork: false });
		return outcome.replies;
	}

	#notify(hints: ChangeHints): void {
		for (const listener of this.#listeners) listener(hints);
	}
}

export const closed = (): SkeinError =>
	new SkeinError(
		"SKEIN_RUNTIME_CLOSED",
		"the workflow store is closed because the runtime was shut down; await durable calls and their results before shutdown()",
	);

export const tooLarge = (bytes: number): SkeinError =>
	new SkeinError(
		"SKEIN_DURABLE_TOO_LARGE",
		`a value of ${bytes} bytes exceeds the workflow store's limit of ${MAX_VALUE_BYTES} bytes; save the data in a file or bucket, and pass its path or URL instead`,
		{ details: { bytes, most: MAX_VALUE_BYTES } },
	);
