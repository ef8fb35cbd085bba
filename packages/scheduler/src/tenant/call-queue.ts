/**
 * Waiting calls, and the choice of the next one.
 *
 * Q1  tenants get turns in proportion to their weights, and no tenant's calls hold more than its quota.
 * Q2  within a tenant, calls of higher priority go first, and among equals the one that has waited longest.
 * Q3  a call is skipped only for a reason, and the reason can be read.
 * Q4  at most `limit` calls wait.
 */
import { type PlacementRequest, type ResourceAmounts, SkeinError } from "@skein/kernel";
import { invalidInput } from "../problem.js";
import { amountOf, EPSILON, formatAmount, type Need, parseResources } from "../resources.js";
import { FairShare, readTenants, type Tenant, type TenantOptions } from "./fair-share.js";
import { PriorityQueue } from "./priority-queue.js";

export interface QueueOptions {
	/** Options by tenant. A tenant that is not listed has weight 1 and no quota. */
	readonly tenants?: Readonly<Record<string, TenantOptions>>;
	/**
	 * What the cluster has. If given, a turn costs the largest share of any resource that the call asks for. By default
	 * all turns cost the same.
	 */
	readonly capacity?: ResourceAmounts;
	/** How many calls may wait. Default 1,000,000. */
	readonly limit?: number;
}

export interface QueuedCall {
	/** The request must be frozen. */
	readonly request: PlacementRequest;
}

export interface SkippedCall<C> {
	readonly call: C;
	/** `"tenant a is at its quota: gpu 2 of 2"`, `"does not fit now"`, `"it is the turn of tenant b"`. */
	readonly reason: string;
}

export interface NextCall<C> {
	readonly call: C;
	/**
	 * The calls that were skipped for this one: for each tenant the calls that cannot run now, and the first of the
	 * others. Calls with the same request are listed once.
	 */
	readonly passedOver: readonly SkippedCall<C>[];
}

export interface CallQueue<C extends QueuedCall> {
	readonly size: number;
	/** @throws SKEIN_OVERLOADED if too many calls wait */
	add(call: C): void;
	/**
	 * Takes the next call out of the queue. It holds its resources until `done`. The result is undefined if no call can
	 * run.
	 */
	next(fits?: (call: C) => boolean): NextCall<C> | undefined;
	/** Records that a call taken with `next` no longer holds resources. */
	done(call: C): void;
	/** Removes a waiting call. Returns false if it was not waiting. */
	remove(call: C): boolean;
	/** Why a waiting call cannot run even if a node has capacity: `"tenant a is at its quota: gpu 2 of 2"`. */
	reasonFor(call: C): string | undefined;
}

const MAX_PENDING_CALLS = 1_000_000;
const PLAIN: Tenant = { weight: 1, quota: [] };

/**
 * Creates a standalone queue of pending calls, with priorities, weighted fair sharing between tenants, and quotas. By
 * default it holds up to 1,000,000 calls.
 *
 * @throws SKEIN_SCHEDULER_INVALID
 */
export function createCallQueue<C extends QueuedCall>(options: QueueOptions = {}): CallQueue<C> {
	return new TenantQueues<C>(options);
}

class TenantQueues<C extends QueuedCall> implements CallQueue<C> {
	readonly #tenants: ReadonlyMap<string, Tenant>;
	readonly #capacity: ResourceAmounts | undefined;
	readonly #limit: number;
	readonly #share = new FairShare();
	readonly #waiting = new Map<string, PriorityQueue<C>>();
	readonly #held = new Map<string, Record<string, number>>();
	readonly #needs = new WeakMap<PlacementRequest, readonly Need[]>();
	size = 0;

	constructor({ tenants = {}, capacity, limit = MAX_PENDING_CALLS }: QueueOptions) {
		if (!(limit >= 1)) throw invalidInput({ field: "limit", value: limit, why: "is not a number of 1 or more" });
		this.#tenants = readTenants(tenants);
		this.#capacity = capacity;
		this.#limit = limit;
	}

