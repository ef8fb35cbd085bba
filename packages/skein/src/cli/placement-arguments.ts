/**
 * Parses what users write about placement, for the commands and the dashboard: a call's requirements, and changes to a node's labels and
 * taints. An argument that ends with "-" removes a label or a taint.
 */
import type { NodeChange, PlacementRequest } from "@skein/kernel";
import { parseTaint, parseToleration } from "@skein/scheduler";
import { type FlagValues, listOf, pairs, UsageError } from "./parse-flags.js";

/** The scheduler checks the amounts, the labels and the strategy. @throws UsageError, SKEIN_SCHEDULER_INVALID */
export function placementRequest(flags: FlagValues): PlacementRequest {
	const text = (name: string): string | undefined => flags[name] as string | undefined;
	const gpu = text("gpu") ?? ((text("gpu-model") ?? text("gpu-memory")) === undefined ? undefined : "1");
	const resources: Record<string, unknown> = pairs(listOf(flags.resource), "resource");
	for (const name of ["cpu", "memory"]) if (text(name) !== undefined) resources[name] = text(name);
	if (gpu !== undefined) {
		const model = text("gpu-model");
		const memory = text("gpu-memory");
		resources.gpu = {
			count: Number(gpu),
			...(model === undefined ? {} : { model }),
			...(memory === undefined ? {} : { memory }),
		};
	}
	const id = text("function");
	const strategy = text("strategy");
	return {
		...(id === undefined ? {} : { function: id }),
		...(strategy === undefined ? {} : { strategy: strategy as NonNullable<PlacementRequest["strategy"]> }),
		resources: resources as NonNullable<PlacementRequest["resources"]>,
		nodeSelector: pairs(listOf(flags.label), "label"),
		tolerations: listOf(flags.tolerate).map(parseToleration),
	};
}

/** @param words such as `gpu=true:NoSchedule`, `gpu:NoSchedule-` or `gpu-`. @throws SKEIN_SCHEDULER_INVALID */
export function readTaints(words: readonly string[]): Pick<NodeChange, "addTaints" | "removeTaints"> {
	const removed = words.filter((word) => word.endsWith("-")).map((word) => parseToleration(word.slice(0, -1)));
	return {
		addTaints: words.filter((word) => !word.endsWith("-")).map(parseTaint),
		removeTaints: removed.map(({ key = "", effect }) => (effect === undefined ? { key } : { key, effect })),
	};
}

/** @param words such as `zone=eu-1` or `zone-`. @throws UsageError */
export function readLabels(words: readonly string[]): Pick<NodeChange, "setLabels" | "removeLabels"> {
	const pairs = words.filter((word) => !word.endsWith("-") || word.includes("="));
	const wrong = pairs.find((word) => word.indexOf("=") < 1);
	if (wrong !== undefined) throw new UsageError(`"${wrong}" is neither key=value nor key-`);
	const split = (word: string): [string, string] => [
		word.slice(0, word.indexOf("=")),
		word.slice(word.indexOf("=") + 1),
	];
	return {
		setLabels: Object.fromEntries(pairs.map(split)),
		removeLabels: words.filter((word) => !pairs.includes(word)).map((word) => word.slice(0, -1)),
	};
}
