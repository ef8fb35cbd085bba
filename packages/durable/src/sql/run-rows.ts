/**
 * The runs that one transaction works on. They are locked and read in batches, changed in memory, and written in batches. So an
 * exchange needs about as many statements for a thousand runs as for one.
 */
import { type RunHead, rankOf } from "../run-records.js";
import { damagedRun, parseHead, RECHECK_MS } from "./damaged-rows.js";
import type { ArgsSource, Queries, RunArgs, Transaction, Value } from "./database.js";
import type { ShortResult } from "./exchange.js";
import { RunItems } from "./run-items.js";
import { STATE } from "./tables.js";

export interface RunRow {
	/** 0 until the row is inserted. */
	seq: number;
	readonly id: string;
	state: number;
	due: number;
	since: number;
	/** For a ranked run, the key of its limit and the function that it needs, with a space between them. Otherwise empty. */
	queue: string;
	priority: number;
	/**
	 * The process that runs it, or that has its suspended function in memory. A cancelled run with a limit keeps its owner until its
	 * attempt has stopped.
	 */
	owner: string;
	token: number;
	/** How many signals it was sent. */
	signals: number;
	/** Ids with spaces between them. */
	waiters: string;
	head: string;
	/** The next two are set only while they are to be written. */
	args?: RunArgs | undefined;
	result?: Uint8Array | null | undefined;
}

/** All that `start` and `end` change, besides the result. Most updates need no more. */
const MOVING = ["state", "due", "since", "owner", "token"] as const;
const CHANGING = [...MOVING, "queue", "priority", "signals", "waiters", "head"] as const;
export const ROW_COLUMNS = `seq, id, ${CHANGING.join(", ")}`;
const INSERTED = ["id", ...CHANGING, "args", "result"] as const;

export const headOf = (row: Pick<RunRow, "head">): RunHead => JSON.parse(row.head) as RunHead;
export const isOpen = ({ state }: Pick<RunRow, "state">): boolean => state <= STATE.sleeping;
export const waitersOf = ({ waiters }: Pick<RunRow, "waiters">): string[] => (waiters === "" ? [] : waiters.split(" "));
export const limitKeyOf = (queue: string): string => queue.slice(0, Math.max(0, queue.indexOf(" ")));

const isSource = (value: RunRow[keyof RunRow]): value is ArgsSource =>
	typeof value === "object" && value !== null && "table" in value;
const columnValue = (value: RunRow[keyof RunRow]): Value => (isSource(value) ? null : (value ?? null));
const copyArgs = ({ table }: ArgsSource): string =>
	`UPDATE skein.runs SET args = (SELECT source.args FROM skein.${table} AS source WHERE source.seq = ?) WHERE seq = ?`;

/**
 * Locks the runs in the order of their ids, so that two transactions rarely deadlock.
 * @param guard an SQL condition. If it is false, nothing is locked
 */
export const lockRuns = (queries: Queries, ids: readonly string[], guard = "true"): Promise<RunRow[]> =>
	queries.all(`SELECT ${ROW_COLUMNS} FROM skein.runs WHERE id IN (?) AND ${guard} ORDER BY id FOR UPDATE`, ids);

export class RunRows {
	readonly tx: Transaction;
	readonly now: number;
	readonly items: RunItems;
	/** The changed runs, for which somebody may be waiting. */
	readonly changed = new Set<string>();
	readonly results: ShortResult[] = [];
	/** The queues that have got runs, with the highest priority among those. */
	readonly filledQueues = new Map<string, number>();
	/** The keys of the limits under which a run has stopped running. */
	readonly freedLimits = new Set<string>();
	/** Warnings about the damaged rows that were skipped. */
	readonly problems: string[] = [];
	hasWork = false;
	#hasWritten = false;
	/** Null if there is no such run. */
	readonly #rows = new Map<string, RunRow | null>();
	/** The rows to be written, with true for those that have changed in more than `MOVING`. */
	readonly #dirty = new Map<RunRow, boolean>();
	readonly #waiters = new Set<string>();

