/**
 * The channels whose threads were replaced. They get no new calls, and each is ended when it has nothing left to do.
 *
 * V1  a thread stays as long as it has a call, or holds the state of keys. With `pool.recycle`, state counts only while a
 *     call with a key is in flight. Actors have one such call as long as they live.
 * V2  it also stays while calls that its tasks have made are in flight, because they would be aborted with it.
 */
import type { Clock } from "@skein/kernel";

/** The milliseconds between two checks for V2. */
const POLL_MS = 100;

export interface DrainingChannel {
	readonly inFlight: number;
	readonly keyed: number;
	/** Whether its tasks have ever made a call. */
	readonly hasMadeCalls: boolean;
}

export interface LeavingOwner<L> {
	keepsState(channel: L): boolean;
	awaitsCalls(channel: L): boolean;
	/** Called when the thread must get no more calls with a key. */
	onDrained(channel: L): void;
	/** Ends the idle thread. */
	retire(channel: L): void;
}

export class DrainingChannels<L extends DrainingChannel> {
	readonly channels = new Set<L>();
	readonly #owner: LeavingOwner<L>;
	readonly #clock: Clock;
	/** The channels that have finished their own calls. */
	readonly #drained = new WeakSet<L>();

	constructor(owner: LeavingOwner<L>, clock: Clock) {
		this.#owner = owner;
		this.#clock = clock;
	}

	/** Whether the thread could end as far as its own calls are concerned (V1). */
	isDrained(channel: L): boolean {
		return channel.inFlight === 0 && channel.keyed === 0 && !this.#owner.keepsState(channel);
	}

	/** Called when a channel may have finished its last call. */
	check(channel: L): void {
		if (!this.channels.has(channel) || this.#drained.has(channel) || !this.isDrained(channel)) return;
		this.#drained.add(channel);
		this.#owner.onDrained(channel);
		if (channel.hasMadeCalls) this.#poll(channel);
		else this.#owner.retire(channel);
	}

	/** Two checks in a row must find no call, because the reply to one call often leads to the next. */
	#poll(channel: L): void {
		const wasIdle = !this.#owner.awaitsCalls(channel);
		this.#clock.schedule(POLL_MS, () => {
			if (!this.channels.has(channel)) return;
			if (wasIdle && !this.#owner.awaitsCalls(channel)) this.#owner.retire(channel);
			else this.#poll(channel);
		});
	}
}
