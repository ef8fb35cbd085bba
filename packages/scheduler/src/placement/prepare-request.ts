/** Checks and parses a request once, because it is placed many times. */
import { isObject, type Labels, type PlacementRequest, type Strategy } from "@skein/kernel";
import { affinityProblems } from "../affinity.js";
import type { PreparedRequest } from "../filter/node-filter.js";
import { parseGpuNeed } from "../gpus.js";
import { isLabelKey, isLabelValue, NOT_A_LABEL_KEY, NOT_A_LABEL_VALUE } from "../label/requirement.js";
import { invalidInput, listProblems, type Problem } from "../problem.js";
import { parseResources } from "../resources.js";
import { type TolerationOptions, tolerationProblems } from "../taints/tolerations.js";
import { topologyProblems } from "../topology/compile-topology.js";

/** @throws SKEIN_SCHEDULER_INVALID, which names the first wrong field and its value */
export function prepareRequest(request: PlacementRequest, toleration: TolerationOptions): PreparedRequest {
	const [problem, ...others] = requestProblems(request);
	if (problem !== undefined) throw invalidInput(problem, ...others);
	const { resources = {}, strategy = "balanced" } = request;
	const needs = parseResources(resources);
	return { request, needs, gpu: parseGpuNeed(resources), strategy, toleration };
}

const STRATEGIES: readonly unknown[] = ["spread", "pack", "balanced", "locality"] satisfies Strategy[];

/** Finds what is wrong with a placement request, field by field. */
function requestProblems(request: PlacementRequest): Problem[] {
	const { function: id, strategy, node, exclude, resources, tolerations, nodeSelector, labels } = request;
	const problems: Problem[] = [];
	const wrong = (field: string, value: unknown, why: string): void => void problems.push({ field, value, why });
	if (id !== undefined && typeof id !== "string") wrong("function", id, "is not an id");
	if (strategy !== undefined && !STRATEGIES.includes(strategy)) {
		wrong("strategy", strategy, "is not one of spread, pack, balanced, locality");
	}
	if (node !== undefined && (typeof node !== "string" || node === "")) wrong("node", node, "is not the name of a node");
	if (exclude !== undefined && !Array.isArray(exclude)) wrong("exclude", exclude, "is not a list of node names");
	if (resources !== undefined && !isObject(resources)) wrong("resources", resources, "is not an object");
	if (tolerations) problems.push(...listProblems("tolerations", tolerations, tolerationProblems));
	if (nodeSelector) problems.push(...labelProblems("nodeSelector", nodeSelector));
	if (labels !== undefined) problems.push(...labelProblems("labels", labels));
	if (request.required || request.preferred) problems.push(...affinityProblems(request));
	if (request.topologySpread || request.callAffinity || request.callAntiAffinity) {
		problems.push(...topologyProblems(request));
	}
	for (const field of ["data", "copies"] as const) problems.push(...bytesProblems(field, request[field]));
	const { priority, preemptible, tenant, service } = request;
	if (service !== undefined && typeof service !== "string") wrong("service", service, "is not a name");
	if (priority !== undefined && !Number.isSafeInteger(priority)) wrong("priority", priority, "is not a whole number");
	if (preemptible !== undefined && typeof preemptible !== "boolean") {
		wrong("preemptible", preemptible, "is neither true nor false");
	}
	if (tenant !== undefined && typeof tenant !== "string") wrong("tenant", tenant, "is not a name");
	return problems;
}

function labelProblems(where: string, labels: Labels): Problem[] {
	if (!isObject(labels)) return [{ field: where, value: labels, why: "is not an object" }];
	return Object.entries(labels).flatMap(([key, value]) => {
		const field = `${where}.${key}`;
		if (!isLabelKey(key)) return [{ field, value: key, why: NOT_A_LABEL_KEY }];
		return isLabelValue(value) ? [] : [{ field, value, why: NOT_A_LABEL_VALUE }];
	});
}

function bytesProblems(where: string, bytes: Readonly<Record<string, number>> | undefined): Problem[] {
	if (bytes === undefined) return [];
	if (!isObject(bytes)) return [{ field: where, value: bytes, why: "is not an object" }];
	return Object.entries(bytes)
		.filter(([, size]) => !(size >= 0 && size < Number.POSITIVE_INFINITY))
		.map(([name, value]) => ({ field: `${where}.${name}`, value, why: "is not a number of bytes" }));
}
