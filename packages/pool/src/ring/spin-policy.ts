/**
 * Decides when the ends of a channel spin instead of sleeping. Waking a sleeping core takes longer than a short call, but
 * spinning pays only if the next frame comes soon, and only while no other thread needs the core.
 *
 * P1  it starts only after a series of lone calls in quick succession. Before that, it reads nothing and sets no timer.
 * P2  it stops if spins keep ending without a frame, or if no core is free. It tries again with exponential backoff.
 */
import { readFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { hasCpuQuota, platform } from "@skein/kernel";

/** A series has this many replies, each at most so long after the one before. */
const [MIN_SERIES, MAX_GAP_MS] = [32, 1];
/** A spin that finds a frame earns 1, and one that does not costs MISS_COST. */
const [FIRST_CREDIT, MAX_CREDIT, MISS_COST] = [8, 32, 4];
const LOAD_INTERVAL_MS = 4;
const [MIN_BACKOFF_MS, MAX_BACKOFF_MS] = [2, 256];

export class SpinPolicy {
	readonly #hasFreeCores: () => boolean;
	#series = 0;
	#lastAt = 0;
	#credit = FIRST_CREDIT;
	#backoffMs = MIN_BACKOFF_MS;
	#offUntil = 0;
	#checkAt = 0;

	constructor(hasFreeCores: () => boolean = checkMachine) {
		this.#hasFreeCores = hasFreeCores;
	}

	/** Called after the reply to a lone call. */
	mayStart(now: number): boolean {
		this.#series = now - this.#lastAt > MAX_GAP_MS ? 0 : Math.min(MIN_SERIES, this.#series + 1);
		this.#lastAt = now;
		return this.#series === MIN_SERIES && now >= this.#offUntil;
	}

	/** Called during a spin, when both ends are awake and count as load. */
	mayContinue(now: number): boolean {
		if (now < this.#checkAt) return true;
		if (!this.#hasFreeCores()) {
			this.#backOff(now);
			return false;
		}
		this.#checkAt = now + LOAD_INTERVAL_MS;
		if (this.#credit === MAX_CREDIT) this.#backoffMs = Math.max(MIN_BACKOFF_MS, this.#backoffMs / 2);
		return true;
	}

	onEnd(hasFrame: boolean, now: number): void {
		this.#credit = hasFrame ? Math.min(MAX_CREDIT, this.#credit + 1) : this.#credit - MISS_COST;
		if (this.#credit < 0) this.#backOff(now);
	}

	#backOff(now: number): void {
		this.#offUntil = now + this.#backoffMs;
		this.#backoffMs = Math.min(MAX_BACKOFF_MS, 2 * this.#backoffMs);
		this.#credit = FIRST_CREDIT;
	}
}

let check: (() => boolean) | undefined;

function checkMachine(): boolean {
	check ??= createCoreCheck("/", availableParallelism());
	return check();
}

/**
 * Returns a function that says whether every runnable thread of the machine has a core. Under a CPU quota it never does,
 * because spinning would use up the quota.
 * @param root the directory that has `proc` and `sys`, with a slash at its end
 */
export function createCoreCheck(root: string, cores: number): () => boolean {
	if (!platform.isLinux || cores < 2 || hasCpuQuota(root)) return () => false;
	return () => {
		try {
			// Some sandboxes always report 0.
			const runnable = Number(/ (\d+)\//.exec(readFileSync(`${root}proc/loadavg`, "utf8"))?.[1]);
			return runnable > 0 && runnable <= cores;
		} catch {
			// The load is unknown.
			return false;
		}
	};
}
