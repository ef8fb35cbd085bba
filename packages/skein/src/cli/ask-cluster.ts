/** Joins the cluster briefly, as a node that runs nothing, to read what its nodes report about themselves. */
import { hostname, userInfo } from "node:os";
import { errorMessage, KeepAlive, type NodeView, withoutLogin } from "@skein/kernel";
import { Runtime } from "@skein/runtime";
import { configFromFlags, loadConfig } from "@skein/runtime/config";
import { configFlags, type FlagValues } from "./parse-flags.js";

/** Every command that joins a cluster has these flags. */
export const JOIN_FLAGS = configFlags("seed");

/** Commands that print what they have found can also print it as JSON. */
export const CLUSTER_FLAGS = {
	...JOIN_FLAGS,
	json: { type: "boolean", help: "print JSON" },
} as const;

export interface ClusterResponse {
	/** The node that this command uses. */
	readonly runtime: Runtime;
	/** The nodes without this one. They are valid while `use` runs. */
	readonly nodes: readonly NodeView[];
	/**
	 * Addresses that did not respond, each with the reason. It is empty if there are no nodes: `silence` then has the
	 * reasons.
	 */
	readonly missing: readonly string[];
	/** If there are no nodes, where none responded, and why. */
	readonly silence: string;
}

const seedsOf = ({ seed }: FlagValues): readonly string[] => configFromFlags({ seed }).discovery?.static ?? [];

/** `use` gets the nodes while the links to them exist. */
export async function askCluster<T>(flags: FlagValues, use: (response: ClusterResponse) => T | Promise<T>): Promise<T> {
	// This node exists only briefly, so it does not start the programs that the configuration allows a node to
	// start, and it does not matter on which side of a network partition it is.
	const { processes: _, split: __, ...config } = await loadConfig({ file: flags.config as string | undefined });
	const asked =
		flags.seed === undefined
			? [...config.discovery.static, ...(config.listen === undefined ? [] : [config.listen])]
			: seedsOf(flags);
	const { joinTimeout, dns = [], lan } = config.discovery;
	const name = `${userName()}@${hostname()}-${process.pid}`;
	const client = new Runtime({
		...config,
		control: undefined,
		health: undefined,
		// The output is for the result alone.
		logs: undefined,
		listen: undefined,
		discovery: { ...(flags.seed === undefined ? config.discovery : { joinTimeout }), static: asked },
		node: { ...config.node, name },
		pool: { ...config.pool, threads: 0 },
	});
	const alive = new KeepAlive();
	alive.hold();
	try {
		await client.ready;
		const nodes = client.nodes().filter((node) => node.name !== name);
		const named = flags.seed === undefined ? [...dns, ...(lan === undefined ? [] : ["the local network"])] : [];
		const places = [...asked.map(withoutLogin), ...named].join(", ");
		const where = places === "" ? ": no address is configured; use --seed uri" : ` at ${places}`;
		const missing = client.missing().map(({ uri, error }) => `${uri}: ${reasonOf(error)}`);
		const silence = [`no node responded${where}`, ...missing].join("\n");
		return await use({ runtime: client, nodes, missing: nodes.length === 0 ? [] : missing, silence });
	} finally {
		alive.close();
		await client.shutdown();
	}
}

/** The logs of a node record who changed it. */
function userName(): string {
	try {
		return userInfo().username;
	} catch {
		// The user of a container may have a uid and no name.
		return `user-${process.getuid?.()}`;
	}
}

const reasonOf = (error: unknown): string => (error === undefined ? "no response yet" : errorMessage(error));
