/**
 * The pending calls of a runtime. It assigns their ids, enforces their deadlines, and keeps the process alive for them.
 *
 * K1  the process stays alive while there is a pending call that is not in the background. An idle runtime does not keep it alive.
 * K2  one timer serves all deadlines. It is set for the nearest one.
 * K3  deadlines are checked at most every MIN_CHECK_INTERVAL_MS. So a call never times out early, and at most that much late.
 * K4  the id of a call that has timed out is not used again while its node may still reply, so that no reply reaches a later call.
 */

import { decodeError } from "@skein/codec";
import {
	type Clock,
	type Frame,
	FrameKind,
	frameCall,
	frameKind,
	frameTarget,
	KeepAlive,
	type Link,
	LostCause,
	payloadStart,
	SLOT_MASK,
	SlotTable,
	type Timer,
} from "@skein/kernel";
import type { OutgoingCall } from "./outgoing-call.js";
import { TellProgress } from "./tell-progress.js";

/** Returns the delay for a timer. That timer may fire before `time`, so its callback has to read the clock. */
export const delayUntil = (time: number, clock: Clock): number => Math.max(0, Math.ceil(time - clock.now()));

/**
 * See K3. Even if a hundred thousand calls have different deadlines, checking each of them every 5 ms
 * takes one percent of the event loop.
 */
const MIN_CHECK_INTERVAL_MS = 5;
const NEVER = Number.POSITIVE_INFINITY;

/** `added` is called before each call is sent. It is set only while the exit code of a task is the program's. */
export const callWatch: { added: (() => void) | undefined } = { added: undefined };

export class PendingCalls {
	/** @internal */
	readonly tells: TellProgress;
	readonly #table = new SlotTable<OutgoingCall>();
	/** The ids of K4, each with the link on which the reply is due. It is undefined for a reply of this node. */
	readonly #overdue = new Map<number, Link | undefined>();
	readonly #clock: Clock;
	readonly #expired: (call: OutgoingCall) => void;
	readonly #alive = new KeepAlive();
	/** The number of calls that keep the process alive. */
	#awaited = 0;
	/** The deadlines by the slots of the calls. */
	#deadlines = new Float64Array(64).fill(NEVER);
	/** The slots from this one on have never had a deadline. */
	#used = 0;
	#timer: Timer | undefined;
	#armedFor = NEVER;
	#nextCheckAt = -NEVER;

	constructor(clock: Clock, expired: (call: OutgoingCall) => void) {
		this.#clock = clock;
		this.#expired = expired;
		this.tells = new TellProgress(clock);
	}

	get size(): number {
		return this.#table.size;
	}

