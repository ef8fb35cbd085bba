/**
 * The slots that Skein has on `globalThis`, under `Symbol.for(key)`. Through them, all copies of a module in a thread
 * share their state. Copies may be of different releases, so keys never change.
 *
 * Preloaded files and the setup files for test runners write their flags directly, so that they need not import this package.
 */

/** Slots whose state is created at the first access. That module declares the type. */
type StateKey =
	// kernel
	| "skein.call-clock"
	| "skein.call-tracing"
	| "skein.checkpoint"
	| "skein.wait-watch"
	| `skein.define${string}`
	// codec
	| "skein.error-classes"
	| "skein.sendable-classes"
	| "skein.sent-texts"
	| "skein.transferred"
	| "skein.value-kinds"
	// registry
	| "skein.actor-classes"
	| "skein.actors"
	| "skein.functions"
	| "skein.sendable-modules"
	// pool
	| "skein.current-task"
	| "skein.loop-probe"
	| "skein.nested-workers"
	| "skein.valueHolders"
	// runtime
	| "skein.extensions"
	| "skein.scores"
	| "skein.services"
	// files
	| "skein.mount-responses"
	// skein
	| "skein.copy";

/** Slots that one module sets and another reads. */
interface Flags {
	/** Says which task blocks this thread. The node calls it through the inspector. */
	"skein.blocking-task": () => unknown;
	/** What `skein/register` found when Bun started the program. */
	"skein.bunLaunch": { readonly variables: Record<string, string | undefined>; readonly isCacheOff: boolean };
	/** A function was found by its name, so worker threads need the loader. */
	"skein.found-names": true;
	/** Exists only while the inspector is asked for the instances of a prototype, and receives them. */
	"skein.instances": { readonly prototype: object; found: unknown[] };
	/** What `skein run` has passed to this process alone. */
	"skein.orders": string;
	/** Tasks run in the calling thread, for tests and debuggers. */
	"skein.ownThread": true;
	/** Warnings about files that preloaded modules change. They are guarded until this slot is deleted. */
	"skein.preloadWarnings": string[];
	/** The URL of the loader that is active in this thread. */
	"skein.register": string;
	/** The URLs of the program's entry files, whose statements this thread must not run. */
	"skein.slicedEntry": string;
	/** A test runner runs this thread. Under vitest, the signal fires if the current test times out. */
	"skein.test": { readonly signal?: AbortSignal | undefined };
	/** Modules are loaded here only for their functions. The macro adds a check for this before the program's own work. */
	"skein.thread": true;
}

const slots = globalThis as unknown as Record<symbol, unknown>;

/** Returns the state in a slot. `create` is called if the slot is empty. */
export function globalSlot<T>(key: StateKey, create: () => NoInfer<T>): T {
	const symbol = Symbol.for(key);
	slots[symbol] ??= create();
	return slots[symbol] as T;
}

export const findGlobalFlag = <K extends keyof Flags>(key: K): Flags[K] | undefined =>
	slots[Symbol.for(key)] as Flags[K] | undefined;

export function setGlobalFlag<K extends keyof Flags>(key: K, value: Flags[K]): void {
	slots[Symbol.for(key)] = value;
}
