/**
 * The one table of what this node knows of its cluster: what has become of each node, and of each configured address.
 * `/ready`, `skein nodes`, the metrics, the logs and the dashboard read it, and none of them keeps a list of its own.
 *
 * T1  live nodes are read from the current membership. Only nodes that are gone are retained.
 * T2  a node that is gone is retained for an hour, or until a node with its name is there again.
 * T3  programs are not in the table, because they cannot be dialled.
 */
import { BoundedMap, type Clock, errorMessage, isClusterNode, isSkeinError, type MemberUpdate } from "@skein/kernel";
import type { Member } from "./member.js";

/**
 * `known`: nobody has tried to reach it yet, or no link to it is needed. `met`: there is a link. `silent`: it does not
 * respond. `lost`: it ended without saying so. `left`: it ended properly. `refused`: one of the two sides wants no
 * link.
 */
export type KnownState = "known" | "met" | "silent" | "lost" | "left" | "refused";

export interface Reachability {
	readonly state: KnownState;
	/** Why it is not met, in words. */
	readonly reason?: string;
	/** It is true for an address that leads to this node. It counts as met. */
	readonly isSelf?: boolean;
}

export interface KnownNode extends Reachability {
	readonly name: string;
	readonly address: string;
	/** The milliseconds since it was lost or left. Absent for a live node. */
	readonly ago?: number;
}

export interface KnownAddress extends Reachability {
	readonly uri: string;
}

/** What a node knows about its cluster. `Runtime.cluster()` returns it. */
export interface ClusterTable {
	/** The other nodes, each with its state. */
	readonly nodes: readonly KnownNode[];
	/** The configured seed addresses and DNS names, each with its state. */
	readonly addresses: readonly KnownAddress[];
	/**
	 * Why this node has not joined its cluster: it was refused, or it has reached none of its seeds. Absent if it has
	 * joined, or has no seeds.
	 */
	readonly apart?: string;
}

/** The milliseconds for which a node that is gone is remembered. */
const RETENTION_MS = 3_600_000;
const MAX_GONE_NODES = 1_000;

interface Gone {
	readonly name: string;
	readonly address: string;
	readonly state: "lost" | "left";
	readonly at: number;
}

export interface TableSources {
	/** This node, which is not in the table. */
	readonly instance: string;
	readonly members: { all(): readonly Member[] };
	/** The nodes that live according to others. */
	readonly roster: { living(): readonly MemberUpdate[] };
	/** What became of the attempts to reach these nodes. */
	readonly contacts: { fateOf(update: MemberUpdate): Reachability | undefined };
	readonly addresses: () => readonly KnownAddress[];
	readonly clock: Clock;
}

export class TableOfCluster {
	readonly #sources: TableSources;
	/** The nodes that are gone, by name. */
	readonly #gone = new BoundedMap<string, Gone>(MAX_GONE_NODES);
	#hasMet = false;

	constructor(sources: TableSources) {
		this.#sources = sources;
	}

	/** This is called when there is a link to the node. */
	met(member: Member): void {
		this.#gone.delete(member.saidName);
		if (isClusterNode(member) && !isWithinProcess(member.address)) this.#hasMet = true;
	}

	/** This is called when the node has left the view. */
	gone(member: Member, state: "lost" | "left"): void {
		const { saidName: name, address } = member;
		if (!isClusterNode(member)) return;
		this.#gone.delete(name);
		this.#gone.set(name, { name, address, state, at: this.#sources.clock.now() });
	}

	read(): ClusterTable {
		const { instance: own, members, roster, contacts, addresses, clock } = this.#sources;
		const now = clock.now();
		const living = members.all().filter(isClusterNode);
		const instances = new Set([own, ...living.map(({ instance }) => instance)]);
		const unmet = roster.living().filter(({ instance }) => !instances.has(instance));
		for (const { name, at } of this.#gone.values()) if (now - at > RETENTION_MS) this.#gone.delete(name);
		const configured = addresses();
		const apart = this.#findApart(configured);
		return {
			nodes: [
				...living.map((member) => ({ name: member.name, address: member.address, ...reachabilityOfMember(member) })),
				...unmet.map((update) => ({
					name: update.name,
					address: update.address,
					...(contacts.fateOf(update) ?? UNTRIED),
				})),
				...[...this.#gone.values()].map(({ name, address, state, at }) => ({ name, address, state, ago: now - at })),
			],
			addresses: configured,
			...(apart !== undefined && { apart }),
		};
	}

	/**
	 * One address is enough. A node that was in its cluster stays in when the others end, and the first one is alone. But no node
	 * is in while others are there and want no link to it.
	 */
	#findApart(addresses: readonly KnownAddress[]): string | undefined {
		const asked = addresses.filter(({ uri }) => !isWithinProcess(uri));
		const isLinked = this.#sources.members
			.all()
			.some((one) => one.connection.link !== undefined && isClusterNode(one) && !isWithinProcess(one.address));
		if (asked.length === 0 || isLinked) return undefined;
		const refusal = asked.find(({ state }) => state === "refused");
		if (refusal !== undefined) return `The node was refused: ${refusal.reason}`;
		if (this.#hasMet || asked.some(({ state }) => state === "met")) return undefined;
		const each = asked.map(({ uri, reason = "no response yet" }) => `${uri} (${reason})`);
		return `The node has not reached any of the configured addresses: ${each.join(", ")}`;
	}
}

/** What the error of a dial says about the address. */
export function reachabilityOfError(error: unknown): Reachability {
	const reason = errorMessage(error);
	const refusal = isSkeinError(error) ? error.details.refusal : undefined;
	// All nodes may have the same list of addresses, so a node may find itself at one of them.
	if (refusal === "itself") return { state: "met", isSelf: true };
	return { state: refusal === "refused" ? "refused" : "silent", reason };
}

function reachabilityOfMember({ busy, silent, connection }: Member): Reachability {
	if (silent || (busy && connection.link !== undefined)) return { state: "silent", reason: "it is not responding" };
	return { state: connection.link === undefined ? "known" : "met" };
}

const UNTRIED: Reachability = { state: "known" };

const isWithinProcess = (address: string): boolean => address.startsWith("memory:");
