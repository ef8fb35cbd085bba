/** The two consumers by which a node gets runs from the server: those that wait for a node, and those that sleep. */

import { AckPolicy, DeliverPolicy, type JetStreamManager } from "@nats-io/jetstream";
import { createInbox, type Msg, type NatsConnection, type Subscription } from "@nats-io/transport-node";
import type { Clock, Timer } from "@skein/kernel";
import { rankHeader } from "../run-records.js";
import { CONSUMER, DUE, MAX_POLL_MS, RANK, type SleepingRun, STREAMS } from "./streams.js";
import type { TakenRun } from "./taken-run.js";

const NS_PER_MS = 1e6;
const REQUEST = JSON.stringify({ batch: 1, expires: MAX_POLL_MS * NS_PER_MS });
/** The status with which the server ends a request for which it had no run. */
const STATUS_REQUEST_TIMEOUT = 408;
/** How long the responses to withdrawn requests are awaited, and the delay after a refused request. */
const REQUEST_DELAY_MS = 1_000;
/** The acknowledgement that renews a lease. */
export const RENEWAL = "+WPI";

export interface WorkListener {
	readonly deliver: (message: Msg) => void;
	/** Called when a request has ended without a run. */
	readonly expire: () => void;
}

/** Requests for runs that share one subscription. The server responds to each of them once. */
export class WorkRequests {
	/** How many have no response yet. */
	open = 0;
	readonly #server: Server;
	readonly #inbox = createInbox();
	readonly #responses: Subscription;
	#silence: Timer | undefined;

	constructor(server: Server, listener: WorkListener) {
		this.#server = server;
		const onResponse = (): void => {
			this.open -= 1;
			listener.expire();
		};
		this.#responses = server.connection.subscribe(this.#inbox, {
			callback: (error, message) => {
				if (error !== null) return;
				this.#silence?.cancel();
				this.#silence = this.open > 1 && !this.#responses.isDraining() ? this.#watch() : undefined;
				const status = message.headers?.code ?? 0;
				if (status === 0) {
					this.open -= 1;
					listener.deliver(message);
				} else if (status === STATUS_REQUEST_TIMEOUT) onResponse();
				else server.clock.schedule(REQUEST_DELAY_MS, onResponse);
			},
		});
	}

	request(): void {
		this.#server.connection.publish(`$JS.API.CONSUMER.MSG.NEXT.${STREAMS.runs}.${CONSUMER}`, REQUEST, {
			reply: this.#inbox,
		});
		this.open += 1;
		this.#silence ??= this.#watch();
	}

	/** The server gives no run to requests whose reply subject has no subscriber. Runs that it has already sent are still delivered. */
	withdraw(): Promise<void> {
		this.#silence?.cancel();
		this.#silence = undefined;
		if (this.#server.connection.isClosed()) return Promise.resolve();
		return new Promise((resolve) => {
			const end = (): void => {
				timer.cancel();
				resolve();
			};
			const timer = this.#server.clock.schedule(REQUEST_DELAY_MS, end);
			// If the connection ends first, the leases of those runs end, too.
			this.#responses.drain().then(end, end);
		});
	}

	/**
	 * A server that has nothing says so. If it responds to pings but not to the requests, a new connection is needed. After the
	 * first ping the server has the requests, however slow the upload is. After the second, this thread has read their responses.
	 */
	#watch(pings = 2): Timer {
		const { clock, connection } = this.#server;
		const timer = clock.schedule(MAX_POLL_MS + REQUEST_DELAY_MS, () => {
			const onPong = (): void => {
				if (this.#silence !== timer) return;
				if (pings > 1) this.#silence = this.#watch(pings - 1);
				else void connection.close();
			};
			connection.flush().then(onPong, () => undefined);
		});
		return timer;
	}
}

/** How often an idle server sends a heartbeat. */
const HEARTBEAT_INTERVAL_MS = 2_000;
const HEARTBEAT_TIMEOUT_MS = 5 * HEARTBEAT_INTERVAL_MS;

interface Server {
	readonly connection: NatsConnection;
	readonly manager: JetStreamManager;
	readonly clock: Clock;
}

