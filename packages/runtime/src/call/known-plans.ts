/** Compiles the plans of calls for one configuration, and caches them. */
import { type DistributedOptions, warnOnce } from "@skein/kernel";
import { findActorClass, isOnlyNamed, type RegisteredFunction } from "@skein/registry";
import { excluding } from "./call-choice.js";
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

	readonly #node: string | undefined;

	/** @param node the name of the node that places the calls. Threads have none */
	constructor(configured: Readonly<Record<string, DistributedOptions>>, node?: string) {
		this.configured = configured;
		this.#node = node;
	}

	/** The scheduler takes it for granted that a node has the functions that it calls. */
	#compile(entry: RegisteredFunction, overrides?: PlanOverrides): CallPlan {
		const plan = compilePlan(entry, this.#optionsOf(entry), overrides);
		if (this.#node === undefined || !isOnlyNamed(entry)) return plan;
		return { ...plan, request: Object.freeze(excluding(plan.request, [this.#node])) };
	}

	#optionsOf(entry: RegisteredFunction): DistributedOptions | undefined {
		const { id } = entry;
		const options = this.configured[id];
		if (options) warnOfUnused(id, options);
		else if (!id.startsWith("skein/")) {
			this.#warnOfName(id.slice(id.lastIndexOf("/") + 1), id);
			for (const alias of entry.options.aliases ?? []) this.#warnOfName(alias, id);
		}
		return options;
	}

	#warnOfName(name: string, id: string): void {
		if (Object.hasOwn(this.configured, name))
			warnOnce(`functions: the options for "${name}" do not apply to ${id}; use its whole id`, "SKEIN_CONFIG_INVALID");
	}

	/** A plan that is not cached. */
	compile(entry: RegisteredFunction, overrides: PlanOverrides): CallPlan {
		if (overrides.fence !== undefined) return withFence(this.default(entry), overrides.fence, overrides);
		return this.#compile(entry, overrides);
	}

	default(entry: RegisteredFunction): CallPlan {
		const known = this.#defaults[entry.index];
		// A function that was registered again has another entry.
		if (known?.entry === entry) return known.plan;
		const plan = this.#compile(entry);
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

const ONLY_DECLARED = ["id", "module", "aliases", "service", "checkpoints"] as const;
/** Messages get their limits from the actor's class. */
const ONLY_DECLARED_BY_ACTORS = [...ONLY_DECLARED, "timeout", "runTimeout"] as const;

function warnOfUnused(id: string, options: DistributedOptions): void {
	for (const name of findActorClass(id) === undefined ? ONLY_DECLARED : ONLY_DECLARED_BY_ACTORS)
		if (options[name] !== undefined)
			warnOnce(
				`functions: the option ${name} of ${id} cannot be configured; set it in the declaration`,
				"SKEIN_CONFIG_INVALID",
			);
}
