/**
 * Finds out by hill climbing whether a busy thread finishes more tasks of a function if it has more of them in flight. It
 * does if they wait and something else keeps the thread busy, such as an actor or a timer.
 */

/** A round lasts at least this long, until at least this many tasks and a whole limit of them have finished. */
const [ROUND_MS, ROUND_TASKS] = [100, 12];
/** By how much consecutive trials multiply the limit. The last factor repeats. */
const FACTORS = [2, 4, 8];
/** A higher limit is retained if it multiplies the throughput by this. */
const MIN_GAIN = 1.4;
/** The next factor is used only if the throughput has grown by this share of the last one. */
const MIN_GAIN_SHARE = 0.75;
/** After a trial without a gain, the next one waits for some rounds, with exponential backoff between these bounds. */
const [MIN_BACKOFF_ROUNDS, MAX_BACKOFF_ROUNDS] = [2, 32];
/** Each of these rounds multiplies the floor by this. */
const FLOOR_DECAY = 0.8;
/** A round that takes this many times as long as the one before shows that the tasks have changed. */
const MAX_SLOWDOWN = 3;
/** A thread that idles for a larger share of a round needs no probe, because its idle time raises the limit. */
const MAX_IDLE_SHARE = 0.25;

export interface ProbeSample {
	readonly busyMs: number;
	readonly idleMs: number;
	readonly finished: number;
	/** Whether a call had to wait for the limit. If none does, the floor only falls. */
	readonly isHeld: boolean;
	/** The limit during this time. */
	readonly limit: number;
}

export class ThroughputProbe {
	/** The limit should be at least this. */
	floor = 0;
	#round = { busyMs: 0, idleMs: 0, finished: 0, isHeld: false };
	/** Tasks per millisecond before the limit was last raised. */
	#baseline = 0;
	/** Rounds since then. */
	#rounds = MIN_BACKOFF_ROUNDS;
	#backoff = MIN_BACKOFF_ROUNDS;
	#floorBeforeTrial = 0;
	/** The index of the last trial's factor. */
	#step = 0;
	#lastRoundMs = 0;

	update({ busyMs, idleMs, finished, isHeld, limit }: ProbeSample): void {
		const round = this.#round;
		round.busyMs += busyMs;
		round.idleMs += idleMs;
		round.finished += finished;
		round.isHeld ||= isHeld;
		const elapsed = round.busyMs + round.idleMs;
		if (finished > 0 && elapsed > MAX_SLOWDOWN * this.#lastRoundMs) {
			this.floor = 0;
			this.#floorBeforeTrial = 0;
		}
		if (finished === 0 || elapsed < ROUND_MS || round.finished < Math.max(ROUND_TASKS, limit)) return;
		this.#round = { busyMs: 0, idleMs: 0, finished: 0, isHeld: false };
		this.#lastRoundMs = elapsed;
		this.#rounds += 1;
		const throughput = round.finished / elapsed;
		const isTrial = this.#rounds === 1;
		const climbs = isTrial ? throughput >= MIN_GAIN * this.#baseline : this.#rounds > this.#backoff;
		if (isTrial) this.#backoff = climbs ? MIN_BACKOFF_ROUNDS : Math.min(2 * this.#backoff, MAX_BACKOFF_ROUNDS);
		if (climbs && round.isHeld && round.idleMs <= MAX_IDLE_SHARE * elapsed) {
			this.#floorBeforeTrial = this.floor;
			const hasFollowed = isTrial && throughput >= MIN_GAIN_SHARE * FACTORS[this.#step]! * this.#baseline;
			this.#step = hasFollowed ? Math.min(this.#step + 1, FACTORS.length - 1) : 0;
			this.floor = FACTORS[this.#step]! * limit;
			this.#baseline = throughput;
			this.#rounds = 0;
		} else this.floor = isTrial ? this.#floorBeforeTrial : FLOOR_DECAY * this.floor;
	}
}
