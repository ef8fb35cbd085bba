/**
 * The part that one node has in actors by identity. It finds them for callers on this node, owns a share of the directory, and has some of the actors.
 */
import { backoff, type Clock, SkeinError, type StateStore, wait } from "@skein/kernel";
import type { Runtime } from "@skein/runtime";
import { CutNetwork } from "@skein/runtime/seam";
import type { ActorHome } from "../actor-home.js";
import type { ActorAddress } from "../home-actor.js";
import { nameOf } from "../state/state-record.js";
import type { StoreCheck } from "../state/store-check.js";
import { Departures } from "./departures.js";
import type { Answer, Directory, Entry, Spot } from "./directory.js";
import { ATTEMPTS, DirectoryOwner, MAX_DELAY_MS } from "./directory-owner.js";
import { entryOf, identityOf, unseen } from "./identity.js";
import { askOwner, FIND, forgetIdentity, type IdentityAnswers, type Move, type Wanted } from "./identity-calls.js";
import { NodeNames, ownersAmong } from "./node-names.js";
import { OwnerClaims } from "./owner-claims.js";

/** How many milliseconds an actor has for its end when its node is cut off. */
const TIME_TO_END = 1_000;
/** A node that joins may bring second activations. Within so many milliseconds the directory has ended one of each pair. */
const DOUBT_MS = 5_000;

export interface IdentitiesOptions {
	/** The home that makes and supervises the actors of this node. */
	readonly home: ActorHome;
	readonly clock: Clock;
	readonly store: () => Promise<StateStore>;
	/** Called when an actor starts to activate here. */
	readonly onActivation: (activation: Promise<unknown>) => void;
	readonly storeCheck: StoreCheck;
	/** Makes the actors here, or one of them, check their revisions for so many milliseconds and once after that. */
	readonly doubt: (duration: number, id?: string) => void;
	/** Called when an actor has moved from here to that node. */
	readonly onMoved: (node: string, reason: string) => void;
}

export class Identities implements IdentityAnswers {
	readonly departures: Departures;
	readonly #runtime: Runtime;
	readonly #home: ActorHome;
	readonly #clock: Clock;
	readonly #store: IdentitiesOptions["store"];
	readonly #onActivation: IdentitiesOptions["onActivation"];
	readonly #storeCheck: StoreCheck;
	readonly #nodes: NodeNames;
	readonly #owner: DirectoryOwner;
	readonly #directory: Directory;
	readonly #cut: CutNetwork;
	readonly #claims = new OwnerClaims();
	readonly #doubt: IdentitiesOptions["doubt"];
	/** How often the members have changed. */
	#changes = 0;
	/** The actors that live here or begin to, with the numbers of their threads. */
	readonly #living = new Map<string, Promise<number>>();

	constructor(runtime: Runtime, { home, clock, store, storeCheck, doubt, onActivation, onMoved }: IdentitiesOptions) {
		this.#doubt = doubt;
		this.#runtime = runtime;
		this.#store = store;
		this.#home = home;
		this.#onActivation = onActivation;
		this.#clock = clock;
		this.#nodes = new NodeNames(runtime, FIND);
		this.#storeCheck = storeCheck;
		this.#cut = new CutNetwork(runtime, "it hosts no keyed actors");
		this.#owner = new DirectoryOwner(runtime, { clock, nodes: this.#nodes, cut: this.#cut, storeCheck });
		this.#directory = this.#owner.directory;
		this.departures = new Departures({
			runtime,
			clock,
			home,
			onMoved,
			nodes: this.#nodes,
			here: this,
			sharesStore: (member) => storeCheck.isSharedWith(member),
			living: this.#living,
			ownerOf: (id) => this.#directory.ownerOf(id),
		});
		void this.#watch();
	}

