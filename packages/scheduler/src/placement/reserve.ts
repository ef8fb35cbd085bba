/** Shows how a node would look after it took a call. The next call of a batch is placed against that. */
import type { CallGroup, NodeView, ResourceAmounts } from "@skein/kernel";
import { deviceAt, deviceCount, freeShare, pickDevices } from "../gpus.js";
import { amountOf, EPSILON } from "../resources.js";
import type { Plan } from "./plan.js";

/** Returns a new object. */
export function reserve(node: NodeView, { prepared, group }: Plan): NodeView {
	const { needs, gpu } = prepared;
	const free: Record<string, number> = { ...node.free };
	for (const need of needs) free[need.name] = amountOf(node.free, need.name) - need.amount;
	const positions = gpu === undefined ? undefined : pickDevices(node, gpu);
	const gpuFree = positions === undefined ? node.gpuFree : shareOut(node, positions, gpu!.share);
	const calls = addCall(node.calls ?? [], group, positions && indexesOf(node, positions));
	return withCalls(node, { free, running: node.running + 1, calls, gpuFree });
}

export function indexesOf(node: NodeView, positions: readonly number[]): number[] {
	return positions.map((position) => deviceAt(node, position).index);
}

function shareOut(node: NodeView, positions: readonly number[], share: number): number[] {
	return Array.from({ length: deviceCount(node) }, (_, position) => {
		const free = freeShare(node, position);
		const left = positions.includes(position) ? free - share : free;
		return left < EPSILON ? 0 : left;
	});
}

/**
 * Adds one call to its group if the group exists. Calls of one plan share their member objects, so comparing references
 * is enough.
 */
function addCall(calls: readonly CallGroup[], group: CallGroup, gpus: readonly number[] | undefined): CallGroup[] {
	const next = [...calls];
	if (gpus !== undefined) {
		next.push({ ...group, gpus });
		return next;
	}
	const at = next.findIndex((other) => alike(other, group));
	if (at === -1) next.push(group);
	else next[at] = { ...next[at]!, count: next[at]!.count + 1 };
	return next;
}

function alike(a: CallGroup, b: CallGroup): boolean {
	return (
		a.function === b.function &&
		a.labels === b.labels &&
		a.amounts === b.amounts &&
		a.tenant === b.tenant &&
		a.priority === b.priority &&
		a.preemptible === b.preemptible &&
		a.avoids === b.avoids &&
		a.gpus === undefined
	);
}

interface NodeLoad {
	readonly free: ResourceAmounts;
	readonly running: number;
	readonly calls: readonly CallGroup[];
	readonly gpuFree: readonly number[] | undefined;
}

/**
 * Makes a new node with the same description but other calls. The members are copied by name, because a node in a view
 * may be a class instance, whose getters a spread would lose.
 */
export function withCalls(node: NodeView, { free, running, calls, gpuFree }: NodeLoad): NodeView {
	const { name, labels, taints, capacity, gpus, threads, draining, busy, functions, services } = node;
	return {
		name,
		labels,
		taints,
		capacity,
		threads,
		free,
		running,
		draining,
		calls,
		...(busy === undefined ? {} : { busy }),
		...(gpus === undefined ? {} : { gpus }),
		...(gpuFree === undefined ? {} : { gpuFree }),
		...(functions === undefined ? {} : { functions }),
		...(services === undefined ? {} : { services }),
	};
}
