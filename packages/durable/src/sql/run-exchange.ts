/** One exchange, inside a transaction of SQLite or PostgreSQL: new runs, other writes in their order, pruning, claims and the lease. */
import { isSkeinError } from "@skein/kernel";
import { isRefusal } from "../is-refusal.js";
import { isRunId } from "../run-records.js";
import { addRuns, idsOf } from "./add-runs.js";
import { ATTEMPT_WRITES, type Attempt } from "./attempt-writes.js";
import { claimRuns } from "./claim-runs.js";
import { CONTROL_WRITES } from "./control-writes.js";
import type { AddedRun, Transaction } from "./database.js";
import type { Exchange, Outcome, Reply, Request, StoreTimes } from "./exchange.js";
import { pruneRuns } from "./prune-runs.js";
import { openQueues } from "./ranked-queues.js";
import { type RunRow, RunRows } from "./run-rows.js";
import { TRANSFER_WRITES } from "./whole-runs.js";

/** The first value of each names the runs that are locked for it. */
export const WRITES = { ...ATTEMPT_WRITES, ...CONTROL_WRITES, ...TRANSFER_WRITES };

/** The runs that an exchange locks first, besides those of the inbox. */
export const targetsOf = ({ requests }: Exchange): string[] => requests.flatMap(targetsOfRequest);

/** @param locked the rows of `targetsOf`, if the transaction has locked them and has no inbox */
export async function runExchange(
	tx: Transaction,
	exchange: Exchange,
	{ lease, keep }: StoreTimes,
	locked?: readonly RunRow[],
): Promise<Outcome> {
	const { owner, number, requests, demand } = exchange;
	const rows = new RunRows(tx);
	const inbox = tx.inbox ?? [];
	const adds = requests.filter(({ operation }) => operation === "add");
	const writes = requests.filter(({ operation }) => operation !== "add");
	const runs = [...inbox, ...adds.map(({ values }) => values[0] as AddedRun)];
	await rows.load([...inbox.flatMap(idsOf), ...targetsOf(exchange)], locked);

	const ids = await addRuns(rows, runs, keep);
	const taken = inbox.map(({ seq }) => seq);
	if (taken.length > 0) await rows.write("DELETE FROM skein.inbox WHERE seq IN (?)", taken);
	await noteFunctions(rows, runs);
	const replies = adds.map(({ number }, index) => replyOf(number, ids[inbox.length + index]));
	for (const { number, operation, values } of writes) {
		try {
			const value: unknown = Reflect.apply(WRITES[operation as keyof typeof WRITES], undefined, [rows, ...values]);
			replies.push({ number, value: value instanceof Promise ? await value : value });
		} catch (error) {
			// Any other error ends the transaction.
			if (!isRefusal(error)) throw error;
			replies.push(replyOf(number, error));
		}
	}
	await rows.flush();
	const hasExpired = exchange.prunes === true && (await pruneRuns(rows, keep));
	const claimed = demand === undefined ? { claims: [], needed: [] } : await claimRuns(rows, owner, demand);
	await openQueues(rows);

	const hasRuns = demand?.hasRuns === true || claimed.claims.length > 0;
	const hasWritten = rows.hasWritten || hasRuns;
	if (hasWritten)
		await rows.write(
			`INSERT INTO skein.owners (id, until, seen, exchange) VALUES (?, ?, ?, ?)
			ON CONFLICT (id) DO UPDATE SET until = excluded.until, seen = excluded.seen, exchange = excluded.exchange`,
			...[owner, hasRuns ? Math.ceil(tx.now + lease) : 0, tx.now, number],
		);
	return {
		replies,
		...claimed,
		...(rows.problems.length > 0 ? { problems: rows.problems } : {}),
		hasExpired,
		hasWritten,
		hints: { hasWork: rows.hasWork, changed: [...rows.changed], results: rows.results },
	};
}

function targetsOfRequest({ operation, values }: Request): readonly string[] {
	if (operation === "add") return idsOf(values[0] as AddedRun);
	const { id, others = [] } = (values[0] ?? {}) as Partial<Attempt>;
	return id === undefined || !isRunId(id) ? [] : [id, ...others];
}

const replyOf = (number: number, value: unknown): Reply =>
	isSkeinError(value) ? { number, error: { code: value.code, message: value.message } } : { number, value };

/** With the ids of all functions, the runs of a key are found without an index of keys. */
async function noteFunctions(rows: RunRows, runs: readonly AddedRun[]): Promise<void> {
	for (const name of [...new Set(runs.map(({ head }) => head.function))].sort())
		await rows.write("INSERT INTO skein.functions (id) VALUES (?) ON CONFLICT DO NOTHING", name);
}
