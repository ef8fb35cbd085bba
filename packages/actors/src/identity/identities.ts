/**
 * The part that one node has in actors by identity. It finds them for callers on this node, owns a share of the directory, and has some of the actors.
 */
import { backoff, type Clock, isSkeinError, SkeinError, type StateStore, wait } from "@skein/kernel";
import type { Runtime } from "@skein/runtime";
import { CutNetwork, type PlacerWords, withOptions } from "@skein/runtime/seam";
import type { ActorEntry } from "../actor-call.js";
import { learnClass } from "../actor-call.js";
import type { ActorHome } from "../actor-home.js";
import type { ActorAddress } from "../home-actor.js";
import { nameOf } from "../state/state-record.js";
import type { StoreCheck } from "../state/store-check.js";
import { refuserOf } from "../state/store-refusals.js";
import { Departures } from "./departures.js";
import { type Answer, Directory, type Entry, type Spot } from "./directory.js";
import { entryOf, identityOf, unseen } from "./identity.js";
import {
	askOwner,
	endIdentity,
	FIND,
	forgetIdentity,
	giveEntries,
	hasLeft,
	hostIdentity,
	type IdentityAnswers,
	type Move,
	nameMembers,
	releaseIdentity,
	type Wanted,
} from "./identity-calls.js";
import { NodeNames, ownersAmong, UnmetNodes } from "./node-names.js";

/** How many times the owner or the host may be gone or see other nodes than this one does, and the longest pause in between in milliseconds. */
const ATTEMPTS = 20;
const MAX_DELAY_MS = 500;
/** How many milliseconds an actor has for its end when its node is cut off. */
const TIME_TO_END = 1_000;
/** The milliseconds between two checks whether this node has met another one. */
const LOOK = 50;

export interface IdentitiesOptions {
	/** The home that makes and supervises the actors of this node. */
	readonly home: ActorHome;
	readonly clock: Clock;
	readonly store: () => Promise<StateStore>;
	/** Called when an actor starts to activate here. */
	readonly onActivation: (activation: Promise<unknown>) => void;
	readonly storeCheck: StoreCheck;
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
	readonly #unmet: UnmetNodes;
	readonly #directory: Directory;
	readonly #cut: CutNetwork;
	/** The actors that live here or begin to, with the numbers of their threads. */
	readonly #living = new Map<string, Promise<number>>();

