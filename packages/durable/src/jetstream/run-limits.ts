/**
 * Limits that runs with the same key share. The server has one record for each key, and nodes change it in turn.
 *
 * L1  at any time, at most `concurrency` runs of the key are admitted.
 * L2  within any `per` milliseconds, at most `rate` of them start, by the clocks of the nodes.
 * L3  a run whose node was lost stays admitted until its next attempt has ended.
 */
import { realDate } from "@skein/kernel";
import type { LimitRule, RunHead } from "../run-records.js";
import { groupOf, MAX_STOPPING_MS } from "../run-records.js";
import { readRecord, writeRecord } from "../stored-record.js";
import { findIn } from "./locate-run.js";
import type { RunQueue } from "./run-queue.js";

/** What is stored for a key. */
interface LimitHead {
	/** The runs that are admitted, and since when, in milliseconds since 1970. */
	readonly running: Readonly<Record<string, number>>;
	/** The last starts: when, and the number of the run's record, which names the attempt. */
	readonly started: readonly (readonly [at: number, attempt: number])[];
}

export interface Refusal {
	/** When to try again, in milliseconds since 1970. */
	readonly until: number;
	/** The runs that have had their slots for longer than a lease. If their node was lost, they need no free one (L3). */
	readonly holders?: readonly string[];
}

const NOTHING = new Uint8Array();
/** A full group is polled again after this many milliseconds, in case the notification of a run's end was lost. */
export const POLL_INTERVAL_MS = 5_000;

export const runLimits = {
	/**
	 * Admits a run, or returns how long it must wait.
	 * @param attempt the number of the run's record
	 */
	async enter(queue: RunQueue, limit: LimitRule, id: string, attempt: number): Promise<Refusal | undefined> {
		const { concurrency = Number.POSITIVE_INFINITY, rate = Number.POSITIVE_INFINITY, per } = limit;
		for (;;) {
			const { sequence, running, started } = await read(queue, limit);
			const now = realDate();
			const recent = started.filter(([at]) => at > now - per);
			if (Object.hasOwn(running, id) && recent.some(([, number]) => number === attempt)) return undefined;
			const others = Object.entries(running).filter(([other]) => other !== id);
			const present = others.length < concurrency ? others : await stillRunning(queue, others, now);
			if (present.length >= concurrency) {
				const holders = present.flatMap(([other, since]) => (now - since < queue.lease ? [] : [other]));
				// Holders that exceed a lowered limit would otherwise name each other without a delay.
				return { until: now + POLL_INTERVAL_MS, holders: Object.hasOwn(running, id) ? [] : holders };
			}
			if (recent.length >= rate) return { until: recent.at(-rate)![0] + per };
			const next: LimitHead = {
				running: { ...Object.fromEntries(present), [id]: now },
				started: [...recent, [now, attempt]],
			};
			if (await write(queue, limit, next, sequence)) return undefined;
		}
	},

	/** Lets another run be admitted instead of this one. */
	async leave(queue: RunQueue, limit: LimitRule, id: string): Promise<void> {
		for (;;) {
			const { sequence, running, started } = await read(queue, limit);
			const { [id]: since, ...others } = running;
			if (since === undefined || (await write(queue, limit, { running: others, started }, sequence))) break;
		}
		queue.emit("freed", groupOf(limit));
	},
};

async function read(queue: RunQueue, limit: LimitRule): Promise<LimitHead & { readonly sequence: number }> {
	const stored = await queue.find("limits", groupOf(limit));
	if (stored === undefined) return { sequence: 0, running: {}, started: [] };
	return { sequence: stored.sequence, ...readRecord<LimitHead>(stored.bytes).head };
}

const write = async (queue: RunQueue, limit: LimitRule, head: LimitHead, sequence: number): Promise<boolean> =>
	(await queue.put("limits", groupOf(limit), writeRecord(head, NOTHING), { sequence })) !== undefined;

/** Leaves out runs that have ended or sleep, because their node was killed before it could call `leave` for them. */
async function stillRunning(
	queue: RunQueue,
	admitted: readonly (readonly [id: string, since: number])[],
	now: number,
): Promise<readonly (readonly [id: string, since: number])[]> {
	const known = await Promise.all(
		admitted.map(async ([id, since]) => {
			if (now - since < queue.lease) return true;
			const record = await queue.find("waits", id);
			if (record !== undefined) return readRecord<RunHead>(record.bytes).head.claim !== undefined;
			const end = await findIn(queue, "ends", id);
			return end?.head.status === "cancelled" && now - Date.parse(end.since) < MAX_STOPPING_MS;
		}),
	);
	return admitted.filter((_, index) => known[index]);
}
