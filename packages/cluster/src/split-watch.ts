/**
 * Decides whether this node is on the side of a network partition that continues. Each node decides for itself, by the same
 * rules and at nearly the same time.
 *
 * P1  One side ends everything that must be unique before the other side may begin it. All nodes decide one waiting
 *     period after the last node was lost. Those that continue then wait for another waiting period.
 * P2  A node that was cut off takes part again when it has been with a node that takes part, or when the nodes that it
 *     reaches agree that no other side can have continued. The nodes that it has met may have lost others without
 *     knowing it yet, so it waits for longer than one period.
 * P3  A new node does not know which nodes were lost before it came. If the nodes that it meets are cut off, it is cut
 *     off, too.
 * P4  A node that is lost during the second waiting period was already gone when it was counted. So there is a new
 *     decision, in which the nodes that were lost before count again.
 * P5  A node that votes against its side is not counted for it, because it knows of another that may have continued.
 */
import { type Clock, CUT_OFF, isClusterNode, type NodeView, SIDE, type Standing, type Timer } from "@skein/kernel";
import { KnownNodes, nameOf, type SeenNode } from "./known-nodes.js";
import type { ClusterEvent } from "./membership-contract.js";
import type { LeaseClaim } from "./resolve-split.js";
import { DECIDED, FOLLOWS, type SplitRules, SplitVote, type Vote } from "./split-vote.js";

/** The labels in which a node tells others its standing. A label that is undefined must be removed. */
export interface SplitLabels {
	readonly [CUT_OFF]: typeof DECIDED | typeof FOLLOWS | undefined;
	readonly [SIDE]: Vote | undefined;
}

export interface SplitWatchOptions {
	readonly rules: SplitRules;
	readonly self: NodeView;
	/** The milliseconds within which every node notices that others do not respond. */
	readonly detectionMs: number;
	readonly clock: Clock;
	/** This is called when the standing of this node or one of the labels has changed. */
	readonly onChange: (standing: Standing, labels: SplitLabels) => void;
	/** For `lease-majority`. Resolves with true if this side has the lease. It must not reject, or outlast `LEASE_TIMEOUT_SHARE`. */
	readonly takeLease?: ((claim: LeaseClaim) => Promise<boolean>) | undefined;
}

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
/** The waiting periods of P2: for a node that misses no other, and for one that does. */
const RETURN_PERIODS = 1.5;
const INCOMPLETE_RETURN_PERIODS = 2;
/** Events that arrive within this fraction of a waiting period lead to one vote, because a vote counts all nodes. */
const VOTE_DELAY_SHARE = 0.01;

export class SplitWatch {
	readonly #options: SplitWatchOptions;
	readonly #begin: number;
	readonly #known: KnownNodes;
	readonly #vote: SplitVote;
	#labels: SplitLabels = { [CUT_OFF]: undefined, [SIDE]: undefined };
	/** The time at which the other side has ended everything that must be unique. */
	#safeAt = 0;
	/** The time since which a node that is cut off meets the condition of P2. */
	#mayReturnSince: number | undefined;
	#hasDecided = false;
	#isClosed = false;
	#timer: Timer | undefined;
	#voteTimer: Timer | undefined;
	/** Counts how often the node has considered its standing. A response to an earlier request is then out of date. */
	#round = 0;

	constructor(options: SplitWatchOptions) {
		this.#options = options;
		this.#begin = options.clock.now();
		this.#known = new KnownNodes(options.self, options.detectionMs, this.#begin);
		this.#vote = new SplitVote(this.#known, options);
	}

	get standing(): Standing {
		return this.#vote.standing;
	}

	/** This must be called once the node listens. */
	open(): void {
		this.#consider();
	}

