/** `skein tasks` and `skein logs` show the tasks of a cluster and what they write. */
import type { LogLine } from "@skein/kernel";
import type { EndedTask, TaskFilter, TaskView } from "@skein/runtime";
import { callAt } from "@skein/runtime/seam";
import { inspectCluster, readLogs, type TaskSnapshot } from "@skein/telemetry/introspection";
import { askCluster, CLUSTER_FLAGS, type ClusterResponse } from "./ask-cluster.js";
import { type FlagValues, parseFlags, UsageError, wholeNumber } from "./parse-flags.js";
import { eachSecond, printTable, writeBytes, writeTime } from "./printing.js";
import { exitOnOutputError } from "./standard-output.js";
import { stopRequested } from "./stop-requested.js";
import { plainText, print, printError, printJson } from "./terminal.js";

const TASKS_FLAGS = {
	function: { type: "string", help: "only functions whose id contains this text" },
	node: { type: "string", help: "only tasks placed on this node" },
	state: { type: "string", help: "waiting, running, ok, threw, cancelled or lost" },
	most: { type: "string", help: "the maximum number of unfinished tasks, and of finished tasks; default 20" },
	watch: { type: "boolean", help: "refresh every second until Ctrl+C; with --json, print one line per second" },
	...CLUSTER_FLAGS,
} as const;

const TASKS_USAGE = "usage: skein tasks [options]";
/** What the API calls `pending` is waiting for a node. */
const STATES = ["waiting", "running", "ok", "threw", "cancelled", "lost"] as const;

interface Row extends Omit<TaskView, "status">, Partial<Pick<EndedTask, "ran" | "received" | "error">> {
	readonly state: (typeof STATES)[number];
	/** Name of the node whose program, or task, made the call. */
	readonly by: string;
}

/** `skein tasks` lists what the programs of a cluster have called: what runs, what waits, and what finished recently. */
export async function tasksCommand(args: string[]): Promise<number> {
	const { flags, positionals } = parseFlags(args, TASKS_FLAGS, TASKS_USAGE);
	if (positionals.length > 0) throw new UsageError(`unexpected "${positionals[0]}"\n${TASKS_USAGE}`);
	const filter = readFilter(flags);
	return askCluster(flags, (response) =>
		eachSecond(flags.watch === true, async () => {
			const { snapshots, ...others } = await inspectCluster(response.runtime, filter);
			if (flags.json === true) printTasksAsJson(snapshots, filter, flags.watch === true);
			else printTasks(snapshots, filter);
			return complain(response, others);
		}),
	);
}

/** @throws UsageError */
function readFilter(flags: FlagValues): TaskFilter & { readonly most: number } {
	const state = flags.state as Row["state"] | undefined;
	if (state !== undefined && !STATES.includes(state))
		throw new UsageError(`--state must be one of ${STATES.join(", ")}, not "${state}"`);
	return {
		most: wholeNumber(flags.most, "most") ?? 20,
		...(flags.function === undefined ? {} : { function: flags.function as string }),
		...(flags.node === undefined ? {} : { node: flags.node as string }),
		...(state === undefined ? {} : { status: state === "waiting" ? "pending" : state }),
	};
}

/** Unfinished tasks, oldest first, and then finished tasks, newest first. */
function rowsOf(snapshots: readonly TaskSnapshot[], most: number): Row[] {
	const open = snapshots.flatMap(({ by, tasks }) => tasks.map((task) => ({ by, ...task })));
	const ended = snapshots.flatMap(({ by, ended }) => ended.map((task) => ({ by, ...task })));
	const shown = [
		...open.sort((one, other) => other.age - one.age).slice(0, most),
		...ended.sort((one, other) => one.age - other.age).slice(0, most),
	];
	return shown.map(({ status, ...task }) => ({ state: status === "pending" ? "waiting" : status, ...task }));
}

