/**
 * One attempt at a claimed run: it calls the function, and stores what has become of the run.
 *
 * T1  a run gives up its slot when its function has returned, so the claim of the next run goes with the storing of its end.
 * T2  a run that could not start uses up no attempt, and one that a stopping node has ended does not count as lost.
 */
import { inspect } from "node:util";
import { errorMessage, isSkeinError, parseDuration, type Random, realDate, SkeinError } from "@skein/kernel";
import type { RegisteredFunction } from "@skein/registry";
import type { JoinHandle, Runtime } from "@skein/runtime";
import { spawnFenced } from "@skein/runtime/seam";
import { changedIfUnreadable } from "./journal/changed-code.js";
import type { Parked } from "./journal/stored-journal.js";
import type { RunFunctions } from "./run-functions.js";
import { type RunHead, retryPause } from "./run-records.js";
import type { Slot } from "./run-slots.js";
import type { ClaimedRun } from "./run-store.js";
import { valueBytes } from "./stored-record.js";

/** After this many milliseconds, a run that no node could run is tried again. */
const LATER = 5_000;
/** After this many milliseconds, a run whose code has changed is tried again. */
const CHANGED = 60_000;
/** After this many milliseconds more than its time limit, a function that blocks its thread is aborted. */
const BLOCKED = 30_000;
/** A run that has ended its thread or node this many times is not started again. */
const MAX_LOSSES = 10;
/** How many errors of a run are kept, and how many characters of each. */
const ERRORS = 20;
const ERROR_TEXT = 1_000;

/** What the attempts of a node share. */
export interface AttemptHost {
	readonly runtime: Runtime;
	readonly name: string;
	readonly random: Random;
	readonly functions: RunFunctions;
	readonly isStopping: boolean;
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

	constructor(run: ClaimedRun, host: AttemptHost) {
		this.run = run;
		this.#host = host;
		this.#number = run.head.attempts ?? run.head.failures ?? 0;
	}

	/** Called when the run has begun to wait for something, or goes on. */
	rest(rests: boolean): void {
		this.#slot?.setWorking(!rests);
	}

	abort(): void {
		this.#isAborted = true;
		this.#call?.abort();
	}

