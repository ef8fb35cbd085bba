/**
 * Introspection: reports to other nodes the calls of this node's program, and those of the nodes that only this one has a link
 * to.
 */
import { SkeinError } from "@skein/kernel";
import { learnFunction } from "@skein/registry";
import type { KnownNode, RuntimeMetrics, TaskFilter, TaskList } from "@skein/runtime";
import { Runtime } from "@skein/runtime";
import { currentService, distributed, type NodeService, type Spawnable, serviceFunctions } from "@skein/runtime/seam";
// The service handles these queries, too.
import "./diagnostic-queries.js";
import { askEach, type NodeResponse, type NodeResponses } from "./ask-each.js";

/** What one runtime reports. */
export interface TaskSnapshot extends TaskList {
	/** A random key that identifies the runtime, because two nodes may have the same name. */
	readonly key: string;
	/** The name of the runtime's node. */
	readonly by: string;
	readonly metrics: RuntimeMetrics;
	/** The programs that it has asked for the caller, and that did not respond. Nodes older than 0.4 do not say. */
	readonly silent?: readonly string[];
}

export class IntrospectionService implements NodeService {
	readonly name = "sight";
	readonly functions = serviceFunctions.sight;
	readonly runsOn = "main";
	readonly module = import.meta.url;
	readonly key: string = crypto.randomUUID();
	start(): void {}
	async drain(): Promise<void> {}
	async close(): Promise<void> {}
}

/** @param known the names of the nodes that the caller asks itself. If absent, this node asks no other node */
const inspectNode = distributed(
	{ id: "$skein/look", module: import.meta.url, service: "sight" },
	async (filter: TaskFilter, known?: readonly string[]): Promise<readonly TaskSnapshot[]> => {
		const runtime = Runtime.current();
		const [self, ...others] = runtime.nodes();
		const own = {
			key: currentService<IntrospectionService>().key,
			by: self?.name ?? "",
			...runtime.tasks(filter),
			metrics: runtime.metrics(),
		};
		if (known === undefined) return [own];
		const unasked = others.filter(({ name }) => !known.includes(name));
		const { snapshots, silent } = await inspectEach(runtime, unasked, filter);
		return [{ ...own, silent: stillConnected(runtime, silent) }, ...snapshots];
	},
);

/** Programs come and go. */
function stillConnected(runtime: Runtime, names: readonly string[]): string[] {
	const connected = new Set(runtime.nodes().map(({ name }) => name));
	return names.filter((name) => connected.has(name));
}

interface TaskSnapshots extends Omit<NodeResponses<unknown>, "answers"> {
	readonly snapshots: readonly TaskSnapshot[];
}

async function inspectEach(
	runtime: Runtime,
	nodes: readonly { readonly name: string }[],
	filter: TaskFilter,
	known?: readonly string[],
): Promise<TaskSnapshots> {
	const { answers, ...others } = await askEach(runtime, nodes, inspectNode, filter, known);
	return { ...others, snapshots: answers.flatMap(({ answer }) => answer) };
}

/** Returns what all programs of the cluster do that `runtime` can reach, without `runtime` itself. */
export async function inspectCluster(runtime: Runtime, filter: TaskFilter = {}): Promise<TaskSnapshots> {
	const [self, ...others] = runtime.nodes();
	const known = [self?.name ?? "", ...others.map(({ name }) => name)];
	const responses = await inspectEach(runtime, others, filter, known);
	const snapshots = [...new Map(responses.snapshots.map((one) => [one.key, one])).values()];
	const relayed = snapshots
		.flatMap(({ silent = [] }) => silent)
		.filter((name) => !snapshots.some(({ by }) => by === name));
	return { ...responses, snapshots, silent: [...new Set([...responses.silent, ...relayed])] };
}

/**
 * Returns the instances of the nodes that this one has a link to. It does not return names, because each node may know
 * another by a different name.
 */
export const listLinks = distributed(
	{ id: "$skein/links", module: import.meta.url, service: "sight" },
	(): readonly string[] => Runtime.current().links(),
);

/** Returns what the node knows of the others, also of those that were lost before the asker came. */
export const listKnown = distributed(
	{ id: "$skein/known", module: import.meta.url, service: "sight" },
	(): readonly KnownNode[] => Runtime.current().cluster().nodes,
);

/**
 * The queries that a node relays for another caller. The queried nodes may trust it more than they trust that caller, so only read-only
 * queries belong here, and no functions of users.
 */
const RELAYED: ReadonlySet<string> = new Set(
	["channels", "objects", "files", "report", "function", "day", "call"].map((name) => `$skein/${name}`),
);

/** A caller adds this to `known` if it accepts names among the responses. Nodes older than 0.4 ignore it, and do not send it. */
const WITH_SILENT = "$skein/with-silent";

/**
 * Asks the nodes that only this one has a link to. `known` are the names of those that the caller asks itself. A string
 * in the result is the name of a node that did not respond.
 * @throws SKEIN_ACCESS_DENIED
 */
export const relay = distributed(
	{ id: "$skein/relay", module: import.meta.url, service: "sight" },
	async (
		query: string,
		known: readonly string[],
		...args: unknown[]
	): Promise<readonly (NodeResponse<unknown> | string)[]> => {
		if (!RELAYED.has(query))
			throw new SkeinError("SKEIN_ACCESS_DENIED", `a node does not forward the query ${query} to other nodes`);
		const runtime = Runtime.current();
		const unasked = runtime.nodes().filter(({ name }, at) => at > 0 && !known.includes(name));
		const { answers, silent } = await askEach(runtime, unasked, functionWithId(query), ...args);
		return known.includes(WITH_SILENT) ? [...answers, ...stillConnected(runtime, silent)] : answers;
	},
);

/** Asks all nodes that `runtime` can reach over one other node, without `runtime` itself. Programs are nodes, too. */
export async function askAround<T>(
	runtime: Runtime,
	id: string,
	...args: readonly unknown[]
): Promise<NodeResponses<T>> {
	const [, ...others] = runtime.nodes();
	const known = [...runtime.nodes().map(({ name }) => name), WITH_SILENT];
	const [own, relayed] = await Promise.all([
		askEach(runtime, others, functionWithId(id), ...args),
		askEach(runtime, others, relay, id, known, ...args),
	]);
	const entries = relayed.answers.flatMap(({ answer }) => answer);
	// Several nodes may have a link to the same program.
	const relayedByNode = new Map(entries.filter((one) => typeof one !== "string").map((one) => [one.node, one]));
	const silent = entries.filter((one) => typeof one === "string").filter((name) => !relayedByNode.has(name));
	const answers = [...own.answers, ...relayedByNode.values()] as NodeResponse<T>[];
	return { ...own, answers, silent: [...new Set([...own.silent, ...silent])] };
}

/** Asks `runtime` itself, too. */
export async function askAll<T>(runtime: Runtime, id: string, ...args: readonly unknown[]): Promise<NodeResponses<T>> {
	const [own, others] = await Promise.all([
		askEach(runtime, runtime.nodes().slice(0, 1), functionWithId(id), ...args),
		askAround<T>(runtime, id, ...args),
	]);
	return { ...others, answers: [...(own.answers as NodeResponse<T>[]), ...others.answers] };
}

/** A function of a service that other nodes have. Its module need not be loaded here. */
const functionWithId = (id: string): Spawnable<unknown[], unknown> =>
	learnFunction({ id }).fn as Spawnable<unknown[], unknown>;
