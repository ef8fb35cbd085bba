/**
 * Everything about a call that does not depend on its arguments: where it may run, what it holds, how long it may take,
 * and how often it is retried. A plan is compiled once for each function and set of overrides.
 *
 * The options of `place()` replace those of the runtime's configuration, which replace those of the definition.
 */
import type { ResourceHold } from "@skein/cluster";
import {
	type CallAffinityTerm,
	type CallClaim,
	checkOptions,
	checkOptionValues,
	type DistributedOptions,
	encodeClaim,
	encodeFence,
	encodeRunTimeout,
	encodeSection,
	type Fence,
	findClaimProblem,
	formatRequirement,
	type PlacementRequest,
	parseDuration,
	parseQuantity,
	type ResourceAmounts,
	type ResourceRequest,
	SectionTag,
	SkeinError,
	type Toleration,
} from "@skein/kernel";
import type { RegisteredFunction } from "@skein/registry";
import { mergeTolerations, parseToleration } from "@skein/scheduler/taint";
import { mergeOptions, type PlanOverrides } from "./merge-options.js";

export interface CallPlan {
	readonly request: PlacementRequest;
	/** What the call holds on its node. Undefined if nothing. */
	readonly amounts: ResourceAmounts | undefined;
	/** What the call declares to its node. Undefined if nothing. */
	readonly claim: CallClaim | undefined;
	/** The sections in every frame of such a call. */
	readonly sections: Uint8Array | undefined;
	/** What is reserved on the chosen node before it responds. Undefined if only the call itself counts. */
	readonly booking: ResourceHold | undefined;
	/** Whether the choice of the node depends on what runs on nodes. */
	readonly looks: boolean;
	/** Whether the call is placed together with others. */
	readonly gang: boolean;
	/** @internal Whether the call must not move to an idle node. */
	readonly isPinned: boolean;
	/** In milliseconds. 0 if there is no limit. */
	readonly timeout: number;
	/** How many milliseconds the task may run. 0 if there is no limit. */
	readonly runTimeout: number;
	/** Whether `timeout` also counts while the call waits for a late address. */
	readonly countsWaiting: boolean;
	/** How many milliseconds the call may wait for a node. 0 if there is no limit. */
	readonly pendingTimeout: number;
	/** Whether the call waits even if no present node could ever run it. */
	readonly waitForNodes: boolean;
	readonly retries: number;
	/** Whether running the call twice does no harm. */
	readonly idempotent: boolean;
	/** Whether only threads of this node may run the call. */
	readonly local: boolean;
	/** Whether the caller gets what the task logs. */
	readonly logs: boolean;
	/** Whether the caller's process may end while the call runs. */
	readonly background: boolean;
	/** What differs from the function's own options, for a task that asks its node to place a call. */
	readonly overrides: PlanOverrides | undefined;
}

/** @throws SKEIN_CONFIG_INVALID, SKEIN_SCHEDULER_INVALID, SKEIN_FUNCTION_OPTIONS */
export function compilePlan(entry: RegisteredFunction, ...layers: readonly (PlanOverrides | undefined)[]): CallPlan {
	// The definition was checked when it was registered. Each layer is checked separately, because merging could hide a
	// mistake in it.
	for (const layer of layers) if (layer !== undefined) checkOptionValues(entry.id, optionsOf(layer));
	const merged = mergeOptions([entry.options, ...layers]);
	const { local = false, gang = false, logs = false, background = false, countsWaiting = false, ...rest } = merged;
	const { fence: _, oneWay: _oneWay, isPinned = false, resources = {}, ...others } = rest;
	const { node, exclude, methodsOf, data, ...options } = others;
	const overrides = mergeOptions(layers);
	if (Object.keys(overrides).length > 0) checkOptions(entry.id, options);
	const amounts = amountsOf(entry.id, resources);
	const request = requestOf(entry, options, amounts === undefined ? undefined : resources, others);
	const time = (key: "timeout" | "runTimeout" | "pendingTimeout" | "stopGrace"): number | undefined =>
		options[key] === undefined ? undefined : parseDuration(options[key], `${entry.id}: ${key}`);
	const claim = claimOf(request, amounts, { gang, stopGrace: time("stopGrace"), tasks: options.tasks });
	const runTimeout = time("runTimeout") ?? 0;
	const problem = claim && findClaimProblem(claim);
	if (problem !== undefined) throw new SkeinError("SKEIN_SCHEDULER_INVALID", `${entry.id}: ${problem}`);
	return {
		request,
		amounts,
		claim,
		sections: joinSections(
			claim && encodeClaim(claim),
			logs ? encodeSection(SectionTag.logs, new Uint8Array()) : undefined,
			runTimeout > 0 ? encodeRunTimeout(runTimeout) : undefined,
		),
		booking: bookingOf(request, claim),
		looks: dependsOnRunningCalls(request),
		gang,
		isPinned,
		timeout: time("timeout") ?? 0,
		runTimeout,
		countsWaiting,
		pendingTimeout: time("pendingTimeout") ?? 0,
		waitForNodes: options.waitForNodes ?? false,
		retries: options.retries ?? 0,
		idempotent: options.idempotent ?? false,
		local,
		logs,
		background,
		overrides: Object.keys(overrides).length === 0 ? undefined : overrides,
	};
}

/**
 * The plan of a call with streams. Its sections say so. If such a call is lost it is not retried, because
 * the caller may already have read values of the first attempt.
 * @param section the whole section as it is in a frame
 */
export const withStreams = (plan: CallPlan, section: Uint8Array): CallPlan => ({
	...plan,
	retries: 0,
	idempotent: false,
	sections: joinSections(plan.sections, section),
});

