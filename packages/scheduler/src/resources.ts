/** This file reads the resources that a call asks for, and compares them with what a node has left. */
import {
	type GpuRequest,
	type NodeView,
	parseQuantity,
	type ResourceAmounts,
	type ResourceRequest,
} from "@skein/kernel";
import { isLabelKey } from "./label/requirement.js";
import { invalidInput } from "./problem.js";

export interface Need {
	/** `cpu` in cores, `memory` in bytes, `gpu` in devices, custom names in units. */
	readonly name: string;
	/** More than 0. */
	readonly amount: number;
}

/**
 * Turns amounts as a user writes them into the list of what a call needs.
 * Needs of 0 are left out, because they fit everywhere.
 * @throws SKEIN_SCHEDULER_INVALID
 */
export function parseResources(resources: ResourceRequest): readonly Need[] {
	const needs: Need[] = [];
	for (const [name, value] of Object.entries(resources)) {
		if (value === undefined) continue;
		const amount = name === "gpu" && typeof value === "object" ? parseGpus(value) : parseAmount(name, value);
		if (amount > 0) needs.push({ name, amount });
	}
	return needs;
}

function parseGpus({ count, model, memory }: GpuRequest): number {
	if (model !== undefined && typeof model !== "string") {
		throw invalidInput({ field: "resources.gpu.model", value: model, why: "is not the name of a model" });
	}
	if (memory !== undefined) readQuantity("resources.gpu.memory", memory);
	return parseAmount("gpu", count, "resources.gpu.count");
}

function parseAmount(name: string, value: unknown, field = `resources.${name}`): number {
	if (!isLabelKey(name)) throw invalidInput({ field, value, why: "has a name that is not a label key" });
	const amount = readQuantity(field, value);
	const wrong = amountProblem(name, amount);
	if (wrong === undefined) return amount;
	throw invalidInput({ field, value, why: wrong });
}

function readQuantity(field: string, value: unknown): number {
	try {
		return parseQuantity(value as number | string, field);
	} catch {
		throw invalidInput({
			field,
			value,
			why: 'is not an amount; write a number of 0 or more, or a string such as "512Mi"',
		});
	}
}

function amountProblem(name: string, amount: number): string | undefined {
	if (Number.isInteger(amount)) return undefined;
	if (name === "gpu" && amount > 1) return "is neither a fraction of one device nor a whole number of devices";
	return name.includes("/") ? "must be a whole number, like every resource with a domain in its name" : undefined;
}

/** Adding and subtracting fractions of a core leaves errors far below this number, and no real need is so small. */
export const EPSILON = 1e-9;

/** Says whether amounts are enough for what a call needs. An amount that is NaN is never enough. */
export function fits({ name, amount }: Need, amounts: ResourceAmounts): boolean {
	return amount <= amountOf(amounts, name) + EPSILON;
}

export function amountOf(amounts: ResourceAmounts, name: string): number {
	const amount = readAmount(amounts, name);
	return typeof amount === "number" ? amount : 0;
}

/** V8 reads a member that is named in the code three times faster than one that is named by a variable. */
function readAmount(amounts: ResourceAmounts, name: string): number | undefined {
	switch (name) {
		case "cpu":
			return amounts.cpu;
		case "memory":
			return amounts.memory;
		case "gpu":
			return amounts.gpu;
		default:
			return amounts[name];
	}
}

/**
 * Returns the share of one resource, from 0 to 1, that would be held if the node took the call. The result is undefined
 * if the node has none of it.
 */
export function allocatedFraction(node: NodeView, { name, amount }: Need): number | undefined {
	const capacity = amountOf(node.capacity, name);
	if (!(capacity > 0)) return undefined;
	const held = capacity - amountOf(node.free, name) + amount;
	return Math.min(1, Math.max(0, held / capacity));
}

/**
 * Returns the mean of these shares over the resources that the call needs. A resource that the node does not have
 * counts as held.
 */
export function meanAllocated(node: NodeView, needs: readonly Need[]): number {
	let sum = 0;
	for (let index = 0; index < needs.length; index += 1) sum += allocatedFraction(node, needs[index]!) ?? 1;
	return sum / needs.length;
}

const UNITS = ["", "Ki", "Mi", "Gi", "Ti", "Pi"] as const;

/** Writes an amount for messages: memory in binary units, everything else as a short number. */
export function formatAmount(name: string, amount: number): string {
	if (name !== "memory") return short(amount);
	let unit = 0;
	while (Math.abs(amount) >= 1024 ** (unit + 1) && unit < UNITS.length - 1) unit += 1;
	return `${short(amount / 1024 ** unit)}${UNITS[unit]}`;
}

function short(amount: number): string {
	return String(Number(amount.toFixed(3)));
}
