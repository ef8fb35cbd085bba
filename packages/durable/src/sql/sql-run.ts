/** A run that this node has claimed in an SQL store. */
import { type Clock, type InFlight, isSkeinError, realDate } from "@skein/kernel";
import type { Parked } from "../journal/run-facts.js";
import type { RunHead } from "../run-records.js";
import type { ClaimedRun, QueueKind, StoreAccess } from "../run-store.js";
import type { Attempt } from "./attempt-writes.js";
import type { Claim } from "./exchange.js";
import type { SqlSession } from "./sql-session.js";

/** For a release that the store has refused. */
const RELEASE_RETRY_DELAY_MS = 1_000;

interface SqlRunOptions {
	readonly session: SqlSession;
	readonly connection: StoreAccess;
	readonly clock: Clock;
}

export class SqlRun implements ClaimedRun {
	readonly id: string;
	readonly token: number;
	readonly queueKind: QueueKind;
	readonly head: RunHead;
	readonly isNew: boolean;
	/** True from the moment at which an outcome is sent. */
	hasOutcome = false;
	readonly #args: Uint8Array;
	readonly #options: SqlRunOptions;
	readonly #key: number;
	readonly #held: InFlight<SqlRun>;

	constructor(
		{ id, token, isRanked, isNew, args }: Claim,
		head: RunHead,
		options: SqlRunOptions,
		held: InFlight<SqlRun>,
	) {
		this.id = id;
		this.token = token;
		this.queueKind = isRanked ? "ranked" : "plain";
		this.head = head;
		this.isNew = isNew;
		this.#args = args;
		this.#options = options;
		this.#held = held;
		this.#key = held.add(this);
	}

	async begin(): Promise<{ readonly token: number; readonly args: Uint8Array }> {
		return { token: this.token, args: this.#args };
	}

	report(bytes: Uint8Array): Promise<void> {
		return this.#use((session) => session.write("report", [this.#attempt(), bytes], bytes.length));
	}

	isFinal(): Promise<boolean> {
		return this.#use((session) => session.read("isFinal", this.id, this.token));
	}

	complete(result: Uint8Array): Promise<void> {
		return this.#end((session) =>
			session.keep("complete", [this.#attempt(), result, this.head.function], result.length),
		);
	}

	fail(head: RunHead, error: Uint8Array): Promise<void> {
		return this.#end((session) => session.keep("fail", [this.#attempt(), head, error], error.length));
	}

	giveBack(): Promise<void> {
		return this.#end((session) => session.keep("giveBack", [this.#attempt(), this.isNew]));
	}

	sleep(head: RunHead, delay: number): Promise<void> {
		return this.#end((session) => session.keep("sleep", [this.#attempt(), head, delay]));
	}

	park(head: RunHead, { until, signal, runs }: Parked): Promise<void> {
		return this.#end((session) => {
			const delay = until === undefined ? undefined : until - realDate();
			return session.keep("park", [this.#attempt(runs), head, { delay, signal }]);
		});
	}

	restart(head: RunHead, args: Uint8Array): Promise<void> {
		return this.#end((session) => session.keep("restart", [this.#attempt(), head, new Uint8Array(args)], args.length));
	}

	/** The node holds the run until the store has it back. All its runs share one lease, so no other node would free this one. */
	async release(): Promise<void> {
		const { head } = this;
		try {
			if (!this.hasOutcome)
				await this.sleep(
					{ ...head, attempts: (head.attempts ?? head.failures ?? 0) + 1, lost: (head.lost ?? 0) + 1 },
					0,
				);
		} catch (error) {
			// The caller reports the first failure.
			if (!isSkeinError(error, "SKEIN_RUNTIME_CLOSED"))
				this.#options.clock.schedule(RELEASE_RETRY_DELAY_MS, () => void this.release().catch(() => undefined));
			throw error;
		}
		this.#held.delete(this.#key);
	}

	#attempt(others = this.head.parent === undefined ? undefined : ([this.head.parent] as readonly string[])): Attempt {
		return { id: this.id, token: this.token, others };
	}

	async #end(write: (session: SqlSession) => Promise<void>): Promise<void> {
		this.hasOutcome = true;
		try {
			await this.#use(write);
		} catch (error) {
			this.hasOutcome = false;
			throw error;
		}
	}

	#use<T>(request: (session: SqlSession) => Promise<T>): Promise<T> {
		const { connection, session } = this.#options;
		return connection.use(() => request(session));
	}
}
