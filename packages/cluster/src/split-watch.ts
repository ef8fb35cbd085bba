/**
 * Decides whether this node is on the side of a network partition that continues. Each node decides for itself, by the same
 * rules and at nearly the same time.
 *
 * P1  One side ends everything that must be unique before the other side may begin it. All nodes decide one waiting
 *     period after the last node was lost. Those that continue then wait for another waiting period.
 * P2  A node that was cut off takes part again one waiting period after it has met a node that continues, or all nodes
 *     that it had lost.
 * P3  A new node does not know which nodes were lost before it came. If the nodes that it meets are cut off, it is cut
 *     off, too.
 * P4  A node that is lost during the second waiting period was already gone when it was counted. So there is a new
 *     decision, in which the nodes that were lost before count again.
 */
import {
	type Clock,
	CUT_OFF,
	isClusterNode,
	type Labels,
	type NodeView,
	SINCE,
	type Standing,
	type Timer,
} from "@skein/kernel";
import type { ClusterEvent } from "./membership-contract.js";
import type { LeaseClaim } from "./resolve-split.js";
import { resolveSplit, type Split, type SplitMember } from "./resolve-split.js";

export interface SplitRules extends Pick<Split, "strategy" | "quorum" | "role" | "downIfAlone"> {
	/** In a cluster with fewer nodes than this, each side continues. Default 0. */
	readonly fewest?: number | undefined;
}

export interface SplitWatchOptions {
	readonly rules: SplitRules;
	readonly self: NodeView;
	/** The milliseconds within which every node notices that others do not respond. */
	readonly detectionMs: number;
	readonly clock: Clock;
	/**
	 * This is called when the standing of this node has changed. `label` is the new value of its label `CUT_OFF`, and
	 * undefined while it takes part.
	 */
	readonly onChange: (standing: Standing, label: string | undefined) => void;
	/** For `lease-majority`. Resolves with true if this side has the lease. It must not reject, or outlast `LEASE_TIMEOUT_SHARE`. */
	readonly takeLease?: ((claim: LeaseClaim) => Promise<boolean>) | undefined;
}

/**
 * The values of the label `CUT_OFF`: on a node that has decided for itself, and on one that follows the nodes around
 * it.
 */
const DECIDED = "decided";
const FOLLOWS = "follows";
/**
 * The number of waiting periods for which a node counts as new. By then, the nodes that were there before have noticed
 * a partition and decided.
 */
const NEW_NODE_PERIODS = 4;
/** The smaller side delays its request for the lease by this fraction of a waiting period. */
const HEAD_START_SHARE = 0.2;
/**
 * The time for a whole request for the lease, as a fraction of a waiting period. The side that has the lease waits so much longer for the
 * other one to stop. With `MAX_LEASE_PERIODS` it must stay below 3, the time to live of the lease.
 */
export const LEASE_TIMEOUT_SHARE = 0.4;
/**
 * The number of waiting periods after the first loss in which a side may ask for the lease. Later, the server may have
 * forgotten that the other side has it.
 */
const MAX_LEASE_PERIODS = 2.5;

interface Known {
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

const isMissing = (known: Known | undefined): boolean => known?.lostAt !== undefined && known.isOutvoted !== true;

/** A node as the membership sees it. */
export type SeenNode = NodeView & { readonly saidName?: string };

export class SplitWatch {
	standing: Standing = "whole";
	readonly #options: SplitWatchOptions;
	readonly #begin: number;
	/** The other nodes, by instance. */
	readonly #known = new Map<string, Known>();
	/** How many of them are missing. It is counted, because scanning all nodes for each update would take too long. */
	#lost = 0;
	/** The time at which the other side has ended everything that must be unique. */
	#safeAt = 0;
	#hasDecided = false;
	#timer: Timer | undefined;
	/** Counts how often the node has considered its standing. A response to an earlier request is then out of date. */
	#round = 0;

	constructor(options: SplitWatchOptions) {
		this.#options = options;
		this.#begin = options.clock.now();
	}

	/** This must be called once the node listens. */
	open(): void {
		this.#consider();
	}

