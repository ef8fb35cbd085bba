/** Asks the scheduler. A draining or cordoned node runs the calls of its own tasks if no other node takes them, so that those tasks can finish. */
import { type ClusterView, isCordoned, type Placement, type Taint, UNSCHEDULABLE } from "@skein/kernel";
import { copyNode } from "../engine/calls-view.js";
import type { DispatcherOptions } from "./dispatcher-options.js";
import type { Gang } from "./gang.js";
import type { OutgoingCall } from "./outgoing-call.js";
import { type FailedPlacement, needsOtherNode } from "./placement-errors.js";

/** Asks the scheduler for the node of a call. The placement may be a refusal. */
export function placeCall(options: DispatcherOptions, call: OutgoingCall, request = call.plan.request): Placement {
	const { scheduler, view } = options;
	const { looks } = call.plan;
	const first = scheduler.place(request, view(looks));
	if (first.ok) return first;
	return withOwnNode(options, [call], [first], looks, (own) => [scheduler.place(call.plan.request, own)])[0]!;
}

/** The same for the members of a gang. */
export function placeGang(options: DispatcherOptions, { members, strategy }: Gang<OutgoingCall>): Placement[] {
	const requests = members.map(({ plan }) => plan.request);
	const place = (view: ClusterView): Placement[] => options.scheduler.placeGroup(requests, view, strategy);
	return withOwnNode(options, members, place(options.view(true)), true, place);
}

/** Places refused calls again, as if this node took calls. Returns the placements that count. */
function withOwnNode(
	options: DispatcherOptions,
	calls: readonly OutgoingCall[],
	first: Placement[],
	looks: boolean,
	place: (view: ClusterView) => Placement[],
): Placement[] {
	const refusal = first.find((one) => !one.ok);
	if (refusal === undefined || !calls.every((call) => mayRunHere(options, call, refusal))) return first;
	const second = place(viewWithOwnNode(options, looks));
	return second.every(({ ok }) => ok) || needsOtherNode(calls[0]!, refusal) ? second : first;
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
