/** The way of the SQL store to PostgreSQL: each exchange is one transaction, which is applied once even if the connection breaks. */
import { createHash } from "node:crypto";
import { type Clock, realClock, realRandom, reconnectBackoff, SkeinError, wait } from "@skein/kernel";
import { RESPONSE_TIMEOUT_MS } from "@skein/kernel/database-client";
import { createPool, type PostgresPool } from "@skein/kernel/postgres-pool";
import type { AddStatement, NewRun } from "../run-store.js";
import { InboxFault } from "../sql/damaged-rows.js";
import type { ChangeHints, Exchange, Outcome, Reply, Request, SqlLink, StoreTimes } from "../sql/exchange.js";
import { isScan, MAX_DOUBT_MS } from "../sql/exchange.js";
import { runReads } from "../sql/reads.js";
import { runExchange, targetsOf } from "../sql/run-exchange.js";
import { lockRuns } from "../sql/run-rows.js";
import { InboxLimit, inboxStatements, lockInbox, NOW, SkippedRows } from "./inbox.js";
import { Listener } from "./listener.js";
import type { Statement } from "./pipeline.js";
import { isConflict, isRejected, storeError } from "./postgres-errors.js";
import { PostgresTransaction, queriesOf } from "./postgres-transaction.js";
import { inSchema, prepareSchema, type StoreIdentity, schemaOf } from "./schema.js";
import { beginning, Session } from "./session.js";
import { TransferWatch } from "./transfer-watch.js";
import { parameterOf } from "./wire-values.js";

/** After this many conflicts in a row, the exchange fails as in an outage. */
const MAX_CONFLICTS = 20;
/** A setting of the transaction, with which later statements of the first round trip see `Start.inbox`. */
const INBOX_SETTING = "skein_link.inbox";

/** @throws SKEIN_TRANSPORT_UNREACHABLE, SKEIN_CONFIG_INVALID, SKEIN_DURABLE_FORMAT */
export async function openPostgresLink(address: string, times: StoreTimes, clock: Clock = realClock): Promise<SqlLink> {
	schemaOf(address);
	const pool = await createPool(address, "durable.store");
	try {
		const begin = beginning("READ COMMITTED", RESPONSE_TIMEOUT_MS / 2);
		const identity = await Session.run(pool, begin, (session) => prepareSchema(session, address));
		return new PostgresLink(pool, address, identity, times, clock);
	} catch (error) {
		await pool.end();
		throw storeError(address, error);
	}
}

/** What the first round trip of a transaction returns. */
interface Start {
	readonly now: number;
	/** The latest row of the inbox, or 0. */
	readonly inbox: number;
}

class PostgresLink implements SqlLink {
	readonly addStatement: (run: NewRun) => AddStatement;
	readonly #pool: PostgresPool;
	readonly #address: string;
	readonly #schema: string;
	readonly #times: StoreTimes;
	readonly #clock: Clock;
	readonly #listener: Listener;
	readonly #transfers: TransferWatch;
	readonly #beginWrite: readonly Statement[];
	readonly #beginRead: readonly Statement[];
	readonly #beginScan: readonly Statement[];
	readonly #start: Statement;
	readonly #inboxLimit = new InboxLimit();
	readonly #skipped: SkippedRows;
	#closed: Promise<void> | undefined;

