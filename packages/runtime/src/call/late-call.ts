/** Tracks a call whose receiver may not have started yet, may move, and may end. */
import { type Clock, isSkeinError, type Timer } from "@skein/kernel";
import type { AddressCallback, LateAddress, StallFinder } from "./address.js";
import type { CallFailure, Follower } from "./outgoing-call.js";
import { delayUntil } from "./pending-calls.js";
import type { SpawnedCall } from "./spawned-call.js";

/** A receiver may crash its thread at each start. So a call that was lost this often before it started is not retried. */
const MAX_LOSSES = 20;

/** The shortest interval at which a waiting call asks whether its receiver has stalled. */
const MIN_STALL_POLL_MS = 1_000;

const TOO_LATE: CallFailure = {
	kind: "cancelled",
	deadline: true,
	error: new Error("it was still waiting for its receiver to start or to be found"),
};

export class LateCall implements Follower {
	readonly #call: SpawnedCall;
	readonly #to: LateAddress;
	readonly #clock: Clock;
	readonly #begin: AddressCallback;
	readonly #count: ((change: 1 | -1) => void) | undefined;
	readonly #spawnedAt: number;
	#losses = 0;
	#isCounted = false;

	/**
	 * @param begin makes the call at an address
	 * @param count called like `countCall` of the finder
	 * @param now when the call was made
	 */
	constructor(
		call: SpawnedCall,
		to: LateAddress,
		clock: Clock,
		begin: AddressCallback,
		count?: (change: 1 | -1) => void,
		now: number = clock.now(),
	) {
		this.#count = count;
		this.#call = call;
		this.#to = to;
		this.#clock = clock;
		this.#begin = begin;
		this.#spawnedAt = now;
	}

	/** Called when the call has been sent, or waits for its address. */
	made(): void {
		if (this.#isCounted || this.#call.state === "done") return;
		this.#isCounted = true;
		this.#to.finder?.countCall?.(1);
		this.#count?.(1);
	}

	ended(): void {
		if (!this.#isCounted) return;
		this.#to.finder?.countCall?.(-1);
		this.#count?.(-1);
		this.#isCounted = false;
	}

	/** Retries the call if the receiver has moved to another address, and otherwise returns false. */
	follows(error: unknown, hasStarted: boolean): boolean {
		const call = this.#call;
		if (isSkeinError(error, "SKEIN_TASK_LOST") && !hasStarted) this.#losses += 1;
		if (this.#losses >= MAX_LOSSES) return false;
		if (call.to === undefined || !this.#to.isLeft(call.to, error, hasStarted, call.sequence)) return false;
		call.to.refusal = { sequence: call.sequence, at: this.#clock.now() };
		call.retreat();
		call.to = undefined;
		this.#to.useAgain(call.sequence, inTime(call, this.#to, this.#clock, this.#begin));
		return true;
	}

	/**
	 * Called when the call was lost and may have run. It has not run if its receiver had ended before it was sent. Returns true if a query
	 * about that is in flight. The call then settles with the response, or at its deadline.
	 */
	doubts(loss: CallFailure): boolean {
		const call = this.#call;
		const lookup = call.extras.hasSpoken ? undefined : this.#to.finder?.findEnd();
		if (lookup === undefined) return false;
		const { node } = call;
		this.ended();
		call.late = undefined;
		call.retreat();
		const fail = (failure: CallFailure): void => {
			if (call.state === "done") return;
			call.lostOn(node);
			call.settleFailure(failure);
		};
		const timer = call.deadline === 0 ? undefined : atDeadline(call.deadline, this.#clock, () => fail(loss));
		void lookup.then((end) => {
			timer?.cancel();
			// The response took some time, so the end was at this time or before it.
			const isBefore = end !== undefined && this.#clock.now() - end.ago < this.#spawnedAt;
			fail(isBefore ? { kind: "unplaced", error: end.error } : loss);
		});
		return true;
	}
}

/** Returns `use` for a call that is about to wait for its address. If its plan counts this time, the call ends there at its deadline. */
export function inTime(
	call: SpawnedCall,
	{ finder }: LateAddress,
	clock: Clock,
	use: AddressCallback,
): AddressCallback {
	if (call.timeout === 0) return use;
	if (!call.plan.countsWaiting) {
		const stalls = call.plan.overrides?.oneWay === true ? undefined : finder?.stalls;
		return stalls === undefined ? use : unlessStalled(call, stalls, clock, use);
	}
	const now = clock.now();
	call.made ??= { at: now };
	call.deadline ||= now + call.timeout;
	const timer = withOthers(call.deadline, clock, () => {
		if (call.state !== "done") call.settleFailure(TOO_LATE);
	});
	return (address) => {
		const waitsFor = use(address);
		if (waitsFor === undefined) timer.cancel();
		return waitsFor;
	};
}

/** A start may take longer than the timeout of a call. But if the receiver has no node by then, the call ends. */
function unlessStalled(call: SpawnedCall, finder: StallFinder, clock: Clock, use: AddressCallback): AddressCallback {
	let hasAddress = false;
	const isWaiting = (): boolean => !hasAddress && call.state !== "done";
	const check = async (): Promise<void> => {
		const error = isWaiting() ? await finder.findStall() : undefined;
		if (!isWaiting()) return;
		if (error === undefined) timer = checkIn(Math.max(call.timeout, MIN_STALL_POLL_MS));
		else call.settleFailure({ ...TOO_LATE, error });
	};
	const checkIn = (delay: number): Timer => withOthers(clock.now() + delay, clock, () => void check());
	let timer = checkIn(call.timeout);
	return (address) => {
		if (!hasAddress) timer.cancel();
		hasAddress = true;
		return use(address);
	};
}

/** The calls whose deadlines are in the same millisecond. */
interface SharedTimer {
	readonly deadline: number;
	readonly callbacks: Set<() => void>;
	readonly timer: Timer;
}

const lastTimers = new WeakMap<Clock, SharedTimer>();

/** Like `atDeadline`. The first message to each new actor waits, and a timer of its own would cost more than the rest of it. */
function withOthers(deadline: number, clock: Clock, then: () => void): Timer {
	let shared = lastTimers.get(clock);
	if (shared?.deadline !== Math.ceil(deadline) || shared.callbacks.size === 0) {
		const callbacks = new Set<() => void>();
		const fire = (): void => {
			for (const callback of callbacks) callback();
			callbacks.clear();
		};
		shared = { deadline: Math.ceil(deadline), callbacks, timer: atDeadline(Math.ceil(deadline), clock, fire) };
		lastTimers.set(clock, shared);
	}
	const { callbacks, timer } = shared;
	callbacks.add(then);
	return {
		cancel() {
			callbacks.delete(then);
			if (callbacks.size > 0) return;
			timer.cancel();
			lastTimers.delete(clock);
		},
	};
}

function atDeadline(deadline: number, clock: Clock, then: () => void): Timer {
	// A timer may fire slightly too early.
	const checkDeadline = (): void => {
		if (clock.now() >= deadline) then();
		else timer = arm();
	};
	const arm = (): Timer => clock.schedule(delayUntil(deadline, clock), checkDeadline);
	let timer = arm();
	return { cancel: () => timer.cancel() };
}
