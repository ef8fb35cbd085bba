/** The store contract on SQLite and PostgreSQL. */
import type { Clock } from "@skein/kernel";
import type { JournalEntry, NewEntry } from "../journal/stored-journal.js";
import { unknownRun } from "../run-records.js";
import type * as Contract from "../run-store.js";
import type { RunTransfer } from "../whole-run.js";
import { EndWaits } from "./end-waits.js";
import type { News, SqlLink } from "./exchange.js";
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
		this.#session.onNews(({ changed, results = [] }) => {
			this.#ends.resolve(results);
			this.#hear(changed);
		});
	}

	add(run: Contract.NewRun): Promise<string> {
		const { id, head, args } = run;
		// After an outage the same run may come again, and may have ended meanwhile.
		if (head.hasOwnKey === true && head.parent === undefined && !this.#hasFailed.has(head)) this.#ends.expect(id);
		return this.#session.write("add", [{ ...run, args: exact(args) }], args.length).catch((error: unknown) => {
			this.#hasFailed.add(head);
			this.#ends.hear([id]);
			throw error;
		});
	}

	cancel(id: string): Promise<boolean> {
		return this.#session.write("cancel", [{ id }]);
	}

	signal(id: string, signal: Contract.NewSignal): Promise<boolean> {
		return this.#session.write("signal", [{ id }, { ...signal, bytes: exact(signal.bytes) }], signal.bytes.length);
	}

	retry(id: string): Promise<void> {
		return this.#session.write("retry", [{ id }]);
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

	async hasAnyEnded(ids: readonly string[]): Promise<boolean> {
		return (await this.#session.read("states", ids, false)).some(({ end }) => end !== undefined);
	}

	signals(id: string, after: number, signal: AbortSignal): Promise<readonly Contract.Signal[]> {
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

	openJournal(id: string, token: number): Promise<readonly JournalEntry[]> {
		return this.#session.keep("openJournal", [{ id, token }]);
	}

	async addEntry(id: string, entry: NewEntry & { readonly token: number }, last: number): Promise<number | undefined> {
		const { token, bytes } = entry;
		try {
			return await this.#session.keep(
				"addEntry",
				[{ id, token }, { ...entry, bytes: exact(bytes) }, last],
				bytes.length,
			);
		} catch (error) {
			// The next attempt reads whether it was stored.
			if (isInDoubt(error)) return undefined;
			throw error;
		}
	}

	claim(connection: Contract.StoreAccess, node: Contract.RunConsumer): Contract.Claims {
		return new SqlClaims({ ...this.#options, session: this.#session, connection, node });
	}

	async close(): Promise<void> {
		const closing = this.#session.close();
		this.#ends.rejectAll(closed());
		this.#hear("all");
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

	#hear(changed: News["changed"]): void {
		this.#ends.hear(changed);
		if (this.#watchers.size === 0) return;
		for (const id of changed === "all" ? this.#watchers.keys() : changed)
			for (const tell of this.#watchers.get(id) ?? []) tell();
	}

	/** Reads after each news of the run, until `isDone` says so. */
	async #watch<T>(id: string, signal: AbortSignal, read: () => Promise<T>, isDone: (found: T) => boolean): Promise<T> {
		let wake = (): void => undefined;
		const tell = (): void => wake();
		const watchers = this.#watchers.get(id) ?? new Set();
		this.#watchers.set(id, watchers.add(tell));
		signal.addEventListener("abort", tell);
		try {
			for (;;) {
				signal.throwIfAborted();
				const news = new Promise<void>((resolve) => {
					wake = resolve;
				});
				const found = await read();
				if (isDone(found)) return found;
				await news;
			}
		} finally {
			signal.removeEventListener("abort", tell);
			watchers.delete(tell);
			if (watchers.size === 0) this.#watchers.delete(id);
		}
	}
}

/** A message to another thread would copy all of the memory that the bytes are a part of. */
const exact = (bytes: Uint8Array): Uint8Array =>
	bytes.length === bytes.buffer.byteLength ? bytes : new Uint8Array(bytes);
