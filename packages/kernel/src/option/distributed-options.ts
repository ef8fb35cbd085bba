/** The options of a distributed function. `place()` can override them for one call. */
import type {
	CallAffinity,
	Labels,
	NodeSelection,
	ResourceRequest,
	Strategy,
	Toleration,
	TopologySpread,
} from "./placement.js";

/** A number of milliseconds, or text such as `"250ms"`, `"30s"`, `"5m"`, `"2h"`. */
export type Duration = number | string;

export interface DistributedOptions {
	/** `<package>/<name>`. The macro sets it if it is absent. */
	readonly id?: string;
	/** The module that a worker thread imports to find the function: `import.meta.url`. Needed only without the macro. */
	readonly module?: string;
	/** Earlier ids under which callers may still call the function. */
	readonly aliases?: readonly string[];
	readonly version?: string;
	/**
	 * The service that answers the calls in place of worker threads. Needed if the program's own node does not have the
	 * service.
	 */
	readonly service?: string;
	/** Time from the spawn to the result. Default: none. */
	readonly timeout?: Duration;
	/**
	 * Time from the start of the task to the result. Waiting for a node, for a thread or for the function's module does not
	 * count, and each retry gets the whole time. When it has passed, the call fails with SKEIN_TASK_DEADLINE and the task is
	 * aborted. Default: none.
	 */
	readonly runTimeout?: Duration;
	/**
	 * How much time a task has to end after its deadline, or after it was aborted. Then its call gives back what it holds,
	 * and a task that still blocks its thread is ended with it. Default: `node.stopGrace` of the node that runs it, 10 s.
	 */
	readonly stopGrace?: Duration;
	/**
	 * How many tasks of this function may be under way in one thread, at least 1. Those that wait for Skein do not count:
	 * for another call, an actor, a channel, a lock or a sleep. Default: fewer the more memory they hold.
	 */
	readonly tasks?: number;
	/** How often a call is made again after its node or thread was lost. Needs `idempotent`. Default 0. */
	readonly retries?: number;
	/** It is true if running the function twice does no harm. Default false. */
	readonly idempotent?: boolean;
	/**
	 * `true` puts a checkpoint into every loop that is written in the function, so that an abort ends a loop that lets
	 * nothing else run. The macro does this, so it must see the literal `true` and the function. Default false.
	 */
	readonly checkpoints?: boolean;
	readonly resources?: ResourceRequest;
	readonly cpu?: number;
	readonly memory?: number | string;
	readonly gpu?: ResourceRequest["gpu"];
	readonly nodeSelector?: NodeSelection["nodeSelector"];
	readonly affinity?: Pick<NodeSelection, "required" | "preferred">;
	/**
	 * Tolerations, or text such as `"dedicated=ml:NoSchedule"`. Those of the definition, the configuration and
	 * `place()` are combined.
	 */
	readonly tolerations?: readonly (Toleration | string)[];
	readonly spread?: Strategy;
	/**
	 * A whole number of 32 bits. Among the calls that wait for a node here, those with a higher number are placed
	 * first. Default 0.
	 */
	readonly priority?: number;
	/**
	 * Whether a running call may be stopped for a call of higher priority. It is then made again. Needs `idempotent`.
	 * Default false.
	 */
	readonly preemptible?: boolean;
	/** Labels of the call itself. The selectors of other calls see them. */
	readonly labels?: Labels;
	/** How evenly calls are spread over the values of a node label. At most 16 entries. */
	readonly topologySpread?: readonly TopologySpread[];
	/** Selects calls that this call should run near. */
	readonly callAffinity?: CallAffinity;
	/** Selects calls that this call should stay away from. The required terms also keep such calls away from this one. */
	readonly callAntiAffinity?: CallAffinity;
	/**
	 * The tenant whose share of the cluster the call counts against, as listed under `tenants` in the configuration.
	 * Default: none.
	 */
	readonly tenant?: string;
	/** How long the call may wait for a node before it fails with SKEIN_PENDING_TIMEOUT. Default: no limit. */
	readonly pendingTimeout?: Duration;
	/**
	 * It is true if the call also waits when no current node could ever run it, because a suitable node may join. By
	 * default it fails with SKEIN_UNSCHEDULABLE at once.
	 */
	readonly waitForNodes?: boolean;
}
