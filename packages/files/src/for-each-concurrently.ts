/** Runs a function for each item, with bounded concurrency. */

/** After an error, no further item starts. The first error is thrown when those in progress have ended. */
export async function forEachConcurrently<T>(
	items: readonly T[],
	concurrency: number,
	work: (item: T) => Promise<unknown>,
): Promise<void> {
	const queue = items.values();
	const errors: unknown[] = [];
	const worker = async (): Promise<void> => {
		for (const item of queue) {
			if (errors.length > 0) return;
			await work(item).catch((error) => errors.push(error));
		}
	};
	await Promise.all(Array.from({ length: concurrency }, worker));
	if (errors.length > 0) throw errors[0];
}
