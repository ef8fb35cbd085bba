/**
 * One attempt at a claimed run: it calls the function, and stores the outcome.
 *
 * T1  a run gives up its slot when its function has returned, so the claim of the next run goes with the storing of its end.
 * T2  a run that could not start uses up no attempt, and one that a stopping node has ended does not count as lost.
 */
import {
	errorMessage,
	isSkeinError,
	type NodeView,
	parseDuration,
	type Random,
	realDate,
	SkeinError,
	warnOnce,
} from "@skein/kernel";
import { isOnlyNamed, type RegisteredFunction } from "@skein/registry";
import type { JoinHandle, Runtime } from "@skein/runtime";
import { inTrace, spawnFenced } from "@skein/runtime/seam";
import { describeThrown, isUnknownSection, wasEvicted } from "./attempt-errors.js";
import { isLeaving, isOnlyCordoned, isStopError } from "./is-stop-error.js";
import { changedIfUnreadable } from "./journal/changed-code.js";
import { isCancelOf, type Parked, writeFacts } from "./journal/run-facts.js";
import { nameFinalError, nameSkippedStep } from "./journal/stored-journal.js";
import type { RunFunctions } from "./run-functions.js";
import type { RunHead } from "./run-records.js";
import type { RunSlots, Slot } from "./run-slots.js";
import type { ClaimedRun, StoreAccess } from "./run-store.js";
import type { ShortRuns } from "./short-runs.js";
import { DEFAULT_POLICY, retryDelayAfter } from "./step-policy.js";
import { storeReports } from "./store-reports.js";
import { valueBytes } from "./stored-record.js";

/** For a run that no node could run. */
const NO_NODE_RETRY_DELAY_MS = 5_000;
/** For a run whose call was placed on a node that is too old for it. */
const OLD_NODE_RETRY_DELAY_MS = 500;
/** For a run whose code no longer matches its journal. */
const CHANGED_CODE_RETRY_DELAY_MS = 60_000;
/** A function that blocks its thread is aborted this long after its time limit. */
const BLOCKED_GRACE_MS = 30_000;
/** A run that has ended its thread or node this many times is not started again. */
const MAX_LOSSES = 10;
const MAX_RETAINED_ERRORS = 20;
const MAX_MESSAGE_LENGTH = 1_000;
const STEP_ADVICE = "; to retry the step itself, use its `retries` or durable({ steps: { retries } })";

/** What the attempts of a node share. */
export interface AttemptHost {
	readonly runtime: Runtime;
	readonly name: string;
	readonly random: Random;
	readonly functions: RunFunctions;
	readonly isStopping: boolean;
	/** `durable.idle` in milliseconds. */
	readonly idle: number;
	readonly connection: StoreAccess;
	readonly slots: RunSlots;
	readonly shortRuns: ShortRuns;
	/** Whether the node may claim more such runs than it has slots. */
	mayPrefetch(run: ClaimedRun): boolean;
	warn(problem: unknown): void;
}

export class RunAttempt {
	readonly run: ClaimedRun;
	/** Its key in the worker's attempts in flight. */
	key = 0;
	/** Undefined until the attempt begins. */
	token: number | undefined;
	/** Whether the function has read or stored its journal through this node. */
	usesJournal = false;
	readonly #host: AttemptHost;
	/** 0 for the first one. */
	readonly #number: number;
	#slot: Slot | undefined;
	#call: JoinHandle<unknown> | undefined;
	#isAborted = false;
	#mayLend = false;
	/** Only then may the run come back to a cordoned node. */
	#hasTolerations = false;

	constructor(run: ClaimedRun, host: AttemptHost) {
		this.run = run;
		this.#host = host;
		this.#number = run.head.attempts ?? run.head.failures ?? 0;
	}

