/**
 * Sends the statements of the actor store to PostgreSQL, whatever the settings of its database.
 *
 * Q1  a statement is repeated only if the server says that it has had no effect.
 * Q2  the statements need READ COMMITTED. At a stricter level, saves of different actors fail each other, and a lost compare-and-swap is
 *     an error. A pooler keeps no settings, so after the first such error each statement gets a transaction of its own.
 */
import { RESPONSE_TIMEOUT_MS } from "@skein/kernel/database-client";
import { createPool, type PostgresPool } from "@skein/kernel/postgres-pool";
import { markAsOutage } from "./mark-as-outage.js";

export type Queries<Row> = Pick<PostgresPool<Row>, "query" | "end">;
type Result<Row> = Awaited<ReturnType<Queries<Row>["query"]>>;

const SERIALIZATION_FAILURE = "40001";
/** The server has closed the connection for `idle_session_timeout`, before it read the statement. */
const IDLE_TIMEOUT = "57P05";
/** All ten connections of the pool may have been closed. */
const MAX_ATTEMPTS = 12;
/** The SQLSTATEs of lost connections, of too many, of a server that stops or starts, and of a read-only one, as in a failover. */
const OUTAGE_CODES = /^(?:08|53300|57P0[1-35]|25P03|25006)/;
/** The timeout frees the locks of a node that freezes before it commits. */
const BEGIN = `BEGIN ISOLATION LEVEL READ COMMITTED; SET LOCAL idle_in_transaction_session_timeout = ${RESPONSE_TIMEOUT_MS}`;

export async function openQueries<Row>(address: string): Promise<Queries<Row>> {
	const pool = await createPool<Row>(address, "actors.store");
	let isStrict = false;
	const query = async (text: string, values?: readonly unknown[]): Promise<Result<Row>> => {
		for (let attempt = 1; ; attempt += 1) {
			try {
				return await (isStrict ? inTransaction(pool, text, values) : pool.query(text, values));
			} catch (error) {
				const { severity, code = "" } = error as { severity?: string; code?: string };
				isStrict ||= code === SERIALIZATION_FAILURE;
				if ((code === SERIALIZATION_FAILURE || code === IDLE_TIMEOUT) && attempt < MAX_ATTEMPTS) continue;
				throw severity === undefined || OUTAGE_CODES.test(code) ? markAsOutage(error) : error;
			}
		}
	};
	return { query, end: () => pool.end() };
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
