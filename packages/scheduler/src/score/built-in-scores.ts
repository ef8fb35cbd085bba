/** The built-in scores. The strategy decides which of them count. */
import type { NodeView, PreferredTerm } from "@skein/kernel";
import { compilePreference } from "../affinity.js";
import { deviceAt, deviceCount, freeShare, type GpuNeed, pickDevices, suits } from "../gpus.js";
import { allocatedFraction, EPSILON, meanAllocated, type Need } from "../resources.js";
import { type NodeScore, type RateNode, softTaints } from "./node-score.js";

export function builtInScores(preferred: readonly PreferredTerm[]): readonly NodeScore[] {
	return [
		load,
		fill,
		leastAllocated,
		mostAllocated,
		balancedAllocation,
		gpuSharing,
		gpuNeighbours,
		locality,
		copies,
		softTaints,
		preferredAffinity(preferred),
	];
}

/** Prefers nodes that already have more of the call's data. */
const locality: NodeScore = {
	name: "locality",
	weight: { spread: 0, pack: 0, balanced: 0, locality: 10 },
	scale: "highest",
	steady: true,
	prepare({ request: { data } }) {
		if (data === undefined) return undefined;
		return ({ name }) => (Object.hasOwn(data, name) ? data[name]! : 0);
	},
};

/** Prefers nodes where more of the resources that the call needs would remain free. */
const leastAllocated: NodeScore = {
	name: "leastAllocated",
	weight: { spread: 1, pack: 0, balanced: 1, locality: 1 },
	prepare: ({ needs }) => (needs.length === 0 ? undefined : (node) => 100 * (1 - meanAllocated(node, needs))),
};

/**
 * Prefers nodes where less of the resources that the call needs would remain free, so that full nodes are used first
 * and empty ones stay empty.
 */
const mostAllocated: NodeScore = {
	name: "mostAllocated",
	weight: { spread: 0, pack: 2, balanced: 0, locality: 0 },
	prepare: ({ needs }) => (needs.length === 0 ? undefined : (node) => 100 * meanAllocated(node, needs)),
};

/**
 * Prefers nodes that already have the values which the call reads, because they need not fetch them.
 * The weight is small compared with `load` and `fill`, so that calls still go to idle nodes if the nodes with copies
 * have no free thread.
 */
const copies: NodeScore = {
	name: "copies",
	weight: { spread: 1, pack: 0.2, balanced: 0.5, locality: 0.5 },
	scale: "highest",
	steady: true,
	prepare({ request: { copies } }) {
		if (copies === undefined) return undefined;
		return ({ name }) => (Object.hasOwn(copies, name) ? copies[name]! : 0);
	},
};

/**
 * Prefers nodes with more running calls per thread as long as a thread is idle, so that other nodes stay empty.
 * From 50 to 100 while a thread is idle, and higher on fuller nodes. At most 25 if all threads are busy, and lower with
 * a longer queue.
 */
const fill: NodeScore = {
	name: "fill",
	weight: { spread: 0, pack: 1, balanced: 0, locality: 0 },
	prepare: () => rate,
};

const rate = ({ threads, running }: { readonly threads: number; readonly running: number }): number =>
	running < threads ? 50 + (50 * running) / threads : (50 * threads) / (threads + running);

/**
 * Prefers nodes that match more of the preferred terms, counted by weight. The terms come from the request and from an
 * administrator.
 * The terms in `added` count for every call.
 */
function preferredAffinity(added: readonly PreferredTerm[]): NodeScore {
	return {
		name: "preferredAffinity",
		weight: 2,
		scale: "highest",
		steady: true,
		prepare({ request }) {
			const terms = [...added, ...(request.preferred ?? [])];
			return terms.length === 0 ? undefined : compilePreference(terms);
		},
	};
}

/**
 * Prefers nodes where several whole GPUs can exchange data fastest: on one island and next to each other.
 * 100 if they are next to each other, above 50 within one island, and lower the farther apart they are. 0 across islands.
 */
const gpuNeighbours: NodeScore = {
	name: "gpuNeighbours",
	weight: 3,
	prepare({ gpu }) {
		if (gpu === undefined || gpu.devices === 1) return undefined;
		return (node) => {
			const devices = (pickDevices(node, gpu) ?? []).map((position) => deviceAt(node, position));
			if (devices.some(({ island }) => island !== devices[0]!.island)) return 0;
			const span = devices.at(-1)!.index - devices[0]!.index + 1;
			return 50 + (50 * devices.length) / span;
		};
	},
};

/**
 * Prefers nodes where a share of a GPU fits on a device that is already shared and has just enough left, so that other
 * devices remain whole.
 * From 60 to 100 on a shared device, and higher the less would be left. 0 if a whole device would have to be shared.
 */
const gpuSharing: NodeScore = {
	name: "gpuSharing",
	weight: 10,
	prepare: ({ gpu }) => (gpu === undefined || gpu.share === 1 ? undefined : rateSharing(gpu)),
};

function rateSharing(need: GpuNeed): RateNode {
	return (node) => {
		let min = 1;
		for (let position = 0; position < deviceCount(node); position += 1) {
			const free = freeShare(node, position);
			if (free < min && free + EPSILON >= need.share && suits(node, position, need)) min = free;
		}
		return min + EPSILON >= 1 ? 0 : 60 + 40 * Math.min(1, 1 - (min - need.share));
	};
}

/**
 * Prefers nodes whose resources would all be held to a similar share, so that no resource runs out while others are
 * unused.
 * Computed as in Kubernetes: 100 × (1 − standard deviation of the shares). A call that needs nothing gets no score.
 */
const balancedAllocation: NodeScore = {
	name: "balancedAllocation",
	weight: { spread: 0, pack: 1, balanced: 1, locality: 1 },
	prepare({ needs }) {
		if (needs.length === 0) return undefined;
		const unrequested = ["cpu", "memory"].filter((name) => needs.every((need) => need.name !== name));
		const extras = [...needs, ...unrequested.map((name) => ({ name, amount: 0 }))];
		return (node) => 100 * (1 - deviation(node, extras));
	},
};

/** The standard deviation of the held shares, over the resources that the node has. */
function deviation(node: NodeView, extras: readonly Need[]): number {
	let count = 0;
	let mean = 0;
	let squares = 0;
	for (let index = 0; index < extras.length; index += 1) {
		const share = allocatedFraction(node, extras[index]!);
		if (share === undefined) continue;
		count += 1;
		const step = share - mean;
		mean += step / count;
		squares += step * (share - mean);
	}
	return count === 0 ? 0 : Math.sqrt(Math.max(0, squares) / count);
}

/**
 * Prefers nodes with fewer running calls per thread, so that the calls of a burst go to different nodes.
 * 100 for an idle node and 50 with one call per thread. A longer queue lowers it further, but never to 0.
 */
const load: NodeScore = {
	name: "load",
	weight: { spread: 2, pack: 0, balanced: 1, locality: 1 },
	prepare: () => rateLoad,
};

/** A node without threads may still have a service. It counts as having one thread. */
const rateLoad = ({ threads, running }: { readonly threads: number; readonly running: number }): number =>
	threads === 0 ? 100 / (1 + running) : (100 * threads) / (threads + running);
