/** A request prepared for any view, with only the checks and ratings that it needs. */
import type { CallGroup, NodeView, PlacementRequest } from "@skein/kernel";
import { compileSelection } from "../affinity.js";
import { createMandatoryCheck, functionOffered, mandatoryFilters } from "../filter/mandatory-filters.js";
import type { NodeCheck, NodeFilter, PreparedRequest } from "../filter/node-filter.js";
import { invalidInput } from "../problem.js";
import type { NodeScore, RateNode } from "../score/node-score.js";
import { softTaints, topologyScores } from "../score/node-score.js";
import type { TolerationOptions } from "../taints/tolerations.js";
import { AvoidedBy } from "../topology/avoided.js";
import { compileTopology } from "../topology/compile-topology.js";
import type { Topology } from "../topology/topology.js";
import { prepareRequest } from "./prepare-request.js";
import { tieOf } from "./tie-break.js";

export interface Plan {
	readonly prepared: PreparedRequest;
	/** Whether a node passes every filter. Placing uses this. */
	readonly accepts: (node: NodeView) => boolean;
	/** The part of `accepts` that depends only on the description of a node, except for the function. */
	readonly suits: (node: NodeView) => boolean;
	/** The part of `suits` that decides over which nodes calls are spread. */
	readonly selects: (node: NodeView) => boolean;
	/** The part of `accepts` that depends on what changes with each call. */
	readonly hasCapacity: (node: NodeView) => boolean;
	/** The same filters one by one. Explaining uses them. */
	readonly rules: readonly Rule[];
	/** Ratings of each node by itself. */
	readonly ratings: readonly Rating[];
	/** Ratings that compare each node with the others that fit. */
	readonly scaled: readonly ScaledRating[];
	/** The request's rules about where other calls run. It is undefined if it has none. */
	readonly ownTopology: Topology | undefined;
	/**
	 * The rules about where calls run, of the request and of the running calls. `avoidedKeys` are the labels that
	 * running calls have rules about.
	 */
	readonly topology: (avoidedKeys: readonly string[]) => Topology | undefined;
	/** The weight of the request's preferences about other calls. 0 without such preferences. */
	readonly evenlyWeight: number;
	readonly likedWeight: number;
	/** The sum of all weights. */
	readonly weight: number;
	/** The call as the selectors of other calls see it while it runs. */
	readonly group: CallGroup;
	/**
	 * The same value for all plans that judge a node by itself alike: whether it has capacity, and its score without
	 * comparison.
	 */
	readonly alike: string | object;
	/** The same value for all plans that judge the description of nodes alike, whatever runs on them. */
	readonly selection: string | object;
	/** Whether a user has added filters or scores. */
	readonly custom: boolean;
	/** The same call without its preferences, for when they would make it wait. */
	readonly withoutPreferences: () => Plan;
	/** Whether the request itself has preferences. Nodes may have some, too: taints with `PreferNoSchedule`. */
	readonly hasPreferences: boolean;
	/** Decides between nodes with the same score. It is the same for all plans that judge nodes alike. */
	readonly tie: number;
}

export interface Rule {
	readonly name: string;
	readonly check: NodeCheck;
}

export interface Rating {
	readonly name: string;
	/** Has the same meaning as in `NodeScore`. */
	readonly steady: boolean;
	readonly weight: number;
	readonly rate: RateNode;
}

export interface ScaledRating extends Rating {
	readonly scale: NonNullable<NodeScore["scale"]>;
}

/** The settings that a scheduler uses for every plan. */
export interface PlanSettings {
	readonly seed: number;
	readonly toleration: TolerationOptions;
	readonly filters: readonly NodeFilter[];
	readonly scores: readonly NodeScore[];
	/** Whether a user has added filters or scores. They may depend on anything in a request. */
	readonly custom: boolean;
	/**
	 * The scores that make a call prefer some nodes whatever runs there, each with the weight 0. Those that a user has
	 * added are among them.
	 */
	readonly noPreferences: Readonly<Record<string, 0>>;
	/** Replaces the weights of the scores. */
	readonly weights: Readonly<Record<string, number>>;
}