/**
 * The plan of an attempt at a durable run, from that of its function. Each attempt has another fence, and all share the request,
 * which the scheduler then recognises.
 */
export const withFence = (plan: CallPlan, fence: Fence, overrides: PlanOverrides): CallPlan => ({
	...plan,
	retries: 0,
	timeout: parseDuration(overrides.timeout ?? 0, "timeout"),
	sections: joinSections(plan.sections, encodeFence(fence)),
	overrides,
});

function requestOf(
	{ id, service }: RegisteredFunction,
	options: DistributedOptions,
	resources: ResourceRequest | undefined,
	{ node, exclude, methodsOf, data }: PlanOverrides,
): PlacementRequest {
	const { affinity = {}, tolerations, spread, priority, preemptible } = options;
	const fields = {
		function: id,
		nodeSelector: options.nodeSelector,
		required: affinity.required,
		preferred: affinity.preferred,
		resources,
		tolerations: tolerations && mergeTolerations(tolerations.map(toleration), []),
		strategy: spread,
		service,
		node,
		exclude,
		methodsOf,
		data,
		labels: options.labels,
		topologySpread: options.topologySpread,
		callAffinity: options.callAffinity,
		callAntiAffinity: options.callAntiAffinity,
		tenant: options.tenant,
		priority,
		preemptible,
	};
	const given = Object.entries(fields).filter(([, value]) => value !== undefined);
	return Object.freeze(Object.fromEntries(given)) as PlacementRequest;
}

function optionsOf(overrides: PlanOverrides): DistributedOptions {
	const {
		local: _,
		gang: _gang,
		isPinned: _isPinned,
		logs: _logs,
		background: _background,
		countsWaiting: _countsWaiting,
		oneWay: _oneWay,
		fence: _fence,
		node: _node,
		exclude: _exclude,
		methodsOf: _methodsOf,
		data: _data,
		...options
	} = overrides;
	return options;
}

function amountsOf(id: string, resources: ResourceRequest): ResourceAmounts | undefined {
	const amounts: Record<string, number> = {};
	for (const [name, value] of Object.entries(resources)) {
		if (value === undefined) continue;
		const amount = typeof value === "object" ? value.count : value;
		amounts[name] = parseQuantity(amount, `${id}: resources.${name}`);
	}
	return Object.keys(amounts).length === 0 ? undefined : amounts;
}

const toleration = (value: Toleration | string): Toleration =>
	typeof value === "string" ? parseToleration(value) : value;

/**
 * Computes what the node that gets a call, and nodes that place other calls, must know of a request. This is done once
 * for each plan.
 * Undefined for a call without a claim.
 */
function claimOf(
	request: PlacementRequest,
	amounts: ResourceAmounts | undefined,
	{ gang, stopGrace, tasks }: { readonly gang: boolean } & Record<"stopGrace" | "tasks", number | undefined>,
): CallClaim | undefined {
	const avoids = request.callAntiAffinity?.required?.map(asText) ?? [];
	// Only tolerations of `NoExecute` can keep a running call on its node, so the others are left out.
	const tolerations = (request.tolerations ?? []).filter(({ effect }) => !effect || effect === "NoExecute");
	const fields = {
		amounts,
		labels: request.labels,
		tenant: request.tenant,
		priority: request.priority === 0 ? undefined : request.priority,
		preemptible: request.preemptible === true ? true : undefined,
		avoids: avoids.length === 0 ? undefined : avoids,
		tolerations: tolerations.length === 0 ? undefined : tolerations,
		reservation: gang ? 0 : undefined,
		stopGrace,
		tasks,
	};
	const given = Object.entries(fields).filter(([, value]) => value !== undefined);
	return given.length === 0 ? undefined : (Object.fromEntries(given) as CallClaim);
}

/** Undefined for a call that only counts as one more. */
function bookingOf(request: PlacementRequest, claim: CallClaim | undefined): ResourceHold | undefined {
	const { amounts, tolerations: _, stopGrace: _grace, tasks: _tasks, reservation, ...constraints } = claim ?? {};
	const isGroup = Object.keys(constraints).length > 0 || dependsOnRunningCalls(request);
	if (amounts === undefined && reservation === undefined && !isGroup) return undefined;
	const id = request.function === undefined ? {} : { function: request.function };
	const held = claim?.preemptible === true && amounts !== undefined ? { amounts } : {};
	return { amounts, group: isGroup ? { count: 1, ...id, ...constraints, ...held } : undefined };
}

/** Whether the choice of the node depends on what runs on nodes. */
function dependsOnRunningCalls({ topologySpread, callAffinity, callAntiAffinity }: PlacementRequest): boolean {
	return topologySpread !== undefined || callAffinity !== undefined || callAntiAffinity !== undefined;
}

/** Nodes send each other selectors as strings. An empty selector is the same as none. */
function asText({ topologyKey, selector = {} }: CallAffinityTerm): CallAffinityTerm {
	const { function: id, labels } = selector;
	const text = typeof labels === "object" ? labels.map(formatRequirement).join() : labels;
	if (id === undefined && text === undefined) return { topologyKey };
	const named = { ...(id === undefined ? {} : { function: id }), ...(text === undefined ? {} : { labels: text }) };
	return { topologyKey, selector: named };
}

/** Joins the sections of a frame. Undefined if there are none. */
export function joinSections(...parts: readonly (Uint8Array | undefined)[]): Uint8Array | undefined {
	const present = parts.filter((part) => part !== undefined);
	return present.length > 1 ? Buffer.concat(present) : present[0];
}
