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

/** A length of time: milliseconds, or a string such as `"250ms"`, `"30s"`, `"5m"`, `"2h"` or `"3d"`. */
export type Duration = number | string;

/** The options of a distributed function: its identity, timeouts, retries, resources and placement. */
export interface DistributedOptions {
	/** `<package>/<name>`. The macro sets it if it is absent. */
	readonly id?: string;
	/** The module that a worker thread imports to find the function: `import.meta.url`. Needed only without the macro. */
	readonly module?: string;
	/** Earlier ids under which callers may still call the function. Each is a whole id, such as `"shop/sell"`. */
	readonly aliases?: readonly string[];
	/** A label for your own use. It has no effect on calls: contracts decide which versions are compatible. */
	readonly version?: string;
	/**
	 * The service that handles the calls in place of worker threads. Needed if the caller's node does not have the
	 * service.
	 */
	readonly service?: string;
	/**
	 * The time from the spawn to the result, including time in queues. Then the call fails with SKEIN_TASK_DEADLINE.
	 * Default: none.
	 */
	readonly timeout?: Duration;
	/**
	 * Time from the start of the task to the result. Waiting for a node, for a thread or for the function's module does not
	 * count, and each retry gets the whole time. When it has passed, the call fails with SKEIN_TASK_DEADLINE and the task is
	 * aborted. Default: none.
	 */
	readonly runTimeout?: Duration;
	/**
	 * The grace period of a task after its deadline or an abort. Then its resources are released, and if it still blocks
	 * its thread, the thread is terminated. Default: `node.stopGrace` of the node that runs it, 10 s.
	 */
	readonly stopGrace?: Duration;
	/**
	 * How many tasks of this function may be in flight in one thread, at least 1. Tasks that wait for another call, an
	 * actor, a channel, a lock or a sleep do not count. Default: adaptive, lower for tasks that compute or hold much memory.
	 */
	readonly tasks?: number;
	/** How often a call is retried after its node or thread was lost. Needs `idempotent`. Default: 0. */
	readonly retries?: number;
	/** Declares that running the function twice does no harm. Default: false. */
	readonly idempotent?: boolean;
	/**
	 * `true` puts a checkpoint into every loop that is written in the function, so that an abort ends a loop that lets
	 * nothing else run. The macro does this, so it must see the literal `true` and the function. Default false.
	 */
	readonly checkpoints?: boolean;
	/** The resources that each call holds on its node while it runs. Default: none. */
	readonly resources?: ResourceRequest;
	/** Short for `resources.cpu`: cores, which may be fractional. */
	readonly cpu?: number;
	/** Short for `resources.memory`: bytes, or a string such as `"512Mi"`. */
	readonly memory?: number | string;
	/** Short for `resources.gpu`: a number of devices, or a request with a model and memory. */
	readonly gpu?: ResourceRequest["gpu"];
	/** Labels that the node must have. Default: any node. */
	readonly nodeSelector?: NodeSelection["nodeSelector"];
	/** Required and preferred node affinity, as in Kubernetes. Default: none. */
	readonly affinity?: Pick<NodeSelection, "required" | "preferred">;
	/**
	 * Tolerations, or strings such as `"dedicated=ml:NoSchedule"`. Those of the definition, the configuration and
	 * `place()` are combined.
	 */
	readonly tolerations?: readonly (Toleration | string)[];
	/**
	 * How to rank the nodes that fit: the emptiest (`spread`), the fullest (`pack`), the most evenly used (`balanced`,
	 * the default), or the one with the call's data (`locality`).
	 */
	readonly spread?: Strategy;
	/**
	 * A whole number of 32 bits. Among the calls that wait for a node here, those with a higher number are placed
	 * first. Default 0.
	 */
	readonly priority?: number;
	/**
	 * Whether a running call may be preempted by a call of higher priority. It is then retried. Needs `idempotent`.
	 * Default: false.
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
	 * Whether a call that no current node could ever run waits for a suitable node to join. By default it fails
	 * immediately with SKEIN_UNSCHEDULABLE.
	 */
	readonly waitForNodes?: boolean;
}
