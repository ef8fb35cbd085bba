/** Starts a map: checks the arguments of `spawnMap`, and binds its function to a spawner. */
import { findCurrentTask, isAsyncIterable } from "@skein/pool/thread";
import { type AnyFunction, requireFunction } from "@skein/registry";
import type { CallPlan } from "../call/call-plan.js";
import type { KnownPlans } from "../call/known-plans.js";
import { mergeOptions, type PlanOverrides } from "../call/merge-options.js";
import type { JoinHandle } from "../call/task-handle.js";
import type { Caller } from "../caller.js";
import { stoppedBy } from "../place/stopped-by.js";
import { checkInput, checkMapOptions, invalidMap, unwrapClosure } from "./check-map.js";
import type { MapHost } from "./chunk-sender.js";
import { createMapHandle } from "./map-handle.js";
import { MapResults } from "./map-results.js";
import type { MapHandle } from "./map-types.js";

/** What maps need of a spawner. */
export interface MapSpawner {
	caller(): Caller;
	/** They are replaced when the configuration has been read. */
	plans(): KnownPlans;
	/** Makes an ordinary call. */
	spawn(overrides: PlanOverrides | undefined, fn: AnyFunction, args: unknown[]): JoinHandle<unknown>;
}

/** @throws SKEIN_MAP_INVALID, SKEIN_FUNCTION_UNREGISTERED, and SKEIN_CODEC_UNSENDABLE for a captured variable */
export function startMap<T, R>(
	spawner: MapSpawner,
	overrides: PlanOverrides | undefined,
	[mapped, input, options]: readonly [fn: unknown, input: unknown, options: unknown],
): MapHandle<T, R> {
	const { fn, captured } = unwrapClosure(mapped);
	checkInput(fn, input);
	const caller = spawner.caller();
	const entry = requireFunction(fn, "spawnMap", caller.functions);
	const planWith = (own: PlanOverrides | undefined): CallPlan =>
		own === undefined ? spawner.plans().default(entry) : spawner.plans().with(entry, own);
	if (planWith(overrides).logs) throw invalidMap("withLogs() is not supported, because items have no handles");
	const host: MapHost = {
		caller,
		entry,
		captured,
		overrides,
		site: {},
		planWith,
		statedRetries: () => mergeOptions([entry.options, spawner.plans().configured[entry.id], overrides]).retries,
		spawn: (own, args) => spawner.spawn(own, fn, args),
	};
	Error.captureStackTrace(host.site, startMap);
	const results = new MapResults(host, input as object, checkMapOptions(options));
	if (isAsyncIterable(input)) abortWithTask(results);
	return createMapHandle(results);
}

/**
 * A map that is waiting for its input has no call that would be cancelled with the task.
 * Reading `task.signal` would count as a use by the task, whose result a shutdown could then discard as partial.
 */
function abortWithTask(results: MapResults): void {
	const task = findCurrentTask();
	if (task === undefined || task.ownSignal.aborted) return;
	stoppedBy(task.ownSignal)({
		get status() {
			return results.isOver ? "ok" : "running";
		},
		abort() {
			// The signal also fires when the node begins to shut down. The task may still finish then.
			if (task.aborted) results.abort(task.ownSignal.reason);
		},
	});
}
