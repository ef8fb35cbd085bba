/** The configurations of nodes that run in the process of a program. They divide its threads and its GPUs. */
import type { GpuDevice } from "@skein/kernel";
import type { ResolvedConfig } from "./resolved-config.js";

/** @param seeds the nodes that are there already */
export function localNode(config: ResolvedConfig, index: number, seeds: readonly string[]): ResolvedConfig {
	const name = `node-${index}`;
	return {
		...config,
		control: undefined,
		health: undefined,
		listen: "memory://",
		localNodes: 0,
		// These services were created for the program's own node.
		services: [],
		node: { ...shareGpus(config.node, index - 1, config.localNodes), name, taints: [] },
		pool: { ...config.pool, threads: Math.max(1, Math.floor(config.pool.threads / config.localNodes)) },
		discovery: { ...config.discovery, static: [...seeds] },
	};
}

/** The program's own node next to them. The share after the last one is empty, so it has no GPUs. */
export function ownNode(config: ResolvedConfig, seeds: readonly string[]): ResolvedConfig {
	const node = shareGpus(config.node, config.localNodes, config.localNodes);
	return { ...config, node, discovery: { ...config.discovery, static: seeds } };
}

type NodeConfig = ResolvedConfig["node"];

/**
 * The configuration of node number `place` among `of` nodes. It gets neighbouring devices, which keep their indexes on
 * the machine. All nodes get the same number of devices, or the first ones get one more.
 */
export function shareGpus(node: NodeConfig, place: number, of: number): NodeConfig {
	const { gpu } = node.capacity;
	if (gpu === undefined) return node;
	const { gpus: described, ...rest } = node;
	const devices: readonly GpuDevice[] = described ?? Array.from({ length: Math.ceil(gpu) }, (_, index) => ({ index }));
	const from = Math.ceil((place * devices.length) / of);
	const to = Math.ceil(((place + 1) * devices.length) / of);
	const gpus = devices.slice(from, to);
	// The node may have only a part of the last device.
	const amount = Math.max(0, Math.min(gpu, to) - from);
	const capacity = { ...node.capacity, gpu: amount };
	return gpus.length === 0 ? { ...rest, capacity } : { ...rest, capacity, gpus };
}
