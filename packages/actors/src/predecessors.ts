/** Lets the next instances of a spawned actor know which tells of earlier ones were in flight when they ended (identity/sent-tells.ts). */
import type { Runtime } from "@skein/runtime";
import type { Predecessor } from "./actor-call.js";
import type { HomeActor } from "./home-actor.js";
import { RETENTION_MS } from "./identity/tell-reports.js";

interface Retained {
	readonly predecessor: Predecessor;
	/** A node that has restarted under the same name does not have the tells. */
	readonly instance: string | undefined;
	readonly expiry: number;
}

export class Predecessors {
	readonly #runtime: Runtime;
	/** The latest report of each thread. It covers the earlier ones. */
	readonly #retained = new WeakMap<HomeActor, Retained[]>();

	constructor(runtime: Runtime) {
		this.#runtime = runtime;
	}

	add(actor: HomeActor, predecessor: Predecessor): void {
		const { node, key } = predecessor;
		const others = this.#current(actor).filter((one) => one.predecessor.node !== node || one.predecessor.key !== key);
		const expiry = this.#runtime.clock.now() + RETENTION_MS;
		this.#retained.set(actor, [...others, { predecessor, instance: this.#instanceOf(node), expiry }]);
	}

	/** Returns undefined if no tells can be in flight. */
	of(actor: HomeActor): Predecessor[] | undefined {
		const current = this.#current(actor);
		return current.length === 0 ? undefined : current.map(({ predecessor }) => predecessor);
	}

	#current(actor: HomeActor): Retained[] {
		const isCurrent = ({ predecessor, instance, expiry }: Retained): boolean =>
			this.#runtime.clock.now() < expiry && this.#instanceOf(predecessor.node) === instance;
		return this.#retained.get(actor)?.filter(isCurrent) ?? [];
	}

	#instanceOf(node: string): string | undefined {
		return this.#runtime.nodes().find(({ name }) => name === node)?.instance;
	}
}
