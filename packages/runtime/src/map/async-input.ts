/**
 * Opens an async input so that `return` closes it at once. The iterators of streams handle `return` only after a pending
 * `next`, which a map nearly always has. An idle socket or stdin would stay open and keep the process alive.
 */
import type { Readable } from "node:stream";

export function openAsyncInput(input: AsyncIterable<unknown>): AsyncIterator<unknown> {
	if (typeof (input as Partial<ReadableStream>).getReader === "function") return openWebStream(input as ReadableStream);
	const iterator = input[Symbol.asyncIterator]();
	if (!isDestroyable(input)) return iterator;
	// The iterator listens only from its first `next`, at the end of this turn. It then throws an earlier error, too.
	input.on("error", () => undefined);
	return {
		next: () => iterator.next(),
		return: async () => {
			input.destroy();
			return (await iterator.return?.()) ?? { done: true, value: undefined };
		},
	};
}

/** Destroying the request of a server would close its socket before the response is sent. */
export function isDestroyable(input: object): input is Readable {
	const { pipe, destroy, httpVersion, method } = input as Record<string, unknown>;
	const isServerRequest = httpVersion !== undefined && typeof method === "string";
	return typeof pipe === "function" && typeof destroy === "function" && !isServerRequest;
}

function openWebStream(stream: ReadableStream): AsyncIterator<unknown> {
	const reader = stream.getReader();
	return {
		next: async () => {
			const step = await reader.read().catch((error: unknown) => {
				reader.releaseLock();
				throw error;
			});
			if (step.done) reader.releaseLock();
			return step as IteratorResult<unknown>;
		},
		return: async () => {
			const cancelled = reader.cancel();
			reader.releaseLock();
			return { done: true, value: await cancelled };
		},
	};
}
