/** The journals, signals and reports of runs, in the table `items`. A run is named by its `seq` here. */
import type { JournalEntry, NewEntry } from "../journal/stored-journal.js";
import type { Queries, Transaction, Value } from "./database.js";
import { ITEM } from "./tables.js";

export interface Item {
	readonly number: number;
	readonly since: number;
	readonly head: string;
	readonly bytes: Uint8Array;
}

const COLUMNS = ["run", "kind", "number", "since", "head", "bytes"];

/** The items of one kind whose number is greater than `after`, oldest first. */
export const readItems = (queries: Queries, run: number, kind: number, after = -1): Promise<Item[]> =>
	queries.all<Item>(
		"SELECT number, since, head, bytes FROM skein.items WHERE run = ? AND kind = ? AND number > ? ORDER BY number",
		...[run, kind, after],
	);

export const readJournal = async (queries: Queries, run: number, after?: number): Promise<JournalEntry[]> =>
	(await readItems(queries, run, ITEM.entry, after)).map(({ number, since, head, bytes }) =>
		Object.assign(JSON.parse(head) as Omit<NewEntry, "bytes">, { number, since: new Date(since).toISOString(), bytes }),
	);

/** Collects the new items of a transaction for one statement. Each other method writes them first. */
export class RunItems {
	hasWritten = false;
	readonly #tx: Transaction;
	#added: Value[][] = [];

	constructor(tx: Transaction) {
		this.#tx = tx;
	}

	add(run: number, kind: number, { number, head, bytes }: Omit<Item, "since">): void {
		this.#added.push([run, kind, number, this.#tx.now, head, bytes]);
	}

	addEntry(run: number, number: number, { bytes, ...head }: NewEntry & { readonly token: number }): void {
		this.add(run, ITEM.entry, { number, head: JSON.stringify(head), bytes });
	}

	async journal(run: number, after?: number): Promise<JournalEntry[]> {
		await this.flush();
		return readJournal(this.#tx, run, after);
	}

	async list(run: number, kind: number): Promise<Item[]> {
		await this.flush();
		return readItems(this.#tx, run, kind);
	}

	/** The first item whose number is at least `from`, without its bytes. */
	async first(run: number, kind: number, from: number): Promise<Pick<Item, "number" | "head"> | undefined> {
		await this.flush();
		const sql =
			"SELECT number, head FROM skein.items WHERE run = ? AND kind = ? AND number >= ? ORDER BY number LIMIT 1";
		return (await this.#tx.all<Item>(sql, run, kind, from))[0];
	}

	/** The ids in the items of this kind, by the run that has them. */
	async links(runs: readonly number[], kind: number): Promise<Map<number, string[]>> {
		await this.flush();
		const links = new Map(runs.map((run): [number, string[]] => [run, []]));
		const sql = "SELECT run, head FROM skein.items WHERE run IN (?) AND kind = ?";
		if (runs.length > 0)
			for (const { run, head } of await this.#tx.all<{ run: number; head: string }>(sql, runs, kind))
				links.get(run)!.push(head);
		return links;
	}

	/** The oldest of these runs that have at most `limit` items together, and at least one run. */
	async firstRuns(runs: readonly number[], limit: number): Promise<readonly number[]> {
		if (runs.length <= 1) return runs;
		await this.flush();
		const sql = "SELECT run FROM skein.items WHERE run IN (?) ORDER BY run LIMIT 1 OFFSET ?";
		const [beyond] = await this.#tx.all<{ run: number }>(sql, runs, limit);
		if (beyond === undefined) return runs;
		const before = runs.filter((run) => run < beyond.run);
		return before.length > 0 ? before : [beyond.run];
	}

	async remove(run: number, kind: number, items: readonly Pick<Item, "number">[]): Promise<void> {
		if (items.length === 0) return;
		const numbers = items.map(({ number }) => number);
		await this.#delete("run = ? AND kind = ? AND number IN (?)", run, kind, numbers);
	}

	/** Removes the items of one kind, or only those with one of these heads. */
	async removeAll(runs: readonly number[], kind: number, heads?: readonly string[]): Promise<void> {
		if (runs.length === 0 || heads?.length === 0) return;
		if (heads === undefined) await this.#delete("run IN (?) AND kind = ?", runs, kind);
		else await this.#delete("run IN (?) AND kind = ? AND head IN (?)", runs, kind, heads);
	}

	/** Removes all that belongs to these runs. */
	async clear(runs: readonly number[]): Promise<void> {
		if (runs.length > 0) await this.#delete("run IN (?)", runs);
	}

	async flush(): Promise<void> {
		if (this.#added.length === 0) return;
		const added = this.#added;
		this.#added = [];
		this.hasWritten = true;
		await this.#tx.insert("items", COLUMNS, added);
	}

	async #delete(
		condition: string,
		...values: readonly (number | readonly number[] | readonly string[])[]
	): Promise<void> {
		await this.flush();
		this.hasWritten = true;
		await this.#tx.all(`DELETE FROM skein.items WHERE ${condition}`, ...values);
	}
}
