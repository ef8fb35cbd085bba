/** Compiles the options that tasks send with their calls. Options that repeat are neither parsed nor compiled again. */
import { copyBytes } from "@skein/kernel";
import type { RegisteredFunction } from "@skein/registry";
import type { CallPlan } from "../call/call-plan.js";
import type { PlanOverrides } from "../call/merge-options.js";

/** For each function. A program may compute other options for each call. */
const MAX_PLANS = 16;

export type PlanFor = (entry: RegisteredFunction, overrides: PlanOverrides | undefined) => CallPlan;

export class RelayedPlans {
	readonly #planFor: PlanFor;
	/** The newest first. */
	readonly #plans = new WeakMap<RegisteredFunction, { readonly json: Uint8Array; readonly plan: CallPlan }[]>();

	constructor(planFor: PlanFor) {
		this.#planFor = planFor;
	}

	/** Undefined if these options have not been compiled yet. */
	find(entry: RegisteredFunction, json: Uint8Array | undefined): CallPlan | undefined {
		if (json === undefined) return this.#planFor(entry, undefined);
		for (const known of this.#plans.get(entry) ?? []) if (isSame(known.json, json)) return known.plan;
		return undefined;
	}

	get(entry: RegisteredFunction, overrides: PlanOverrides): CallPlan {
		const json = Object.keys(overrides).length === 0 ? undefined : Buffer.from(JSON.stringify(overrides));
		const known = this.find(entry, json);
		if (known !== undefined) return known;
		const plan = this.#planFor(entry, overrides);
		const others = this.#plans.get(entry)?.slice(0, MAX_PLANS - 1) ?? [];
		this.#plans.set(entry, [{ json: copyBytes(json!), plan }, ...others]);
		return plan;
	}
}

/** For so few bytes, a loop is faster than `Buffer.compare`. */
function isSame(a: Uint8Array, b: Uint8Array): boolean {
	if (a.length !== b.length) return false;
	for (let at = 0; at < a.length; at += 1) if (a[at] !== b[at]) return false;
	return true;
}
