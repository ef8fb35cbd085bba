/** What the `open` function of a contestant's module returns: one way to do the work of the subject once. */

/** Makes calls that complete later. The harness keeps a fixed number of them in flight. */
export interface Caller {
	readonly kind: "calls";
	call(): PromiseLike<unknown>;
	/** Whether the result is correct. This is called for every result, so it must be fast. */
	accepts(response: unknown): boolean;
	/** Prepares the next call of a latency round. This time is not measured. */
	rest?(): Promise<void>;
	close(): Promise<void> | void;
}

/** Does its work synchronously, on this thread. */
export interface Doer {
	readonly kind: "work";
	work(): unknown;
	/** Called once, before anything is measured. */
	accepts(result: unknown): boolean;
	close(): Promise<void> | void;
}

/** Keeps the machine busy by itself, with its own threads. */
export interface Runner {
	readonly kind: "runs";
	/** Works for about this time, and resolves with the number of tasks that were done. */
	run(milliseconds: number): Promise<number>;
	close(): Promise<void> | void;
}

export type Contestant = Caller | Doer | Runner;

/** Plain data, because the options are sent to another process. */
export type ContestantOptions = Readonly<Record<string, string | number | boolean>>;

export type OpenContestant = (options: ContestantOptions) => Promise<Contestant> | Contestant;
