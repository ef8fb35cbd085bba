/**
 * Broadcasts cluster events to their readers. Each reader gets the events since it subscribed, and buffers a limited number of unread
 * ones.
 */
import type { ClusterEvent } from "@skein/cluster";

/** The maximum number of unread events per reader. The oldest ones are dropped. */
const MAX_UNREAD_VALUES = 10_000;

export class ClusterEvents {
	readonly #readers = new Set<EventReader>();
	readonly #onEvent: (() => void) | undefined;
	#isOver = false;

	constructor(onEvent?: () => void) {
		this.#onEvent = onEvent;
	}

	emit(event: ClusterEvent): void {
		this.#onEvent?.();
		for (const reader of this.#readers) reader.take(event);
	}

	read(): AsyncIterableIterator<ClusterEvent> {
		const reader = new EventReader((one) => this.#readers.delete(one));
		if (this.#isOver) reader.end();
		else this.#readers.add(reader);
		return reader;
	}

	/** Readers end after they have read the remaining events. */
	end(): void {
		this.#isOver = true;
		for (const reader of this.#readers) reader.end();
	}
}

class EventReader implements AsyncIterableIterator<ClusterEvent> {
	readonly #onEnd: (reader: EventReader) => void;
	#unread: ClusterEvent[] = [];
	/** The waiting readers, in order. */
	readonly #waiting: ((result: IteratorResult<ClusterEvent>) => void)[] = [];
	#isOver = false;

	constructor(onEnd: (reader: EventReader) => void) {
		this.#onEnd = onEnd;
	}

	take(event: ClusterEvent): void {
		const next = this.#waiting.shift();
		if (next !== undefined) next({ done: false, value: event });
		else if (this.#unread.push(event) > MAX_UNREAD_VALUES) this.#unread.shift();
	}

	end(): void {
		this.#isOver = true;
		this.#onEnd(this);
		for (const next of this.#waiting.splice(0)) next({ done: true, value: undefined });
	}

	next(): Promise<IteratorResult<ClusterEvent>> {
		const value = this.#unread.shift();
		if (value !== undefined) return Promise.resolve({ done: false, value });
		if (this.#isOver) return Promise.resolve({ done: true, value: undefined });
		return new Promise((resolve) => this.#waiting.push(resolve));
	}

	async return(): Promise<IteratorResult<ClusterEvent>> {
		this.#unread = [];
		this.end();
		return { done: true, value: undefined };
	}

	[Symbol.asyncIterator](): this {
		return this;
	}
}
