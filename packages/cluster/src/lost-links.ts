/**
 * Finds out whether a node has probably lost the network, and not only some other nodes. In this case, most of its
 * links are lost at nearly the same time.
 */
import { isSkeinError } from "@skein/kernel";

/** The maximum number of milliseconds between the first and the last link that are lost together. */
const LOSS_WINDOW_MS = 10_000;

export class LostLinks {
	#times: number[] = [];

	/**
	 * This is called when a link was lost.
	 * @param left the number of links that still exist
	 * @returns true if most links are lost. After that, the counting starts again
	 */
	isMajorityLost(now: number, left: number): boolean {
		this.#times = this.#times.filter((time) => now - time <= LOSS_WINDOW_MS);
		this.#times.push(now);
		if (this.#times.length <= left) return false;
		this.#times = [];
		return true;
	}
}

const SILENCE = "SKEIN_LINK_TIMEOUT";

/**
 * Says whether a link ended because one of its two sides received nothing from the other. A node whose process has ended
 * is reported with another error. An error that the peer has sent has the code of the peer's own error in its details.
 */
export const isSilence = (error: Error): boolean =>
	isSkeinError(error, SILENCE) || (isSkeinError(error, "SKEIN_LINK_CLOSED") && error.details.code === SILENCE);
