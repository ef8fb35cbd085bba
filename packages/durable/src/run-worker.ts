/** The part of a node with threads that claims runs from the store, and gives each a slot and an attempt. */
import {
	type Clock,
	errorMessage,
	InFlight,
	isSkeinError,
	type Random,
	type Timer,
	wait,
	withJitter,
} from "@skein/kernel";
import type { Runtime } from "@skein/runtime";
import { Backlog } from "./backlog.js";
import { type AttemptHost, RunAttempt } from "./run-attempt.js";
import { type ConfiguredFunctions, RunFunctions } from "./run-functions.js";
import { RunSlots } from "./run-slots.js";
import type { ClaimedRun, Claims, QueueKind, RunConsumer } from "./run-store.js";
import { ShortRuns } from "./short-runs.js";
import type { StoreConnection } from "./store-connection.js";

/** How often a node that must take no runs checks whether that still holds. */
const POLL_INTERVAL_MS = 1_000;
/** How often a draining node looks for attempts whose call waits for a node. */
const PENDING_CHECK_INTERVAL_MS = 100;
/** For a store that could not be opened. */
const OPEN_RETRY_DELAY_MS = 5_000;
/**
 * A crash counts against all runs of a node. Of those that were lost this often, a node runs one at a time, so that only the one
 * that causes the crashes reaches the limit.
 */
const SUSPECT_LOSSES = 5;

export interface RunWorkerOptions {
	readonly runtime: Runtime;
	readonly connection: StoreConnection;
	readonly clock: Clock;
	readonly random: Random;
	readonly threads: number;
	readonly functions?: ConfiguredFunctions | undefined;
	readonly concurrency: number | undefined;
	/** `durable.idle` in milliseconds. */
	readonly idle: number;
}

export class RunWorker implements RunConsumer, AttemptHost {
	readonly runtime: Runtime;
	readonly name: string;
	readonly random: Random;
	readonly functions: RunFunctions;
	readonly idle: number;
	readonly connection: StoreConnection;
	readonly slots: RunSlots;
	readonly shortRuns = new ShortRuns();
	isStopping = false;
	readonly #options: RunWorkerOptions;
	/** Each attempt until its run is released. */
	readonly #attempts = new InFlight<RunAttempt>();
	/** The latest attempt of each run. */
	readonly #byId = new InFlight<RunAttempt, string>();
	readonly #backlog: Backlog;
	readonly #draining = new AbortController();
	readonly #onIdle: (() => void)[] = [];
	#suspect: RunAttempt | undefined;
	#claims: Claims | undefined;
	#timer: Timer | undefined;
	#warned = "";

