/** What a test can do with a simulated cluster. */
import type { Duration } from "@skein/kernel";
import type { Runtime, SkeinConfig } from "@skein/runtime";

/** The options of `createTestCluster`. */
export interface TestClusterOptions {
	/** The number of nodes. Their names are `node-1`, `node-2` and so on. Default: 3. */
	readonly nodes?: number;
	/** The same seed gives the same order of events. Default: 1. */
	readonly seed?: number;
	/** The percentage of packets that are lost. Connections retransmit them, so calls take longer. Default: 0. */
	readonly loss?: number;
	/**
	 * The percentage of packets that arrive twice, as if no TCP were below the links. A link notices this, ends, and is
	 * dialled again. Default: 0.
	 */
	readonly repeats?: number;
	/**
	 * The split-brain rule, which decides on which side of a partition keyed actors continue. Default: that of the
	 * setting `cluster.split`.
	 */
	readonly split?: NonNullable<SkeinConfig["cluster"]>["split"];
}

/** A simulated cluster, with methods that inject faults and advance its virtual clock. */
export interface TestCluster extends AsyncDisposable {
	/** The runtime from which the test makes calls. It runs no tasks itself. Its node name is `program`. */
	readonly program: Runtime;
	/** From now on these nodes reach only each other, until `heal`. */
	partition(nodes: readonly string[]): void;
	/** From now on nothing that the first node sends arrives at the second one, until `heal`. The other direction works. */
	cut(from: string, to: string): void;
	/** Ends all partitions and cuts. */
	heal(): void;
	/** Freezes a node until `resume`, like a stopped process or a suspended machine. */
	pause(node: string): void;
	/** Lets a paused node continue. */
	resume(node: string): void;
	/** Sets the node's wall clock ahead of the others by `time`. */
	skew(node: string, time: Duration): void;
	/** Returns the runtime of a node, for inspection. Undefined while the node is killed. */
	runtimeOf(node: string): Runtime | undefined;
	/** The node ends at once, like a process that is killed. */
	kill(node: string): void;
	/** Starts the node again under its name. If it is running, it is killed first. */
	restart(node: string): void;
	/**
	 * Shuts all nodes down at once, and starts them again. Tasks get 100 ms to finish.
	 * @param change is called while no node runs, for example to switch a mock to the next release of your code
	 */
	deploy(change?: () => void): Promise<void>;
	/** Kills all nodes, sets every wall clock forward by `time`, and starts the nodes again. Years take no longer than seconds. */
	downtime(time: Duration): void;
	/** Adds latency between two nodes, in both directions. */
	delay(one: string, other: string, time: Duration): void;
	/** Lets this much simulated time pass. */
	advance(time: Duration): Promise<void>;
}
