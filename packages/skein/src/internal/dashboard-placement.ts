/** The backend of the dashboard's page "placement". It takes the same arguments as `skein place`, `label` and `taint`. */
import type { NodeView } from "@skein/kernel";
import type { Runtime } from "@skein/runtime";
import { addedScores } from "@skein/runtime/seam";
import { createScheduler, formatTaint } from "@skein/scheduler";
import { placementRequest, readLabels, readTaints } from "../cli/placement-arguments.js";

interface Fitting {
	readonly summary: string;
	readonly remedy: string | undefined;
	readonly nodes: readonly {
		readonly name: string;
		/** Undefined if the call does not fit there. */
		readonly score: number | undefined;
		/** Why it does not. */
		readonly reasons: readonly string[];
		/** As `skein label` and `skein taint` take them. */
		readonly labels: readonly string[];
		readonly taints: readonly string[];
	}[];
}

/** @throws SKEIN_SCHEDULER_INVALID, UsageError */
export function findFitting(nodes: readonly NodeView[], params: URLSearchParams): Fitting {
	const words = (name: string): string[] => (params.get(name) ?? "").split(/[\s,]+/).filter(Boolean);
	const text = [...params].filter(([, value]) => value.trim() !== "");
	const request = placementRequest({
		...Object.fromEntries(text),
		label: words("label"),
		tolerate: words("tolerate"),
		resource: words("resource"),
	});
	const scheduler = createScheduler({ comparisonOperators: true, waitForPreferred: false, scores: addedScores() });
	const placement = scheduler.place(request, { nodes });
	const { summary, remedy, scores, rejections } = placement.explain();
	return {
		summary,
		remedy,
		nodes: nodes.map(({ name, labels, taints }) => ({
			name,
			score: scores[name],
			reasons: (rejections[name] ?? []).map(({ message }) => message),
			labels: Object.entries(labels).map(([key, value]) => `${key}=${value}`),
			taints: taints.map(formatTaint),
		})),
	};
}

/** @throws SKEIN_SCHEDULER_INVALID, UsageError, SKEIN_LINK_CLOSED, SKEIN_LINK_TIMEOUT */
export async function changeDescription(runtime: Runtime, params: URLSearchParams): Promise<void> {
	const change = { ...readLabels(params.getAll("label")), ...readTaints(params.getAll("taint")) };
	await runtime.changeNode(params.get("node") ?? "", change);
}
