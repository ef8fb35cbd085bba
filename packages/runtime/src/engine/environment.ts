/**
 * What an engine needs from outside. A program gets it from the machine, and nodes of a cluster in one process get
 * simulated parts.
 */
import type { Clock, Hello, Pool, PoolOwner, Random } from "@skein/kernel";
import type { FunctionTable, RegisteredFunction } from "@skein/registry";
import type { Transports } from "@skein/transport";
import type { ResolvedConfig } from "../config/resolved-config.js";
import type { CallHosts } from "./call-hosts.js";

/** Gets the calls that tasks make. */
export type TaskCalls = Omit<PoolOwner, "function">;

export interface Environment {
	readonly clock: Clock;
	/** Times what happens for programs and not between nodes, such as the time limits of calls. Default: `clock`. */
	readonly callClock?: Clock;
	readonly random: Random;
	/** The functions that the node offers and that its program calls. */
	readonly functions: FunctionTable;
	readonly transports: Pick<Transports, "get">;
	/** Bytes that links have written and read so far. Absent: they are not counted. */
	readonly traffic?: Readonly<Record<"sent" | "received", number>>;
	/** Applies the secret and the revoked certificates of a reloaded configuration. */
	readonly renewTrust?: (config: ResolvedConfig) => Promise<void>;
	/** When this node's certificate expires, in milliseconds since 1970. */
	readonly certificateEnds?: () => number | undefined;
	/** Runs the start of the node, which has no asynchronous context, in the context that identifies a simulated node's machine. */
	readonly enter?: <T>(start: () => T) => T;
	/** Called for each call that is about to go to another node. */
	readonly onRemoteCall?: ((entry: RegisteredFunction, peer: Hello) => void) | undefined;
	/** Called after each batch of frames from another node, before the promises that these have settled continue. */
	readonly afterFrames?: (() => void) | undefined;
	/** Creates the threads of the node, which start with the first call. */
	createPool(owner: TaskCalls): Pool;
	/**
	 * Creates the services, which need the configuration, and finds the threads for calls with a key. It is called after
	 * `createPool`. If absent, the node has neither.
	 */
	createHosts?(owner: TaskCalls, runtime: unknown, config: ResolvedConfig): CallHosts;
}
