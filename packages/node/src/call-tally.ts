/**
 * Counts what runs on a node, in the form that is reported to other nodes: the number of plain calls of each
 * function, and groups of similar calls for those with a claim.
 *
 * A plain call only changes one counter.
 */
import type { CallClaim, CallGroup } from "@skein/kernel";

/** The maximum number of reported groups. The largest come first, and more would only bloat messages. */
const MAX_GROUPS = 1_000;
/** Their maximum total size, because the claims of a group may be long. */
const MAX_REPORT_BYTES = 256 * 1024;
/** The size of a group without its claims: its count, and the key of the field with the function's id. */
const GROUP_OVERHEAD_BYTES = 40;

export class CallTally {
	readonly #functionOf: (target: number) => string | undefined;
	/** The number of plain calls, by the index of their function. */
	readonly #plain: number[] = [];
	readonly #groups = new Map<string, { group: Omit<CallGroup, "count">; bytes: number; count: number }>();
	/**
	 * The bytes of all groups. They are counted when a group appears or disappears, because the groups are read for
	 * each report and by each call that inspects the node.
	 */
	#groupBytes = 0;

	constructor(functionOf: (target: number) => string | undefined) {
		this.#functionOf = functionOf;
	}

	/** Whether any of the calls has anti-affinity to other calls. */
	get avoids(): boolean {
		for (const { group } of this.#groups.values()) if (group.avoids !== undefined) return true;
		return false;
	}

	add(target: number, claim: CallClaim | undefined): void {
		if (claim !== undefined && affectsPlacement(claim)) this.#addToGroup(target, claim);
		else this.#plain[target] = (this.#plain[target] ?? 0) + 1;
	}

	remove(target: number, claim: CallClaim | undefined): void {
		if (claim === undefined || !affectsPlacement(claim)) {
			this.#plain[target]! -= 1;
			return;
		}
		const key = keyOf(target, claim);
		const known = this.#groups.get(key);
		if (known === undefined) return;
		known.count -= 1;
		if (known.count > 0) return;
		this.#groups.delete(key);
		this.#groupBytes -= known.bytes;
	}

	/** Returns a new list. */
	groups(): readonly CallGroup[] {
		const reported: CallGroup[] = [...this.#groups.values()].map(({ group, count }) => ({ ...group, count }));
		for (let target = 0; target < this.#plain.length; target += 1) {
			const count = this.#plain[target] ?? 0;
			const id = count > 0 ? this.#functionOf(target) : undefined;
			if (id !== undefined) reported.push({ function: id, count });
		}
		let bytes = this.#groupBytes + GROUP_OVERHEAD_BYTES * reported.length;
		for (let i = this.#groups.size; i < reported.length; i += 1) bytes += reported[i]!.function!.length;
		return reported.length <= MAX_GROUPS && bytes <= MAX_REPORT_BYTES ? reported : cut(reported);
	}

	#addToGroup(target: number, claim: CallClaim): void {
		const key = keyOf(target, claim);
		const known = this.#groups.get(key);
		if (known !== undefined) known.count += 1;
		else {
			const group = this.#describe(target, claim);
			const bytes = Buffer.byteLength(JSON.stringify(group));
			this.#groups.set(key, { group, bytes, count: 1 });
			this.#groupBytes += bytes;
		}
	}

	/** A call's resources are reported only if it can be preempted. */
	#describe(target: number, claim: CallClaim): Omit<CallGroup, "count"> {
		const { labels, tenant, priority, preemptible, avoids, amounts, gpus } = claim;
		const id = this.#functionOf(target);
		return {
			...(id === undefined ? {} : { function: id }),
			...(labels === undefined ? {} : { labels }),
			...(tenant === undefined ? {} : { tenant }),
			...(priority === undefined ? {} : { priority }),
			...(avoids === undefined ? {} : { avoids }),
			...(preemptible === true ? { preemptible } : {}),
			...(preemptible === true && amounts !== undefined ? { amounts } : {}),
			...(preemptible === true && gpus !== undefined ? { gpus } : {}),
		};
	}
}

/** Keeps the largest groups that fit into a message. */
function cut(groups: CallGroup[]): CallGroup[] {
	let left = MAX_REPORT_BYTES;
	return groups
		.sort((a, b) => b.count - a.count)
		.slice(0, MAX_GROUPS)
		.filter((group) => {
			left -= Buffer.byteLength(JSON.stringify(group));
			return left >= 0;
		});
}

/** Whether the claim has anything that matters for the placement of other calls. */
function affectsPlacement({ labels, tenant, priority, preemptible, avoids }: CallClaim): boolean {
	return (
		labels !== undefined ||
		tenant !== undefined ||
		priority !== undefined ||
		preemptible === true ||
		avoids !== undefined
	);
}

function keyOf(target: number, { labels, tenant, priority, preemptible, avoids, amounts, gpus }: CallClaim): string {
	return JSON.stringify([
		target,
		labels,
		tenant,
		priority,
		avoids,
		...(preemptible === true ? [preemptible, amounts, gpus] : []),
	]);
}
