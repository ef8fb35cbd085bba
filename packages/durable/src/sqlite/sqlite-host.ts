/** Runs exchanges and reads on an SQLite database, one at a time. Each of them ends within one turn of the loop. */
import { beginSoon, type Database, isSkeinError, SkeinError } from "@skein/kernel";
import type { Queries, Transaction, Value } from "../sql/database.js";
import type { Exchange, Outcome, Reply, Request, StoreTimes } from "../sql/exchange.js";
import { runReads } from "../sql/reads.js";
import { runExchange } from "../sql/run-exchange.js";
import { INDEXES, TABLES, type Table } from "../sql/tables.js";

const TYPES = { serial: "INTEGER PRIMARY KEY", integer: "INTEGER NOT NULL", text: "TEXT NOT NULL", bytes: "BLOB" };

/** The statements that create the tables. The row `token` of `settings` has the last fencing token. */
export const CREATE_TABLES: string = [
	...Object.entries<Table>(TABLES).map(([name, { columns, unique }]) => {
		const typed = Object.entries(columns).map(([column, type]) => `${column} ${TYPES[type]}`);
		return `CREATE TABLE ${name} (${typed.join(", ")}, UNIQUE (${unique.join(", ")}))`;
	}),
	...INDEXES.map((index) => index.replace("skein.", "")),
	"INSERT INTO settings (name, value) VALUES ('token', '0')",
].join(";\n");

export interface SqliteHostOptions extends StoreTimes {
	readonly database: Database;
	/** Milliseconds since 1970. */
	readonly now: () => number;
	/** Called at the end of each exchange, inside its transaction. */
	readonly beforeCommit?: (outcome: Outcome, exchange: Exchange) => void;
}

interface Prepared {
	readonly statement: ReturnType<Database["prepare"]>;
	readonly hasRows: boolean;
	/** It returns its rows as arrays. The objects that Node would create are slow to create and to read. */
	readonly names: readonly string[];
}

export class SqliteHost {
	readonly #options: SqliteHostOptions;
	readonly #statements = new Map<string, Prepared>();
	readonly #queries: Queries = { all: async (sql, ...values) => this.all(sql, ...values) };
	#last: Promise<unknown> = Promise.resolve();

	constructor(options: SqliteHostOptions) {
		this.#options = options;
	}

	exchange(exchange: Exchange): Promise<Outcome> {
		return this.#inTransaction("write", async (now) => {
			const outcome = await runExchange(this.#transaction(now), exchange, this.#options);
			this.#options.beforeCommit?.(outcome, exchange);
			return outcome;
		});
	}

	read(requests: readonly Request[]): Promise<readonly Reply[]> {
		return this.#inTransaction("read", (now) => runReads(this.#queries, Promise.resolve(now), requests));
	}

	all<Row>(sql: string, ...values: Parameters<Queries["all"]>[1][]): Row[] {
		const { statement, hasRows, names } = this.#prepared(sql);
		const bound = values.map((value) => (Array.isArray(value) ? JSON.stringify(value) : value));
		if (!hasRows) {
			statement.run(...bound);
			return [];
		}
		return (statement.all(...bound) as unknown[][]).map((row) => objectOf(names, row) as Row);
	}

	#inTransaction<T>(kind: "read" | "write", body: (now: number) => Promise<T>): Promise<T> {
		const { database, now } = this.#options;
		const run = async (): Promise<T> => {
			try {
				if (kind === "read") database.exec("BEGIN");
				else {
					database.checkpoint?.();
					beginSoon(database);
				}
				const result = await body(Math.floor(now()));
				database.exec("COMMIT");
				return result;
			} catch (error) {
				try {
					database.exec("ROLLBACK");
				} catch {
					// It has not begun, or a full disk has ended it.
				}
				throw storeError(error);
			}
		};
		const result = this.#last.then(run, run);
		this.#last = result;
		return result;
	}

	#transaction(now: number): Transaction {
		const insert = (table: string, columns: readonly string[], rows: readonly (readonly Value[])[]): number[] => {
			const { statement } = this.#prepared(`INSERT INTO ${table} (${columns}) VALUES (${columns.map(() => "?")})`);
			return rows.map((row) => Number(statement.run(...row).lastInsertRowid));
		};
		return {
			now,
			all: this.#queries.all,
			insert: async (table, columns, rows) => void insert(table, columns, rows),
			insertRuns: async (columns, rows) => insert("runs", columns, rows),
			updateRuns: async (columns, rows) => {
				const { statement } = this.#prepared(`UPDATE runs SET ${columns.map((name) => `${name} = ?`)} WHERE seq = ?`);
				for (const row of rows) statement.run(...row);
			},
			nextTokens: async (count) => {
				this.all("UPDATE settings SET value = value + CAST(? AS INTEGER) WHERE name = 'token'", count);
				const last = Number(this.all<{ value: string }>("SELECT value FROM settings WHERE name = 'token'")[0]!.value);
				return Array.from({ length: count }, (_, index) => last - count + 1 + index);
			},
			raiseToken: async (min) => {
				this.all("UPDATE settings SET value = CAST(max(value + 0, ?) AS INTEGER) WHERE name = 'token'", min);
			},
			// SQLite has one writer at a time.
			lockQueues: async () => undefined,
		};
	}

	/** With a plain parameter in a limit or in a search of an index, SQLite would plan the statement again for each use. */
	#prepared(sql: string): Prepared {
		let prepared = this.#statements.get(sql);
		if (prepared === undefined) {
			const text = sql
				.replaceAll("skein.", "")
				.replaceAll(/ FOR UPDATE(?: SKIP LOCKED)?/g, "")
				.replaceAll("IN (?)", "IN (SELECT value FROM json_each(?))")
				.replaceAll("?", "+?");
			const statement = this.#options.database.prepare(text);
			statement.setReturnArrays(true);
			const names = statement.columns().map(({ name }) => name);
			prepared = { statement, hasRows: text.startsWith("SELECT"), names };
			this.#statements.set(sql, prepared);
		}
		return prepared;
	}
}

function objectOf(names: readonly string[], values: readonly unknown[]): object {
	const row: Record<string, unknown> = {};
	for (let index = 0; index < names.length; index += 1) row[names[index]!] = values[index];
	return row;
}

/** Says what an error of SQLite means for the store. Only an outage is retried without a word. */
export function storeError(error: unknown): SkeinError {
	if (isSkeinError(error)) return error;
	const { message } = error as Error;
	if (/full/i.test(message))
		return new SkeinError("SKEIN_DURABLE_FULL", `the disk of the workflow store is full: ${message}`);
	if (/too big/i.test(message))
		return new SkeinError("SKEIN_DURABLE_TOO_LARGE", `a durable call is larger than SQLite can store: ${message}`);
	if (/locked|busy|I\/O|unable to open|readonly|too many open files|file table overflow|out of memory/i.test(message))
		return new SkeinError("SKEIN_TRANSPORT_UNREACHABLE", `the workflow store is not responding: ${message}`);
	return new SkeinError("SKEIN_DURABLE_FORMAT", `the workflow store cannot be used: ${message}`, { cause: error });
}
