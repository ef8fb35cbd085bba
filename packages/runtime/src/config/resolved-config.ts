/** The configuration after all defaults were added and all strings were parsed. */
import type { AsyncLocalStorage } from "node:async_hooks";
import type { SplitRules } from "@skein/cluster";
import {
	type DistributedOptions,
	type Labels,
	type LinkLimits,
	type NodeDescription,
	realDate,
	SINCE,
	type StreamWindow,
} from "@skein/kernel";
import type { TenantOptions } from "@skein/scheduler";
import { invalid, type Values } from "@skein/settings";
import { type CertificateOptions, parseAddress, type SharedSecret } from "@skein/transport";
import type { NatsOptions } from "@skein/transport-nats";
import type { AccessRule } from "../access/access-rule.js";
import { resolveAccess } from "../access/decide-access.js";
import type { AnyService, ServiceSettings } from "../service/node-service.js";
import { clusterTable, type ownTable } from "./own-settings.js";
import type { SkeinConfig } from "./skein-config.js";

export interface ResolvedConfig extends ServiceSettings, TrustSettings {
	readonly entry: readonly string[];
	/** The files whose statements no thread runs. Default: the file with which the process was started. */
	readonly program?: readonly string[];
	/** Called before threads start. Returns the arguments of the program that this node works for, if it works for only one. */
	readonly programArgs?: (() => readonly string[] | Promise<readonly string[]>) | undefined;
	/** If given, threads load the modules of functions through the macro, except those with these URLs. */
	readonly built?: readonly string[];
	/** Undefined if this node does not listen. */
	readonly listen: string | undefined;
	readonly insecure: boolean;
	/** Undefined if no control address is served. */
	readonly control?: string | undefined;
	/** Undefined if no health address is served. */
	readonly health?: string | undefined;
	/** Whether the dashboard may show the arguments of calls. Default false. */
	readonly showArguments?: boolean;
	readonly discovery: {
		readonly static: readonly string[];
		readonly dns?: readonly string[] | undefined;
		/** The name of the cluster that is looked for on the local network. Absent if it is not. */
		readonly lan?: string;
		readonly joinTimeout: number;
	};
	/** If absent, each side of a network partition continues. */
	readonly split?: SplitSettings;
	readonly nats: NatsOptions;
	readonly node: Omit<NodeDescription, "threads"> & {
		readonly maxCalls: number;
		/** Milliseconds. */
		readonly stopGrace: number;
	};
	readonly pool: {
		readonly tasks?: number;
		readonly threads: number;
		readonly recycle?: { readonly tasks?: number; readonly memory?: number };
		readonly replaceBlocked?: boolean;
		readonly direct?: boolean;
		readonly resourceLimits?: { readonly maxOldGenerationSizeMb?: number; readonly maxYoungGenerationSizeMb?: number };
	};
	readonly limits: LinkLimits;
	readonly localNodes: number;
	readonly maxPending: number;
	readonly window: number;
	/** How much of each stream may be in flight. */
	readonly streams: StreamWindow;
	readonly maxStreams: number;
	readonly tenants: Readonly<Record<string, TenantOptions>>;
	/** Absent if there are no services besides those that every node has. */
	readonly services?: readonly AnyService[];
	readonly functions: Readonly<Record<string, DistributedOptions>>;
	/** The instances whose values go with calls. Absent if the configuration does not say. */
	readonly context?: readonly AsyncLocalStorage<unknown>[];
}

/** Of two nodes, the majority would often be the one that has crashed. */
const DEFAULT: SplitSettings = { strategy: "keep-majority", fewest: 3 };

export interface SplitSettings extends SplitRules {
	/** The address of the NATS server that has the lease. */
	readonly lease?: string | undefined;
}

/**
 * Reads from the configuration which side of a network partition continues.
 * Undefined if both sides continue.
 */
export function resolveSplitRules({ cluster = {} }: SkeinConfig, source: string): SplitSettings | undefined {
	const { split } = cluster;
	// An empty string removes what a file has set.
	if (split === undefined || (split.strategy as string) === "") return DEFAULT;
	const { strategy, quorum } = split;
	if (strategy === undefined)
		throw invalid(source, "cluster.split.strategy", clusterTable.split.strategy.wants, strategy);
	if (strategy === "keep-all") return undefined;
	if (strategy === "static-quorum" && !quorum)
		throw invalid(source, "cluster.split.quorum", "a number of 1 or more for static-quorum", quorum);
	if (strategy === "lease-majority") {
		if (!split.lease?.startsWith("nats://"))
			throw invalid(source, "cluster.split.lease", '"nats://host:port" for lease-majority', split.lease);
		parseAddress(split.lease, "nats");
	}
	return { ...split, strategy };
}

/**
 * Adds the time at which the node started. All nodes see the same order of age, because each node sends its own time.
 */
export const labelsWithAge = (labels: Labels, split: SplitRules | undefined): Labels =>
	split?.strategy === "keep-oldest" ? { [SINCE]: `${realDate()}`, ...labels } : labels;

export interface TrustSettings {
	readonly secret?: SharedSecret;
	readonly tls?: CertificateOptions;
	/** If absent, every peer may do everything. */
	readonly access?: readonly AccessRule[];
}

/**
 * Reads from the configuration which nodes may link to this one: those with the secret of the cluster, or with
 * certificates.
 * @throws SKEIN_CONFIG_INVALID
 */
export function resolveTrust(
	config: SkeinConfig,
	{ secret, tls, cluster }: Values<typeof ownTable & { cluster: typeof clusterTable }>,
	source: string,
): TrustSettings {
	const access = resolveAccess(config, source);
	const [first, ...others] = secret ?? [];
	return {
		...(first === undefined
			? {}
			: { secret: { secret: first, ...(others.length > 0 && { others }), cluster: cluster?.name ?? "skein" } }),
		...(tls === undefined ? {} : { tls: resolveTls(tls, source) }),
		...(access === undefined ? {} : { access }),
	};
}

function resolveTls({ ca, cert, key, revoked }: Partial<CertificateOptions>, source: string): CertificateOptions {
	for (const [name, path] of Object.entries({ ca, cert, key })) {
		if (!path)
			throw invalid(
				source,
				`tls.${name}`,
				"the path of a PEM file, because ca, cert and key are needed together",
				path,
			);
	}
	return { ca: ca!, cert: cert!, key: key!, revoked };
}
