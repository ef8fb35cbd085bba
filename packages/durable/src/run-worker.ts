/**
 * Runs what this node has taken from the queue.
 *
 * T1  a run stays in the queue until its end was stored, or until it was stored as sleeping.
 * T2  a run is not started if it has ended or sleeps.
 * T3  its lease is renewed as long as the call lives.
 * T4  an error counts only while the lease is valid. Otherwise the run belongs to another node.
 * T5  a run gives back its place when its function has returned, so the request for the next run goes with the storing of its end.
 */
import { inspect } from "node:util";
import {
	type Clock,
	errorMessage,
	isSkeinError,
	parseDuration,
	type Random,
	realDate,
	SkeinError,
} from "@skein/kernel";
import type { RegisteredFunction } from "@skein/registry";
import type { JoinHandle, Runtime } from "@skein/runtime";
import { spawnFenced } from "@skein/runtime/seam";
import { changedIfUnreadable } from "./journal/changed-code.js";
import { type Parked, storedJournal } from "./journal/stored-journal.js";
import { type Attempt, keptRun } from "./kept-run.js";
import { largeValues } from "./large-values.js";
import { NextState, type Work } from "./next-state.js";
import { isKeptFree } from "./queue-drain.js";
import type { QueueServer } from "./queue-server.js";
import { RunFunctions } from "./run-functions.js";
import { runProgress } from "./run-messages.js";
import type { EndHead, RunHead } from "./run-records.js";
import { retryPause } from "./run-records.js";
import { readRecord, valueBytes } from "./stored-record.js";
import type { TakenRun } from "./taken-run.js";
import { Lease } from "./taken-run.js";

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

export interface RunWorkerOptions {
	readonly runtime: Runtime;
	readonly server: QueueServer;
	readonly clock: Clock;
	readonly random: Random;
}

interface Running {
	/** Undefined until the attempt has its fencing token. */
	call: JoinHandle<unknown> | undefined;
	isAborted: boolean;
	/** Whether the server may have steps of the run. */
	hasSteps: boolean;
	/** Called with true when the run only waits, and with false when it goes on. */
	readonly rest: (rests: boolean) => void;
}

/** The places of a node for runs. */
export interface Places {
	/** Called when one more run, or one less, only waits and needs no place. */
	changeResting(by: 1 | -1): void;
}

export class RunWorker {
	readonly #options: RunWorkerOptions;
	readonly #running = new Map<string, Running>();
	readonly #next: NextState;
	readonly functions: RunFunctions;
	#isStopping = false;
	#warned = "";

