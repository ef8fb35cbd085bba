/**
 * Waits for the frames of a ring between two worker threads.
 *
 * F1  the reader says that it sleeps before it polls for the last time, and the writer publishes before it calls `wakePeer`.
 * F2  the reader yields to the event loop between two rounds, however fast the writer is.
 */
import { nextTurn } from "@skein/kernel";
import { WORD } from "./ring-memory.js";
import type { RingReader } from "./ring-reader.js";
import { SpinPolicy } from "./spin-policy.js";
import { Spinner } from "./spinner.js";

/** Calls `poll` whenever frames may have arrived, until it returns true. */
export async function followRing(ring: RingReader, poll: () => boolean): Promise<void> {
	const { words } = ring.memory;
	let resume = (): void => undefined;
	const spinner = new Spinner(ring, () => resume(), new SpinPolicy());
	while (!poll()) {
		if (spinner.start()) {
			await new Promise<void>((resolve) => (resume = resolve));
			continue;
		}
		Atomics.store(words, WORD.sleep, 1);
		if (poll()) return;
		const { async, value } = Atomics.waitAsync(words, WORD.sleep, 1);
		await (async ? value : new Promise<void>(nextTurn));
	}
}

/** Makes the reader poll. That costs little unless it sleeps. */
export function wakePeer(words: Int32Array): void {
	if (Atomics.exchange(words, WORD.sleep, 0) !== 0) Atomics.notify(words, WORD.sleep);
}
