/**
 * `skein run` runs a program with the macro applied. With `--nodes` it also runs node processes beside it for as long
 * as the program runs.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { constants } from "node:os";
import { resolve } from "node:path";
import { realClock } from "@skein/kernel";
import { loadConfig, surroundingsOrder } from "@skein/runtime/config";
import { startLocalCluster } from "./local-cluster.js";
import { loadEnvFiles, takeNodeFlags } from "./node-flags.js";
import { configFlags, noFile, parseFlags, UsageError, wholeNumber } from "./parse-flags.js";
import { npmEnds } from "./told-to-stop.js";

const FLAGS = {
	nodes: { type: "string", help: "node processes to start beside the program; default 0" },
	transport: {
		type: "string",
		help: "how they are reached: unix (default), tcp, nats://host:port or memory (in the program's own process)",
	},
	dashboard: { type: "boolean", help: "show the program and its nodes in a browser; the address is printed" },
	...configFlags(),
} as const;

/** The address of the dashboard if the configuration names no control address. */
const DASHBOARD = "127.0.0.1:7400";

const USAGE = "usage: skein run app.ts [options] [flags of Node.js] [-- arguments of the program]";

export async function runCommand(args: string[]): Promise<number> {
	const split = args.indexOf("--");
	const nodeFlags = takeNodeFlags(split < 0 ? args : args.slice(0, split), Object.keys(FLAGS));
	const { flags, positionals, help } = parseFlags(nodeFlags.others, FLAGS, USAGE);
	if (help !== undefined) {
		console.log(help);
		return 0;
	}
	const [file, ...rest] = positionals;
	if (file === undefined || rest.length > 0)
		throw new UsageError(`${file === undefined ? "which program?" : `unexpected "${rest[0]}"`}\n${USAGE}`);
	const entry = resolve(file);
	if (!existsSync(entry)) throw noFile(entry);
	const nodes = wholeNumber(flags.nodes, "nodes") ?? 0;
	const config = flags.config as string | undefined;
	if (config !== undefined && !existsSync(config)) throw noFile(resolve(config));
	const transport = (flags.transport as string | undefined) ?? "unix";
	loadEnvFiles(nodeFlags.program);
	if (flags.dashboard === true) process.env.SKEIN_LOGS = (await loadConfig({ file: config })).logs ?? "text";
	const witness = new GroupWitness();
	const stopping = stopSignal(witness);
	const program = { entry, args: split < 0 ? [] : args.slice(split + 1) };
	const options = { ...program, nodes, transport, config, nodeFlags: nodeFlags.nodes };
	const cluster = nodes === 0 ? undefined : await startLocalCluster(options);
	const surroundings = cluster?.surroundings;
	try {
		const orders = {
			...cluster?.environment,
			...(surroundings === undefined ? {} : surroundingsOrder("writeSurroundings", surroundings, 3)),
			// A program without nodes of its own uses the nodes that are on the server.
			...(nodes === 0 && transport.startsWith("nats://") ? { SKEIN_DISCOVERY_STATIC: transport } : {}),
			...(config === undefined ? {} : { SKEIN_CONFIG: resolve(config) }),
			...(flags.dashboard === true ? { SKEIN_CONTROL: (await loadConfig({ file: config })).control ?? DASHBOARD } : {}),
		};
		const env = { ...process.env, SKEIN_ORDERS: JSON.stringify(orders) };
		return await runProgram({ ...program, nodeFlags: nodeFlags.program, env, surroundings }, stopping);
	} finally {
		await cluster?.stop();
		await witness.close();
	}
}

interface StopSignal {
	asked: NodeJS.Signals | undefined;
	onAsk: (signal: NodeJS.Signals) => void;
}

/** The program gets each signal once, either from the terminal or from here. The nodes are stopped after it has ended. */
function stopSignal(witness: GroupWitness): StopSignal {
	const stop: StopSignal = { asked: undefined, onAsk: () => undefined };
	void npmEnds().then(() => {
		stop.asked ??= "SIGTERM";
		stop.onAsk("SIGTERM");
	});
	for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
		process.on(signal, async () => {
			stop.asked ??= signal;
			if (!(await witness.saw(signal))) stop.onAsk(signal);
		});
	}
	return stop;
}

