/** Lets a draining or cordoned node run the calls of its own tasks if no other node takes them. Otherwise those tasks could not finish. */
import { type ClusterView, isCordoned, type Placement, type Taint, UNSCHEDULABLE } from "@skein/kernel";
import { copyNode } from "../engine/calls-view.js";
import type { DispatcherOptions } from "./dispatcher-options.js";
import type { Gang } from "./gang.js";
import type { OutgoingCall } from "./outgoing-call.js";
import { type FailedPlacement, needsOtherNode } from "./placement-errors.js";

/** Called for a call that no node takes now. Returns the placement that counts, which may still be a refusal. */
export function placeNested(options: DispatcherOptions, call: OutgoingCall, refusal: FailedPlacement): Placement {
	if (!mayRunHere(options, call, refusal)) return refusal;
	const placement = options.scheduler.place(call.plan.request, viewWithOwnNode(options, call.plan.looks));
	return placement.ok || needsOtherNode(call, refusal) ? placement : refusal;
}

/** The same for the members of a gang, whose placements may be refusals. */
export function placeNestedGang(options: DispatcherOptions, gang: Gang<OutgoingCall>, first: Placement[]): Placement[] {
	const { members, strategy } = gang;
	const refusal = first.find((one) => !one.ok);
	if (refusal === undefined || !members.every((call) => mayRunHere(options, call, refusal))) return first;
	const requests = members.map(({ plan }) => plan.request);
	const placements = options.scheduler.placeGroup(requests, viewWithOwnNode(options, true), strategy);
	return placements.every(({ ok }) => ok) || needsOtherNode(members[0]!, refusal) ? placements : first;
}

/** A cordon may last long, so a cordoned node takes only the calls that would fail otherwise. */
const mayRunHere = ({ node }: DispatcherOptions, call: OutgoingCall, refusal: FailedPlacement): boolean =>
	call.isNested && (node.draining || (isCordoned(node.description) && needsOtherNode(call, refusal)));

/** The `NoExecute` taint with the same key stays, because it evicts all tasks. */
const isCordon = ({ key, effect }: Taint): boolean => key === UNSCHEDULABLE && effect === "NoSchedule";

function viewWithOwnNode({ node, view }: DispatcherOptions, looks: boolean): ClusterView {
	const nodes = view(looks).nodes.map((one) => {
		if (one.name !== node.description.name) return one;
		const taints = one.taints.filter((taint) => !isCordon(taint));
		return { ...copyNode(one, one.functions, one.calls), draining: false, taints };
	});
	return { nodes };
}
