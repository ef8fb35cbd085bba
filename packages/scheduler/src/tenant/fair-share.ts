/**
 * Decides which tenant has the next turn. Tenants get turns in proportion to their weights. While a tenant has calls to
 * run, it is never more than one turn ahead of its share or behind it.
 *
 * The method is "earliest eligible virtual deadline first". A tenant may take a turn if it has had no more than its
 * share so far. Among those tenants, the one whose turn would end first by its share of time goes first.
 */
import type { ResourceAmounts, ResourceRequest } from "@skein/kernel";
import { invalidInput } from "../problem.js";
import { type Need, parseResources } from "../resources.js";

interface Account {
	readonly weight: number;
	/** The cost of its turns so far, divided by its weight. */
	service: number;
	active: boolean;
}

/** Sums of fractions are wrong by less than this. */
const EPSILON = 1e-9;

export class FairShare {
	readonly #accounts = new Map<string, Account>();
	/** What a tenant of weight 1 should have got by now. */
	#time = 0;
	#weights = 0;

	/** @param weight used for a tenant that is not known yet */
	enter(tenant: string, weight: number): void {
		const known = this.#accounts.get(tenant);
		const account = known ?? { weight, service: 0, active: false };
		this.#accounts.set(tenant, account);
		if (account.active) return;
		account.active = true;
		// A tenant gets nothing for the time in which it asked for nothing.
		account.service = Math.max(account.service, this.#time);
		this.#weights += account.weight;
	}

	leave(tenant: string): void {
		const account = this.#accounts.get(tenant);
		if (account?.active !== true) return;
		account.active = false;
		this.#weights -= account.weight;
	}

	/** The tenants that ask for a turn, in the order of their turns. */
	order(costs: ReadonlyMap<string, number>): string[] {
		const deadline = (tenant: string): number => {
			const { service, weight } = this.#accounts.get(tenant)!;
			return service + costs.get(tenant)! / weight;
		};
		const mayBegin = (tenant: string): number => (this.#accounts.get(tenant)!.service <= this.#time + EPSILON ? 0 : 1);
		return [...costs.keys()].sort((a, b) => mayBegin(a) - mayBegin(b) || deadline(a) - deadline(b) || (a < b ? -1 : 1));
	}

	charge(tenant: string, cost: number): void {
		const account = this.#accounts.get(tenant)!;
		account.service += cost / account.weight;
		this.#time += cost / this.#weights;
	}
}

export interface TenantOptions {
	/** The tenant's share of turns. With weight 2 it gets twice as many as with weight 1. More than 0. Default 1. */
	readonly weight?: number;
	/** The maximum resources that the tenant's calls may hold together. Default: no limit. */
	readonly quota?: ResourceRequest;
}

export interface Tenant {
	readonly weight: number;
	readonly quota: readonly Need[];
}

/** @throws SKEIN_SCHEDULER_INVALID */
export function readTenants(tenants: Readonly<Record<string, TenantOptions>>): ReadonlyMap<string, Tenant> {
	return new Map(
		Object.entries(tenants).map(([name, { weight = 1, quota = {} }]) => {
			if (!(weight > 0 && weight < Number.POSITIVE_INFINITY)) {
				throw invalidInput({ field: `tenants.${name}.weight`, value: weight, why: "is not a number above 0" });
			}
			return [name, { weight, quota: quotaOf(quota) }];
		}),
	);
}

/** The most that each tenant may hold, in the units in which nodes count. @throws SKEIN_SCHEDULER_INVALID */
export function quotasOf(tenants: Readonly<Record<string, TenantOptions>>): Record<string, ResourceAmounts> {
	const amounts = ({ quota }: Tenant) => Object.fromEntries(quota.map(({ name, amount }) => [name, amount]));
	return Object.fromEntries([...readTenants(tenants)].map(([name, tenant]) => [name, amounts(tenant)]));
}

/** A quota of 0 forbids a resource, although a need of 0 means nothing. */
function quotaOf(quota: ResourceRequest): Need[] {
	const needs = parseResources(quota);
	const none = Object.keys(quota).filter((name) => needs.every((need) => need.name !== name));
	return [...needs, ...none.map((name) => ({ name, amount: 0 }))];
}
