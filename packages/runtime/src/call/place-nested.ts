/** Lets a draining node run the calls of its own tasks if no other node takes them. Otherwise those tasks could not finish. */
import type { Placement } from "@skein/kernel";
import { copyNode } from "../engine/calls-view.js";
import type { DispatcherOptions } from "./dispatcher-options.js";
import type { OutgoingCall } from "./outgoing-call.js";

/** Called for a call that no node takes now. Returns undefined if it must wait. */
export function placeNested({ node, scheduler, view }: DispatcherOptions, call: OutgoingCall): Placement | undefined {
	if (!node.draining || !call.isNested) return undefined;
	const nodes = view(call.plan.looks).nodes.map((one) =>
		one.name === node.description.name ? { ...copyNode(one, one.functions, one.calls), draining: false } : one,
	);
	const placement = scheduler.place(call.plan.request, { nodes });
	return placement.ok ? placement : undefined;
}
