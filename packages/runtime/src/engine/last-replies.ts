/**
 * Lets the peers of a stopping node read its last replies. A drained node still admits calls with a key, such as a burst of messages for an
 * actor that has left. Their caller sends them elsewhere only if it gets their refusals, or if the node has not read them.
 */
import { type Clock, type Link, waitAtMost } from "@skein/kernel";
import type { LinkRouter } from "./link-router.js";

const POLL_MS = 100;

export class LastReplies {
	readonly #routers: ReadonlyMap<Link, LinkRouter>;
	readonly #clock: Clock;
	/** For the links that had no work when the node began to stop: the number of their calls until then. */
	readonly #idleAt = new Map<LinkRouter, number>();

	/** @param routers those of the open links, now and later */
	constructor(routers: ReadonlyMap<Link, LinkRouter>, clock: Clock) {
		this.#routers = routers;
		this.#clock = clock;
		for (const router of routers.values()) if (!router.hasWork) this.#idleAt.set(router, router.read);
	}

	/** Waits until no caller is blocked, as one is while it sends a burst. The node still serves the others. */
	async awaitCallers(deadline: number): Promise<void> {
		await Promise.all(this.#inUse().map(([link]) => this.#awaitPong(link, deadline, () => true)));
	}

	/** Reads no further calls, and waits until the callers have the replies to the others. The links must be closed next. */
	async finish(deadline: number): Promise<void> {
		for (const router of this.#routers.values()) router.ignoreCalls();
		await Promise.all(this.#inUse().map(([link, router]) => this.#awaitPong(link, deadline, () => !router.hasWork)));
	}

	#inUse(): [Link, LinkRouter][] {
		return [...this.#routers].filter(([, router]) => router.read !== (this.#idleAt.get(router) ?? 0));
	}

	/** A pong says that the peer has read all earlier frames. A congested peer sends none, so the ping is repeated. */
	async #awaitPong(link: Link, deadline: number, mayPing: () => boolean): Promise<void> {
		const clock = this.#clock;
		let onPong!: () => void;
		const done = new Promise<true>((resolve) => {
			onPong = () => resolve(true);
		});
		void link.closed.then(onPong);
		const ping = (): void => (link.ping === undefined ? onPong() : link.ping(onPong));
		while (clock.now() < deadline) {
			if (mayPing()) ping();
			if (await waitAtMost(clock, POLL_MS, done)) return;
		}
	}
}
