/** Tells the readers of `runtime.events()`, on the node of an actor and on all that it has links to, that an actor did not answer and begins anew, or that it has moved. */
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

const tellReplaced = distributed(
	{ id: "skein/actors/replaced", module: import.meta.url, service: "actors" },
	(actors: readonly ReplacedActor[]): void => currentService<HasReplaced>().replaced.hear(actors),
);

const TELLING = { timeout: "5s", background: true } as const;

export class ReplacedActors {
	readonly #runtime: () => Runtime;
	/** The other nodes have not been told about these actors yet. */
	readonly #untold: ReplacedActor[] = [];

	constructor(runtime: () => Runtime) {
		this.#runtime = runtime;
	}

	/** Called on the node of the actor. */
	add(actor: ReplacedActor): void {
		this.hear([actor]);
		if (this.#untold.push(actor) === 1) void this.#tellOthers();
	}

	hear(actors: readonly ReplacedActor[]): void {
		for (const { node, reason, hasMoved } of actors) this.#runtime().noteReplaced(node, reason, hasMoved);
	}

	/**
	 * Tells the other nodes until the list is empty. Many actors may wait for the same broken server. So the actors that are
	 * added while a message is on its way are sent together, in the next message.
	 */
	async #tellOthers(): Promise<void> {
		const runtime = this.#runtime();
		while (this.#untold.length > 0) {
			const news = [...this.#untold];
			const links = new Set(runtime.links());
			const others = runtime.nodes().filter(({ instance = "" }) => links.has(instance));
			// Nodes older than 0.3.0 do not know the function.
			await Promise.all(
				others.map(({ name }) =>
					callAt({ node: name }, TELLING, runtime.place()).spawnFn(tellReplaced, news).outcome(),
				),
			);
			this.#untold.splice(0, news.length);
		}
	}
}
