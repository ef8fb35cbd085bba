/** The part of a node that owns a share of the directory. It decides where those actors are activated, and asks other nodes about them. */
import { backoff, type Clock, isSkeinError, wait } from "@skein/kernel";
import type { Runtime } from "@skein/runtime";
import { type AddressedSpawns, type CutNetwork, type PlacerWords, withOptions } from "@skein/runtime/seam";
import { type ActorEntry, learnClass } from "../actor-call.js";
import type { StoreCheck } from "../state/store-check.js";
import { refuserOf } from "../state/store-refusals.js";
import { activateOnNewest, findEarlierNode } from "./choose-release.js";
import { type Answer, Directory, type Entry, type Spot } from "./directory.js";
import { identityOf } from "./identity.js";
import {
	endIdentity,
	giveEntries,
	hasLeft,
	hostIdentity,
	type Move,
	nameMembers,
	releaseIdentity,
	type Wanted,
} from "./identity-calls.js";
import { type NodeNames, UnmetNodes } from "./node-names.js";
import { isSuperseded, superseded } from "./owner-claims.js";

/** How many times the owner or the host may be gone or see other nodes than this one does, and the longest pause in between in milliseconds. */
export const ATTEMPTS = 20;
export const MAX_DELAY_MS = 500;
/** The errors of a call whose node shut down before it answered. */
const INTERRUPTED = /^SKEIN_(LINK_.*|NODE_DRAINING|RUNTIME_CLOSED|TASK_(CANCELLED|EVICTED|LOST)|UNSCHEDULABLE)$/;
/** The milliseconds between two checks whether this node has met another one. */
const LOOK = 50;

export interface DirectoryOwnerOptions {
	readonly clock: Clock;
	readonly nodes: NodeNames;
	readonly cut: CutNetwork;
	readonly storeCheck: StoreCheck;
}

export class DirectoryOwner {
	readonly directory: Directory;
	readonly #runtime: Runtime;
	readonly #clock: Clock;
	readonly #storeCheck: StoreCheck;
	readonly #nodes: NodeNames;
	readonly #unmet: UnmetNodes;
	readonly #cut: CutNetwork;

	constructor(runtime: Runtime, { clock, nodes, cut, storeCheck }: DirectoryOwnerOptions) {
		this.#runtime = runtime;
		this.#clock = clock;
		this.#nodes = nodes;
		this.#cut = cut;
		this.#storeCheck = storeCheck;
		this.#unmet = new UnmetNodes(runtime, clock);
		this.directory = new Directory({
			self: this.#nodes.self,
			members: () => this.#nodes.members(),
			ask: (member, members) => this.#hear(member, members),
			hasLeft: (id, spot) => this.#hasLeft(id, spot),
			end: (id, { host }) => void this.#nodes.at(host).spawnFn(endIdentity, id).outcome(),
			clock,
		});
	}

	async own(wanted: Wanted): Promise<Answer> {
		try {
			return await this.#own(wanted);
		} catch (error) {
			if (!isSuperseded(error)) throw error;
			return { isOwner: false };
		}
	}

	async #own(wanted: Wanted): Promise<Answer> {
		// Another node may have met this one before this one has met the others.
		await this.#runtime.settled;
		const { id, isSought = false } = wanted;
		let { isMissed } = wanted;
		const isEarly = this.#unmet.areAwaited(wanted.members);
		if (isEarly || this.#cut.isUnsure || this.#cut.isCutOff) {
			const known = await this.directory.find(id, undefined, isMissed);
			if (isSought || !known.isOwner || known.spot !== undefined) return known;
			// The caller asks again after a pause.
			if (isEarly) return { isOwner: false };
			await this.#cut.over();
			isMissed = false;
		}
		return this.directory.find(id, isSought ? undefined : () => this.#activate(wanted), isMissed);
	}

