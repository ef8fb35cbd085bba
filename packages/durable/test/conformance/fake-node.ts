/** A node for the conformance suite. It claims runs as a real one does, and leaves it to the test what becomes of them. */
import { type Clock, realClock, wait } from "@skein/kernel";
import type { Parked } from "../../src/journal/run-facts.js";
import type { JournalEntry, NewEntry } from "../../src/journal/stored-journal.js";
import type { RunHead } from "../../src/run-records.js";
import type { ClaimedRun, Claims, QueueKind, RunConsumer, RunStore } from "../../src/run-store.js";
import type { StoreConnection } from "../../src/store-connection.js";
import { valueBytes } from "../../src/stored-record.js";

const POLL_MS = 5;
const TIMEOUT_MS = 60_000;

export const bytesOf = (text: string): Uint8Array => new TextEncoder().encode(text);
export const textOf = (bytes: Uint8Array): string => new TextDecoder().decode(bytes);

/** Resolves with the first value that is neither undefined nor false. `expect.poll` does not work in concurrent tests. */
export async function until<T>(read: () => T | undefined | false | Promise<T | undefined | false>): Promise<T> {
	const timeout = new Error(`this was never true: ${read}`);
	for (const deadline = realClock.now() + TIMEOUT_MS; realClock.now() < deadline; await wait(realClock, POLL_MS)) {
		const value = await read();
		if (value !== undefined && value !== false) return value;
	}
	throw timeout;
}

export interface NodeOptions {
	/** The slots of each queue. Default 8. */
	readonly slots?: number;
	/** The slots of both queues together. Default: their sum. */
	readonly total?: number;
	/** The functions that the node lacks. */
	readonly lacks?: readonly string[];
}

export class FakeNode implements RunConsumer {
	readonly name = "fake";
	readonly store: RunStore;
	readonly claims: Claims;
	readonly lacks: Set<string>;
	/** The claimed runs that the test has not asked for yet. */
	readonly claimed: ClaimedRun[] = [];
	readonly cancels: string[] = [];
	readonly warnings: unknown[] = [];
	readonly #held = new Set<ClaimedRun>();
	readonly #slots: number;
	readonly #total: number;
	readonly #clock: FreezingClock;

	constructor(connection: StoreConnection, store: RunStore, clock: FreezingClock, options: NodeOptions) {
		const { slots = 8, total = slots * 2, lacks = [] } = options;
		this.store = store;
		this.lacks = new Set(lacks);
		this.#slots = slots;
		this.#total = total;
		this.#clock = clock;
		this.claims = store.claim(connection, this);
	}

