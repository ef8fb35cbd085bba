/** `durable.list` finds runs by their function and status. */
import { unknownOptionCheck } from "@skein/kernel";
import { requireFunction } from "@skein/registry";
import { type Received, type Spawnable, spawnBlocking } from "@skein/runtime/seam";
import { durableCalls } from "./durable-calls.js";
import { idsOf, type KeyedRun, runOf } from "./durable-run.js";
import { refusal } from "./refusal.js";
import type { RunStatus } from "./run-records.js";

/** Which runs `durable.list` returns. */
export interface RunFilter<A extends unknown[] = never[], R = unknown> {
	/** Only the runs of this function, including those under its `aliases`. Default: all functions. */
	readonly fn?: Spawnable<A, R>;
	/** Only the runs with this status, or with one of these. Default: every status. */
	readonly status?: RunStatus | readonly RunStatus[];
}

/** A handle from `durable.list`, with the state of its run when it was listed. */
export interface ListedRun<T = unknown> extends KeyedRun<T> {
	/** The status that it had. `status()` returns the current one. */
	readonly listedStatus: RunStatus;
	/** When it got that status, in ISO 8601. */
	readonly since: string;
	/** For an open or failed run: the message of its last error, or why no node runs it. */
	readonly error?: string;
}

/** In the order in which runs usually get them, so that a run that moves on is still found. */
const STATUSES: readonly RunStatus[] = ["sleeping", "waiting", "running", "failed", "cancelled", "completed"];

const warnOfFilter = unknownOptionCheck<{ [K in keyof RunFilter]: unknown }>({ fn: true, status: true });

/**
 * Lists the retained runs, status by status. Pages are read as the loop needs them. No run appears twice, but one whose
 * status changes meanwhile may be missed. A failed run that was cancelled is not listed. In a workflow, use it in a step.
 *
 * @throws SKEIN_FUNCTION_OPTIONS, SKEIN_FUNCTION_UNREGISTERED
 * @example for await (const run of durable.list({ fn: sell, status: "failed" })) await run.retry();
 */
export function list<A extends unknown[] = never[], R = unknown>(
	filter: RunFilter<A, R> = {},
): AsyncIterable<ListedRun<Received<Awaited<R>>>> {
	if (typeof filter !== "object" || filter === null)
		throw refusal("filter", "an object such as { fn, status }", typeof filter, "durable.list()");
	warnOfFilter(filter, "durable.list()");
	const { fn, status = STATUSES } = filter;
	const wanted = [status].flat();
	for (const one of wanted)
		if (!STATUSES.includes(one)) throw refusal("status", `one of ${STATUSES.join(", ")}`, one, "durable.list()");
	const statuses = STATUSES.filter((one) => wanted.includes(one));
	const functions = fn === undefined ? undefined : idsOf(requireFunction(fn, "durable.list"));
	return { [Symbol.asyncIterator]: () => listed(statuses, functions) };
}

async function* listed<T>(
	statuses: readonly RunStatus[],
	functions: readonly string[] | undefined,
): AsyncGenerator<ListedRun<T>, void> {
	const seen = new Set<string>();
	for (const status of statuses) {
		let after: string | undefined;
		do {
			const { runs, next } = await spawnBlocking(durableCalls.list, status, functions, after);
			for (const run of runs) {
				if (seen.has(run.id)) continue;
				// The list of one status has no duplicates, so the last and usually longest one needs no memory.
				if (status !== statuses.at(-1)) seen.add(run.id);
				yield { ...runOf<T>(run.id), ...run, listedStatus: status };
			}
			after = next;
		} while (after !== undefined);
	}
}
