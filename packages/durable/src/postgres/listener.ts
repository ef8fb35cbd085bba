/** Passes hints between the processes of a store with NOTIFY. Where LISTEN delivers nothing, as behind PgBouncer, it polls. */
import { randomUUID } from "node:crypto";
import type { Clock, Timer } from "@skein/kernel";
import type { PostgresClient, PostgresPool } from "@skein/kernel/postgres-pool";
import type { ChangeHints } from "../sql/exchange.js";
import { type Statement, sendAll } from "./pipeline.js";
import { parameterOf } from "./wire-values.js";

/** A notification has its sender, `work` or `none`, and the ids of the changed runs or `all`, with spaces between them. */
export const WORK_NOTICE = "- work";

export const channelOf = (schema: string): string => `skein_${schema}`;

/** How often processes poll without notifications, and with them. */
const POLL_INTERVAL_MS = 200;
const SLOW_POLL_INTERVAL_MS = 5_000;
const RECONNECT_DELAY_MS = 1_000;
/** The delay until LISTEN is retried where it has delivered nothing. */
const LISTEN_RETRY_DELAY_MS = 60_000;
/** A notification can have 8000 bytes. */
const IDS_PER_NOTICE = 100;
/** With more changed runs, all are reported as changed. */
const MAX_IDS = 2_000;

export class Listener {
	readonly #pool: PostgresPool;
	readonly #channel: string;
	readonly #clock: Clock;
	readonly #sender = randomUUID();
	readonly #listeners: ((hints: ChangeHints) => void)[] = [];
	#client: PostgresClient | undefined;
	/** Whether a probe, sent through another connection, has arrived on this one. */
	#delivers = false;
	#polledAt = 0;
	#poll: Timer | undefined;
	#check: Timer | undefined;
	#isClosed = false;

	constructor(pool: PostgresPool, schema: string, clock: Clock) {
		this.#pool = pool;
		this.#channel = channelOf(schema);
		this.#clock = clock;
	}

	onHints(listener: (hints: ChangeHints) => void): void {
		if (this.#listeners.push(listener) > 1) return;
		this.#schedulePoll();
		void this.#listen();
	}

	/** The statements that notify the other processes when their transaction commits. */
	notices({ hasWork, changed }: ChangeHints): Statement[] {
		const start = `${this.#sender} ${hasWork ? "work" : "none"}`;
		if (changed === "all" || changed.length > MAX_IDS) return [this.#notice(`${start} all`)];
		if (changed.length === 0) return hasWork ? [this.#notice(start)] : [];
		return Array.from({ length: Math.ceil(changed.length / IDS_PER_NOTICE) }, (_, at) =>
			this.#notice([start, ...changed.slice(at * IDS_PER_NOTICE, (at + 1) * IDS_PER_NOTICE)].join(" ")),
		);
	}

	/** Passes on what this process has stored outside of its own exchanges. */
	emit(hints: ChangeHints): void {
		if (!this.#isClosed) for (const listener of this.#listeners) listener(hints);
	}

	close(): void {
		this.#isClosed = true;
		this.#poll?.cancel();
		this.#check?.cancel();
		this.#drop(this.#client, 0);
	}

	#notice(payload: string): Statement {
		return { text: `SELECT pg_notify('${this.#channel}', $1)`, parameters: [parameterOf(payload)] };
	}

	#schedulePoll(): void {
		this.#poll = this.#clock.schedule(POLL_INTERVAL_MS, () => {
			this.#schedulePoll();
			if (!this.#delivers || this.#clock.now() - this.#polledAt >= SLOW_POLL_INTERVAL_MS) this.#pollNow();
		});
	}

	#pollNow(): void {
		this.#polledAt = this.#clock.now();
		this.emit({ hasWork: true, changed: "all" });
	}

	/** Its failures need no report: the process polls meanwhile, and its exchanges report an outage. */
	async #listen(): Promise<void> {
		const client = await this.#pool.connect().catch(() => undefined);
		if (this.#isClosed) return client?.release(true);
		if (client === undefined) return this.#listenLater(RECONNECT_DELAY_MS);
		this.#client = client;
		client.connection.stream.unref();
		client.on("error", () => this.#drop(client, RECONNECT_DELAY_MS));
		client.on("notification", ({ payload = "" }) => this.#receive(payload));
		try {
			// A pooler gives its connection to the server to other clients. They must not get notifications for ever, so LISTEN
			// stays only if the server has the process id that the connection received at its start.
			const [rows] = await sendAll(client, [{ text: "SELECT pg_backend_pid() AS pid" }]);
			if (rows![0]!.pid !== client.processID) return this.#drop(client, LISTEN_RETRY_DELAY_MS);
			// Without the timeout, a frozen process would fill the server's queue of notifications.
			await sendAll(client, [
				{ text: `SET tcp_user_timeout = ${LISTEN_RETRY_DELAY_MS}` },
				{ text: `LISTEN "${this.#channel}"` },
			]);
			await this.#pool.query(`NOTIFY "${this.#channel}", '${this.#sender} probe'`);
		} catch {
			return this.#drop(client, RECONNECT_DELAY_MS);
		}
		this.#watch(client);
	}

	/** Gives up the connection if the probe has not arrived, or if it no longer responds. */
	#watch(client: PostgresClient): void {
		if (client !== this.#client) return;
		this.#check = this.#clock.schedule(SLOW_POLL_INTERVAL_MS, () => {
			if (!this.#delivers) return this.#drop(client, LISTEN_RETRY_DELAY_MS);
			sendAll(client, [{ text: "SELECT 1" }]).then(
				() => this.#watch(client),
				() => this.#drop(client, RECONNECT_DELAY_MS),
			);
		});
	}

	#receive(payload: string): void {
		const [sender, kind, ...ids] = payload.split(" ");
		if (sender !== this.#sender) {
			if (kind !== "probe") this.emit({ hasWork: kind === "work", changed: ids[0] === "all" ? "all" : ids });
		} else if (kind === "probe") {
			this.#delivers = true;
			this.#pollNow();
		}
	}

	#drop(client: PostgresClient | undefined, delay: number): void {
		if (client === undefined || client !== this.#client) return;
		this.#client = undefined;
		this.#delivers = false;
		client.release(true);
		client.connection.stream.destroy();
		this.#listenLater(delay);
	}

	#listenLater(delay: number): void {
		this.#check?.cancel();
		if (!this.#isClosed) this.#check = this.#clock.schedule(delay, () => void this.#listen());
	}
}
