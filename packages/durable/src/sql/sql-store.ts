/** The store contract on SQLite and PostgreSQL. */
import type { Clock } from "@skein/kernel";
import type { JournalEntry, NewEntry } from "../journal/stored-journal.js";
import { withCallId } from "../request-ids.js";
import { unknownRun } from "../run-records.js";
import type * as Contract from "../run-store.js";
import type { RunTransfer } from "../whole-run.js";
import { EndWaits } from "./end-waits.js";
import { type ChangeHints, exact, type SqlLink } from "./exchange.js";
import { SqlClaims } from "./sql-claims.js";
import { closed, isInDoubt, SqlSession } from "./sql-session.js";

export interface SqlStoreOptions {
	readonly link: SqlLink;
	readonly clock: Clock;
	/** Milliseconds. */
	readonly lease: number;
	/** Milliseconds. */
	readonly keep?: number;
}

export class SqlStore implements Contract.RunStore {
	readonly closed: Promise<void>;
	readonly addStatement?: (run: Contract.NewRun) => Contract.AddStatement;
	readonly transfer: RunTransfer = {
		isBusy: () => this.#session.read("isBusy"),
		lastToken: () => this.#session.write("lastToken", []),
		exportRuns: (after) => this.#session.read("exportRuns", Number(after ?? 0)),
		setMark: (mark) => this.#session.write("setMark", [{}, mark]),
		hasMark: (mark) => this.#session.read("hasMark", mark),
		importRuns: (runs, token) => this.#session.write("importRuns", [{}, runs, token]),
	};
	readonly #options: SqlStoreOptions;
	readonly #session: SqlSession;
	readonly #ends: EndWaits;
	/** Those who wait for a signal or a report, by the id of the run. */
	readonly #watchers = new Map<string, Set<() => void>>();
	/** The heads of the runs that `add` has rejected. */
	readonly #hasFailed = new WeakSet<object>();
	#markClosed = (): void => undefined;

