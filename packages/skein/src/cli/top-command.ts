/** `skein top`: what is wrong now, and then the nodes, maps and functions that are busiest, by their rates over the last second. */
import { type NodeView, realClock, wait } from "@skein/kernel";
import { isInternalFunction } from "@skein/runtime/seam";
import {
	askAround,
	type ClusterMap,
	describeHealthy,
	findChanges,
	findProblems,
	inspectCluster,
	mergeMaps,
	type Report,
	type TaskSnapshot,
} from "@skein/telemetry/introspection";
import { askCluster, CLUSTER_FLAGS } from "./ask-cluster.js";
import { parseFlags, UsageError } from "./parse-flags.js";
import { eachSecond, printTable, writeHeld, writeTime } from "./printing.js";
import { complain } from "./task-commands.js";
import { plainText, print, printJson } from "./terminal.js";

const USAGE =
	"usage: skein top [options]; with --json, or if the output is not a terminal, it samples for one second and prints once";
/** Rows of each table. */
const MAX_ROWS = 20;
const SAMPLE_INTERVAL_MS = 1_000;

interface Sample {
	readonly at: number;
	readonly snapshots: readonly TaskSnapshot[];
}

export async function topCommand(args: string[]): Promise<number> {
	const { flags, positionals } = parseFlags(args, CLUSTER_FLAGS, USAGE);
	if (positionals.length > 0) throw new UsageError(`unexpected "${positionals[0]}"\n${USAGE}`);
	return askCluster(flags, async (response) => {
		const { runtime } = response;
		const takeSample = async () => ({ ...(await inspectCluster(runtime, { most: 0 })), at: realClock.now() });
		let before = await takeSample();
		// The first rates are those of a second, too.
		if (response.nodes.length > 0) await wait(realClock, SAMPLE_INTERVAL_MS);
		return eachSecond(process.stdout.isTTY && flags.json !== true, async () => {
			const [now, { answers }] = await Promise.all([takeSample(), askAround<Report>(runtime, "$skein/report")]);
			const activity = measureActivity(runtime.nodes().slice(1), before, now);
			const [problems, changes, maps] = [findProblems(answers), findChanges(answers), mergeMaps(answers)];
			before = now;
			if (flags.json === true) {
				printJson({ troubles: problems, changes, ...activity, maps }, 2);
				return complain(response, now);
			}
			for (const { text, remedy } of problems) print(plainText(`! ${text}${remedy ? ` Suggestion: ${remedy}.` : ""}`));
			if (problems.length === 0 && answers.length > 0) print(describeHealthy(answers));
			for (const { text } of changes) print(plainText(`> ${text}`));
			print();
			printNodes(activity);
			printMaps(maps);
			printFunctions(activity);
			return complain(response, now);
		});
	});
}

interface Activity {
	readonly running: number;
	readonly waiting: number;
	/** The busiest come first, in both lists. */
	readonly nodes: readonly NodeActivity[];
	readonly functions: readonly FunctionActivity[];
}

interface NodeActivity extends Pick<NodeView, "name" | "threads" | "running" | "capacity" | "free"> {
	readonly state: "draining" | "busy" | "ready";
	readonly callsPerSecond: number;
}

interface FunctionActivity extends Count {
	readonly function: string;
	readonly okPerSecond: number;
	readonly failedPerSecond: number;
}

function measureActivity(views: readonly NodeView[], before: Sample, now: Sample): Activity {
	const seconds = (now.at - before.at) / 1000;
	const rate = (later: number, earlier = later): number => Math.max(0, later - earlier) / seconds;
	const completed = (sample: Sample, name: string): number | undefined =>
		sample.snapshots.find(({ by }) => by === name)?.metrics.completed;
	const nodes = views.map(({ name, threads, running, capacity, free, draining, busy }): NodeActivity => {
		const callsPerSecond = rate(completed(now, name) ?? 0, completed(before, name));
		const state = draining ? "draining" : busy === true ? "busy" : "ready";
		return { name, state, threads, running, callsPerSecond, capacity, free };
	});
	const then = countFunctions(before.snapshots);
	const functions = [...countFunctions(now.snapshots)].map(([name, count]): FunctionActivity => {
		const { ok = 0, failed = 0 } = then.get(name) ?? {};
		return { function: name, ...count, okPerSecond: rate(count.ok, ok), failedPerSecond: rate(count.failed, failed) };
	});
	const recent = (one: FunctionActivity): number => one.okPerSecond + one.failedPerSecond;
	return {
		running: nodes.reduce((sum, { running }) => sum + running, 0),
		waiting: now.snapshots.reduce((sum, { pending }) => sum + pending, 0),
		nodes: nodes.sort((one, other) => other.running - one.running),
		functions: functions.sort(
			(one, other) => recent(other) - recent(one) || other.open - one.open || other.ok - one.ok,
		),
	};
}

function printNodes({ nodes, running, waiting }: Activity): void {
	print(`${nodes.length} ${nodes.length === 1 ? "node" : "nodes"}, ${running} running, ${waiting} waiting\n`);
	printTable(
		nodes.slice(0, MAX_ROWS).map((node) => ({
			node: node.name,
			threads: String(node.threads),
			running: String(node.running),
			"calls/s": node.callsPerSecond.toFixed(0),
			...writeHeld(node),
			state: node.state,
		})),
	);
}

function printMaps(maps: readonly ClusterMap[]): void {
	if (maps.length > 0) print();
	printTable(
		maps
			.slice(0, MAX_ROWS)
			.map(({ function: name, by, inTask, state, done, total, failed, rate, elapsed, remaining, detail }) => ({
				map: detail ? `${name}: ${detail}` : name,
				by: inTask ? `a task on ${by}` : by,
				state,
				done: total === undefined ? "-" : `${done >= total ? 100 : Math.floor((done * 100) / total)}%`,
				items: `${done}/${total ?? "?"}`,
				failed: String(failed),
				"items/s": rate > 0 && rate < 10 ? rate.toPrecision(2) : rate.toFixed(0),
				elapsed: writeTime(elapsed),
				left: remaining === undefined ? "-" : writeTime(remaining),
			})),
	);
}

function printFunctions({ functions }: Activity): void {
	if (functions.length > 0) print();
	printTable(
		functions.slice(0, MAX_ROWS).map((one) => ({
			function: one.function,
			open: String(one.open),
			"ok/s": one.okPerSecond.toFixed(0),
			"failed/s": one.failedPerSecond.toFixed(0),
			ok: String(one.ok),
			failed: String(one.failed),
		})),
	);
}

interface Count {
	open: number;
	ok: number;
	/** Calls with any outcome but success. */
	failed: number;
}

/** The calls of all programs together, by function. */
function countFunctions(snapshots: readonly TaskSnapshot[]): Map<string, Count> {
	const all = new Map<string, Count>();
	for (const { function: name, open, ok, threw, cancelled, lost } of snapshots.flatMap(
		({ metrics }) => metrics.functions,
	)) {
		// Nodes of 0.3.0 report these, too.
		if (isInternalFunction(name)) continue;
		const count = all.get(name) ?? { open: 0, ok: 0, failed: 0 };
		count.open += open;
		count.ok += ok;
		count.failed += threw + cancelled + lost;
		all.set(name, count);
	}
	return all;
}
