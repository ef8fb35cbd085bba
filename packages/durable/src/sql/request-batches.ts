/** Sends requests in batches, one batch at a time. Requests of one event loop turn, or made while a batch is in flight, go together. */
import { isSkeinError, nextTurn, SkeinError } from "@skein/kernel";
import type { Reply, Request } from "./exchange.js";

/** They bound the time for which a transaction holds its locks. */
const MAX_REQUESTS = 1_000;
const MAX_BYTES = 8 * 1024 * 1024;
/** A batch of this size does not time out because the link is slow. */
const MIN_BYTES = 64 * 1024;
/** Each batch that has got its replies raises a lowered limit by this factor. */
const GROWTH_FACTOR = 1.1;
/** A value fails when it was this often too slow to send. More time would let it hold its locks beyond a lease. */
const MAX_UPLOADS = 3;

interface Pending {
	readonly request: Request;
	readonly bytes: number;
	readonly resolve: (value: never) => void;
	readonly reject: (error: unknown) => void;
}

export interface BatchOptions {
	/** May delay a batch, so that it grows. */
	readonly linger?: () => Promise<void> | undefined;
	/** Of more requests than this, a batch takes only a part. The next thread then works on those while the others are stored. */
	readonly splitAbove?: number | undefined;
}

export class RequestBatches {
	readonly #send: (requests: readonly Request[]) => Promise<readonly Reply[]>;
	readonly #options: BatchOptions;
	#pending: Pending[] = [];
	#count = 0;
	/** On a slow link a large batch times out, which looks like an outage. So the batches after an outage are smaller. */
	#maxBytes = MAX_BYTES;
	/** How often a value was cut off. A repeated request is a new one, so a value is known by its size. */
	readonly #cutUploads = new Map<number, number>();
	/** Whether a batch is wanted even if it has no requests. */
	#isWanted = false;
	#sending: Promise<void> | undefined;

	constructor(send: (requests: readonly Request[]) => Promise<readonly Reply[]>, options: BatchOptions = {}) {
		this.#send = send;
		this.#options = options;
	}

	/** How many requests have not been sent. */
	get size(): number {
		return this.#pending.length;
	}

	/** @param bytes the size of the values, roughly */
	request<T>(operation: string, values: readonly unknown[], bytes = 0): Promise<T> {
		return new Promise((resolve, reject) => {
			this.#count += 1;
			this.#pending.push({ request: { number: this.#count, operation, values }, bytes, resolve, reject });
			this.sendSoon();
		});
	}

	sendSoon(): void {
		this.#isWanted = true;
		this.#sending ??= this.#sendAll();
	}

	/** Resolves when every request has its reply. */
	async settled(): Promise<void> {
		await this.#sending;
	}

	async #sendAll(): Promise<void> {
		do {
			// Those who have just got their replies ask again in this turn.
			await new Promise<void>((resolve) => nextTurn(resolve));
			const lingering = this.#options.linger?.();
			if (lingering !== undefined) await lingering;
			this.#isWanted = false;
			await this.#sendBatch(this.#take());
		} while (this.#isWanted || this.#pending.length > 0);
		this.#sending = undefined;
	}

	#take(): readonly Pending[] {
		const { splitAbove = MAX_REQUESTS } = this.#options;
		const limit = Math.min(MAX_REQUESTS, this.size, Math.max(splitAbove, this.size / 3));
		let count = 0;
		for (let bytes = 0; count < limit; count += 1) {
			bytes += this.#pending[count]!.bytes;
			if (count > 0 && bytes > this.#maxBytes) break;
		}
		return this.#pending.splice(0, count);
	}

	async #sendBatch(batch: readonly Pending[]): Promise<void> {
		let replies: readonly Reply[];
		try {
			replies = await this.#send(batch.map(({ request }) => request));
		} catch (error) {
			const isOutage = isSkeinError(error, "SKEIN_TRANSPORT_UNREACHABLE");
			const size = batch.reduce((sum, { bytes }) => sum + bytes, 0);
			if (isOutage && size > MIN_BYTES) this.#maxBytes = Math.min(this.#maxBytes, size / 2);
			if (isOutage && error.details?.isSlowUpload === true) this.#countUpload(batch, size, error);
			if (batch.length <= 1 || isOutage) {
				for (const { reject } of batch) reject(error);
				return;
			}
			// One request may be the cause, and the others must not fail with it.
			const half = batch.length >> 1;
			await this.#sendBatch(batch.slice(0, half));
			return this.#sendBatch(batch.slice(half));
		}
		this.#maxBytes = Math.min(MAX_BYTES, this.#maxBytes * GROWTH_FACTOR);
		if (this.#cutUploads.size > 0) for (const { bytes } of batch) this.#cutUploads.delete(bytes);
		// A batch has consecutive numbers.
		for (const { number, value, error } of replies) {
			const { resolve, reject } = batch[number - batch[0]!.request.number]!;
			if (error === undefined) resolve(value as never);
			else reject(new SkeinError(error.code, error.message));
		}
	}

	/** Only a value that is nearly all of its batch can be the cause. Others may arrive in a smaller batch. */
	#countUpload(batch: readonly Pending[], size: number, cause: SkeinError): void {
		const large = batch.find(({ bytes }) => bytes > MIN_BYTES && size - bytes <= MIN_BYTES);
		if (large === undefined) return;
		const { bytes, reject } = large;
		const tries = (this.#cutUploads.get(bytes) ?? 0) + 1;
		if (tries < MAX_UPLOADS) return void this.#cutUploads.set(bytes, tries);
		this.#cutUploads.delete(bytes);
		const message = `a value of ${bytes} bytes did not reach the workflow store in ${tries} tries, probably because the connection is too slow to send it in half of durable.lease, and at most 10 s; save the data in a file or bucket, and pass its path or URL instead`;
		reject(new SkeinError("SKEIN_DURABLE_TOO_LARGE", message, { cause, details: { bytes } }));
	}
}