	/** @param since when the call was made, if not now */
	add(call: OutgoingCall, since?: number): void {
		callWatch.added?.();
		call.call = this.#table.add(call);
		if (!call.plan.background) {
			this.#awaited += 1;
			if (this.#awaited === 1) this.#alive.hold();
		}
		if (call.timeout === 0) return;
		const deadline = (since ?? this.#clock.now()) + call.timeout;
		call.deadline = call.plan.countsWaiting && call.deadline !== 0 ? Math.min(call.deadline, deadline) : deadline;
		this.#note(call.call & SLOT_MASK, call.deadline);
	}

	get(id: number): OutgoingCall | undefined {
		return this.#table.get(id);
	}

	/** @internal */
	has(call: OutgoingCall): boolean {
		return this.#table.get(call.call) === call;
	}

	remove(call: OutgoingCall): void {
		const isOverdue = call.deadline !== 0 && this.#overdue.has(call.call);
		if ((isOverdue ? this.#table.withhold(call.call) : this.#table.delete(call.call)) === undefined) return;
		if (call.deadline !== 0) this.#deadlines[call.call & SLOT_MASK] = NEVER;
		if (call.plan.background) return;
		this.#awaited -= 1;
		if (this.#awaited === 0) this.#alive.release();
	}

	/** @internal Must be called right before a call is removed because its time is over (K4). */
	expectLateReply(call: OutgoingCall): void {
		if (call.state === "remote" || call.state === "local") this.#overdue.set(call.call, call.link);
	}

	/** @internal Gets a frame that belongs to no pending call. */
	onLateFrame(link: Link | undefined, { view, start }: Frame): void {
		const id = frameCall(view, start);
		if (frameKind(view, start) >= FrameKind.started || this.#overdue.get(id) !== link) return;
		if (this.#overdue.delete(id)) this.#table.free(id);
	}

	/** @internal Called when no more replies can come over the link. */
	onLinkLost(link: Link): void {
		for (const [id, due] of this.#overdue) if (due === link && this.#overdue.delete(id)) this.#table.free(id);
	}

	/** @internal Turns off K1, for a thread that lives until it is terminated. Its calls then need not toggle a timer. */
	unref(): void {
		this.#alive.close();
	}

	values(): OutgoingCall[] {
		return this.#table.values();
	}

	/** The calls that the link carries, or that wait for it, in the order in which they were made. */
	callsOn(link: Link): OutgoingCall[] {
		return this.values()
			.filter((call) => call.link === link)
			.sort((one, other) => one.sequence - other.sequence);
	}

	close(): void {
		this.#alive.close();
		this.#timer?.cancel();
	}

	#note(slot: number, deadline: number): void {
		if (slot >= this.#deadlines.length) {
			const more = new Float64Array(Math.min(SLOT_MASK + 1, 2 * Math.max(slot, this.#deadlines.length))).fill(NEVER);
			more.set(this.#deadlines);
			this.#deadlines = more;
		}
		this.#deadlines[slot] = deadline;
		if (slot >= this.#used) this.#used = slot + 1;
		if (Math.max(deadline, this.#nextCheckAt) < this.#armedFor) this.#arm(deadline);
	}

	#arm(deadline: number): void {
		this.#timer?.cancel();
		this.#armedFor = Math.max(deadline, this.#nextCheckAt);
		this.#timer = this.#clock.schedule(delayUntil(this.#armedFor, this.#clock), () => this.#sweep());
	}

	#sweep(): void {
		const now = this.#clock.now();
		if (now < this.#armedFor) {
			// The timer fired slightly too early, or the deadline is further away than timers can wait.
			this.#arm(this.#armedFor);
			return;
		}
		this.#nextCheckAt = now + MIN_CHECK_INTERVAL_MS;
		// This is set first, because a call that is added while others expire sets the timer itself.
		this.#armedFor = NEVER;
		const due: OutgoingCall[] = [];
		const nearest = this.#takeDue(now, due);
		if (nearest < NEVER) this.#arm(nearest);
		for (const call of due) {
			// The end of another call may have ended this one.
			if (!this.has(call)) continue;
			const later = this.tells.extend(call);
			if (later === undefined) this.#expired(call);
			else {
				call.deadline = later;
				this.#note(call.call & SLOT_MASK, later);
			}
		}
	}

	/** Returns the nearest deadline that has not been reached. */
	#takeDue(now: number, due: OutgoingCall[]): number {
		const deadlines = this.#deadlines;
		let nearest = NEVER;
		for (let slot = 0; slot < this.#used; slot += 1) {
			const deadline = deadlines[slot]!;
			if (deadline > now) {
				if (deadline < nearest) nearest = deadline;
				continue;
			}
			deadlines[slot] = NEVER;
			due.push(this.#table.inSlot(slot)!);
		}
		return nearest;
	}
}

/** Decodes the error in the payload of a refused or lost frame. */
export function decodeFailure({ bytes, view, start, end }: Frame): Error {
	const error = decodeError(bytes, payloadStart(view, start), end);
	if (error instanceof Error) return error;
	const thrown = new Error(String(error));
	// A thrown value that is not an error has no stack.
	thrown.stack = `Error: ${thrown.message}`;
	return thrown;
}

/** Whether the call of a LOST frame may have run. False only if no thread had started it. */
export const mayHaveRun = ({ view, start }: Frame): boolean => frameTarget(view, start) !== LostCause.neverBegan;
