/**
 * What a peer under access rules may do with runs, besides using the service. A run executes with the rights of its node, so only
 * a peer that may call its function may start it, retry it, or learn its id.
 */
import { isSkeinError } from "@skein/kernel";
import type { currentCaller } from "@skein/runtime/seam";
import { checkedId, requireRun } from "./run-lists.js";
import { runId } from "./run-records.js";
import type { FoundRun, NewRun, RunStore } from "./run-store.js";

type Caller = ReturnType<typeof currentCaller>;

/** @throws SKEIN_ACCESS_DENIED, SKEIN_DURABLE_UNKNOWN */
export function checkedRun(caller: Caller, run: NewRun): NewRun {
	const { id, head, aliases, reuse, isDebounced } = run;
	caller.checkCall(head.function);
	checkedId(id);
	if (reuse === undefined && isDebounced === undefined) return run;
	// These options replace a stored run, which must not be one of another function.
	for (const alias of aliases) caller.checkCall(alias);
	return { ...run, id: runId(head.key, head.function) };
}

/** @throws SKEIN_ACCESS_DENIED, SKEIN_DURABLE_UNKNOWN */
export async function retryFor(
	caller: Caller,
	store: RunStore,
	id: string,
	at: number,
	request: object,
): Promise<void> {
	caller.checkCall((await requireRun(store, id)).function);
	await store.retry(id, at, request);
}

/** Returns a filter for the runs whose functions the caller may call. */
export function callableBy(caller: Caller): (run: FoundRun) => boolean {
	const decisions = new Map<string, boolean>();
	return ({ function: name }) => {
		if (!decisions.has(name)) decisions.set(name, mayCall(caller, name));
		return decisions.get(name)!;
	};
}

function mayCall(caller: Caller, name: string): boolean {
	try {
		caller.checkCall(name);
		return true;
	} catch (error) {
		if (isSkeinError(error, "SKEIN_ACCESS_DENIED")) return false;
		throw error;
	}
}