const sum = (snapshots: readonly TaskSnapshot[], key: "running" | "pending"): number =>
	snapshots.reduce((all, one) => all + one[key], 0);

function printTasksAsJson(snapshots: readonly TaskSnapshot[], { most }: { most: number }, isLine: boolean): void {
	const all = {
		running: sum(snapshots, "running"),
		waiting: sum(snapshots, "pending"),
		tasks: rowsOf(snapshots, most),
	};
	printJson(all, isLine ? undefined : 2);
}

function printTasks(snapshots: readonly TaskSnapshot[], { most }: { most: number }): void {
	print(`${sum(snapshots, "running")} running, ${sum(snapshots, "pending")} waiting`);
	printTable(
		rowsOf(snapshots, most).map(({ state, node = "-", waited, ran, age, received, ...task }) => ({
			state,
			function: task.function,
			node,
			waited: writeTime(waited),
			ran: state === "waiting" ? "-" : writeTime(ran ?? age - waited),
			arguments: writeBytes(task.sent),
			result: state === "ok" ? writeBytes(received ?? 0) : "-",
			by: task.by,
			task: task.id,
			"progress, error": task.error ?? String(task.progress ?? ""),
		})),
	);
}

/** Reports the nodes that did not respond. Returns the exit code: 1 if no node was reached. */
export function complain(
	{ missing, nodes, silence }: ClusterResponse,
	{ silent, denials }: Pick<Awaited<ReturnType<typeof inspectCluster>>, "silent" | "denials">,
): number {
	for (const reason of missing) printError(reason);
	for (const name of silent) printError(`node ${plainText(name)} did not respond`);
	for (const reason of denials) printError(reason);
	if (nodes.length === 0) printError(silence);
	return nodes.length === 0 ? 1 : 0;
}

const LOGS_FLAGS = {
	follow: { type: "boolean", help: "keep printing new lines until Ctrl+C" },
	node: { type: "string", help: "only lines from this node" },
	task: { type: "string", help: "only lines from this task" },
	...CLUSTER_FLAGS,
} as const;
const LOGS_USAGE = "usage: skein logs [options]; nodes retain logs if `logs` is set in their configuration";

/** `skein logs` prints what the tasks of a cluster write, from all nodes that retain it. */
export async function logsCommand(args: string[]): Promise<number> {
	const { flags, positionals } = parseFlags(args, LOGS_FLAGS, LOGS_USAGE);
	if (positionals.length > 0) throw new UsageError(`unexpected "${positionals[0]}"\n${LOGS_USAGE}`);
	exitOnOutputError();
	return askCluster(flags, async ({ runtime, nodes, missing, silence }) => {
		for (const reason of missing) printError(reason);
		const asked = nodes.filter(({ name }) => flags.node === undefined || name === flags.node);
		if (asked.length === 0) {
			printError(nodes.length === 0 ? silence : `no node "${String(flags.node)}" has responded`);
			return 1;
		}
		const show = (text: string): void => {
			const line = JSON.parse(text) as LogLine;
			if (flags.task === undefined || line.taskId === flags.task) print(flags.json === true ? text : write(line));
		};
		const streams = asked.map(({ name }) =>
			callAt({ node: name }, undefined, runtime.place()).spawnStream(readLogs, flags.follow === true),
		);
		let isOver = false;
		void stopRequested().then(() => {
			isOver = true;
			for (const stream of streams) stream.abort();
		});
		const read = async (stream: (typeof streams)[number]): Promise<boolean> => {
			try {
				for await (const text of stream) show(text);
				return true;
			} catch (error) {
				if (!isOver) printError((error as Error).message);
				return isOver;
			}
		};
		const ends = await Promise.all(streams.map(read));
		return ends.includes(true) ? 0 : 1;
	});
}

const write = ({ time, level, node, function: name = "", taskId = "", message }: LogLine): string =>
	[time.slice(11, 23), level.padEnd(5), node, name, taskId, message].filter(Boolean).map(plainText).join("  ");