	constructor(options: RunWorkerOptions) {
		this.#options = options;
		this.#next = new NextState(options.server, options.clock);
		this.functions = new RunFunctions(options.runtime, (problem) => this.warn(problem));
		options.server.onOpen((queue) => queue.onTold("cancelled", (id) => abort(this.#running.get(id))));
	}

	/** Ends the present calls. Their runs are left to other nodes. */
	stop(): void {
		this.#isStopping = true;
		for (const running of this.#running.values()) abort(running);
	}

	/** Called when the run has read or stored steps through this node. */
	noteSteps(id: string): void {
		const running = this.#running.get(id);
		if (running !== undefined) running.hasSteps = true;
	}

	/** Called when the run has begun to wait for something, or goes on. */
	rest(id: string, rests: boolean): void {
		this.#running.get(id)?.rest(rests);
	}

	/** Warns once, although several runs may be affected and each is tried again. */
	warn(error: unknown): void {
		const message = `workflows: ${errorMessage(error)}`;
		if (message === this.#warned) return;
		this.#warned = message;
		process.emitWarning(message, { type: "SkeinWarning" });
	}

	/**
	 * Resolves when the run has ended, sleeps, or was given back.
	 * @param places those of which the run has one
	 */
	async work(taken: TakenRun, places: Places): Promise<void> {
		const { server, clock } = this.#options;
		const { head, body } = readRecord<RunHead>(taken.bytes);
		const attempt = (head.attempts ?? head.failures ?? 0) + taken.deliveries - 1;
		const lost = (head.lost ?? 0) + taken.deliveries - 1;
		const work = { taken, head: lost === 0 ? head : { ...head, lost }, body, attempt };
		if (!isFirst(work) && (await this.#isOver(work))) return taken.done();
		// The node may have begun to drain while it waited for a run.
		if (this.#isStopping || isKeptFree(this.#options)) return this.#next.sleep(work, 0);
		if (lost >= MAX_LOSSES) return this.#next.failed(work, lostTooOften());
		const entry = this.functions.find(head);
		if (typeof entry === "string") {
			const needsNode = this.functions.has(head.function) ? {} : { needsNode: true as const };
			return this.#next.sleep(
				{ ...work, head: { ...work.head, problem: entry, ...needsNode } },
				needsNode.needsNode ? 0 : LATER,
			);
		}
		const lease = new Lease(taken, server.lease, clock);
		try {
			await this.#run(entry, work, lease, places);
		} finally {
			lease.release();
			this.#running.get(taken.id)?.rest(false);
			this.#running.delete(taken.id);
			if (this.#running.size === 0) this.#next.flush();
		}
	}

	/** Whether the run has ended or sleeps. */
	async #isOver({ taken: { id, claim }, head }: Work): Promise<boolean> {
		const [end, sleeping] = await this.#options.server.use((queue) =>
			Promise.all([queue.find("ends", id), queue.find("waits", id)]),
		);
		// The list of failed runs still needs the arguments.
		if (end !== undefined && readRecord<EndHead>(end.bytes).head.status !== "failed") await this.#forget(head);
		return end !== undefined || (sleeping !== undefined && sleeping.sequence !== (claim ?? head.woke));
	}

	/** The fencing token of the attempt. Undefined if the run is over. */
	async #begin(work: Work, attempt: Attempt): Promise<number | undefined> {
		const { server } = this.#options;
		const { id, token: first } = work.taken;
		if (first !== undefined && work.attempt === 0) return first;
		const record = keptRun.begun(attempt);
		if (isFirst(work)) {
			const token = await server.use((queue) => queue.beginFirst(id, record));
			if (token !== undefined || (await this.#isOver(work))) return token;
		}
		return server.use((queue) => queue.begin(id, record));
	}

	async #run({ id, fn, options }: RegisteredFunction, work: Work, lease: Lease, places: Places): Promise<void> {
		const { taken, head, attempt } = work;
		const { runtime, server } = this.#options;
		const body =
			head.value === undefined ? work.body : await server.use((queue) => largeValues.get(queue, "arguments", work));
		const own = runtime.nodes()[0]!.name;
		const hasSteps = attempt > 0 || head.woke !== undefined;
		const running: Running = { call: undefined, isAborted: false, hasSteps, rest: restIn(places) };
		this.#running.set(taken.id, running);
		const begun = { node: own, attempt, args: body };
		const token = await this.#begin(work, begun);
		if (token === undefined) return taken.done();
		const limit = parseDuration(options.timeout ?? 0, `${id}: timeout`);
		// The thread ends a function in time, unless that blocks it.
		const fence = { token, attempt, run: taken.id, timeout: limit === 0 ? 0 : limit + BLOCKED };
		let call: JoinHandle<unknown>;
		try {
			call = spawnFenced(runtime.place(), fence, fn, ...valueBytes.toArguments(body));
		} catch (error) {
			// The arguments do not fit the function on this node.
			return this.#threw(work, changedIfUnreadable(error, body), own);
		}
		running.call = call;
		if (running.isAborted) call.abort();
		const reports = this.#storeProgress(taken.id, call);
		const outcome = await call.outcome();
		const failure = outcome.status === "ok" ? undefined : await call.catch((error: unknown) => error);
		await reports;
		running.hasSteps ||= call.node !== own;
		if (outcome.status === "ok") {
			running.rest(true);
			await this.#completed(work, outcome.value, begun, running.hasSteps);
		} else if (outcome.status === "threw") {
			if (lease.stands) await this.#threw(work, changedIfUnreadable(outcome.error, body), call.node);
		} else if (isSkeinError(failure, "SKEIN_TASK_DEADLINE")) await this.#threw(work, failure, call.node);
		else if (this.#isStopping || wasEvicted(failure)) await this.#next.sleep({ ...work, attempt: attempt + 1 }, 0);
		else taken.giveBack();
	}

	async #storeProgress(id: string, { progress }: JoinHandle<unknown>): Promise<void> {
		const { server } = this.#options;
		const put = (record: Uint8Array) => server.use((queue) => queue.put("progress", id, record));
		await runProgress.store(progress, put).catch((error: unknown) => {
			this.warn(`could not store the progress of ${id}: ${errorMessage(error)}`);
		});
	}

	async #completed(work: Work, value: unknown, begun: Attempt, hasSteps: boolean): Promise<void> {
		const { server } = this.#options;
		const { id } = work.taken;
		if (hasSteps || keptRun.isLong(begun.args))
			await server
				.use((queue) => keptRun.keep(queue, id, begun))
				.catch((error: unknown) => this.warn(`could not retain the journal of a finished run: ${errorMessage(error)}`));
		await this.#next.ended(work, "completed", valueBytes.ofResult(value));
		if (hasSteps) await server.use((queue) => Promise.all([queue.clear("steps", id), queue.clear("signals", id)]));
		await this.#forget(work.head);
	}

	/** Removes the arguments if they are in the server's object store. */
	async #forget(head: RunHead): Promise<void> {
		if (head.value !== undefined) await this.#options.server.use((queue) => largeValues.remove(queue, head));
	}

	/** Without a node the function never ran, and this does not count as an attempt. */
	async #threw(work: Work, error: unknown, node: string | undefined): Promise<void> {
		if (node === undefined && isSkeinError(error)) return this.#next.sleep(work, LATER);
		if (isSkeinError(error, "SKEIN_DURABLE_SLEEPS")) {
			const parked = error.details as unknown as Parked;
			return parked.why === "replaced" ? undefined : this.#next.park(work, parked);
		}
		const { lost, problem, needsNode, ...head } = work.head;
		const hasSteps = this.#running.get(work.taken.id)?.hasSteps === true;
		const said = {
			message: describeThrown(error).slice(0, ERROR_TEXT),
			at: new Date(realDate()).toISOString(),
			node: node ?? "",
		};
		const errors = [...(head.errors ?? []), said].slice(-ERRORS);
		const failures = (head.failures ?? 0) + 1;
		const failed = { ...head, errors, failures, ...(hasSteps ? { hasJournal: true as const } : {}) };
		const next = { ...work, attempt: work.attempt + 1, head: failed };
		const { server } = this.#options;
		const isFinal = hasSteps && (await server.use((queue) => storedJournal.isFinal(queue, work.taken.id)));
		// Its code may be that of another release, which some node still has.
		if (isSkeinError(error, "SKEIN_DURABLE_CHANGED")) {
			if (error.cause !== undefined) this.warn(`${head.function}: ${error.message}`);
			await this.#next.sleep({ ...work, head: { ...work.head, problem: error.message } }, CHANGED);
		} else if (failures > head.retries || isFinal) await this.#next.failed(next, error);
		else await this.#next.sleep(next, retryPause(failures, this.#options.random));
	}
}

function restIn(places: Places): Running["rest"] {
	let isResting = false;
	return (rests) => {
		if (rests !== isResting) places.changeResting(rests ? 1 : -1);
		isResting = rests;
	};
}

function abort(running: Running | undefined): void {
	if (running === undefined) return;
	running.isAborted = true;
	running.call?.abort();
}

/** True if nothing else can have happened to the run, unless the server says so when the run begins. */
const isFirst = ({ taken, head, attempt }: Work): boolean =>
	head.hasOwnKey === true &&
	attempt === 0 &&
	head.woke === undefined &&
	head.value === undefined &&
	taken.claim === undefined;

/** A node that stops or makes room has ended the attempt. That is no fault of the run, so it does not count as lost. */
const wasEvicted = (failure: unknown): boolean =>
	isSkeinError(failure, "SKEIN_TASK_LOST") && isSkeinError(failure.cause, "SKEIN_TASK_EVICTED");
const lostTooOften = (): SkeinError =>
	new SkeinError("SKEIN_TASK_LOST", `the run crashed its thread or node ${MAX_LOSSES} times`);

/** An error with `write` and `read` is only its class name and its data in the main thread of a node. */
const describeThrown = (thrown: unknown): string =>
	typeof thrown === "object" && !(thrown instanceof Error)
		? inspect(thrown, { breakLength: Number.POSITIVE_INFINITY })
		: errorMessage(thrown);
