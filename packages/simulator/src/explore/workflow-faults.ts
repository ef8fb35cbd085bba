/** The faults that a program can ask for in addition: deploys, downtime of all nodes, and cancels. `Faults` decides when they happen. */
import { type Duration, parseDuration, SkeinError, wait } from "@skein/kernel";
import { shortName } from "../checks/program-calls.js";
import type { SimulatedCluster } from "../simulated-cluster.js";
import type { RunLog } from "./run-log.js";

/** What `explore` does to workflows, besides the faults of single nodes. */
export interface WorkflowExploreOptions {
	/** Injects deploys: all nodes stop gracefully, the callbacks of `World.onDeploy` run, and the nodes start again. Default: false. */
	readonly deploy?: boolean;
	/** Injects outages: all nodes are killed, and start again after at most this time, such as `"400d"`. Default: none. */
	readonly downtime?: Duration;
	/** Cancels open runs at any moment, except for children and schedules. Default: false. */
	readonly cancel?: boolean;
	/** A suspended function stays in memory (`warm`), or is replayed at each wake (`cold`). Default: each in half of the runs. */
	readonly cache?: "warm" | "cold";
	/** While the program awaits a run and all runs sleep, sets the wall clocks forward to the next due time. Default: false. */
	readonly skipTime?: boolean;
}

/** A fault that `explore` has injected because of its option `workflows`. */
export interface WorkflowFault {
	/** The option that has caused it. */
	readonly kind: "deploy" | "downtime" | "cancel";
	/** For a cancel, the id of the run. */
	readonly run?: string;
}

const KINDS = ["deploy", "downtime", "cancel"] as const;
export const WORKFLOW_OPTIONS: readonly string[] = [...KINDS, "cache", "skipTime"];
/** At most this much of a downtime passes in simulated time, in which the program continues. The wall clocks jump over the rest. */
const MAX_SIMULATED_DOWNTIME_MS = 20_000;

export const kindsOf = (options: WorkflowExploreOptions): readonly WorkflowFault["kind"][] =>
	KINDS.filter((kind) => Boolean(options[kind]));

/** @throws SKEIN_CONFIG_INVALID */
export function checkWorkflowOptions(options: WorkflowExploreOptions): void {
	const invalid = (why: string): SkeinError => new SkeinError("SKEIN_CONFIG_INVALID", `explore: workflows${why}`);
	if (typeof options !== "object" || options === null) throw invalid(" must be an object, such as { deploy: true }");
	const { deploy = false, cancel = false, skipTime = false, downtime = 0, cache = "warm", ...others } = options;
	const [unknown] = Object.keys(others);
	if (unknown !== undefined) throw invalid(` has no option "${unknown}"; it has ${WORKFLOW_OPTIONS.join(", ")}`);
	for (const [name, value] of Object.entries({ deploy, cancel, skipTime }))
		if (typeof value !== "boolean") throw invalid(`.${name} must be true or false, not ${value}`);
	if (cache !== "warm" && cache !== "cold") throw invalid(`.cache must be "warm" or "cold", not ${cache}`);
	parseDuration(downtime, "explore: workflows.downtime");
}

export class WorkflowFaults {
	readonly kinds: readonly WorkflowFault["kind"][];
	readonly injected: WorkflowFault[] = [];
	/** The callbacks of `World.onDeploy`. */
	readonly deployCallbacks: (() => void)[] = [];
	readonly #cluster: SimulatedCluster;
	readonly #log: RunLog;
	readonly #maxDowntimeMs: number;

	constructor(cluster: SimulatedCluster, log: RunLog, options: WorkflowExploreOptions) {
		this.kinds = kindsOf(options);
		this.#cluster = cluster;
		this.#log = log;
		this.#maxDowntimeMs = parseDuration(options.downtime ?? 0, "downtime");
	}

	/** Resolves when the fault is over. @param choice from 0 to 1. It selects the run, or the length of the downtime */
	inject(kind: WorkflowFault["kind"], choice: number): Promise<void> {
		if (kind === "cancel") return this.#cancel(choice);
		this.injected.push({ kind });
		return kind === "deploy" ? this.#deploy() : this.#downtime(choice);
	}

	#deploy(): Promise<void> {
		this.#log.recordOutage("all nodes are shut down for a deploy");
		return this.#cluster.deploy(() => {
			for (const change of this.deployCallbacks) change();
		});
	}

	async #downtime(choice: number): Promise<void> {
		const cluster = this.#cluster;
		// Half of the lengths are spread over all orders of magnitude, and the others are near the maximum.
		const durationMs = Math.floor(choice < 0.5 ? this.#maxDowntimeMs ** (2 * choice) : this.#maxDowntimeMs * choice);
		const simulated = Math.min(durationMs, MAX_SIMULATED_DOWNTIME_MS);
		this.#log.recordOutage(`all nodes are killed, and are down for ${describeTime(durationMs)}`);
		for (const node of cluster.names) cluster.kill(node);
		await wait(cluster.outside, simulated);
		cluster.downtime(durationMs - simulated);
	}

	async #cancel(choice: number): Promise<void> {
		const { runs } = this.#cluster;
		const open = await runs.openRuns();
		const roots = open.filter(({ parent, cron }) => parent === undefined && cron === undefined);
		const run = roots[Math.floor(choice * roots.length)];
		if (run === undefined || !(await runs.cancel(run.id))) return;
		this.injected.push({ kind: "cancel", run: run.id });
		this.#log.record(`a ${run.status} run of ${shortName(run.function)} is cancelled`, false);
	}
}

const UNITS = Object.entries({ days: 86_400_000, hours: 3_600_000, minutes: 60_000, seconds: 1_000 });

function describeTime(milliseconds: number): string {
	const [unit, size] = UNITS.find(([, one]) => milliseconds >= 2 * one) ?? ["ms", 1];
	return `${Math.round(milliseconds / size)} ${unit}`;
}