	add(call: C): void {
		if (this.size >= this.#limit) {
			throw new SkeinError(
				"SKEIN_OVERLOADED",
				`${this.size} calls are already waiting; raise the limit, or make fewer concurrent calls`,
				{
					details: { limit: this.#limit },
				},
			);
		}
		const tenant = tenantOf(call);
		const calls = this.#waiting.get(tenant) ?? new PriorityQueue<C>();
		this.#waiting.set(tenant, calls);
		calls.add(call, priorityOf(call));
		this.size += 1;
		this.#share.enter(tenant, (this.#tenants.get(tenant) ?? PLAIN).weight);
	}

	next(fits: (call: C) => boolean = () => true): NextCall<C> | undefined {
		const ready = new Map<string, C>();
		const passedOver: SkippedCall<C>[] = [];
		for (const [tenant, calls] of this.#waiting) {
			// Calls with the same request fit alike, so one of each is enough.
			for (const call of calls.firsts()) {
				const reason = this.#overQuota(tenant, call) ?? (fits(call) ? undefined : "does not fit now");
				if (reason === undefined) {
					ready.set(tenant, call);
					break;
				}
				passedOver.push({ call, reason });
			}
		}
		const costs = new Map([...ready].map(([tenant, call]) => [tenant, this.#costOf(call)]));
		const [chosen] = this.#share.order(costs);
		if (chosen === undefined) return undefined;
		const call = ready.get(chosen)!;
		const reason = `it is the turn of tenant ${JSON.stringify(chosen)}`;
		for (const [tenant, other] of ready) if (tenant !== chosen) passedOver.push({ call: other, reason });
		this.#take(chosen, call, costs.get(chosen)!);
		return { call, passedOver };
	}

	done(call: C): void {
		this.#hold(tenantOf(call), call, -1);
	}

	remove(call: C): boolean {
		const tenant = tenantOf(call);
		const calls = this.#waiting.get(tenant);
		if (calls?.delete(call, priorityOf(call)) !== true) return false;
		this.size -= 1;
		if (!calls.empty) return true;
		this.#waiting.delete(tenant);
		this.#share.leave(tenant);
		return true;
	}

	reasonFor(call: C): string | undefined {
		return this.#overQuota(tenantOf(call), call);
	}

	/** The tenant is charged while it still counts as waiting, so that its last call is not free. */
	#take(tenant: string, call: C, cost: number): void {
		this.#share.charge(tenant, cost);
		this.remove(call);
		this.#hold(tenant, call, 1);
	}

	#overQuota(tenant: string, call: C): string | undefined {
		const { quota } = this.#tenants.get(tenant) ?? PLAIN;
		const held = this.#held.get(tenant) ?? {};
		for (const { name, amount: limit } of quota) {
			const need = this.#needsOf(call).find((one) => one.name === name)?.amount ?? 0;
			if (need === 0 || amountOf(held, name) + need <= limit + EPSILON) continue;
			const amounts = `${formatAmount(name, amountOf(held, name))} of ${formatAmount(name, limit)}`;
			return `tenant ${JSON.stringify(tenant)} is at its quota: ${name} ${amounts}`;
		}
		return undefined;
	}

	#hold(tenant: string, call: C, sign: 1 | -1): void {
		const held = this.#held.get(tenant) ?? {};
		this.#held.set(tenant, held);
		for (const { name, amount } of this.#needsOf(call)) held[name] = Math.max(0, (held[name] ?? 0) + sign * amount);
	}

	#costOf(call: C): number {
		const capacity = this.#capacity;
		if (capacity === undefined) return 1;
		const shares = this.#needsOf(call).map(({ name, amount }) => amount / Math.max(amount, amountOf(capacity, name)));
		return Math.max(1e-6, ...shares);
	}

	#needsOf({ request }: C): readonly Need[] {
		let needs = this.#needs.get(request);
		if (needs === undefined) {
			needs = parseResources(request.resources ?? {});
			this.#needs.set(request, needs);
		}
		return needs;
	}
}

const tenantOf = ({ request }: QueuedCall): string => request.tenant ?? "";
const priorityOf = ({ request }: QueuedCall): number => request.priority ?? 0;