	constructor(options: RunWorkerOptions) {
		const { runtime, random, clock } = options;
		this.#options = options;
		this.runtime = runtime;
		this.name = runtime.nodes()[0]!.name;
		this.random = random;
		this.idle = options.idle;
		this.connection = options.connection;
		this.functions = new RunFunctions(runtime, options.functions);
		this.slots = new RunSlots(options, () => this.#fillSlots());
		this.#backlog = new Backlog(clock, (overdue) => {
			this.shortRuns.reset();
			this.#giveBack(overdue);
		});
	}

	async start(): Promise<void> {
		const { connection, clock } = this.#options;
		const { signal } = this.#draining;
		while (!signal.aborted) {
			try {
				const store = await connection.use(async (opened) => opened, undefined, signal);
				if (!signal.aborted) this.#claims = store.claim(connection, this);
				return;
			} catch (error) {
				if (signal.aborted || isSkeinError(error, "SKEIN_RUNTIME_CLOSED")) return;
				this.warn(error);
				await wait(clock, OPEN_RETRY_DELAY_MS);
			}
		}
	}

	/** Claims no more runs, and resolves when the present ones have ended. */
	async drain(): Promise<void> {
		this.#draining.abort();
		this.#timer?.cancel();
		this.#giveBack([...this.#backlog.takeAll("plain"), ...this.#backlog.takeAll("ranked")]);
		this.#abortPending();
		await this.#claims?.stop();
		if (this.#attempts.size > 0) await new Promise<void>((resolve) => this.#onIdle.push(resolve));
	}

	/** Ends the present calls, and puts their runs back. If the store is away, other nodes get them when the lease ends. */
	close(): Promise<void> {
		this.isStopping = true;
		for (const attempt of this.#attempts.values()) attempt.abort();
		return this.drain();
	}

	/** The latest attempt at a run that this node has claimed. */
	attemptOf(id: string): RunAttempt | undefined {
		return this.#byId.get(id);
	}

	/**
	 * Settles like a write to the journal of a run, when its function may continue.
	 * @param attempt undefined if the run cannot lend a slot of this node
	 */
	afterWrite<T>(attempt: RunAttempt | undefined, write: Promise<T>): Promise<T> {
		const written = attempt?.afterWrite(write) ?? write;
		if (attempt?.isLending !== true) this.#claims?.skipLinger?.();
		return written;
	}

	free(queueKind?: QueueKind): number {
		const { slots } = this;
		if (queueKind === undefined && this.#options.concurrency === undefined)
			return this.free("plain") + this.free("ranked");
		const beyond = queueKind === "plain" ? this.shortRuns.prefetch(slots.perQueue, slots.lenders) : 0;
		const free = slots.free(queueKind) + beyond - this.#backlog.size(queueKind);
		return free <= 0 || this.#isKeptFree() ? 0 : free;
	}

	get backlog(): number {
		return this.#backlog.size("plain") + this.slots.queued;
	}

	mayPrefetch(run: ClaimedRun): boolean {
		return this.#options.concurrency === undefined && run.queueKind === "plain" && run.giveBack !== undefined;
	}

	hasFunction(id: string): boolean {
		return this.functions.has(id);
	}

	take(run: ClaimedRun): void {
		const attempt = new RunAttempt(run, this);
		attempt.key = this.#attempts.add(attempt);
		this.#byId.set(run.id, attempt);
		const isSuspect = (run.head.lost ?? 0) >= SUSPECT_LOSSES;
		if (isSuspect) this.#suspect ??= attempt;
		// The node may have begun to drain while the run was claimed.
		if (this.#isKeptFree()) this.#giveBack([attempt]);
		else if (isSuspect && this.#suspect !== attempt) {
			void this.#finish(attempt, attempt.putBack({}, withJitter(POLL_INTERVAL_MS, this.random)));
			this.#claims?.poll();
		} else if (this.slots.free(run.queueKind) > 0) this.#begin(attempt);
		else this.#backlog.add(attempt, this.mayPrefetch(run));
	}

	cancelled(id: string, run?: ClaimedRun): void {
		if (run === undefined) this.#byId.get(id)?.abort();
		else for (const attempt of this.#attempts.values()) if (attempt.run === run) attempt.abort();
	}

	/** Warns once, although several runs may be affected and each is tried again. */
	warn(error: unknown): void {
		const message = `workflows: ${errorMessage(error)}`;
		// A full disk names another file each time.
		const kind = isSkeinError(error, "SKEIN_DURABLE_FULL") ? error.code : message;
		if (kind === this.#warned) return;
		this.#warned = kind;
		process.emitWarning(message, { type: "SkeinWarning" });
	}

	#begin(attempt: RunAttempt): void {
		void this.#finish(attempt, attempt.work());
	}

	#fillSlots(): void {
		const next = this.#backlog.takeNext(this.slots);
		if (next !== undefined) this.#begin(next);
		else this.#claims?.poll();
	}

	#giveBack(attempts: readonly RunAttempt[]): void {
		for (const attempt of attempts) void this.#finish(attempt, attempt.giveBack());
	}

	/** A call that waits for resources, or that a stopping peer returns later, may find no node for the whole grace period. */
	#abortPending(): void {
		for (const attempt of this.#attempts.values()) attempt.abortIfPending();
		if (this.#attempts.size > 0 && !this.isStopping)
			this.#timer = this.#options.clock.schedule(PENDING_CHECK_INTERVAL_MS, () => this.#abortPending());
	}

	async #finish(attempt: RunAttempt, work: Promise<void>): Promise<void> {
		const { run } = attempt;
		try {
			try {
				await work;
			} finally {
				await run.release();
			}
		} catch (error) {
			if (!this.isStopping) this.warn(error);
		}
		this.#attempts.delete(attempt.key);
		if (this.#suspect === attempt) this.#suspect = undefined;
		if (this.#byId.get(run.id) === attempt) this.#byId.delete(run.id);
		if (this.#attempts.size === 0) for (const resolve of this.#onIdle.splice(0)) resolve();
	}

	/** A node with a taint, such as a program's own node among others, leaves the runs to the others. */
	#isKeptFree(): boolean {
		if (this.#draining.signal.aborted) return true;
		const [own] = this.runtime.nodes();
		if (own !== undefined && !own.draining && own.taints.every(({ effect }) => effect === "PreferNoSchedule"))
			return false;
		this.#timer ??= this.#options.clock.schedule(POLL_INTERVAL_MS, () => {
			this.#timer = undefined;
			if (!this.#isKeptFree()) this.#claims?.poll();
		});
		return true;
	}
}