	onEvent(kind: ClusterEvent["kind"], node: SeenNode): void {
		const { instance = "", silent = false } = node;
		const known = this.#known.get(instance);
		const now = this.#options.clock.now();
		if (!isClusterNode(node)) return;
		const wasSilent = known?.isSilent === true;
		if (kind === "left" || (kind === "lost" && this.#isBack(node, now))) this.#forget(instance);
		else if (kind === "lost" || (silent && !wasSilent)) {
			this.#note(instance, { since: now, lostAt: now, ...known, node, isSilent: kind !== "lost" });
			// This event was expected, and must not delay the decision.
			if (wasSilent && this.#timer !== undefined) return;
		} else if (!silent && wasSilent) this.#note(instance, { node, since: known.since });
		else if (kind === "joined") {
			this.#replace(nameOf(node));
			this.#note(instance, { node, since: known?.since ?? now });
		}
		if (this.#follows(instance, now)) this.#become("cut-off", FOLLOWS);
		// Other events must not delay the decision.
		const hasChanged = silent !== wasSilent || (kind !== "changed" && kind !== "suspected");
		const mayReturn = this.standing === "cut-off" && this.#mayReturn();
		if (hasChanged || mayReturn !== (this.standing === "cut-off" && this.#timer !== undefined)) this.#consider();
	}

	close(): void {
		this.#round += 1;
		this.#timer?.cancel();
	}

	#note(instance: string, known: Known): void {
		this.#forget(instance);
		this.#known.set(instance, known);
		if (isMissing(known)) this.#lost += 1;
	}

	#forget(instance: string): void {
		if (isMissing(this.#known.get(instance))) this.#lost -= 1;
		this.#known.delete(instance);
	}

	/**
	 * This is called when a node with this name has started again. The earlier one is then not on the other side of a
	 * partition.
	 */
	#replace(name: string): void {
		if (this.#lost === 0 && this.standing === "whole") return;
		for (const [instance, { node, lostAt }] of this.#known) {
			if (lostAt !== undefined && nameOf(node) === name) this.#forget(instance);
		}
	}

	/** Returns true if the lost node has started again at its address, and this node met it there before it learned of the loss. */
	#isBack(lost: SeenNode, now: number): boolean {
		const after = Math.max(this.#known.get(lost.instance ?? "")?.since ?? 0, now - 2 * this.#options.detectionMs);
		for (const { node, since, lostAt } of this.#known.values()) {
			if (since > after && lostAt === undefined && node.address === lost.address && nameOf(node) === nameOf(lost))
				return true;
		}
		return false;
	}

	#consider(): void {
		this.#round += 1;
		this.#timer?.cancel();
		this.#timer = undefined;
		const { clock, detectionMs } = this.#options;
		if (this.standing === "cut-off") {
			if (this.#mayReturn()) this.#wait(detectionMs);
			return;
		}
		if (this.#lost > 0 && this.#isSmall()) this.#forgetLost();
		const left = this.#safeAt - clock.now();
		if (!this.#isComplete()) this.#wait(this.#isSmaller() ? detectionMs * (1 + HEAD_START_SHARE) : detectionMs);
		else if (left > 0) this.#wait(left);
		// The second waiting period is over, so the decision is final.
		else if (this.standing === "unsure" && this.#hasDecided) this.#forgetLost();
		this.#become(this.#timer === undefined ? "whole" : "unsure");
	}

	#wait(milliseconds: number): void {
		this.#timer = this.#options.clock.schedule(milliseconds, () => this.#decide());
	}

	#decide(): void {
		if (this.standing === "cut-off") {
			this.#forgetLost();
			this.#become("unsure");
		} else if (!this.#isComplete()) {
			const { takeLease } = this.#options;
			if (takeLease !== undefined) {
				void this.#requestLease(takeLease);
				return;
			}
			this.#settle(this.#ends());
		}
		this.#consider();
	}

	/** Asks for the lease. If nodes come or go before the response, there will be a new decision. */
	async #requestLease(takeLease: (claim: LeaseClaim) => Promise<boolean>): Promise<void> {
		const { self, clock, detectionMs } = this.#options;
		const all = [...this.#known];
		const firstLoss = Math.min(...all.map(([, { lostAt }]) => lostAt ?? Number.POSITIVE_INFINITY));
		const own = isClusterNode(self) ? self.instance : undefined;
		const instances = (areLost: boolean): string[] =>
			all.flatMap(([instance, { lostAt }]) => ((lostAt !== undefined) === areLost ? [instance] : []));
		const here = own === undefined ? instances(false) : [own, ...instances(false)];
		const round = this.#round;
		const leaseHeld =
			clock.now() - firstLoss <= MAX_LEASE_PERIODS * detectionMs &&
			(await takeLease({ own, here, lost: instances(true) }));
		if (round !== this.#round) return;
		this.#settle(this.#ends(leaseHeld));
		this.#consider();
	}

	#settle(ends: boolean): void {
		if (ends) {
			this.#become("cut-off", DECIDED);
			return;
		}
		const { clock, detectionMs, takeLease } = this.#options;
		// A lease does not depend on a count.
		this.#forgetLost({ isFinal: takeLease !== undefined });
		this.#safeAt =
			clock.now() + detectionMs * (takeLease === undefined ? 1 : 1 + HEAD_START_SHARE + LEASE_TIMEOUT_SHARE);
	}

	/** With a lease: whether the other side should get it if both ask. */
	#isSmaller(): boolean {
		const { rules, takeLease } = this.#options;
		return takeLease !== undefined && this.#ends(undefined, { ...rules, strategy: "keep-majority" });
	}

	/** Whether there are so few nodes, with those that were lost, that each side continues. */
	#isSmall(): boolean {
		const { self, rules } = this.#options;
		return this.#known.size + (isClusterNode(self) ? 1 : 0) < (rules.fewest ?? 0);
	}

	#forgetLost({ isFinal = true } = {}): void {
		this.#hasDecided = true;
		for (const [instance, known] of [...this.#known]) {
			if (known.lostAt === undefined || known.isSilent === true) continue;
			if (isFinal) this.#forget(instance);
			else this.#note(instance, { ...known, isOutvoted: true });
		}
	}

	#become(standing: Standing, label?: string): void {
		if (this.standing === standing) return;
		this.standing = standing;
		this.#options.onChange(standing, label);
	}

	/** Whether no node is missing. */
	#isComplete(): boolean {
		const { strategy, quorum = 1 } = this.#options.rules;
		if (this.#lost > 0 && !this.#isSmall()) return false;
		if (strategy !== "static-quorum") return true;
		return this.#members().filter((one) => !one.isLost && this.#counts(one)).length >= quorum;
	}

	#ends(leaseHeld?: boolean, rules: SplitRules = this.#options.rules): boolean {
		const members = this.#members();
		const lost = members.filter(({ isLost }) => isLost);
		// No node was lost, but there were never enough.
		if (lost.length === 0) return true;
		const gone = new Set(resolveSplit({ ...rules, leaseHeld, members, unreachable: lost.map(({ name }) => name) }));
		return members.every(({ name, isLost }) => isLost || gone.has(name));
	}

	#counts({ roles }: SplitMember): boolean {
		const { role } = this.#options.rules;
		return role === undefined || roles.includes(role);
	}

	/** Whether this node has met nodes that take part, or no node is missing any longer. */
	#mayReturn(): boolean {
		return (
			this.#here().some(({ labels }) => labels[CUT_OFF] === undefined) || (!this.#isFollower() && this.#isComplete())
		);
	}

	#isFollower(): boolean {
		return this.#options.self.labels[CUT_OFF] === FOLLOWS;
	}

