/**
 * The control address of a node. The server behind it is in a package that depends on the runtime, and is loaded only
 * if a configuration names an address.
 */
import type { ClusterEvent, ClusterTable } from "@skein/cluster";
import { type NodeView, SkeinError } from "@skein/kernel";
import type { TaskExplanation, TaskFilter, TaskList } from "./call/list-tasks.js";
import type { ResolvedConfig } from "./config/resolved-config.js";
import type { RuntimeMetrics } from "./runtime-metrics.js";

/** What probes and scrapes ask of a node's services. */
export interface ServiceChecks {
	/** Why services cannot work now. */
	problems(): readonly string[];
	/** Refreshes their numbers in `metrics()`. */
	measure(): Promise<void>;
}

/** What the server reads from a runtime. */
export interface ObservedRuntime {
	readonly ready: Promise<void>;
	/** The first one is the runtime's own node. */
	nodes(): readonly NodeView[];
	cluster(): ClusterTable;
	events(): AsyncIterable<ClusterEvent>;
	metrics(): RuntimeMetrics;
	/** @internal */
	readonly serviceChecks?: ServiceChecks | undefined;
	tasks(filter?: number | TaskFilter): TaskList;
	explainTask(id: string): Promise<TaskExplanation | undefined>;
}

export interface ControlServer {
	/** The address of the dashboard, with its token. */
	readonly dashboard: string;
	close(): Promise<void>;
}

/** The server of `health`. */
export interface HealthServer {
	/** Such as `http://127.0.0.1:7401`. */
	readonly origin: string;
	close(): Promise<void>;
}

/** @param address for example `0.0.0.0:7401` */
export type ServeHealth = (runtime: ObservedRuntime, address: string) => Promise<HealthServer>;

/** The paths of the node's certificate and its key. */
export interface ControlCertificate {
	readonly cert: string;
	readonly key: string;
}

/** @param address such as `127.0.0.1:7400`. One that other machines can reach needs a certificate */
export type ServeControl = (
	runtime: ObservedRuntime,
	address: string,
	certificate?: ControlCertificate,
	showArguments?: boolean,
) => Promise<ControlServer>;

let load: (() => Promise<ServeControl>) | undefined;
let loadHealth: (() => Promise<ServeHealth>) | undefined;

/** Sets how the servers are loaded. The last call wins. */
export function provideControl(loader: () => Promise<ServeControl>, health?: () => Promise<ServeHealth>): void {
	load = loader;
	loadHealth = health;
}

/** The servers of one node. */
export interface OpenServers {
	/** The address of the dashboard, with its token. Empty if there is none. */
	readonly dashboard: string;
	/** Such as `http://127.0.0.1:7401`. Empty if there is none. */
	readonly health: string;
	close(): Promise<void>;
}

/** @throws SKEIN_CONFIG_INVALID, SKEIN_TRANSPORT_IN_USE, SKEIN_TRANSPORT_ADDRESS, SKEIN_TRANSPORT_INSECURE */
export async function openServers(
	runtime: ObservedRuntime,
	{ control, health, tls, showArguments }: Pick<ResolvedConfig, "control" | "health" | "tls" | "showArguments">,
): Promise<OpenServers> {
	if (control !== undefined && load === undefined) throw unserved("control", control);
	if (health !== undefined && loadHealth === undefined) throw unserved("health", health);
	const dashboard = control === undefined ? undefined : await (await load!())(runtime, control, tls, showArguments);
	try {
		const machines = health === undefined ? undefined : await (await loadHealth!())(runtime, health);
		return {
			dashboard: dashboard?.dashboard ?? "",
			health: machines?.origin ?? "",
			close: async () => void (await Promise.all([dashboard?.close(), machines?.close()])),
		};
	} catch (error) {
		await dashboard?.close();
		throw error;
	}
}

const unserved = (name: string, address: string): SkeinError =>
	new SkeinError("SKEIN_CONFIG_INVALID", `${name} is ${address}, but this program does not include the server for it`);
