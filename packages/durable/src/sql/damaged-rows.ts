/**
 * Recognises damaged rows. An exchange wakes, requeues, claims and prunes runs for everybody, so it must not fail for one of them.
 * It skips that one and reports it. Only a request that names a damaged run fails.
 */
import type { RunHead } from "../run-records.js";

/** After this time, a damaged row is read again, because it may have been repaired. */
export const RECHECK_MS = 60_000;

/** Undefined if the head is damaged. */
export function parseHead(text: string): RunHead | undefined {
	const head = parseObject(text);
	return isHead(head) ? head : undefined;
}

/** Checks only the fields by which a run is queued. */
export function isHead(value: unknown): value is RunHead {
	const head = value as RunHead | null | undefined;
	if (typeof head?.function !== "string" || head.home === null || head.cron === null) return false;
	const { priority = 0, limit } = head;
	return typeof priority === "number" && (limit === undefined || typeof limit?.key === "string");
}

/** The times of the latest starts under a rate limit. Undefined if they are damaged. */
export function parseStarts(text: string): number[] | undefined {
	const starts = parseObject(text);
	return Array.isArray(starts) && starts.every(Number.isFinite) ? starts : undefined;
}

export const damagedRun = (id: string): string =>
	`the run ${id} is damaged, and is skipped until you restore the column "head" of its row in the table "runs", or delete that row`;

/** Ends an exchange that cannot store a row of the inbox. The link repeats the exchange without that row. */
export class InboxFault extends Error {
	readonly seq: number;

	constructor(seq: number, cause: unknown) {
		super(String(cause), { cause });
		this.seq = seq;
	}
}

/** Undefined unless the text is an object or an array in JSON. */
export function parseObject(text: string): object | undefined {
	try {
		const value: unknown = JSON.parse(text);
		return typeof value === "object" && value !== null ? value : undefined;
	} catch {
		return undefined;
	}
}