	constructor(pool: PostgresPool, address: string, identity: StoreIdentity, times: StoreTimes, clock: Clock) {
		this.#pool = pool;
		this.#address = address;
		this.#schema = schemaOf(address);
		this.#times = times;
		this.#clock = clock;
		this.#listener = new Listener(pool, this.#schema, clock);
		this.#skipped = new SkippedRows(this.#schema, clock);
		this.addStatement = inboxStatements(this.#schema, identity);
		// Nodes that wait for the locks of a frozen one must get them in time to renew their own leases.
		const idle = Math.min(times.lease, RESPONSE_TIMEOUT_MS) / 2;
		this.#beginWrite = beginning("READ COMMITTED", idle);
		this.#transfers = new TransferWatch(clock, idle);
		this.#beginRead = beginning("REPEATABLE READ", RESPONSE_TIMEOUT_MS);
		this.#beginScan = beginning("REPEATABLE READ", RESPONSE_TIMEOUT_MS, true);
		const start = `SELECT ${NOW} AS now, current_setting('transaction_read_only')::bool AS standby, pg_backend_pid() AS pid,
			set_config('${INBOX_SETTING}', coalesce((SELECT seq FROM skein.inbox ORDER BY seq DESC LIMIT 1), 0)::text, true)::bigint AS inbox`;
		this.#start = { text: inSchema(start, this.#schema) };
	}

	async exchange(exchange: Exchange): Promise<Outcome> {
		const commit: Commit = { losses: 0 };
		let conflicts = 0;
		this.#skipped.expire();
		for (let failures = 0; ;) {
			try {
				return await this.#tryExchange(exchange, commit);
			} catch (thrown) {
				if (isConflict(thrown) && conflicts++ < MAX_CONFLICTS) continue;
				const error = storeError(this.#address, thrown);
				if (commit.inDoubt === undefined) {
					if (error.code !== "SKEIN_TRANSPORT_UNREACHABLE" || !this.#transfers.hasCutOff(thrown)) throw error;
					throw new SkeinError(error.code, error.message, { cause: thrown, details: { isSlowUpload: true } });
				}
				if (this.#closed !== undefined || this.#clock.now() - commit.inDoubt.since > MAX_DOUBT_MS) {
					const message = `${error.message}; it is unknown whether the last changes were stored`;
					throw new SkeinError("SKEIN_TRANSPORT_UNREACHABLE", message, { cause: error, details: { isInDoubt: true } });
				}
			}
			await wait(this.#clock, reconnectBackoff(failures++, 1_000, realRandom));
		}
	}

	async read(requests: readonly Request[]): Promise<readonly Reply[]> {
		const begin = requests.some(({ operation }) => isScan(operation)) ? this.#beginScan : this.#beginRead;
		const work = async (session: Session): Promise<readonly Reply[]> => {
			const now = this.#begin(session).then((start) => start.now);
			const [, replies] = await Promise.all([now, runReads(queriesOf(session, this.#schema), now, requests)]);
			await session.commit();
			return replies;
		};
		try {
			return await Session.run(this.#pool, begin, work, this.#transfers);
		} catch (error) {
			throw storeError(this.#address, error);
		}
	}

	onHints(listener: (hints: ChangeHints) => void): void {
		this.#listener.onHints(listener);
	}

	close(): Promise<void> {
		this.#listener.close();
		this.#closed ??= this.#pool.end();
		return this.#closed;
	}

	async #tryExchange(exchange: Exchange, commit: Commit): Promise<Outcome> {
		const { owner, number } = exchange;
		// An earlier transaction of the owner holds this lock until it has committed or failed.
		const key = createHash("sha256").update(owner).digest().readBigInt64BE();
		const begin = [
			...this.#beginWrite,
			{ text: "SELECT pg_advisory_xact_lock($1::bigint)", parameters: [parameterOf(`${key}`)] },
		];
		/** Rows that reach the inbox later are left to the next exchange, so that this one is not put off for ever. */
		let last: number | undefined;
		const targets = targetsOf(exchange);
		for (;;) {
			/** How many rows of the inbox the transaction has, or has asked for. */
			let rows = 0;
			const work = async (session: Session): Promise<Outcome | undefined> => {
				// This saves a round trip. But the inbox must be locked before any run, or two nodes could deadlock.
				const guard = `current_setting('${INBOX_SETTING}') = '0'`;
				const [start, locked] = await Promise.all([
					this.#begin(session),
					targets.length > 0 && !last ? lockRuns(queriesOf(session, this.#schema), targets, guard) : undefined,
				]);
				if (commit.inDoubt !== undefined) {
					const text = inSchema("SELECT exchange FROM skein.owners WHERE id = $1", this.#schema);
					const [stored] = await session.send({ text, parameters: [parameterOf(owner)] });
					if (stored?.exchange === number) {
						await session.commit();
						return commit.inDoubt.outcome;
					}
					const { error } = commit.inDoubt;
					commit.inDoubt = undefined;
					// An exchange may be what breaks the connection, so it is not repeated for ever.
					if (++commit.losses > 1) throw error;
				}
				last ??= start.inbox;
				rows = this.#inboxLimit.rows;
				const query = { last, now: start.now, maxRows: rows, skipped: this.#skipped.all };
				const taken = last === 0 ? undefined : await lockInbox(session, this.#schema, query);
				rows = taken?.runs.length ?? 0;
				const transaction = new PostgresTransaction(session, this.#schema, start.now, taken?.runs);
				if (taken?.isFull) return this.#storeInbox(session, transaction, exchange);
				const outcome = await runExchange(transaction, exchange, this.#times, start.inbox === 0 ? locked : undefined);
				session.defer(...this.#listener.notices(outcome.hints));
				try {
					await session.commit();
				} catch (error) {
					if (outcome.hasWritten && !isRejected(error)) commit.inDoubt = { outcome, error, since: this.#clock.now() };
					throw error;
				}
				return outcome;
			};
			try {
				const outcome = await Session.run(this.#pool, begin, work, this.#transfers);
				this.#inboxLimit.onStored();
				if (outcome !== undefined) return outcome;
			} catch (error) {
				if (error instanceof InboxFault) {
					this.#skipped.add(error);
					continue;
				}
				if (!isConflict(error)) this.#inboxLimit.onFailed(rows);
				throw error;
			}
		}
	}

	/** Commits a part of a long inbox, and renews the lease. If the response is lost, the inbox says what is left to do. */
	async #storeInbox(
		session: Session,
		transaction: PostgresTransaction,
		{ owner, number, demand }: Exchange,
	): Promise<undefined> {
		const renewal = demand && { ...demand, total: 0, recovers: false };
		const exchange = { owner, number: number - 1, requests: [], demand: renewal };
		const { hints } = await runExchange(transaction, exchange, this.#times);
		session.defer(...this.#listener.notices(hints));
		await session.commit();
		this.#listener.emit(hints);
	}

	async #begin(session: Session): Promise<Start> {
		const [start] = await session.send<Start & Record<"standby" | "pid", number>>(this.#start);
		// After a failover the old server may be a standby. A new connection looks the host up again.
		if (start!.standby === 1) throw new Error("the server is read-only");
		session.reusePlans(start!.pid, this.#clock.now());
		return start!;
	}
}

/** What the attempts at one exchange share. */
interface Commit {
	/** Set while it is unknown whether an attempt with this outcome has committed. */
	inDoubt?: { readonly outcome: Outcome; readonly error: unknown; readonly since: number } | undefined;
	/** How many commits have turned out to be lost. */
	losses: number;
}
