/**
 * Moves keyed actors off this node: some to nodes that have joined, and all when this one drains, including those that nobody calls.
 *
 * D1  an actor of a draining node is activated elsewhere when it has ended here, and the number of concurrent activations is bounded.
 * D2  the node does not wait for actors that no other node takes. Their next call activates them. A subscriber may never be called, so
 *     its activation is requested in any case.
 * D3  an actor whose state cannot be saved stays, and is counted.
 */
import { type Clock, isSkeinError, LinkedQueue, wait } from "@skein/kernel";
import type { Outcome, Runtime } from "@skein/runtime";
import type { PlacerOptions } from "@skein/runtime/seam";
import { learnClass, MAX_CONCURRENT_MOVES, sumUnsaved, type Unsaved, type VacateResult } from "../actor-call.js";
import type { ActorHome } from "../actor-home.js";
import { chooseNode } from "../choose-node.js";
import { entryOf, identityOf } from "./identity.js";
import {
	type ActorLookup,
	countIdentities,
	endIdentity,
	type IdentityHandlers,
	type Move,
	moveIdentity,
	type Remains,
} from "./identity-calls.js";
import { NEWEST_TIMEOUT_MS } from "./node-choice.js";
import type { NodeNames } from "./node-names.js";
import { knowsMethods } from "./outdated-nodes.js";
import { Rebalancer } from "./rebalancer.js";
import type { Releases } from "./releases.js";
import { MAX_ATTEMPTS, retryWithOwner } from "./retry-with-owner.js";

export interface DeparturesOptions {
	readonly runtime: Runtime;
	readonly clock: Clock;
	readonly home: ActorHome;
	readonly nodes: NodeNames;
	readonly releases: Releases;
	readonly here: Pick<IdentityHandlers, "find" | "move">;
	/** The actors that are active or activating here, with the numbers of their threads. */
	readonly activations: ReadonlyMap<string, Promise<number>>;
	/** False if that member has another actor store, to which no state would follow. */
	readonly sharesStore: (member: string) => boolean;
	/** Whether subscriptions of the actor wait here for its next activation. */
	readonly isSubscriber: (id: string) => boolean;
	/** The subscribers that have come from another node, and whose states could not be loaded yet. */
	readonly waiting: () => Iterable<string>;
	readonly ownerOf: (id: string) => string;
	/** Called when an actor has moved from here to that node. */
	readonly onMoved: (node: string, reason: string) => void;
}

/** Enough for the calls between the nodes, and the loads from the store, to travel in batches. */
const MAX_CONCURRENT_ACTIVATIONS = 128;
/** For how long `skein drain` retries failed saves if it has no grace period. */
const DEFAULT_RETRY_MS = 30_000;
/** The milliseconds between two checks whether another node is still there. */
const POLL_MS = 100;
/** If no node takes any actor of a class for this long, this one no longer waits for them. */
const ACTIVATION_TIMEOUT_MS = 2_000;

interface ClassProgress {
	moved: number;
	/** True if the node no longer waits for actors of the class. */
	hasTimedOut: boolean;
}

export class Departures {
	readonly rebalancer: Rebalancer;
	readonly #options: DeparturesOptions;

	constructor(options: DeparturesOptions) {
		const { clock, nodes, activations } = options;
		this.#options = options;
		this.rebalancer = new Rebalancer({
			clock,
			self: nodes.self,
			members: () => nodes.members().filter(options.sharesStore),
			countTaints: () => nodes.countTaints(),
			activeIds: () => activations.keys(),
			count: (member) => nodes.at(member).spawnFn(countIdentities),
			findUnfit: (members) => this.#findUnfit(members),
			move: (id, to) => this.#moveTo(id, to),
		});
	}

