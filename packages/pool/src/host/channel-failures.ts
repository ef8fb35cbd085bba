/** Tracks failures in the threads of a pool, and decides what happens to the calls that a failed thread had not started. */

import { decodeError, failureFrame } from "@skein/codec";
import {
	bareFrame,
	type Clock,
	copyBytes,
	FailingRunners,
	type Frame,
	FrameKind,
	frameIn,
	frameKind,
	isSkeinError,
	LostCause,
	type PoolCall,
	type PoolOwner,
	payloadStart,
	SkeinError,
} from "@skein/kernel";
import type { WorkerChannel } from "./worker-channel.js";

/** Tracks modules that could not be loaded, and channels that fail calls which succeed in other channels. */
export class ChannelFailures<L extends { readonly since: number }> {
	readonly imports: FailedImports;
	readonly channels: FailingRunners<L>;

	constructor(clock: Clock) {
		this.imports = new FailedImports(clock);
		this.channels = new FailingRunners(clock);
	}

	/**
	 * Called with the reply of each call in the channel. Returns true if the function's module could not be loaded there.
	 * The same thread can never load it again.
	 */
	note(channel: L, target: number, reply: Frame): boolean {
		const kind = frameKind(reply.view, reply.start);
		if (kind === FrameKind.cancelled) return false;
		if (kind === FrameKind.ok) {
			this.channels.worked(channel, target);
			if (this.imports.size > 0) this.imports.worked(target);
			return false;
		}
		this.channels.failed(channel, target);
		return this.imports.failed(target, reply, channel.since);
	}
}

/** The bounds of the backoff. */
const MIN_DELAY_MS = 50;
const MAX_DELAY_MS = 1_000;

interface Failure {
	readonly reply: Frame;
	/** When the first failure in a row was seen. */
	readonly since: number;
	readonly at: number;
	/** 0 if the next call may try at once. */
	readonly delayMs: number;
}

/**
 * Remembers functions whose modules recently failed to import. Each failure costs a thread, so from the second consecutive failure on,
 * calls of that function fail with the last error, with exponential backoff.
 */
class FailedImports {
	/** How many functions have failed. */
	size = 0;
	/** The failures by the index of their function. */
	readonly #failures = new Map<number, Failure>();
	readonly #clock: Clock;

	constructor(clock: Clock) {
		this.#clock = clock;
	}

	/**
	 * Returns false if the reply does not report a failed import.
	 * @param started when the thread started; only a thread that is younger than the first failure shows that another
	 * attempt did not help
	 */
	failed(target: number, reply: Frame, started: number): boolean {
		if (!isImportFailure(reply)) return false;
		const before = this.#failures.get(target);
		const at = this.#clock.now();
		const again = before !== undefined && started >= before.since;
		// The delay is at least as long as the attempt took. Otherwise a slow machine would do little else.
		const next = again ? Math.min(MAX_DELAY_MS, Math.max(MIN_DELAY_MS, 2 * before.delayMs, at - before.at)) : 0;
		const delayMs = Math.max(next, before?.delayMs ?? 0);
		this.#failures.set(target, { reply: copyOf(reply), since: before?.since ?? at, at, delayMs });
		this.size = this.#failures.size;
		return true;
	}

	worked(target: number): void {
		this.#failures.delete(target);
		this.size = this.#failures.size;
	}

	/** The reply for a call of the function. Undefined if a thread may try to import it. */
	findReply(target: number): Frame | undefined {
		const failure = this.#failures.get(target);
		return failure !== undefined && this.#clock.now() < failure.at + failure.delayMs
			? copyOf(failure.reply)
			: undefined;
	}
}

/** The receiver of a large frame may transfer its memory, so each call needs its own. */
const copyOf = ({ bytes, start, end }: Frame): Frame => frameIn(copyBytes(bytes, start, end));

const isImportFailure = ({ bytes, view, start, end }: Frame): boolean =>
	frameKind(view, start) === FrameKind.refused &&
	isSkeinError(decodeError(bytes, payloadStart(view, start), end), "SKEIN_FUNCTION_LOAD");

/**
 * How many threads may end while they hold a call that they have not started. The cause may be the import of the call's
 * module.
 */
const MAX_REQUEUES = 10;

/**
 * The unstarted calls of a thread that has exited or is replaced. They are split into those that other threads can run, each with its
 * frame, and the rest.
 */
export interface UnstartedCalls {
	readonly calls: readonly PoolCall[];
	readonly frames: readonly Frame[];
}

/** @param lost the error for a call that too many threads have lost; undefined if the thread is only replaced */
export function takeUnstarted(
	channel: WorkerChannel,
	lost: SkeinError | undefined,
	imports: FailedImports,
	respond: (call: PoolCall, frame: Frame) => void,
): UnstartedCalls {
	const [calls, frames]: [PoolCall[], Frame[]] = [[], []];
	let loading = lost === undefined ? -1 : channel.endedLoading;
	channel.reclaim((call, frame) => {
		call.returns = (call.returns ?? 0) + (lost === undefined ? 0 : 1);
		const isLoading = call.target === loading;
		// Calls after this one may be for the same function, and they go to another thread.
		if (isLoading) loading = -1;
		if (call.aborted === true) respond(call, bareFrame(FrameKind.cancelled, call.id));
		else if (isLoading) {
			const { message, cause } = lost!;
			const error = new SkeinError("SKEIN_FUNCTION_LOAD", message, { cause });
			const reply = failureFrame(FrameKind.refused, error, call.id);
			imports.failed(call.target, reply, channel.since);
			respond(call, reply);
		} else if (lost !== undefined && call.returns > MAX_REQUEUES) {
			respond(call, failureFrame(FrameKind.lost, lost, call.id, LostCause.neverBegan));
		} else {
			calls.push(call);
			frames.push(frame);
		}
	});
	return { calls, frames };
}

/** The error of the calls that a thread lost. It names the module that the thread was importing when it ended, if there was one. */
export function whyEnded({ endedLoading, verdict }: WorkerChannel, cause: Error, owner: PoolOwner): SkeinError {
	if (verdict !== undefined) return verdict;
	let message = `the worker thread that ran the call exited: ${cause.message}`;
	if ((cause as NodeJS.ErrnoException).code === "ERR_WORKER_OUT_OF_MEMORY") {
		message +=
			"; raise pool.resourceLimits.maxOldGenerationSizeMb, or, if tasks share the thread, set the function's option `tasks: 1`";
	}
	if (endedLoading >= 0) {
		const { id, module } = owner.function(endedLoading);
		// The query string names the loading module, which does not help the reader of the message.
		const file = module.replace(/\?skein-by=.*$/, "");
		message = `${id}: the worker thread exited while importing ${file}: ${cause.message}`;
	}
	return new SkeinError("SKEIN_TASK_LOST", message, { cause });
}
