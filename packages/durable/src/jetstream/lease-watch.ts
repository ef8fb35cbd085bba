/**
 * Finds out which records in `runs` a living node has. The server counts a record as taken until it gives it to the next node, which
 * does not happen in a drained queue, and it does not tell when a lease ends. So this listens to the renewals that nodes send to it.
 */
import { RENEWAL, readAckSubject } from "./run-consumers.js";
import type { RunQueue } from "./run-queue.js";
import { CONSUMER, STREAMS } from "./streams.js";

/** The second form is that of servers that name their domain and account. */
const ACKNOWLEDGEMENTS = ["$JS.ACK", "$JS.ACK.*.*"].map((prefix) => `${prefix}.${STREAMS.runs}.${CONSUMER}.>`);

export interface Leases {
	/** The number of the last record that a node has got. */
	readonly last: number;
	/** Whether a node may have any record. */
	readonly isBusy: boolean;
	/** Whether a node may have the record with this number. */
	has(sequence: number): boolean;
}

export class LeaseWatch {
	readonly #queue: RunQueue;
	/** When each lease was last renewed, by the number of its record. */
	readonly #renewed = new Map<number, number>();
	/** Since when no new record was taken, and all renewals were received. Undefined until it listens. */
	#quiet: { readonly last: number; readonly since: number } | undefined;
	/** True if the server has refused a subscription, so that silence means nothing. */
	#isRefused = false;

	constructor(queue: RunQueue) {
		this.#queue = queue;
	}

	/** For the length of one lease after the first call, each taken record counts as leased. */
	async read(): Promise<Leases> {
		const { clock, lease } = this.#queue;
		// Renewals that were sent by this time arrive before the server's response.
		const oldest = clock.now() - lease;
		const { running, last } = await this.#queue.deliveries();
		if (running === 0) return { last, isBusy: false, has: () => false };
		if (this.#quiet === undefined) this.#listen();
		if (this.#quiet?.last !== last) this.#quiet = { last, since: clock.now() };
		for (const [sequence, at] of this.#renewed) if (at < oldest) this.#renewed.delete(sequence);
		const isUnknown = this.#isRefused || this.#quiet.since >= oldest;
		return {
			last,
			isBusy: isUnknown || this.#renewed.size > 0,
			has: (sequence) => sequence <= last && (isUnknown || this.#renewed.has(sequence)),
		};
	}

	/** The subscriptions end with the connection. */
	#listen(): void {
		const { connection, clock } = this.#queue;
		for (const subject of ACKNOWLEDGEMENTS)
			connection.subscribe(subject, {
				callback: (error, message) => {
					if (error !== null) this.#isRefused = true;
					else if (message.string() === RENEWAL)
						this.#renewed.set(readAckSubject(message.subject).sequence, clock.now());
					else this.#renewed.delete(readAckSubject(message.subject).sequence);
				},
			});
	}
}
