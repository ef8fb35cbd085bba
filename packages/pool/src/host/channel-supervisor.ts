/**
 * Starts, replaces and ends the threads of a pool, and decides what becomes of the calls of a thread that has ended
 * (P4, P5, P8). The thread host runs the threads.
 */
import { type Clock, type Frame, type PoolCall, type PoolOwner, SkeinError } from "@skein/kernel";
import type { PreloadReply } from "../channel-messages.js";
import { type ChannelFailures, takeUnstarted, whyEnded } from "./channel-failures.js";
import { DrainingChannels } from "./draining-channels.js";
import type { OpenCalls } from "./open-calls.js";
import { createThreadHost } from "./piscina-host.js";
import type { QueuedCalls } from "./queued-calls.js";
import { NO_QUOTA, type RecycleLimits, Recycler } from "./recycler.js";
import { createOwnThread, type ThreadHost, type ThreadHostOptions, type ThreadHostOwner } from "./thread-host.js";
import { ThreadRefusals } from "./thread-refusals.js";
import { WarmUp } from "./warm-up.js";
import type { WorkerChannel } from "./worker-channel.js";

/** How long a thread has to reap its killed child processes. Any that it misses remain zombies until this process exits. */
const REAP_DELAY_MS = 50;
/** A thread that runs JavaScript exits sooner than this after it was terminated (P8). */
const EXIT_TIMEOUT_MS = 250;
const EXIT_WARNING_MS = 5_000;

export interface SupervisorOptions extends ThreadHostOptions {
	readonly clock: Clock;
	/** Absent if threads are not recycled. */
	readonly recycle?: RecycleLimits | undefined;
}

export interface SupervisedPool {
	readonly owner: PoolOwner;
	readonly calls: OpenCalls;
	/** Holds the list of channels that accept new calls. */
	readonly queued: QueuedCalls;
	readonly failures: ChannelFailures<WorkerChannel>;
	createChannel(): WorkerChannel;
	/** How many calls threads have completed. */
	completed(): number;
	/** Sends queued calls at the end of this turn. */
	pumpSoon(): void;
}

export class ChannelSupervisor {
	/** Undefined until the threads are started. */
	host: ThreadHost | undefined;
	threadsLost = 0;
	readonly warmUp: WarmUp<WorkerChannel>;
	readonly leaving: DrainingChannels<WorkerChannel>;
	readonly recycler: Recycler<WorkerChannel> | undefined;
	readonly #options: SupervisorOptions;
	readonly #pool: SupervisedPool;
	readonly #refusals = new ThreadRefusals();
	#messagesOfClosed = 0;
	#isClosing = false;

	constructor(options: SupervisorOptions, pool: SupervisedPool) {
		this.#options = options;
		this.#pool = pool;
		const { queued, owner } = pool;
		const channels = (): readonly WorkerChannel[] => queued.channels;
		this.warmUp = new WarmUp(channels);
		const leaving = {
			keepsState: (channel: WorkerChannel) =>
				options.recycle ? queued.keyed.hasQueued(channel) : queued.keyed.has(channel),
			onDrained: (channel: WorkerChannel) => queued.keyed.leave(channel),
			awaitsCalls: (channel: WorkerChannel) => owner.awaitsCalls?.(channel) === true,
			retire: (channel: WorkerChannel) => this.#retire(channel),
		};
		this.leaving = new DrainingChannels(leaving, options.clock);
		const recycled = { channels, tasks: queued.limit, replace: (channel: WorkerChannel) => this.replace(channel) };
		this.recycler = options.recycle && new Recycler(recycled, options.clock);
	}

	/** How many messages were posted to threads. */
	get messages(): number {
		return this.#pool.queued.channels.reduce((sum, channel) => sum + channel.messages, this.#messagesOfClosed);
	}

