/**
 * These functions wait for several branches: for the first one, or for all. Each branch is a function that gets a
 * signal, because a promise cannot be cancelled.
 */
import { listenForAbort, realRandom, SkeinError } from "@skein/kernel";
import type { Waiting } from "../wait-queue.js";
import { Branch } from "./branch.js";
import { LocalTask, type Work } from "./local-task.js";

/** If a branch returns this, it cannot win, and `select` waits for the others. */
export const noMatch: unique symbol = Symbol("noMatch");

type Branches = Readonly<Record<string, Work<unknown>>>;
type BranchResult<W> = W extends Work<infer T> ? Exclude<Awaited<T>, typeof noMatch> : never;
/** The branch of `select` that won, and its result. */
export type Selected<B extends Branches> = {
	[K in keyof B]: {
		/** The name of the branch that won. */
		readonly branch: K;
		/** Its result. */
		readonly value: BranchResult<B[K]>;
	};
}[keyof B];

/** The options of `select`. */
export interface SelectOptions extends Waiting {
	/** If several branches are ready in the same turn, the one listed first wins. By default a random one wins. */
	readonly biased?: boolean;
}

/**
 * Runs all branches and returns the result of the first one that ends. The others are aborted. `() => handle` aborts a
 * task that loses; `async () => await handle` leaves it running.
 *
 * A losing branch gives back the message, lock or permit that it returns unchanged. If it transforms a message or waits
 * for more, the message is consumed, so process it after `select`. Return the promise of `notified()` or `changed()`
 * directly, without `async`.
 *
 * @example
 * const next = await select({
 *   message: (signal) => receiver.receive({ signal }),
 *   idle: (signal) => sleep("30s", { signal }),
 * });
 * if (next.branch === "message") print(next.value);
 * @throws SKEIN_SYNC_EMPTY if every branch returned `noMatch`, or there are no branches
 */
export async function select<const B extends Branches>(branches: B, options: SelectOptions = {}): Promise<Selected<B>> {
	options.signal?.throwIfAborted();
	const names = Object.keys(branches);
	if (options.biased !== true) shuffle(names);
	const started = new Map(
		names.map((name) => [name, new Branch(`the branch "${name}" of select()`, bound(branches, name))]),
	);
	const tasks = new Map(names.map((name) => [name, started.get(name)!.task]));
	const stop = async (winner?: string): Promise<void> => {
		const losers = [...tasks].filter(([name]) => name !== winner);
		for (const [, task] of losers) task.abort(options.signal?.reason);
		for (const [name, task] of losers)
			void task.then(
				(value) => value === noMatch || started.get(name)!.discard(value),
				() => undefined,
			);
		if (losers.some(([, task]) => !task.isFinished()))
			await Promise.race([Promise.all(losers.map(([, task]) => task.settled())), yieldNow()]);
	};
	try {
		const [branch, value] = await first(tasks, options.signal);
		await stop(branch);
		return { branch, value } as Selected<B>;
	} catch (error) {
		await stop();
		throw error;
	}
}

/** A branch may be a method that uses `this`. `Branch` reports one that is not a function. */
function bound(branches: Branches, name: string): Work<unknown> {
	const work = branches[name]!;
	return typeof work === "function" ? work.bind(branches) : work;
}

function first(tasks: ReadonlyMap<string, LocalTask<unknown>>, signal?: AbortSignal): Promise<[string, unknown]> {
	return new Promise((onValue, onError) => {
		const abort = (): void => onError(signal?.reason);
		const resolve = (winner: [string, unknown]): void => {
			signal?.removeEventListener("abort", abort);
			onValue(winner);
		};
		const reject = (error: unknown): void => {
			signal?.removeEventListener("abort", abort);
			onError(error);
		};
		listenForAbort(signal, abort);
		let left = tasks.size;
		const none = (): void =>
			reject(
				new SkeinError(
					"SKEIN_SYNC_EMPTY",
					"select has nothing to wait for: it has no branches, or every branch returned noMatch",
				),
			);
		if (left === 0) none();
		for (const [name, task] of tasks)
			task.then((value) => {
				if (value !== noMatch) return resolve([name, value]);
				left -= 1;
				if (left === 0) none();
			}, reject);
	});
}

/** The order is random, so that every branch which is ready can win. */
function shuffle(names: string[]): void {
	for (let last = names.length - 1; last > 0; last -= 1) {
		const other = Math.floor(realRandom.next() * (last + 1));
		[names[last], names[other]] = [names[other]!, names[last]!];
	}
}

type Results<W extends readonly Work<unknown>[]> = {
	-readonly [I in keyof W]: W[I] extends Work<infer T> ? Awaited<T> : never;
};

/**
 * Runs all at the same time, and returns their results in the order of the arguments. If some fail, the others still run to their
 * end, and then the first error is thrown.
 */
export async function join<const W extends readonly Work<unknown>[]>(...branches: W): Promise<Results<W>> {
	const tasks = branches.map((work) => new LocalTask(work));
	await Promise.all(tasks.map((task) => task.settled()));
	return (await Promise.all(tasks)) as Results<W>;
}

/** Like `join`, but the first error aborts the others, and is thrown when they have stopped. */
export async function tryJoin<const W extends readonly Work<unknown>[]>(...branches: W): Promise<Results<W>> {
	const tasks = branches.map((work) => new LocalTask(work));
	try {
		return (await Promise.all(tasks)) as Results<W>;
	} catch (error) {
		for (const task of tasks) task.abort(error);
		await Promise.all(tasks.map((task) => task.settled()));
		throw error;
	}
}

/**
 * Yields to the event loop once, so that timers, I/O and other tasks can run. Use it in long work that awaits nothing
 * else.
 */
export const yieldNow = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
