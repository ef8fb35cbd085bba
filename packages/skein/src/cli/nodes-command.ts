/** `skein nodes` queries the configured addresses, and prints the nodes that respond and those that were lost within the last hour. */
import { isClusterNode, isCordoned, type NodeView, realDate } from "@skein/kernel";
import { type GpuReading, reportGpus } from "@skein/process/gpus";
import type { Runtime } from "@skein/runtime";
import { callAt } from "@skein/runtime/seam";
import { askEach, listKnown } from "@skein/telemetry/introspection";
import { askCluster, CLUSTER_FLAGS } from "./ask-cluster.js";
import { parseFlags } from "./parse-flags.js";
import { printTable, writeHeld } from "./printing.js";
import { print, printError, printJson } from "./terminal.js";

const FLAGS = {
	gpus: { type: "boolean", help: "show the GPUs of all nodes and their current use" },
	...CLUSTER_FLAGS,
} as const;

export async function nodesCommand(args: string[]): Promise<number> {
	const { flags } = parseFlags(args, FLAGS, "usage: skein nodes [options]");
	return askCluster(flags, async ({ runtime, nodes, missing, silence }) => {
		const { lost, notes } = flags.gpus === true ? { lost: [], notes: [] } : await findLost(runtime, nodes);
		const known = [...nodes.map(describe), ...lost.map(describeLost)];
		const rows = flags.gpus === true ? await listGpus(runtime, nodes) : known;
		if (flags.json === true) printJson(rows, 2);
		else if (flags.gpus === true) printGpus(rows as GpuRow[]);
		else printTable(known.map(flat));
		for (const reason of [...missing, ...notes]) printError(reason);
		if (nodes.length === 0) printError(silence);
		return nodes.length === 0 ? 1 : 0;
	});
}

interface NodeRow extends Pick<NodeView, "name" | "threads" | "running" | "draining" | "labels" | "taints"> {
	readonly state: "ready" | "busy" | "draining" | "cordoned" | "lost";
	/** When the node was lost. */
	readonly lostAt?: string;
	readonly busy: boolean;
	readonly capacity: NodeView["capacity"];
	readonly free: NodeView["free"];
	readonly functions: readonly string[];
}

const describe = (node: NodeView): NodeRow => ({ ...describeLiveNode(node), state: stateOf(node) });

const describeLiveNode = ({
	name,
	labels,
	taints,
	capacity,
	free,
	running,
	threads,
	draining,
	busy,
	functions,
}: NodeView): Omit<NodeRow, "state"> => ({
	name,
	threads,
	running,
	draining,
	busy: busy === true,
	labels,
	taints,
	capacity,
	free,
	// Those that start with "skein/" belong to Skein itself.
	functions: [...(functions ?? [])].filter((id) => !id.startsWith("skein/")),
});

const describeLost = ({ name, at }: LostNode): NodeRow => ({
	name,
	threads: 0,
	running: 0,
	draining: false,
	busy: false,
	labels: {},
	taints: [],
	capacity: {},
	free: {},
	functions: [],
	state: "lost",
	lostAt: at.toISOString(),
});

const flat = (node: NodeRow): Record<string, string> => ({
	name: node.name,
	threads: String(node.threads),
	running: String(node.running),
	state: node.lostAt === undefined ? node.state : `lost at ${node.lostAt.slice(0, 19)}Z`,
	labels: Object.entries(node.labels)
		.map(([key, value]) => `${key}=${value}`)
		.join(","),
	taints: node.taints
		.map(({ key, value, effect }) => `${key}${value === undefined ? "" : `=${value}`}:${effect}`)
		.join(","),
	functions: String(node.functions.length),
	...writeHeld(node),
});

function stateOf({ draining, busy, taints }: NodeView): NodeRow["state"] {
	if (draining) return "draining";
	if (busy) return "busy";
	return isCordoned({ taints }) ? "cordoned" : "ready";
}

interface LostNode {
	readonly name: string;
	/** When it was lost. */
	readonly at: Date;
}

interface Missed {
	readonly lost: readonly LostNode[];
	/** What else the list of nodes lacks, and why, as a sentence. */
	readonly notes: readonly string[];
}

/** Asks the nodes about lost members. The command has joined a moment ago, so it knows only live nodes. */
async function findLost(runtime: Runtime, nodes: readonly NodeView[]): Promise<Missed> {
	const linked = new Set(runtime.links());
	const asked = nodes.filter((node) => isClusterNode(node) && node.busy !== true && linked.has(node.instance ?? ""));
	const { answers, denials } = await askEach(runtime, asked, listKnown);
	const present = new Set(nodes.map(({ name }) => name));
	const lost = new Map<string, number>();
	const unmet = new Set<string>();
	for (const { name, state, ago = 0 } of answers.flatMap(({ answer }) => answer)) {
		if (present.has(name) || state === "left") continue;
		// The first one that noticed is right.
		if (state === "lost") lost.set(name, Math.max(ago, lost.get(name) ?? 0));
		else unmet.add(name);
	}
	const names = [...unmet].filter((name) => !lost.has(name));
	return {
		lost: [...lost].map(([name, ago]) => ({ name, at: new Date(realDate() - ago) })),
		notes: [
			...(names.length === 0 ? [] : [`other nodes report these nodes, but they did not respond: ${names.join(", ")}`]),
			...(denials.length === 0 ? [] : [`lost nodes may be missing here: ${denials[0]}`]),
		],
	};
}

interface GpuRow extends Partial<GpuReading> {
	readonly node: string;
	readonly index: number;
	/** The share that no call holds. */
	readonly free: number;
}

const MIB = 2 ** 20;

/** `skein nodes --gpus` lists the devices of all nodes, with what each node reports about them now. */
async function listGpus(runtime: Runtime, nodes: readonly NodeView[]): Promise<GpuRow[]> {
	const rows = await Promise.all(nodes.map((node) => rowsOf(runtime, node)));
	return rows.flat();
}

async function rowsOf(runtime: Runtime, node: NodeView): Promise<GpuRow[]> {
	const number = node.capacity.gpu ?? 0;
	if (number === 0) return [];
	const known = node.gpus ?? Array.from({ length: Math.ceil(number) }, (_, index) => ({ index }));
	const now = await ask(runtime, node.name);
	return known.map((device, position) => ({
		node: node.name,
		...now.find(({ index }) => index === device.index),
		// What the configuration says about a device replaces what the node has measured.
		...device,
		free: node.gpuFree?.[position] ?? Math.max(0, Math.min(1, (node.free.gpu ?? 0) - position)),
	}));
}

/** The result is empty for a node that does not respond, or whose version does not know this query. */
async function ask(runtime: Runtime, node: string): Promise<readonly GpuReading[]> {
	const asked = callAt({ node }, { timeout: "12s" }, runtime.place()).spawnFn(reportGpus);
	const outcome = await asked.outcome();
	return outcome.status === "ok" ? outcome.value : [];
}

function printGpus(rows: readonly GpuRow[]): void {
	if (rows.length === 0) print("no node has a GPU");
	printTable(
		rows.map(({ node, index, model, memory, used, load, temperature, free, uuid }) => ({
			node,
			gpu: String(index),
			model: model ?? "-",
			memory: memory === undefined ? "-" : `${used === undefined ? "" : `${mib(used)} of `}${mib(memory)}`,
			load: load === undefined ? "-" : `${load} %`,
			temperature: temperature === undefined ? "-" : `${temperature} °C`,
			free: `${Math.round(free * 100)} %`,
			uuid: uuid ?? "-",
		})),
	);
}

const mib = (bytes: number): string => `${Math.round(bytes / MIB)} MiB`;
