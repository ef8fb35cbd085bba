/**
 * Limits how many tells of a burst go to an address that the keyed actor may have left. Each of them would be refused with an error of its
 * own and sent again, which costs many times as much as its delivery.
 *
 * W1  after MAX_UNCONFIRMED_TELLS, further messages wait in the sender until one of the earlier ones has ended. If these were refused, that
 *     happens at the new address. The rest of the burst does not wait again.
 * W2  a message that waits has no timeout yet, so a thread that does not respond delays it by at most MAX_WAIT_MS.
 */
import type { CallAddress, Timer } from "@skein/kernel";
import type { LateAddress, ThreadOfNode } from "@skein/runtime/seam";

const MAX_UNCONFIRMED_TELLS = 256;
const MAX_WAIT_MS = 1_000;

export class TellWindow {
	/** How many tells may still be sent. Infinite while the address is confirmed, or is about to be. */
	#left = MAX_UNCONFIRMED_TELLS;
	#release: (() => void) | undefined;

	get isFull(): boolean {
		return this.#left <= 0;
	}

	countTell(): void {
		this.#left -= 1;
	}

	/** @param isIdle true if no other message is in flight, so that the next one starts another burst */
	onMessageEnd(isIdle: boolean): void {
		this.#left = isIdle ? MAX_UNCONFIRMED_TELLS : Number.POSITIVE_INFINITY;
		this.#release?.();
	}

	/** Makes later messages wait (W1), unless the actor is in the sender's own thread. */
	hold(address: LateAddress, thread: ThreadOfNode): void {
		this.#left = Number.POSITIVE_INFINITY;
		let awaited: CallAddress | undefined;
		let timer: Timer | undefined;
		let isReleased = false;
		let resume: () => void;
		const released = new Promise<void>((resolve) => {
			resume = resolve;
		});
		const release = (): void => {
			isReleased = true;
			this.#release = undefined;
			timer?.cancel();
			resume();
		};
		const expire = (): void => {
			if (address.address === awaited) release();
		};
		this.#release = release;
		address.use((to) => {
			if (isReleased) return undefined;
			if (to instanceof Error || (to.node === thread.node && to.receiver?.isIn(thread, to.key))) return void release();
			if (to !== awaited) {
				awaited = to;
				timer?.cancel();
				// The time counts from the end of the burst, because no response is read before that.
				timer = thread.clock.schedule(0, () => {
					timer = thread.clock.schedule(MAX_WAIT_MS, expire);
				});
			}
			return released;
		});
	}
}
