/** What one connection may use. It asks its session once for each actor, and does not remember refusals. */
import { afterMicrotasks } from "@skein/kernel";
import type { Grant, Session } from "../sessions.js";

/** Beyond this, the least recently used actor is authorized again at its next use. */
const MAX_GRANTS = 256;

export class SocketAccess {
	/** Set by `use`, which precedes all requests. */
	session!: Session;
	readonly #grants = new Map<string, Promise<Grant>>();

	/**
	 * Takes new credentials. Actors that were granted stay so.
	 * @param onReady called after the refusals of the old credentials, so that the client can repeat those calls in order
	 */
	use(session: Session, onReady: () => void): void {
		this.session = session;
		void Promise.allSettled(this.#grants.values()).then(() => afterMicrotasks(onReady));
	}

	/** All requests for an actor await the same promise, which keeps them in order. */
	actor(id: string, key: string): Promise<Grant> {
		const name = `${id.length} ${id}${key}`;
		let grant = this.#grants.get(name);
		if (grant === undefined) {
			grant = this.session.actor(id, key);
			grant.catch(() => this.#grants.delete(name));
		}
		this.#grants.delete(name);
		this.#grants.set(name, grant);
		if (this.#grants.size > MAX_GRANTS) this.#grants.delete(this.#grants.keys().next().value!);
		return grant;
	}
}
