/** What one connection may use. It asks its session once for each actor. */
import { afterMicrotasks, BoundedMap, isSkeinError } from "@skein/kernel";
import type { Grant, Session } from "../sessions.js";

/** Beyond this, the least recently used actor is authorized again at its next use. */
const MAX_GRANTS = 256;

export class SocketAccess {
	/** Set by `use`, which precedes all requests. */
	session!: Session;
	readonly #grants = new BoundedMap<string, Promise<Grant>>(MAX_GRANTS);
	/**
	 * Only for a client that repeats a refused call with a new token. Its refusals last until then, because a call that
	 * it has sent meanwhile would overtake the repeated one.
	 */
	#refused: Set<string> | undefined;

	/**
	 * Takes new credentials. Actors that were granted stay so.
	 * @param onReady called after the refusals of the old credentials, so that the client can repeat those calls in order
	 */
	use(session: Session, renews: boolean, onReady: () => void): void {
		this.session = session;
		void Promise.allSettled(this.#grants.values()).then(() => {
			for (const name of this.#refused ?? []) this.#grants.delete(name);
			this.#refused = renews ? new Set() : undefined;
			afterMicrotasks(onReady);
		});
	}

	/** All requests for an actor await the same promise, which keeps them in order. */
	actor(id: string, key: string): Promise<Grant> {
		const name = `${id.length} ${id}${key}`;
		let grant = this.#grants.get(name);
		if (grant === undefined) {
			grant = this.session.actor(id, key);
			grant.catch((error: unknown) => {
				if (this.#refused !== undefined && isSkeinError(error, "SKEIN_GATEWAY_ACCESS")) this.#refused.add(name);
				else this.#grants.delete(name);
			});
		}
		this.#grants.delete(name);
		this.#grants.set(name, grant);
		return grant;
	}
}
