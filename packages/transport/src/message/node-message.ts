/** Converts nodes, their state and their functions between the kernel's types and the generated messages. */

import {
	type CallAffinityTerm,
	type CallGroup,
	type GpuDevice,
	MAX_CLAIMED,
	MAX_FUNCTIONS,
	type NodeDescription,
	type NodeState,
	type OfferedFunction,
	type Taint,
	type TaintEffect,
} from "@skein/kernel";
import * as wire from "../generated/skein/v1/link.js";
import { checkAmount, checkName, checkText, type FieldRule, scalar, toRecord } from "./field-checks.js";

/** These may be packed or separate. */
const scalars: FieldRule = { max: 1_000, packed: true };

const entries: FieldRule = { max: 1_000, fields: { 1: scalar, 2: scalar } };

const claimed: FieldRule = { max: MAX_CLAIMED, fields: { 1: scalar, 2: scalar } };

const terms: FieldRule = { max: MAX_CLAIMED, fields: { 1: scalar, 2: scalar, 3: scalar } };

const groupsRule: FieldRule = {
	max: 1_000,
	fields: {
		1: scalar,
		2: scalar,
		3: claimed,
		4: scalar,
		5: scalar,
		6: scalar,
		7: claimed,
		8: scalars,
		9: terms,
	},
};

const EFFECTS: Readonly<Record<TaintEffect, wire.TaintEffect>> = {
	NoSchedule: wire.TaintEffect.TAINT_EFFECT_NO_SCHEDULE,
	PreferNoSchedule: wire.TaintEffect.TAINT_EFFECT_PREFER_NO_SCHEDULE,
	NoExecute: wire.TaintEffect.TAINT_EFFECT_NO_EXECUTE,
};

const taints: FieldRule = { max: 1_000, fields: { 1: scalar, 2: scalar, 3: scalar } };

/** The keys are the field numbers of `link.proto`. */
export const functionsRule: FieldRule = {
	max: MAX_FUNCTIONS,
	fields: { 1: scalar, 2: scalar, 3: { max: 100 }, 4: { max: 100 } },
};
export const taintsRule: FieldRule = taints;
export const entriesRule: FieldRule = entries;
const devices: FieldRule = { max: 1_000, fields: { 1: scalar, 2: scalar, 3: scalar, 4: scalar } };
export const nodeRule: FieldRule = {
	max: 1,
	fields: { 1: scalar, 2: entries, 3: taints, 4: entries, 5: scalar, 6: devices },
};
export const stateRule: FieldRule = { max: 1, fields: { 1: entries, 2: scalar, 3: scalar, 4: scalars, 5: groupsRule } };

export function fromNode(node: NodeDescription): wire.NodeDescription {
	return {
		name: node.name,
		labels: new Map(Object.entries(node.labels)),
		taints: node.taints.map(fromTaint),
		capacity: new Map(Object.entries(node.capacity)),
		threads: node.threads,
		gpus: (node.gpus ?? []).map(({ index, model, memory, island }) => ({ index, model, memory, island })),
	};
}

export function toNode(node: wire.NodeDescription | undefined): NodeDescription {
	if (node === undefined) throw new RangeError("node is missing");
	return {
		name: checkName(node.name, "node.name"),
		labels: toRecord(node.labels, "node.labels", (value) => value),
		taints: node.taints.map(toTaint),
		capacity: toRecord(node.capacity, "node.capacity", checkAmount),
		threads: node.threads,
		...(node.gpus.length === 0 ? {} : { gpus: toDevices(node.gpus) }),
	};
}

function toDevices(devices: readonly wire.GpuDevice[]): GpuDevice[] {
	if (new Set(devices.map(({ index }) => index)).size < devices.length) {
		throw new RangeError("two devices of node.gpus have the same index");
	}
	return devices.map(({ index, model, memory, island }) => ({
		index,
		...(model === undefined ? {} : { model: checkName(model, "the model of a device") }),
		...(memory === undefined ? {} : { memory: checkAmount(memory, "the memory of a device") }),
		...(island === undefined ? {} : { island: checkName(island, "the island of a device") }),
	}));
}

export const fromTaint = ({ key, value, effect }: Taint): wire.Taint => ({ key, value, effect: EFFECTS[effect] });

