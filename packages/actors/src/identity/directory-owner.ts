/** The part of a node that owns a share of the directory. It decides where those actors are activated, and queries other nodes about them. */
import { backoff, type Clock, isSkeinError, wait } from "@skein/kernel";
import type { JoinHandle, Runtime } from "@skein/runtime";
import type { AddressedSpawns, PartitionGuard, PlacerOptions } from "@skein/runtime/seam";
import { learnClass } from "../actor-call.js";
import { chooseNode, waitForNode } from "../choose-node.js";
import { type ActivationAddress, Directory, type Entry, type OwnerResponse } from "./directory.js";
import type { EarlierTells } from "./earlier-tells.js";
import { identityOf } from "./identity.js";
import {
	type ActorLookup,
	endIdentity,
	handOverEntries,
	hasLeft,
	hostIdentity,
	listMembers,
	type Move,
	releaseIdentity,
} from "./identity-calls.js";
import { isLastNodeError, NodeChoice } from "./node-choice.js";
import { type NodeNames, UndiscoveredNodes } from "./node-names.js";
import { isSuperseded, superseded } from "./owner-claims.js";
import type { Releases } from "./releases.js";
import { isLinkLoss, MAX_ATTEMPTS, MAX_DELAY_MS } from "./retry-with-owner.js";

/** The errors of a call whose node shut down before it responded. */
const INTERRUPTED_CODES = /^SKEIN_(LINK_.*|NODE_DRAINING|RUNTIME_CLOSED|TASK_(CANCELLED|EVICTED|LOST)|UNSCHEDULABLE)$/;
/** The milliseconds between two checks whether this node has discovered another one. */
const DISCOVERY_POLL_MS = 50;

export interface DirectoryOwnerOptions {
	readonly clock: Clock;
	readonly nodes: NodeNames;
	readonly partition: PartitionGuard;
	readonly releases: Releases;
	readonly earlierTells: EarlierTells;
	/** The actors that are active or activating on this node. */
	readonly activations: ReadonlyMap<string, unknown>;
}

export class DirectoryOwner {
	readonly directory: Directory;
	readonly #runtime: Runtime;
	readonly #clock: Clock;
	readonly #choice: NodeChoice;
	readonly #nodes: NodeNames;
	readonly #undiscovered: UndiscoveredNodes;
	readonly #partition: PartitionGuard;
	readonly #earlierTells: EarlierTells;

	constructor(
		runtime: Runtime,
		{ clock, nodes, partition, releases, earlierTells, activations }: DirectoryOwnerOptions,
	) {
		this.#runtime = runtime;
		this.#clock = clock;
		this.#nodes = nodes;
		this.#partition = partition;
		this.#earlierTells = earlierTells;
		this.#choice = new NodeChoice(runtime, nodes, releases);
		this.#undiscovered = new UndiscoveredNodes(runtime, clock);
		this.directory = new Directory({
			self: this.#nodes.self,
			members: () => this.#nodes.members(),
			ask: (member, members) => this.#fetchEntries(member, members),
			hasLeft: async (id, at) => (at.host === nodes.self && !activations.has(id)) || this.#hasLeft(id, at),
			end: (id, { host }) => void this.#nodes.at(host).spawnFn(endIdentity, id).outcome(),
			clock,
		});
	}

	async own(lookup: ActorLookup): Promise<OwnerResponse> {
		try {
			return await this.#own(lookup);
		} catch (error) {
			// A program can wait for a new node. Only requests that have crossed a link name their members.
			const isFromProgram = lookup.members !== undefined && lookup.isFromNode !== true;
			if (isFromProgram && isLastNodeError(error)) await this.#chooseNode(lookup, {});
			else if (!isSuperseded(error)) throw error;
			return { isOwner: false };
		}
	}

	async #own(lookup: ActorLookup): Promise<OwnerResponse> {
		// Another node may have discovered this one before this one has discovered the others.
		await this.#runtime.settled;
		const { id, isSought = false } = lookup;
		let { isMissed } = lookup;
		const isEarly = this.#undiscovered.areAwaited(lookup.members);
		if (isEarly || this.#partition.isUnsure || this.#partition.isCutOff) {
			const known = await this.directory.find(id, undefined, isMissed);
			if (isSought || !known.isOwner || known.spot !== undefined) return known;
			// The caller retries with backoff.
			if (isEarly) return { isOwner: false };
			await this.#partition.over();
			isMissed = false;
		}
		return this.directory.find(id, isSought ? undefined : () => this.#activate(lookup), isMissed);
	}

