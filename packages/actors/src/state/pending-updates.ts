/** The updates of one actor whose callbacks have not finished, and the saves and clears that wait for the values which they leave. */
export class PendingUpdates {
	readonly waiting: Set<() => unknown> = new Set();
	#count = 0;

	add(): void {
		this.#count += 1;
	}

	/** Returns true if that was the last update. The waiters are then called in order. */
	finish(): boolean {
		this.#count -= 1;
		if (this.#count > 0) return false;
		for (const take of this.waiting) take();
		return true;
	}
}

export interface Deferred<T> {
	/** Computes the value now, unless that has happened. */
	take(): Promise<T>;
	cancel(): void;
}

/**
 * Computes a value once: now if no update is pending, or else when the last one has finished or the value is taken. A later save
 * encodes at once if no update is pending, so an earlier clear must have reset its field by then.
 */
export function afterUpdates<T>(updates: PendingUpdates | undefined, compute: () => T | Promise<T>): Deferred<T> {
	let value: Promise<T> | undefined;
	const cancel = (): void => void updates?.waiting.delete(take);
	const take = (): Promise<T> => {
		cancel();
		value ??= (async () => compute())();
		// The error is reported when the value is taken.
		value.catch(() => undefined);
		return value;
	};
	if (updates === undefined) void take();
	else updates.waiting.add(take);
	return { take, cancel };
}
