/** What a dataset will do, as an immutable value, and how its steps are fused into stages. */
import type { RegisteredFunction } from "@skein/registry";
import { optionsOfPlacer, type Placer, type PlacerOptions } from "@skein/runtime/seam";
import type { Source } from "./formats/format.js";
import type { Shuffle, Step } from "./task/task.js";

export interface UserFunction {
	readonly entry: RegisteredFunction;
	readonly captured: readonly unknown[];
}

export type PlannedStep = Step<UserFunction> & { readonly place?: Placer | undefined };

export type Origin = { readonly name: string } & (
	| { readonly source: Source }
	| { readonly items: Iterable<unknown> | AsyncIterable<unknown> }
	| { readonly shuffle: Shuffle<UserFunction>; readonly of: Plan }
);

export interface Plan {
	readonly origin: Origin;
	readonly steps: readonly PlannedStep[];
	/** The reader's `partitionSize`. */
	readonly partitionBytes: number | undefined;
}

/** Steps that run in one task for each partition. */
export interface Stage {
	/** What it does, for `explain()` and progress. */
	readonly names: string[];
	readonly steps: PlannedStep[];
	readonly place?: Placer | undefined;
	readonly placement?: PlacerOptions;
}

/** The options of a distributed function that give it a stage of its own. */
const PLACEMENT = new Set(["resources", "cpu", "memory", "gpu", "nodeSelector", "affinity", "tolerations"]);

/**
 * Returns the stages after the plan's last shuffle. A placed step shares its stage with nothing, so that a GPU is not
 * held while files are read or written.
 * @param ending the name of further work that the last stage does with the rows
 */
export function stagesOf({ origin, steps }: Plan, ending?: string): Stage[] {
	const stages: Stage[] = [{ names: [origin.name], steps: [] }];
	const unplaced = (): Stage => {
		if (stages.at(-1)!.placement !== undefined) stages.push({ names: [], steps: [] });
		return stages.at(-1)!;
	};
	for (const step of steps) {
		const { place, kind, fn } = step;
		const stated = Object.entries(fn.entry.options).filter(([name]) => PLACEMENT.has(name));
		const isPlaced = place !== undefined || stated.length > 0;
		if (isPlaced) stages.push({ names: [], steps: [], place, placement: Object.fromEntries(stated) });
		const stage = isPlaced ? stages.at(-1)! : unplaced();
		stage.names.push(fn.entry.id.includes("~") ? kind : `${kind}(${fn.entry.id.replace(/.*\//, "")})`);
		stage.steps.push(step);
	}
	if (ending !== undefined) unplaced().names.push(ending);
	return stages;
}

/** The name of what the stage before a shuffle does for it. */
export const endingOf = ({ fold }: Shuffle<unknown>): string => (fold === undefined ? "sort keys" : "combine");

export function explainPlan(plan: Plan): string {
	return allStages(plan)
		.map(({ names, place, placement }, at) => {
			const where =
				placement === undefined ? "" : ` on ${JSON.stringify({ ...placement, ...(place && optionsOfPlacer(place)) })}`;
			return `${at + 1}. ${names.join(" → ")}${where}`;
		})
		.join("\n");
}

function allStages(plan: Plan, ending?: string): Stage[] {
	const { origin } = plan;
	return [...("of" in origin ? allStages(origin.of, endingOf(origin.shuffle)) : []), ...stagesOf(plan, ending)];
}