	/** Called when the run has begun to wait for something, or continues. */
	setWaiting(isWaiting: boolean): void {
		if (this.#slot !== undefined) this.#host.slots.setNeeded(this.#slot, !isWaiting);
	}

	/** Settles like a write for which the whole function waits, when it may continue. */
	afterWrite<T>(write: Promise<T>): Promise<T> {
		const { slots, shortRuns } = this.#host;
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

	/** Leaves the run to other nodes. */
	putBack(changes: Partial<RunHead> = {}, delay = 0): Promise<void> {
		const { home, ...head } = this.run.head;
		return this.run.sleep({ ...head, attempts: this.#number, ...changes }, delay);
	}

	/** Resolves when the outcome is stored, or when the attempt is lost. */
	async work(): Promise<void> {
		const { functions, slots, shortRuns } = this.#host;
		const { head } = this.run;
		const slot = slots.take(this.run.queueKind);
		this.#slot = slot;
		try {
			if ((head.lost ?? 0) >= MAX_LOSSES) return await this.#failed(lostTooOften(), this.#host.name);
			const entry = functions.find(head);
			if (typeof entry !== "string") return await (isOnlyNamed(entry) ? this.#passOn(entry) : this.#start(entry));
			if (functions.has(head.function)) return await this.putBack({ problem: entry }, NO_NODE_RETRY_DELAY_MS);
			await this.putBack({ problem: entry, needsNode: true });
		} finally {
			this.#leaveSlot();
			if (this.#call !== undefined && this.#host.mayPrefetch(this.run))
				shortRuns.record(head.function, slots.timesOf(slot));
		}
	}

	#leaveSlot(): void {
		const slot = this.#slot;
		if (slot === undefined) return;
		this.#slot = undefined;
		this.#host.slots.setNeeded(slot, false);
	}

	/** Starts a run whose function only other nodes have. */
	async #passOn(named: RegisteredFunction): Promise<void> {
		const entry = await this.#host.functions.declared.learn(named).catch(errorMessage);
		if (typeof entry !== "string") return this.#start(entry);
		return this.putBack({ problem: `the options of ${named.id} are not known: ${entry}` }, NO_NODE_RETRY_DELAY_MS);
	}

	async #start({ id, fn, options }: RegisteredFunction): Promise<void> {
		const { runtime, name, idle, functions } = this.#host;
		const begun = await this.run.begin();
		if (begun === undefined) return;
		if (this.#isAborted) return this.putBack();
		const { token, args } = begun;
		this.token = token;
		const configured = functions.configured[id];
		const limit = parseDuration(configured?.timeout ?? options.timeout ?? 0, `${id}: timeout`);
		this.#hasTolerations = (configured?.tolerations ?? options.tolerations) !== undefined;
		// The thread ends a function in time, unless that blocks it.
		const timeout = limit === 0 ? 0 : limit + BLOCKED_GRACE_MS;
		// The wait for a slot would count towards a time limit.
		this.#mayLend =
			limit === 0 && (configured?.runTimeout ?? options.runTimeout) === undefined && this.#host.mayPrefetch(this.run);
		// This saves the request for an empty journal.
		const isNew = this.run.isNew && functions.withJournal.has(id);
		this.usesJournal = isNew;
		let reports: Promise<void> | undefined;
		const fence = {
			token,
			attempt: this.#number,
			run: this.run.id,
			timeout,
			onFirstReport: (progress: AsyncIterable<unknown>): void => {
				reports = storeReports(this.run, progress, this.#host);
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
			return this.#threw(changedIfUnreadable(error, args), name);
		}
		this.#call = call;
		const outcome = await call.outcome();
		const failure = outcome.status === "ok" ? undefined : await call.catch((error: unknown) => error);
		if (reports !== undefined) await reports;
		this.usesJournal ||= !this.run.isNew || call.node !== name;
		this.#leaveSlot();
		try {
			if (outcome.status === "ok") await this.run.complete(valueBytes.ofResult(outcome.value), this.usesJournal);
			else if (outcome.status === "threw") await this.#threw(changedIfUnreadable(outcome.error, args), call.node);
			else if (isSkeinError(failure, "SKEIN_TASK_DEADLINE")) await this.#threw(failure, call.node);
			else if (outcome.status === "cancelled" && call.node === undefined) await this.giveBack();
			else if (this.#host.isStopping || wasEvicted(failure)) await this.putBack({ attempts: this.#number + 1 });
		} catch (error) {
			// An outcome that cannot be stored fails the run, because another attempt would have the same.
			if (!isSkeinError(error) || !/^SKEIN_(?:CODEC_|DURABLE_TOO_LARGE)/.test(error.code)) throw error;
			await this.#failed(error, call.node ?? name);
		}
	}

	/** Without a node the function never ran. */
	async #threw(error: unknown, node: string | undefined): Promise<void> {
		const { run } = this;
		if (node === undefined && isSkeinError(error))
			return this.putBack({ problem: error.message }, NO_NODE_RETRY_DELAY_MS);
		if (isSkeinError(error, "SKEIN_DURABLE_SLEEPS")) return this.#suspended(error.details as unknown as Parked, node);
		if (isStopError(error) && isLeaving(this.#findNode(node), run.head.cordons)) return this.#interrupted(node);
		// A node of an earlier release cannot read the call or the journal.
		if (node !== this.#host.name && (isSkeinError(error, "SKEIN_DURABLE_FORMAT") || isUnknownSection(error)))
			return this.putBack({ problem: `${node}: ${errorMessage(error)}` }, OLD_NODE_RETRY_DELAY_MS);
		if (run.head.onCancel !== undefined && isCancelOf(run.id, error))
			return void (await this.#host.connection.use((store) => store.cancel(run.id, true)));
		// Its code may be that of another release, which some node still has.
		if (isSkeinError(error, "SKEIN_DURABLE_CHANGED")) {
			const { function: id } = run.head;
			warnOnce(`workflows: the run ${run.id} of ${id} is paused: ${error.message}`, error.code, id);
			const hint = run.head.onCancel === undefined ? "" : " with --force, because it cannot undo its work";
			return this.putBack({ problem: error.message + hint }, CHANGED_CODE_RETRY_DELAY_MS);
		}
		const policy = { ...DEFAULT_POLICY, retries: run.head.retries };
		const delay = retryDelayAfter(error, (run.head.failures ?? 0) + 1, policy, this.#host.random);
		if (delay !== undefined && this.usesJournal && (await run.isFinal()))
			return this.#failed(error, node ?? "", { advice: await this.#whyNotRetried(true) });
		const wasRetried = delay === undefined && this.usesJournal && (run.head.failures ?? 0) > 0;
		await this.#failed(error, node ?? "", { delay, advice: wasRetried ? await this.#whyNotRetried(false) : "" });
	}

	#findNode(node: string | undefined): NodeView | undefined {
		return this.#host.runtime.nodes().find(({ name }) => name === node);
	}

	#interrupted(node: string | undefined): Promise<void> {
		const mayReturn = this.#hasTolerations && isOnlyCordoned(this.#findNode(node));
		const counted = mayReturn ? { cordons: (this.run.head.cordons ?? 0) + 1 } : {};
		return this.putBack({ attempts: this.#number + 1, ...counted });
	}

	async #suspended(parked: Parked, node: string | undefined): Promise<void> {
		const { run, token } = this;
		const { why, thread, args } = parked;
		if (why === "replaced") return;
		if (why === "interrupted") return this.#interrupted(node);
		if (why === "stalls") return this.putBack({ attempts: this.#number + 1, stalls: (run.head.stalls ?? 0) + 1 });
		if (args !== undefined) return run.restart(restarted(run.head, this.#host.functions.find(run.head)), args);
		const home = thread === undefined ? {} : { home: { thread, token: token!, until: realDate() + this.#host.idle } };
		return run.park({ ...cleared(run.head), attempts: this.#number, hasJournal: true, ...home }, parked);
	}

	/** Names the failure that retries skip. @param isFinal whether the function has ended with an error that it had handled */
	async #whyNotRetried(isFinal: boolean): Promise<string> {
		const journal = (await this.#host.connection.use((store) => store.history(this.run.id)))?.journal ?? [];
		const what = isFinal ? nameFinalError(journal) : nameSkippedStep(journal);
		if (what === undefined) return "";
		return ` (not retried, because the function continued after ${what} had failed${what.includes("step") ? STEP_ADVICE : ""})`;
	}

	/** @param delay the backoff in milliseconds until the next attempt. Without it the run has failed */
	#failed(
		error: unknown,
		node: string,
		{ delay, advice = "" }: { delay?: number | undefined; advice?: string } = {},
	): Promise<void> {
		const { run } = this;
		const message = describeThrown(error).slice(0, MAX_MESSAGE_LENGTH) + advice;
		const attemptError = { message, at: new Date(realDate()).toISOString(), node };
		const failures = (run.head.failures ?? 0) + 1;
		const head = {
			...cleared(run.head),
			errors: [...(run.head.errors ?? []), attemptError].slice(-MAX_RETAINED_ERRORS),
			failures,
			attempts: this.#number + 1,
			...(this.usesJournal ? { hasJournal: true as const } : {}),
		};
		return delay === undefined ? run.fail(head, valueBytes.ofError(error)) : run.sleep(head, delay);
	}
}

/** Drops the fields that are stale once the function has reached its end or a wait. */
const cleared = ({ lost, problem, needsNode, home, worksAside, stalls, cordons, ...head }: RunHead): RunHead => head;

/** The head after `continueAsNew`. The new arguments come from today's code, and fit its contract. */
function restarted(before: RunHead, entry: RegisteredFunction | string): RunHead {
	const { failures, errors, hasJournal, trace, contract, calls, ...head } = cleared(before);
	const promised =
		typeof entry === "string" || entry.contract === "" ? {} : { contract: entry.contract, calls: entry.calls };
	return { ...head, ...promised, attempts: 0, restarts: (head.restarts ?? 0) + 1 };
}

const lostTooOften = (): SkeinError =>
	new SkeinError("SKEIN_TASK_LOST", `the run crashed its thread or node ${MAX_LOSSES} times`);
