/**
 * What the SQL store needs from SQLite and PostgreSQL. Both get the same statements, in which a driver rewrites only this:
 * the prefix `skein.` of tables, `?`, `IN (?)` with an array of strings or numbers, and `FOR UPDATE [SKIP LOCKED]`.
 */
import type { NewRun } from "../run-store.js";
import type { TableName } from "./tables.js";

export type Value = string | number | Uint8Array | null;

/** Names a row that has the arguments of a run. The database copies them, because the link may be too slow to send them in time. */
export interface ArgsSource {
	readonly table: "runs" | "inbox";
	readonly seq: number;
}

export type RunArgs = Uint8Array | ArgsSource;

export interface AddedRun extends Omit<NewRun, "args"> {
	readonly args: RunArgs;
}

export interface InboxRun extends AddedRun {
	/** Its row in the inbox. */
	readonly seq: number;
}

export interface Queries {
	/** Returns integers as numbers, and bytes as `Uint8Array`. A statement without a result returns no rows. */
	all<Row>(sql: string, ...values: readonly (Value | readonly string[] | readonly number[])[]): Promise<Row[]>;
}

export interface Reader extends Queries {
	/** The time of the store. A read that does not need it first shares a round trip with the start of its transaction. */
	readonly now: Promise<number>;
}

export interface Transaction extends Queries {
	/** The time of the store at the start, in whole milliseconds since 1970. */
	readonly now: number;
	/** Inserts rows, which have their values in the order of `columns`. */
	insert(table: TableName, columns: readonly string[], rows: readonly (readonly Value[])[]): Promise<void>;
	/**
	 * The same for `runs`, whose first column is `id`. Returns the `seq` of each row, growing in their order. If another transaction has
	 * inserted one of the ids meanwhile, the driver rolls this one back and runs it again.
	 */
	insertRuns(columns: readonly string[], rows: readonly (readonly Value[])[]): Promise<readonly number[]>;
	/** Updates rows of `runs` that this transaction has locked. Each has the values of `columns`, followed by its `seq`. */
	updateRuns(columns: readonly string[], rows: readonly (readonly Value[])[]): Promise<void>;
	/** Different numbers, each greater than any that an earlier committed transaction got. */
	nextTokens(count: number): Promise<readonly number[]>;
	/** From now on, `nextTokens` returns numbers above this one. */
	raiseToken(min: number): Promise<void>;
	/** Waits until no other transaction has called this. It guards the tables `queues` and `limits`. */
	lockQueues(): Promise<void>;
	/** The runs that users' transactions have committed, and that this one has locked, oldest first. Absent for SQLite. */
	readonly inbox?: readonly InboxRun[];
}
