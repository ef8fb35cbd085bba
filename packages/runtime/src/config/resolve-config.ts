/** Turns what a user wrote into what the runtime uses. The table of settings checks and parses, and this adds what depends on several. */
import { randomUUID } from "node:crypto";
import { hostname } from "node:os";
import { basename } from "node:path";
import { findExecutable, findMachine, SkeinError } from "@skein/kernel";
import {
	checkShape,
	findTestStores,
	invalid,
	resolveCapabilities,
	settingsOf,
	type Values,
	valueAt,
	valuesOf,
} from "@skein/settings";
import { leavesMachine } from "../engine/may-dial.js";
import { inFull, mergeConfig } from "./merge-config.js";
import { clusterTable, logTable, ownTable, settings } from "./own-settings.js";
import type { ResolvedConfig } from "./resolved-config.js";
import { labelsWithAge, resolveSplitRules, resolveTrust } from "./resolved-config.js";
import type { SkeinConfig } from "./skein-config.js";

/**
 * @param source names the origin of the configuration, for errors
 * @throws SKEIN_CONFIG_UNKNOWN_KEY, SKEIN_CONFIG_INVALID, SKEIN_TRANSPORT_ADDRESS
 */
export function resolveConfig(given: SkeinConfig, source: string): ResolvedConfig {
	const config = inFull(given);
	checkShape(config, settings, source);
	refuseUnpackedStores(config, source);
	const values = valuesOf({ ...ownTable, cluster: clusterTable }, config, source);
	const {
		transport: listen,
		access: _,
		secret: __,
		tls: ___,
		cluster = {},
		nats = {},
		discovery,
		node,
		pool,
		limits,
		...others
	} = values;
	const { maxPending, window, maxStreams, streamItems, streamBytes, ...links } = limits;
	if (links.idleTimeout <= links.pingInterval) {
		const wants = `longer than limits.pingInterval (${links.pingInterval} ms)`;
		throw invalid(source, "limits.idleTimeout", wants, config.limits?.idleTimeout);
	}
	const split = resolveSplitRules(config, source);
	const { lan: findsOnLan, ...places } = discovery;
	const lan = findsOnLan ? { lan: findOnLan(config, source) } : {};
	const { resources, gpus, ...described } = node;
	const testStores = findTestStores();
	return {
		...others,
		tenants: others.tenants ?? {},
		functions: others.functions ?? {},
		listen,
		leavesMachine: leavesMachine({ listen, discovery: { ...places, ...lan } }),
		...logsOf(config, source),
		...resolveTrust(config, values, source),
		...(split === undefined ? {} : { split }),
		...(cluster.name === undefined ? {} : { clusterName: cluster.name }),
		discovery: { ...places, ...lan },
		...resolveCapabilities(testStores === undefined ? config : mergeConfig(testStores, config), source, nats),
		node: {
			...described,
			// Containers often have the same host name and process id, so random characters are added.
			name: node.name ?? `${hostname()}-${process.pid}-${randomUUID().slice(0, 8)}`,
			labels: labelsWithAge(node.labels, split),
			capacity: capacityOf(resources, gpus?.length, source),
			...(gpus && { gpus }),
		},
		nats,
		pool: { ...pool, threads: pool?.threads ?? Math.ceil(findMachine().cores) },
		limits: links,
		maxPending,
		window,
		streams: { items: streamItems, bytes: streamBytes },
		maxStreams,
	};
}

/** In an executable, `import.meta.dirname` leads into a cache that belongs to one build. */
function refuseUnpackedStores(config: SkeinConfig, source: string): void {
	const root = findExecutable()?.root;
	if (root === undefined) return;
	for (const [path] of settingsOf(settings)) {
		const store = path.at(-1) === "store" ? valueAt(config, path) : undefined;
		const wants = `outside of the executable's unpacked files, where the next build would not find it; use a relative path such as "file:./data"`;
		if (typeof store === "string" && store.includes(basename(root)))
			throw invalid(source, path.join("."), wants, store);
	}
}

function logsOf({ logs }: SkeinConfig, source: string): Pick<ResolvedConfig, "logs" | "log"> {
	if (typeof logs !== "object") return {};
	const { form, level, file, rotate } = valuesOf(logTable, logs, source, "logs");
	if (logs.rotate !== undefined && file === undefined)
		throw invalid(source, "logs.file", "set when logs.rotate is set", file);
	return { logs: form, log: { level, ...(file && { file }), ...(logs.rotate && { rotate }) } };
}

/** Returns the name of the cluster. Any machine on the network can claim to be a member, so nodes must authenticate. */
function findOnLan({ secret, tls, cluster }: SkeinConfig, source: string): string {
	if (secret !== undefined || tls !== undefined) return cluster?.name ?? "skein";
	const message = `${source}: discovery.lan finds nodes on other machines, but nothing authenticates them: give all nodes the same \`secret\`, or certificates (\`tls\`)`;
	throw new SkeinError("SKEIN_TRANSPORT_INSECURE", message, { details: { key: "discovery.lan" } });
}

type Node = Values<typeof ownTable>["node"];

function capacityOf(
	written: Node["resources"] = {},
	devices: number | undefined,
	source: string,
): Record<string, number> {
	const capacity: Record<string, number> = { cpu: 0, memory: 0, ...written };
	// Detecting the resources is slow, and simulated nodes declare theirs.
	if (written.cpu === undefined || written.memory === undefined) {
		const { cores, memory } = findMachine();
		Object.assign(capacity, { cpu: cores, memory }, written);
	}
	if (devices === undefined) return capacity;
	if ((capacity.gpu ?? devices) === devices) return { ...capacity, gpu: devices };
	throw invalid(source, "node.resources.gpu", `the number of node.gpus, which is ${devices}`, written.gpu);
}
