/**
 * `skein cluster` runs nodes on this machine until they are stopped, runs programs on them, and injects faults to test them.
 */
import { fork } from "node:child_process";
import { once } from "node:events";
import { closeSync, createReadStream, fstatSync, mkdirSync, openSync, readFileSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { text } from "node:stream/consumers";
import { isAlive, KeepAlive, mainScript, parseDuration, realClock, realRandom, wait } from "@skein/kernel";
import { Runtime } from "@skein/runtime";
import { loadConfig } from "@skein/runtime/config";
import { parseValue } from "../internal/parse-value.js";
import { printResult } from "./call-command.js";
import { causeFaults, FAULTS } from "./cause-faults.js";
import { clusterLog, refuseSecondCluster, removeClusterFiles, requireCluster } from "./cluster-file.js";
import { reportIgnored } from "./ignored-arguments.js";
import { superviseCluster } from "./local-cluster.js";
import { type FlagValues, parseFlags, UsageError, unknownArgument, wholeNumber } from "./parse-flags.js";
import { printTable } from "./printing.js";
import { stopRequested } from "./stop-requested.js";
import { sendStop } from "./stop-signal.js";
import { print, printError, printJson } from "./terminal.js";

const FLAGS = {
	nodes: { type: "string", help: "start: number of node processes; default 5" },
	entry: { type: "string", help: "start: module with the functions that the nodes serve" },
	json: { type: "boolean", help: "status, inject, bench: print JSON" },
	energy: { type: "string", help: "inject: how many hops a piece may travel; default 8" },
	replicas: { type: "string", help: "inject: how many nodes compute each piece and vote on it; default 1" },
	kill: {
		type: "string",
		help: "chaos: nodes to kill, as a percentage, a number or names; default 30% if no other fault is given",
	},
	freeze: { type: "string", help: "chaos: nodes to freeze for a while" },
	slow: { type: "string", help: "chaos: nodes to slow to a fifth of their speed for a while" },
	partition: { type: "string", help: "chaos: nodes to partition from the others for a while" },
	corrupt: { type: "string", help: "chaos: nodes that return wrong results for jobs for a while" },
	seed: { type: "string", help: "chaos: random seed, to choose the same nodes and times again" },
	replay: { type: "string", help: "chaos: replay the faults of a failed explore() run, given its seed" },
	for: {
		type: "string",
		help: "chaos: period in which all faults start and end, or with --replay how long to wait for a call; default 5s. bench: duration of each measurement; default 3s",
	},
} as const;

/** The interval at which to poll whether a process has exited. */
const POLL_MS = 50;

const USAGE = `usage: skein cluster start [--nodes 10] [--entry app.ts]
       skein cluster status [--json]
       skein cluster inject word-count <file or directory> [--replicas 3] [--json]
       skein cluster inject my-job.ts [input] [--replicas 3] [--json]; the input is JSON or plain text
       skein cluster chaos [--kill 30%] [--freeze 2] [--slow node-1] [--partition 2] [--corrupt 1] [--seed 7] [--for 5s]
       skein cluster chaos --replay <seed> [--for 5s]
       skein cluster bench [--for 3s] [--json]
       skein cluster stop`;

const VERBS: Readonly<Record<string, (rest: readonly string[], flags: FlagValues) => Promise<void> | void>> = {
	start,
	status,
	inject,
	chaos,
	bench,
	stop,
	// `start` starts this command in the background.
	keep: (_, { nodes, entry }) => superviseCluster(Number(nodes), entry as string | undefined),
};

const OWN_FLAGS: Readonly<Record<string, readonly string[]>> = {
	start: ["nodes", "entry"],
	status: ["json"],
	inject: ["energy", "replicas", "json"],
	chaos: [...FAULTS, "seed", "replay", "for"],
	bench: ["for", "json"],
	stop: [],
};

export async function clusterCommand(args: string[]): Promise<number> {
	const parsed = parseFlags(args, FLAGS, USAGE);
	const { flags, positionals } = parsed;
	const [verb = "", ...rest] = positionals;
	if (verb === "") throw new UsageError(`what?\n${USAGE}`);
	if (!Object.hasOwn(VERBS, verb)) throw unknownArgument(verb, Object.keys(VERBS), USAGE);
	reportIgnored(`cluster ${verb}`, parsed, { flags: OWN_FLAGS[verb], extra: verb === "inject" ? [] : rest });
	await VERBS[verb]!(rest, flags);
	return 0;
}

async function start(_: readonly string[], flags: FlagValues): Promise<void> {
	const nodes = wholeNumber(flags.nodes, "nodes") ?? 5;
	if (nodes === 0) throw new UsageError("a cluster needs at least one node");
	refuseSecondCluster();
	const entry = flags.entry === undefined ? [] : ["--entry", resolve(flags.entry as string)];
	mkdirSync(dirname(clusterLog()), { recursive: true });
	const log = openSync(clusterLog(), "w");
	const keeper = fork(mainScript()!, ["cluster", "keep", "--nodes", String(nodes), ...entry], {
		stdio: ["ignore", log, log, "ipc"],
		detached: true,
	});
	closeSync(log);
	const isReady = await Promise.race([
		once(keeper, "message").then(() => true),
		once(keeper, "exit").then(() => false),
	]);
	if (!isReady) {
		// The files may be those of another start that has finished meanwhile.
		refuseSecondCluster();
		const logText = readFileSync(clusterLog(), "utf8").trim();
		removeClusterFiles();
		throw new UsageError(`the cluster did not start: ${logText}`);
	}
	keeper.disconnect();
	keeper.unref();
	print(`${nodes} nodes are running; their output is in ${clusterLog()}`);
}

function status(_: readonly string[], flags: FlagValues): void {
	const { nodes } = requireCluster();
	const rows = nodes.map((node) => ({ ...node, runs: node.pid !== undefined && isAlive(node.pid) }));
	if (flags.json === true) printJson(rows);
	else
		printTable(
			rows.map(({ name, pid, runs, address }) => ({
				node: name,
				process: String(pid),
				runs: runs ? "yes" : "no",
				address,
			})),
		);
}

async function inject([name, input, ...more]: readonly string[], flags: FlagValues): Promise<void> {
	const isOwn = name !== undefined && /\.[cm]?[jt]sx?$/.test(name);
	if (more.length > 0 || !(isOwn || (name === "word-count" && input !== undefined))) {
		throw new UsageError(
			`the job must be word-count, with a file or directory, or a file that exports your own job\n${USAGE}`,
		);
	}
	const options = {
		energy: wholeNumber(flags.energy, "energy") ?? 8,
		replicas: wholeNumber(flags.replicas, "replicas") ?? 1,
	};
	if (isOwn) {
		requireCluster();
		const { importJob, injectJob } = await import("./cluster-jobs.js");
		const job = await importJob(name);
		await withCluster(async (runtime) => {
			const given = { file: name, job, input: input === undefined ? undefined : parseValue(input) };
			printResult(await injectJob(runtime, given, options), flags.json === true);
		});
		return;
	}
	const { diffuse, wordCount } = await import("@skein/mesh");
	await withCluster(async (runtime) => {
		const counts = await runtime.run(() => diffuse(wordCount, input!, options));
		const sorted = [...counts].sort(([a, n], [b, m]) => m - n || (a < b ? -1 : 1));
		if (flags.json === true) printJson(Object.fromEntries(sorted));
		else print(sorted.map(([word, count]) => `${String(count).padStart(8)} ${word}`).join("\n"));
	});
}

async function bench(_: readonly string[], flags: FlagValues): Promise<void> {
	const time = parseDuration((flags.for as string | undefined) ?? "3s", "--for");
	const { benchCluster } = await import("./cluster-jobs.js");
	await withCluster(async (runtime) => {
		const names = requireCluster().nodes.map(({ name }) => name);
		const rows = await benchCluster(runtime, names, time);
		if (flags.json === true) printJson(rows);
		else
			printTable(
				rows.map(({ what, perSecond, unit, half, most }) => ({
					what,
					"per second": `${perSecond.toLocaleString("en", { maximumFractionDigits: unit === "MB" ? 1 : 0 })} ${unit}`,
					median: half === undefined ? "" : `${half.toFixed(2)} ms`,
					p99: most === undefined ? "" : `${most.toFixed(2)} ms`,
				})),
			);
	});
}

/** Joins the local cluster as a program that runs nothing itself. */
async function withCluster(use: (runtime: Runtime) => Promise<void>): Promise<void> {
	const addresses = requireCluster().nodes.map(({ address }) => address);
	const { split: _, ...config } = await loadConfig({ file: undefined });
	const runtime = new Runtime({
		...config,
		control: undefined,
		health: undefined,
		// The output is for the result alone.
		logs: undefined,
		listen: undefined,
		discovery: { ...config.discovery, static: addresses },
		node: { ...config.node, name: `skein-inject-${process.pid}` },
		pool: { ...config.pool, threads: 0 },
	});
	try {
		await runtime.ready;
		await use(runtime);
	} finally {
		await runtime.shutdown();
	}
}

async function chaos(_: readonly string[], flags: FlagValues): Promise<void> {
	requireCluster();
	const { createSeededRandom } = await import("@skein/simulator");
	const {
		kill,
		freeze,
		slow,
		partition,
		corrupt,
		for: time = "5s",
	} = flags as Readonly<Record<string, string | undefined>>;
	if (typeof flags.replay === "string") {
		const other = [...FAULTS, "seed"].find((name) => flags[name] !== undefined);
		if (other !== undefined)
			throw new UsageError(`--replay brings its own faults, so it cannot be combined with --${other}`);
		const { faultsOf, replayFaults } = await import("./replay-faults.js");
		const faults = faultsOf(flags.replay);
		const plan = { time: parseDuration(time, "--for"), clock: realClock, stopped: stopRequested() };
		return withCluster((runtime) => replayFaults(runtime, faults, plan));
	}
	const seed = wholeNumber(flags.seed, "seed") ?? Math.floor(realRandom.next() * 1e9);
	const others = { freeze, slow, partition, corrupt };
	const isOnlyKilling = Object.values(others).every((nodes) => nodes === undefined);
	print(`seed ${seed}`);
	await causeFaults({
		wanted: { kill: kill ?? (isOnlyKilling ? "30%" : undefined), ...others },
		time: parseDuration(time, "--for"),
		clock: realClock,
		random: createSeededRandom(seed),
		stopped: stopRequested(),
	});
}

async function stop(): Promise<void> {
	const { keeper, nodes } = requireCluster();
	// The supervisor process removes the log, so nobody else would see the warnings of nodes that stop.
	const log = openSync(clusterLog(), "a+");
	const { size } = fstatSync(log);
	if (!(await sendStop(keeper))) {
		closeSync(log);
		// Windows reuses process ids quickly, so the supervisor's may belong to another program by now.
		if (nodes.some(({ pid }) => pid !== undefined && isAlive(pid)))
			throw new UsageError(
				`process ${keeper} cannot be asked to stop; end it if it is the cluster's supervisor, or else remove .skein/cluster.json`,
			);
		removeClusterFiles();
		return print("the cluster had already ended");
	}
	const alive = new KeepAlive();
	alive.hold();
	while (isAlive(keeper)) await wait(realClock, POLL_MS);
	alive.close();
	const output = (await text(createReadStream("", { fd: log, start: size }))).trimEnd();
	if (output !== "") printError(output);
	print(`${nodes.length} nodes stopped`);
}
