/**
 * Everything that admitted calls hold on a node: amounts of resources, and devices. A call gets all that it claims, or nothing. This file
 * also selects the victims of preemption.
 */
import type { CallClaim, NodeDescription, ResourceAmounts } from "@skein/kernel";
import type { AdmittedCall } from "./admitted-call.js";
import { DeviceLedger, Ledger } from "./ledger.js";

export class Allocations {
	readonly #ledger: Ledger;
	readonly #devices: DeviceLedger | undefined;
	readonly #tenants: TenantLedger;

	constructor(ledger: Ledger, devices: DeviceLedger | undefined, tenants: TenantLedger) {
		this.#ledger = ledger;
		this.#tenants = tenants;
		this.#devices = devices;
	}

	/** Nothing is held at first. */
	static of({ capacity, gpus }: NodeDescription, quotas: TenantQuotas = {}): Allocations {
		const number = capacity.gpu ?? 0;
		const indexes = gpus?.map(({ index }) => index) ?? Array.from({ length: Math.ceil(number) }, (_, index) => index);
		const whole = indexes.map((_, position) => Math.max(0, Math.min(1, number - position)));
		const devices = indexes.length === 0 ? undefined : new DeviceLedger(indexes, whole);
		return new Allocations(new Ledger(capacity), devices, new TenantLedger(quotas));
	}

	get free(): ResourceAmounts {
		return this.#ledger.free;
	}

	/** Returns undefined for a node without devices. */
	get gpuFree(): readonly number[] | undefined {
		return this.#devices?.free;
	}

	/** Returns an independent copy. */
	copy(): Allocations {
		return new Allocations(this.#ledger.copy(), this.#devices?.copy(), this.#tenants.copy());
	}

	/** Returns the claim with the devices that the call got, or a message that says which resource is insufficient. */
	take(claim: CallClaim): CallClaim | string {
		const { amounts } = claim;
		if (amounts === undefined) return claim;
		const over = this.#tenants.take(claim);
		if (over !== undefined) return over;
		const lacking = this.#ledger.take(amounts);
		if (lacking !== undefined) {
			this.#tenants.give(claim);
			return lacking;
		}
		const { gpu = 0 } = amounts;
		if (gpu === 0 || this.#devices === undefined) return claim;
		const gpus = this.#devices.take(gpu, claim.gpus);
		if (typeof gpus !== "string") return { ...claim, gpus };
		this.#ledger.give(amounts);
		this.#tenants.give(claim);
		return gpus;
	}

	/** False if the claim exceeds the whole quota of its tenant. */
	mayEverTake(claim: CallClaim): boolean {
		return this.#tenants.mayEverTake(claim);
	}

	/** @param claim the claim that `take` returned */
	give(claim: CallClaim): void {
		const { amounts, gpus } = claim;
		if (amounts === undefined) return;
		this.#ledger.give(amounts);
		this.#tenants.give(claim);
		if (gpus !== undefined) this.#devices?.give(amounts.gpu ?? 0, gpus);
	}
}

/** The resource quota of each tenant. A resource that is not named has no limit. */
export type TenantQuotas = Readonly<Record<string, ResourceAmounts>>;

/**
 * Tracks the total that each tenant's calls hold on a node, whoever makes them. It never exceeds the tenant's quota in the node's
 * configuration.
 */
class TenantLedger {
	readonly #quotas: TenantQuotas;
	readonly #ledger: ReadonlyMap<string, Ledger>;

	constructor(
		quotas: TenantQuotas,
		ledger = Object.entries(quotas).map(([name, quota]) => [name, new Ledger(quota)] as const),
	) {
		this.#quotas = quotas;
		this.#ledger = new Map(ledger);
	}

	/** Returns an independent copy. */
	copy(): TenantLedger {
		if (this.#ledger.size === 0) return this;
		return new TenantLedger(
			this.#quotas,
			[...this.#ledger].map(([name, ledger]) => [name, ledger.copy()] as const),
		);
	}

	/** Allocates all that the claim holds, or allocates nothing and says what is insufficient. */
	take(claim: CallClaim): string | undefined {
		const ledger = this.#ledgerOf(claim);
		const lacking = ledger?.take(this.#limited(claim));
		return lacking && `${lacking} in the quota of tenant ${claim.tenant}`;
	}

	/** Whether the claim is within the quota when the tenant holds nothing else. */
	mayEverTake(claim: CallClaim): boolean {
		const ledger = this.#ledgerOf(claim) && new Ledger(this.#quotas[claim.tenant!]!);
		return ledger?.take(this.#limited(claim)) === undefined;
	}

	give(claim: CallClaim): void {
		this.#ledgerOf(claim)?.give(this.#limited(claim));
	}

	/** Reservations for members of gangs do not count against a tenant. */
	#ledgerOf({ tenant, reservation }: CallClaim): Ledger | undefined {
		return tenant === undefined || reservation ? undefined : this.#ledger.get(tenant);
	}

	#limited({ tenant = "", amounts = {} }: CallClaim): ResourceAmounts {
		const quota = this.#quotas[tenant]!;
		return Object.fromEntries(Object.entries(amounts).filter(([name]) => Object.hasOwn(quota, name)));
	}
}

/**
 * Chooses the calls to preempt so that one of higher priority fits. It takes the lowest priority first, and among
 * equals those that wait for a thread before those that run. No call is stopped unless that is necessary.
 *
 * A running call is stopped only if it was declared as preemptible.
 * Returns undefined if even that would not free enough capacity.
 * @param waiting the claims that wait for capacity. They must fit as well, if that is possible
 */
export function findVictims(
	claim: CallClaim,
	calls: readonly AdmittedCall[],
	allocations: Allocations,
	waiting: readonly CallClaim[],
): readonly AdmittedCall[] | undefined {
	const claims = [...waiting, claim];
	const candidates = calls.filter((call) => isPreemptible(call, claim)).sort(byPriority);
	const left = allocations.copy();
	const victims: AdmittedCall[] = [];
	for (const call of candidates) {
		if (fits(left, claims)) break;
		left.give(call.claim!);
		victims.push(call);
	}
	if (!fits(left, claims)) return waiting.length === 0 ? undefined : findVictims(claim, calls, allocations, []);
	return victims.reverse().filter((call) => {
		if (typeof left.take(call.claim!) === "string") return true;
		if (fits(left, claims)) return false;
		left.give(call.claim!);
		return true;
	});
}

/** A call that is already stopping counts as capacity that will soon be free. */
function isPreemptible(call: AdmittedCall, { priority = 0 }: CallClaim): boolean {
	const { claim, phase } = call;
	if (claim?.amounts === undefined || (claim.priority ?? 0) >= priority) return false;
	return call.stopping || (phase === "queued" && claim.stays !== true) || claim.preemptible === true;
}

function byPriority(a: AdmittedCall, b: AdmittedCall): number {
	const waits = ({ phase }: AdmittedCall): number => (phase === "queued" ? 0 : 1);
	return (a.claim!.priority ?? 0) - (b.claim!.priority ?? 0) || waits(a) - waits(b) || b.id - a.id;
}

function fits(allocations: Allocations, claims: readonly CallClaim[]): boolean {
	const left = allocations.copy();
	return claims.every((claim) => typeof left.take(claim) !== "string");
}
