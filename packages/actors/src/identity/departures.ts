/**
 * Lets actors by identity leave this node: some for nodes that have joined, and all when this one drains, also those that nobody calls.
 *
 * D1  an actor of a node that drains begins elsewhere when it has ended here, and only a few begin at the same time.
 * D2  the node does not wait for actors that no other node takes. They begin with their next call.
 */
import { type Clock, wait } from "@skein/kernel";
import type { Runtime } from "@skein/runtime";
import { withOptions } from "@skein/runtime/seam";
import { type ActorEntry, learnClass } from "../actor-call.js";
import type { ActorHome } from "../actor-home.js";
import { entryOf, identityOf } from "./identity.js";
import { countIdentities, type IdentityAnswers, moveIdentity, type Remains } from "./identity-calls.js";
import { type NodeNames, planMoves } from "./node-names.js";

export interface DeparturesOptions {
	readonly runtime: Runtime;
	readonly clock: Clock;
	readonly home: ActorHome;
	readonly nodes: NodeNames;
	readonly here: Pick<IdentityAnswers, "find" | "move">;
	/** The actors that live here or begin to, with the numbers of their threads. */
	readonly living: ReadonlyMap<string, Promise<number>>;
	/** False if that member has another actor store, to which no state would follow. */
	readonly sharesStore: (member: string) => boolean;
	readonly ownerOf: (id: string) => string;
	/** Called when an actor has moved from here to that node. */
	readonly onMoved: (node: string, reason: string) => void;
}

const AT_ONCE = 32;
/** The milliseconds between two checks whether another node is still there. */
const LOOK = 100;
/** If no node has taken an actor after so many milliseconds, this one no longer waits for those of its class. */
const TIME_TO_BEGIN = 2_000;

export class Departures {
	readonly mover: ActorMover;
	readonly #options: DeparturesOptions;

	constructor(options: DeparturesOptions) {
		const { clock, nodes, living } = options;
		this.#options = options;
		this.mover = new ActorMover({
			clock,
			self: nodes.self,
			members: () => nodes.members().filter(options.sharesStore),
			living: () => living.keys(),
			count: (member) => nodes.at(member).spawnFn(countIdentities),
			move: (id, to) => this.#give(id, to),
		});
	}

	/** The node ends, and its actors do. Resolves when they live on other nodes. */
	follow(): Promise<void> {
		return this.#leave([...this.#options.living.keys()], () => undefined);
	}

	/** The node stays, and takes no new calls. Resolves when those of the actors live on other nodes that one of them takes. */
	async vacate(ids: readonly string[]): Promise<void> {
		const { nodes, sharesStore } = this.#options;
		const unfit = nodes.members().filter((member) => member === nodes.self || !sharesStore(member));
		const exclude = [...unfit.map((member) => nodes.nameOf(member)!), ...nodes.others()];
		const taken = new Set<string>();
		for (const entry of new Set(ids.map((id) => identityOf(id)!.entry))) {
			if (await this.#fits(entry, exclude)) taken.add(entry);
		}
		await this.#leave(
			ids.filter((id) => taken.has(identityOf(id)!.entry)),
			(id, key) => nodes.thread(key).spawnFn(entryOf(id), ["move", id, true]).outcome(),
		);
	}

	get remains(): Remains {
		const { runtime, home, living } = this.#options;
		return { actors: living.size, calls: runtime.nodes()[0]!.running - home.identityStays };
	}

	/** @param end ends an actor in its thread */
	async #leave(ids: readonly string[], end: (id: string, key: number) => unknown): Promise<void> {
		const { home } = this.#options;
		const late = new Set<string>();
		const queues = Array.from({ length: AT_ONCE }, () => Promise.resolve());
		await Promise.all(
			ids.map(async (id, at) => {
				const key = await this.#threadOf(id);
				if (key === undefined) return;
				await Promise.all([new Promise((told) => home.watch(id, told)), end(id, key)]);
				queues[at % AT_ONCE] = queues[at % AT_ONCE]!.then(() => this.#begin(id, late));
			}),
		);
		await Promise.all(queues);
	}

