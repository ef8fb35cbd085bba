/** Buffers the values of a stream or a subscription for its async iterator. */

export interface Inbox {
	readonly iterator: AsyncIterableIterator<unknown>;
	/** Returns how many values are unread. */
	push(value: unknown): number;
	/** Drops all but the newest `max` values, and returns how many. */
	trim(max: number): number;
	/** The iterator ends after the buffered values. It throws the error once, if there is one. */
	end(error?: Error, value?: unknown): void;
}

/**
 * @param onReturn called when the reader leaves
 * @param onRead called for each value that the reader takes
 */
export function createInbox(onReturn: () => void, onRead?: () => void): Inbox {
	// `shift` would take linear time after a large burst.
	const values = new Map<number, unknown>();
	let first = 0;
	const readers: ((result: IteratorResult<unknown> | Promise<never>) => void)[] = [];
	let ending: [error?: Error | undefined, value?: unknown] | undefined;
	const give = (value: unknown): void => {
		readers.shift()!({ done: false, value });
		onRead?.();
	};
	const flush = (): void => {
		while (readers.length && values.size) {
			give(values.get(first));
			values.delete(first++);
		}
		while (readers.length && ending) {
			const [error, value] = ending;
			ending = [];
			readers.shift()!(error ? Promise.reject(error) : { done: true, value });
		}
	};
	const iterator: AsyncIterableIterator<unknown> = {
		[Symbol.asyncIterator]: () => iterator,
		next: () =>
			new Promise((resolve) => {
				readers.push(resolve);
				flush();
			}),
		async return(value) {
			values.clear();
			ending = [];
			flush();
			onReturn();
			return { done: true, value };
		},
	};
	return {
		iterator,
		push(value) {
			// A reader waits only while nothing is buffered.
			if (readers.length) give(value);
			else values.set(first + values.size, value);
			return values.size;
		},
		trim(max) {
			const before = first;
			while (values.size > Math.max(max, 0)) values.delete(first++);
			return first - before;
		},
		end(error, value) {
			ending ??= [error, value];
			flush();
		},
	};
}
