/**
 * Lets actors by identity leave this node: some for nodes that have joined, and all when this one drains, also those that nobody calls.
 *
 * D1  an actor of a node that drains begins elsewhere when it has ended here, and only a few begin at the same time.
 * D2  the node does not wait for actors that no other node takes. They begin with their next call.
 * D3  an actor whose state cannot be saved stays, and is counted.
 */
import { type Clock, wait } from "@skein/kernel";
import type { Runtime } from "@skein/runtime";
import { type PlacerWords, withOptions } from "@skein/runtime/seam";
import {
	type ActorEntry,
	learnClass,
	MAX_CONCURRENT_MOVES,
	sumUnsaved,
	type Unsaved,
	type Vacated,
} from "../actor-call.js";
import type { ActorHome } from "../actor-home.js";
import { activateOnNewest, moveToNewest } from "./choose-release.js";
import { entryOf, identityOf } from "./identity.js";
import { countIdentities, type IdentityAnswers, moveIdentity, type Remains, type Wanted } from "./identity-calls.js";
import type { NodeNames } from "./node-names.js";
import { outdatedNodes } from "./outdated-nodes.js";
import { Rebalancer } from "./rebalancer.js";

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
/** For how long `skein drain` retries failed saves if it has no grace period. */
const DEFAULT_RETRY_MS = 30_000;
/** The milliseconds between two checks whether another node is still there. */
const LOOK = 100;
/** If no node has taken an actor after so many milliseconds, this one no longer waits for those of its class. */
const TIME_TO_BEGIN = 2_000;

export class Departures {
	readonly mover: Rebalancer;
	readonly #options: DeparturesOptions;

	constructor(options: DeparturesOptions) {
		const { clock, nodes, living } = options;
		this.#options = options;
		this.mover = new Rebalancer({
			clock,
			self: nodes.self,
			members: () => nodes.members().filter(options.sharesStore),
			living: () => living.keys(),
			count: (member) => nodes.at(member).spawnFn(countIdentities),
			move: (id, to) => this.#give(id, to),
		});
	}

	/** Calls `activate` with `words`, and with the nodes of earlier releases excluded. */
	preferNewest<T>(wanted: Wanted, words: PlacerWords, activate: (words: PlacerWords) => Promise<T>): Promise<T> {
		return activateOnNewest(this.#options, { wanted, words }, activate);
	}

	upgrade(wanted: Wanted): Promise<void> {
		return moveToNewest(this.#options, wanted);
	}

	/** The node ends, and its actors do. Resolves when they live on other nodes. */
	async follow(): Promise<void> {
		const ids = [...(await this.#byThread([...this.#options.living.keys()])).values()].flat();
		await this.#activateElsewhere(ids);
	}

	/**
	 * The node stays, and takes no new calls. Resolves when those of the actors live on other nodes that one of them takes.
	 * @param grace for how many milliseconds failed saves are retried, and busy actors are waited for
	 */
	async vacate(ids: readonly string[], grace?: number): Promise<Unsaved> {
		const { nodes, sharesStore } = this.#options;
		const unfit = nodes.members().filter((member) => member === nodes.self || !sharesStore(member));
		const exclude = [...unfit.map((member) => nodes.nameOf(member)!), ...nodes.others()];
		const taken = new Set<string>();
		for (const entry of new Set(ids.map((id) => identityOf(id)!.entry))) {
			if (await this.#fits(entry, exclude)) taken.add(entry);
		}
		const threads = await this.#byThread(ids.filter((id) => taken.has(identityOf(id)!.entry)));
		const options = {
			concurrency: Math.ceil(MAX_CONCURRENT_MOVES / threads.size),
			retryFor: grace ?? DEFAULT_RETRY_MS,
			leavesBusy: grace !== undefined,
		};
		const ended = Promise.all(
			[...threads].map(([key, here]) => nodes.thread(key).spawnFn(entryOf(here[0]!), ["vacate", here, options])),
		) as Promise<Vacated[]>;
		// If some actors stay, those whose ends are reported later are activated by their next call.
		const givenUp = ended.then((all) =>
			all.every(({ isComplete }) => isComplete) ? new Promise(() => undefined) : undefined,
		);
		await this.#activateElsewhere([...threads.values()].flat(), givenUp);
		return sumUnsaved(await ended);
	}

	get remains(): Remains {
		const { runtime, home, living } = this.#options;
		return { actors: living.size, calls: runtime.nodes()[0]!.running - home.identityStays, honorsGrace: true };
	}

	/** Groups those of the actors that live here by the numbers of their threads. */
	async #byThread(ids: readonly string[]): Promise<Map<number, string[]>> {
		const threads = new Map<number, string[]>();
		for (const id of ids) {
			const key = await this.#threadOf(id);
			if (key !== undefined && threads.get(key)?.push(id) === undefined) threads.set(key, [id]);
		}
		return threads;
	}

	/** Activates each actor on another node when it has ended here. Once `givenUp` settles, it waits for no further ends. */
	async #activateElsewhere(ids: readonly string[], givenUp?: Promise<unknown>): Promise<void> {
		const late = new Set<string>();
		const queues = Array.from({ length: AT_ONCE }, () => Promise.resolve());
		let unwatch: (() => void)[] = [];
		const allEnded = new Promise<void>((resolve) => {
			let left = ids.length;
			if (left === 0) resolve();
			unwatch = ids.map((id) =>
				this.#options.home.watch(id, () => {
					left -= 1;
					queues[left % AT_ONCE] = queues[left % AT_ONCE]!.then(() => this.#begin(id, late));
					if (left === 0) resolve();
				}),
			);
		});
		try {
			await Promise.race([allEnded, givenUp ?? allEnded]);
		} finally {
			for (const stop of unwatch) stop();
		}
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
		if (key === undefined || nodes.isLeaving(nodes.self) || nodes.isLeaving(to)) return false;
		const { id: entry, module } = learnClass(identityOf(id)!.entry);
		if (outdatedNodes(runtime.nodes(), entry).includes(nodes.nameOf(to)!)) return false;
		const exclude = runtime.nodes().flatMap(({ name }) => (name === nodes.nameOf(to) ? [] : [name]));
		if (!(await this.#fits(entry, exclude))) return false;
		const move = { id, module, from: { host: nodes.self, key }, to };
		const owner = ownerOf(id);
		const hasMoved = await (owner === nodes.self ? here.move(move) : nodes.at(owner).spawnFn(moveIdentity, move));
		return hasMoved && this.#sayMoved(id, nodes.nameOf(to) ?? to);
	}

	/** Whether the scheduler would place an actor of the class on a node without one of these names. */
	async #fits(entry: string, exclude: readonly string[]): Promise<boolean> {
		// A node that accepts the call may still have to start a thread and load the class.
		const by = withOptions(this.#options.runtime.place(), { exclude, pendingTimeout: TIME_TO_BEGIN, timeout: "30s" });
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