	/** Whether this node is new, and the node with this instance had decided before. */
	#follows(instance: string, now: number): boolean {
		const { detectionMs } = this.#options;
		if (this.#hasDecided || this.standing === "cut-off" || now - this.#begin > NEW_NODE_PERIODS * detectionMs)
			return false;
		const { node, lostAt } = this.#known.get(instance) ?? {};
		return lostAt === undefined && node?.labels[CUT_OFF] === DECIDED;
	}

	#here(): NodeView[] {
		return [...this.#known.values()].flatMap(({ node, lostAt }) => (lostAt === undefined ? [node] : []));
	}

	#members(): (SplitMember & { readonly isLost: boolean })[] {
		const { self, detectionMs } = this.#options;
		const all = [...this.#known.values()];
		const cutAt = Math.min(...all.map(({ lostAt = Number.POSITIVE_INFINITY }) => lostAt));
		const members = all.map(({ node, since, lostAt }) => {
			// The other side may not know a node that came so late. The nodes that this one met when it started were
			// there before.
			const isNew = since > cutAt - detectionMs && since > this.#begin + detectionMs;
			return {
				...memberOf(node),
				status: isNew ? ("joining" as const) : ("up" as const),
				isLost: lostAt !== undefined,
			};
		});
		return isClusterNode(self) ? [{ ...memberOf(self), status: "up", isLost: false }, ...members] : members;
	}
}

/** The name that the node has given itself. In this node's view it may have another one. */
export const nameOf = (node: SeenNode): string => node.saidName ?? node.name;

function memberOf(node: NodeView): Pick<SplitMember, "name" | "joined" | "roles"> {
	const { labels, instance = "" } = node;
	return { name: `${nameOf(node)}\n${instance}`, joined: startOf(labels), roles: [labels.role ?? ""] };
}

/** A node without this label counts as the youngest. */
const startOf = (labels: Labels): number => Number(labels[SINCE] ?? Number.MAX_SAFE_INTEGER);
