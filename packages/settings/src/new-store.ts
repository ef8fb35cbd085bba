/** Warns a process that is about to start with an empty store, although its data is elsewhere. */
import { existsSync } from "node:fs";
import { isAbsolute, resolve } from "node:path";
import { isClusterNode, type NodeView } from "@skein/kernel";
import type { CapabilityConfig } from "./capability-settings.js";

interface LinkedNode {
	/** Resolves when the node has joined its cluster. */
	readonly settled: Promise<unknown>;
	/** The node itself comes first. */
	nodes(): readonly NodeView[];
}

const isOfEarlierRelease = (node: NodeView): boolean =>
	isClusterNode(node) && node.functions?.has("skein/actors/compare-stores") === false;

/**
 * For a process that was upgraded into a new directory. Nodes of 0.3.0 cannot say which store they use, so this is a guess,
 * and it changes nothing. Call it before the store is opened.
 * @param setting the name of the setting that has this address
 */
export async function warnOfNewStore(runtime: LinkedNode, setting: string, address: unknown): Promise<void> {
	const path = /^(?:file|sqlite):(.+)/.exec(String(address))?.[1];
	if (path === undefined || isAbsolute(path) || existsSync(path)) return;
	await runtime.settled;
	const earlier = runtime.nodes().slice(1).find(isOfEarlierRelease);
	if (earlier === undefined) return;
	process.emitWarning(
		`${setting} is a relative path, and starts empty in ${resolve(path)}. If node ${earlier.name}, which runs a release before 0.4.0, has data in another directory, stop this process and set actors.store, durable.store and objects.folder to the absolute paths of that data`,
		{ type: "SkeinWarning" },
	);
}

/** Templates and unset shell variables leave empty values, and the data would then go to a local directory. */
export function warnOfRemovedStores({ actors, durable }: CapabilityConfig, environment: NodeJS.ProcessEnv): void {
	const stores = {
		SKEIN_ACTORS_STORE: actors?.store,
		SKEIN_DURABLE_STORE: durable?.store,
		SKEIN_DURABLE_SERVER: durable?.server,
	};
	for (const [variable, store] of Object.entries(stores))
		if (store && environment[variable] === "")
			process.emitWarning(
				`environment: ${variable} is empty, which removes the store of the configuration file; unset it to use that store`,
				{ type: "SkeinWarning", code: "SKEIN_CONFIG_INVALID" },
			);
}
