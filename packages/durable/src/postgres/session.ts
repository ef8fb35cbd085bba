/** One transaction on a connection of the pool. Statements whose result nobody needs are sent with the next one that has a result. */
import { RESPONSE_TIMEOUT_MS } from "@skein/kernel/database-client";
import type { PostgresClient, PostgresPool } from "@skein/kernel/postgres-pool";
import { type Row, type Statement, sendAll } from "./pipeline.js";
import { isConflict } from "./postgres-errors.js";
import { PreparedStatements } from "./prepared-statements.js";
import type { TransferWatch } from "./transfer-watch.js";

/** Of the connections that are known to lead straight to the server. */
const preparedIn = new WeakMap<PostgresClient, PreparedStatements>();

export class Session {
	readonly #client: PostgresClient;
	readonly #transfers: TransferWatch | undefined;
	#unsent: Statement[] = [];
	/** The round trip that `#unsent` will be part of. */
	#next: Promise<Row[][]> | undefined;
	/** After an error it stays rejected, so nothing more is sent. */
	#last: Promise<unknown> = Promise.resolve();
	/** Why the connection has ended between two statements. `pg` gives the next one an error without a reason. */
	#fault: Error | undefined;
	readonly #noteFault = (error?: Error): void => {
		this.#fault ??= error;
	};

	private constructor(client: PostgresClient, transfers: TransferWatch | undefined) {
		this.#client = client;
		this.#transfers = transfers;
		client.on("error", this.#noteFault);
	}

	/** Calls `work` in a transaction, which `work` must commit. Any failure but a conflict closes the connection. */
	static async run<T>(
		pool: PostgresPool,
		begin: readonly Statement[],
		work: (session: Session) => Promise<T>,
		transfers?: TransferWatch,
	): Promise<T> {
		const client = await pool.connect();
		const session = new Session(client, transfers);
		let isReusable = false;
		try {
			session.defer(...begin);
			const result = await work(session);
			isReusable = true;
			return result;
		} catch (error) {
			if (isConflict(error))
				isReusable = await sendAll(client, [{ text: "ROLLBACK" }]).then(
					() => true,
					() => false,
				);
			throw error;
		} finally {
			client.off("error", session.#noteFault);
			client.release(!isReusable);
			// A silent server would never confirm an orderly close.
			if (!isReusable) client.connection.stream.destroy();
		}
	}

	/**
	 * Lets the connection reuse statements and their plans, unless it leads to a pooler.
	 * @param pid of the server's process. A pooler gives its clients another one
	 */
	reusePlans(pid: number, now: number): void {
		if (pid !== this.#client.processID) return;
		const prepared = preparedIn.get(this.#client);
		if (prepared === undefined) preparedIn.set(this.#client, new PreparedStatements(now));
		else if (prepared.expirePlans(now)) this.defer({ text: "DISCARD PLANS" });
	}

	/** If one of the statements fails, the next `send` rejects. */
	defer(...statements: readonly Statement[]): void {
		this.#unsent.push(...statements);
	}

	/** Statements that are sent at the same time share a round trip. */
	async send<Result = Row>(statement: Statement): Promise<Result[]> {
		const index = this.#unsent.push(statement) - 1;
		this.#next ??= this.#last.then(() => {
			const statements = this.#unsent;
			this.#unsent = [];
			this.#next = undefined;
			if (this.#fault !== undefined) throw this.#fault;
			return sendAll(this.#client, statements, { transfers: this.#transfers, prepared: preparedIn.get(this.#client) });
		});
		this.#last = this.#next;
		return (await this.#next)[index] as Result[];
	}

	async commit(): Promise<void> {
		await this.send({ text: "COMMIT" });
	}
}

/**
 * The statements that begin a transaction. Its settings end with it, as a pooler needs.
 * @param idle after how many milliseconds the server ends the transaction of a node that is frozen
 * @param scans whether its statements may scan a table
 */
export function beginning(
	isolation: "READ COMMITTED" | "REPEATABLE READ",
	idle: number,
	scans = false,
): readonly Statement[] {
	const settings = {
		idle_in_transaction_session_timeout: Math.ceil(idle),
		// For a node that freezes while the server sends it a large result.
		tcp_user_timeout: Math.ceil(idle),
		// This includes the time to send a large value. Without a scan, it is enough to limit lock waits.
		statement_timeout: scans ? RESPONSE_TIMEOUT_MS : 0,
		lock_timeout: RESPONSE_TIMEOUT_MS,
		bytea_output: "hex",
		// The statistics of a queue are always out of date, and every statement has an index.
		enable_seqscan: "off",
		enable_bitmapscan: "off",
		enable_sort: "off",
		max_parallel_workers_per_gather: 0,
		jit: "off",
	};
	const calls = Object.entries(settings).map(([name, value]) => `set_config('${name}', '${value}', true)`);
	return [{ text: `BEGIN ISOLATION LEVEL ${isolation}` }, { text: `SELECT ARRAY[${calls.join(", ")}] IS NULL` }];
}
