/** What others send to a run, and what it sends to them: signals, and reports of its progress. */
import type { SignalKey } from "../join-records.js";
import { runId } from "../run-records.js";
import type { NewSignal, Report, Signal } from "../run-store.js";
import { readRecord, writeRecord } from "../stored-record.js";
import { findEnd, type Located } from "./locate-run.js";
import { wakeRun } from "./run-ends.js";
import { runLinks, type StoredLink } from "./run-links.js";
import { runNotes } from "./run-notes.js";
import type { RecordWatch, RunQueue } from "./run-queue.js";
import { inBatches, MAX_POLL_MS, NOTHING } from "./streams.js";

/** A signal, or a mark that an earlier one was taken. To 0.3.0, a mark is a signal that nobody waits for. */
interface SignalHead {
	readonly name?: string;
	/** The id of the note of its key. */
	readonly keyNote?: string;
	/** The id of the request that has stored a signal without a key. */
	readonly request?: string;
	readonly taken?: number;
}

export const runSignals = {
	async add(queue: RunQueue, run: Located, { name, bytes, key }: NewSignal, messageId: string): Promise<void> {
		const { id } = run;
		if (key === undefined)
			await queue.put("signals", id, writeRecord({ name, request: messageId }, bytes), { messageId });
		else if ((await runNotes.find(queue, "key", keyNoteOf(run, name, key))) === undefined) {
			const keyNote = keyNoteOf(run, name, key);
			await runLinks.add(queue, id, { signal: [name, key] });
			const number = await queue.put("signals", id, writeRecord({ name, keyNote }, bytes), { messageId });
			await takesKey(queue, id, keyNote, number!);
		}
		await wakeRun(queue, id, ({ awaits }) => awaits !== "others");
	},

	/** Whether `add` has stored a signal with this id. The server looks for the id before it refuses the impossible number. */
	async wasAdded(queue: RunQueue, run: string, messageId: string): Promise<boolean> {
		return (await queue.put("signals", run, NOTHING, { messageId, sequence: Number.MAX_SAFE_INTEGER })) !== undefined;
	},

	/**
	 * Whether `add` has stored a signal without a key for this request. The server forgets the id of a message after two minutes, and that
	 * of a deleted one at a restart. `take` writes the note before it deletes, so the note must be read last.
	 */
	async hasRequest(queue: RunQueue, run: string, request: string): Promise<boolean> {
		const records = await queue.list("signals", Number.POSITIVE_INFINITY, { id: run });
		if (records.some(({ bytes }) => readRecord<SignalHead>(bytes).head.request === request)) return true;
		return (await runNotes.find(queue, "taken", request)) !== undefined;
	},

	/**
	 * Called when the journal has the signal. Only the oldest record of a run is ever deleted, because NATS 2.9 can lose sight of the
	 * others if they are deleted in another order.
	 */
	async take(queue: RunQueue, run: string, number: number): Promise<void> {
		const [oldest] = await queue.list("signals", 1, { id: run });
		if (oldest === undefined || oldest.sequence > number) return;
		if (oldest.sequence < number)
			return void (await queue.put("signals", run, writeRecord({ taken: number }, NOTHING)));
		const { request } = readRecord<SignalHead>(oldest.bytes).head;
		if (request !== undefined) await runNotes.put(queue, "taken", request, { run });
		await queue.remove("signals", oldest);
	},

	/** The signals that are later than `after`. Empty if there are none for a while. */
	async next(queue: RunQueue, run: string, after: number, signal: AbortSignal): Promise<readonly Signal[]> {
		// Subscribe first, because something may happen while the stream is read.
		const watch = queue.watchNext("signals", run, MAX_POLL_MS);
		try {
			const known = await runSignals.list(queue, run, after);
			if (known.length > 0) return known;
			await firstOf([watch], signal);
			return await runSignals.list(queue, run, after);
		} finally {
			watch.stop();
		}
	},

	/** The signals that are later than `after`, and that the run has not taken. */
	async list(queue: RunQueue, run: string, after: number): Promise<readonly Signal[]> {
		const signals = new Map<number, Signal>();
		for (const { sequence, since, bytes } of await queue.list("signals", Number.POSITIVE_INFINITY, {
			id: run,
			after,
		})) {
			const { head, body } = readRecord<SignalHead>(bytes);
			if (head.name === undefined) signals.delete(head.taken!);
			else if (head.keyNote === undefined || (await takesKey(queue, run, head.keyNote, sequence)))
				signals.set(sequence, { number: sequence, name: head.name, bytes: body, at: Date.parse(since) });
		}
		return [...signals.values()];
	},

	/** The keys of all signals that the run has had. Call `list` first, which notes those of senders that were interrupted. */
	async keys(queue: RunQueue, run: Located, links: readonly StoredLink[]): Promise<readonly SignalKey[]> {
		const keys = await inBatches(links, async ({ signal, since }) => {
			if (signal === undefined || (await runNotes.find(queue, "key", keyNoteOf(run, ...signal))) === undefined)
				return [];
			return [{ name: signal[0], key: signal[1], since: Date.parse(since) }];
		});
		return keys.flat();
	},
};

const keyNoteOf = ({ id, head }: Located, name: string, key: string): string =>
	runId(JSON.stringify([id, head.generation, name, key]));

/** Of several signals with one key, the one counts that its sender or a reader has noted first. */
async function takesKey(queue: RunQueue, run: string, keyNote: string, signal: number): Promise<boolean> {
	let isFirst = true;
	await runNotes.change(queue, "key", keyNote, (note) => {
		isFirst = note === undefined || note.signal === signal;
		return note === undefined ? { run, signal } : undefined;
	});
	return isFirst;
}

/** The latest report if it is later than `after`, or `"ended"`. Undefined if neither is known after a while. */
export async function nextReport(
	queue: RunQueue,
	id: string,
	after: number,
	signal: AbortSignal,
): Promise<Report | "ended" | undefined> {
	// Subscribe first, because something may happen while the streams are read.
	const watches = (["progress", "ends"] as const).map((stream) => queue.watchNext(stream, id, MAX_POLL_MS));
	try {
		// The last report is stored before the end.
		const end = await findEnd(queue, id);
		const report = await queue.find("progress", id);
		if (report !== undefined && report.sequence > after)
			return { number: report.sequence, bytes: readRecord(report.bytes).body };
		if (end !== undefined) return "ended";
		await firstOf(watches, signal);
		return undefined;
	} finally {
		for (const { stop } of watches) stop();
	}
}

/** Resolves when one of them has ended, or `signal` has fired. */
export async function firstOf(watches: readonly RecordWatch[], signal: AbortSignal): Promise<void> {
	if (signal.aborted) return;
	const { stop } = watches[0]!;
	signal.addEventListener("abort", stop);
	try {
		await Promise.race(watches.map(({ first }) => first));
	} finally {
		signal.removeEventListener("abort", stop);
	}
}
