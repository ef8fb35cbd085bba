/**
 * This file works out what a call needs of GPUs, what the devices of a node have left, and which of them the call gets.
 */
import { type GpuDevice, type GpuRequest, type NodeView, parseQuantity, type ResourceRequest } from "@skein/kernel";
import { amountOf, EPSILON, formatAmount } from "./resources.js";

/** The GPUs that a call asks for, after parsing. */
export interface GpuNeed {
	/** The number of devices. 1 for a share of one. */
	readonly devices: number;
	/** How much of each device the call needs: 1, or less for a share. */
	readonly share: number;
	readonly model: string | undefined;
	/** The least memory that the call gets on each device, in bytes. */
	readonly memory: number;
	/** The request in messages: `"gpu"`, `"gpu H200 40Gi"`. */
	readonly label: string;
}

/** Expects resources that were already checked. The result is undefined for a call without GPUs. */
export function parseGpuNeed({ gpu = 0 }: ResourceRequest): GpuNeed | undefined {
	const { count, model, memory = 0 }: GpuRequest = typeof gpu === "object" ? gpu : { count: gpu };
	const amount = parseQuantity(count, "resources.gpu");
	if (amount === 0) return undefined;
	const bytes = parseQuantity(memory, "resources.gpu.memory");
	const parts = ["gpu", model, bytes > 0 ? formatAmount("memory", bytes) : undefined];
	const label = parts.filter((part) => part !== undefined).join(" ");
	return { devices: Math.max(1, amount), share: Math.min(1, amount), model, memory: bytes, label };
}

/** Counts the devices of a node, as described or as assumed. */
export function deviceCount(node: NodeView): number {
	return node.gpus?.length ?? Math.ceil(amountOf(node.capacity, "gpu"));
}

/** If the node does not describe its devices, the position of a device is its index. */
export function deviceAt(node: NodeView, position: number): GpuDevice {
	return node.gpus?.[position] ?? { index: position };
}

/**
 * The free share of the device at a position, from 0 to 1. If a node does not report it, we assume that the first
 * devices are given out first. The node's resource ledger corrects this guess.
 */
export function freeShare(node: NodeView, position: number): number {
	const reported = node.gpuFree;
	if (reported !== undefined) return reported[position] ?? 0;
	const held = deviceCount(node) - amountOf(node.free, "gpu") - position;
	return held <= 0 ? 1 : Math.max(0, 1 - held);
}

/** Whether a device is of the requested kind, however much of it is free. */
export function suits(node: NodeView, position: number, { model, memory, share }: GpuNeed): boolean {
	if (model === undefined && memory === 0) return true;
	const device = node.gpus?.[position];
	if (device === undefined || (model !== undefined && device.model !== model)) return false;
	return memory === 0 || (device.memory ?? 0) * share + EPSILON >= memory;
}

/** Counts the devices that suit the call. With `now` it considers what is free, and otherwise what the node has. */
export function countSuiting(node: NodeView, need: GpuNeed, now: boolean): number {
	const devices = deviceCount(node);
	let count = 0;
	for (let position = 0; position < devices; position += 1) {
		if (suits(node, position, need) && (!now || freeShare(node, position) + EPSILON >= need.share)) count += 1;
	}
	return count;
}

/**
 * Chooses the devices of a node that a call gets.
 *
 * V1  a share goes to a device that is already shared and has capacity, if there is one, and to the fullest of those.
 * V2  a share never goes to a device that was given out whole, and a whole device never to a call while any part of it
 *     is held.
 * V3  several whole devices come from one island if one has enough of them, and are next to each other if possible.
 * Positions in the node's list of devices, in the order of their indexes. The result is undefined if the node does not have enough.
 */
export function pickDevices(node: NodeView, need: GpuNeed): readonly number[] | undefined {
	const whole = placesWith(node, need, (free) => free + EPSILON >= 1);
	if (need.share === 1) return whole.length < need.devices ? undefined : pickWhole(node, whole, need.devices);
	const [fullest] = placesWith(node, need, (free) => free + EPSILON >= need.share && free + EPSILON < 1).sort(
		(a, b) => freeShare(node, a) - freeShare(node, b) || a - b,
	);
	if (fullest !== undefined) return [fullest];
	const [loneliest] = byIsland(node, whole).sort((a, b) => a.length - b.length || a[0]! - b[0]!);
	return loneliest === undefined ? undefined : [loneliest[0]!];
}

function placesWith(node: NodeView, need: GpuNeed, has: (free: number) => boolean): number[] {
	const positions: number[] = [];
	for (let position = 0; position < deviceCount(node); position += 1) {
		if (suits(node, position, need) && has(freeShare(node, position))) positions.push(position);
	}
	return positions.sort((a, b) => deviceAt(node, a).index - deviceAt(node, b).index);
}

function byIsland(node: NodeView, positions: readonly number[]): number[][] {
	const islands = new Map<string | undefined, number[]>();
	for (const position of positions) {
		const { island } = deviceAt(node, position);
		const members = islands.get(island) ?? [];
		islands.set(island, members);
		members.push(position);
	}
	return [...islands.values()];
}

/** Takes the smallest island that has enough devices, or otherwise as few islands as possible. */
function pickWhole(node: NodeView, positions: readonly number[], count: number): number[] {
	const islands = byIsland(node, positions);
	const [snug] = islands.filter(({ length }) => length >= count).sort((a, b) => a.length - b.length || a[0]! - b[0]!);
	if (snug !== undefined) return closest(node, snug, count);
	const picked: number[] = [];
	for (const island of islands.sort((a, b) => b.length - a.length || a[0]! - b[0]!)) {
		const missing = count - picked.length;
		if (missing > 0) picked.push(...closest(node, island, Math.min(missing, island.length)));
	}
	return picked.sort((a, b) => deviceAt(node, a).index - deviceAt(node, b).index);
}

/** Takes the shortest row of neighbouring devices that is long enough, so that long rows remain for other calls. */
function closest(node: NodeView, positions: readonly number[], count: number): number[] {
	const indexes = positions.map((position) => deviceAt(node, position).index);
	let best = 0;
	let min = Number.POSITIVE_INFINITY;
	for (let start = 0; start + count <= positions.length; start += 1) {
		const span = indexes[start + count - 1]! - indexes[start]!;
		const cost = span * (positions.length + 1) + (span === count - 1 ? runLength(indexes, start) : 0);
		if (cost < min) [best, min] = [start, cost];
	}
	return positions.slice(best, best + count);
}

function runLength(indexes: readonly number[], at: number): number {
	let [first, last] = [at, at];
	while (first > 0 && indexes[first - 1] === indexes[first]! - 1) first -= 1;
	while (last + 1 < indexes.length && indexes[last + 1] === indexes[last]! + 1) last += 1;
	return last - first + 1;
}
