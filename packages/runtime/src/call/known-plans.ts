/** Compiles the plans of calls for one configuration, and caches them. */
import { type DistributedOptions, warnOnce } from "@skein/kernel";
import type { RegisteredFunction } from "@skein/registry";
import { type CallPlan, compilePlan, withFence } from "./call-plan.js";
import type { PlanOverrides } from "./merge-options.js";

interface RecentPlan {
	readonly entry: RegisteredFunction;
	readonly overrides: PlanOverrides;
	readonly plan: CallPlan;
}

export class KnownPlans {
	/** The options of functions in the configuration, by their ids. */
	readonly configured: Readonly<Record<string, DistributedOptions>>;
	readonly #plans = new WeakMap<RegisteredFunction, WeakMap<PlanOverrides, CallPlan>>();
	/** The plans without further options, by the index of the function. */
	readonly #defaults: { readonly entry: RegisteredFunction; readonly plan: CallPlan }[] = [];
	/** The last plan that `recent` has returned, by the index of the function. */
	readonly #recent: RecentPlan[] = [];

	constructor(configured: Readonly<Record<string, DistributedOptions>>) {
		this.configured = configured;
	}

	#optionsOf({ id }: RegisteredFunction): DistributedOptions | undefined {
		const options = this.configured[id];
		const name = id.slice(id.lastIndexOf("/") + 1);
		if (options === undefined && Object.hasOwn(this.configured, name) && !id.startsWith("skein/"))
			warnOnce(`functions: the options for "${name}" do not apply to ${id}; use its whole id`, "SKEIN_CONFIG_INVALID");
		return options;
	}

	/** A plan that is not cached. */
	compile(entry: RegisteredFunction, overrides: PlanOverrides): CallPlan {
		if (overrides.fence !== undefined) return withFence(this.default(entry), overrides.fence, overrides);
		return compilePlan(entry, this.#optionsOf(entry), overrides);
	}

	default(entry: RegisteredFunction): CallPlan {
		const known = this.#defaults[entry.index];
		// A function that was registered again has another entry.
		if (known?.entry === entry) return known.plan;
		const plan = compilePlan(entry, this.#optionsOf(entry));
		this.#defaults[entry.index] = { entry, plan };
		return plan;
	}

	/** Like `with`, and faster while a function gets the same options. It retains them, so they must be small. */
	recent(entry: RegisteredFunction, overrides: PlanOverrides): CallPlan {
		const known = this.#recent[entry.index];
		if (known?.entry === entry && known.overrides === overrides) return known.plan;
		const plan = this.with(entry, overrides);
		this.#recent[entry.index] = { entry, overrides, plan };
		return plan;
	}

	with(entry: RegisteredFunction, overrides: PlanOverrides): CallPlan {
		if (overrides.fence !== undefined) return this.compile(entry, overrides);
		let plans = this.#plans.get(entry);
		if (plans === undefined) {
			plans = new WeakMap();
			this.#plans.set(entry, plans);
		}
		let plan = plans.get(overrides);
		if (plan === undefined) {
			plan = this.compile(entry, overrides);
			plans.set(overrides, plan);
		}
		return plan;
	}
}