interface Program {
	readonly entry: string;
	readonly args: readonly string[];
	readonly nodeFlags: readonly string[];
	readonly env: NodeJS.ProcessEnv;
	/** The file in which it tells the nodes its environment. */
	readonly surroundings: number | undefined;
}

async function runProgram({ entry, args, nodeFlags, env, surroundings }: Program, stop: StopSignal): Promise<number> {
	if (stop.asked !== undefined) return 128 + constants.signals[stop.asked];
	// The loader comes first, so that modules which the flags preload may be TypeScript.
	const loader = ["--import", import.meta.resolve("@skein/macros/register")];
	const child = spawn(process.execPath, [...loader, ...nodeFlags, entry, ...args], {
		stdio: ["inherit", "inherit", "inherit", surroundings ?? "ignore"],
		env,
	});
	stop.onAsk = (signal) => child.kill(signal);
	const over = child.pid === undefined ? undefined : endWithMe(child.pid);
	const [code, signal] = (await once(child, "exit")) as [number | null, NodeJS.Signals | null];
	await over?.();
	if (code !== null) return code;
	return 128 + constants.signals[signal!];
}

/** Asks the program to end, and kills it after three seconds. */
const SCRIPT = `
read -r over && exit
kill -TERM "$1" || exit
for second in 1 2 3; do sleep 1; kill -0 "$1" || exit; done
kill -KILL "$1"
`;

/**
 * Ends a program when this process has ended without stopping it, even after SIGKILL, and even if the program's event
 * loop is blocked. A shell waits at the other end of a pipe, which the system closes when this process ends. If the
 * machine has no shell, nothing does this.
 * @returns a function to call when the program has ended
 */
function endWithMe(pid: number): () => Promise<void> {
	// The shell has a process group of its own, so that ending this process's group does not end it.
	const shell = spawn("sh", ["-c", SCRIPT, "skein-watch", String(pid)], {
		stdio: ["pipe", "ignore", "ignore"],
		detached: true,
	});
	const gone = once(shell, "exit").catch(() => undefined);
	shell.stdin.on("error", () => undefined);
	return async () => {
		shell.stdin.end("over\n");
		await gone;
	};
}

/** How many milliseconds it may take until the end of a process is noticed, even on a busy machine. */
const EXIT_TIMEOUT = 250;

/**
 * Finds out whether a signal was sent to the whole process group, like Ctrl-C in a terminal, or only to this process.
 *
 * Node does not say who sent a signal. So there is a second process in the same group that only waits. If the signal
 * has ended it, the signal was sent to the group. That process reads from this one, and so it ends when this process
 * does.
 */
class GroupWitness {
	#process = start();

	/** This must be called as soon as the signal has arrived. */
	async saw(signal: NodeJS.Signals): Promise<boolean> {
		const witness = this.#process;
		if (witness?.pid === undefined) return false;
		if (witness.signalCode === null && witness.exitCode === null) {
			const waiting = new AbortController();
			const timer = realClock.schedule(EXIT_TIMEOUT, () => waiting.abort());
			await once(witness, "exit", { signal: waiting.signal }).catch(() => undefined);
			timer.cancel();
		}
		if (witness.signalCode !== signal) return false;
		this.#process = start();
		return true;
	}

	async close(): Promise<void> {
		const witness = this.#process;
		this.#process = undefined;
		if (witness?.pid === undefined || witness.exitCode !== null || witness.signalCode !== null) return;
		const ended = once(witness, "exit");
		witness.ref();
		witness.kill("SIGKILL");
		await ended;
	}
}

function start(): ChildProcess | undefined {
	// Windows has no such groups, and there a signal ends its process anyway.
	if (process.platform === "win32") return undefined;
	const witness = spawn("cat", { stdio: ["pipe", "ignore", "ignore"] });
	// If the machine does not have this program, there is no second process.
	witness.on("error", () => undefined);
	witness.unref();
	return witness;
}
