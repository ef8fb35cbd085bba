/** What a node reports to its callers about itself: its state, and why it refuses a call. */
import { type NodeDescription, type NodeState, SkeinError } from "@skein/kernel";
import type { Node } from "./node.js";

export function stateOf(node: Node): NodeState {
	const { free, gpuFree, running, suspended, draining } = node;
	const calls = node.groups();
	return {
		free,
		running,
		suspended,
		draining,
		...(gpuFree === undefined ? {} : { gpuFree }),
		...(calls.length === 0 ? {} : { calls }),
	};
}

export const draining = ({ name }: NodeDescription): SkeinError =>
	new SkeinError("SKEIN_NODE_DRAINING", `node ${name} is draining and accepts no new calls`);

export const lacks = (
	{ name }: NodeDescription,
	what: string,
	code: "SKEIN_NODE_OVERLOADED" | "SKEIN_UNSCHEDULABLE" = "SKEIN_NODE_OVERLOADED",
): SkeinError => new SkeinError(code, `node ${name} lacks ${what}`);