	async find(wanted: Wanted): Promise<ActorAddress | undefined> {
		await this.#runtime.settled;
		let { isMissed } = wanted;
		for (let attempt = 1; ; attempt += 1) {
			const owner = this.#directory.ownerOf(wanted.id);
			try {
				const { isOwner, spot } = await this.#ask(owner, { ...wanted, isMissed });
				if (isOwner && spot === undefined) return undefined;
				const node = spot && this.#nodes.nameOf(spot.host);
				if (node !== undefined) return { node, key: spot!.key, home: node, generation: 0 };
				// The node of the actor is gone, and the entry may be older than that.
				isMissed ||= spot !== undefined;
			} catch (error) {
				const mayRetry = !this.#nodes.members().includes(owner) || this.#owner.wasInterrupted(owner, error);
				if (attempt >= ATTEMPTS || !mayRetry) throw error;
			}
			if (attempt >= ATTEMPTS) throw unseen(wanted.id);
			await wait(this.#clock, backoff(attempt, 1, MAX_DELAY_MS));
		}
	}

	own(wanted: Wanted): Promise<Answer> {
		return this.#owner.own(wanted);
	}

	async host(id: string, module: string | undefined, owner?: string): Promise<number> {
		if (owner !== undefined) this.#claims.check(id, owner);
		let living = this.#living.get(id);
		if (living === undefined) {
			living = this.#make(id, module);
			this.#living.set(id, living);
			this.#onActivation(living);
			living.catch(() => this.#living.delete(id));
		}
		return living;
	}

	async hasLeft(id: string, key: number): Promise<boolean> {
		if ((await this.#living.get(id)?.catch(() => undefined)) !== key) return true;
		const isOpen = await this.#nodes.thread(key).spawnFn(entryOf(id), ["holds", id]);
		if (isOpen === true) return false;
		await new Promise((told) => this.#home.watch(id, told));
		return true;
	}

	move(move: Move): Promise<boolean> {
		return this.#owner.move(move);
	}

	async release(id: string, key: number): Promise<boolean> {
		const hasEnded = await this.#nodes.thread(key).spawnFn(entryOf(id), ["move", id]);
		if (hasEnded === true) await new Promise((told) => this.#home.watch(id, told));
		return hasEnded === true;
	}

	get ids(): readonly string[] {
		return [...this.#living.keys()];
	}

	get members(): readonly string[] {
		return this.#nodes.members();
	}

	get count(): number {
		return this.#living.size;
	}

	end(id: string): Promise<void> {
		return this.#home.stop(id, true);
	}

	forget(id: string, spot: Spot): Promise<void> {
		return this.#directory.forget(id, spot);
	}

	async give(owner: string, members: readonly string[]): Promise<Entry[]> {
		const host = this.#nodes.self;
		this.#claims.add(owner, members, (other) => this.#nodes.nameOf(other) !== undefined);
		const entries = new Map(await this.#directory.give(owner, members));
		const ownerAmong = ownersAmong(members);
		for (const [id, living] of this.#living) {
			if (ownerAmong(id) !== owner) continue;
			const key = await living.catch(() => undefined);
			if (key !== undefined) entries.set(id, { host, key });
		}
		return [...entries];
	}

	#ask(owner: string, wanted: Wanted): PromiseLike<Answer> {
		if (owner === this.#nodes.self) return this.own(wanted);
		return this.#nodes.at(owner).spawnFn(askOwner, { ...wanted, members: this.members });
	}

	async #make(id: string, module: string | undefined): Promise<number> {
		const { entry, key } = identityOf(id)!;
		const request = { id, entry, module, words: { local: true }, restart: undefined };
		const read = async () => (await this.#store()).load(nameOf({ entry, key }));
		const load = () => this.#storeCheck.admit(entry).then(async (refusal) => [key, await read(), refusal]);
		const changes = this.#changes;
		const saved = await load();
		this.#cut.check();
		this.#refuseIfDraining();
		const address = await this.#home.make(request, saved, load).catch((error: unknown) => {
			this.#refuseIfDraining();
			throw error;
		});
		if (this.#runtime.nodes()[0]!.draining) {
			// The node began to stop meanwhile, and may have missed this actor.
			await this.#nodes.thread(address.key).spawnFn(entryOf(id), ["vacate", [id], { concurrency: 1 }]);
			await this.#home.stop(id, true);
			this.#refuseIfDraining();
		}
		if (changes !== this.#changes) this.#doubt(DOUBT_MS, id);
		const spot = { host: this.#nodes.self, key: address.key };
		let hasEnded = false;
		this.#home.watch(id, () => {
			hasEnded = true;
			void this.#over(id, spot);
		});
		// If it were made again, it would only end again.
		if (hasEnded) throw new SkeinError("SKEIN_ACTOR_GONE", `the actor ${entry} "${key}" ended while it was starting`);
		return address.key;
	}

	#refuseIfDraining(): void {
		const { name, draining } = this.#runtime.nodes()[0]!;
		if (draining) throw new SkeinError("SKEIN_NODE_DRAINING", `node ${name} is draining and takes no new actors`);
	}

	async #over(id: string, spot: Spot): Promise<void> {
		this.#living.delete(id);
		const owner = this.#directory.ownerOf(id);
		// If the owner does not hear of the end now, it learns of it when somebody does not find the actor.
		if (owner === spot.host) await this.forget(id, spot);
		else await this.#nodes.at(owner).spawnFn(forgetIdentity, id, spot).outcome();
	}

	/** Entries move as soon as nodes come and go. */
	async #watch(): Promise<void> {
		let members = new Set(this.members);
		for await (const { kind } of this.#runtime.events()) {
			if (kind !== "replaced" && kind !== "moved") members = this.#compare(members);
			if (this.#cut.isCutOff) this.#endAll();
			if (kind !== "suspected" && kind !== "changed" && kind !== "replaced" && kind !== "moved") {
				this.#directory.hear().catch(() => undefined);
				this.departures.mover.look();
			}
		}
	}

	/** Puts the actors here in doubt if the members have changed. Returns the members of now. */
	#compare(before: ReadonlySet<string>): Set<string> {
		const { members } = this;
		const hasJoined = members.some((member) => !before.has(member));
		if (hasJoined || members.length !== before.size) {
			this.#changes += 1;
			this.#doubt(hasJoined ? DOUBT_MS : 0);
		}
		return new Set(members);
	}

	/** The part of the cluster that goes on may begin them anew soon. */
	#endAll(): void {
		for (const id of this.#living.keys()) {
			void this.#home.stop(id, false);
			this.#clock.schedule(TIME_TO_END, () => this.#home.kill(id));
		}
	}
}
