/** Filters and scores each node of a view: which ones a plan allows, and how good each of them is, from 0 to 100. */
import type { NodeView } from "@skein/kernel";
import { avoidedKeys } from "../topology/avoided.js";
import {
	crowding,
	domainWeight,
	isUnrated,
	liking,
	passesRules,
	scaleCrowding,
	scaleLiking,
} from "../topology/judge-counts.js";
import { TopologyTally } from "../topology/topology-tally.js";
import type { Plan, Rating, ScaledRating } from "./plan.js";
import { badRating, inSteps, rateRaw, scaleRaw } from "./rate-node.js";

/**
 * @throws SKEIN_SCHEDULER_INVALID if a score returns something other than a number in its range, for example because
 * the view contains NaN
 */
export function rateNodes(plan: Plan, nodes: readonly NodeView[], board: ScoreBoard): void {
	rateFitting(plan, nodes, board, findFitting(plan, nodes, board));
}

/** Scores the nodes on the board. @throws as `rateNodes` */
export function rateFitting(plan: Plan, nodes: readonly NodeView[], board: ScoreBoard, tally?: TopologyTally): void {
	const { totals, bonuses, count } = board;
	const { ratings, scaled, weight } = plan;
	if (ratings.length === 0) totals.fill(0, 0, count);
	// The outer loop is over scores and not over nodes, because calling one score for many nodes in a row is much
	// faster.
	for (let index = 0; index < ratings.length; index += 1) addRating(ratings[index]!, nodes, board, index > 0);
	for (let index = 0; index < scaled.length; index += 1) addScaled(scaled[index]!, nodes, board);
	if (tally !== undefined) rateTopology(plan, tally, nodes, board);
	const { alike, base } = board;
	for (let slot = 0; slot < count; slot += 1) {
		totals[slot] = weight === 0 ? 0 : (inSteps(totals[slot]!) + (alike ? base : bonuses[slot]!)) / weight;
	}
}

function addRating({ rate, weight, name }: Rating, nodes: readonly NodeView[], board: ScoreBoard, more: boolean): void {
	const { fitting, totals, count } = board;
	for (let slot = 0; slot < count; slot += 1) {
		const node = nodes[fitting[slot]!]!;
		const rated = rate(node);
		if (!(rated >= 0 && rated <= 100)) throw badRating(name, node, rated);
		totals[slot] = more ? totals[slot]! + weight * rated : weight * rated;
	}
}

/** The result is undefined if neither the request nor a running call has a rule about other calls. */
export function tallyFor(plan: Plan, nodes: readonly NodeView[]): TopologyTally | undefined {
	const keys = allAvoidedKeys(nodes);
	const topology = keys === NONE ? plan.ownTopology : plan.topology(keys);
	return topology === undefined ? undefined : new TopologyTally(topology, nodes);
}

const NONE: readonly string[] = [];

function allAvoidedKeys(nodes: readonly NodeView[]): readonly string[] {
	let keys: Set<string> | undefined;
	for (let index = 0; index < nodes.length; index += 1) {
		if (nodes[index]!.calls === undefined) continue;
		for (const key of avoidedKeys(nodes[index]!) ?? NONE) {
			keys ??= new Set();
			keys.add(key);
		}
	}
	return keys === undefined ? NONE : [...keys].sort();
}

/** Puts the nodes that fit on the board. Returns the counts that decided, if there are rules about other calls. */
export function findFitting(plan: Plan, nodes: readonly NodeView[], board: ScoreBoard): TopologyTally | undefined {
	const own = plan.ownTopology === undefined ? undefined : tallyFor(plan, nodes);
	// `fillBoard` also notices whether nodes report what runs on them. A separate pass over all nodes would make a
	// placement without such rules a sixth slower.
	if (!fillBoard(plan, nodes, board, own) || own !== undefined) return own;
	const others = tallyFor(plan, nodes);
	if (others !== undefined) fillBoard(plan, nodes, board, others);
	return others;
}

/** Returns whether any node reports what runs on it. */
function fillBoard({ accepts }: Plan, nodes: readonly NodeView[], board: ScoreBoard, tally?: TopologyTally): boolean {
	board.clear(nodes.length);
	const { fitting } = board;
	let count = 0;
	let isReported = false;
	for (let index = 0; index < nodes.length; index += 1) {
		const node = nodes[index]!;
		if (node.calls !== undefined) isReported = true;
		if (!accepts(node)) continue;
		if (tally !== undefined && !passesRules(tally.topology, tally.tallies, tally.read(node))) continue;
		fitting[count] = index;
		count += 1;
	}
	board.count = count;
	return isReported;
}

