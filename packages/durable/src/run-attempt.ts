/**
 * One attempt at a claimed run: it calls the function, and stores the outcome.
 *
 * T1  a run gives up its slot when its function has returned, so the claim of the next run goes with the storing of its end.
 * T2  a run that could not start uses up no attempt, and one that a stopping node has ended does not count as lost.
 */
import { errorMessage, isSkeinError, parseDuration, SkeinError } from "@skein/kernel";
import { isOnlyNamed, type RegisteredFunction } from "@skein/registry";
import type { JoinHandle } from "@skein/runtime";
import { inTrace, spawnFenced } from "@skein/runtime/seam";
import { changedIfUnreadable } from "./journal/changed-code.js";
import { writeFacts } from "./journal/run-facts.js";
import type { RunHead } from "./run-records.js";
import type { RunSlots, Slot } from "./run-slots.js";
import type { ClaimedRun } from "./run-store.js";
import type { ShortRuns } from "./short-runs.js";
import { storeReports } from "./store-reports.js";
import { type Attempt, type ClaimingNode, NO_NODE_RETRY_DELAY_MS, storeFailure, storeThrown } from "./store-thrown.js";
import { valueBytes } from "./stored-record.js";

/** A function that blocks its thread is aborted this long after its time limit. */
const BLOCKED_GRACE_MS = 30_000;
/** A run that has ended its thread or node this many times is not started again. */
const MAX_LOSSES = 10;

/** What the attempts of a node share. */
export interface AttemptHost extends ClaimingNode {
	readonly isStopping: boolean;
	readonly slots: RunSlots;
	readonly shortRuns: ShortRuns;
	/** Whether the node may claim more such runs than it has slots. */
	mayPrefetch(run: ClaimedRun): boolean;
	warn(problem: unknown): void;
}

export class RunAttempt implements Attempt {
	readonly run: ClaimedRun;
	/** Its key in the worker's attempts in flight. */
	key = 0;
	token: number | undefined;
	usesJournal = false;
	hasTolerations = false;
	wasRefused = false;
	readonly host: AttemptHost;
	readonly number: number;
	#slot: Slot | undefined;
	#call: JoinHandle<unknown> | undefined;
	#isAborted = false;
	#mayLend = false;

	constructor(run: ClaimedRun, host: AttemptHost) {
		this.run = run;
		this.host = host;
		this.number = run.head.attempts ?? run.head.failures ?? 0;
	}

