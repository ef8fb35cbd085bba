/** Read-only diagnostic queries. Each program reports on the calls that it has made, so all reachable programs are queried. */
import { isClusterNode, isCordoned, type NodeView } from "@skein/kernel";
import {
	type CallDetails,
	type ClusterTable,
	type DiagnosticSnapshot,
	type FunctionDetails,
	type KnownNode,
	type ListedMap,
	type NodeCallState,
	Runtime,
} from "@skein/runtime";
import { distributed } from "@skein/runtime/seam";
import { askEach } from "./ask-each.js";
import type { DayStep, NodeStep } from "./day-metrics.js";
import { dayOf, nodeDayOf } from "./day-metrics.js";
import { version, versionOfProgram } from "./version.js";

/** What one runtime knows about problems. */
export interface Report extends DiagnosticSnapshot {
	/** The other nodes with which something is wrong, and why this one is not in its cluster, if it is not. */
	readonly cluster: Pick<ClusterTable, "nodes" | "apart"> & {
		/** The nodes that have shut down gracefully in the last minutes. Releases before 0.3.0 do not name them. */
		readonly left?: readonly KnownNode[];
	};
	/** The version of the program, if it has one, and for how many milliseconds it has run. */
	readonly program: { readonly name?: string; readonly version?: string; readonly up: number };
	/** Absent for a program that does not listen, and in releases before 0.3.0. */
	readonly self?: OwnState;
	/** Absent in releases before 0.4.0. */
	readonly maps?: readonly ListedMap[];
	/** Why services cannot work, as `/ready` says it. Absent in releases before 0.4.0. */
	readonly outages?: readonly string[];
}

interface OwnState {
	/** The version of Skein. */
	readonly skein: string;
	/** The number of calls that the node has. */
	readonly running: number;
	/** `cordoned`: it takes no new calls, and stays. */
	readonly leaving?: "ends" | "cordoned";
}

/** How long a node that has shut down gracefully is still mentioned. */
const RECENT_MS = 300_000;

const own = { module: import.meta.url, service: "sight" };
const NOTHING: DiagnosticSnapshot = { functions: [], threads: { threads: 0, queued: [], running: [] }, failures: [] };

export const report = distributed({ id: "$skein/report", ...own }, (): Report => {
	const runtime = Runtime.current();
	const { nodes, apart } = runtime.cluster();
	const odd = nodes.filter(({ state }) => state === "lost" || state === "silent" || state === "refused");
	const left = nodes.filter(({ state, ago = 0 }) => state === "left" && ago < RECENT_MS);
	const [self] = runtime.nodes();
	const { insight } = runtime;
	return {
		...(self !== undefined && isClusterNode(self) && { self: describeSelf(self) }),
		...(insight?.symptoms() ?? NOTHING),
		maps: insight?.maps() ?? [],
		outages: runtime.serviceChecks?.problems() ?? [],
		cluster: { nodes: odd, left, ...(apart !== undefined && { apart }) },
		program: { ...versionOfProgram(), up: process.uptime() * 1000 },
	};
});

function describeSelf({ draining, taints, running }: NodeView): OwnState {
	const leaving = draining ? "ends" : isCordoned({ taints }) ? "cordoned" : undefined;
	return { skein: version(), running, ...(leaving !== undefined && { leaving }) };
}

export const inspectFunction = distributed(
	{ id: "$skein/function", ...own },
	(id: string): FunctionDetails | undefined => Runtime.current().insight?.function(id),
);

/** The function's metrics of the last day, if this node records them. */
export const inspectDay = distributed({ id: "$skein/day", ...own }, (id: string): readonly DayStep[] =>
	dayOf(Runtime.current(), id),
);

export const inspectNodeDay = distributed({ id: "$skein/nodeDay", ...own }, (): readonly NodeStep[] =>
	nodeDayOf(Runtime.current()),
);

/** Undefined if this program has not made the call, or does not remember it. */
export const inspectCall = distributed(
	{ id: "$skein/call", ...own },
	async (task: string): Promise<CallDetails | undefined> => {
		const runtime = Runtime.current();
		const details = runtime.insight?.call(task);
		const { node } = details?.task ?? {};
		if (details?.sentAs === undefined || node === undefined) return details;
		// A node older than 0.3.0 does not say it, nor does one that this program may not ask.
		const { answers } = await askEach(runtime, [{ name: node }], inspectInside, ...details.sentAs);
		const inside = answers[0]?.answer;
		return inside === undefined ? details : { ...details, inside };
	},
);

/** Returns how many calls of the function were aborted. A node asks it only of those to which it has a link, by its own name. */
export const stopCalls = distributed(
	{ id: "$skein/stopCalls", ...own },
	(id: string): number => Runtime.current().insight?.stop(id) ?? 0,
);

const inspectInside = distributed(
	{ id: "$skein/inside", ...own },
	(first: string, call: number): NodeCallState | undefined => Runtime.current().insight?.inside(first, call),
);
