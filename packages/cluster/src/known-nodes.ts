/** The other cluster nodes as one node counts them in a network partition: those that it reaches, and those that it has lost. */
import { CUT_OFF, isClusterNode, type NodeView, SINCE } from "@skein/kernel";
import type { LeaseClaim, SplitMember } from "./resolve-split.js";

/** A node as the membership sees it. */
export type SeenNode = NodeView & { readonly saidName?: string };

export interface Known {
	readonly node: NodeView;
	/** The time at which this node met the other one. */
	readonly since: number;
	/** The time at which it stopped responding. */
	readonly lostAt?: number;
	/** It is true if the node does not respond, and may still refute the suspicion. */
	readonly isSilent?: boolean;
	/** It is true if this side has decided to continue without the node, and is in its second waiting period. */
	readonly isOutvoted?: boolean;
}

/** The number of waiting periods after the first meeting in which a node that is cut off counts as joining. */
const REJOIN_PERIODS = 3;

const isMissing = (known: Known | undefined): boolean => known?.lostAt !== undefined && known.isOutvoted !== true;

export class KnownNodes {
	/** How many are lost and not outvoted. It is counted, because scanning all nodes for each update would take too long. */
	missing = 0;
	readonly #self: NodeView;
	readonly #detectionMs: number;
	readonly #begin: number;
	/** By instance. */
	readonly #known = new Map<string, Known>();

	constructor(self: NodeView, detectionMs: number, begin: number) {
		this.#self = self;
		this.#detectionMs = detectionMs;
		this.#begin = begin;
	}

	/** The number of cluster nodes, with this one and those that are lost. */
	get size(): number {
		return this.#known.size + (isClusterNode(this.#self) ? 1 : 0);
	}

	get(instance: string): Known | undefined {
		return this.#known.get(instance);
	}

	set(instance: string, known: Known): void {
		this.delete(instance);
		this.#known.set(instance, known);
		if (isMissing(known)) this.missing += 1;
	}

	delete(instance: string): void {
		if (isMissing(this.#known.get(instance))) this.missing -= 1;
		this.#known.delete(instance);
	}

	/** Forgets the lost nodes of this name. One has started again, so they are not on the other side of a partition. */
	replace(name: string): void {
		for (const [instance, { node, lostAt }] of this.#known) {
			if (lostAt !== undefined && nameOf(node) === name) this.delete(instance);
		}
	}

	/** Returns true if the lost node has started again at its address, and this node met it there before it learned of the loss. */
	isBack(lost: SeenNode, now: number): boolean {
		const { since: metAt = 0, lostAt: silentAt = now } = this.#known.get(lost.instance ?? "") ?? {};
		const after = Math.max(metAt, silentAt - 2 * this.#detectionMs);
		for (const { node, since, lostAt } of this.#known.values()) {
			if (since > after && lostAt === undefined && node.address === lost.address && nameOf(node) === nameOf(lost))
				return true;
		}
		return false;
	}

	/** Forgets the lost nodes, or marks them as outvoted. Those that may still refute the suspicion stay. */
	dropLost(isFinal: boolean): void {
		for (const [instance, known] of [...this.#known]) {
			if (known.lostAt === undefined || known.isSilent === true) continue;
			if (isFinal) this.delete(instance);
			else this.set(instance, { ...known, isOutvoted: true });
		}
	}

	/** The other nodes that this one reaches. */
	here(): NodeView[] {
		return [...this.#known.values()].flatMap(({ node, lostAt }) => (lostAt === undefined ? [node] : []));
	}

	/** This node, and those that it reaches and that are accepted. */
	side(accepts: (node: NodeView) => boolean = () => true): SplitMember[] {
		const others = this.here().filter(accepts);
		return (isClusterNode(this.#self) ? [this.#self, ...others] : others).map((node) => memberOf(node));
	}

	/** This node and all that it knows. */
	members(): SplitMember[] {
		const cutAt = this.firstLoss();
		const members = [...this.#known.values()].map(({ node, since }) => {
			// The other side may not know a node that came so late. The nodes that this one met when it started were
			// there before.
			const periods = node.labels[CUT_OFF] === undefined ? 1 : REJOIN_PERIODS;
			const isNew = since > cutAt - periods * this.#detectionMs && since > this.#begin + this.#detectionMs;
			return memberOf(node, isNew ? "joining" : "up");
		});
		return isClusterNode(this.#self) ? [memberOf(this.#self), ...members] : members;
	}

	/** The time of the earliest loss. It is infinite if no node is lost. */
	firstLoss(): number {
		return Math.min(...this.#known.values().map(({ lostAt = Number.POSITIVE_INFINITY }) => lostAt));
	}

	leaseClaim(): LeaseClaim {
		const own = isClusterNode(this.#self) ? this.#self.instance : undefined;
		const instances = (areLost: boolean): string[] =>
			[...this.#known].flatMap(([instance, { lostAt }]) => ((lostAt !== undefined) === areLost ? [instance] : []));
		return { own, here: own === undefined ? instances(false) : [own, ...instances(false)], lost: instances(true) };
	}
}

/** The name that the node has given itself. In this node's view it may have another one. */
export const nameOf = (node: SeenNode): string => node.saidName ?? node.name;

function memberOf(node: NodeView, status: SplitMember["status"] = "up"): SplitMember {
	const { labels, instance = "" } = node;
	// A node without the label counts as the youngest.
	const joined = Number(labels[SINCE] ?? Number.MAX_SAFE_INTEGER);
	return { name: `${nameOf(node)}\n${instance}`, status, joined, roles: [labels.role ?? ""] };
}
