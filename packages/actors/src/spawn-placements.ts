/**
 * Chooses the nodes for the instances of one home's actors. Actors that start together share the requests to the scheduler.
 *
 * P1  a restart waits for a cordoned node as it waits for a stopping one, so that maintenance ends no actor.
 * P2  a request ends when no actor waits for it any longer.
 * P3  if all nodes are stopping, a request fails unless a node has it already.
 */
import { type Clock, isDueToCordon, isSkeinError, SkeinError, warnOnce } from "@skein/kernel";
import type { RegisteredFunction } from "@skein/registry";
import type { Runtime } from "@skein/runtime";
import type { PlacerOptions } from "@skein/runtime/seam";
import { actorGone, describeLastNode } from "./actor-call.js";
import { chooseNode, waitForNode } from "./choose-node.js";
import type { HomeActor } from "./home-actor.js";
import { isLastNode } from "./identity/node-names.js";

/** For how many actors that start in one turn of the event loop the scheduler chooses a node. The others go to the same nodes. */
const MAX_PLACEMENTS_PER_TURN = 64;
/** How many nodes or threads may disappear while they load the class. */
const MAX_ATTEMPTS = 3;

interface Home {
	readonly runtime: Runtime;
	readonly clock: Clock;
	/** The name of its node. */
	readonly home: string;
	/** @internal */
	find(id: string): HomeActor | undefined;
}

interface Request {
	readonly node: Promise<string>;
	readonly actors: HomeActor[];
}

interface Batch {
	readonly requests: Request[];
	count: number;
}

export class SpawnPlacements {
	readonly #home: Home;
	/** The batches of this turn of the event loop, by the options of `place()` and then by class. */
	readonly #batches = new Map<PlacerOptions, Map<RegisteredFunction, Batch>>();
	/** For each actor that waits for its node, the function that ends the wait. */
	readonly #waiting = new Map<HomeActor, (error: Error) => void>();
	/** Those of them that wait for a cordoned node (P1). */
	readonly #stalled = new Set<HomeActor>();
	/** The same options with `waitForNodes`. Equal options must be one object to share a batch. */
	readonly #patient = new WeakMap<PlacerOptions, PlacerOptions>();

	constructor(home: Home) {
		this.#home = home;
	}

	/** True if this is the only node, and it takes calls. */
	get hasNoChoice(): boolean {
		const nodes = this.#home.runtime.nodes();
		return nodes.length === 1 && nodes[0]!.threads > 0 && nodes[0]!.draining !== true && nodes[0]!.taints.length === 0;
	}

	/** Resolves with the name of the node. */
	async choose(actor: HomeActor, entry: RegisteredFunction): Promise<string> {
		const { words } = actor.request;
		try {
			return await this.#waitFor(actor, entry, words);
		} catch (error) {
			if (actor.generation === 0 || !isSkeinError(error, "SKEIN_UNSCHEDULABLE")) throw error;
			// An actor that names its node may never see that name again.
			if (words.node !== undefined || !isDueToCordon(error)) {
				warnOnce(`an actor cannot restart: ${error.message}`, error.code, entry.id);
				throw error;
			}
			if (!this.#patient.has(words)) this.#patient.set(words, { ...words, waitForNodes: true });
			this.#stalled.add(actor);
			return await this.#waitFor(actor, entry, this.#patient.get(words)!);
		} finally {
			this.#waiting.delete(actor);
			this.#stalled.delete(actor);
		}
	}

	/** @internal Whether the restart of the actor waits for a cordoned node. */
	isStalled(id: string): boolean {
		const actor = this.#home.find(id);
		if (actor?.phase !== "starting" || actor.session !== undefined) return false;
		if (this.#waiting.has(actor) || actor.tree === undefined) return this.#stalled.has(actor);
		// It has not asked for a node yet, because its supervisor may wait for a sibling.
		return this.#stalled.values().some(({ tree }) => tree === actor.tree);
	}

	/** Makes `choose` reject with SKEIN_ACTOR_GONE, if the actor still waits for its node. */
	cancel(actor: HomeActor): void {
		this.#waiting.get(actor)?.(actorGone(actor.request.id));
	}

	#waitFor(actor: HomeActor, entry: RegisteredFunction, placement: PlacerOptions): Promise<string> {
		return new Promise((resolve, reject) => {
			this.#waiting.set(actor, reject);
			if (actor.isOver) this.cancel(actor);
			else this.#join(actor, entry, placement).then(resolve, reject);
		});
	}

	/** If many actors start together, the later ones go round-robin to the nodes of the first ones. */
	#join(actor: HomeActor, entry: RegisteredFunction, placement: PlacerOptions): Promise<string> {
		if (this.#batches.size === 0) setImmediate(() => this.#batches.clear());
		const byClass = this.#batches.get(placement) ?? new Map<RegisteredFunction, Batch>();
		const batch = byClass.get(entry) ?? { requests: [], count: 0 };
		this.#batches.set(placement, byClass.set(entry, batch));
		const at = placement.local === true || this.hasNoChoice ? 0 : batch.count % MAX_PLACEMENTS_PER_TURN;
		batch.count += 1;
		if (batch.requests[at] === undefined) {
			const actors = [actor];
			batch.requests[at] = { actors, node: this.#request(entry, placement, () => this.#findError(actors)) };
		} else batch.requests[at].actors.push(actor);
		return batch.requests[at].node;
	}

	async #request(
		entry: RegisteredFunction,
		placement: PlacerOptions,
		findError: () => Error | undefined,
		attempts = MAX_ATTEMPTS,
	): Promise<string> {
		const { runtime, clock } = this.#home;
		const refusal = findError();
		if (refusal !== undefined) throw refusal;
		// The timeout is meant for calls. A node that responds late must not end the actor, so here it limits only the wait for capacity.
		const { timeout = 0, ...where } = placement;
		try {
			const located = chooseNode(runtime, entry, timeout === 0 ? where : { pendingTimeout: timeout, ...where });
			await waitForNode(clock, entry.id, located, () => (located.status === "pending" ? findError() : undefined));
			return (await located) as string;
		} catch (error) {
			if (isSkeinError(error, "SKEIN_PENDING_TIMEOUT") && timeout !== 0 && where.pendingTimeout === undefined)
				throw new SkeinError("SKEIN_TASK_DEADLINE", error.message, { cause: error });
			// No code of the actor has run, so the request can be retried.
			if (isSkeinError(error, "SKEIN_TASK_LOST") && attempts > 1)
				return this.#request(entry, placement, findError, attempts - 1);
			throw error;
		}
	}

	/** Returns the error that ends the request of these actors (P2, P3). */
	#findError(actors: readonly HomeActor[]): SkeinError | undefined {
		const { runtime, home } = this.#home;
		const { id, entry, words } = actors[0]!.request;
		if (!actors.some((actor) => this.#waiting.has(actor))) return actorGone(id);
		if (words.local === true || words.waitForNodes === true || !isLastNode(runtime)) return undefined;
		return new SkeinError("SKEIN_NODE_DRAINING", `the actor ${entry} cannot start: ${describeLastNode(home)}`);
	}
}