	move({ id, module, from, to }: Move): Promise<boolean> {
		return this.directory.move(id, from, async (claim) => {
			const isOutdated = this.directory.watchSync();
			const released = await this.#nodes.at(from.host).spawnFn(releaseIdentity, id, from.key).outcome();
			// After an error the actor may still be there. If it is not, its callers find that out.
			if (released.status !== "ok" || !released.value) return from;
			// A new claim would let this pass the fence before its responses are known.
			if (isOutdated() || !claim()) throw superseded();
			try {
				return await this.#activateAt(to, id, module);
			} catch (error) {
				if (!this.#isLeaving(to, error) && this.#choice.findRefuser(error) === undefined) throw error;
				return this.#activate({ id, module, isMissed: false });
			}
		});
	}

	/** Fetches a node's directory entries. The nodes that it sees have to be queried, too, so this one waits until it has discovered them. */
	async #fetchEntries(member: string, members: readonly string[]): Promise<Entry[]> {
		for (;;) {
			// Nodes older than 0.3.0 do not know this request.
			const seen = await this.#nodes.at(member).spawnFn(listMembers).outcome();
			if (seen.status !== "ok" || !this.#undiscovered.areAwaited(seen.value)) break;
			await wait(this.#clock, DISCOVERY_POLL_MS);
		}
		return this.#askUntilGone(member, (node) => node.spawnFn(handOverEntries, this.#nodes.self, members));
	}

	async #hasLeft(id: string, { host, key }: ActivationAddress): Promise<boolean> {
		try {
			return await this.#askUntilGone(host, (node) => node.spawnFn(hasLeft, id, key));
		} catch (error) {
			if (this.#nodes.nameOf(host) === undefined) return true;
			throw error;
		}
	}

	/** Retries a request until the node responds or is gone. @param mayRetry default: if the node is shutting down */
	async #askUntilGone<T>(
		member: string,
		ask: (node: AddressedSpawns) => PromiseLike<T>,
		mayRetry = (error: unknown): boolean => this.wasInterrupted(member, error),
	): Promise<T> {
		for (let attempt = 1; ; attempt += 1) {
			try {
				return await ask(this.#nodes.at(member));
			} catch (error) {
				const isGone = this.#nodes.nameOf(member) === undefined;
				if (attempt >= MAX_ATTEMPTS || isGone || !mayRetry(error)) throw error;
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
			INTERRUPTED_CODES.test(error.code)
		);
	}

	/** Whether the error means that the node which was chosen for an actor has gone since then, or has started to drain. */
	#isLeaving(host: string, error: unknown): boolean {
		return (
			this.#nodes.nameOf(host) === undefined ||
			isSkeinError(error, "SKEIN_NODE_DRAINING") ||
			this.wasInterrupted(host, error)
		);
	}

	/** Activates the actor where the scheduler places it. */
	#activate(lookup: ActorLookup): Promise<ActivationAddress> {
		return this.#choice.activate(lookup, (placement) => this.#place(lookup, placement));
	}

	async #place(lookup: ActorLookup, placement: PlacerOptions): Promise<ActivationAddress> {
		const { id, module } = lookup;
		const { entry } = identityOf(id)!;
		const isOutdated = this.directory.watchSync();
		for (let attempt = 1; ; attempt += 1) {
			const located = this.#chooseNode(lookup, placement);
			const { status } = await waitForNode(this.#clock, entry, located, () => this.#choice.findLastNodeError(id));
			// No code of the actor has run on a node that was lost meanwhile.
			if (status === "lost" && attempt < MAX_ATTEMPTS) continue;
			await located;
			// The lookup may have waited for a node until that was lost, and the actor may still live there.
			if (isOutdated() || this.#partition.isUnsure) throw superseded();
			const host = this.#nodes.instanceOf(located.node!);
			try {
				return await this.#activateAt(host, id, module);
			} catch (error) {
				if (attempt >= MAX_ATTEMPTS || !this.#isLeaving(host, error)) throw error;
			}
		}
	}

	#chooseNode({ id, module, needsMethods }: ActorLookup, placement: PlacerOptions): JoinHandle<unknown> {
		const exclude = [...this.#nodes.others(), ...(placement.exclude ?? [])];
		const entry = learnClass(identityOf(id)!.entry, module);
		return chooseNode(this.#runtime, entry, { ...placement, exclude }, needsMethods);
	}

	async #activateAt(host: string, id: string, module: string | undefined): Promise<ActivationAddress> {
		const tells = this.#earlierTells.reportsOf(id);
		const ask = (node: AddressedSpawns) => node.spawnFn(hostIdentity, id, module, this.#nodes.self, tells);
		try {
			// The actor may have started although the response was lost, so no other node is tried.
			return { host, key: await this.#askUntilGone(host, ask, isLinkLoss) };
		} catch (error) {
			if (isSuperseded(error)) this.directory.invalidate();
			throw error;
		}
	}
}
