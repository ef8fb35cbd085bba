/**
 * Reports that an unresponsive actor was restarted, or that an actor has moved, in `runtime.events()` of its node and of all linked nodes.
 */
import { distributed } from "@skein/registry";
import type { Runtime } from "@skein/runtime";
import { callAt, currentService, type NodeService } from "@skein/runtime/seam";

export interface ReplacedActor {
	/** The name of its node. */
	readonly node: string;
	readonly reason: string;
	/** Set if the actor has moved there. Releases before 0.3.0 do not read it. */
	readonly hasMoved?: boolean;
}

interface HasReplaced extends NodeService {
	readonly replaced: ReplacedActors;
}

const notifyReplaced = distributed(
	{ id: "skein/actors/replaced", module: import.meta.url, service: "actors" },
	(actors: readonly ReplacedActor[]): void => currentService<HasReplaced>().replaced.receive(actors),
);

const NOTIFY = { timeout: "5s", background: true } as const;

export class ReplacedActors {
	readonly #runtime: () => Runtime;
	/** The other nodes have not been notified of these actors yet. */
	readonly #unsent: ReplacedActor[] = [];

	constructor(runtime: () => Runtime) {
		this.#runtime = runtime;
	}

	/** Called on the node of the actor. */
	add(actor: ReplacedActor): void {
		this.receive([actor]);
		if (this.#unsent.push(actor) === 1) void this.#notifyOthers();
	}

	receive(actors: readonly ReplacedActor[]): void {
		for (const { node, reason, hasMoved } of actors) this.#runtime().noteReplaced(node, reason, hasMoved);
	}

	/**
	 * Notifies the other nodes until the list is empty. Many actors may wait for the same broken server. So the actors that are
	 * added while a message is in flight are sent together, in the next message.
	 */
	async #notifyOthers(): Promise<void> {
		const runtime = this.#runtime();
		while (this.#unsent.length > 0) {
			const batch = [...this.#unsent];
			const links = new Set(runtime.links());
			const others = runtime.nodes().filter(({ instance = "" }) => links.has(instance));
			// Nodes older than 0.3.0 do not know the function.
			await Promise.all(
				others.map(({ name }) =>
					callAt({ node: name }, NOTIFY, runtime.place()).spawnFn(notifyReplaced, batch).outcome(),
				),
			);
			this.#unsent.splice(0, batch.length);
		}
	}
}
