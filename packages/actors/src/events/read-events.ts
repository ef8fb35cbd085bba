/**
 * Buffers the events for one `eventsOf`. A reader that is too slow loses the oldest ones, and is notified of how many
 * it lost.
 */
import { LinkedQueue } from "@skein/kernel";
import type { Runtime } from "@skein/runtime";
import { identityOf } from "../identity/identity.js";
import { MAX_BATCH_BYTES, MAX_BUFFERED_VALUES } from "../topics/subscriptions.js";
import type { TopicBatch } from "../topics/topic-calls.js";
import type { EventBatch } from "./event-batches.js";
import { listenToActor } from "./listen-to-actor.js";

const MAX_BUFFERED_BYTES = 32 * 2 ** 20;

/** Yields batches until `signal` fires. The first one is empty, and says that the subscription has started. */
export async function* readEvents(
	runtime: Runtime,
	id: string,
	signal: AbortSignal,
): AsyncGenerator<TopicBatch, void, never> {
	const { entry, key } = identityOf(id)!;
	const unread = new UnreadEvents();
	let failure: { readonly error: unknown } | undefined;
	const onError = (error: unknown): void => {
		failure = { error };
		unread.wake();
	};
	const listening = listenToActor(runtime, { actor: entry, key, onBatch: (batch) => unread.add(batch), onError });
	signal.addEventListener("abort", () => unread.wake(), { once: true });
	try {
		await listening.ready;
		yield [[], 0];
		while (!signal.aborted) {
			if (!unread.isEmpty) yield unread.take();
			else if (failure !== undefined) throw failure.error;
			else
				await new Promise<void>((resolve) => {
					unread.wake = resolve;
				});
		}
	} finally {
		listening.close();
	}
}

class UnreadEvents {
	wake = (): void => undefined;
	readonly #values = new LinkedQueue<Uint8Array>();
	#bytes = 0;
	#dropped = 0;

	get isEmpty(): boolean {
		return this.#values.size + this.#dropped === 0;
	}

	add({ events, missed }: EventBatch): void {
		this.#dropped += missed;
		for (const { bytes } of events) {
			this.#values.push(bytes);
			this.#bytes += bytes.length;
		}
		for (; this.#values.size > MAX_BUFFERED_VALUES || this.#bytes > MAX_BUFFERED_BYTES; this.#dropped += 1)
			this.#shift();
		this.wake();
	}

	take(): TopicBatch {
		const [dropped, target] = [this.#dropped, this.#bytes - MAX_BATCH_BYTES];
		const values: Uint8Array[] = [];
		while (this.#values.size > 0 && this.#bytes > target) values.push(this.#shift());
		this.#dropped = 0;
		return [values, dropped];
	}

	#shift(): Uint8Array {
		const value = this.#values.shift()!;
		this.#bytes -= value.length;
		return value;
	}
}
