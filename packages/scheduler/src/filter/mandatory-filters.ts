/**
 * These rules apply to every call, and one function tests them all.
 *
 * The rules are combined because calling a function through a variable costs more than any of these rules, and every
 * spawn checks them for every node. The rules themselves, and their reasons, are in the filters below.
 */
import type { NodeView, Taint } from "@skein/kernel";
import { formatTaint } from "../taints/taints.js";
import { tolerates } from "../taints/tolerations.js";
import type { NodeCheck, NodeFilter, PreparedRequest, Refusal } from "./node-filter.js";

/** The result is true if each of `mandatoryFilters` accepts the node. */
export function createMandatoryCheck(prepared: PreparedRequest): (node: NodeView) => boolean {
	const id = prepared.request.function;
	const untainted = checkTaints(prepared);
	const threadless = prepared.request.service !== undefined;
	return (node) =>
		!isDraining(node) &&
		(hasThreads(node) || threadless) &&
		(node.taints.length === 0 || untainted.accepts(node)) &&
		(id === undefined || offers(node, id));
}

const DRAINING: readonly Refusal[] = [
	{ message: "is draining", mayChange: true, phrase: "are draining", remedy: "stop draining" },
];
const BUSY: readonly Refusal[] = [
	{ message: "is busy: its event loop is blocked", mayChange: true, phrase: "are busy" },
];

const check: NodeCheck = {
	accepts: (node) => !isDraining(node),
	hopeless: () => false,
	refuse: ({ draining }) => (draining ? DRAINING : BUSY),
};

/**
 * Refuses nodes that are draining: they finish their calls in order to stop. Also refuses nodes whose main loop is
 * blocked, because calls would not reach their threads.
 */
const notDraining: NodeFilter = { name: "draining", prepare: () => check };

function isDraining(node: NodeView): boolean {
	return node.draining || node.busy === true;
}

/** Accepts only nodes whose `NoSchedule` and `NoExecute` taints are all tolerated. */
const taintsTolerated: NodeFilter = { name: "taints", prepare: checkTaints };

function checkTaints({ request, toleration }: PreparedRequest): NodeCheck {
	const tolerations = request.tolerations ?? [];
	const repels = (taint: Taint): boolean =>
		(taint.effect === "NoSchedule" || taint.effect === "NoExecute") && !tolerates(taint, tolerations, toleration);
	return {
		accepts({ taints }) {
			for (let index = 0; index < taints.length; index += 1) if (repels(taints[index]!)) return false;
			return true;
		},
		steady: true,
		hopeless: () => true,
		refuse: ({ taints }) =>
			taints.filter(repels).map((taint) => {
				const text = formatTaint(taint);
				return {
					message: `taint ${text} is not tolerated`,
					mayChange: false,
					phrase: `have taint ${text}`,
					remedy: `tolerate ${text}`,
					taint,
				};
			}),
	};
}

/** Accepts only nodes that offer the function. */
export const functionOffered: NodeFilter = {
	name: "function",
	prepare({ request }) {
		const id = request.function;
		if (id === undefined) return undefined;
		return {
			accepts: (node) => offers(node, id),
			steady: true,
			hopeless: () => true,
			refuse: () => [
				{
					message: `does not offer ${id}`,
					mayChange: false,
					phrase: `do not offer ${id}`,
					remedy: `load the module of ${id} on nodes`,
				},
			],
		};
	},
};

/** A node that lists no functions takes any function. */
export function offers(node: NodeView, id: string): boolean {
	return node.functions === undefined || node.functions.has(id);
}

const withThreads: NodeCheck = {
	accepts: hasThreads,
	steady: true,
	hopeless: () => true,
	refuse: () => [
		{
			message: "has no worker threads",
			mayChange: false,
			phrase: "have no worker threads",
			remedy: "give nodes worker threads",
		},
	],
};

/** Refuses nodes without worker threads, which only make calls. A call to a service needs no worker thread. */
const threadsPresent: NodeFilter = {
	name: "threads",
	prepare: ({ request }) => (request.service === undefined ? withThreads : undefined),
};

export function hasThreads(node: NodeView): boolean {
	return node.threads > 0;
}

export const mandatoryFilters: readonly NodeFilter[] = [functionOffered, notDraining, threadsPresent, taintsTolerated];
