/** The rules about what peers may do on a node, as a user writes them. */

export interface AccessRule {
	/** The name in the peer's certificate, or several. `*` stands for any string. With a `secret` alone, all peers are called "secret". */
	readonly identity: string | readonly string[];
	/** Ids of functions and of classes of actors that it may call, `*` for any string, as in `my-app/*`. Default: none. */
	readonly call?: string | readonly string[];
	/**
	 * Services that it may use: `actors`, `objects`, `memory`, `files`, `process`, `gpus`, `mesh`, `durable`, `data`,
	 * `locks`, `ends`, `words`, a service of your own, or `*`. Default: none.
	 * Services that run functions or actors on its behalf are still limited by `call`. `files/data` means the directory that the node
	 * exports as `data`. Writing there needs `files/data:write`.
	 */
	readonly use?: string | readonly string[];
	/**
	 * Whether it may change labels and taints of the node, which `skein drain` does, too, and stop calls that others have made.
	 * Default false.
	 */
	readonly change?: boolean;
	/** Whether it may see tasks of others: what they are, why they run where they run, and what they log. Default false. */
	readonly read?: boolean;
	/** Limits of what the rule allows. Default: there are none. */
	readonly place?: {
		readonly maxPriority?: number;
		/** The maximum number of GPUs that one call may hold. */
		readonly maxGpus?: number;
		/** Keys of the taints that do not keep it away, `*` for any string. */
		readonly tolerations?: readonly string[];
	};
}
