/** The table through which transactions of applications store runs. Nodes move its rows to `runs`, oldest first. */
import type { Clock } from "@skein/kernel";
import { isRunId } from "../run-records.js";
import type { AddStatement, NewRun } from "../run-store.js";
import { InboxFault, isHead, RECHECK_MS } from "../sql/damaged-rows.js";
import type { InboxRun } from "../sql/database.js";
import { MAX_VALUE_BYTES, tooLarge } from "../sql/sql-session.js";
import { ifSmall } from "../sql/tables.js";
import { OPEN_CALLS, setOpenCalls } from "../user-transaction.js";
import { channelOf, WORK_NOTICE } from "./listener.js";
import { inSchema, type StoreIdentity } from "./schema.js";
import type { Session } from "./session.js";
import { parameterOf } from "./wire-values.js";

/** The time of the server, in milliseconds since 1970. */
export const NOW = "floor(date_part('epoch', clock_timestamp()) * 1000)::bigint";

/** The most that one transaction takes, except for a single larger run. */
const MAX_ROWS = 500;
const MAX_BYTES = 16 * 1024 * 1024;
/** A batch of this size does not time out because the link is slow. */
const MIN_ROWS = 16;
/** The factors by which the limit of rows changes after a transaction has committed, and after one has failed. */
const [GROWTH_FACTOR, SHRINK_FACTOR] = [1.1, 0.25];
/** Larger arguments are copied by the server, which takes a statement for each run. */
const MAX_READ_BYTES = 2_048;

/** Returns a function that makes the statement for a run. It gives one row, or none if it is in another database or another transaction than its call. */
export function inboxStatements(schema: string, { id, database }: StoreIdentity): (run: NewRun) => AddStatement {
	// A snapshot that is older than the tables does not see the id.
	const sql = `WITH added AS (
		INSERT INTO skein.inbox (since, run, args) SELECT ${NOW}, $1::text, $2::bytea
		WHERE strpos(${OPEN_CALLS}, $5::text) > 0 AND current_database() = $3::text AND coalesce(
			(SELECT value = $4::text FROM skein.settings WHERE name = 'id'),
			current_setting('transaction_isolation') <> 'read committed')
		RETURNING 1
	) SELECT pg_notify('${channelOf(schema)}', '${WORK_NOTICE}')::text, ${setOpenCalls(`replace(${OPEN_CALLS}, $5::text, '')`)} FROM added`;
	const text = inSchema(sql, schema);
	return ({ args, ...run }) => {
		// No node could read a larger row, and it would block the inbox.
		if (args.length > MAX_VALUE_BYTES) throw tooLarge(args.length);
		return {
			text,
			values: [
				JSON.stringify(run),
				Buffer.from(args.buffer, args.byteOffset, args.length),
				database,
				id,
				run.receipt ?? "",
			],
		};
	};
}

export interface InboxBatch {
	readonly runs: readonly InboxRun[];
	/** Whether rows up to `last` may be left. */
	readonly isFull: boolean;
}

/** How many rows a batch may have. On a slow link a large one times out, which looks like an outage. */
export class InboxLimit {
	rows: number = MAX_ROWS;

	onStored(): void {
		this.rows = Math.min(MAX_ROWS, Math.ceil(this.rows * GROWTH_FACTOR));
	}

	onFailed(rows: number): void {
		if (rows > MIN_ROWS) this.rows = Math.max(MIN_ROWS, Math.ceil(rows * SHRINK_FACTOR));
	}
}

/** The rows that this process could not store. They stay in the inbox, and are tried again later. */
export class SkippedRows {
	readonly #schema: string;
	readonly #clock: Clock;
	/** By the `seq` of a row: when it is tried again. */
	readonly #due = new Map<number, number>();

	constructor(schema: string, clock: Clock) {
		this.#schema = schema;
		this.#clock = clock;
	}

	add({ seq, message }: InboxFault): void {
		this.#due.set(seq, this.#clock.now() + RECHECK_MS);
		process.emitWarning(
			`workflows: the row ${seq} of ${this.#schema}.inbox, or the run that has its key, is damaged (${message}); the call is skipped until you restore or delete the damaged row`,
			{ type: "SkeinWarning" },
		);
	}

	/** Called between exchanges, so that each of them runs out of rows to skip. */
	expire(): void {
		for (const [seq, due] of this.#due) if (due <= this.#clock.now()) this.#due.delete(seq);
	}

	get all(): readonly number[] {
		return [...this.#due.keys()];
	}
}

export interface InboxQuery {
	readonly last: number;
	readonly now: number;
	readonly maxRows: number;
	readonly skipped: readonly number[];
}

/**
 * Locks a batch of the rows up to `last`. It waits for a node that is taking them, so that no later statement misses those.
 * @throws InboxFault
 */
export async function lockInbox(
	session: Session,
	schema: string,
	{ last, now, maxRows, skipped }: InboxQuery,
): Promise<InboxBatch> {
	const unskipped = skipped.length === 0 ? "" : `AND seq NOT IN (${skipped.join(", ")})`;
	const sql = `WITH oldest AS (
		SELECT seq, since, run, octet_length(args) AS size, ${ifSmall("args", MAX_READ_BYTES)} AS args
		FROM skein.inbox WHERE seq <= $1 ${unskipped} ORDER BY seq LIMIT ${maxRows} FOR UPDATE
	) SELECT * FROM (SELECT *, sum(size) OVER (ORDER BY seq) - size AS before FROM oldest) AS sized
	WHERE before < ${MAX_BYTES} ORDER BY seq`;
	const rows = await session.send<{ seq: number; since: number; run: string; size: number; args: Uint8Array | null }>({
		text: inSchema(sql, schema),
		parameters: [parameterOf(last)],
	});
	const runs = rows.map(({ seq, since, run, args }): InboxRun => {
		const stored = parseRun(seq, run);
		// The delay counts from the call.
		const delay = Math.max(0, stored.delay - Math.max(now - since, 0));
		return { ...stored, seq, args: args ?? { table: "inbox", seq }, delay, isCommitted: true };
	});
	const bytes = rows.reduce((sum, { size }) => sum + size, 0);
	return { runs, isFull: rows.length === maxRows || bytes >= MAX_BYTES };
}

function parseRun(seq: number, text: string): Omit<NewRun, "args"> {
	try {
		const run = JSON.parse(text) as Omit<NewRun, "args">;
		if (isRunId(run.id) && isHead(run.head) && Array.isArray(run.aliases) && run.delay >= 0) return run;
		throw new TypeError("it is not a durable call");
	} catch (error) {
		throw new InboxFault(seq, error);
	}
}
