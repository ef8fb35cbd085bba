/** Opens connections to PostgreSQL with the client `pg`, for the stores of actors and workflows. */
import type { Timer } from "./contract/clock.js";
import {
	CONNECT_TIMEOUT_MS,
	KEEP_ALIVE_DELAY_MS,
	loadClient,
	RESPONSE_TIMEOUT_MS,
	type StoreSetting,
} from "./database-client.js";
import { realClock } from "./real-world.js";
import { scheduleResponseTimeout } from "./waiting.js";

/** The subset of a `Pool` of `pg` that is used. */
export interface PostgresPool<Row = unknown> {
	/** The connections that are open or opening. */
	readonly totalCount: number;
	/** The pool reads its size at each request. */
	readonly options: { max: number };
	on(event: "error", listener: () => void): void;
	query(text: string, values?: readonly unknown[]): Promise<{ readonly rows: readonly Row[] }>;
	connect(): Promise<PostgresClient>;
	end(): Promise<void>;
}

/** The subset of a `PoolClient` of `pg` that is used. */
export interface PostgresClient {
	/** The id of the server's process. A connection pooler reports a fake one. */
	readonly processID: number;
	readonly connection: { readonly stream: { destroy(): void; unref(): void } };
	on(event: "error" | "end", listener: (error?: Error) => void): void;
	on(event: "notification", listener: (message: { readonly payload?: string }) => void): void;
	off(event: "error", listener: (error?: Error) => void): void;
	query(query: object): unknown;
	/** Returns the connection to the pool, or closes it. */
	release(closes?: boolean): void;
}

interface Postgres<Row> {
	readonly default: {
		readonly Pool: new (options: object) => PostgresPool<Row>;
		readonly Client: new (options: object) => PostgresConnection;
	};
}

/** The subset of a `Client` of `pg` that is used. */
interface PostgresConnection {
	readonly connection: {
		readonly stream: { destroy(error: Error): void; on(event: "data", listener: () => void): void };
	};
	/** It has the parameters of the address, too. */
	readonly connectionParameters: { readonly query_timeout?: unknown };
	on(event: "error" | "connect" | "end" | "drain", listener: () => void): void;
	query(...args: unknown[]): unknown;
}

/** The pool drops a connection after any error, so the next query opens another. */
export async function createPool<Row = unknown>(address: string, key: StoreSetting): Promise<PostgresPool<Row>> {
	const { default: postgres } = await loadClient<Postgres<Row>>("pg", address, key);
	class Connection extends postgres.Client {
		/** Set while a query waits for its response. */
		#timer: Timer | undefined;

		constructor(options: object) {
			super({ ...options, connectionTimeoutMillis: CONNECT_TIMEOUT_MS });
			// The query in flight gets the error. Without a listener, a dropped connection would end the process.
			this.on("error", () => undefined);
			for (const event of ["drain", "end"] as const) this.on(event, () => this.#stopTimer());
			// Only silence counts, so a large response can take any time. TLS replaces the stream during the handshake.
			this.on("connect", () => this.connection.stream.on("data", () => this.#timer && this.#restartTimer()));
		}

		/** A connection has one query at a time. The `query_timeout` of `pg` would count the time in which this thread is blocked. */
		override query(...args: unknown[]): unknown {
			if (!this.connectionParameters.query_timeout) this.#restartTimer();
			return super.query(...args);
		}

		#restartTimer(): void {
			const expire = (): void => this.connection.stream.destroy(new Error("Query read timeout"));
			this.#timer?.cancel();
			this.#timer = scheduleResponseTimeout(realClock, RESPONSE_TIMEOUT_MS, expire);
		}

		#stopTimer(): void {
			this.#timer?.cancel();
			this.#timer = undefined;
		}
	}
	const pool = new postgres.Pool({
		Client: Connection,
		connectionString: address,
		// In the pool, this limits the wait for a free connection.
		connectionTimeoutMillis: RESPONSE_TIMEOUT_MS,
		keepAlive: true,
		keepAliveInitialDelayMillis: KEEP_ALIVE_DELAY_MS,
		// An idle connection does not keep a program running.
		allowExitOnIdle: true,
		// The type parsers and the binary mode of `pg` are global, and the application may have changed them. So every
		// column is selected as text, and stays a string.
		types: { getTypeParser: () => String },
	});
	// An idle connection has ended, and no query has failed.
	pool.on("error", () => undefined);
	return pool;
}