	constructor(options: SqlStoreOptions) {
		const { link, clock } = options;
		this.#options = options;
		this.#session = new SqlSession(link, clock);
		if (link.addStatement !== undefined) this.addStatement = (run) => link.addStatement!(run);
		this.closed = new Promise((resolve) => {
			this.#markClosed = resolve;
		});
		this.#ends = new EndWaits((ids) =>
			this.#withInbox(
				() => this.#session.read("states", ids, true),
				({ length }) => length < ids.length,
			),
		);
		this.#session.onHints(({ changed, results = [] }) => {
			this.#ends.resolve(results);
			this.#onChange(changed);
		});
	}

	add(run: Contract.NewRun): Promise<string> {
		const { id, head, args } = run;
		// After an outage the same run may come again, and may have ended meanwhile.
		if (head.hasOwnKey === true && head.parent === undefined && !this.#hasFailed.has(head)) this.#ends.expect(id);
		const added = withCallId(run, (call) => this.#session.write("add", [call], args.length));
		return added.catch((error: unknown) => {
			this.#hasFailed.add(head);
			this.#ends.onChange([id]);
			throw error;
		});
	}

	cancel(id: string, isForced = false): Promise<boolean> {
		return this.#session.write("cancel", [{ id }, isForced]);
	}

	wake(id: string): Promise<boolean> {
		return this.#session.write("wake", [{ id }]);
	}

	signal(id: string, signal: Contract.NewSignal): Promise<boolean> {
		return this.#session.write("signal", [{ id }, { ...signal, bytes: exact(signal.bytes) }], signal.bytes.length);
	}

	retry(id: string, at?: number): Promise<void> {
		return this.#session.write("retry", [{ id }, at]);
	}

	retryStep(id: string, step: string): Promise<boolean> {
		return this.#session.write("retryStep", [{ id }, step]);
	}

	setDrained(isDrained: boolean): Promise<void> {
		return this.#session.write("setDrained", [{}, isDrained]);
	}

	find(id: string): Promise<Contract.FoundRun | undefined> {
		return this.#withInbox(() => this.#session.read("find", id));
	}

	async findByKey(key: string, functions?: readonly string[]): Promise<readonly string[]> {
		await this.#takeInbox();
		return this.#session.read("findByKey", key, functions);
	}

	async list(query: Contract.RunQuery): Promise<Contract.RunPage> {
		if (query.after === undefined) await this.#takeInbox();
		return this.#session.read("list", query);
	}

	count(): Promise<Contract.QueueCounts> {
		return this.#session.read("count");
	}

	isDrained(): Promise<boolean> {
		return this.#session.read("isDrained");
	}

	history(id: string): Promise<Contract.RunHistory | undefined> {
		return this.#withInbox(() => this.#session.read("history", id));
	}

	ended(id: string, signal: AbortSignal | undefined, isKnown = false): Promise<Contract.RunEnd> {
		if (isKnown || this.addStatement === undefined) return this.#ends.wait(id, signal, isKnown);
		// A transaction may have reused the key of an ended run.
		return this.#takeInbox().then(() => this.#ends.wait(id, signal, isKnown));
	}

	async endTimes(ids: readonly string[]): Promise<readonly Contract.EndTime[]> {
		return (await this.#session.read("states", ids, false)).flatMap(({ id, at }) =>
			at === undefined ? [] : [{ id, at }],
		);
	}

	signals(id: string, after: number, signal?: AbortSignal): Promise<readonly Contract.Signal[]> {
		if (signal === undefined) return this.#session.read("signals", id, after);
		return this.#watch(
			id,
			signal,
			() => this.#session.read("signals", id, after),
			({ length }) => length > 0,
		);
	}

	async progress(id: string, after: number, signal: AbortSignal): Promise<Contract.Report | undefined> {
		const read = () => this.#withInbox(() => this.#session.read("progress", id, after));
		const found = await this.#watch(id, signal, read, (state) => state !== "open");
		if (found === undefined) throw unknownRun(id);
		return typeof found === "string" ? undefined : found;
	}

	openJournal(id: string, token: number, _isFirst: boolean, after = 0): Promise<readonly JournalEntry[]> {
		return this.#session.keep("openJournal", [{ id, token }, after]);
	}

	async addEntries(
		id: string,
		token: number,
		entries: readonly NewEntry[],
		last: number,
	): Promise<readonly number[] | undefined> {
		const stored = this.#session.keep("addEntries", [{ id, token }, entries, last], sizeOf(entries));
		return (await stored.catch(unlessInDoubt)) ? entries.map((_, index) => last + 1 + index) : undefined;
	}

	addOutput(
		id: string,
		token: number,
		channel: Contract.Channel,
		items: readonly Contract.OutputItem[],
	): Promise<boolean> {
		return this.#session
			.keep("addOutput", [{ id, token }, channel, items.map(withExactBytes)], sizeOf(items))
			.catch(unlessInDoubt);
	}

	async lastOutput(id: string, channel: Contract.Channel): Promise<Contract.OutputItem | undefined> {
		const found = await this.#withInbox(() => this.#session.read("lastOutput", id, channel));
		if (found === undefined) throw unknownRun(id);
		return found[0];
	}

	async output(
		id: string,
		from: number,
		cursor: number,
		signal: AbortSignal,
		generation?: number,
	): Promise<Contract.OutputPage | undefined> {
		const read = () => this.#withInbox(() => this.#session.read("output", id, from, generation));
		const found = await this.#watch(id, signal, read, (state) => state !== "open");
		if (found === undefined) throw unknownRun(id);
		return typeof found === "string" ? undefined : { ...found, cursor };
	}

	claim(connection: Contract.StoreAccess, node: Contract.RunConsumer): Contract.Claims {
		return new SqlClaims({ ...this.#options, session: this.#session, connection, node });
	}

	async close(): Promise<void> {
		const closing = this.#session.close();
		this.#ends.rejectAll(closed());
		this.#onChange("all");
		await closing;
		this.#markClosed();
	}

	async #takeInbox(): Promise<void> {
		if (this.addStatement !== undefined) await this.#session.write("takeInbox", []);
	}

	/** Reads again if a run is missing, because it may be in the inbox. */
	async #withInbox<T>(read: () => Promise<T>, isMissing = (found: T): boolean => found === undefined): Promise<T> {
		const found = await read();
		if (this.addStatement === undefined || !isMissing(found)) return found;
		await this.#takeInbox();
		return read();
	}

	#onChange(changed: ChangeHints["changed"]): void {
		this.#ends.onChange(changed);
		if (this.#watchers.size === 0) return;
		for (const id of changed === "all" ? this.#watchers.keys() : changed)
			for (const listener of this.#watchers.get(id) ?? []) listener();
	}

	/** Reads after each change of the run, until `isDone` says so. */
	async #watch<T>(id: string, signal: AbortSignal, read: () => Promise<T>, isDone: (found: T) => boolean): Promise<T> {
		let wake = (): void => undefined;
		const listener = (): void => wake();
		const watchers = this.#watchers.get(id) ?? new Set();
		this.#watchers.set(id, watchers.add(listener));
		signal.addEventListener("abort", listener);
		try {
			for (;;) {
				signal.throwIfAborted();
				const nextChange = new Promise<void>((resolve) => {
					wake = resolve;
				});
				const found = await read();
				if (isDone(found)) return found;
				await nextChange;
			}
		} finally {
			signal.removeEventListener("abort", listener);
			watchers.delete(listener);
			if (watchers.size === 0) this.#watchers.delete(id);
		}
	}
}

type WithBytes = { readonly bytes: Uint8Array };

const withExactBytes = <T extends WithBytes>(one: T): T => ({ ...one, bytes: exact(one.bytes) });
const sizeOf = (all: readonly WithBytes[]): number => all.reduce((sum, { bytes }) => sum + bytes.length, 0);

/** A write in doubt ends its attempt. The next one reads whether it was stored. */
function unlessInDoubt(error: unknown): false {
	if (isInDoubt(error)) return false;
	throw error;
}
