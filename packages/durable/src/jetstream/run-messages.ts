/** What others tell a run, and what it tells them: signals, and reports of its progress. */
import { MAX_POLL_MS, type RunQueue } from "./run-queue.js";
import { readRecord, valueBytes, writeRecord } from "./stored-record.js";

export interface Signal {
	/** Greater than that of every earlier signal of the run. */
	readonly number: number;
	readonly name: string;
	readonly bytes: Uint8Array;
}

/** Each signal is stored until the run has got it. */
export const runSignals = {
	async add(queue: RunQueue, run: string, name: string, bytes: Uint8Array): Promise<void> {
		await queue.put("signals", run, writeRecord({ name }, bytes));
	},

	/** The signals that are later than `after`. Empty if there are none for a while. */
	async next(queue: RunQueue, run: string, after: number): Promise<readonly Signal[]> {
		// Hearing begins first, because something may happen while the stream is read.
		const heard = queue.hear("signals", run, MAX_POLL_MS);
		try {
			const known = await runSignals.list(queue, run, after);
			if (known.length > 0) return known;
			await heard.first;
			return await runSignals.list(queue, run, after);
		} finally {
			heard.stop();
		}
	},

	async list(queue: RunQueue, run: string, after: number): Promise<readonly Signal[]> {
		const records = await queue.list("signals", Number.POSITIVE_INFINITY, { id: run, after });
		return records.map(({ sequence, bytes }) => {
			const { head, body } = readRecord<Pick<Signal, "name">>(bytes);
			return { number: sequence, name: head.name, bytes: body };
		});
	},
};

export interface Report {
	/** Greater than that of every earlier report of the run. */
	readonly number: number;
	readonly bytes: Uint8Array;
}

/** What a task has reported with `currentTask().report()`. The store keeps the latest report of each run. */
export const runProgress = {
	/** Stores the reports of a task. When they come faster than they can be stored, only the latest one counts. */
	async store(reports: AsyncIterable<unknown>, put: (record: Uint8Array) => Promise<unknown>): Promise<void> {
		let latest: Uint8Array | undefined;
		let storing: Promise<void> | undefined;
		const storeLatest = async (): Promise<void> => {
			for (let next = latest; next !== undefined; next = latest) {
				latest = undefined;
				await put(next);
			}
			storing = undefined;
		};
		for await (const report of reports) {
			latest = writeRecord({}, valueBytes.ofResult(report));
			storing ??= storeLatest();
		}
		await storing;
	},

	/** The latest report if it is later than `after`, or `"ended"`. Undefined if neither is known after a while. */
	async next(queue: RunQueue, id: string, after: number): Promise<Report | "ended" | undefined> {
		// Hearing begins first, because something may happen while the streams are read.
		const heard = (["progress", "ends"] as const).map((stream) => queue.hear(stream, id, MAX_POLL_MS));
		try {
			// The last report is stored before the end.
			const end = await queue.find("ends", id);
			const report = await queue.find("progress", id);
			if (report !== undefined && report.sequence > after)
				return { number: report.sequence, bytes: readRecord(report.bytes).body };
			if (end !== undefined) return "ended";
			await Promise.race(heard.map(({ first }) => first));
			return undefined;
		} finally {
			for (const { stop } of heard) stop();
		}
	},
};