	/** Moves an active actor off an outdated node, if it can move and a newer node takes it. */
	upgrade(lookup: ActorLookup): Promise<void> {
		return retryWithOwner(lookup.id, this.#options, () => this.#upgrade(lookup));
	}

	async #upgrade(lookup: ActorLookup): Promise<void> {
		const { runtime, nodes, here, releases } = this.#options;
		const { id, module } = lookup;
		const address = await here.find({ ...lookup, isSought: true });
		const entry = learnClass(identityOf(id)!.entry, module);
		const outdated = await releases.outdated(entry.id, module);
		if (address === undefined || !outdated.includes(address.node)) return;
		const placement = { exclude: [...outdated, ...nodes.others()], pendingTimeout: NEWEST_TIMEOUT_MS };
		const located = chooseNode(runtime, entry, placement);
		if ((await located.outcome()).status !== "ok") return;
		const from = { host: nodes.instanceOf(address.node), key: address.key };
		if (await this.#move({ id, module, from, to: nodes.instanceOf(located.node!) })) return;
		// On a node without its methods only reminders reach the actor, so it starts afresh, as in a drain.
		const offered = runtime.nodes().find(({ name }) => name === address.node)?.actorClasses;
		if (knowsMethods(entry.id) && offered?.has(entry.id) === false) await nodes.at(from.host).spawnFn(endIdentity, id);
	}

	/** The node ends, and its actors do. Resolves when they live on other nodes. */
	async follow(): Promise<void> {
		const ids = [...(await this.#byThread([...this.#options.activations.keys()])).values()].flat();
		await this.#activateElsewhere([...ids, ...this.#options.waiting()]);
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
			if ((await this.#locate(entry, { exclude })).status === "ok") taken.add(entry);
		}
		const threads = await this.#byThread(ids.filter((id) => taken.has(identityOf(id)!.entry)));
		const ended = this.#end(threads, grace);
		// If some actors stay, those whose ends are reported later are activated by their next call.
		const givenUp = ended.then((all) =>
			all.every(({ isComplete }) => isComplete) ? new Promise(() => undefined) : undefined,
		);
		await this.#activateElsewhere([...threads.values()].flat(), givenUp);
		return sumUnsaved(await ended);
	}

	/** Ends all actors with their states saved, although no other node may take them. Actors that cannot save in time stay. */
	async saveAll(grace: number): Promise<Unsaved> {
		return sumUnsaved(await this.#end(await this.#byThread([...this.#options.activations.keys()]), grace));
	}

	get remains(): Remains {
		const { runtime, home, activations } = this.#options;
		return {
			actors: activations.size,
			calls: runtime.nodes()[0]!.running - home.sessions.keyedSessions,
			honorsGrace: true,
		};
	}

	#end(threads: ReadonlyMap<number, readonly string[]>, grace: number | undefined): Promise<VacateResult[]> {
		const options = {
			concurrency: Math.ceil(MAX_CONCURRENT_MOVES / threads.size),
			retryFor: grace ?? DEFAULT_RETRY_MS,
			leavesBusy: grace !== undefined,
		};
		const ask = ([key, ids]: [number, readonly string[]]) =>
			this.#options.nodes.thread(key).spawnFn(entryOf(ids[0]!), ["vacate", ids, options]);
		return Promise.all([...threads].map(ask)) as Promise<VacateResult[]>;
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
		const { home } = this.#options;
		const classes = new Map<string, ClassProgress>();
		const awaited = new Set(ids);
		const ended = new LinkedQueue<string>();
		const workers = new Set<Promise<void>>();
		let running = 0;
		const work = async (): Promise<void> => {
			running += 1;
			// The home has yet to finish the end that it has just reported.
			await Promise.resolve();
			while (ended.size > 0) await this.#activate(ended.shift()!, classes);
			running -= 1;
		};
		let unwatch = (): void => undefined;
		const allEnded = new Promise<void>((resolve) => {
			const onEnd = (id: string): void => {
				if (!awaited.delete(id)) return;
				ended.push(id);
				if (running < MAX_CONCURRENT_ACTIVATIONS) {
					const worker: Promise<void> = work().then(() => void workers.delete(worker));
					workers.add(worker);
				}
				if (awaited.size === 0) resolve();
			};
			unwatch = home.watchAll(onEnd);
			if (ids.length === 0) resolve();
			for (const id of ids) if (home.entryOf(id) === undefined) onEnd(id);
		});
		try {
			await Promise.race([allEnded, givenUp ?? allEnded]);
		} finally {
			unwatch();
		}
		await Promise.all(workers);
	}

	async #activate(id: string, classes: Map<string, ClassProgress>): Promise<void> {
		const { nodes, isSubscriber, clock } = this.#options;
		const { id: entry, module } = learnClass(identityOf(id)!.entry);
		const progress = classes.get(entry) ?? { moved: 0, hasTimedOut: false };
		classes.set(entry, progress);
		if ((progress.hasTimedOut && !isSubscriber(id)) || !nodes.hasOthers) return;
		const activated = this.#findNextNode({ id, module, isMissed: true }).then(
			(node) => {
				progress.moved += 1;
				return this.#reportMove(id, node);
			},
			// The next caller tries again, and gets the error.
			() => true,
		);
		// The other nodes may start to drain meanwhile.
		for (let waited = 0; waited < ACTIVATION_TIMEOUT_MS && nodes.hasOthers;) {
			const { moved } = progress;
			if (await Promise.race([activated, wait(clock, POLL_MS)])) return;
			waited = moved === progress.moved ? waited + POLL_MS : 0;
		}
		progress.hasTimedOut = true;
	}

	/** An owner may respond with an address that was reported before the actor ended. No message would find that out, so this asks again. */
	async #findNextNode(lookup: ActorLookup): Promise<string> {
		for (let attempt = 1, before: string | undefined; ; attempt += 1) {
			const { node, isNew } = (await this.#options.here.find(lookup))!;
			if (isNew || node === before || attempt === MAX_ATTEMPTS) return node;
			before = node;
		}
	}

	/** Asks the owner of the id to let the actor move from here to another node, if the scheduler would place it there. */
	async #moveTo(id: string, to: string): Promise<boolean> {
		const { nodes } = this.#options;
		const key = await this.#threadOf(id);
		if (key === undefined || nodes.isLeaving(nodes.self) || nodes.isLeaving(to)) return false;
		const { id: entry, module } = learnClass(identityOf(id)!.entry);
		const node = nodes.nameOf(to)!;
		if ((await this.#locateAt(entry, [node]))[0]!.status !== "ok") return false;
		const hasMoved = await this.#move({ id, module, from: { host: nodes.self, key }, to });
		return hasMoved && this.#reportMove(id, node);
	}

	#move(move: Move): PromiseLike<boolean> {
		const { nodes, here, ownerOf } = this.#options;
		const owner = ownerOf(move.id);
		return owner === nodes.self ? here.move(move) : nodes.at(owner).spawnFn(moveIdentity, move);
	}

	async #findUnfit(members: readonly string[]): Promise<readonly string[]> {
		const { nodes, activations } = this.#options;
		let unfit = members;
		for (const entry of new Set(Array.from(activations.keys(), (id) => identityOf(id)!.entry))) {
			const names = unfit.map((member) => nodes.nameOf(member) ?? member);
			const outcomes = await this.#locateAt(entry, names);
			unfit = unfit.filter((_, at) => isUnschedulable(outcomes[at]!));
		}
		return unfit;
	}

	/** Asks whether the scheduler would move an actor of the class to each of the nodes. It moves none to an outdated one. */
	async #locateAt(entry: string, names: readonly string[]): Promise<Outcome<unknown>[]> {
		const exclude = await this.#options.releases.outdated(entry, learnClass(entry).module);
		return Promise.all(names.map((node) => this.#locate(entry, { node, exclude })));
	}

	#locate(entry: string, where: PlacerOptions): Promise<Outcome<unknown>> {
		// A node that accepts the call may still have to start a thread and load the class.
		const placement = { ...where, pendingTimeout: ACTIVATION_TIMEOUT_MS, timeout: "30s" } as const;
		return chooseNode(this.#options.runtime, learnClass(entry), placement).outcome();
	}

	/** Undefined if the actor does not live here. */
	#threadOf(id: string): Promise<number | undefined> | undefined {
		return this.#options.activations.get(id)?.catch(() => undefined);
	}

	#reportMove(id: string, node: string): true {
		const { entry, key } = identityOf(id)!;
		this.#options.onMoved(node, `${entry} ${JSON.stringify(key)} has moved to this node`);
		return true;
	}
}

const isUnschedulable = (outcome: Outcome<unknown>): boolean =>
	outcome.status === "threw" && isSkeinError(outcome.error, "SKEIN_UNSCHEDULABLE");
