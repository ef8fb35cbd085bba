/** The two consumers by which a node gets runs from the server: those that wait for a node, and those that sleep. */

import { AckPolicy, DeliverPolicy, type JetStreamManager } from "@nats-io/jetstream";
import { createInbox, type Msg, type NatsConnection, type Subscription } from "@nats-io/transport-node";
import type { Clock, Timer } from "@skein/kernel";
import { CONSUMER, type SleepingRun, STREAMS } from "../run-queue.js";
import { rankHeader } from "../run-records.js";
import type { TakenRun } from "../taken-run.js";

const NANOSECONDS = 1e6;

interface Waiter {
	readonly settle: (run?: DeliveredRun) => void;
	readonly fail: (error: Error) => void;
}

export interface WorkRequestsOptions {
	readonly clock: Clock;
	/** After this many milliseconds, the server says that it has no run. */
	readonly timeout: number;
}

/** Asks the server for runs. All requests of a connection share one subscription. */
export class WorkRequests {
	readonly #connection: NatsConnection;
	readonly #options: WorkRequestsOptions;
	readonly #inbox = createInbox();
	readonly #request: string;
	/** The server answers each request once, so the first one that waits gets the next answer. */
	readonly #waiting = new Set<Waiter>();
	#answers: Subscription | undefined;

	constructor(connection: NatsConnection, options: WorkRequestsOptions) {
		this.#connection = connection;
		this.#options = options;
		this.#request = JSON.stringify({ batch: 1, expires: options.timeout * NANOSECONDS });
		void connection.closed().then((error) => {
			for (const { fail } of this.#waiting) fail(error ?? new Error("the connection was closed"));
		});
	}

	/** The next run that nobody works on. Undefined if there was none for a while, or if `signal` fired. */
	async take(signal: AbortSignal): Promise<DeliveredRun | undefined> {
		if (signal.aborted) return undefined;
		this.#answers ??= this.#listen();
		const reply = this.#inbox;
		this.#connection.publish(`$JS.API.CONSUMER.MSG.NEXT.${STREAMS.runs}.${CONSUMER}`, this.#request, { reply });
		return new Promise((resolve, reject) => {
			const end = (): void => {
				timer.cancel();
				// The signal outlives many connections.
				signal.removeEventListener("abort", stop);
				this.#waiting.delete(waiter);
			};
			const waiter: Waiter = {
				settle(run) {
					end();
					resolve(run);
				},
				fail(error) {
					end();
					reject(error);
				},
			};
			const stop = (): void => {
				waiter.settle();
				if (this.#waiting.size === 0) this.#stopListening();
			};
			// A server that has nothing says so. This one does not answer at all, so a new connection is needed.
			const timer = this.#options.clock.schedule(2 * this.#options.timeout, () => void this.#connection.close());
			signal.addEventListener("abort", stop, { once: true });
			this.#waiting.add(waiter);
		});
	}

	#listen(): Subscription {
		return this.#connection.subscribe(this.#inbox, {
			callback: (error, message) => {
				const [first] = this.#waiting;
				if (error === null) first?.settle(message.headers?.code ? undefined : new DeliveredRun(message));
			},
		});
	}

	/** The server gives no run to requests whose answers nobody hears. */
	#stopListening(): void {
		if (!this.#connection.isClosed()) this.#answers?.unsubscribe();
		this.#answers = undefined;
	}
}

/** The headers of a sleeping run. The first is in milliseconds since 1970. */
export const DUE = "Skein-Due";
export const RANK = "Skein-Rank";

/** In milliseconds. A server that has nothing to send says so this often. */
const BEAT = 2_000;
const SILENCE = 5 * BEAT;

interface Server {
	readonly connection: NatsConnection;
	readonly manager: JetStreamManager;
	readonly clock: Clock;
}

/**
 * Hears of all runs that sleep, now and later. One server of a cluster sends them. If that one is lost, nothing tells
 * this node but the silence, and it asks again.
 * Resolves with a function that ends it. A run may be told several times.
 */
export async function watchSleeping(
	{ connection, manager, clock }: Server,
	tell: (run: SleepingRun) => void,
): Promise<() => void> {
	let subscription: Subscription | undefined;
	let timer: Timer | undefined;
	let hasHeard = false;
	const stop = (): void => {
		timer?.cancel();
		if (!connection.isClosed()) subscription?.unsubscribe();
	};
	const ask = async (): Promise<void> => {
		subscription?.unsubscribe();
		const inbox = createInbox();
		subscription = connection.subscribe(inbox, {
			callback: (error, message) => {
				hasHeard = true;
				const due = Number(message.headers?.get(DUE));
				if (error !== null || message.reply === undefined || message.reply === "" || !Number.isFinite(due)) return;
				const { id, sequence } = deliveryOf(message);
				tell({ id, sequence, due, rank: rankHeader.read(message.headers?.get(RANK) ?? "") });
			},
		});
		await manager.consumers.add(STREAMS.waits, {
			deliver_subject: inbox,
			deliver_policy: DeliverPolicy.LastPerSubject,
			filter_subject: "skein.waits.*",
			ack_policy: AckPolicy.None,
			headers_only: true,
			mem_storage: true,
			idle_heartbeat: BEAT * NANOSECONDS,
		});
	};
	const look = (): void => {
		// If the cluster does not answer yet, it stays silent, and is asked at the next look.
		if (!hasHeard) ask().catch(() => undefined);
		hasHeard = false;
		timer = clock.schedule(SILENCE, look);
	};
	try {
		await ask();
	} catch (error) {
		stop();
		throw error;
	}
	timer = clock.schedule(SILENCE, look);
	return stop;
}

export interface Delivery {
	readonly id: string;
	/** The number of the record in its stream. */
	readonly sequence: number;
	/** How often the server has given the run to a node, including this time. */
	readonly deliveries: number;
}

function deliveryOf({ subject, reply }: Msg): Delivery {
	// $JS.ACK.[domain.account.]stream.consumer.deliveries.sequence.delivery.time.pending[.random]
	const words = reply!.split(".");
	const [deliveries, sequence] = words.slice(words.length > 9 ? 6 : 4).map(Number);
	return { id: subject.split(".").at(-1)!, sequence: sequence!, deliveries: deliveries! };
}

/** A run that waited in the stream `runs` of a JetStream server, which has given it to this node. */
export class DeliveredRun implements TakenRun {
	readonly id: string;
	readonly deliveries: number;
	readonly bytes: Uint8Array;
	readonly #message: Msg;

	constructor(message: Msg) {
		this.#message = message;
		this.bytes = message.data;
		const { id, deliveries } = deliveryOf(message);
		this.id = id;
		this.deliveries = deliveries;
	}

	extend(): void {
		this.#message.respond("+WPI");
	}

	done(): void {
		this.#message.respond("+ACK");
	}

	giveBack(): void {
		this.#message.respond("-NAK");
	}
}
