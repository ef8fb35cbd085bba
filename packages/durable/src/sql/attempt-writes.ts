/** What an attempt stores. Each write names the attempt's fencing token, and is ignored unless the run is running with that token. */

import type { Parked } from "../journal/run-facts.js";
import { awaitedRun, callsOf, type JournalEntry, type NewEntry, splitEntries } from "../journal/stored-journal.js";
import { CANCEL_SIGNAL, type RunHead } from "../run-records.js";
import type { Channel, OutputItem, Signal } from "../run-store.js";
import { resume } from "./control-writes.js";
import { headOf, isOpen, type RunRow, type RunRows, waitersOf } from "./run-rows.js";
import { ITEM, STATE } from "./tables.js";

/** Ten years. */
const MAX_PARK_MS = 3_650 * 24 * 3_600_000;

/** A result of up to this size is sent with the change hints. */
const MAX_INLINE_RESULT_BYTES = 128;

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
	complete(rows: RunRows, { id, token }: Attempt, result: Uint8Array, functionId: string): void {
		const row = rows.get(id);
		rows.stopped(row, token);
		if (row?.token !== token || row.state > STATE.running) return;
		rows.end(row, STATE.completed, result);
		if (result.length <= MAX_INLINE_RESULT_BYTES) rows.results.push([id, functionId, result]);
	},

	fail(rows: RunRows, attempt: Attempt, head: RunHead, error: Uint8Array): void {
		const row = ending(rows, attempt);
		if (row === undefined) return;
		rows.save(Object.assign(row, { head: JSON.stringify(head) }));
		rows.end(row, STATE.failed, error);
	},

	giveBack(rows: RunRows, attempt: Attempt, isNew: boolean): void {
		const row = ending(rows, attempt);
		if (row === undefined) return;
		// No code has seen the token, and 0 says that the run has not begun.
		if (isNew) row.token = 0;
		const stored = rows.headOrSkip(row);
		if (stored === undefined) return;
		const { home, ...head } = stored;
		rows.enqueue(row, head, row.due);
	},

	async sleep(rows: RunRows, attempt: Attempt, head: RunHead, delay: number): Promise<void> {
		const row = ending(rows, attempt);
		if (row === undefined) return;
		const isWoken = head.onCancel !== undefined && (await hasMissedCancel(rows, row));
		rows.sleep(row, head, rows.now + (isWoken ? 0 : delay));
	},

	/** @param delay until its next timer, by the clock of the node, which may differ from that of the store */
	async park(
		rows: RunRows,
		attempt: Attempt,
		head: RunHead,
		{ delay = MAX_PARK_MS, signal }: Pick<Parked, "signal"> & { readonly delay: number | undefined },
	): Promise<void> {
		const row = ending(rows, attempt);
		if (row === undefined) return;
		const awaited = (attempt.others ?? []).map((id) => rows.get(id));
		const hasPendingEvent =
			awaited.some((other) => other === undefined || !isOpen(other)) ||
			(signal !== undefined && (await rows.items.first(row.seq, ITEM.signal, signal + 1)) !== undefined);
		for (const other of awaited) if (other !== undefined) rows.addWaiter(other, row.id);
		rows.sleep(row, { ...head, isParked: true }, rows.now + (hasPendingEvent ? 0 : Math.min(delay, MAX_PARK_MS)));
	},

	async restart(rows: RunRows, attempt: Attempt, head: RunHead, args: Uint8Array): Promise<void> {
		const row = ending(rows, attempt);
		if (row === undefined) return;
		await releaseCalled(rows, row);
		await rows.items.removeAll([row.seq], ITEM.entry);
		row.args = args;
		rows.enqueue(row, head);
	},

	async addOutput(rows: RunRows, attempt: Attempt, channel: Channel, items: readonly OutputItem[]): Promise<boolean> {
		const row = fenced(rows, attempt);
		if (row === undefined) return false;
		if (channel === "state") await rows.items.removeAll([row.seq], ITEM.state);
		for (const { bytes, ...head } of items)
			rows.items.add(row.seq, ITEM[channel], { number: head.offset, head: JSON.stringify(head), bytes });
		if (channel === "stream") rows.changed.add(row.id);
		return true;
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
	async openJournal(rows: RunRows, attempt: Attempt, after: number): Promise<readonly JournalEntry[]> {
		const row = rows.get(attempt.id);
		if (row === undefined) return [];
		if (after > 0) return rows.items.journal(row.seq, after);
		const { kept, again } = splitEntries(await rows.items.journal(row.seq));
		if (fenced(rows, attempt) === undefined) return kept;
		for (const { group, name } of again) {
			const child = group === "run" ? await rows.find(awaitedRun({ name })) : undefined;
			if (child?.state === STATE.failed && headOf(child).parent === row.id) await resume(rows, child);
		}
		await rows.items.remove(row.seq, ITEM.entry, again);
		return kept;
	},

	addEntries(rows: RunRows, attempt: Attempt, entries: readonly NewEntry[], last: number): boolean | Promise<boolean> {
		const row = fenced(rows, attempt);
		if (row === undefined) return false;
		for (const [index, entry] of entries.entries())
			rows.items.addEntry(row.seq, last + 1 + index, { ...entry, token: attempt.token });
		const taken = entries.flatMap(({ signal }) => (signal === undefined ? [] : [{ number: signal }]));
		return taken.length === 0 || rows.items.remove(row.seq, ITEM.signal, taken).then(() => true);
	},
};

/** Whether a cancel has come during the attempt, and the function has not got it. */
async function hasMissedCancel(rows: RunRows, { seq, since }: RunRow): Promise<boolean> {
	const signals = await rows.items.list(seq, ITEM.signal);
	const cancel = signals.find(({ head }) => (JSON.parse(head) as Signal).name === CANCEL_SIGNAL);
	if (cancel === undefined || cancel.since < since) return false;
	return !(await rows.items.journal(seq)).some(({ isCancel }) => isCancel);
}

/** A run that never ends must not retain all the runs that it has ever called. Its open children still end with it. */
async function releaseCalled(rows: RunRows, { id, seq }: RunRow): Promise<void> {
	const journal = await rows.items.journal(seq);
	const own = new Set((await rows.items.links([seq], ITEM.child)).get(seq));
	const awaited = journal.flatMap((entry) => (entry.group === "run" ? [awaitedRun(entry)] : []));
	const ids = [...new Set([...own, ...callsOf(journal).map(({ run }) => run), ...awaited])];
	await rows.load(ids);
	const released = ids.flatMap((one) => rows.get(one) ?? []).filter((row) => !(isOpen(row) && own.delete(row.id)));
	for (const row of released) {
		const { parent, ...head } = headOf(row);
		if (parent === id) row.head = JSON.stringify(head);
		row.waiters = waitersOf(row)
			.filter((waiter) => waiter !== id)
			.join(" ");
		rows.save(row);
	}
	await rows.items.removeAll(
		released.map((row) => row.seq),
		ITEM.caller,
		[id],
	);
	await rows.items.removeAll([seq], ITEM.child, [...own]);
}
