/**
 * A connection has the links to one other node, if there are any. There may be two if both nodes have dialled. Calls then use the first
 * one, and the other one is a reserve.
 */
import type { ControlMessage, Link } from "@skein/kernel";

export class Connection {
	readonly #links: Link[] = [];
	#goodbye: ControlMessage | undefined;

	/** The link that calls use. */
	get link(): Link | undefined {
		return this.#links[0];
	}

	add(link: Link): void {
		this.#links.push(link);
		if (this.#goodbye !== undefined) link.control(this.#goodbye);
	}

	remove(link: Link): void {
		const at = this.#links.indexOf(link);
		if (at >= 0) this.#links.splice(at, 1);
	}

	/** It does nothing if there is no link. */
	tell(message: ControlMessage): void {
		if (message.kind === "goodbye") {
			// The peer's calls may use any link, and it must know why that one closes.
			this.#goodbye = message;
			for (const link of this.#links) link.control(message);
		} else this.link?.control(message);
	}

	close(): Promise<unknown> {
		return Promise.all(this.#links.map((link) => link.close()));
	}
}
