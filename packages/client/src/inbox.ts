/** Buffers the values of a stream or a subscription for its async iterator. */

export interface Inbox {
	readonly values: unknown[];
	readonly iterator: AsyncIterableIterator<unknown>;
	push(value: unknown): void;
	/** The iterator ends after the buffered values. It throws the error once, if there is one. */
	end(error?: Error, value?: unknown): void;
}

/**
 * @param onReturn called when the reader leaves
 * @param onRead called for each value that the reader takes
 */
export function createInbox(onReturn: () => void, onRead?: () => void): Inbox {
	const values: unknown[] = [];
	const readers: ((result: IteratorResult<unknown> | Promise<never>) => void)[] = [];
	let ending: [error?: Error | undefined, value?: unknown] | undefined;
	const deliver = (): void => {
		while (readers.length && values.length) {
			readers.shift()!({ done: false, value: values.shift() });
			onRead?.();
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
				deliver();
			}),
		async return(value) {
			values.length = 0;
			ending = [];
			deliver();
			onReturn();
			return { done: true, value };
		},
	};
	return {
		values,
		iterator,
		push(value) {
			values.push(value);
			deliver();
		},
		end(error, value) {
			ending ??= [error, value];
			deliver();
		},
	};
}