	/** Leaves the run to other nodes. */
	putBack(changes: Partial<RunHead> = {}, delay = 0): Promise<void> {
		return this.run.sleep({ ...this.run.head, attempts: this.#number, ...changes }, delay);
	}

	/** Resolves when the outcome is stored, or when the attempt is lost. */
	async work(slot: Slot): Promise<void> {
		const { functions } = this.#host;
		const { head } = this.run;
		this.#slot = slot;
		try {
			if ((head.lost ?? 0) >= MAX_LOSSES) return await this.#failed(lostTooOften(), this.#host.name, true);
			const entry = functions.find(head);
			if (typeof entry !== "string") return await this.#start(entry);
			if (functions.has(head.function)) return await this.putBack({ problem: entry }, LATER);
			await this.putBack({ problem: entry, needsNode: true });
		} finally {
			this.#leaveSlot();
		}
	}

	#leaveSlot(): void {
		const slot = this.#slot;
		this.#slot = undefined;
		slot?.setWorking(false);
	}

	async #start({ id, fn, options }: RegisteredFunction): Promise<void> {
		const { runtime, name } = this.#host;
		const begun = await this.run.begin();
		if (begun === undefined) return;
		const { token, args } = begun;
		this.token = token;
		const limit = parseDuration(options.timeout ?? 0, `${id}: timeout`);
		// The thread ends a function in time, unless that blocks it.
		const fence = { token, attempt: this.#number, run: this.run.id, timeout: limit === 0 ? 0 : limit + BLOCKED };
		let call: JoinHandle<unknown>;
		try {
			call = spawnFenced(runtime.place(), fence, fn, ...valueBytes.toArguments(args));
		} catch (error) {
			// The arguments do not fit the function on this node.
			return this.#threw(changedIfUnreadable(error, args), name);
		}
		this.#call = call;
		if (this.#isAborted) call.abort();
		const reports = this.#storeReports(call);
		const outcome = await call.outcome();
		const failure = outcome.status === "ok" ? undefined : await call.catch((error: unknown) => error);
		await reports;
		this.usesJournal ||= !this.run.isNew || call.node !== name;
		this.#leaveSlot();
		if (outcome.status === "ok") await this.#completed(outcome.value, call.node ?? name);
		else if (outcome.status === "threw") await this.#threw(changedIfUnreadable(outcome.error, args), call.node);
		else if (isSkeinError(failure, "SKEIN_TASK_DEADLINE")) await this.#threw(failure, call.node);
		else if (this.#host.isStopping || wasEvicted(failure)) await this.putBack({ attempts: this.#number + 1 });
	}

	/** When reports come faster than they can be stored, only the latest one counts. */
	async #storeReports({ progress }: JoinHandle<unknown>): Promise<void> {
		let latest: Uint8Array | undefined;
		let storing: Promise<void> | undefined;
		const warn = (error: unknown): void =>
			this.#host.warn(`could not store the progress of ${this.run.id}: ${errorMessage(error)}`);
		const storeLatest = async (): Promise<void> => {
			for (let next = latest; next !== undefined; next = latest) {
				latest = undefined;
				await this.run.report(next).catch(warn);
			}
			storing = undefined;
		};
		try {
			for await (const report of progress) {
				latest = valueBytes.ofResult(report);
				storing ??= storeLatest();
			}
		} catch (error) {
			warn(error);
		}
		if (storing !== undefined) await storing;
	}

	/** A result that cannot be stored fails the run, because another attempt would return the same. */
	async #completed(value: unknown, node: string): Promise<void> {
		try {
			await this.run.complete(valueBytes.ofResult(value), this.usesJournal);
		} catch (error) {
			if (!isSkeinError(error) || !/^SKEIN_(?:CODEC_|DURABLE_TOO_LARGE)/.test(error.code)) throw error;
			await this.#failed(error, node, true);
		}
	}

	/** Without a node the function never ran. */
	async #threw(error: unknown, node: string | undefined): Promise<void> {
		const { run } = this;
		if (node === undefined && isSkeinError(error)) return this.putBack({}, LATER);
		if (isSkeinError(error, "SKEIN_DURABLE_SLEEPS")) {
			const parked = error.details as unknown as Parked;
			return parked.why === "replaced" ? undefined : run.park({ ...cleared(run.head), attempts: this.#number }, parked);
		}
		// Its code may be that of another release, which some node still has.
		if (isSkeinError(error, "SKEIN_DURABLE_CHANGED")) {
			if (error.cause !== undefined) this.#host.warn(`${run.head.function}: ${error.message}`);
			return this.putBack({ problem: error.message }, CHANGED);
		}
		const isLast = (run.head.failures ?? 0) >= run.head.retries;
		await this.#failed(error, node ?? "", isLast || (this.usesJournal && (await run.isFinal())));
	}

	#failed(error: unknown, node: string, isFinal: boolean): Promise<void> {
		const { run } = this;
		const said = { message: describeThrown(error).slice(0, ERROR_TEXT), at: new Date(realDate()).toISOString(), node };
		const failures = (run.head.failures ?? 0) + 1;
		const head = {
			...cleared(run.head),
			errors: [...(run.head.errors ?? []), said].slice(-ERRORS),
			failures,
			attempts: this.#number + 1,
			...(this.usesJournal ? { hasJournal: true as const } : {}),
		};
		return isFinal
			? run.fail(head, valueBytes.ofError(error))
			: run.sleep(head, retryPause(failures, this.#host.random));
	}
}

/** Without what no longer holds once the function has run to an end or a wait. */
const cleared = ({ lost, problem, needsNode, ...head }: RunHead): RunHead => head;

/** A node that stops or makes room has ended the attempt. */
const wasEvicted = (failure: unknown): boolean =>
	isSkeinError(failure, "SKEIN_TASK_LOST") && isSkeinError(failure.cause, "SKEIN_TASK_EVICTED");

const lostTooOften = (): SkeinError =>
	new SkeinError("SKEIN_TASK_LOST", `the run crashed its thread or node ${MAX_LOSSES} times`);

/** An error with `write` and `read` is only its class name and its data in the main thread of a node. */
const describeThrown = (thrown: unknown): string =>
	typeof thrown === "object" && !(thrown instanceof Error)
		? inspect(thrown, { breakLength: Number.POSITIVE_INFINITY })
		: errorMessage(thrown);