/** @throws SKEIN_SCHEDULER_INVALID */
export function planRequest(request: PlacementRequest, settings: PlanSettings): Plan {
	if (typeof request !== "object" || request === null) {
		throw invalidInput({ field: "request", value: request, why: "is not an object" });
	}
	const prepared = prepareRequest(request, settings.toleration);
	const always = readRules(mandatoryFilters, prepared);
	const others = readRules(settings.filters, prepared);
	const all = [...always, ...others];
	const rated = settings.scores.flatMap((score) => rateWith(score, prepared, settings.weights));
	const topology = compileTopology(request);
	const avoidedBy = new AvoidedBy(request, topology);
	const [evenly, liked] = topologyScores.map(({ name, weight }) => settings.weights[name] ?? weight);
	let plain: Plan | undefined;
	const evenlyWeight = topology === undefined || topology.evenly.length === 0 ? 0 : evenly!;
	const likedWeight = topology === undefined || topology.liked.length === 0 ? 0 : liked!;
	return {
		prepared,
		accepts: acceptAll(others, createMandatoryCheck(prepared)),
		suits: acceptAll(all.filter(({ name, check }) => check.steady === true && name !== functionOffered.name)),
		selects: compileSelection(request),
		hasCapacity: acceptAll(all.filter(({ check }) => check.steady !== true)),
		rules: all,
		ratings: rated.filter((rating) => rating.scale === undefined),
		scaled: rated.filter((rating): rating is ScaledRating => rating.scale !== undefined),
		ownTopology: topology,
		topology: (keys) => avoidedBy.with(keys),
		evenlyWeight,
		likedWeight,
		weight: rated.reduce((sum, rating) => sum + rating.weight, evenlyWeight + likedWeight),
		group: groupOf(prepared),
		custom: settings.custom,
		withoutPreferences: () => {
			plain ??= planRequest(request, { ...settings, weights: { ...settings.weights, ...settings.noPreferences } });
			return plain;
		},
		hasPreferences:
			likedWeight > 0 ||
			rated.some(({ name }) => name !== softTaints.name && Object.hasOwn(settings.noPreferences, name)),
		...keysOf(prepared, settings),
	};
}

/** The keys that are equal for plans which ask for the same in the same way. */
function keysOf(
	prepared: PreparedRequest,
	{ custom, seed, weights }: PlanSettings,
): Pick<Plan, "alike" | "selection" | "tie"> {
	const { request, strategy, needs, gpu } = prepared;
	if (custom) return { alike: {}, selection: {}, tie: tieOf(seed, request.function ?? "") };
	const alike = JSON.stringify([strategy, needs, gpu]);
	// `selection` is left out of the tie, because it may contain names of nodes, and names must not decide between
	// equal nodes.
	return { alike, selection: selectionKey(request) + JSON.stringify(weights), tie: tieOf(seed, alike) };
}

function selectionKey({
	nodeSelector,
	required,
	preferred,
	tolerations,
	service,
	methodsOf,
	node,
	exclude,
	data,
	copies,
	strategy,
}: PlacementRequest): string {
	return JSON.stringify([
		nodeSelector,
		required,
		preferred,
		tolerations,
		service,
		methodsOf,
		node,
		exclude,
		data,
		copies,
		strategy === "locality",
	]);
}

/** Absent members are left out, so that groups of like calls have the same members. */
function groupOf({ request, needs }: PreparedRequest): CallGroup {
	const { function: id, labels, tenant, priority, preemptible, callAntiAffinity } = request;
	const avoids = callAntiAffinity?.required;
	return Object.freeze({
		count: 1,
		...(id === undefined ? {} : { function: id }),
		...(labels === undefined ? {} : { labels }),
		...(tenant === undefined ? {} : { tenant }),
		...(priority === undefined ? {} : { priority }),
		...(preemptible === undefined ? {} : { preemptible }),
		...(needs.length === 0 ? {} : { amounts: Object.fromEntries(needs.map(({ name, amount }) => [name, amount])) }),
		...(avoids === undefined || avoids.length === 0 ? {} : { avoids }),
	});
}

function readRules(filters: readonly NodeFilter[], prepared: PreparedRequest): Rule[] {
	return filters.flatMap((filter) => {
		const check = filter.prepare(prepared);
		return check === undefined ? [] : [{ name: filter.name, check }];
	});
}

function acceptAll(rules: readonly Rule[], first?: Plan["accepts"]): Plan["accepts"] {
	const checks = rules.map(({ check }) => check);
	if (checks.length === 0 && first !== undefined) return first;
	return (node) => {
		if (first !== undefined && !first(node)) return false;
		for (let index = 0; index < checks.length; index += 1) if (!checks[index]!.accepts(node)) return false;
		return true;
	};
}

function rateWith(
	score: NodeScore,
	prepared: PreparedRequest,
	weights: PlanSettings["weights"],
): (Rating & Pick<NodeScore, "scale">)[] {
	const { name, scale } = score;
	const own = typeof score.weight === "object" ? score.weight[prepared.strategy] : (score.weight ?? 1);
	const weight = Object.hasOwn(weights, name) ? weights[name]! : own;
	const rate = weight > 0 ? score.prepare(prepared) : undefined;
	return rate === undefined
		? []
		: [{ name, weight, rate, steady: score.steady === true, ...(scale === undefined ? {} : { scale }) }];
}
