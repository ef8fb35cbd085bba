/**
 * A service is what a capability adds to a node: functions that the node handles itself, and not its worker threads.
 */
import type { DistributedOptions, LogLevel } from "@skein/kernel";
import type { CapabilitySettings } from "@skein/settings";

/** @typeParam R what the service is started with: the runtime of the node */
export interface ServiceOf<R> {
	/** The name, which must be unique on a node. */
	readonly name: string;
	/** The ids of the functions that this service handles. */
	readonly functions: readonly string[];
	/**
	 * `"main"` is the node's own event loop, which must not be blocked. `"thread"` is a thread for this service, which
	 * starts with its first call.
	 */
	readonly runsOn: "main" | "thread";
	/**
	 * For services on the main thread: whether their functions call `currentTask()`, `currentService()` and `spawnFn` only
	 * before their first `await`. Then the node does not follow the functions across awaits. Under `--no-async-context-frame`,
	 * following them slows down all promises of the process from the first call on.
	 */
	readonly asksAtOnce?: boolean;
	/**
	 * Whether rules can allow parts of the service, as `use: "files/data"` does. Each function then calls
	 * `currentCaller().checkPart("files", "data")` for what it was asked for.
	 */
	readonly hasParts?: boolean;
	/** URL of the module that registers the functions. */
	readonly module: string;
	/** Called once, on the main thread, before the first call is handled. */
	start(runtime: R): void | Promise<void>;
	/** @internal Called before `drain`. */
	beforeDrain?(stop: NodeStop): void;
	/**
	 * Called when the node drains. Resolves when the service is no longer needed. The service still handles calls
	 * meanwhile.
	 */
	drain(): Promise<void>;
	/**
	 * Called after `drain` if the node stops without a grace period. Resolves when the service has released its idle
	 * resources. The node waits 5 s for that.
	 */
	cleanUp?(): Promise<void>;
	/** @internal Called when the time for `drain` and `cleanUp` is over. Describes the data that is lost with the node, if there is any. */
	losses?(): Promise<string | undefined>;
	/** Called once, when the node stops. Calls that were still running have been aborted. */
	close(): Promise<void>;
	/** Numbers for `metrics()` of the runtime, by their names. */
	metrics?(): Readonly<Record<string, number>>;
	/** Called before each scrape of `/metrics`, to refresh numbers that take a request. It must resolve within about a second. */
	measure?(): Promise<void>;
	/**
	 * Says why the service cannot work now, such as a store that is unreachable. `/ready` then responds with 503 and this
	 * text, without authentication. It is called for each probe, and may start a check for the next one.
	 */
	findProblem?(): string | undefined;
}

/** The settings of a node's log. */
export interface LogSettings {
	/** Lines below this level are left out. */
	readonly level: LogLevel;
	readonly file?: string;
	/** `size` is in bytes, and `keep` the number of rotated files. */
	readonly rotate?: { readonly size: number; readonly keep: number };
}

/** Settings that only services use, and not the runtime itself. */
export interface ServiceSettings extends CapabilitySettings {
	/** How the node's threads write what tasks log. */
	readonly logs?: "text" | "json" | undefined;
	/** The level, file and rotation of the node's log. */
	readonly log?: LogSettings | undefined;
	/** The options that the configuration gives functions, by id. */
	readonly functions?: Readonly<Record<string, DistributedOptions>> | undefined;
	/** The name of the cluster, if the configuration has one. */
	readonly clusterName?: string | undefined;
	/** Whether the node may have links to other machines. */
	readonly leavesMachine?: boolean;
}

/** A service for `defineService`. A node loads and starts it at its first call, and it costs nothing before. */
export interface LazyService extends Pick<ServiceOf<never>, "name" | "functions" | "module" | "hasParts"> {
	/** Whether a node with these settings has the service. Default: every node has it. */
	readonly isOffered?: (settings: ServiceSettings) => boolean;
	/** Whether the service starts together with a node with these settings. Default: it starts with its first call. */
	readonly isEager?: (settings: ServiceSettings) => boolean;
	/**
	 * Calls `start` when the service must start although nobody has called it. Returns a function that ends this. It is
	 * used only if the service does not start with the node.
	 */
	readonly startsLater?: (settings: ServiceSettings, start: () => void) => () => void;
	/** Whether lists of tasks leave out the calls of the service. Default false. */
	readonly isUnlisted?: boolean;
	/** Imports and creates the service. It gets the node's settings. */
	readonly load: (settings: ServiceSettings) => Promise<ServiceOf<never>>;
}

export type AnyService = ServiceOf<never> | LazyService;

/** What a service may need to know of the stop of its node. */
export interface NodeStop {
	/** The milliseconds that are left of the grace period. It is 0 or less without one. */
	readonly grace: number;
	/** Whether any of the functions that the node had when it began to drain is still running. Calls with a key do not count. */
	hasTasks(): boolean;
}
