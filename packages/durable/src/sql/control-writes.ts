/** What programs and people do with a run: cancel it, signal it and retry it. A write that throws has changed nothing. */

import { SkeinError } from "@skein/kernel";
import { callsOf, NOTHING, staleTimers } from "../journal/stored-journal.js";
import { CANCEL_SIGNAL, stillRunning, unknownRun } from "../run-records.js";
import type { NewSignal } from "../run-store.js";
import { headOf, isOpen, type RunRow, type RunRows } from "./run-rows.js";
import { trigger } from "./schedules.js";
import { ITEM, STATE, signalKeyItem } from "./tables.js";

export interface Target {
	readonly id: string;
}

function required(rows: RunRows, id: string): RunRow {
	const row = rows.get(id);
	if (row === undefined || row.state === STATE.pointer) throw unknownRun(id);
	return row;
}

export const CONTROL_WRITES = {
	async cancel(rows: RunRows, { id }: Target, isForced: boolean): Promise<boolean> {
		const row = required(rows, id);
		const wasOpen = isOpen(row);
		await cancelRow(rows, row, isForced);
		return wasOpen;
	},

	wake(rows: RunRows, { id }: Target): boolean {
		const row = rows.get(id);
		if (row?.state === STATE.sleeping && headOf(row).isParked === true)
			rows.enqueue(row, { ...headOf(row), worksAside: true });
		return row?.state !== STATE.running;
	},

	async signal(rows: RunRows, { id }: Target, signal: NewSignal): Promise<boolean> {
		const row = required(rows, id);
		if (!isOpen(row) || headOf(row).cron !== undefined) return false;
		if (await addSignal(rows, row, signal)) rows.wake(row);
		return true;
	},

	async retry(rows: RunRows, { id }: Target, at = rows.now): Promise<void> {
		const row = rows.get(id);
		if (row?.state === STATE.failed) return resume(rows, row);
		if (row?.state !== STATE.sleeping)
			throw new SkeinError("SKEIN_DURABLE_UNKNOWN", `there is no failed or sleeping workflow run ${id}`);
		const head = headOf(row);
		if (head.cron === undefined) rows.enqueue(row, head);
		else await trigger(rows, row, at);
	},

	async retryStep(rows: RunRows, { id }: Target, step: string): Promise<boolean> {
		const row = rows.get(id);
		if (row === undefined || !(isOpen(row) || row.state === STATE.failed)) return false;
		if (row.state === STATE.running) throw stillRunning(id);
		const entries = await rows.items.journal(row.seq);
		const errors = entries.filter(({ group, name, failed }) => group === "step" && name === step && failed === true);
		const [first] = errors;
		if (first === undefined) return false;
		const redo = { group: "redo", name: first.number, bytes: NOTHING, token: first.token ?? 0 } as const;
		rows.items.addEntry(row.seq, entries.at(-1)!.number + 1, redo);
		await rows.items.remove(row.seq, ITEM.entry, errors);
		return true;
	},

	async setDrained(rows: RunRows, _: object, isDrained: boolean): Promise<void> {
		await setSetting(rows, "drained", isDrained ? "1" : "0");
		rows.hasWork = true;
	},

	/** An exchange empties the inbox first, so that a read after it finds what users' transactions have committed. */
	takeInbox(): void {},
};

export async function setSetting(rows: RunRows, name: string, value: string): Promise<void> {
	const sql =
		"INSERT INTO skein.settings (name, value) VALUES (?, ?) ON CONFLICT (name) DO UPDATE SET value = excluded.value";
	await rows.write(sql, name, value);
}

/** Cancels an open run or dismisses a failed one, and does the same with its own children. */
export async function cancelRow(rows: RunRows, row: RunRow, isForced = false): Promise<void> {
	// The list grows while it is read.
	const tree = [row];
	for (const one of tree) {
		const head = headOf(one);
		if (
			isOpen(one) &&
			head.onCancel !== undefined &&
			head.cron === undefined &&
			one.token > 0 &&
			!(isForced && one === row)
		) {
			// The children that it starts from now on undo its work.
			if (!(await addSignal(rows, one, { name: CANCEL_SIGNAL, bytes: NOTHING, key: CANCEL_SIGNAL }))) continue;
			if (one.state === STATE.sleeping) rows.enqueue(one, head);
		} else if (isOpen(one)) rows.cancel(one);
		else if (one.state === STATE.failed) rows.save(Object.assign(one, { state: STATE.dismissed }));
		else continue;
		for (const child of await ownChildren(rows, one)) tree.push(child);
	}
}

/** Lets a failed run continue with all its retries. */
export async function resume(rows: RunRows, row: RunRow): Promise<void> {
	await rows.items.remove(row.seq, ITEM.entry, staleTimers(await rows.items.journal(row.seq)));
	const { failures, attempts, errors, lost, problem, needsNode, ...head } = headOf(row);
	row.result = null;
	rows.enqueue(row, head);
}

async function ownChildren(rows: RunRows, { seq }: RunRow): Promise<readonly RunRow[]> {
	// The children that 0.3.0 has started are only in the journal.
	const recorded = callsOf(await rows.items.journal(seq)).flatMap(({ run, isOwn }) => (isOwn ? [run] : []));
	const ids = [...new Set([...recorded, ...(await rows.items.links([seq], ITEM.child)).get(seq)!])];
	await rows.load(ids);
	return ids.flatMap((id) => rows.get(id) ?? []);
}

/** Returns false if the run has had a signal with this key. */
async function addSignal(rows: RunRows, row: RunRow, { name, bytes, key }: NewSignal): Promise<boolean> {
	if (key !== undefined && !(await takeSignalKey(rows, row, name, key))) return false;
	row.signals += 1;
	rows.save(row);
	rows.items.add(row.seq, ITEM.signal, { number: row.signals, head: JSON.stringify({ name }), bytes });
	rows.changed.add(row.id);
	return true;
}

async function takeSignalKey(rows: RunRows, { seq }: RunRow, name: string, key: string): Promise<boolean> {
	const { number: first, head } = signalKeyItem(name, key);
	for (let number = first; ; number += 1) {
		const there = await rows.items.first(seq, ITEM.signalKey, number);
		if (there?.number === number) {
			if (there.head === head) return false;
			continue;
		}
		rows.items.add(seq, ITEM.signalKey, { number, head, bytes: NOTHING });
		return true;
	}
}
