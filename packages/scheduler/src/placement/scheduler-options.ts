/** The options of a scheduler, checked and completed. */
import type { NodeSelection } from "@skein/kernel";
import { affinityProblems } from "../affinity.js";
import { builtInFilters, enforceAffinity } from "../filter/built-in-filters.js";
import { mandatoryFilters } from "../filter/mandatory-filters.js";
import type { NodeFilter } from "../filter/node-filter.js";
import { invalidInput, type Problem, within } from "../problem.js";
import { builtInScores } from "../score/built-in-scores.js";
import type { NodeScore } from "../score/node-score.js";
import { topologyScores } from "../score/node-score.js";
import type { PlanSettings } from "./plan.js";

export interface SchedulerOptions {
	/**
	 * Decides between nodes with the same score. Give each caller its own seed, so that they do not all begin with the
	 * same node. Default 0.
	 */
	readonly seed?: number;
	/** Whether tolerations with `Lt` and `Gt` compare numbers. If not, they never match. Default false. */
	readonly comparisonOperators?: boolean;
	/**
	 * Whether a call may wait for a thread of a node that it prefers while it could run elsewhere. If not, preferences and
	 * `PreferNoSchedule` taints count only among nodes with a free thread. Default true, as for Kubernetes, which knows no
	 * threads. Runtimes do not wait.
	 */
	readonly waitForPreferred?: boolean;
	/** Terms that are added to those of every call. A node must match `required` too, and `preferred` adds to the score. */
	readonly affinity?: Pick<NodeSelection, "required" | "preferred">;
	/** Further filters, used after the built-in ones. */
	readonly filters?: readonly NodeFilter[];
	/** Further scores, used together with the built-in ones. */
	readonly scores?: readonly NodeScore[];
	/** Weights by the names of scores. They replace the scores' own weights, for every strategy. 0 switches a score off. */
	readonly weights?: Readonly<Record<string, number>>;
}

const PREFERENCES = { softTaints: 0, preferredAffinity: 0, copies: 0, callAffinity: 0 } as const;

/** @throws SKEIN_SCHEDULER_INVALID */
export function readSettings(options: SchedulerOptions): PlanSettings {
	const { seed = 0, comparisonOperators = false, affinity = {}, weights = {} } = options;
	const enforced = affinity.required ? [enforceAffinity(affinity.required)] : [];
	const filters = [...builtInFilters, ...enforced, ...(options.filters ?? [])];
	const scores = [...builtInScores(affinity.preferred ?? []), ...(options.scores ?? [])];
	const [problem, ...others] = [
		...(Number.isFinite(seed) ? [] : [{ field: "seed", value: seed, why: "is not a finite number" }]),
		...within("affinity", affinityProblems(affinity)),
		...pluginProblems("filters", options.filters),
		...pluginProblems("scores", options.scores),
		...nameProblems("filters", [...mandatoryFilters, ...filters]),
		...nameProblems("scores", [...topologyScores, ...scores]),
		...weightProblems(weights, [...topologyScores, ...scores]),
	];
	if (problem !== undefined) throw invalidInput(problem, ...others);
	const custom = (options.filters ?? []).length + (options.scores ?? []).length > 0;
	const noPreferences = {
		...PREFERENCES,
		...Object.fromEntries((options.scores ?? []).map(({ name }) => [name, 0 as const])),
	};
	return { seed, toleration: { comparisonOperators }, filters, scores, custom, noPreferences, weights };
}

function pluginProblems(field: string, added: readonly (NodeFilter | NodeScore)[] = []): Problem[] {
	return added.flatMap(({ name, prepare }) => {
		if (typeof name !== "string" || name === "") return [{ field, value: name, why: "is not a name" }];
		return typeof prepare === "function" ? [] : [{ field, value: name, why: "has no prepare function" }];
	});
}

function nameProblems(field: string, plugins: readonly { readonly name: string }[]): Problem[] {
	const names = plugins.map(({ name }) => name);
	const doubles = names.filter((name, index) => names.indexOf(name) !== index);
	return doubles.map((value) => ({ field, value, why: "is used by more than one plugin" }));
}

function weightProblems(
	weights: Readonly<Record<string, number>>,
	scores: readonly Pick<NodeScore, "name" | "weight">[],
): Problem[] {
	const given = scores.flatMap(({ name, weight }) =>
		Object.values(typeof weight === "object" ? weight : [weight ?? 1]).map((value) => [name, value] as const),
	);
	return [...Object.entries(weights), ...given].flatMap(([name, value]) => {
		const field = `weights.${name}`;
		if (!(value >= 0 && value < Number.POSITIVE_INFINITY))
			return [{ field, value, why: "is not a number of 0 or more" }];
		if (scores.some((score) => score.name === name)) return [];
		return [
			{ field, value, why: `is for an unknown score; the scores are ${scores.map((score) => score.name).join(", ")}` },
		];
	});
}
