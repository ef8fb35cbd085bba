/** The table through which transactions of applications store runs. Nodes move its rows to `runs`, oldest first. */
import type { AddStatement, NewRun } from "../run-store.js";
import { MAX_VALUE_BYTES, tooLarge } from "../sql/sql-session.js";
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

export interface Taken {
	readonly runs: readonly NewRun[];
	/** Whether rows up to `last` may be left. */
	readonly isFull: boolean;
}

/** Removes a batch of the rows up to `last`. It waits for a node that is taking them, so that no later statement misses those. */
export async function takeInbox(session: Session, schema: string, last: number, now: number): Promise<Taken> {
	const sql = `WITH oldest AS (
		SELECT seq, octet_length(args) AS size FROM skein.inbox WHERE seq <= $1 ORDER BY seq LIMIT ${MAX_ROWS} FOR UPDATE
	) DELETE FROM skein.inbox WHERE seq = ANY(ARRAY(
		SELECT seq FROM (SELECT seq, sum(size) OVER (ORDER BY seq) - size AS before FROM oldest) AS sized
		WHERE before < ${MAX_BYTES}
	)) RETURNING seq, since, run, args`;
	const rows = await session.send<{ seq: number; since: number; run: string; args: Uint8Array }>({
		text: inSchema(sql, schema),
		parameters: [parameterOf(last)],
	});
	const runs = rows
		.sort((a, b) => a.seq - b.seq)
		.map(({ since, run, args }): NewRun => {
			const stored = JSON.parse(run) as Omit<NewRun, "args">;
			// The delay counts from the call.
			return { ...stored, args, delay: Math.max(0, stored.delay - Math.max(now - since, 0)), isCommitted: true };
		});
	const bytes = rows.reduce((sum, { args }) => sum + args.length, 0);
	return { runs, isFull: rows.length === MAX_ROWS || bytes >= MAX_BYTES };
}
