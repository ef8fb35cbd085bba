/** The queue in an SQLite database, which is in another thread if it is a file. Others use the same file meanwhile. */
import { type Clock, type ErrorCode, nextTurn, SkeinError } from "@skein/kernel";
import type { StreamName } from "../run-queue.js";
import {
	type Heard,
	type Listed,
	MAX_POLL_MS,
	type News,
	type PutOptions,
	type QueueCounts,
	RunQueue,
	type SleepingRun,
	type Stored,
} from "../run-queue.js";
import { rankHeader } from "../run-records.js";
import type { TakenRun } from "../taken-run.js";
import type { Change, TakenRow } from "./run-table.js";
import type { Asked, Request, Told } from "./table-host.js";

/** In bytes. SQLite itself ends at 1 GB. */
const LARGEST = 500_000_000;
const NOTHING = new Uint8Array();

/** The way to the `TableHost`. */
export interface HostLink {
	/** Resolves when nobody answers any more. */
	readonly closed: Promise<unknown>;
	send(asked: Asked): void;
	onTold(tell: (told: Told) => void): void;
	close(): Promise<void>;
}

export interface SqliteQueueOptions {
	readonly link: HostLink;
	readonly clock: Clock;
	/** Milliseconds. */
	readonly lease: number;
}

interface Pending {
	readonly resolve: (value: never) => void;
	readonly reject: (error: Error) => void;
}

export class SqliteQueue extends RunQueue {
	readonly lease: number;
	readonly largestRecord = LARGEST;
	readonly closed: Promise<unknown>;
	readonly #link: HostLink;
	protected readonly clock: Clock;
	readonly #pending = new Map<number, Pending>();
	/** Those that wait for a run. */
	readonly #takers = new Set<(run?: TakenRun) => void>();
	readonly #watchers = new Set<(change: Change) => void>();
	/** Functions that end the waits for a record. */
	readonly #hearing = new Set<() => void>();
	#requests: Request[] = [];
	#node: string | undefined;
	#count = 0;
	#isSending = false;
	#isClosed = false;

