/** The keyed (virtual) actors of one node. It locates them for callers on this node, owns a share of the directory, and hosts some of the actors. */
import { type Clock, SkeinError, type StateStore } from "@skein/kernel";
import type { Runtime } from "@skein/runtime";
import { PartitionGuard } from "@skein/runtime/seam";
import type { ActorHome } from "../actor-home.js";
import { nameOf } from "../state/state-record.js";
import type { StoreCheck } from "../state/store-check.js";
import type { Handovers } from "../topics/handovers.js";
import { ActiveLimit } from "./active-limit.js";
import { Departures } from "./departures.js";
import type { ActivationAddress, Directory, Entry, OwnerResponse } from "./directory.js";
import { DirectoryOwner } from "./directory-owner.js";
import { EarlierTells, type EarlierTellsOptions } from "./earlier-tells.js";
import { HostSearch } from "./host-search.js";
import { entryOf, identityOf } from "./identity.js";
import {
	type ActorLookup,
	FIND_ID,
	type FoundActor,
	forgetIdentity,
	type IdentityHandlers,
	type Move,
} from "./identity-calls.js";
import { locateActor } from "./locate-actor.js";
import { MemberWatch } from "./member-watch.js";
import { NodeNames, ownersAmong } from "./node-names.js";
import { OwnerClaims } from "./owner-claims.js";
import { Releases } from "./releases.js";
import { SubscriberRetries } from "./subscriber-retries.js";
import type { TellsReport } from "./tell-reports.js";

/** Activations that share this object also share the check that the node can take them. */
const LOCAL_PLACEMENT = { local: true };

export interface IdentitiesOptions extends Pick<EarlierTellsOptions, "onTellsLeft"> {
	/** The home that creates and supervises the actors of this node. */
	readonly home: ActorHome;
	readonly clock: Clock;
	readonly store: () => Promise<StateStore>;
	/** Called when an actor starts to activate here. */
	readonly onActivation: (activation: Promise<unknown>) => void;
	/** Called when `hosts(id)` has changed. `isLost` says that the thread of the actor has died. */
	readonly onChange: (id: string, isLost: boolean) => void;
	readonly storeCheck: StoreCheck;
	readonly handovers: Pick<Handovers, "takeOver" | "renew" | "announce" | "announceAll" | "hasParked">;
	/** `actors.maxActive`, if it is set. */
	readonly maxActive: number | undefined;
	/** Makes the actors here, or one of them, check their revisions for this many milliseconds and once after that. */
	readonly revalidate: (duration: number, id?: string) => void;
	/** Called when an actor has moved from here to that node. */
	readonly onMoved: (node: string, reason: string) => void;
}

export class Identities implements IdentityHandlers {
	readonly departures: Departures;
	readonly earlierTells: EarlierTells;
	readonly #runtime: Runtime;
	readonly #home: ActorHome;
	readonly #clock: Clock;
	readonly #store: IdentitiesOptions["store"];
	readonly #onActivation: IdentitiesOptions["onActivation"];
	readonly #onChange: IdentitiesOptions["onChange"];
	readonly #revalidate: IdentitiesOptions["revalidate"];
	readonly #storeCheck: StoreCheck;
	readonly #handovers: IdentitiesOptions["handovers"];
	readonly #nodes: NodeNames;
	readonly #owner: DirectoryOwner;
	readonly #directory: Directory;
	readonly #search: HostSearch;
	readonly #partition: PartitionGuard;
	readonly #limit: ActiveLimit | undefined;
	readonly #claims = new OwnerClaims();
	readonly #memberWatch: MemberWatch;
	readonly #retries: SubscriberRetries;
	/** The actors that are active or activating here, with the numbers of their threads. Orleans calls this the catalog. */
	readonly #activations = new Map<string, Promise<number>>();

