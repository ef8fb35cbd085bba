/**
 * Routes calls that have a key. They share the pool's threads with all other calls, but the calls of one key run in one thread, in order.
 * They never move, because the thread holds state for them.
 *
 * Y1  keys are divided into as many shards as the pool has threads. A shard gets its thread with its first call.
 * Y2  when a thread exits, all calls of its shards fail as lost, started or not, because the state of their keys is lost too. The reply
 *     says whether a call had started. Later calls run in another thread, whose `CallerTable` says who may not know that yet.
 * Y3  calls with a key and calls without one do not count against each other's limits. They may wait for each other, and would deadlock
 *     otherwise.
 * Y4  while a thread is missing, shards share the others. They stay when a thread joins, because a key may have state between its calls.
 *     Only `separate` moves them.
 */
import type { Clock, Frame, Pool, PoolCall } from "@skein/kernel";
import { CallerTable } from "../ring/caller-table.js";
import { CallQueue, enterQueue } from "./call-queue.js";
import { MAX_BACKLOG_US } from "./pick-channel.js";
import type { WorkerChannel } from "./worker-channel.js";

/** Gives a thread a call that has waited in a queue. */
export type SendQueued = (channel: WorkerChannel, call: PoolCall, frame: Frame) => void;

interface Shard {
	channel: WorkerChannel | undefined;
	/** Calls for which the channel has no capacity yet. */
	readonly queue: CallQueue;
	/** The thread that the shard has left, until it has another. */
	predecessor?: { readonly origin: number; readonly callers: readonly number[] } | undefined;
}

export class KeyedCalls {
	readonly #shards: Shard[] = [];
	readonly #count: number;
	readonly #clock: Clock;
	readonly #channels: () => readonly WorkerChannel[];
	readonly #send: SendQueued;
	#isLosing = false;

	/** @param channels those that take new calls */
	constructor(threads: number, clock: Clock, channels: () => readonly WorkerChannel[], send: SendQueued) {
		this.#count = Math.max(1, threads);
		this.#clock = clock;
		this.#channels = channels;
		this.#send = send;
	}

	/** How many calls wait for capacity. */
	get queued(): number {
		return this.#shards.reduce((sum, { queue }) => sum + queue.size, 0);
	}

	/** The queue of a call with this key. */
	queueOf(key: number): CallQueue {
		return this.#shardOf(key).queue;
	}