	constructor({ link, clock, lease }: SqliteQueueOptions) {
		super();
		this.lease = lease;
		this.closed = link.closed;
		this.#link = link;
		this.clock = clock;
		link.onTold((told) => this.#hear(told));
		void link.closed.then(() => {
			this.#isClosed = true;
			for (const { reject } of this.#pending.values()) reject(gone());
			this.#pending.clear();
			for (const settle of this.#takers) settle();
			for (const stop of this.#hearing) stop();
		});
	}

	put(stream: StreamName, id: string, bytes: Uint8Array, options: PutOptions = {}): Promise<number | undefined> {
		// Small buffers share memory of 8 KiB, and a message to another thread would copy all of it.
		return this.#ask("put", stream, id, new Uint8Array(bytes), options);
	}

	remove(_stream: StreamName, { sequence }: Pick<Stored, "sequence">): Promise<void> {
		return this.#ask("remove", sequence);
	}

	clear(stream: StreamName, id: string): Promise<void> {
		return this.#ask("clear", stream, id);
	}

	find(stream: StreamName, id: string): Promise<Stored | undefined> {
		return this.#ask("find", stream, id);
	}

	list(stream: StreamName, most: number, range = {}): Promise<readonly Listed[]> {
		return this.#ask("list", stream, most, range);
	}

	async waiting(): Promise<number> {
		return (await this.count()).waiting;
	}

	count(): Promise<QueueCounts> {
		return this.#ask("count");
	}

	async taken(): Promise<(sequence: number) => boolean> {
		const taken = new Set(await this.#ask<readonly number[]>("taken"));
		return (sequence) => taken.has(sequence);
	}

	take(signal: AbortSignal, node?: string): Promise<TakenRun | undefined> {
		this.#node = node;
		return new Promise((resolve) => {
			const settle = (run?: TakenRun): void => {
				timer.cancel();
				signal.removeEventListener("abort", stop);
				this.#takers.delete(settle);
				resolve(run);
			};
			const stop = (): void => {
				settle();
				this.#send();
			};
			const timer = this.clock.schedule(MAX_POLL_MS, stop);
			if (signal.aborted || this.#isClosed) return settle();
			signal.addEventListener("abort", stop, { once: true });
			this.#takers.add(settle);
			this.#send();
		});
	}

	tell(news: News, id: string): void {
		this.#say("put", "news", `${news} ${id}`, NOTHING);
	}

	onTold(news: News, tell: (id: string) => void): void {
		this.#watchers.add(({ stream, id }) => {
			if (stream === "news" && id.startsWith(`${news} `)) tell(id.slice(news.length + 1));
		});
	}

	async watchSleeping(tell: (run: SleepingRun) => void): Promise<() => void> {
		const watch = ({ stream, rank, ...run }: Change): void => {
			if (stream === "waits") tell({ ...run, rank: rankHeader.read(rank) });
		};
		this.#watchers.add(watch);
		for (const run of await this.#ask<readonly Change[]>("sleeping")) watch(run);
		return () => this.#watchers.delete(watch);
	}

	hear(stream: "ends" | "progress" | "signals", id: string, timeout: number): Heard {
		let stop = (): void => undefined;
		const first = new Promise<Uint8Array | undefined>((resolve, reject) => {
			stop = () => {
				timer.cancel();
				this.#watchers.delete(watch);
				this.#hearing.delete(stop);
				resolve(undefined);
			};
			const watch = (change: Change): void => {
				if (change.stream !== stream || change.id !== id) return;
				this.#bytesOf(change).then(resolve, reject);
			};
			const timer = this.clock.schedule(timeout, stop);
			this.#watchers.add(watch);
			this.#hearing.add(stop);
			if (this.#isClosed) stop();
		});
		first.catch(() => undefined);
		return { first, stop };
	}

	hearEnds(tell: (id: string, end: Uint8Array) => void): () => void {
		const watch = (change: Change): void => {
			if (change.stream !== "ends") return;
			// If it fails, the connection has ended, which those who wait are told.
			this.#bytesOf(change).then(
				(end) => end && tell(change.id, end),
				() => undefined,
			);
		};
		this.#watchers.add(watch);
		return () => this.#watchers.delete(watch);
	}

	/** Only values that are too large for a record would be kept apart from it. */
	async putValue(): Promise<string> {
		throw new SkeinError(
			"SKEIN_DURABLE_TOO_LARGE",
			`a durable call can have at most ${LARGEST / 2} bytes; store large data elsewhere and pass its address`,
		);
	}

	async getValue(): Promise<null> {
		return null;
	}

	async removeValue(): Promise<void> {}

	async close(): Promise<void> {
		if (this.#requests.length > 0) this.#flush();
		await this.#link.close();
	}

	/** Sends what was waiting for the next turn, such as the removal of a run whose result the program has seen. It takes no more runs. */
	flushAtExit(): void {
		this.#flush(0);
	}

	async #bytesOf({ stream, id, end }: Change): Promise<Uint8Array | undefined> {
		return end ? new Uint8Array(end) : (await this.find(stream as StreamName, id))?.bytes;
	}

	#ask<T>(operation: Request["operation"], ...values: readonly unknown[]): Promise<T> {
		if (this.#isClosed) return Promise.reject(gone());
		return new Promise((resolve, reject) => {
			this.#count += 1;
			this.#pending.set(this.#count, { resolve, reject });
			this.#requests.push({ number: this.#count, operation, values });
			this.#send();
		});
	}

	/** For what nobody waits for. If it is lost, another node finds that out when the lease ends. */
	#say(operation: Request["operation"], ...values: readonly unknown[]): void {
		this.#ask(operation, ...values).catch(() => undefined);
	}

	/** What is asked for in one turn of the loop is sent and stored together. */
	#send(): void {
		if (this.#isSending) return;
		this.#isSending = true;
		nextTurn(() => {
			if (this.#isSending) this.#flush();
		});
	}

	#flush(wanted = this.#takers.size): void {
		this.#isSending = false;
		const requests = this.#requests;
		this.#requests = [];
		if (!this.#isClosed) this.#link.send({ requests, wanted, node: this.#node });
	}

	#hear({ answers, runs, changes }: Told): void {
		for (const { number, value, error } of answers) {
			const pending = this.#pending.get(number);
			this.#pending.delete(number);
			if (error === undefined) pending?.resolve(value as never);
			else pending?.reject(new SkeinError(error.code as ErrorCode, error.message));
		}
		// Nobody would hear of a run that was cancelled right after it was taken, so its node must ask.
		for (const run of runs)
			this.#give(changes.some(({ id }) => id.endsWith(run.id)) ? { ...run, token: undefined } : run);
		for (const change of changes) for (const watch of this.#watchers) watch(change);
	}

	#give({ id, bytes, sequence, given, token }: TakenRow): void {
		const run: TakenRun = {
			id,
			bytes,
			deliveries: given,
			token,
			extend: () => this.#say("extend", sequence, given, this.lease),
			done: () => this.#say("done", sequence, given),
			giveBack: () => this.#say("giveBack", sequence, given),
		};
		const [taker] = this.#takers;
		// Whoever wanted it has stopped waiting meanwhile.
		if (taker === undefined) run.giveBack();
		else taker(run);
	}
}

const gone = (): SkeinError =>
	new SkeinError("SKEIN_TRANSPORT_UNREACHABLE", "the thread of the workflow store has exited");