	constructor(runtime: Runtime, options: IdentitiesOptions) {
		const { home, clock, store, storeCheck, handovers, revalidate, onMoved, onTellsLeft, maxActive } = options;
		this.#handovers = handovers;
		this.#runtime = runtime;
		this.#store = store;
		this.#home = home;
		this.#onActivation = options.onActivation;
		this.#onChange = options.onChange;
		this.#revalidate = revalidate;
		this.#clock = clock;
		this.#nodes = new NodeNames(runtime, FIND_ID);
		this.#search = new HostSearch(this.#nodes, clock);
		this.#storeCheck = storeCheck;
		this.#partition = new PartitionGuard(runtime, "it hosts no keyed actors");
		const activations = this.#activations;
		const releases = new Releases(runtime);
		this.earlierTells = new EarlierTells(runtime, { ownerOf: (id) => this.#directory.ownerOf(id), onTellsLeft });
		this.#owner = new DirectoryOwner(runtime, {
			clock,
			nodes: this.#nodes,
			partition: this.#partition,
			releases,
			earlierTells: this.earlierTells,
			activations,
		});
		this.#directory = this.#owner.directory;
		this.#retries = new SubscriberRetries({ clock, handovers, activate: (lookup) => this.find(lookup) });
		this.departures = new Departures({
			runtime,
			clock,
			home,
			onMoved,
			nodes: this.#nodes,
			releases,
			here: this,
			isSubscriber: (id) => handovers.hasParked(id),
			waiting: () => this.#retries.ids,
			sharesStore: (member) => storeCheck.isSharedWith(member),
			activations,
			ownerOf: (id) => this.#directory.ownerOf(id),
		});
		if (maxActive !== undefined)
			this.#limit = new ActiveLimit({ max: maxActive, clock, home, nodes: this.#nodes, activations });
		const watched = { home, nodes: this.#nodes, partition: this.#partition, activations };
		this.#memberWatch = new MemberWatch(runtime, {
			...watched,
			revalidate,
			onChange: () => this.#onMembersChanged(),
			onNodeChange: () => this.departures.rebalancer.onMembersChanged(),
		});
	}

	find(lookup: ActorLookup): Promise<FoundActor | undefined> {
		const context = { runtime: this.#runtime, clock: this.#clock, nodes: this.#nodes };
		return locateActor(lookup, { ...context, local: this.#owner, search: this.#search });
	}

	own(lookup: ActorLookup): Promise<OwnerResponse> {
		return this.#owner.own(lookup);
	}

	async host(id: string, module: string | undefined, owner?: string, tells?: readonly TellsReport[]): Promise<number> {
		if (owner !== undefined) this.#claims.check(id, owner);
		if (tells !== undefined) this.earlierTells.add(tells);
		let activation = this.#activations.get(id);
		if (activation === undefined) {
			// The node may stop before the activation has failed, and listeners would take the actor for lost.
			this.#refuseIfDraining();
			activation = this.#activate(id, module);
			this.#activations.set(id, activation);
			this.#onActivation(activation);
			this.#onChange(id, false);
			activation.catch(() => this.#remove(id));
		}
		return activation;
	}

	async hasLeft(id: string, key: number): Promise<boolean> {
		if ((await this.#activations.get(id)?.catch(() => undefined)) !== key) return true;
		const isOpen = await this.#nodes.thread(key).spawnFn(entryOf(id), ["holds", id, true]);
		if (isOpen === true) return false;
		await new Promise((resolve) => this.#home.watch(id, resolve));
		return true;
	}

	async findHosted(id: string, isMissed: boolean): Promise<number | undefined> {
		const key = await this.#activations.get(id)?.catch(() => undefined);
		if (key === undefined || (isMissed && (await this.hasLeft(id, key)))) return undefined;
		this.#revalidate(0, id);
		return key;
	}

	move(move: Move): Promise<boolean> {
		return this.#owner.move(move);
	}

	async release(id: string, key: number): Promise<boolean> {
		const hasEnded = await this.#nodes.thread(key).spawnFn(entryOf(id), ["move", id]);
		if (hasEnded === true) await new Promise((resolve) => this.#home.watch(id, resolve));
		return hasEnded === true;
	}

	hosts(id: string): boolean {
		return this.#activations.has(id);
	}

	get ids(): readonly string[] {
		return [...this.#activations.keys()];
	}

	get members(): readonly string[] {
		return this.#nodes.members();
	}

	get count(): number {
		return this.#activations.size;
	}

	end(id: string): Promise<void> {
		return this.#home.stop(id, true);
	}

	forget(id: string, address: ActivationAddress): Promise<void> {
		return this.#directory.forget(id, address);
	}

	async handOver(owner: string, members: readonly string[]): Promise<Entry[]> {
		const host = this.#nodes.self;
		this.#claims.add(owner, members, (other) => this.#nodes.nameOf(other) !== undefined);
		const entries = new Map(await this.#directory.handOver(owner, members));
		const ownerAmong = ownersAmong(members);
		for (const [id, activation] of this.#activations) {
			if (ownerAmong(id) !== owner) continue;
			const key = await activation.catch(() => undefined);
			if (key !== undefined) entries.set(id, { host, key });
		}
		await this.earlierTells.handOver(owner, (id) => ownerAmong(id) === owner);
		return [...entries];
	}

	/** Resolves with the arguments for an instance. All actors share this function, because their home retains it. */
	readonly #load = async (id: string): Promise<readonly unknown[]> => {
		const identity = identityOf(id)!;
		const refusal = await this.#storeCheck.admit(identity.entry);
		const saved = await (await this.#store()).load(nameOf(identity));
		return [identity.key, saved, refusal, this.#limit !== undefined, this.earlierTells.predecessorsOf(id)];
	};

	async #activate(id: string, module: string | undefined): Promise<number> {
		const { entry, key } = identityOf(id)!;
		const request = { id, entry, module, words: LOCAL_PLACEMENT, restart: undefined };
		const { changes } = this.#memberWatch;
		await this.#handovers.takeOver(id);
		const saved = await this.#load(id).catch((error: unknown) => {
			this.#retries.add(id, module, error);
			throw error;
		});
		this.#retries.delete(id);
		this.#partition.check();
		this.#refuseIfDraining();
		const address = await this.#home.make(request, saved, this.#load).catch((error: unknown) => {
			this.#refuseIfDraining();
			throw error;
		});
		if (this.#runtime.nodes()[0]!.draining) {
			// The node started to stop meanwhile, and may have missed this actor.
			await this.#nodes.thread(address.key).spawnFn(entryOf(id), ["vacate", [id], { concurrency: 1 }]);
			await this.#home.stop(id, true);
			this.#refuseIfDraining();
		}
		this.#memberWatch.onActivated(id, changes);
		const location = { host: this.#nodes.self, key: address.key };
		const hasEnded = this.#home.entryOf(id) === undefined;
		this.#home.watch(id, ({ reason }) => void this.#ended(id, location, reason === "lost"));
		// If it were activated again, it would only end again.
		if (hasEnded) throw new SkeinError("SKEIN_ACTOR_GONE", `the actor ${entry} "${key}" ended while it was starting`);
		this.#limit?.enforce(id, address.key);
		return address.key;
	}

	#refuseIfDraining(): void {
		const { name, draining } = this.#runtime.nodes()[0]!;
		if (draining) throw new SkeinError("SKEIN_NODE_DRAINING", `node ${name} is draining and takes no new actors`);
	}

	#remove(id: string, isLost = false): void {
		this.#activations.delete(id);
		this.#onChange(id, isLost);
		// It may not have continued the subscriptions that were taken over for it.
		void this.#handovers.announce(id);
	}

	async #ended(id: string, address: ActivationAddress, isLost: boolean): Promise<void> {
		this.#remove(id, isLost);
		const owner = this.#directory.ownerOf(id);
		// If this notification is lost, the owner learns of the end when a caller does not find the actor.
		if (owner === address.host) await this.forget(id, address);
		else await this.#nodes.at(owner).spawnFn(forgetIdentity, id, address).outcome();
	}

	/** Entries move as soon as nodes join and leave. */
	#onMembersChanged(): void {
		this.#directory.sync().catch(() => undefined);
		this.#handovers.announceAll();
		this.departures.rebalancer.onMembersChanged();
	}
}
