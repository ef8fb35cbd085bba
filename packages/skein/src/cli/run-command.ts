/**
 * `skein run` runs a program with the macro applied. With `--nodes` it also runs node processes for as long
 * as the program runs.
 */
import { existsSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { resolveModulePath } from "@skein/kernel";
import { CONFIG_FILES, loadConfig, runFileSetting } from "@skein/runtime/config";
import { startLocalCluster } from "./local-cluster.js";
import { envFilesOf, loadEnvFiles, type NodeFlags, takeNodeFlags } from "./node-flags.js";
import { configFlags, listOf, noFile, parseFlags, UsageError, wholeNumber } from "./parse-flags.js";
import type { RunLog } from "./run-log.js";
import { listenForStop, runProgram, type StopSignals } from "./run-program.js";
import { printError } from "./terminal.js";

const FLAGS = {
	nodes: { type: "string", help: "number of node processes to start with the program; default 0" },
	transport: {
		type: "string",
		help: "how to reach the nodes: unix (default), tcp, nats://host:port or memory (in the program's own process)",
	},
	dashboard: { type: "boolean", help: "serve the dashboard for the program and its nodes, and print its address" },
	watch: { type: "boolean", help: "restart the program and its nodes when a file that they load changes" },
	"watch-path": { type: "string", multiple: true, help: "also watch this file or directory; implies --watch" },
	profile: { type: "boolean", help: "write a CPU profile of all threads and nodes, and print the hottest functions" },
	"profile-out": { type: "string", help: "the file for --profile; default skein-<time>.cpuprofile" },
	"inspect-threads": {
		type: "boolean",
		help: "with --inspect or --inspect-brk: keep tasks in worker threads, for debuggers that attach to those",
	},
	...configFlags(),
} as const;

/** The address of the dashboard if the configuration names no control address. */
const DASHBOARD = "127.0.0.1:7400";

const USAGE = "usage: skein run app.ts [options] [flags of Node.js] [-- arguments of the program]";

/** The parsed command line. */
interface Run {
	readonly entry: string;
	readonly args: readonly string[];
	readonly nodes: number;
	readonly transport: string;
	readonly config: string | undefined;
	readonly hasDashboard: boolean;
	readonly nodeFlags: Pick<NodeFlags, "program" | "nodes">;
	/** Undefined without `--profile`. */
	readonly profile: { readonly out: string | undefined } | undefined;
}

export async function runCommand(args: string[]): Promise<number> {
	const split = args.indexOf("--");
	const nodeFlags = takeNodeFlags(split < 0 ? args : args.slice(0, split), Object.keys(FLAGS));
	const { flags, positionals } = parseFlags(nodeFlags.others, FLAGS, USAGE);
	const [file, ...rest] = positionals;
	if (file === undefined || rest.length > 0)
		throw new UsageError(`${file === undefined ? "missing program" : `unexpected "${rest[0]}"`}\n${USAGE}`);
	const config = flags.config as string | undefined;
	for (const path of [file, config]) if (path !== undefined && !existsSync(path)) throw noFile(resolve(path));
	const isDebugged = nodeFlags.program.some((flag) => /^--inspect(?:-brk|-wait)?(?:=|$)/.test(flag));
	const out = flags["profile-out"] as string | undefined;
	const plain: Run = {
		entry: resolveModulePath(file),
		args: split < 0 ? [] : args.slice(split + 1),
		nodes: wholeNumber(flags.nodes, "nodes") ?? 0,
		// A debugger attaches to one process.
		transport: (flags.transport as string | undefined) ?? (isDebugged ? "memory" : "unix"),
		config,
		hasDashboard: flags.dashboard === true,
		nodeFlags,
		profile: flags.profile === true || out !== undefined ? { out } : undefined,
	};
	const run = isDebugged ? forDebugger(plain, flags["inspect-threads"] === true) : plain;
	// The listener by which a profiled program exits at Ctrl+C cannot run while its main thread is blocked.
	const stop = listenForStop(run.profile !== undefined);
	try {
		const paths = listOf(flags["watch-path"]);
		return await (flags.watch === true || paths.length > 0 ? runWatched(run, stop, paths) : runOnce(run, { stop }));
	} finally {
		await stop.close();
	}
}

function forDebugger(run: Run, keepsThreads: boolean): Run {
	if (run.nodes > 0 && run.transport !== "memory")
		printError("skein: the debugger does not reach tasks in node processes; leave out --transport to debug them");
	if (keepsThreads) return run;
	return withFlags(run, { program: [`--import=${new URL("./debug-tasks.js", import.meta.url).href}`], nodes: [] });
}

const withFlags = (run: Run, { program, nodes }: Run["nodeFlags"]): Run => ({
	...run,
	nodeFlags: { program: [...run.nodeFlags.program, ...program], nodes: [...run.nodeFlags.nodes, ...nodes] },
});

async function runWatched(run: Run, stop: StopSignals, paths: readonly string[]): Promise<number> {
	const { watchRun } = await import("./watch-run.js");
	const config = run.config ?? process.env.SKEIN_CONFIG;
	const settings = [...(config === undefined ? CONFIG_FILES : [config]), "package.json", "tsconfig.json"];
	const inherited = { ...process.env };
	return watchRun({
		paths: [run.entry, ...settings, ...envFilesOf(run.nodeFlags.program), ...paths].map((path) => resolve(path)),
		roots: [...new Set([dirname(run.entry), process.cwd()])],
		isStopping: () => stop.received !== undefined,
		run(log, restart) {
			// Variables that are set take precedence over those of an edited `--env-file`.
			for (const name of Object.keys(process.env)) if (!(name in inherited)) delete process.env[name];
			return runOnce(run, { stop, log, restart });
		},
	});
}

interface RunControl {
	readonly stop: StopSignals;
	readonly log?: RunLog;
	readonly restart?: AbortSignal;
	/** Gets the names of the processes, by their ids. */
	readonly processes?: Map<number, string>;
}

async function runOnce(run: Run, control: RunControl): Promise<number> {
	if (run.profile === undefined) return runWithNodes(run, control);
	const { profileRun } = await import("./profile-run.js");
	return profileRun({ out: run.profile.out, log: control.log }, ({ nodeFlags, ...more }) =>
		runWithNodes(withFlags(run, nodeFlags), { ...control, ...more }),
	);
}

async function runWithNodes(run: Run, { stop, log, restart, processes }: RunControl): Promise<number> {
	const { entry, args, nodes, transport, config, hasDashboard, nodeFlags } = run;
	loadEnvFiles(nodeFlags.program);
	Object.assign(process.env, log?.environment);
	const settings = hasDashboard ? await loadConfig({ file: config }) : undefined;
	if (settings !== undefined) process.env.SKEIN_LOGS = settings.logs ?? "text";
	const signal = restart === undefined ? stop.requested : AbortSignal.any([stop.requested, restart]);
	const options = { entry, args, nodes, transport, config, nodeFlags: nodeFlags.nodes, signal };
	const cluster = nodes === 0 ? undefined : await startLocalCluster(options);
	const surroundings = cluster?.surroundings;
	let code: number;
	try {
		const runSettings = {
			...cluster?.environment,
			...(surroundings === undefined ? {} : runFileSetting("writeSurroundings", surroundings, 3)),
			// A program without nodes of its own uses the nodes that are on the server.
			...(nodes === 0 && transport.startsWith("nats://") ? { SKEIN_DISCOVERY_STATIC: transport } : {}),
			...(config === undefined ? {} : { SKEIN_CONFIG: resolve(config) }),
			...(settings === undefined ? {} : { SKEIN_CONTROL: settings.control ?? DASHBOARD }),
		};
		const env = { ...process.env, SKEIN_ORDERS: JSON.stringify(runSettings) };
		const onStart = (pid: number): void => void processes?.set(pid, "program");
		code = await runProgram({ entry, args, nodeFlags: nodeFlags.program, env, surroundings, restart, onStart }, stop);
	} finally {
		for (const [at, { pid }] of cluster?.nodes.entries() ?? [])
			if (pid !== undefined) processes?.set(pid, `node-${at + 1}`);
		await cluster?.stop();
	}
	return code === 0 && cluster?.hasLostWrite === true ? 1 : code;
}