	move({ id, module, from, to }: Move): Promise<boolean> {
		return this.directory.move(id, from, async () => {
			const isOutdated = this.directory.watchHearing();
			const released = await this.#nodes.at(from.host).spawnFn(releaseIdentity, id, from.key).outcome();
			// After an error the actor may still be there. If it is not, its callers find that out.
			if (released.status !== "ok" || !released.value) return from;
			// A new claim would let this pass the fence before its answers are known.
			if (isOutdated()) throw superseded();
			try {
				return await this.#activateAt(to, id, module);
			} catch (error) {
				if (!this.#isLeaving(to, error) && (refuserOf(error) ?? findEarlierNode(error)) === undefined) throw error;
				return this.#activate({ id, module, isMissed: false });
			}
		});
	}

	/** Asks a node what lives there. The nodes that it sees have to be asked, too, so this one waits until it has met them. */
	async #hear(member: string, members: readonly string[]): Promise<Entry[]> {
		for (;;) {
			// Nodes older than 0.3.0 do not know this question.
			const seen = await this.#nodes.at(member).spawnFn(nameMembers).outcome();
			if (seen.status !== "ok" || !this.#unmet.areAwaited(seen.value)) break;
			await wait(this.#clock, LOOK);
		}
		return this.#askUntilGone(member, (node) => node.spawnFn(giveEntries, this.#nodes.self, members));
	}

	async #hasLeft(id: string, { host, key }: Spot): Promise<boolean> {
		try {
			return await this.#askUntilGone(host, (node) => node.spawnFn(hasLeft, id, key));
		} catch (error) {
			if (this.#nodes.nameOf(host) === undefined) return true;
			throw error;
		}
	}

	/** A node that is shutting down is asked again until it answers or is gone. */
	async #askUntilGone<T>(member: string, ask: (node: AddressedSpawns) => PromiseLike<T>): Promise<T> {
		for (let attempt = 1; ; attempt += 1) {
			try {
				return await ask(this.#nodes.at(member));
			} catch (error) {
				const isGone = this.#nodes.nameOf(member) === undefined;
				if (attempt >= ATTEMPTS || isGone || !this.wasInterrupted(member, error)) throw error;
			}
			await wait(this.#clock, backoff(attempt, 1, MAX_DELAY_MS));
		}
	}

	/** Whether a call to another node failed because that node is shutting down or gone. */
	wasInterrupted(member: string, error: unknown): boolean {
		return (
			member !== this.#nodes.self &&
			this.#nodes.isLeaving(member) &&
			isSkeinError(error) &&
			INTERRUPTED.test(error.code)
		);
	}

	/** Whether the error means that the node which was chosen for an actor has gone since then, or has begun to drain. */
	#isLeaving(host: string, error: unknown): boolean {
		return (
			this.#nodes.nameOf(host) === undefined ||
			isSkeinError(error, "SKEIN_NODE_DRAINING") ||
			this.wasInterrupted(host, error)
		);
	}

	/** Makes the actor where the scheduler places it. */
	#activate(wanted: Wanted): Promise<Spot> {
		const cluster = { runtime: this.#runtime, nodes: this.#nodes };
		return this.#storeCheck.refusals.avoid(identityOf(wanted.id)!.entry, (words) =>
			activateOnNewest(cluster, { wanted, words }, (narrowed) => this.#place(wanted, narrowed)),
		);
	}

	async #place({ id, module }: Wanted, words: PlacerWords): Promise<Spot> {
		const { entry } = identityOf(id)!;
		const { fn } = learnClass(entry, module);
		const isOutdated = this.directory.watchHearing();
		for (let attempt = 1; ; attempt += 1) {
			const exclude = [...this.#nodes.others(), ...(words.exclude ?? [])];
			const located = withOptions(this.#runtime.place(), { ...words, exclude }).spawnFn(fn as ActorEntry, ["locate"]);
			// No code of the actor has run on a node that was lost meanwhile.
			if ((await located.outcome()).status === "lost" && attempt < ATTEMPTS) continue;
			await located;
			if (isOutdated()) throw superseded();
			const host = this.#nodes.instanceOf(located.node!);
			try {
				return await this.#activateAt(host, id, module);
			} catch (error) {
				if (attempt >= ATTEMPTS || !this.#isLeaving(host, error)) throw error;
			}
		}
	}

	async #activateAt(host: string, id: string, module: string | undefined): Promise<Spot> {
		try {
			return { host, key: await this.#nodes.at(host).spawnFn(hostIdentity, id, module, this.#nodes.self) };
		} catch (error) {
			if (isSuperseded(error)) this.directory.invalidate();
			throw error;
		}
	}
}