/**
 * Subscribes to all sleeping runs, present and future. One server of a cluster sends them. If that one is lost, this node
 * notices only the missing heartbeats, and subscribes again.
 * Resolves with a function that unsubscribes. A run may be reported several times.
 */
export async function watchSleeping(
	{ connection, manager, clock }: Server,
	listener: (run: SleepingRun) => void,
): Promise<() => void> {
	let subscription: Subscription | undefined;
	let timer: Timer | undefined;
	let hasReceived = false;
	const stop = (): void => {
		timer?.cancel();
		if (!connection.isClosed()) subscription?.unsubscribe();
	};
	const subscribe = async (): Promise<void> => {
		subscription?.unsubscribe();
		const inbox = createInbox();
		subscription = connection.subscribe(inbox, {
			callback: (error, message) => {
				hasReceived = true;
				const due = Number(message.headers?.get(DUE));
				if (error !== null || message.reply === undefined || message.reply === "" || !Number.isFinite(due)) return;
				const { id, sequence } = deliveryOf(message);
				listener({ id, sequence, due, rank: rankHeader.read(message.headers?.get(RANK) ?? "") });
			},
		});
		await manager.consumers.add(STREAMS.waits, {
			deliver_subject: inbox,
			deliver_policy: DeliverPolicy.LastPerSubject,
			filter_subject: "skein.waits.*",
			ack_policy: AckPolicy.None,
			headers_only: true,
			mem_storage: true,
			idle_heartbeat: HEARTBEAT_INTERVAL_MS * NS_PER_MS,
		});
	};
	const checkSilence = (): void => {
		// If the cluster does not respond yet, it stays silent, and is asked at the next check.
		if (!hasReceived) subscribe().catch(() => undefined);
		hasReceived = false;
		timer = clock.schedule(HEARTBEAT_TIMEOUT_MS, checkSilence);
	};
	try {
		await subscribe();
	} catch (error) {
		stop();
		throw error;
	}
	timer = clock.schedule(HEARTBEAT_TIMEOUT_MS, checkSilence);
	return stop;
}

export interface Delivery {
	readonly id: string;
	/** The number of the record in its stream. */
	readonly sequence: number;
	/** How often the server has given the run to a node, including this time. */
	readonly deliveries: number;
	/** When the record was stored, in milliseconds since 1970. */
	readonly queuedAt: number;
}

const deliveryOf = ({ subject, reply }: Msg): Delivery => ({
	id: subject.split(".").at(-1)!,
	...readAckSubject(reply!),
});

export function readAckSubject(subject: string): Omit<Delivery, "id"> {
	// $JS.ACK.[domain.account.]stream.consumer.deliveries.sequence.delivery.time.pending[.random]
	const tokens = subject.split(".");
	const [deliveries, sequence, , time] = tokens.slice(tokens.length > 9 ? 6 : 4).map(Number);
	return { sequence: sequence!, deliveries: deliveries!, queuedAt: Math.floor(time! / NS_PER_MS) };
}

/** A run that waited in the stream `runs` of a JetStream server, which has given it to this node. */
export class DeliveredRun implements TakenRun {
	readonly id: string;
	readonly deliveries: number;
	readonly sequence: number;
	readonly queuedAt: number;
	readonly bytes: Uint8Array;
	readonly #message: Msg;
	readonly #connection: () => NatsConnection;

	/** @param connection returns the present connection, which renews the lease after an outage */
	constructor(message: Msg, connection: () => NatsConnection) {
		this.#message = message;
		this.#connection = connection;
		this.bytes = message.data;
		({
			id: this.id,
			deliveries: this.deliveries,
			sequence: this.sequence,
			queuedAt: this.queuedAt,
		} = deliveryOf(message));
	}

	extend(): void {
		const connection = this.#connection();
		if (!connection.isClosed()) connection.publish(this.#message.reply!, RENEWAL);
	}

	done(): void {
		this.#message.respond("+ACK");
	}

	giveBack(): void {
		this.#message.respond("-NAK");
	}
}
