/** Time and random numbers are passed as arguments, so that one process can simulate a thousand nodes from a seed. */

export interface Clock {
	/** Milliseconds since an arbitrary fixed instant; never goes back. */
	now(): number;
	/** Runs `callback` once after `milliseconds` (0 or more, without an upper limit). The timer never keeps the process alive. */
	schedule(milliseconds: number, callback: () => void): Timer;
}

export interface Timer {
	/** Idempotent. After it returns, the callback does not run. */
	cancel(): void;
}

export interface Random {
	/** A number in [0, 1). */
	next(): number;
}
