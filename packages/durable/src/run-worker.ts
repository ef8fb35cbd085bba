/** The part of a node with threads that claims runs from the store, and gives each a slot and an attempt. */
import { type Clock, errorMessage, isSkeinError, type Random, type Timer, wait, withJitter } from "@skein/kernel";
import type { Runtime } from "@skein/runtime";
import { InFlight } from "./in-flight.js";
import { type AttemptHost, RunAttempt } from "./run-attempt.js";
import { RunFunctions } from "./run-functions.js";
import { RunSlots } from "./run-slots.js";
import type { ClaimedRun, Claims, Lane, RunConsumer } from "./run-store.js";
import type { StoreConnection } from "./store-connection.js";

/** In milliseconds. So often, a node that must take no runs looks whether that still holds. */
const LOOK_AGAIN = 1_000;
/** In milliseconds. After this time, a store that could not be opened is tried again. */
const RETRY = 5_000;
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
	isStopping = false;
	readonly #options: RunWorkerOptions;
	readonly #slots: RunSlots;
	/** Each attempt until its run is released. */
	readonly #attempts = new InFlight<RunAttempt>();
	/** The latest attempt of each run. */
	readonly #byId = new InFlight<RunAttempt, string>();
	/** Those whose slot was filled while they were claimed. */
	readonly #waiting: RunAttempt[] = [];
	readonly #draining = new AbortController();
	readonly #onIdle: (() => void)[] = [];
	#suspect: RunAttempt | undefined;
	#claims: Claims | undefined;
	#timer: Timer | undefined;
	#warned = "";

	constructor(options: RunWorkerOptions) {
		const { runtime, random, threads, concurrency } = options;
		this.#options = options;
		this.runtime = runtime;
		this.name = runtime.nodes()[0]!.name;
		this.random = random;
		this.idle = options.idle;
		this.connection = options.connection;
		this.functions = new RunFunctions(runtime, (problem) => this.warn(problem));
		this.#slots = new RunSlots(threads, concurrency, () => this.#fillSlots());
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
				await wait(clock, RETRY);
			}
		}
	}

	/** Claims no more runs, and resolves when the present ones have ended. */
	async drain(): Promise<void> {
		this.#draining.abort();
		this.#timer?.cancel();
		for (const attempt of this.#waiting.splice(0)) void this.#finish(attempt, attempt.putBack());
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

	free(lane?: Lane): number {
		const free = this.#slots.free(lane) - this.#waiting.filter(({ run }) => run.lane === (lane ?? run.lane)).length;
		return free <= 0 || this.#isKeptFree() ? 0 : free;
	}

	hasFunction(id: string): boolean {
		return this.functions.has(id);
	}

	take(run: ClaimedRun): void {
		const attempt = new RunAttempt(run, this);
		attempt.key = this.#attempts.add(attempt);
		this.#byId.set(run.id, attempt);
		// The node may have begun to drain while the run was claimed.
		if (this.#isKeptFree()) void this.#finish(attempt, attempt.putBack());
		else if (this.#slots.free(run.lane) > 0) this.#begin(attempt);
		else this.#waiting.push(attempt);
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
		const { head, lane } = attempt.run;
		if ((head.lost ?? 0) >= SUSPECT_LOSSES) {
			this.#suspect ??= attempt;
			if (this.#suspect !== attempt) {
				void this.#finish(attempt, attempt.putBack({}, withJitter(LOOK_AGAIN, this.random)));
				this.#fillSlots();
				return;
			}
		}
		void this.#finish(attempt, attempt.work(this.#slots.take(lane)));
	}

	#fillSlots(): void {
		const next = this.#waiting.findIndex(({ run }) => this.#slots.free(run.lane) > 0);
		if (next >= 0) this.#begin(this.#waiting.splice(next, 1)[0]!);
		else this.#claims?.poll();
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

	/** A node with a taint, such as a program's own node beside others, leaves the runs to the others. */
	#isKeptFree(): boolean {
		if (this.#draining.signal.aborted) return true;
		const [own] = this.runtime.nodes();
		if (own !== undefined && !own.draining && own.taints.every(({ effect }) => effect === "PreferNoSchedule"))
			return false;
		this.#timer ??= this.#options.clock.schedule(LOOK_AGAIN, () => {
			this.#timer = undefined;
			if (!this.#isKeptFree()) this.#claims?.poll();
		});
		return true;
	}
}
