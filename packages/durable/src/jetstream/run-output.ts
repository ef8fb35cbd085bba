/**
 * The streams and states of runs, in the stream `output`. A state has the id of its run after `state-`. They do not expire:
 * `QueueSweep` removes them when their run is no longer stored.
 */
import { isReplaced, unknownRun } from "../run-records.js";
import type { Channel, OutputHead, OutputItem, OutputPage } from "../run-store.js";
import { readRecord, writeRecord } from "../stored-record.js";
import { isOpen, locateRun } from "./locate-run.js";
import { firstOf } from "./run-messages.js";
import type { RunQueue } from "./run-queue.js";
import { MAX_POLL_MS, type Stored } from "./streams.js";

export const STATE_OF = "state-";
const CHANNELS: readonly Channel[] = ["stream", "state"];
const PAGE_RECORDS = 100;

const subjectOf = (id: string, channel: Channel): string => (channel === "state" ? STATE_OF + id : id);

function itemOf({ bytes }: Stored): OutputItem {
	const { head, body } = readRecord<OutputHead>(bytes);
	return { ...head, bytes: body };
}

export const runOutput = {
	/** Returns false if another attempt has written meanwhile. A repeated request skips what it has stored. */
	async add(
		queue: RunQueue,
		id: string,
		token: number,
		channel: Channel,
		items: readonly OutputItem[],
	): Promise<boolean> {
		const subject = subjectOf(id, channel);
		const last = await queue.find("output", subject);
		const known = last && readRecord<OutputHead & { readonly token: number }>(last.bytes).head;
		if (known !== undefined && known.offset >= items[0]!.offset && known.token !== token) return false;
		let sequence: number | undefined = last?.sequence ?? 0;
		for (const { bytes, ...head } of items) {
			if (head.offset <= (known?.offset ?? -1)) continue;
			sequence = await queue.put("output", subject, writeRecord({ ...head, token }, bytes), { sequence });
			if (sequence === undefined) return false;
		}
		if (channel === "state" && last !== undefined) await queue.clear("output", subject, { sequence: sequence - 1 });
		return true;
	},

	async last(queue: RunQueue, id: string, channel: Channel): Promise<OutputItem | undefined> {
		const [run, last] = await Promise.all([locateRun(queue, id, 3), queue.find("output", subjectOf(id, channel))]);
		if (run === undefined) throw unknownRun(id);
		return last && itemOf(last);
	},

	async next(
		queue: RunQueue,
		id: string,
		from: number,
		cursor: number,
		signal: AbortSignal,
		generation?: number,
	): Promise<OutputPage | undefined> {
		// Subscribe first, because something may happen while the streams are read.
		const watches = (["output", "ends"] as const).map((stream) => queue.watchNext(stream, id, MAX_POLL_MS));
		try {
			// The last item is stored before the end.
			const run = await locateRun(queue, id, 3);
			if (run === undefined || isReplaced(run.head, generation)) throw unknownRun(id);
			const records = await queue.list("output", PAGE_RECORDS, { id, after: cursor });
			if (records.length === 0 && !isOpen(run)) return undefined;
			if (records.length === 0) await firstOf(watches, signal);
			signal.throwIfAborted();
			return {
				items: records.map(itemOf).filter(({ offset }) => offset >= from),
				cursor: records.at(-1)?.sequence ?? cursor,
				generation: run.head.generation ?? 0,
			};
		} finally {
			for (const { stop } of watches) stop();
		}
	},

	async all(queue: RunQueue, id: string, channel: Channel): Promise<readonly OutputItem[]> {
		const records = await queue.list("output", Number.POSITIVE_INFINITY, { id: subjectOf(id, channel) });
		return records.slice(channel === "state" ? -1 : 0).map(itemOf);
	},

	/** Returns a function that removes what the run has now, or undefined if that is nothing. The next run with the key keeps its own. */
	async findRemains(queue: RunQueue, id: string): Promise<(() => Promise<void>) | undefined> {
		const subjects = CHANNELS.map((channel) => subjectOf(id, channel));
		const lasts = await Promise.all(subjects.map((subject) => queue.find("output", subject)));
		if (lasts.every((last) => last === undefined)) return undefined;
		return async () => {
			for (const [index, last] of lasts.entries())
				if (last !== undefined) await queue.clear("output", subjects[index]!, last);
		};
	},
};