	submit(call: PoolCall, frame: Frame): void {
		const shard = this.#shardOf(call.key!);
		shard.channel ??= this.#bind(shard, call.key!);
		if (shard.queue.size === 0 && hasCapacity(shard, frame)) shard.channel!.call(call, frame);
		else {
			enterQueue(call, frame, this.#clock.now());
			shard.queue.push(call, frame);
		}
	}

	/** Sends the calls for which there is capacity now. */
	pump(): void {
		for (const shard of this.#shards) {
			for (let call = shard?.queue.peek(); call !== undefined; call = shard.queue.peek()) {
				shard.channel ??= this.#bind(shard, call.key!);
				const frame = shard.queue.frame();
				if (!hasCapacity(shard, frame)) break;
				shard.queue.shift();
				this.#send(shard.channel!, call, frame);
			}
		}
	}

	/**
	 * Takes the shards without calls off the threads that they share, if another thread is free (Y4).
	 * @param calls returns all pending calls
	 */
	separate(calls: () => readonly PoolCall[]): void {
		if (this.#channels().every((channel) => this.has(channel))) return;
		for (const shard of this.#shards) {
			if (shard?.channel === undefined) continue;
			const isShared = this.#shards.some((other) => other !== shard && other?.channel === shard.channel);
			if (isShared && !calls().some(({ key }) => key !== undefined && this.#shardOf(key) === shard)) unbind(shard);
		}
	}

	/** The thread that each shard has, or would get now. */
	channels(): (WorkerChannel | undefined)[] {
		return Array.from({ length: this.#count }, (_, key) => this.#shards[key]?.channel ?? this.#chooseChannel(key));
	}

	/** Whether the thread holds the state of any key. */
	has(channel: WorkerChannel): boolean {
		return this.#shards.some((shard) => shard?.channel === channel);
	}

	/** Whether calls wait for capacity in the thread. */
	hasQueued(channel: WorkerChannel): boolean {
		return this.#shards.some((shard) => shard?.channel === channel && shard.queue.size > 0);
	}

	/** Whether the call belongs to the thread. */
	isIn(channel: WorkerChannel, { key }: PoolCall): boolean {
		return key !== undefined && this.#shardOf(key).channel === channel;
	}

	/**
	 * From now on, other threads get the calls of this thread's keys.
	 * @param unserved the callers whose calls are lost before they have started
	 */
	leave(channel: WorkerChannel, unserved: readonly number[] = []): void {
		for (const shard of this.#shards) if (shard?.channel === channel) unbind(shard, unserved);
	}

	/**
	 * Like `leave`, for a thread that has exited. Its replacement starts only after `failCalls`, so calls that are made meanwhile wait for
	 * the next `pump`. They would otherwise bind their shard to the thread of another one permanently.
	 */
	lose(channel: WorkerChannel, calls: readonly PoolCall[], failCalls: () => void): void {
		const sent = calls.flatMap((call) => channel.unstarted.callerOf(call) ?? []);
		const queued = this.#shards.flatMap((shard) => (shard.channel === channel ? [...shard.queue.callers()] : []));
		this.leave(channel, [...sent, ...queued]);
		this.#isLosing = true;
		try {
			failCalls();
		} finally {
			this.#isLosing = false;
		}
	}

	#shardOf(key: number): Shard {
		const at = key % this.#count;
		this.#shards[at] ??= { channel: undefined, queue: new CallQueue() };
		return this.#shards[at];
	}

	#bind(shard: Shard, key: number): WorkerChannel | undefined {
		const channel = this.#chooseChannel(key);
		if (channel === undefined || shard.predecessor === undefined) return channel;
		callersOf(channel).inherit(shard.predecessor.origin, shard.predecessor.callers);
		shard.predecessor = undefined;
		return channel;
	}

	/** The last threads are chosen first, because a pool that is not busy gives other calls to the first ones. */
	#chooseChannel(key: number): WorkerChannel | undefined {
		if (this.#isLosing) return undefined;
		const channels = this.#channels();
		const usual = channels[channels.length - 1 - ((key % this.#count) % Math.max(1, channels.length))];
		// The order of the threads changes when one is replaced.
		return usual !== undefined && this.has(usual) ? (channels.findLast((one) => !this.has(one)) ?? usual) : usual;
	}
}

/** A view of a pool that gives this key to its calls. */
export function poolOfKey(pool: Pool & { open(): readonly PoolCall[] }, key: number): Pool {
	return {
		submit: (call, frame) => {
			call.key = key;
			pool.submit(call, frame);
		},
		takeBack: (call) => pool.takeBack(call),
		abort: (call, grace) => pool.abort(call, grace),
		hurry: (call) => pool.hurry(call),
		kill: (call) => pool.kill(call),
		calls: () => pool.open().filter((call) => call.key === key && call.isReleased !== true),
		stats: () => pool.stats(),
		close: async () => undefined,
	};
}

function unbind(shard: Shard, unserved: readonly number[] = []): void {
	const channel = shard.channel!;
	const callers = new Set([...unserved, ...callersOf(channel).list()]);
	if (channel.closed) callers.delete(channel.origin);
	shard.channel = undefined;
	if (callers.size > 0) shard.predecessor = { origin: channel.origin, callers: [...callers] };
}

const callersOf = ({ ends }: WorkerChannel): CallerTable => new CallerTable(ends.callers!);

const hasCapacity = ({ channel }: Shard, frame: Frame): boolean =>
	channel !== undefined && channel.backlog < MAX_BACKLOG_US && channel.fits(frame);
