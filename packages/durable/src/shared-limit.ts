/** A run keeps its slot under a limit while one of its steps is open. So a run for which that step waits may never get one. */
import { SkeinError } from "@skein/kernel";
import type { RunStore } from "./run-store.js";

/** For each store, the pairs of functions that have caused a warning. */
const warnings = new WeakMap<RunStore, Set<string>>();

/**
 * Called when a step of `waiter` begins to wait for the run `id`. Warns if the two share a limit with several slots.
 * @throws SKEIN_DURABLE_STEP if the waiter has the only slot
 */
export async function checkSharedLimit(store: RunStore, waiter: string, id: string): Promise<void> {
	const holder = await store.find(waiter);
	if (holder?.limit === undefined) return;
	const run = await store.find(id);
	if (run === undefined || run.status === "failed") return;
	const { key, concurrency } = run.limit ?? {};
	if (key !== holder.limit.key || concurrency === undefined) return;
	const what = `a step of ${holder.function} waits for a run of ${run.function} with the same limit key ${JSON.stringify(key)}`;
	const advice = "await the result outside the step, which frees the slot, or use another key";
	if (concurrency === 1 && run.status === "running") return;
	if (concurrency === 1)
		throw new SkeinError("SKEIN_DURABLE_STEP", `${what}, and holds the only slot; ${advice}`, { details: { run: id } });
	const pair = `${holder.function} ${run.function}`;
	const warned = warnings.get(store) ?? new Set();
	if (warned.has(pair)) return;
	warnings.set(store, warned.add(pair));
	process.emitWarning(`${what}. That deadlocks when ${concurrency} runs do it at once; ${advice}`, {
		type: "SkeinWarning",
		code: "SKEIN_DURABLE_STEP",
	});
}
