/** Stores a run inside a transaction of the application. The libraries are recognised by their shapes, and none is imported. */
import { EventEmitter } from "node:events";
import { SkeinError } from "@skein/kernel";
import type { AddStatement } from "./run-store.js";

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
	senderOf(value);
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
	const send = senderOf(transaction);
	const savepoints = watchSavepoints(transaction);
	let isOvertaken = false;
	// `pg` calls this when all earlier statements have ended. With NULL, the statement finds no mark.
	const toPostgres = (): string | null => {
		isOvertaken = savepoints!.open > 0;
		return isOvertaken ? null : receipt;
	};
	try {
		const [, statement] = await Promise.all([
			send(`SELECT ${setOpenCalls(`${OPEN_CALLS} || $1::text`)}`, [receipt]),
			prepare(),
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

/** The codes of PostgreSQL for a table and a schema that do not exist. */
const MISSING: readonly unknown[] = ["42P01", "3F000"];

function senderOf(value: unknown): Send {
	const given = shapeOf(value);
	if (typeof given.executeQuery === "function" && "isTransaction" in given) {
		if (given.isTransaction !== true)
			throw refusal("is a Kysely instance: pass the `trx` of `db.transaction().execute((trx) => …)`");
		const kysely = value as { executeQuery(query: object): Result };
		return (sql, parameters) => {
			const query = { kind: "RawNode", sqlFragments: [sql], parameters: [] };
			return kysely.executeQuery({ sql, parameters, query, queryId: { queryId: "skein" } });
		};
	}
	const isDrizzle = "session" in given && typeof given.transaction === "function";
	if (isDrizzle && typeof given.rollback !== "function")
		throw refusal("is a Drizzle database: pass the `tx` of `db.transaction((tx) => …)`");
	const client = isDrizzle ? shapeOf(shapeOf(given.session).client) : given;
	if ("totalCount" in client)
		throw refusal("is a pool, whose queries share no transaction: pass the client of `pool.connect()` after BEGIN");
	if (typeof client.query !== "function" || typeof client.escapeLiteral !== "function")
		throw refusal("must be a client of `pg`, or a transaction of Kysely or of Drizzle with node-postgres");
	return async (text, values) => (client as { query: Send }).query(text, values);
}

interface SavepointWatch {
	/** At most so many savepoints have begun during the call and still exist. */
	open: number;
	stop(): void;
}

/** The calls in flight on a connection share one listener. */
const watches = new WeakMap<EventEmitter, Set<SavepointWatch>>();

/** SQL cannot query savepoints, so this reads the server's command tags. Undefined for Kysely and pg-native, which hide the connection. */
function watchSavepoints(transaction: DurableTransaction): SavepointWatch | undefined {
	const { connection } = shapeOf(shapeOf(shapeOf(transaction).session).client ?? transaction);
	if (!(connection instanceof EventEmitter)) return undefined;
	const calls = watches.get(connection) ?? new Set();
	if (!watches.has(connection))
		connection.on("commandComplete", ({ text }: Shape) => {
			if (text === "SAVEPOINT") for (const call of calls) call.open += 1;
			if (text === "RELEASE") for (const call of calls) call.open = Math.max(0, call.open - 1);
		});
	const watch: SavepointWatch = { open: 0, stop: () => calls.delete(watch) };
	watches.set(connection, calls.add(watch));
	return watch;
}

const shapeOf = (value: unknown): Shape => (typeof value === "object" && value !== null ? (value as Shape) : {});

const otherDatabase = (cause?: unknown): SkeinError =>
	refusal("is in another database than `durable.store`, so the run was not stored: use one database for both", cause);

const refusal = (problem: string, cause?: unknown): SkeinError =>
	new SkeinError("SKEIN_FUNCTION_OPTIONS", `the option \`transaction\` ${problem}`, {
		details: { option: "transaction" },
		...(cause === undefined ? {} : { cause }),
	});