export function toTaint({ key, value, effect }: wire.Taint): Taint {
	const known = (Object.keys(EFFECTS) as TaintEffect[]).find((name) => EFFECTS[name] === effect);
	if (known === undefined) throw new RangeError(`a taint has the unknown effect ${effect}`);
	const taint = { key: checkName(key, "the key of a taint"), effect: known };
	return value === undefined ? taint : { ...taint, value };
}

export function fromState(state: NodeState): wire.NodeState {
	return {
		free: new Map(Object.entries(state.free)),
		running: state.running,
		suspended: state.suspended,
		draining: state.draining,
		gpuFree: [...(state.gpuFree ?? [])],
		calls: (state.calls ?? []).map(fromGroup),
	};
}

export function toState(state: wire.NodeState | undefined): NodeState {
	if (state === undefined) throw new RangeError("state is missing");
	const free = toRecord(state.free, "state.free", checkAmount);
	if (state.gpuFree.length > scalars.max) {
		throw new RangeError(`state.gpuFree has ${state.gpuFree.length} shares, more than ${scalars.max}`);
	}
	for (const share of state.gpuFree) checkAmount(share, "a share of state.gpuFree");
	return {
		free,
		running: state.running,
		draining: state.draining,
		...(state.suspended === undefined ? {} : { suspended: state.suspended }),
		...(state.gpuFree.length === 0 ? {} : { gpuFree: state.gpuFree }),
		...(state.calls.length === 0 ? {} : { calls: state.calls.map(toGroup) }),
	};
}

export const fromFunctions = (functions: readonly OfferedFunction[]): wire.OfferedFunction[] =>
	functions.map(({ id, contract, serves, aliases }) => ({
		id,
		contract,
		serves: [...serves],
		aliases: [...aliases],
	}));

export const toFunctions = (functions: readonly wire.OfferedFunction[]): OfferedFunction[] =>
	functions.map(({ id, contract, serves, aliases }) => {
		for (const one of contract === "" ? serves : [contract, ...serves]) {
			if (!/^[\da-f]{16}$/.test(one)) {
				throw new RangeError(`a contract of ${JSON.stringify(id)} is not 16 hex digits`);
			}
		}
		for (const alias of aliases) checkName(alias, `an alias of ${id}`);
		return { id: checkName(id, "the id of a function"), contract, serves, aliases };
	});

function fromGroup(group: CallGroup): wire.CallGroup {
	return {
		count: group.count,
		function: group.function ?? "",
		labels: new Map(Object.entries(group.labels ?? {})),
		tenant: group.tenant ?? "",
		priority: group.priority ?? 0,
		preemptible: group.preemptible ?? false,
		amounts: new Map(Object.entries(group.amounts ?? {})),
		gpus: [...(group.gpus ?? [])],
		avoids: (group.avoids ?? []).map(fromTerm),
	};
}

/** A field with its default value is left out, as in a group that was never sent. */
function toGroup(group: wire.CallGroup): CallGroup {
	const labels = toRecord(group.labels, "labels of calls", checkText);
	const amounts = toRecord(group.amounts, "amounts of calls", checkAmount);
	return {
		count: group.count,
		...(group.function === "" ? {} : { function: checkName(group.function, "the function of calls") }),
		...(group.labels.size === 0 ? {} : { labels }),
		...(group.tenant === "" ? {} : { tenant: checkName(group.tenant, "the tenant of calls") }),
		...(group.priority === 0 ? {} : { priority: group.priority }),
		...(group.preemptible ? { preemptible: true } : {}),
		...(group.amounts.size === 0 ? {} : { amounts }),
		...(group.gpus.length === 0 ? {} : { gpus: group.gpus }),
		...(group.avoids.length === 0 ? {} : { avoids: group.avoids.map(toTerm) }),
	};
}

/** On the wire selectors are strings. The creator of a claim formats them. */
function fromTerm({ topologyKey, selector }: CallAffinityTerm): wire.CallTerm {
	const labels = selector?.labels;
	return { topologyKey, function: selector?.function, labels: typeof labels === "string" ? labels : undefined };
}

function toTerm({ topologyKey, function: id, labels }: wire.CallTerm): CallAffinityTerm {
	const selector = { ...(id === undefined ? {} : { function: id }), ...(labels === undefined ? {} : { labels }) };
	checkName(topologyKey, "the topology key of an anti-affinity term");
	return id === undefined && labels === undefined ? { topologyKey } : { topologyKey, selector };
}
