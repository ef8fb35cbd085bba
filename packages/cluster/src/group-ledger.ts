/**
 * Counts the groups of calls on another node. The numbers consist of what the node has reported, and of the calls that
 * this node has sent there since and that have no response yet.
 */
import type { CallGroup } from "@skein/kernel";

interface Entry {
	readonly group: CallGroup;
	/** The calls that this node has sent there and that have no response. */
	own: number;
	/** The calls of other nodes, as of the last report. */
	others: number;
}

export class GroupLedger {
	readonly #entries = new Map<string, Entry>();

	/** @param change 1 if a call of the group was sent there, -1 if it has completed */
	count(group: CallGroup, change: 1 | -1): void {
		const entry = this.#entry(group);
		entry.own = Math.max(0, entry.own + change);
		this.#forgetIfEmpty(entry);
	}

	receive(reported: readonly CallGroup[]): void {
		for (const entry of this.#entries.values()) entry.others = 0;
		for (const group of reported) {
			const entry = this.#entry(group);
			entry.others = Math.max(0, group.count - entry.own);
		}
		for (const entry of [...this.#entries.values()]) this.#forgetIfEmpty(entry);
	}

	/** Whether a call in any group keeps other calls away. */
	get avoids(): boolean {
		for (const { group } of this.#entries.values()) if (group.avoids !== undefined) return true;
		return false;
	}

	/** Returns a new list each time. The result is undefined if there are no groups. */
	groups(): readonly CallGroup[] | undefined {
		if (this.#entries.size === 0) return undefined;
		return [...this.#entries.values()].map(({ group, own, others }) => ({ ...group, count: own + others }));
	}

	#entry(group: CallGroup): Entry {
		const key = keyOf(group);
		let entry = this.#entries.get(key);
		if (entry === undefined) {
			entry = { group, own: 0, others: 0 };
			this.#entries.set(key, entry);
		}
		return entry;
	}

	#forgetIfEmpty(entry: Entry): void {
		if (entry.own + entry.others === 0) this.#entries.delete(keyOf(entry.group));
	}
}

/** A property with its default value gives the same key as an absent one. */
function keyOf({ function: id, labels, tenant, priority, preemptible, amounts, gpus, avoids }: CallGroup): string {
	const keyParts = [
		id,
		sorted(labels),
		tenant || undefined,
		priority || undefined,
		avoids?.length ? avoids : undefined,
	];
	return JSON.stringify(preemptible === true ? [...keyParts, sorted(amounts), gpus] : keyParts);
}

function sorted(record: Readonly<Record<string, unknown>> | undefined): [string, unknown][] | undefined {
	const entries = Object.entries(record ?? {});
	return entries.length === 0 ? undefined : entries.sort(([a], [b]) => (a < b ? -1 : 1));
}
