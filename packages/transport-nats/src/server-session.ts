/**
 * A connection to a NATS server that is opened again when it is lost. Subscriptions are then restored, and the owner
 * is notified when the connection is lost and when it is back. Messages that cannot be published are not buffered here,
 * because the streams keep them.
 *
 * V1 `onUp` and `onDown` alternate. Between `onDown` and `onUp` nothing is published, and nothing arrives.
 * V2 A server that does not respond to a ping within PING_INTERVAL_MS counts as lost.
 */

import type { Msg, NatsConnection, Subscription } from "@nats-io/transport-node";
import {
	type Clock,
	isSkeinError,
	type Random,
	reconnectBackoff,
	SkeinError,
	scheduleResponseTimeout,
	type Timer,
} from "@skein/kernel";
import type { NatsAddress } from "@skein/transport";
import { connectServer, createAwayError, createDeniedError, createServerError, hasLogin } from "./connect-server.js";
import { MAX_MESSAGE_BYTES } from "./nats-message.js";
import type { NatsOptions } from "./nats-options.js";
import type { Wire } from "./nats-stream.js";

const PING_INTERVAL_MS = 3_000;
const MAX_BACKOFF_MS = 1_000;

export interface SessionOptions extends NatsOptions {
	readonly address: NatsAddress;
	/** The address without credentials, for errors. */
	readonly shown: string;
	readonly clock: Clock;
	readonly random: Random;
	onUp(): void;
	onDown(): void;
	/** Called when a message on the subject cannot be published. */
	onDenied(subject: string, error: SkeinError): void;
}

type OnMessage = (message: Msg) => void;

/** A subscription that is restored on each new connection. */
interface Interest {
	readonly subject: string;
	readonly onMessage: OnMessage;
	current: Subscription | undefined;
	denied: SkeinError | undefined;
}

export class ServerSession implements Wire {
	readonly #options: SessionOptions;
	readonly #interests = new Set<Interest>();
	#connection: NatsConnection | undefined;
	#cluster: readonly string[] = [];
	#failures = 0;
	#lastError: Error | undefined;
	#timer: Timer | undefined;
	#isClosed = false;

	constructor(options: SessionOptions) {
		this.#options = options;
	}

	get isUp(): boolean {
		return this.#connection !== undefined;
	}