function addScaled(rating: ScaledRating, nodes: readonly NodeView[], board: ScoreBoard): void {
	const { fitting, ratings, count } = board;
	let largest = 0;
	for (let slot = 0; slot < count; slot += 1) {
		const raw = rateRaw(rating, nodes[fitting[slot]!]!);
		ratings[slot] = raw;
		if (raw > largest) largest = raw;
	}
	const { scale, weight } = rating;
	if (largest === 0) {
		board.addToAll(weight * scaleRaw(scale, 0, 0));
		return;
	}
	board.useBonuses();
	const { bonuses } = board;
	for (let slot = 0; slot < count; slot += 1) {
		bonuses[slot] = bonuses[slot]! + weight * scaleRaw(scale, ratings[slot]!, largest);
	}
}

/** Adds the preferences about other calls to the scores of the nodes that fit. */
function rateTopology(plan: Plan, tally: TopologyTally, nodes: readonly NodeView[], board: ScoreBoard): void {
	board.useBonuses();
	if (plan.evenlyWeight > 0) addCrowding(plan.evenlyWeight, tally, nodes, board);
	if (plan.likedWeight > 0) addLiking(plan.likedWeight, tally, nodes, board);
}

function addCrowding(weight: number, tally: TopologyTally, nodes: readonly NodeView[], board: ScoreBoard): void {
	const { fitting, bonuses, ratings, count } = board;
	const { topology } = tally;
	const weights = weightsOf(tally, nodes, board);
	let min = Number.POSITIVE_INFINITY;
	let max = 0;
	for (let slot = 0; slot < count; slot += 1) {
		const counts = tally.read(nodes[fitting[slot]!]!);
		const raw = isUnrated(topology, counts) ? -1 : crowding(topology, weights, counts);
		ratings[slot] = raw;
		if (raw === -1) continue;
		min = Math.min(min, raw);
		max = Math.max(max, raw);
	}
	for (let slot = 0; slot < count; slot += 1) {
		const raw = ratings[slot]!;
		if (raw !== -1) bonuses[slot] = bonuses[slot]! + weight * scaleCrowding(raw, min, max);
	}
}

/** The weights depend on how many domains the rated nodes are in. */
function weightsOf(tally: TopologyTally, nodes: readonly NodeView[], { fitting, count }: ScoreBoard): number[] {
	const { topology } = tally;
	return topology.evenly.map(({ term }) => {
		const domains = new Set<number>();
		for (let slot = 0; slot < count; slot += 1) {
			const node = nodes[fitting[slot]!]!;
			if (!isUnrated(topology, tally.read(node))) domains.add(tally.domain(node, term));
		}
		return domainWeight(domains.size);
	});
}

function addLiking(weight: number, tally: TopologyTally, nodes: readonly NodeView[], board: ScoreBoard): void {
	const { fitting, bonuses, ratings, count } = board;
	let min = Number.POSITIVE_INFINITY;
	let max = Number.NEGATIVE_INFINITY;
	for (let slot = 0; slot < count; slot += 1) {
		const raw = liking(tally.topology, tally.read(nodes[fitting[slot]!]!));
		ratings[slot] = raw;
		min = Math.min(min, raw);
		max = Math.max(max, raw);
	}
	for (let slot = 0; slot < count; slot += 1) {
		bonuses[slot] = bonuses[slot]! + weight * scaleLiking(ratings[slot]!, min, max);
	}
}

const INITIAL_CAPACITY = 16;

/** Memory for which nodes of a view fit and how they score. It is used again and again, so that placing allocates nothing. */
export class ScoreBoard {
	/** Positions of the nodes that fit, in the order of the view. */
	fitting = new Int32Array(INITIAL_CAPACITY);
	/**
	 * For the nodes that fit: first the weighted sums of the scores that nodes get by themselves, and in the end scores
	 * from 0 to 100.
	 */
	totals = new Float64Array(INITIAL_CAPACITY);
	/** Weighted sums of the scores that compare nodes. Used only after these scores have differed. */
	bonuses = new Float64Array(INITIAL_CAPACITY);
	/** The ratings of one score before they are scaled. */
	ratings = new Float64Array(INITIAL_CAPACITY);
	/** The number of nodes that fit. */
	count = 0;
	/** It is true while the scores that compare nodes have given every node the same sum, `base`. */
	alike = true;
	base = 0;

	clear(nodes: number): void {
		this.count = 0;
		this.alike = true;
		this.base = 0;
		if (nodes <= this.fitting.length) return;
		const size = Math.max(nodes, this.fitting.length * 2);
		this.fitting = new Int32Array(size);
		this.totals = new Float64Array(size);
		this.bonuses = new Float64Array(size);
		this.ratings = new Float64Array(size);
	}

	addToAll(bonus: number): void {
		if (this.alike) this.base += bonus;
		else for (let slot = 0; slot < this.count; slot += 1) this.bonuses[slot] = this.bonuses[slot]! + bonus;
	}

	/** From now on `bonuses` has the sum of each node. */
	useBonuses(): void {
		if (!this.alike) return;
		this.alike = false;
		this.bonuses.fill(this.base, 0, this.count);
	}
}
