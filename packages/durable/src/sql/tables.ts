/** The tables of the SQL store, for SQLite and PostgreSQL. Times are in milliseconds since 1970, by the clock of the store. */
import { createHash } from "node:crypto";

/** The values of `runs.state`. */
export const STATE = {
	waiting: 0,
	/** Waits in one of the `queues`. */
	ranked: 1,
	running: 2,
	sleeping: 3,
	completed: 4,
	failed: 5,
	cancelled: 6,
	/** Has failed, and was then cancelled. */
	dismissed: 7,
	/** Is no run, but names one in `waiters`: the latest of a key, or the one that a receipt stands for. */
	pointer: 8,
} as const;

/** The values of `items.kind`. */
export const ITEM = {
	entry: 0,
	signal: 1,
	signalKey: 2,
	report: 3,
	/** Marks a run that was copied from another store. */
	moved: 4,
	/** Has the id of a run that is cancelled with this one. The journal names it only later. */
	child: 5,
	/** Has the id of a run that got this one by its key, and may still ask for the result. */
	caller: 6,
	/** The next two have an `OutputHead`, and its offset as their number. */
	stream: 7,
	state: 8,
} as const;

/** The item for the key of a signal. If another key has its number, it gets the next free one. */
export function signalKeyItem(name: string, key: string): { readonly number: number; readonly head: string } {
	const head = JSON.stringify([name, key]);
	return { number: createHash("sha256").update(head).digest().readUIntBE(0, 6), head };
}

/** A column of bytes, or null if it has so many that hundreds of rows would take too long to send. */
export const ifSmall = (column: string, maxBytes = 16_384): string =>
	`CASE WHEN length(${column}) <= ${maxBytes} THEN ${column} END`;

export type ColumnType = "serial" | "integer" | "text" | "bytes";

export interface Table {
	/** Only columns of the type `bytes` can be null. A `serial` column is the primary key. */
	readonly columns: Readonly<Record<string, ColumnType>>;
	readonly unique: readonly string[];
}

export const TABLES = {
	/**
	 * One row for each run. `due` orders the runs of a state: it is when a run wakes, since when it waits, or when its retention starts.
	 * `head` is a `RunHead` in JSON, and `waiters` has the ids of the runs that wait for its end.
	 */
	runs: {
		columns: {
			...{ seq: "serial", id: "text", state: "integer", due: "integer", since: "integer" },
			...{ queue: "text", priority: "integer", owner: "text", token: "integer", signals: "integer" },
			...{ waiters: "text", head: "text", args: "bytes", result: "bytes" },
		},
		unique: ["id"],
	},
	/** What belongs to the run whose `seq` is `run`. */
	items: {
		columns: { run: "integer", kind: "integer", number: "integer", since: "integer", head: "text", bytes: "bytes" },
		unique: ["run", "kind", "number"],
	},
	/** Each queue in which ranked runs may wait, with the highest priority in it and the time at which one may start. */
	queues: {
		columns: { name: "text", limit_key: "text", needs: "text", priority: "integer", due: "integer" },
		unique: ["name"],
	},
	/** The times of the latest starts under a rate limit, in JSON. */
	limits: { columns: { limit_key: "text", expires: "integer", starts: "text" }, unique: ["limit_key"] },
	/** Each connected process, with the end of its lease (0 if it has no runs) and the number of its last exchange. */
	owners: { columns: { id: "text", until: "integer", seen: "integer", exchange: "integer" }, unique: ["id"] },
	/** The ids of all functions, from which the ids of the runs with a key follow. */
	functions: { columns: { id: "text" }, unique: ["id"] },
	/** `drained` is "1" while the queue is drained. Drivers keep their own rows here, too. */
	settings: { columns: { name: "text", value: "text" }, unique: ["name"] },
} as const satisfies Record<string, Table>;

export type TableName = keyof typeof TABLES;

export const INDEXES: readonly string[] = [
	"CREATE INDEX runs_by_state ON skein.runs (state, due, seq)",
	`CREATE INDEX runs_by_queue ON skein.runs (queue, priority DESC, due, seq) WHERE state = ${STATE.ranked}`,
	"CREATE INDEX queues_by_due ON skein.queues (due)",
	"CREATE INDEX queues_by_limit ON skein.queues (limit_key)",
	"CREATE INDEX queues_by_needs ON skein.queues (needs)",
];