	get maxMessageBytes(): number {
		return Math.min(MAX_MESSAGE_BYTES, this.#connection?.info?.max_payload ?? MAX_MESSAGE_BYTES);
	}

	get connectionId(): string {
		const info = this.#connection?.info;
		return info === undefined ? "" : `${info.server_id} ${info.client_id}`;
	}

	/**
	 * Whether the server accepts only users that it knows. A server may ask for a login and still accept clients without
	 * one, so the node must have one, too.
	 */
	get isGuarded(): boolean {
		const info = this.#connection?.info;
		return hasLogin(this.#options) && (info?.auth_required === true || info?.tls_verify === true);
	}

	/**
	 * Opens the first connection. Rejects with SKEIN_TRANSPORT_UNREACHABLE, SKEIN_TRANSPORT_DENIED or SKEIN_CONFIG_LOAD.
	 */
	async open(timeout: number): Promise<void> {
		await this.#connect(timeout);
		if (this.#isClosed) this.close();
	}

	/** @throws SKEIN_TRANSPORT_UNREACHABLE while the connection is down */
	requireUp(): void {
		if (!this.isUp) throw createAwayError(this.#options.shown, this.#lastError);
	}

	publish(subject: string, message: Uint8Array, reply: string): void {
		const connection = this.#connection;
		if (connection === undefined || connection.isClosed()) return;
		try {
			connection.publish(subject, message, reply === "" ? undefined : { reply });
		} catch (error) {
			// For example, the message was made for a server that accepted longer ones.
			this.#options.onDenied(subject, createServerError(this.#options.shown, toError(error)));
		}
	}

	/** Returns a function that ends the subscription. */
	subscribe(subject: string, onMessage: OnMessage): () => void {
		const interest: Interest = { subject, onMessage, current: undefined, denied: undefined };
		this.#interests.add(interest);
		this.#subscribe(interest);
		return () => {
			this.#interests.delete(interest);
			if (this.isUp) interest.current?.unsubscribe();
		};
	}

	/**
	 * Resolves when the server has received everything so far. Rejects with SKEIN_TRANSPORT_DENIED if it refused a
	 * subscription.
	 */
	async flush(): Promise<void> {
		await this.#connection?.flush().catch(() => {});
		for (const { denied } of this.#interests) if (denied !== undefined) throw denied;
	}

	/** Closes the connection. What was published before is still sent if the server accepts it within PING_INTERVAL_MS. */
	close(): void {
		this.#isClosed = true;
		this.#timer?.cancel();
		const connection = this.#connection;
		this.#connection = undefined;
		if (connection !== undefined) this.#leave(connection);
	}

	#leave(connection: NatsConnection): void {
		const end = () => void connection.close().catch(() => {});
		const timer = this.#options.clock.schedule(PING_INTERVAL_MS, end);
		connection
			.flush()
			.catch(() => {})
			.finally(() => {
				timer.cancel();
				end();
			});
	}

	async #connect(timeout: number): Promise<void> {
		const { address, shown } = this.#options;
		let connection: NatsConnection;
		try {
			connection = await connectServer({ ...this.#options, address, also: this.#cluster, timeout });
		} catch (error) {
			throw isSkeinError(error) ? error : createServerError(shown, toError(error));
		}
		this.#connection = connection;
		this.#failures = 0;
		this.#cluster = connection.info?.connect_urls ?? [];
		void this.#watch(connection);
		void connection.closed().then((error) => this.#onClosed(connection, error ?? undefined));
		for (const interest of this.#interests) this.#subscribe(interest);
		this.#ping(connection);
	}

	#subscribe(interest: Interest): void {
		const connection = this.#connection;
		if (connection === undefined || connection.isClosed()) return;
		interest.current = connection.subscribe(interest.subject, {
			callback: (error, message) => {
				if (error !== null) interest.denied = createDeniedError(this.#options.shown, error);
				else if (this.#connection === connection) interest.onMessage(message);
			},
		});
	}

	async #watch(connection: NatsConnection): Promise<void> {
		for await (const status of connection.status()) {
			// A closed connection no longer has this list, which now includes servers that have joined later.
			if (status.type === "update") this.#cluster = connection.info?.connect_urls ?? this.#cluster;
			if (status.type !== "error") continue;
			const { operation, subject } = status.error as { operation?: string; subject?: string };
			if (operation === "publish" && subject !== undefined) {
				this.#options.onDenied(subject, createDeniedError(this.#options.shown, status.error));
			} else this.#lastError = status.error;
		}
	}

	#onClosed(connection: NatsConnection, error: Error | undefined): void {
		if (this.#connection !== connection) return;
		this.#connection = undefined;
		this.#lastError = error ?? this.#lastError;
		this.#timer?.cancel();
		this.#options.onDown();
		this.#reconnectLater();
	}

	#reconnectLater(): void {
		if (this.#isClosed) return;
		const { clock, random } = this.#options;
		const backoff = reconnectBackoff(this.#failures, MAX_BACKOFF_MS, random);
		this.#timer = clock.schedule(backoff, () => void this.#reconnect());
	}

	async #reconnect(): Promise<void> {
		try {
			await this.#connect(PING_INTERVAL_MS);
		} catch (error) {
			this.#lastError = toError(error);
			this.#failures += 1;
			this.#reconnectLater();
			return;
		}
		if (this.#isClosed) this.close();
		else if (this.isUp) this.#options.onUp();
	}

	/** Sends one ping at a time. If there is no response when the next ping is due, the connection is closed. */
	#ping(connection: NatsConnection): void {
		const { clock } = this.#options;
		let hasResponded = false;
		const onPong = () => {
			hasResponded = true;
		};
		connection.flush().then(onPong, () => {});
		this.#timer = scheduleResponseTimeout(clock, PING_INTERVAL_MS, () => {
			if (this.#connection !== connection) return;
			if (hasResponded) this.#ping(connection);
			else void connection.close();
		});
	}
}

const toError = (error: unknown): Error =>
	error instanceof Error ? error : new SkeinError("SKEIN_TRANSPORT_UNREACHABLE", String(error));
