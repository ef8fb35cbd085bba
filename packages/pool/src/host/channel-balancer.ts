/** Keeps all threads busy: it decides when queued calls are sent, and when an idle thread steals calls from a busy one (P3). */
import type { Clock, FailingRunners } from "@skein/kernel";
import type { CallStealer } from "./call-stealer.js";
import { ChannelWatch } from "./channel-watch.js";
import type { QueuedCalls } from "./queued-calls.js";
import type { WorkerChannel } from "./worker-channel.js";

/** An idle channel takes half of the unstarted calls of another one if they are at least this many microseconds of work. */
const MIN_STEAL_US = 200;

export interface ChannelBalancerOptions {
	readonly queued: QueuedCalls;
	readonly stealer: CallStealer;
	readonly failing: FailingRunners<WorkerChannel>;
	readonly clock: Clock;
	/** The channels of replaced threads that have not ended. */
	readonly replaced: Iterable<WorkerChannel>;
	/** Whether calls are in flight. */
	isBusy(): boolean;
	/** Replaces the threads that have reached a limit of `pool.recycle`. */
	recycle(): void;
}

export class ChannelBalancer {
	readonly watch: ChannelWatch<WorkerChannel>;
	readonly #options: ChannelBalancerOptions;
	#isPumpScheduled = false;

	constructor(options: ChannelBalancerOptions) {
		this.#options = options;
		const watched = {
			channels: () => options.queued.channels,
			replaced: options.replaced,
			isBusy: options.isBusy,
			pump: () => this.#pump(),
			move: (from: WorkerChannel, to: WorkerChannel) => this.#move(from, to),
		};
		this.watch = new ChannelWatch(watched, options.clock);
	}

	/** Sends queued calls at the end of this turn. */
	pumpSoon(): void {
		if (this.#isPumpScheduled) return;
		this.#isPumpScheduled = true;
		queueMicrotask(() => {
			this.#isPumpScheduled = false;
			this.#options.queued.pump();
		});
	}

	/** Called when everything that the channel's thread has sent so far was processed. */
	onTurn(channel: WorkerChannel): void {
		this.#options.queued.adaptive?.sample(channel);
		this.#pump();
		this.watch.turn();
		const { channels } = this.#options.queued;
		if (channel.waiting > 0 || channels.length === 1 || !channels.includes(channel)) return;
		const busiest = channels.reduce((best, other) => (other.backlog > best.backlog ? other : best));
		if (busiest.movable > 1 && busiest.backlog >= MIN_STEAL_US) this.#move(busiest, channel);
	}

	#pump(): void {
		const { recycle, queued, stealer } = this.#options;
		recycle();
		queued.pump();
		if (stealer.queues.size > 0) stealer.check();
	}

	#move(from: WorkerChannel, to: WorkerChannel): void {
		if (!this.#options.failing.paused().has(to)) this.#options.queued.move(from, to);
	}
}
