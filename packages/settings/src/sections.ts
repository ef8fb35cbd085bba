/** These are the sections `actors`, `durable` and `objects` of the configuration. */
import { isRecord, SchemeTable, SkeinError, type StateStore, type StateStoreKind } from "@skein/kernel";
import { parseAddress } from "@skein/transport";
import type { NatsOptions } from "@skein/transport-nats";
import { bytes, choice, duration, refined, text, whole } from "./kinds.js";
import { anchorFile, checkOwnDirectory, checkPath, path } from "./paths.js";
import { HIDDEN, invalid, type Setting, type Values } from "./setting.js";

export interface ActorSettings {
	readonly store: string | StateStore;
	readonly namespace?: string | undefined;
	readonly renamedFrom?: string | undefined;
	readonly maxActive?: number | undefined;
	/** The login, besides the part in the address. */
	readonly login: NatsOptions;
}

/** The store of nodes whose configuration names none. */
export const DEFAULT_ACTOR_STORE = "file:./.skein/state";

/** The stores that were added to those of Skein. */
export const stateStores = new SchemeTable<StateStoreKind>({
	definedBy: "defineStateStore",
	own: ["memory", "file", "nats"],
	methods: ["open"],
});

const stateStore: Setting<string | StateStore, string | StateStore | undefined> = {
	...text({ removes: true }),
	wants: "a string or an object",
	fits: (value) => typeof value === "string" || isRecord(value),
	resolve(written, source, key) {
		if (written === "") return undefined;
		if (typeof written !== "string") return checkStore(written, source);
		if (written.startsWith("nats:")) parseAddress(written, "nats");
		else if (
			!/^(?:memory:|file:.)/.test(written) &&
			(written === "sqlite:" || stateStores.find(written) === undefined)
		) {
			const added = stateStores.all.map(({ scheme }) => `, "${scheme}:…"`).join("");
			throw invalid(source, key, `"file:" and a directory${added}, "nats://host:port" or "memory:"`, written);
		}
		return (written.startsWith("file:") ? checkOwnDirectory : checkPath)(written, source, key);
	},
};

export const actorTable = {
	/**
	 * Where actors save their state: `file:` and a directory, `sqlite:` and a file, `postgres://…`, `redis://…`,
	 * `nats://host:port` (with JetStream), or `memory:` (in this process). Default `file:./.skein/state`.
	 *
	 * It can also be the address of a store added with `defineStateStore` from `skein/extend`, or a store object, which this
	 * node then owns and closes.
	 */
	store: stateStore,
	/**
	 * Separates the states and reminders of this cluster from all others in the same store, such as `"staging"`. All its nodes
	 * need the same one. A new namespace starts empty. Default: none.
	 */
	namespace: text({ removes: true }),
	/** The earlier `cluster.name` of a cluster that was renamed. It keeps the reminders that were set under that name. Default: none. */
	renamedFrom: text({ removes: true }),
	/**
	 * How many keyed actors a node keeps active. Beyond that, the least recently used idle one saves its changed states and is
	 * deactivated. Busy actors stay, so the node can exceed the limit for a while. Default: no limit.
	 */
	maxActive: whole({ min: 1 }),
};

/** The message does not show the object, which may hold a password. */
function checkStore(store: StateStore, source: string): StateStore {
	const missing = (["load", "save", "delete", "close"] as const).find((name) => typeof store[name] !== "function");
	if (missing === undefined) return store;
	const why = `actors.store has no function ${missing}; a store needs load, save, delete and close`;
	throw new SkeinError("SKEIN_CONFIG_INVALID", `${source}: ${why}`, { details: { key: "actors.store" } });
}

export const durableTable = {
	/**
	 * Where runs are stored: `file:` and a local directory, `postgres://…`, or `memory:` (in this process). All processes
	 * that use the same directory or database share the runs. Default `file:./.skein/durable`.
	 */
	store: refined(text({ removes: true, anchor: anchorFile }), (store, source, key) => {
		const wanted = '"file:" and a directory, "postgres://…", or "memory:"; for a NATS server, set durable.server';
		if (!/^(?:memory:|file:.|postgres(?:ql)?:\/\/)/.test(store))
			throw invalid(source, key, wanted, /@|password/i.test(store) ? HIDDEN : store);
		return store.startsWith("file:") ? checkOwnDirectory(store, source, key) : store;
	}),
	/** A NATS server with JetStream that stores the runs instead, for nodes on several machines: `nats://host:port`. */
	server: refined(text({ removes: true }), (server) => {
		parseAddress(server, "nats");
		return server;
	}),
	/**
	 * How long a finished run is retained. During that time, a call with the same key does not run again. On a server, the
	 * value applies when the streams are created. Default 7 d.
	 */
	keep: duration({ default: "7d", min: 1_000 }),
	/**
	 * How many runs work at once on this node. A run that only waits for a timer, a signal or a child does not count. Default: four
	 * for each thread, and as many again for runs with a priority or a limit.
	 */
	concurrency: whole({ min: 1 }),
	/** How long the function of a sleeping run stays in memory, so that it continues without a replay. Default 1 minute. */
	idle: duration({ default: "1m", min: 0 }),
	/** How long after a node's last heartbeat another node takes over its runs. Default 10 s. */
	lease: duration({ default: "10s", min: 1_000 }),
	/**
	 * The durability of `store` on power loss: `"normal"` can lose the latest calls, and `"full"` loses nothing but writes
	 * more slowly. Default `"normal"`.
	 */
	sync: choice(["normal", "full"], { default: "normal" }),
};

export interface DurableSettings extends Values<Omit<typeof durableTable, "store" | "server">> {
	/** The address of the server. It is undefined if the runs are in `store`. */
	readonly server: string | undefined;
	/** `file:…`, `postgres://…` or `memory:…`. */
	readonly store: string;
	/** Whether the user has chosen where the runs are. */
	readonly isChosen: boolean;
	/** The login, besides the part in the address. */
	readonly login: NatsOptions;
}

export const resolveDurable = (
	{ store, server, ...others }: Values<typeof durableTable>,
	login: NatsOptions,
): DurableSettings => ({
	...others,
	server,
	store: store ?? "file:./.skein/durable",
	isChosen: store !== undefined || server !== undefined,
	login,
});

export const objectTable = {
	/** The memory for objects, in bytes or as a string such as `"4Gi"`. Default: 30 % of this machine's memory. */
	memory: bytes(),
	/** The disk space, in bytes, to which objects spill when that memory is full. Default 10 GiB. */
	disk: bytes(),
	/** The directory for spilled objects. Default `./.skein/objects`. */
	folder: refined(path({ removes: true }), checkOwnDirectory),
	/** How long a kept result waits for space when memory and disk are full and nothing is freed. Default 30 s. */
	wait: duration(),
};