	free(queueKind?: QueueKind): number {
		if (this.#clock.isFrozen) return 0;
		const inQueue = [...this.#held].filter((run) => run.queueKind === queueKind).length;
		const free = Math.min(this.#total - this.#held.size, queueKind === undefined ? this.#total : this.#slots - inQueue);
		return Math.max(0, free);
	}

	hasFunction(id: string): boolean {
		return !this.lacks.has(id);
	}

	take(run: ClaimedRun): void {
		this.#held.add(run);
		this.claimed.push(run);
	}

	cancelled(id: string): void {
		this.cancels.push(id);
	}

	warn(problem: unknown): void {
		this.warnings.push(problem);
	}

	/** From now on, its leases are not renewed. */
	freeze(): void {
		this.#clock.isFrozen = true;
	}

	/** Waits for the next claimed run that has not ended meanwhile, and begins it. */
	async next(): Promise<Attempt> {
		for (;;) {
			const run = await until(() => this.claimed.shift());
			const begun = await run.begin();
			if (begun !== undefined) return new Attempt(this, run, begun);
			await this.release(run);
		}
	}

	/** The same for several. They are returned in the order of their claims. */
	async nextOnes(count: number): Promise<Attempt[]> {
		const attempts: Attempt[] = [];
		while (attempts.length < count) attempts.push(await this.next());
		return attempts;
	}

	async release(run: ClaimedRun): Promise<void> {
		await run.release();
		this.#held.delete(run);
		this.claims.poll();
	}
}

/** Each method that stores an outcome also releases the run. */
export class Attempt {
	readonly run: ClaimedRun;
	readonly id: string;
	readonly head: RunHead;
	readonly token: number;
	readonly args: Uint8Array;
	/** From 0. */
	readonly number: number;
	readonly #node: FakeNode;
	/** The number of the last entry. Undefined until the journal is open. */
	#last: number | undefined;

	constructor(node: FakeNode, run: ClaimedRun, { token, args }: Pick<Attempt, "token" | "args">) {
		this.#node = node;
		this.run = run;
		this.id = run.id;
		this.head = run.head;
		this.token = token;
		this.args = args;
		this.number = run.head.attempts ?? 0;
	}

	/** Returns the journal without the notes by which a store may mark attempts. */
	async open(): Promise<readonly JournalEntry[]> {
		const entries = await this.#node.store.openJournal(this.id, this.token, this.run.isNew);
		this.#last = entries.at(-1)?.number ?? 0;
		return entries.filter(({ group }) => group !== "attempt");
	}

	/** Returns undefined if the entry was refused. */
	async write(entry: Omit<NewEntry, "bytes"> & Partial<NewEntry>): Promise<number | undefined> {
		if (this.#last === undefined) await this.open();
		const whole = { bytes: new Uint8Array(), ...entry };
		const [number] = (await this.#node.store.addEntries(this.id, this.token, [whole], this.#last!)) ?? [];
		this.#last = number ?? this.#last;
		return number;
	}

	step(name: string, result = ""): Promise<number | undefined> {
		return this.write({ group: "step", name, bytes: bytesOf(result) });
	}

	/** Notes that the next attempt retries the errors with these numbers. */
	async retries(...numbers: readonly (number | undefined)[]): Promise<void> {
		await this.write({ group: "again", name: this.token, bytes: valueBytes.ofResult(numbers) });
	}

	complete(result: string | Uint8Array = ""): Promise<void> {
		const bytes = typeof result === "string" ? bytesOf(result) : result;
		return this.#end(this.run.complete(bytes, this.#last !== undefined || !this.run.isNew));
	}

	fail(message = "error"): Promise<void> {
		const { attempts = 0, failures = 0, errors = [] } = this.head;
		const error = { message, at: new Date(0).toISOString(), node: this.#node.name };
		const head = { ...this.head, attempts: attempts + 1, failures: failures + 1, errors: [...errors, error] };
		return this.#end(this.run.fail(head, bytesOf(message)));
	}

	sleep(delay: number, changes: Partial<RunHead> = {}): Promise<void> {
		return this.#end(this.run.sleep({ ...this.head, attempts: this.number, ...changes }, delay));
	}

	park(waits: Partial<Parked> = {}): Promise<void> {
		const parked: Parked = { why: "waits", until: undefined, signal: undefined, runs: [], ...waits };
		return this.#end(this.run.park({ ...this.head, attempts: this.number, hasJournal: true }, parked));
	}

	restart(args: string | Uint8Array): Promise<void> {
		const head = { ...this.head, attempts: 0, restarts: (this.head.restarts ?? 0) + 1 };
		return this.#end(this.run.restart(head, typeof args === "string" ? bytesOf(args) : args));
	}

	/** Releases the run without an outcome, as after the crash of a thread. */
	lose(): Promise<void> {
		return this.#node.release(this.run);
	}

	async #end(stored: Promise<void>): Promise<void> {
		await stored;
		await this.#node.release(this.run);
	}
}

/** While it is frozen, its timers are dropped. */
export class FreezingClock implements Clock {
	isFrozen = false;
	readonly #clock: Clock;

	constructor(clock: Clock) {
		this.#clock = clock;
	}

	now(): number {
		return this.#clock.now();
	}

	schedule(milliseconds: number, callback: () => void): ReturnType<Clock["schedule"]> {
		return this.#clock.schedule(milliseconds, () => {
			if (!this.isFrozen) callback();
		});
	}
}
