/**
 * A listening process's copy of one actor's log. It merges what the nodes send, and serves all listeners of that actor.
 *
 * R1  a listener gets each event at most once, and those of a series in order, whichever nodes send them.
 * R2  a gap within a series is counted exactly. A change of the series counts as one more.
 * R3  the loss of the actor's node counts as one missed event, also if the actor never broadcasts again.
 */
import { BoundedMap, type Clock, type Timer } from "@skein/kernel";
import { batchesAfter, type EventBatch, formatPosition, type Position, parsePosition } from "./event-batches.js";
import type { FeedUpdate } from "./event-calls.js";
import { EventLog, type LogBudget, type LogSlice, lastOf } from "./event-log.js";

/** A node that is back within this time, or a log that arrives within it, causes no report of a gap. */
const GAP_DELAY_MS = 3_000;
const MAX_OTHER_SERIES = 16;

export interface Listener {
	onBatch(batch: EventBatch): void;
	/** Set while the listener has a position that the mirror has not reached. */
	ahead?: Position | undefined;
}

export interface MirrorContext {
	readonly clock: Clock;
	readonly budget: LogBudget;
	/** Stands for the series of an actor that has no log. It sorts first, and changes with the nodes and their epochs. */
	readonly emptySeries: string;
}

export class LogMirror {
	readonly listeners: Set<Listener> = new Set();
	readonly #context: MirrorContext;
	#log: EventLog | undefined;
	/** True while only nodes that have given the log away have shown it. */
	#isCopy = false;
	/** The last numbers that were seen of other series. */
	#others: BoundedMap<string, number> | undefined;
	/** The number in this series after which the actor used another one for a while. */
	#interruptedAt = -1;
	/** The nodes on which the actor is active. True for those that are disconnected. */
	readonly #hosts = new Map<string, boolean>();
	#gapTimer: Timer | undefined;
	/** True if events may be missing after the last one, and the current listeners know that. */
	#hasOpenGap = false;

	constructor(context: MirrorContext) {
		this.#context = context;
	}

	/** Gives the listener its first batches, with the events after that position if there is one. */
	add(listener: Listener, after: string | undefined): void {
		this.listeners.add(listener);
		const from = after === undefined ? undefined : parsePosition(after);
		if (from === undefined) this.#notify(listener, after === undefined ? 0 : 1);
		else this.#resume(listener, from);
	}

	receive(node: string, { isActive, slice, isSnapshot = false, isCopy = false }: FeedUpdate): void {
		if (isActive) this.#hosts.set(node, false);
		else this.#hosts.delete(node);
		if (slice === undefined) return;
		const log = this.#log;
		if (log?.series === slice.series) {
			this.#isCopy &&= isCopy;
			if (lastOf(slice) > log.last) this.#append(slice, false);
		} else if (lastOf(slice) > (this.#others?.get(slice.series) ?? 0)) {
			if (log !== undefined && isSnapshot && slice.series < log.series) {
				// These events would come after later ones.
				this.#remember(slice.series, lastOf(slice));
				if (!isCopy) this.#reportGap();
			} else this.#switchTo(slice, isCopy);
		}
	}

	onDisconnected(node: string): void {
		if (this.#hosts.get(node) !== false) return;
		this.#hosts.set(node, true);
		this.#expectGap();
	}

	/** Called when `emptySeries` has changed. */
	refreshPosition(): void {
		if (this.#log === undefined && this.#gapTimer === undefined)
			for (const listener of this.listeners) this.#notify(listener, 0);
	}

	close(): void {
		this.#gapTimer?.cancel();
		this.#log?.clear();
	}

	get #position(): Position {
		return { series: this.#log?.series ?? this.#context.emptySeries, number: this.#log?.last ?? 0 };
	}

	#resume(listener: Listener, from: Position): void {
		const { series, number } = this.#position;
		const isKnown = from.series === series || from.series === this.#context.emptySeries;
		if (from.series === series ? from.number > number : from.series > series && from.number > 0) listener.ahead = from;
		if (this.#log === undefined || listener.ahead !== undefined) this.#notify(listener, isKnown ? 0 : 1);
		else this.#deliver(listener, batchesAfter(this.#log.snapshot(), isKnown ? from.number : 0, isKnown ? 0 : 1));
		if (isKnown && (this.#hasOpenGap || from.number <= this.#interruptedAt)) this.#notify(listener, 1);
	}

	#switchTo(slice: LogSlice, isCopy: boolean): void {
		const previous = this.#log;
		// If two nodes have logs when the mirror starts, either may have the latest events.
		const hasRival = previous !== undefined && !this.#isCopy && this.listeners.size === 0;
		if (previous !== undefined) this.#remember(previous.series, previous.last);
		previous?.clear();
		this.#log = new EventLog(this.#context.budget, slice.series, this.#others?.get(slice.series));
		this.#interruptedAt = previous === undefined ? -1 : this.#log.last;
		this.#isCopy = isCopy;
		if (isCopy) this.#expectGap();
		// A gap that was reported earlier does not cover this one, because a whole series may have come and gone since.
		this.#append(slice, previous !== undefined);
		this.#hasOpenGap = hasRival;
	}

	#append(slice: LogSlice, hasGap: boolean): void {
		const seen = this.#log!.last;
		const missed = this.#removeLostHosts() || hasGap ? 1 : 0;
		this.#log!.merge(slice);
		this.#hasOpenGap = false;
		if (this.listeners.size === 0) return;
		const batches = batchesAfter(slice, seen, missed);
		for (const listener of this.listeners) {
			const { ahead } = listener;
			const own = ahead?.series === slice.series ? ahead.number : 0;
			// A late slice of an earlier series does not reach the listener's position. It is delivered, though perhaps again,
			// because that series may be the one that continues, as after a partition.
			if (ahead !== undefined && ahead.series <= slice.series && own <= lastOf(slice)) listener.ahead = undefined;
			this.#deliver(listener, own > seen ? batchesAfter(slice, own, missed) : batches);
		}
	}

	#remember(series: string, last: number): void {
		this.#others ??= new BoundedMap(MAX_OTHER_SERIES);
		this.#others.set(series, last);
	}

	#expectGap(): void {
		this.#gapTimer?.cancel();
		this.#gapTimer = this.#context.clock.schedule(GAP_DELAY_MS, () => {
			this.#gapTimer = undefined;
			if (this.#removeLostHosts() || this.#isCopy) this.#reportGap();
		});
	}

	/** Returns true if there were any. */
	#removeLostHosts(): boolean {
		const { size } = this.#hosts;
		for (const [node, isLost] of this.#hosts) if (isLost) this.#hosts.delete(node);
		return this.#hosts.size < size;
	}

	#reportGap(): void {
		this.#hasOpenGap = true;
		for (const listener of this.listeners) this.#notify(listener, 1);
	}

	#notify(listener: Listener, missed: number): void {
		this.#deliver(listener, [{ events: [], missed, position: formatPosition(listener.ahead ?? this.#position) }]);
	}

	#deliver(listener: Listener, batches: readonly EventBatch[]): void {
		for (const batch of batches) if (this.listeners.has(listener)) listener.onBatch(batch);
	}
}