	/** Called when the run has begun to wait for something, or continues. */
	setWaiting(isWaiting: boolean): void {
		if (this.#slot !== undefined) this.host.slots.setNeeded(this.#slot, !isWaiting);
	}

	/** Settles like a write for which the whole function waits, when it may continue. */
	afterWrite<T>(write: Promise<T>): Promise<T> {
		const { slots, shortRuns } = this.host;
		if (!this.#mayLend || this.#slot === undefined) return write;
		return slots.afterWrite(this.#slot, write, shortRuns.isShort(this.run.head.function));
	}

	get isLending(): boolean {
		return this.#slot?.write === "lends";
	}

	abort(): void {
		this.#isAborted = true;
		this.#call?.abort();
	}

	/** Aborts the call if no node has it yet. The run is then given back. */
	abortIfPending(): void {
		if (this.#call?.status === "pending") this.abort();
	}

	/** Returns a run that has not begun to the queue, and to its place there if the store can do that. */
	giveBack(): Promise<void> {
		return this.run.giveBack?.() ?? this.putBack();
	}

	putBack(changes: Partial<RunHead> = {}, delay = 0): Promise<void> {
		const { home, ...head } = this.run.head;
		return this.run.sleep({ ...head, attempts: this.number, ...changes }, delay);
	}

	/** Resolves when the outcome is stored, or when the attempt is lost. */
	async work(): Promise<void> {
		const { functions, slots, shortRuns } = this.host;
		const { head } = this.run;
		const slot = slots.take(this.run.queueKind);
		this.#slot = slot;
		try {
			if ((head.lost ?? 0) >= MAX_LOSSES) return await storeFailure(this, lostTooOften(), this.host.name);
			const entry = functions.find(head);
			if (typeof entry !== "string") return await (isOnlyNamed(entry) ? this.#passOn(entry) : this.#start(entry));
			if (functions.has(head.function)) return await this.putBack({ problem: entry }, NO_NODE_RETRY_DELAY_MS);
			await this.putBack({ problem: entry, needsNode: true });
		} finally {
			this.#leaveSlot();
			if (this.#call !== undefined && this.host.mayPrefetch(this.run))
				shortRuns.record(head.function, slots.timesOf(slot));
		}
	}

	#leaveSlot(): void {
		const slot = this.#slot;
		if (slot === undefined) return;
		this.#slot = undefined;
		this.host.slots.setNeeded(slot, false);
	}

	/** Starts a run whose function only other nodes have. */
	async #passOn(named: RegisteredFunction): Promise<void> {
		const entry = await this.host.functions.declared.learn(named).catch(errorMessage);
		if (typeof entry !== "string") return this.#start(entry);
		return this.putBack({ problem: `the options of ${named.id} are not known: ${entry}` }, NO_NODE_RETRY_DELAY_MS);
	}

	async #start({ id, fn, options }: RegisteredFunction): Promise<void> {
		const { runtime, name, idle, functions } = this.host;
		const begun = await this.run.begin();
		if (begun === undefined) return;
		if (this.#isAborted) return this.putBack();
		const { token, args } = begun;
		this.token = token;
		const configured = functions.configured[id];
		const limit = parseDuration(configured?.timeout ?? options.timeout ?? 0, `${id}: timeout`);
		this.hasTolerations = (configured?.tolerations ?? options.tolerations) !== undefined;
		// The thread ends a function in time, unless that blocks it.
		const timeout = limit === 0 ? 0 : limit + BLOCKED_GRACE_MS;
		// The wait for a slot would count towards a time limit.
		this.#mayLend =
			limit === 0 && (configured?.runTimeout ?? options.runTimeout) === undefined && this.host.mayPrefetch(this.run);
		// This saves the request for an empty journal.
		const isNew = this.run.isNew && functions.withJournal.has(id);
		this.usesJournal = isNew;
		let reports: Promise<void> | undefined;
		const fence = {
			token,
			attempt: this.number,
			run: this.run.id,
			timeout,
			onFirstReport: (progress: AsyncIterable<unknown>): void => {
				reports = storeReports(this.run, progress, this.host);
			},
			onRefused: (): void => {
				this.wasRefused = true;
			},
			...writeFacts(this.run.head, idle, isNew, configured?.timeout),
		};
		const { trace } = this.run.head;
		let call: JoinHandle<unknown>;
		try {
			const spawn = (): JoinHandle<unknown> => spawnFenced(runtime.place(), fence, fn, ...valueBytes.toArguments(args));
			call = trace === undefined ? spawn() : inTrace(Buffer.from(trace, "latin1"), spawn);
		} catch (error) {
			// The arguments do not fit the function on this node.
			return storeThrown(this, changedIfUnreadable(error, args), name);
		}
		this.#call = call;
		const outcome = await call.outcome();
		const failure = outcome.status === "ok" ? undefined : await call.catch((error: unknown) => error);
		if (reports !== undefined) await reports;
		this.usesJournal ||= !this.run.isNew || call.node !== name;
		this.#leaveSlot();
		try {
			if (outcome.status === "ok") await this.run.complete(valueBytes.ofResult(outcome.value), this.usesJournal);
			else if (outcome.status === "threw") await storeThrown(this, changedIfUnreadable(outcome.error, args), call.node);
			else if (isSkeinError(failure, "SKEIN_TASK_DEADLINE")) await storeThrown(this, failure, call.node);
			else if (outcome.status === "cancelled" && call.node === undefined) await this.giveBack();
			else if (this.host.isStopping || wasEvicted(failure)) await this.putBack({ attempts: this.number + 1 });
		} catch (error) {
			// An outcome that cannot be stored fails the run, because another attempt would have the same.
			if (!isSkeinError(error) || !/^SKEIN_(?:CODEC_|DURABLE_TOO_LARGE)/.test(error.code)) throw error;
			await storeFailure(this, error, call.node ?? name);
		}
	}
}

const lostTooOften = (): SkeinError =>
	new SkeinError("SKEIN_TASK_LOST", `the run crashed its thread or node ${MAX_LOSSES} times`);

/** A node that stops or frees capacity has ended the attempt. */
const wasEvicted = (failure: unknown): boolean =>
	isSkeinError(failure, "SKEIN_TASK_LOST") && isSkeinError(failure.cause, "SKEIN_TASK_EVICTED");