	constructor(tx: Transaction) {
		this.tx = tx;
		this.now = tx.now;
		this.items = new RunItems(tx);
	}

	get hasWritten(): boolean {
		return this.#hasWritten || this.items.hasWritten;
	}

	/** @param locked the result of `lockRuns` for these ids, if the transaction already has it */
	async load(ids: Iterable<string>, locked?: readonly RunRow[]): Promise<void> {
		const unknown = [...new Set(ids)].filter((id) => !this.#rows.has(id));
		if (unknown.length === 0) return;
		for (const id of unknown) this.#rows.set(id, null);
		for (const row of locked ?? (await lockRuns(this.tx, unknown))) this.adopt(row);
	}

	/** The run must have been loaded. */
	get(id: string): RunRow | undefined {
		return this.#rows.get(id) ?? undefined;
	}

	async find(id: string): Promise<RunRow | undefined> {
		await this.load([id]);
		return this.get(id);
	}

	/** The condition must lock the rows, and sees only what was flushed. */
	async select(condition: string, ...values: readonly (Value | readonly string[])[]): Promise<RunRow[]> {
		const found = await this.tx.all<RunRow>(`SELECT ${ROW_COLUMNS} FROM skein.runs WHERE ${condition}`, ...values);
		return found.map((row) => this.adopt(row));
	}

	/** Returns the one object of this transaction for a row that was read. */
	adopt(row: RunRow): RunRow {
		const known = this.#rows.get(row.id);
		if (known) return known;
		this.#rows.set(row.id, row);
		return row;
	}

	/** Returns a row that still needs its state. */
	create(id: string, args: RunArgs): RunRow {
		const { now } = this;
		const row: RunRow = {
			seq: 0,
			id,
			state: STATE.pointer,
			due: now,
			since: now,
			queue: "",
			priority: 0,
			owner: "",
			token: 0,
			signals: 0,
			waiters: "",
			head: "{}",
			args,
			result: null,
		};
		this.#rows.set(id, row);
		this.save(row);
		return row;
	}

	/** Marks a row whose fields were changed. */
	save(row: RunRow): void {
		this.#dirty.set(row, true);
	}

	/** The head of an open run. If that is damaged, the run sleeps until it is read again, and nothing else of it changes. */
	headOrSkip(row: RunRow): RunHead | undefined {
		const head = parseHead(row.head);
		if (head !== undefined) return head;
		this.#move(row, STATE.sleeping, this.now + RECHECK_MS);
		this.problems.push(damagedRun(row.id));
		this.hasWork = true;
		return undefined;
	}

	/** Lets the run wait for a node. @param due its place in the queue */
	enqueue(row: RunRow, { isParked, ...head }: RunHead, due = this.now): void {
		const rank = rankOf(head);
		this.#move(row, rank === undefined ? STATE.waiting : STATE.ranked, due, this.#homeOf(row, head));
		row.head = JSON.stringify(head);
		this.save(row);
		row.priority = rank?.priority ?? 0;
		row.queue = rank === undefined ? "" : `${rank.group} ${rank.needs ?? ""}`;
		this.hasWork = true;
		if (rank === undefined) return;
		this.filledQueues.set(row.queue, Math.max(rank.priority, this.filledQueues.get(row.queue) ?? rank.priority));
	}

	sleep(row: RunRow, head: RunHead, until: number): void {
		if (until <= this.now && head.cron === undefined) {
			this.enqueue(row, head);
			return;
		}
		this.#move(row, STATE.sleeping, Math.ceil(until), this.#homeOf(row, head));
		row.head = JSON.stringify(head);
		this.save(row);
		this.hasWork = true;
	}

	start(row: RunRow, owner: string, token: number): void {
		this.#move(row, STATE.running, row.due);
		row.owner = owner;
		row.token = Math.max(token, row.token + 1);
	}

	end(row: RunRow, state: number, result: Uint8Array | null): void {
		this.#move(row, state, this.now);
		row.result = result;
		this.changed.add(row.id);
		for (const id of waitersOf(row)) this.#waiters.add(id);
	}

	cancel(row: RunRow): void {
		const { owner } = row;
		this.end(row, STATE.cancelled, null);
		if (limitKeyOf(row.queue) !== "") row.owner = owner;
	}

	/** Called when the attempt with this token has stopped. If the run was cancelled, that frees its slot under a limit. */
	stopped(row: RunRow | undefined, token: number): void {
		if (row?.state !== STATE.cancelled || row.owner === "" || row.token !== token) return;
		row.owner = "";
		this.save(row);
		this.freedLimits.add(limitKeyOf(row.queue));
	}

	/** Lets the end of `row` wake the run with this id. */
	addWaiter(row: RunRow, id: string): void {
		if (row.waiters.includes(id)) return;
		row.waiters = row.waiters === "" ? id : `${row.waiters} ${id}`;
		this.save(row);
	}

	/** Lets a run continue that waits for something, or a schedule that waits for its last run. Others stay as they are. */
	wake(row: RunRow | undefined): void {
		if (row?.state !== STATE.sleeping) return;
		const head = this.headOrSkip(row);
		// A schedule that is overdue stays so, because that is how it learns of an outage.
		if (head?.isParked === true || head?.owed !== undefined) this.sleep(row, head, Math.min(row.due, this.now));
	}

	/** Runs a statement that changes something other than `runs`. */
	async write(sql: string, ...values: readonly (Value | readonly string[] | readonly number[])[]): Promise<void> {
		this.#hasWritten = true;
		await this.tx.all(sql, ...values);
	}

	/** Wakes those who wait for the runs that have ended, and writes all changes. */
	async flush(): Promise<void> {
		if (this.#waiters.size > 0) {
			await this.load(this.#waiters);
			for (const id of this.#waiters) this.wake(this.get(id));
			this.#waiters.clear();
		}
		await this.items.flush();
		if (this.#dirty.size === 0) return;
		const dirty = [...this.#dirty.keys()];
		const stored = dirty.filter(({ seq }) => seq !== 0);
		const moved = stored.filter((row) => this.#dirty.get(row) === false);
		const changed = stored.filter((row) => this.#dirty.get(row) === true);
		this.#dirty.clear();
		this.#hasWritten = true;
		await this.#insert(dirty.filter(({ seq }) => seq === 0));
		for (const [columns, rows] of [[MOVING, moved] as const, [CHANGING, changed] as const]) {
			await this.#update(columns, rows, ({ result }) => result === undefined);
			await this.#update([...columns, "result"], rows, ({ result }) => result !== undefined);
		}
		await this.#update(["args"], changed, ({ args }) => args !== undefined && !isSource(args));
		for (const row of dirty) {
			if (isSource(row.args)) await this.tx.all(copyArgs(row.args), row.args.seq, row.seq);
			row.args = undefined;
			row.result = undefined;
		}
	}

	async #insert(rows: readonly RunRow[]): Promise<void> {
		if (rows.length === 0) return;
		const values = rows.map((row) => INSERTED.map((column) => columnValue(row[column])));
		const numbers = await this.tx.insertRuns(INSERTED, values);
		for (const [index, row] of rows.entries()) row.seq = numbers[index]!;
	}

	async #update(
		columns: readonly (keyof RunRow)[],
		all: readonly RunRow[],
		needs: (row: RunRow) => boolean,
	): Promise<void> {
		const rows = all.filter(needs);
		if (rows.length === 0) return;
		const read = [...columns, "seq" as const];
		const values = rows.map((row) => read.map((column) => columnValue(row[column])));
		await this.tx.updateRuns(columns, values);
	}

	#homeOf({ owner }: RunRow, head: RunHead): string {
		return head.home !== undefined && head.home.until > this.now && rankOf(head) === undefined ? owner : "";
	}

	#move(row: RunRow, state: number, due: number, owner = ""): void {
		const limit = row.state === STATE.running ? limitKeyOf(row.queue) : "";
		if (limit !== "") this.freedLimits.add(limit);
		row.state = state;
		row.due = due;
		row.since = this.now;
		row.owner = owner;
		if (!this.#dirty.has(row)) this.#dirty.set(row, false);
	}
}