	constructor(runtime: Runtime, { home, clock, store, storeCheck, onActivation, onMoved }: IdentitiesOptions) {
		this.#runtime = runtime;
		this.#store = store;
		this.#home = home;
		this.#onActivation = onActivation;
		this.#clock = clock;
		this.#nodes = new NodeNames(runtime, FIND);
		this.#storeCheck = storeCheck;
		this.#unmet = new UnmetNodes(runtime, clock);
		this.#cut = new CutNetwork(runtime, "it hosts no keyed actors");
		this.#directory = new Directory({
			self: this.#nodes.self,
			members: () => this.#nodes.members(),
			ask: (member, members) => this.#hear(member, members),
			hasLeft: async (id, { host, key }) =>
				this.#nodes.nameOf(host) === undefined || (await this.#nodes.at(host).spawnFn(hasLeft, id, key)),
			end: (id, { host }) => void this.#nodes.at(host).spawnFn(endIdentity, id).outcome(),
			clock,
		});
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
				if (attempt >= ATTEMPTS || this.#nodes.members().includes(owner)) throw error;
			}
			if (attempt >= ATTEMPTS) throw unseen(wanted.id);
			await wait(this.#clock, backoff(attempt, 1, MAX_DELAY_MS));
		}
	}

	async own(wanted: Wanted): Promise<Answer> {
		// Another node may have met this one before this one has met the others.
		await this.#runtime.settled;
		const { id, isSought = false } = wanted;
		let { isMissed } = wanted;
		const isEarly = this.#unmet.areAwaited(wanted.members);
		if (isEarly || this.#cut.isUnsure || this.#cut.isCutOff) {
			const known = await this.#directory.find(id, undefined, isMissed);
			if (isSought || !known.isOwner || known.spot !== undefined) return known;
			// The caller asks again after a pause.
			if (isEarly) return { isOwner: false };
			await this.#cut.over();
			isMissed = false;
		}
		return this.#directory.find(id, isSought ? undefined : () => this.#activate(wanted), isMissed);
	}

	host(id: string, module: string | undefined): Promise<number> {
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

	move({ id, module, from, to }: Move): Promise<boolean> {
		return this.#directory.move(id, from, async () => {
			if (!(await this.#nodes.at(from.host).spawnFn(releaseIdentity, id, from.key))) return from;
			try {
				return { host: to, key: await this.#nodes.at(to).spawnFn(hostIdentity, id, module) };
			} catch (error) {
				if (!this.#isLeaving(to, error) && refuserOf(error) === undefined) throw error;
				return this.#activate({ id, module, isMissed: false });
			}
		});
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

	/** Asks a node what lives there. The nodes that it sees have to be asked, too, so this one waits until it has met them. */
	async #hear(member: string, members: readonly string[]): Promise<Entry[]> {
		for (;;) {
			// Nodes older than 0.3.0 do not know this question.
			const seen = await this.#nodes.at(member).spawnFn(nameMembers).outcome();
			if (seen.status !== "ok" || !this.#unmet.areAwaited(seen.value)) break;
			await wait(this.#clock, LOOK);
		}
		return this.#nodes.at(member).spawnFn(giveEntries, this.#nodes.self, members);
	}

	/** Whether the error means that the node which was chosen for an actor has gone since then, or has begun to drain. */
	#isLeaving(host: string, error: unknown): boolean {
		return this.#nodes.nameOf(host) === undefined || isSkeinError(error, "SKEIN_NODE_DRAINING");
	}

	/** Makes the actor where the scheduler places it. */
	#activate(wanted: Wanted): Promise<Spot> {
		return this.#storeCheck.refusals.avoid(identityOf(wanted.id)!.entry, (words) => this.#place(wanted, words));
	}

	async #place({ id, module }: Wanted, words: PlacerWords): Promise<Spot> {
		const { entry } = identityOf(id)!;
		const { fn } = learnClass(entry, module);
		for (let attempt = 1; ; attempt += 1) {
			const exclude = [...this.#nodes.others(), ...(words.exclude ?? [])];
			const located = withOptions(this.#runtime.place(), { ...words, exclude }).spawnFn(fn as ActorEntry, ["locate"]);
			await located;
			const host = this.#nodes.instanceOf(located.node!);
			try {
				return { host, key: await this.#nodes.at(host).spawnFn(hostIdentity, id, module) };
			} catch (error) {
				if (attempt >= ATTEMPTS || !this.#isLeaving(host, error)) throw error;
			}
		}
	}

	async #make(id: string, module: string | undefined): Promise<number> {
		const { entry, key } = identityOf(id)!;
		const request = { id, entry, module, words: { local: true }, restart: undefined };
		const read = async () => (await this.#store()).load(nameOf({ entry, key }));
		const load = () => this.#storeCheck.admit(entry).then(async (refusal) => [key, await read(), refusal]);
		const saved = await load();
		this.#cut.check();
		const { name, draining } = this.#runtime.nodes()[0]!;
		if (draining) throw new SkeinError("SKEIN_NODE_DRAINING", `node ${name} is draining and takes no new actors`);
		const address = await this.#home.make(request, saved, load);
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

	async #over(id: string, spot: Spot): Promise<void> {
		this.#living.delete(id);
		const owner = this.#directory.ownerOf(id);
		// If the owner does not hear of the end now, it learns of it when somebody does not find the actor.
		if (owner === spot.host) await this.forget(id, spot);
		else await this.#nodes.at(owner).spawnFn(forgetIdentity, id, spot).outcome();
	}

	/** Entries move as soon as nodes come and go. */
	async #watch(): Promise<void> {
		for await (const { kind } of this.#runtime.events()) {
			if (this.#cut.isCutOff) this.#endAll();
			if (kind !== "suspected" && kind !== "changed" && kind !== "replaced" && kind !== "moved") {
				this.#directory.hear().catch(() => undefined);
				this.departures.mover.look();
			}
		}
	}

	/** The part of the cluster that goes on may begin them anew soon. */
	#endAll(): void {
		for (const id of this.#living.keys()) {
			void this.#home.stop(id, false);
			this.#clock.schedule(TIME_TO_END, () => this.#home.kill(id));
		}
	}
}
