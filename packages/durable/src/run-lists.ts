/** Reads runs from a store for programs and people: one run by its id, or many page by page. */
import { isReplaced, isRunId, unknownRun } from "./run-records.js";
import type { FoundRun, RunQuery, RunStore } from "./run-store.js";

/** How many runs one request reads. */
export const PAGE_SIZE = 500;

/**
 * Returns the id if a run can have it. No other string may reach a store.
 * @throws SKEIN_DURABLE_UNKNOWN
 */
export function checkedId(id: string): string {
	if (isRunId(id)) return id;
	throw unknownRun(id);
}

/** @throws SKEIN_DURABLE_UNKNOWN, also if `generation` is given and a later run has taken the id */
export async function requireRun(store: RunStore, id: string, generation?: number): Promise<FoundRun> {
	const run = await store.find(checkedId(id));
	if (run === undefined || isReplaced(run, generation)) throw unknownRun(id);
	return run;
}

/** The first `limit` runs of each status. A run whose status changes meanwhile may be given twice. */
export async function* runsWith(
	store: RunStore,
	statuses: readonly RunQuery["status"][],
	limit = Number.POSITIVE_INFINITY,
): AsyncGenerator<FoundRun, void> {
	for (const status of statuses) {
		let after: string | undefined;
		for (let left = limit; left > 0;) {
			const { runs, next } = await store.list({ status, limit: Math.min(left, PAGE_SIZE), after });
			yield* runs;
			left = next === undefined ? 0 : left - runs.length;
			after = next;
		}
	}
}

/** Why no node runs it, or else the error of its last attempt. Undefined if it has completed or was cancelled. */
export const lastError = ({ status, problem, errors }: FoundRun): string | undefined =>
	status === "completed" || status === "cancelled" ? undefined : (problem ?? errors?.at(-1)?.message);
