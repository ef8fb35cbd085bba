/**
 * Counts whether the nodes that this one reaches may continue in a network partition. This is dynamic voting: a side that
 * continues is the cluster in the next partition.
 *
 * The other nodes of a side may have continued with this node counted, although this node never learned of it. So it
 * remembers each side that could have continued, and the nodes that it reaches must survive a partition of each.
 */
import { CUT_OFF, isClusterNode, type NodeView, SIDE, type Standing } from "@skein/kernel";
import type { KnownNodes } from "./known-nodes.js";
import { resolveSplit, type Split, type SplitMember } from "./resolve-split.js";

export interface SplitRules extends Pick<Split, "strategy" | "quorum" | "role" | "downIfAlone"> {
	/** In a cluster with fewer nodes than this, each side continues. Default 0. */
	readonly fewest?: number | undefined;
}

/** The values of the label `CUT_OFF`: on a node that has decided for itself, and on one that follows the nodes around it. */
export const DECIDED = "decided";
export const FOLLOWS = "follows";

/**
 * The values of the label `SIDE`. A node `vetoes` if it loses to a side of which some nodes that it reaches were no members, so
 * that they cannot know of it.
 */
export type Vote = "wins" | "loses" | "vetoes";

type Side = readonly SplitMember[];

/** A side that has lasted for less than this fraction of a waiting period cannot have continued. */
const MIN_SIDE_SHARE = 0.5;
/** After taking part for this many waiting periods, a node knows that the nodes of its earlier sides have stayed with it. */
const CONFIRM_PERIODS = 2;

export class SplitVote {
	readonly #rules: SplitRules;
	readonly #known: KnownNodes;
	readonly #self: NodeView;
	readonly #detectionMs: number;
	/** The sides that could have continued, by the names of their members. */
	readonly #sides = new Map<string, Side>();
	#standing: Standing = "whole";
	#standingAt = 0;
	/** The time at which this node last met or lost another. */
	#changedAt = 0;

	constructor(
		known: KnownNodes,
		{ rules, self, detectionMs }: { rules: SplitRules; self: NodeView; detectionMs: number },
	) {
		this.#rules = rules;
		this.#known = known;
		this.#self = self;
		this.#detectionMs = detectionMs;
	}

	/** Whether there are so few nodes, with those that were lost, that each side continues. */
	get isSmall(): boolean {
		return this.#known.size < (this.#rules.fewest ?? 0);
	}

	/** Whether no node is missing. */
	get isComplete(): boolean {
		return (this.#known.missing === 0 || this.isSmall) && this.#hasQuorum();
	}

	/** This must be called before this node notes that it has met or lost another. */
	beforeChange(now: number): void {
		const hasLasted = now - this.#changedAt >= MIN_SIDE_SHARE * this.#detectionMs;
		this.#changedAt = now;
		if (this.#standing === "whole") {
			if (now - this.#standingAt >= CONFIRM_PERIODS * this.#detectionMs) this.#sides.clear();
		} else if (hasLasted && isClusterNode(this.#self) && this.vote() === "wins") this.#remember(this.#known.side());
	}

	get standing(): Standing {
		return this.#standing;
	}

	changeStanding(standing: Standing, now: number): void {
		if (standing === "cut-off") {
			// From now on, a node that ends counts as absent. It may have been counted by another side before.
			const sides = this.#allSides();
			this.#sides.clear();
			for (const side of sides) this.#remember(side);
		}
		this.#standing = standing;
		this.#standingAt = now;
	}

	vote(): Vote {
		const { strategy } = this.#rules;
		if (this.isComplete) return "wins";
		if (strategy === "lease-majority" || strategy === "down-all" || !this.#hasQuorum()) return "loses";
		const here = this.#known.side(hasVote);
		if (strategy === "static-quorum" && this.#standing === "cut-off") {
			// A quorum does not depend on earlier sides, but the cluster may be large enough for two.
			const all = this.#known.members().map((member) => ({ ...member, status: "up" as const }));
			return survives(all, here, this.#rules) ? "wins" : "loses";
		}
		const lostTo = this.#findLost(here);
		if (lostTo.length === 0) return "wins";
		const names = namesOf(here);
		const isKnownHere = (side: Side): boolean =>
			names.isSubsetOf(namesOf(side.filter(({ status }) => status === "up")));
		return lostTo.every(isKnownHere) ? "loses" : "vetoes";
	}

	/** Whether this side depends on nodes that have voted against it. A lease does not depend on nodes. */
	isContradicted(): boolean {
		const agrees = ({ labels }: NodeView): boolean => (labels[SIDE] ?? "wins") === "wins";
		if (this.#rules.strategy === "lease-majority" || this.#known.here().every(agrees)) return false;
		return this.#findLost(this.#known.side(agrees)).length > 0;
	}

	/** With a lease: whether the other side should get it if both ask. */
	isSmaller(): boolean {
		return !survives(this.#known.members(), this.#known.side(), { ...this.#rules, strategy: "keep-majority" });
	}

	/** The sides in whose partition the nodes `here` would not continue. */
	#findLost(here: Side): Side[] {
		const { fewest = 0 } = this.#rules;
		return this.#allSides().filter((side) => side.length >= fewest && !survives(side, here, this.#rules));
	}

	#allSides(): Side[] {
		const sides = [...this.#sides.values()];
		if (this.#standing === "cut-off") return sides;
		const members = this.#known.members();
		const names = namesOf(members);
		return [members, ...sides.map((side) => side.filter(({ name }) => names.has(name)))];
	}

	#remember(side: Side): void {
		const key = side.map(({ name, status }) => `${name} ${status}`).toSorted();
		this.#sides.set(key.join(), side);
	}

	#hasQuorum(): boolean {
		const { strategy, quorum = 1, role } = this.#rules;
		if (strategy !== "static-quorum") return true;
		return this.#known.side().filter(({ roles }) => role === undefined || roles.includes(role)).length >= quorum;
	}
}

/** Whether the nodes `here` would continue if `members` were partitioned into them and the rest. */
function survives(members: Side, here: Side, rules: SplitRules): boolean {
	const unreachable = [...namesOf(members).difference(namesOf(here))];
	const gone = new Set([...unreachable, ...resolveSplit({ ...rules, members, unreachable })]);
	return members.some(({ name }) => !gone.has(name));
}

/** A node that follows remembers no sides, so two of them could count it. */
const hasVote = ({ labels }: NodeView): boolean => labels[CUT_OFF] !== FOLLOWS;

const namesOf = (side: Side): Set<string> => new Set(side.map(({ name }) => name));
