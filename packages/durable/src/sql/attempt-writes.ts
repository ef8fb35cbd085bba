/** What an attempt stores. Each write names the attempt's fencing token, and is ignored unless the run is running with that token. */
import { awaitedRun, type JournalEntry, type NewEntry, type Parked, splitEntries } from "../journal/stored-journal.js";
import type { RunHead } from "../run-records.js";
import { resume } from "./control-writes.js";
import { headOf, isOpen, type RunRow, type RunRows } from "./run-rows.js";
import { ITEM, STATE } from "./tables.js";

/** In milliseconds: ten years. */
const FOREVER = 3_650 * 24 * 3_600_000;

/** The most bytes of a result that is sent with the news. */
const SHORT = 128;

export interface Attempt {
	readonly id: string;
	readonly token: number;
	/** The other runs that the write may change, such as a parent that it wakes. They are locked together with this one. */
	readonly others?: readonly string[] | undefined;
}

function fenced(rows: RunRows, { id, token }: Attempt): RunRow | undefined {
	const row = rows.get(id);
	return row?.state === STATE.running && row.token === token ? row : undefined;
}

/** The same for the last write of an attempt. */
function ending(rows: RunRows, attempt: Attempt): RunRow | undefined {
	rows.stopped(rows.get(attempt.id), attempt.token);
	return fenced(rows, attempt);
}

export const ATTEMPT_WRITES = {
	/** The result of an attempt whose lease has ended counts, as long as no other attempt has begun. */
	complete(rows: RunRows, { id, token }: Attempt, result: Uint8Array): void {
		const row = rows.get(id);
		rows.stopped(row, token);
		if (row?.token !== token || row.state > STATE.running) return;
		rows.end(row, STATE.completed, result);
		if (result.length <= SHORT) rows.results.push([id, headOf(row).function, Buffer.from(result).toString("base64")]);
	},

	fail(rows: RunRows, attempt: Attempt, head: RunHead, error: Uint8Array): void {
		const row = ending(rows, attempt);
		if (row === undefined) return;
		rows.save(Object.assign(row, { head: JSON.stringify(head) }));
		rows.end(row, STATE.failed, error);
	},

	sleep(rows: RunRows, attempt: Attempt, head: RunHead, delay: number): void {
		const row = ending(rows, attempt);
		if (row !== undefined) rows.sleep(row, head, rows.now + delay);
	},

	/** @param delay until its next timer, by the clock of the node, which may differ from that of the store */
	async park(
		rows: RunRows,
		attempt: Attempt,
		head: RunHead,
		{ delay = FOREVER, signal }: Pick<Parked, "signal"> & { readonly delay: number | undefined },
	): Promise<void> {
		const row = ending(rows, attempt);
		if (row === undefined) return;
		const awaited = (attempt.others ?? []).map((id) => rows.get(id));
		const hasNews =
			awaited.some((other) => other === undefined || !isOpen(other)) ||
			(signal !== undefined && (await rows.items.first(row.seq, ITEM.signal, signal + 1)) !== undefined);
		for (const other of awaited) if (other !== undefined) rows.addWaiter(other, row.id);
		rows.sleep(row, { ...head, isParked: true }, rows.now + (hasNews ? 0 : Math.min(delay, FOREVER)));
	},

	async report(rows: RunRows, attempt: Attempt, bytes: Uint8Array): Promise<void> {
		const row = fenced(rows, attempt);
		if (row === undefined) return;
		const last = await rows.items.first(row.seq, ITEM.report, 0);
		await rows.items.remove(row.seq, ITEM.report, last === undefined ? [] : [last]);
		rows.items.add(row.seq, ITEM.report, { number: (last?.number ?? 0) + 1, head: "", bytes });
		rows.changed.add(row.id);
	},

	/** A stale attempt reads the journal too, so that it repeats no step before its first write is refused. */
	async openJournal(rows: RunRows, attempt: Attempt): Promise<readonly JournalEntry[]> {
		const row = rows.get(attempt.id);
		if (row === undefined) return [];
		const { kept, again } = splitEntries(await rows.items.journal(row.seq));
		if (fenced(rows, attempt) === undefined) return kept;
		for (const { group, name } of again) {
			const child = group === "run" ? await rows.find(awaitedRun({ name })) : undefined;
			if (child?.state === STATE.failed && headOf(child).parent === row.id) await resume(rows, child);
		}
		await rows.items.remove(row.seq, ITEM.entry, again);
		return kept;
	},

	addEntry(rows: RunRows, attempt: Attempt, entry: NewEntry, last: number): number | undefined | Promise<number> {
		const row = fenced(rows, attempt);
		if (row === undefined) return undefined;
		rows.items.addEntry(row.seq, last + 1, { ...entry, token: attempt.token });
		if (entry.signal === undefined) return last + 1;
		return rows.items.remove(row.seq, ITEM.signal, [{ number: entry.signal }]).then(() => last + 1);
	},
};