	/** @param late the classes for which the node no longer waits */
	async #begin(id: string, late: Set<string>): Promise<void> {
		const { nodes, here, clock } = this.#options;
		const { id: entry, module } = learnClass(identityOf(id)!.entry);
		if (late.has(entry) || !nodes.hasOthers) return;
		const begun = here.find({ id, module, isMissed: true }).then(
			(address) => this.#sayMoved(id, address!.node),
			// The next caller tries again, and gets the error.
			() => true,
		);
		// The other nodes may begin to drain meanwhile.
		for (let waited = 0; waited < TIME_TO_BEGIN && nodes.hasOthers; waited += LOOK) {
			if (await Promise.race([begun, wait(clock, LOOK)])) return;
		}
		late.add(entry);
	}

	/** Asks the owner of the id to let the actor move from here to another node, if the scheduler would place it there. */
	async #give(id: string, to: string): Promise<boolean> {
		const { runtime, nodes, here, ownerOf } = this.#options;
		const key = await this.#threadOf(id);
		if (key === undefined) return false;
		const { id: entry, module } = learnClass(identityOf(id)!.entry);
		const exclude = runtime.nodes().flatMap(({ name }) => (name === nodes.nameOf(to) ? [] : [name]));
		if (!(await this.#fits(entry, exclude))) return false;
		const move = { id, module, from: { host: nodes.self, key }, to };
		const owner = ownerOf(id);
		const hasMoved = await (owner === nodes.self ? here.move(move) : nodes.at(owner).spawnFn(moveIdentity, move));
		return hasMoved && this.#sayMoved(id, nodes.nameOf(to) ?? to);
	}

	/** Whether the scheduler would place an actor of the class on a node without one of these names. */
	async #fits(entry: string, exclude: readonly string[]): Promise<boolean> {
		const by = withOptions(this.#options.runtime.place(), { exclude, timeout: TIME_TO_BEGIN });
		return (await by.spawnFn(learnClass(entry).fn as ActorEntry, ["locate"]).outcome()).status === "ok";
	}

	/** Undefined if the actor does not live here. */
	#threadOf(id: string): Promise<number | undefined> | undefined {
		return this.#options.living.get(id)?.catch(() => undefined);
	}

	#sayMoved(id: string, node: string): true {
		const { entry, key } = identityOf(id)!;
		this.#options.onMoved(node, `${entry} ${JSON.stringify(key)} has moved to this node`);
		return true;
	}
}

export interface MoverOptions {
	readonly clock: Clock;
	/** Returns the instances of the nodes on which such actors live, this one among them. */
	readonly members: () => readonly string[];
	readonly self: string;
	/** Returns the ids of the actors that live here. */
	readonly living: () => Iterable<string>;
	/** Resolves with the number of actors on that node. */
	readonly count: (member: string) => PromiseLike<number>;
	/** Resolves with true if the actor has moved. */
	readonly move: (id: string, to: string) => PromiseLike<boolean>;
}

/** Several nodes often join together. In milliseconds. */
const SETTLING = 2_000;
const MOVES_AT_ONCE = 4;

/**
 * Gives actors of this node to nodes that have joined, until all have about the same number.
 *
 * V1  an actor moves between two messages. Its states are saved before, and those who call it meanwhile wait.
 * V2  only a few move at the same time, and none whose state would be lost: one without saved states, with timers, or with streams that are read.
 */
class ActorMover {
	readonly #options: MoverOptions;
	#members: ReadonlySet<string>;
	#isPlanned = false;

	constructor(options: MoverOptions) {
		this.#options = options;
		this.#members = new Set(options.members());
	}

	/** Called when nodes have come or gone. */
	look(): void {
		const { members, clock } = this.#options;
		const before = this.#members;
		this.#members = new Set(members());
		const hasJoined = [...this.#members].some((member) => !before.has(member));
		if (!hasJoined || this.#isPlanned) return;
		this.#isPlanned = true;
		clock.schedule(SETTLING, () => void this.#even());
	}

	async #even(): Promise<void> {
		this.#isPlanned = false;
		const { members, count, self, living, move } = this.#options;
		try {
			const counts = await Promise.all(members().map(async (member) => [member, await count(member)] as const));
			const places = [...planMoves(new Map(counts), self)];
			if (places.length === 0) return;
			const ids = [...living()];
			const moveSome = async (): Promise<void> => {
				for (let id = ids.shift(); id !== undefined; id = ids.shift()) {
					const to = places.shift();
					if (to === undefined) return;
					// Another actor may take the place.
					if (!(await move(id, to))) places.unshift(to);
				}
			};
			await Promise.all(Array.from({ length: MOVES_AT_ONCE }, moveSome));
		} catch {
			// A node has gone, or is of a release whose actors stay. The next node that joins is another occasion.
		}
	}
}
