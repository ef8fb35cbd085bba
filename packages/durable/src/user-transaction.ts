/** Stores a run inside a transaction of the application. The libraries are recognised by their shapes, and none is imported. */
import { SkeinError } from "@skein/kernel";
import type { AddStatement } from "./run-store.js";
import { watchSavepoints } from "./savepoint-watch.js";

/**
 * An open transaction in the PostgreSQL database of `durable.store`: a client of `pg` after `BEGIN`, a transaction of Kysely, or
 * a transaction of Drizzle with the driver `node-postgres`.
 */
export type DurableTransaction =
	| {
			/** As on a `Client` or `PoolClient` of `pg`. */
			query(text: string, values: never[]): unknown;
	  }
	| {
			/** As on a `Transaction` of Kysely. */
			readonly isTransaction: true;
	  }
	| {
			/** As on a transaction of Drizzle. */
			rollback(): never;
	  };

/** @throws SKEIN_FUNCTION_OPTIONS for a pool, and for anything else that cannot be a transaction */
export function checkTransaction(value: unknown): void {
	connectionOf(value);
}

/** A setting with the receipts of the calls in flight. It ends with its transaction, and a rollback to a savepoint restores it. */
const CALLS = "'skein_run.calls'";
export const OPEN_CALLS = `coalesce(current_setting(${CALLS}, true), '')`;
export const setOpenCalls = (value: string): string => `set_config(${CALLS}, ${value}, true)`;

/**
 * The application may roll back before the statement is ready, which would then commit by itself. So the call first marks the
 * transaction, and the statement inserts nothing without that mark.
 * @throws SKEIN_FUNCTION_OPTIONS if the transaction is not open, begins a savepoint meanwhile or is in another database than the
 * store, and the errors of its client
 */
export async function storeInTransaction(
	transaction: DurableTransaction,
	receipt: string,
	prepare: () => Promise<AddStatement>,
): Promise<void> {
	const withConnection = connectionOf(transaction);
	const prepared = prepare();
	// It is awaited only when the connection is free.
	prepared.catch(() => undefined);
	return withConnection((connection) => markAndInsert(connection, receipt, prepared));
}

async function markAndInsert(
	{ send, client }: Connection,
	receipt: string,
	prepared: Promise<AddStatement>,
): Promise<void> {
	const savepoints = client && watchSavepoints(client);
	let isOvertaken = false;
	// `pg` calls this when it sends the statement. With NULL, the statement finds no mark.
	const toPostgres = (): string | null => {
		isOvertaken = savepoints!.open > 0;
		return isOvertaken ? null : receipt;
	};
	try {
		const [, statement] = await Promise.all([
			send(`SELECT ${setOpenCalls(`${OPEN_CALLS} || $1::text`)}`, [receipt]),
			prepared,
		]);
		const values = statement.values.map((value) => (savepoints && value === receipt ? { toPostgres } : value));
		const { rows } = await send(statement.text, values).catch((error: unknown) => {
			// Other errors stay as they are, because applications retry their transactions by the codes.
			throw MISSING.includes((error as Shape | undefined)?.code) ? otherDatabase(error) : error;
		});
		if (rows.length === 1) return;
	} finally {
		savepoints?.stop();
	}
	if (isOvertaken)
		throw refusal(
			"has begun a savepoint during the call, and a rollback to it would remove the run, so the run was not stored: await `spawnFn` before the savepoint",
		);
	const marked = await send(`SELECT 1 WHERE strpos(${OPEN_CALLS}, $1::text) > 0`, [receipt]);
	if (marked.rows.length > 0) throw otherDatabase();
	throw refusal("is not open, so the run was not stored: call `spawnFn` after BEGIN, and await it before the end");
}

type Shape = Readonly<Record<string, unknown>>;
type Result = Promise<{ readonly rows: readonly unknown[] }>;
type Send = (text: string, values: unknown[]) => Result;

interface Connection {
	readonly send: Send;
	/** The client of `pg`, on which the application can send statements meanwhile. */
	readonly client?: object;
}

type WithConnection = (work: (connection: Connection) => Promise<void>) => Promise<void>;

interface KyselyExecutor {
	provideConnection(work: (connection: { executeQuery(query: object): Result }) => Promise<void>): Promise<void>;
}

/** The codes of PostgreSQL for a table and a schema that do not exist. */
const MISSING: readonly unknown[] = ["42P01", "3F000"];

function connectionOf(value: unknown): WithConnection {
	const given = shapeOf(value);
	if (typeof given.getExecutor === "function" && "isTransaction" in given) {
		if (given.isTransaction !== true)
			throw refusal("is a Kysely instance: pass the `trx` of `db.transaction().execute((trx) => …)`");
		// Kysely holds back the other statements of the transaction until `work` has ended.
		return (work) =>
			(value as { getExecutor(): KyselyExecutor }).getExecutor().provideConnection((connection) =>
				work({
					send(sql, parameters) {
						const query = { kind: "RawNode", sqlFragments: [sql], parameters: [] };
						return connection.executeQuery({ sql, parameters, query, queryId: { queryId: "skein" } });
					},
				}),
			);
	}
	const isDrizzle = "session" in given && typeof given.transaction === "function";
	if (isDrizzle && typeof given.rollback !== "function")
		throw refusal("is a Drizzle database: pass the `tx` of `db.transaction((tx) => …)`");
	const client = isDrizzle ? shapeOf(shapeOf(given.session).client) : given;
	if ("totalCount" in client)
		throw refusal("is a pool, whose queries share no transaction: pass the client of `pool.connect()` after BEGIN");
	if (typeof client.query !== "function" || typeof client.escapeLiteral !== "function")
		throw refusal("must be a client of `pg`, or a transaction of Kysely or of Drizzle with node-postgres");
	return (work) => work({ client, send: async (text, values) => (client as { query: Send }).query(text, values) });
}

const shapeOf = (value: unknown): Shape => (typeof value === "object" && value !== null ? (value as Shape) : {});

const otherDatabase = (cause?: unknown): SkeinError =>
	refusal("is in another database than `durable.store`, so the run was not stored: use one database for both", cause);

const refusal = (problem: string, cause?: unknown): SkeinError =>
	new SkeinError("SKEIN_FUNCTION_OPTIONS", `the option \`transaction\` ${problem}`, {
		details: { option: "transaction" },
		...(cause === undefined ? {} : { cause }),
	});
