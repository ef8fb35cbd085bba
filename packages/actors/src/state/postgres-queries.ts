/**
 * Sends the statements of the actor store to PostgreSQL, whatever the settings of its database.
 *
 * Q1  a statement is repeated only if the server says that it has had no effect.
 * Q2  the statements need READ COMMITTED. At a stricter level, saves of different actors fail each other, and a lost compare-and-swap is
 *     an error. A pooler keeps no settings, so after the first such error each statement gets a transaction of its own.
 * Q3  if the server has no connection to spare, the pool shrinks to those that it has, and statements wait for these.
 */
import {
	backoff,
	errorMessage,
	keepAliveUntil,
	realClock,
	realRandom,
	type Timer,
	wait,
	warnOnce,
	withJitter,
	withoutLogin,
} from "@skein/kernel";
import { RESPONSE_TIMEOUT_MS } from "@skein/kernel/database-client";
import { createPool, type PostgresPool } from "@skein/kernel/postgres-pool";
import { markAsOutage } from "./error-marks.js";

export type Queries<Row> = Pick<PostgresPool<Row>, "query" | "end">;
type Result<Row> = Awaited<ReturnType<Queries<Row>["query"]>>;

const SERIALIZATION_FAILURE = "40001";
/** The server has closed the connection for `idle_session_timeout`, before it read the statement. */
const IDLE_TIMEOUT = "57P05";
const TOO_MANY_CONNECTIONS = "53300";
/** All ten connections of the pool may have been closed. The delays after refused connections add up to at most 9 s. */
const MAX_ATTEMPTS = 12;
const [MIN_DELAY_MS, MAX_DELAY_MS] = [10, 2_000];
const FEW_CONNECTIONS =
	"Each node needs at least one for actors, and two more if its workflow store is on the same server. Raise the CONNECTION LIMIT of the role or database, or max_connections, or give actors.store a role of its own";
/** How long the pool stays smaller. */
const SHRINK_MS = 10_000;
/**
 * The SQLSTATEs of lost connections, of too many, of a server that stops or starts, of a read-only one, as in a failover, and of the
 * server's own timeouts.
 */
const OUTAGE_CODES = /^(?:08|53300|57P0[1-35]|25006|25P03|57014|55P03)/;
/** The timeout frees the locks of a node that freezes before it commits. */
const BEGIN = `BEGIN ISOLATION LEVEL READ COMMITTED; SET LOCAL idle_in_transaction_session_timeout = ${RESPONSE_TIMEOUT_MS}`;

export const openQueries = async <Row>(address: string): Promise<Queries<Row>> =>
	new PoolQueries(await createPool<Row>(address, "actors.store"), address);

class PoolQueries<Row> implements Queries<Row> {
	readonly #pool: PostgresPool<Row>;
	readonly #address: string;
	readonly #fullSize: number;
	#isStrict = false;
	/** Restores the size of the pool. */
	#growth: Timer | undefined;

	constructor(pool: PostgresPool<Row>, address: string) {
		this.#pool = pool;
		this.#address = address;
		this.#fullSize = pool.options.max;
	}

	async query(text: string, values?: readonly unknown[]): Promise<Result<Row>> {
		for (let attempt = 1; ; attempt += 1) {
			try {
				return await (this.#isStrict ? inTransaction(this.#pool, text, values) : this.#pool.query(text, values));
			} catch (error) {
				const { severity, code = "" } = error as { severity?: string; code?: string };
				if (attempt === MAX_ATTEMPTS && code === TOO_MANY_CONNECTIONS)
					(error as Error).message = `the actor store got no connection: ${errorMessage(error)}. ${FEW_CONNECTIONS}`;
				if (attempt === MAX_ATTEMPTS || ![SERIALIZATION_FAILURE, IDLE_TIMEOUT, TOO_MANY_CONNECTIONS].includes(code))
					throw severity === undefined || OUTAGE_CODES.test(code) ? markAsOutage(error) : error;
				this.#isStrict ||= code === SERIALIZATION_FAILURE;
				if (code !== TOO_MANY_CONNECTIONS) continue;
				this.#shrink(error);
				await keepAliveUntil(wait(realClock, withJitter(backoff(attempt - 1, MIN_DELAY_MS, MAX_DELAY_MS), realRandom)));
			}
		}
	}

	end(): Promise<void> {
		this.#growth?.cancel();
		return this.#pool.end();
	}

	#shrink(error: unknown): void {
		const { options, totalCount } = this.#pool;
		const message = `the actor store at ${withoutLogin(this.#address)} refuses a connection, so saves and loads wait for the others: ${errorMessage(error)}. ${FEW_CONNECTIONS}`;
		warnOnce(message, "SKEIN_TRANSPORT_UNREACHABLE", TOO_MANY_CONNECTIONS);
		options.max = Math.max(1, Math.min(options.max, totalCount));
		this.#growth?.cancel();
		this.#growth = realClock.schedule(SHRINK_MS, () => {
			options.max = this.#fullSize;
		});
	}
}

async function inTransaction<Row>(
	pool: PostgresPool<Row>,
	text: string,
	values: readonly unknown[] | undefined,
): Promise<Result<Row>> {
	const client = await pool.connect();
	let isReusable = false;
	try {
		await client.query({ text: BEGIN });
		const result = (await client.query({ text, values })) as Result<Row>;
		await client.query({ text: "COMMIT" });
		isReusable = true;
		return result;
	} finally {
		client.release(!isReusable);
	}
}
