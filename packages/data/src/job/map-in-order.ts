/** Runs asynchronous work for the items of an input, with limits, and yields the results in the order of the input. */

export interface Limits {
	/** How many items may be in progress. It is asked before each start. */
	readonly running: () => number;
	/** How many items may be started and not yet read. Default: as many as may be in progress. */
	readonly ahead?: number;
	/** Ends a wait for the input. */
	readonly signal: AbortSignal;
}

/** After a failure nothing more is started, and the reader gets the results before it. The caller stops what is in progress. */
export async function* mapInOrder<T, R>(
	input: AsyncIterable<T> | Iterable<T>,
	work: (item: T) => Promise<R>,
	{ running: limit, ahead, signal }: Limits,
): AsyncGenerator<R> {
	const unread: Promise<R>[] = [];
	const waiting: (() => void)[] = [];
	let running = 0;
	let isOver = false;
	const changed = (): Promise<void> => new Promise((resolve) => waiting.push(resolve));
	const notify = (): void => {
		for (const resolve of waiting.splice(0)) resolve();
	};
	const stop = (): void => {
		isOver = true;
		notify();
	};
	const add = (result: Promise<R>): void => {
		running += 1;
		unread.push(result);
		result.then(() => {
			running -= 1;
			notify();
		}, stop);
		notify();
	};
	const pull = async (): Promise<void> => {
		for await (const item of input) {
			if (!isOver) add(work(item));
			while (!isOver && (running >= limit() || unread.length >= Math.max(ahead ?? 0, limit()))) await changed();
			if (isOver) return;
		}
	};
	signal.throwIfAborted();
	signal.addEventListener("abort", stop);
	pull().then(stop, (error: unknown) => add(Promise.reject(error)));
	try {
		for (;;) {
			while (unread.length === 0 && !isOver) await changed();
			signal.throwIfAborted();
			if (unread.length === 0) return;
			yield await unread[0]!;
			void unread.shift();
			notify();
		}
	} finally {
		signal.removeEventListener("abort", stop);
		stop();
	}
}

export async function collect<T>(items: AsyncIterable<T>): Promise<T[]> {
	const all: T[] = [];
	for await (const item of items) all.push(item);
	return all;
}
