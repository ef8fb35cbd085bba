/** Runs the statements of the SQL store on PostgreSQL. A batch of rows is one statement, with an array for each column. */
import type { InboxRun, Queries, Transaction, Value } from "../sql/database.js";
import { TABLES, type Table, type TableName } from "../sql/tables.js";
import type { Statement } from "./pipeline.js";
import { inSchema } from "./schema.js";
import type { Session } from "./session.js";
import { arrayOf, type Parameter, parameterOf } from "./wire-values.js";

type Rows = readonly (readonly Value[])[];

/** A parameter can have a gigabyte, so larger batches are split. */
const MAX_BATCH_BYTES = 32 * 1024 * 1024;
/** If the table was empty when it was analysed, the planner would compare each row of a batch with every other. */
const MAX_LOOPED_ROWS = 16;
/** The first half of the key of the advisory lock for `queues`. The number has no meaning. */
const QUEUES_LOCK = 5392019;

/** The part of a transaction that can be used before its first round trip has returned. */
export const queriesOf = (session: Session, schema: string): Queries => ({
	async all<Row>(sql: string, ...values: Parameters<Queries["all"]>[1][]): Promise<Row[]> {
		const statement = { text: inSchema(numbered(sql), schema), parameters: values.map(parameterOf) };
		if (/^\s*(?:SELECT|WITH)\b|\bRETURNING\b/i.test(sql)) return session.send<Row>(statement);
		session.defer(statement);
		return [];
	},
});

export class PostgresTransaction implements Transaction {
	readonly now: number;
	readonly inbox: readonly InboxRun[];
	readonly all: Queries["all"];
	readonly #session: Session;
	readonly #schema: string;

	constructor(session: Session, schema: string, now: number, inbox: readonly InboxRun[] = []) {
		this.now = now;
		this.#session = session;
		this.#schema = schema;
		this.inbox = inbox;
		this.all = queriesOf(session, schema).all;
	}

	async insert(table: TableName, columns: readonly string[], rows: Rows): Promise<void> {
		for (const batch of batchesOf(rows)) this.#session.defer(this.#insertion(table, columns, batch));
	}

	async insertRuns(columns: readonly string[], rows: Rows): Promise<readonly number[]> {
		const numbers: number[] = [];
		for (const batch of batchesOf(rows)) {
			// A violation would do as well, but it would fill the server's log.
			const statement = this.#insertion("runs", columns, batch, "ON CONFLICT (id) DO NOTHING RETURNING seq");
			for (const { seq } of await this.#session.send<{ seq: number }>(statement)) numbers.push(seq);
		}
		if (numbers.length === rows.length) return numbers;
		throw Object.assign(new Error("another transaction has stored the same run"), { code: "23505" });
	}

	async updateRuns(columns: readonly string[], rows: Rows): Promise<void> {
		const all = [...columns, "seq"];
		const sql = `UPDATE skein.runs AS r SET ${columns.map((column) => `${column} = u.${column}`).join(", ")}
			FROM ${unnest(all)} AS u (${all.join(", ")}) WHERE r.seq = ANY($${all.length}) AND r.seq = u.seq`;
		for (const batch of batchesOf(rows)) {
			const arrays = arraysOf(TABLES.runs, all, batch);
			if (batch.length <= MAX_LOOPED_ROWS) this.#session.defer(this.#statement(sql, arrays));
			// The comment gives it a plan of its own.
			else this.#session.defer(nestedLoops("off"), this.#statement(`${sql} -- batch`, arrays), nestedLoops("on"));
		}
	}

	async nextTokens(count: number): Promise<readonly number[]> {
		const sql = "SELECT nextval('skein.tokens') AS token FROM generate_series(1, ?)";
		return (await this.all<{ token: number }>(sql, count)).map(({ token }) => token);
	}

	async raiseToken(min: number): Promise<void> {
		await this.all("SELECT setval('skein.tokens', ?) FROM skein.tokens WHERE last_value <= ?", min, min);
	}

	async lockQueues(): Promise<void> {
		const sql = `SELECT pg_advisory_xact_lock(${QUEUES_LOCK}, 'skein.queues'::regclass::oid::int)`;
		this.#session.defer(this.#statement(sql, []));
	}

	#insertion(table: TableName, columns: readonly string[], rows: Rows, rest = ""): Statement {
		const sql = `INSERT INTO skein.${table} (${columns.join(", ")}) SELECT * FROM ${unnest(columns)} ${rest}`;
		return this.#statement(sql, arraysOf(TABLES[table], columns, rows));
	}

	#statement(sql: string, parameters: readonly Parameter[]): Statement {
		return { text: inSchema(sql, this.#schema), parameters };
	}
}

function numbered(sql: string): string {
	let count = 0;
	return sql.replace(/\b(NOT )?IN \(\?\)|\?/g, (match: string, not?: string) => {
		count += 1;
		return match === "?" ? `$${count}` : `${not ? "<> ALL" : "= ANY"}($${count})`;
	});
}

const nestedLoops = (value: "on" | "off"): Statement => ({ text: `SET LOCAL enable_nestloop = ${value}` });

const unnest = (columns: readonly string[]): string => `unnest(${columns.map((_, at) => `$${at + 1}`).join(", ")})`;

const arraysOf = (table: Table, columns: readonly string[], rows: Rows): Parameter[] =>
	columns.map((column, at) =>
		arrayOf(
			table.columns[column]!,
			rows.map((row) => row[at] ?? null),
		),
	);

function batchesOf(rows: Rows): Rows[] {
	const batches: (readonly Value[])[][] = [];
	let bytes = Number.POSITIVE_INFINITY;
	for (const row of rows) {
		if (bytes > MAX_BATCH_BYTES) {
			batches.push([]);
			bytes = 0;
		}
		batches.at(-1)!.push(row);
		for (const value of row) if (value !== null && typeof value !== "number") bytes += value.length;
	}
	return batches;
}
