/** Lets a draining node run the calls of its own tasks if no other node takes them. Otherwise those tasks could not finish. */
import type { ClusterView, Placement } from "@skein/kernel";
import { copyNode } from "../engine/calls-view.js";
import type { DispatcherOptions } from "./dispatcher-options.js";
import type { Gang } from "./gang.js";
import type { OutgoingCall } from "./outgoing-call.js";

/** Called for a call that no node takes now. Returns undefined if it must wait. */
export function placeNested(options: DispatcherOptions, call: OutgoingCall): Placement | undefined {
	if (!options.node.draining || !call.isNested) return undefined;
	const placement = options.scheduler.place(call.plan.request, viewWithOwnNode(options, call.plan.looks));
	return placement.ok ? placement : undefined;
}

/** The same for the members of a gang. */
export function placeNestedGang(options: DispatcherOptions, gang: Gang<OutgoingCall>): Placement[] | undefined {
	if (!options.node.draining || !gang.members.every(({ isNested }) => isNested)) return undefined;
	const requests = gang.members.map(({ plan }) => plan.request);
	const placements = options.scheduler.placeGroup(requests, viewWithOwnNode(options, true), gang.strategy);
	return placements.every(({ ok }) => ok) ? placements : undefined;
}

function viewWithOwnNode({ node, view }: DispatcherOptions, looks: boolean): ClusterView {
	const nodes = view(looks).nodes.map((one) =>
		one.name === node.description.name ? { ...copyNode(one, one.functions, one.calls), draining: false } : one,
	);
	return { nodes };
}
