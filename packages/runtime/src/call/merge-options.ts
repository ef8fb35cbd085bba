/**
 * Merges several layers of options. Labels and resources are merged name by name, and tolerations are combined. For
 * everything else, the last layer that has the option wins. Nothing is checked, so wrong types are preserved as they
 * are.
 */
import { type DistributedOptions, type Fence, isObject } from "@skein/kernel";

/** The options of one call: those of a function, and those that only `place()` can set. */
export interface PlanOverrides extends DistributedOptions {
	/** Allows only this node's threads. */
	readonly local?: boolean;
	/** Allows only the node with this name. */
	readonly node?: string;
	/** Allows none of these nodes. */
	readonly exclude?: readonly string[];
	/** @internal Allows only other nodes that offer methods of this actor class, and this node. */
	readonly methodsOf?: string;
	/** The call is placed together with others. */
	readonly gang?: boolean;
	/** @internal The call waits on the node that the scheduler has chosen, even if another becomes idle. */
	readonly isPinned?: boolean;
	/** Which attempt at a durable run the call is. */
	readonly fence?: Fence;
	/** The caller wants what the task logs. */
	readonly logs?: boolean;
	/** The caller's process may end while the call runs. */
	readonly background?: boolean;
	/** `timeout` also counts while the call waits for a late address, and does not restart when the call follows its receiver. */
	readonly countsWaiting?: boolean;
	/** Nobody needs the reply, so the call continues if the thread that has made it ends. */
	readonly oneWay?: boolean;
	/** How many bytes of the call's data each node has, by the node's name. */
	readonly data?: Readonly<Record<string, number>>;
}

export function mergeOptions(layers: readonly (PlanOverrides | undefined)[]): PlanOverrides {
	const merged: Record<string, unknown> = {};
	for (const layer of layers) {
		for (const [key, value] of Object.entries(layer === undefined ? {} : gathered(layer))) {
			if (value !== undefined) merged[key] = joined(key, merged[key], value);
		}
	}
	return merged;
}

const BY_NAME: ReadonlySet<string> = new Set(["nodeSelector", "resources", "data", "labels"]);

function joined(key: string, before: unknown, value: unknown): unknown {
	if (key === "tolerations") return Array.isArray(before) && Array.isArray(value) ? [...before, ...value] : value;
	const byName = BY_NAME.has(key);
	return byName && isObject(before) && isObject(value) ? { ...before, ...value } : value;
}

/**
 * `cpu`, `memory` and `gpu` at the top level are resources, too. If they were kept separate, the value of an earlier
 * layer could replace that of a later one.
 */
function gathered({ cpu, memory, gpu, ...rest }: PlanOverrides): PlanOverrides {
	const top = Object.entries({ cpu, memory, gpu }).filter(([, value]) => value !== undefined);
	return top.length === 0 ? rest : { ...rest, resources: { ...rest.resources, ...Object.fromEntries(top) } };
}
