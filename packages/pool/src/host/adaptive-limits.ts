/**
 * Keeps a `ConcurrencyLimit` for each asynchronous function in each thread, and measures the threads for them. Node.js reports
 * how long the event loop of a worker has idled, even while the worker is blocked, so threads do no work for this.
 *
 * A1  a function is limited from when one of its tasks first awaits something, unless it has a number in `tasks`.
 * A2  while a limit holds a call back, its thread is sampled every few milliseconds. Otherwise there is no timer.
 * A3  a function whose tasks spawn others is not limited. Their children would queue behind the calls that are held back.
 */
import {
	type Clock,
	type Frame,
	findFence,
	findSection,
	findStreams,
	type PoolCall,
	SectionTag,
	type Timer,
} from "@skein/kernel";
import { ConcurrencyLimit } from "./concurrency-limit.js";

/** The milliseconds between two samples while the limit may grow quickly, and otherwise (A2). */
const [FAST_SAMPLE_MS, SLOW_SAMPLE_MS] = [1, 5];

export interface SampledChannel {
	readonly inFlight: number;
	readonly keyed: number;
	/** For how many milliseconds the thread's event loop has idled so far. */
	readonly idleMs: number;
	/** Changes when the event loop of the thread has run after `nudge`. */
	readonly ring: { readonly heartbeat: number };
	activeOf(target: number): number;
	nudge(): void;
	/** Reads what the thread has sent, which leads to `sample`. */
	poll(): void;
}

/** One function in one thread. */
interface Entry {
	readonly target: number;
	readonly limit: ConcurrencyLimit;
	/** False while the thread has no call of the function. */
	isActive: boolean;
	isHeld: boolean;
	wasIdle: boolean;
	/** The clock, and the channel's `idleMs` and heartbeat, at the last sample. */
	at: number;
	idleMs: number;
	heartbeat: number;
}

interface ChannelEntries {
	readonly byTarget: (Entry | undefined)[];
	readonly active: Set<Entry>;
}

export class AdaptiveLimits {
	readonly #clock: Clock;
	readonly #channels = new WeakMap<SampledChannel, ChannelEntries>();
	/** By the index of each limited function: its latest cost in any thread, with which other threads start. */
	readonly #functions: ({ cost: number | undefined } | undefined)[] = [];
	/** The indexes of the functions for A3. */
	readonly #spawning = new Set<number>();
	/** The channels that the timer samples. */
	#due = new Set<SampledChannel>();
	#timer: Timer | undefined;

	constructor(clock: Clock) {
		this.#clock = clock;
	}

	/**
	 * Whether the thread may get another call of the function. If not, the call counts as held back.
	 * @param coming how many of its calls the thread is about to get
	 */
	admits(channel: SampledChannel, target: number, coming = 0): boolean {
		if (this.#functions[target] === undefined) return true;
		const entry = this.#activate(channel, target);
		if (channel.activeOf(target) + coming < entry.limit.value) return true;
		entry.isHeld = true;
		this.#due.add(channel);
		const delay = entry.wasIdle && entry.limit.growsQuickly ? FAST_SAMPLE_MS : SLOW_SAMPLE_MS;
		this.#timer ??= this.#clock.schedule(delay, this.#onTimer);
		return false;
	}

	/** Called when the task of a call first awaits something. */
	onStarted(channel: SampledChannel, call: PoolCall): void {
		if (call.hasSpawned === true) this.#exempt(call.target);
		if (call.key !== undefined || Number.isFinite(call.tasks) || this.#spawning.has(call.target)) return;
		this.#functions[call.target] ??= { cost: undefined };
		call.epoch = this.#activate(channel, call.target).limit.start();
	}

	/** Called when a thread has completed a call that has an `epoch`. */
	onFinished(channel: SampledChannel, { target, epoch, hasSpawned }: PoolCall): void {
		if (hasSpawned === true) this.#exempt(target);
		this.#channels.get(channel)!.byTarget[target]!.limit.finish(epoch!);
	}

	/** Must be called right after the replies of the thread were read, or finished tasks would seem to wait. */
	sample(channel: SampledChannel): void {
		const active = this.#channels.get(channel)?.active;
		if (active === undefined || active.size === 0) return;
		const now = this.#clock.now();
		for (const entry of active) {
			const isDrained = !entry.isHeld && channel.activeOf(entry.target) === 0;
			if (isDrained || now - entry.at >= FAST_SAMPLE_MS / 2) this.#update(channel, entry, now);
			if (!isDrained) continue;
			entry.limit.reset();
			entry.isActive = false;
			active.delete(entry);
		}
	}

	#exempt(target: number): void {
		this.#spawning.add(target);
		this.#functions[target] = undefined;
	}

	#update(channel: SampledChannel, entry: Entry, now: number): void {
		const { limit, target, isHeld } = entry;
		const { idleMs: totalIdleMs, ring } = channel;
		const { heartbeat } = ring;
		const idleMs = Math.min(Math.max(0, totalIdleMs - entry.idleMs), now - entry.at);
		const busyMs = now - entry.at - idleMs;
		const hasTurned = heartbeat !== entry.heartbeat;
		const neededTurns = limit.needsTurns;
		const isShared = channel.inFlight + channel.keyed > channel.activeOf(target);
		limit.update({ busyMs, idleMs, hasTurned, isHeld, isShared });
		const shared = this.#functions[target];
		if (shared !== undefined && limit.cost !== undefined) shared.cost = limit.cost;
		entry.at = now;
		entry.idleMs = totalIdleMs;
		entry.isHeld = false;
		entry.wasIdle = idleMs > busyMs;
		// One nudge is outstanding at a time, so a blocked thread does not collect messages.
		if (!limit.needsTurns || (neededTurns && !hasTurned)) return;
		entry.heartbeat = heartbeat;
		channel.nudge();
	}

	#activate(channel: SampledChannel, target: number): Entry {
		let entries = this.#channels.get(channel);
		if (entries === undefined) {
			entries = { byTarget: [], active: new Set() };
			this.#channels.set(channel, entries);
		}
		let entry = entries.byTarget[target];
		if (entry?.isActive === true) return entry;
		const limit = entry?.limit ?? new ConcurrencyLimit(this.#functions[target]!.cost, channel.activeOf(target));
		const { idleMs, ring } = channel;
		const at = this.#clock.now();
		entry = { target, limit, isActive: true, isHeld: false, wasIdle: true, at, idleMs, heartbeat: ring.heartbeat };
		entries.byTarget[target] = entry;
		entries.active.add(entry);
		return entry;
	}

	readonly #onTimer = (): void => {
		const channels = this.#due;
		this.#due = new Set();
		this.#timer = undefined;
		for (const channel of channels) channel.poll();
	};
}

/** Readers pace a call with streams, the members of a gang start together, and durable runs have a limit of their own. */
export function isExempt(frame: Frame): boolean {
	const { bytes, view, start } = frame;
	const isGangMember = findSection(bytes, view, start, SectionTag.reservation) !== undefined;
	return isGangMember || findStreams(bytes, view, start) !== undefined || findFence(frame) !== undefined;
}