	onEvent(kind: ClusterEvent["kind"], node: SeenNode): void {
		if (!isClusterNode(node)) return;
		const { instance = "", silent = false } = node;
		const nodes = this.#known;
		const known = nodes.get(instance);
		const now = this.#options.clock.now();
		const wasSilent = known?.isSilent === true;
		const wasHere = known !== undefined && known.lostAt === undefined;
		if (wasHere !== (kind !== "left" && kind !== "lost" && !silent)) this.#vote.beforeChange(now);
		if (kind === "left" || (kind === "lost" && nodes.isBack(node, now))) nodes.delete(instance);
		else if (kind === "lost" || (silent && !wasSilent)) {
			nodes.set(instance, { since: now, lostAt: now, ...known, node, isSilent: kind !== "lost" });
			// This event was expected, and must not delay the decision.
			if (wasSilent && this.#timer !== undefined) return;
		} else if (!silent && wasSilent) nodes.set(instance, { node, since: known.since });
		else if (kind === "joined") {
			if (nodes.missing > 0 || this.standing !== "whole") nodes.replace(nameOf(node));
			nodes.set(instance, { node, since: known?.since ?? now });
		}
		if (this.#follows(instance, now)) this.#become("cut-off", FOLLOWS);
		// Other events must not delay the decision.
		if (silent !== wasSilent || (kind !== "changed" && kind !== "suspected")) this.#consider();
		if (this.standing !== "whole" && !this.#isClosed) this.#voteSoon();
	}

	close(): void {
		this.#isClosed = true;
		this.#round += 1;
		this.#timer?.cancel();
		this.#voteTimer?.cancel();
	}

	/** Starts the current wait again, because nodes have come or gone. */
	#consider(): void {
		this.#round += 1;
		this.#wait(undefined);
		this.#mayReturnSince = undefined;
		if (this.standing !== "cut-off") this.#takePart();
	}

	#takePart(): void {
		const { clock, detectionMs, takeLease } = this.#options;
		if (this.#known.missing > 0 && this.#vote.isSmall) this.#forgetLost();
		const left = this.#safeAt - clock.now();
		if (!this.#vote.isComplete) {
			const isLater = takeLease !== undefined && this.#vote.isSmaller();
			this.#wait(detectionMs * (isLater ? 1 + HEAD_START_SHARE : 1));
		} else if (left > 0) this.#wait(left);
		// The second waiting period is over, so the decision is final.
		else if (this.standing === "unsure" && this.#hasDecided) this.#forgetLost();
		const standing = this.#timer === undefined ? "whole" : "unsure";
		if (standing !== this.standing) this.#become(standing);
	}

	#wait(milliseconds: number | undefined): void {
		this.#timer?.cancel();
		this.#timer =
			milliseconds === undefined ? undefined : this.#options.clock.schedule(milliseconds, () => this.#decide());
	}

	#decide(): void {
		const { takeLease } = this.#options;
		if (this.standing === "cut-off") {
			if (!this.#mayReturn()) return;
			this.#wait(undefined);
			this.#forgetLost();
			this.#takePart();
		} else if (this.#vote.isContradicted()) this.#settle(true);
		else if (this.#vote.isComplete) this.#consider();
		else if (takeLease === undefined) this.#settle(this.#vote.vote() !== "wins");
		else void this.#requestLease(takeLease);
	}

	/** Asks for the lease. If nodes come or go before the response, there will be a new decision. */
	async #requestLease(takeLease: (claim: LeaseClaim) => Promise<boolean>): Promise<void> {
		const { clock, detectionMs } = this.#options;
		const round = this.#round;
		const leaseHeld =
			clock.now() - this.#known.firstLoss() <= MAX_LEASE_PERIODS * detectionMs &&
			(await takeLease(this.#known.leaseClaim()));
		if (round === this.#round) this.#settle(!leaseHeld);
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
		this.#consider();
	}

	#forgetLost({ isFinal = true } = {}): void {
		this.#hasDecided = true;
		this.#known.dropLost(isFinal);
	}

	#voteSoon(): void {
		const { clock, detectionMs } = this.#options;
		this.#voteTimer ??= clock.schedule(detectionMs * VOTE_DELAY_SHARE, () => {
			this.#voteTimer = undefined;
			this.#become(this.standing, this.#labels[CUT_OFF]);
		});
	}

	/** Sets the standing, and brings the labels and the time of a return up to date. */
	#become(standing: Standing, cutOff?: SplitLabels[typeof CUT_OFF]): void {
		const { self, clock, onChange } = this.#options;
		const isNew = standing !== this.standing;
		if (isNew) this.#vote.changeStanding(standing, clock.now());
		// Only nodes that are cut off need a vote, and each change of a label is sent to all nodes.
		const isAsked = (): boolean => cutOff === DECIDED || this.#known.here().some(({ labels }) => CUT_OFF in labels);
		const votes = standing !== "whole" && cutOff !== FOLLOWS && isClusterNode(self) && isAsked();
		const before = this.#labels[SIDE];
		this.#labels = { [CUT_OFF]: cutOff, [SIDE]: votes ? this.#vote.vote() : undefined };
		if (standing === "cut-off") this.#scheduleReturn();
		else this.#mayReturnSince = undefined;
		if (isNew || this.#labels[SIDE] !== before) onChange(standing, this.#labels);
	}

	/** Waits for the rest of the time of P2, or cancels that wait if its condition is not met. */
	#scheduleReturn(): void {
		const { clock, detectionMs } = this.#options;
		const now = clock.now();
		const since = this.#mayReturn() ? (this.#mayReturnSince ?? now) : undefined;
		const periods = this.#vote.isComplete ? RETURN_PERIODS : INCOMPLETE_RETURN_PERIODS;
		this.#mayReturnSince = since;
		this.#wait(since === undefined ? undefined : Math.max(0, since + periods * detectionMs - now));
	}

	/** The condition of P2. */
	#mayReturn(): boolean {
		const here = this.#known.here().map(({ labels }) => labels);
		if (here.some((labels) => !(CUT_OFF in labels || SIDE in labels))) return true;
		if (this.#labels[CUT_OFF] === FOLLOWS) return false;
		// Nodes of 0.3 do not vote.
		if (this.#vote.isComplete) return here.every((labels) => labels[SIDE] !== "vetoes");
		return [this.#labels, ...here].every(
			(labels) => labels[CUT_OFF] === FOLLOWS || (labels[CUT_OFF] === DECIDED && labels[SIDE] === "wins"),
		);
	}

	/** Whether this node is new, and the node with this instance had decided before. */
	#follows(instance: string, now: number): boolean {
		const { detectionMs } = this.#options;
		if (this.#hasDecided || this.standing === "cut-off" || now - this.#begin > NEW_NODE_PERIODS * detectionMs)
			return false;
		const { node, lostAt } = this.#known.get(instance) ?? {};
		return lostAt === undefined && node?.labels[CUT_OFF] === DECIDED;
	}
}
