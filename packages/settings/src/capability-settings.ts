/**
 * The settings of all capabilities. The runtime puts them into the configuration and passes the values to services,
 * without knowing any capability. A new capability adds its table here.
 */
import { type FileSourceKind, SchemeTable } from "@skein/kernel";
import type { NatsOptions } from "@skein/transport-nats";
import { gatewayTable } from "./gateway-settings.js";
import { texts } from "./kinds.js";
import { folders } from "./paths.js";
import {
	type ActorSettings,
	actorTable,
	DEFAULT_ACTOR_STORE,
	type DurableSettings,
	durableTable,
	objectTable,
	resolveDurable,
} from "./sections.js";
import { type SettingInput, type Values, valuesOf } from "./setting.js";

/** The sources of files that were added to those of Skein. */
export const fileSources = new SchemeTable<FileSourceKind>({
	definedBy: "defineSource",
	own: ["skein", "file", "s3", "http", "https"],
	methods: ["open"],
});

const processTable = {
	/**
	 * Programs that this node may start for callers: names such as `"node"`, or paths. `*` matches any characters except
	 * `/`, and `"*"` alone matches every program. Default: none, but every program on nodes started by `skein run`.
	 */
	allow: texts({ default: [] }),
};

/** Written out, because the compiler would leave out the comments of keys that it has to find. */
interface Tables {
	/** Persistence of actors. */
	readonly actors: typeof actorTable;
	/**
	 * Durable calls and workflows, which survive the exit of their caller or node. All programs and nodes that share them
	 * need the same settings. By default, processes started in the same directory share them.
	 */
	readonly durable: typeof durableTable;
	/** Which programs `spawnProcess` may start on this node. */
	readonly processes: typeof processTable;
	/** This node's storage for shared objects, including copies of other nodes' objects. */
	readonly objects: typeof objectTable;
	/** What `skein gateway` and `createGateway` expose to clients that are not nodes. */
	readonly gateway: typeof gatewayTable;
	/**
	 * Directories that this node serves, by name: `{ data: "/srv/data" }` is `skein://node/data`. Anyone who may call the
	 * node may read them. `{ data: { folder: "/srv/data", write: true } }` also allows writing; an `access` rule then needs
	 * `use: "files/data:write"`. Default: none.
	 */
	readonly files: typeof folders;
}

export const capabilityTable: Tables = {
	actors: actorTable,
	durable: durableTable,
	processes: processTable,
	objects: objectTable,
	gateway: gatewayTable,
	files: folders,
};

/** What a user may write. */
export interface CapabilityConfig extends SettingInput<Tables> {}

/** What the capabilities get. */
export interface CapabilitySettings extends Partial<Omit<Values<Tables>, "actors" | "durable">> {
	/** The resolved settings under `actors`. Absent if none was given. */
	readonly actors?: ActorSettings;
	/** The resolved settings under `durable`. */
	readonly durable?: DurableSettings;
}

/** What nodes and programs of `skein run` have, unless the user writes something else. They belong to one user, who may start any program. */
export const capabilitiesOfRun: CapabilityConfig = { processes: { allow: ["*"] } };

/**
 * A capability has no settings if nobody has written any, except `durable`, whose defaults hold then.
 * @param login the login for NATS servers, besides the part in their addresses
 * @throws SKEIN_CONFIG_INVALID, SKEIN_TRANSPORT_ADDRESS
 */
export function resolveCapabilities(config: CapabilityConfig, source: string, login: NatsOptions): CapabilitySettings {
	const { actors, durable, ...others } = valuesOf(capabilityTable, config, source);
	const written = Object.entries(others).filter(([name]) => config[name as keyof Tables] !== undefined);
	return {
		...Object.fromEntries(written),
		...(Object.values(actors ?? {}).some((value) => value !== undefined) && {
			actors: { ...actors, store: actors?.store ?? DEFAULT_ACTOR_STORE, login },
		}),
		durable: resolveDurable(durable, login),
	};
}