	/** Includes the channels of replaced threads. */
	all(): WorkerChannel[] {
		return [...this.#pool.queued.channels, ...this.leaving.channels];
	}

	start(): void {
		const owner: ThreadHostOwner<WorkerChannel> = {
			refusals: this.#refusals,
			createChannel: () => this.#open(),
			onLeaves: (channel) => {
				this.warmUp.onUncaughtError(channel, this.#pool.completed());
				this.replace(channel);
			},
			onClosed: (channel, cause) => this.#onClosed(channel, cause),
			onFailed: (cause, hasReplaced = false) => this.#onFailed(cause, hasReplaced),
		};
		const { opening, recycle } = this.#options;
		const options = { ...this.#options, opening: { ...opening, maxMemory: recycle?.memory } };
		this.host = options.openHere ? createOwnThread(options, owner) : createThreadHost(options, owner);
	}

	/** Another thread replaces this one and takes the calls that it has not started. Returns false if none can start now. */
	replace(channel: WorkerChannel): boolean {
		if (channel.closed || this.leaving.channels.has(channel)) return true;
		if (!this.host!.replace(channel, channel.verdict !== undefined || this.leaving.isDrained(channel))) return false;
		this.#remove(channel);
		this.leaving.channels.add(channel);
		this.#reclaim(channel);
		this.leaving.check(channel);
		return true;
	}

	/**
	 * Terminates a thread with all its tasks. A replacement starts at once, because native code may hold this one for a long time.
	 * @param call the call that caused this
	 */
	terminate(channel: WorkerChannel, call: PoolCall | undefined, why: string): void {
		const whose = call === undefined ? "its tasks" : this.#pool.owner.function(call.target).id;
		const message = `the worker thread was terminated because ${whose} ${why}`;
		channel.verdict = new SkeinError("SKEIN_TASK_EVICTED", message, { details: { isThreadTerminated: true } });
		this.replace(channel);
		const { clock } = this.#options;
		if (channel.endPrograms()) clock.schedule(REAP_DELAY_MS, () => channel.kill());
		else channel.kill();
		clock.schedule(EXIT_TIMEOUT_MS, () => {
			channel.poll();
			if (!channel.closed) clock.schedule(EXIT_WARNING_MS, () => warnIfRunning(channel));
			this.#onClosed(channel, channel.verdict!);
		});
	}

	onPreloaded(channel: WorkerChannel, { preload, failure }: PreloadReply): void {
		if (failure === undefined) this.warmUp.onLoaded(channel, preload);
		else this.warmUp.fail(new SkeinError(failure.code, failure.message), preload);
		// The same thread can never import that module again (P5).
		if (failure?.code === "SKEIN_FUNCTION_LOAD") this.replace(channel);
	}

	/** Called when the thread has passed its limit of memory, or is stale. A stale one that cannot be replaced now will ask again. */
	onSpent(channel: WorkerChannel, isStale: boolean): void {
		if (isStale) {
			this.replace(channel);
			return;
		}
		channel.quota = 0;
		this.#reclaim(channel);
	}

	async close(reason: SkeinError): Promise<void> {
		this.#isClosing = true;
		this.warmUp.fail(reason);
		// A thread that waits for a child process could not end.
		for (const channel of this.all()) channel.endPrograms();
		await this.host?.close();
		for (const channel of this.all()) channel.close();
		this.#pool.calls.failAll(reason);
	}

	/** Closes the channels without waiting for their threads, and sends no replies. */
	abandon(): void {
		void this.host?.close();
		for (const channel of this.all()) channel.close();
	}

	#open(): WorkerChannel {
		const { queued } = this.#pool;
		const channel = this.#pool.createChannel();
		channel.since = this.#options.clock.now();
		channel.quota = this.#options.recycle?.tasks ?? NO_QUOTA;
		queued.channels = [...queued.channels, channel];
		this.warmUp.onOpened(channel);
		this.#pool.pumpSoon();
		return channel;
	}

	#remove(channel: WorkerChannel): void {
		const { queued } = this.#pool;
		queued.channels = queued.channels.filter((other) => other !== channel);
	}

	/** Ends a replaced thread that has nothing left to do, after it has disposed of its values. A host that has failed ends it by closing. */
	#retire(channel: WorkerChannel): void {
		if (channel.verdict === undefined) this.host?.retire(channel, () => channel.kill());
	}

	#onClosed(channel: WorkerChannel, cause: Error): void {
		if (channel.closed) return;
		const { calls, queued, failures, owner } = this.#pool;
		channel.endPrograms(true);
		channel.close();
		failures.channels.forget(channel);
		this.#remove(channel);
		this.#messagesOfClosed += channel.messages;
		const wasRetired = this.leaving.channels.delete(channel) && channel.verdict === undefined;
		if (!wasRetired && !this.#isClosing) this.threadsLost += 1;
		const lost = whyEnded(channel, cause, owner);
		const { endedLoading } = channel;
		if (endedLoading < 0) this.warmUp.check();
		else this.warmUp.fail(new SkeinError("SKEIN_FUNCTION_LOAD", lost.message, { cause }), endedLoading);
		const keyed = new Set(calls.table.values().filter((call) => queued.keyed.isIn(channel, call)));
		queued.keyed.lose(channel, [...keyed], () => {
			calls.failAll(lost, (call) => keyed.has(call));
			this.#reclaim(channel, lost);
			calls.loseAll(channel, lost);
			owner.onOriginClosed(channel);
		});
	}

	/**
	 * Puts the calls that the thread never started back at the front of the queue. `lost` is the error for a call that
	 * too many threads have lost.
	 */
	#reclaim(channel: WorkerChannel, lost?: SkeinError): void {
		const respond = (call: PoolCall, frame: Frame): void => this.#pool.calls.respond(call, frame);
		const { calls, frames } = takeUnstarted(channel, lost, this.#pool.failures.imports, respond);
		this.#pool.queued.putBack(calls, frames);
		this.#pool.pumpSoon();
	}

	#onFailed(cause: Error, hasReplaced: boolean): void {
		const { calls, queued } = this.#pool;
		if (queued.channels.length > 0) return;
		const error = new SkeinError("SKEIN_TASK_LOST", `could not start a worker thread: ${cause.message}`, { cause });
		if (!hasReplaced) {
			void this.host?.close();
			this.host = undefined;
		}
		this.warmUp.fail(error);
		const hasThread = (call: PoolCall): boolean =>
			call.phase !== "queued" || this.all().some((channel) => queued.keyed.isIn(channel, call));
		calls.failAll(error, (call) => !hasReplaced || !hasThread(call));
	}
}

function warnIfRunning({ worker, verdict }: WorkerChannel): void {
	// The id is -1 after the thread has exited.
	if (worker === undefined || worker.threadId < 0) return;
	process.emitWarning(
		`${verdict!.message}, but a native call still blocks it, and this process cannot exit before that returns; run such work with spawnProcess, which can be killed`,
		"SkeinWarning",
	);
}
