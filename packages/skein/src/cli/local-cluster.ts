/** Starts node processes for a program, provides their addresses, and stops them without leaving anything behind. */
import { type ChildProcess, fork } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { closeSync, mkdtempSync, rmSync } from "node:fs";
import { availableParallelism, tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { backoff, findMachine, keepAliveUntil, platform, realClock, type Timer, toUrlPath } from "@skein/kernel";
import { hasLostWrite, openRunFile, runFileSetting } from "@skein/runtime/config";
import { PER_PROCESS } from "./adopt-program.js";
import { faultDirectory, removeClusterFiles, writeClusterFile } from "./cluster-file.js";
import { UsageError } from "./parse-flags.js";
import { LOCAL_GRACE_MS } from "./stop-requested.js";
import { receiveStop, stopChild } from "./stop-signal.js";
import { printError } from "./terminal.js";

const CLI = fileURLToPath(new URL("../../bin/skein.js", import.meta.url));

export interface LocalCluster {
	/** The environment for the program that uses the nodes. */
	readonly environment: Readonly<Record<string, string>>;
	/** The file through which the program passes its environment to the nodes. Undefined if no node needs it. */
	readonly surroundings?: number | undefined;
	/** It is empty if the nodes are in the program's own process. */
	readonly nodes: readonly SupervisedNode[];
	/** After `stop`, whether a write that no task awaited has failed or was cut off on a node. */
	readonly hasLostWrite?: boolean;
	stop(): Promise<void>;
}

export interface LocalClusterOptions {
	readonly nodes: number;
	/** `unix`, `tcp`, `memory` or `nats://host:port`. */
	readonly transport: string;
	/** If undefined, the nodes have only the functions that every node has. */
	readonly entry: string | undefined;
	readonly config: string | undefined;
	/** The directory in which `skein cluster chaos` writes the faults of the nodes. */
	readonly faults?: string;
	/** The arguments of the program, if the nodes work for only one. */
	readonly args?: readonly string[];
	/** The flags of Node.js for the nodes. Default: those of this process. */
	readonly nodeFlags?: readonly string[];
}

/** @throws UsageError */
export async function startLocalCluster(options: LocalClusterOptions): Promise<LocalCluster> {
	const program = { SKEIN_NODE_NAME: "program", SKEIN_NODE_TAINTS: "skein/program=true:NoSchedule" };
	if (options.transport === "memory") {
		const environment = { ...program, SKEIN_LOCAL_NODES: String(options.nodes) };
		return { environment, nodes: [], stop: () => Promise.resolve() };
	}
	const directory = createSocketDirectory(`node-${options.nodes}.sock`);
	const nodes: SupervisedNode[] = [];
	let surroundings = options.args && openRunFile(join(directory, "surroundings"), options.args);
	// On a server that others use as well, the nodes of this run must find each other and nobody else.
	const prefix = options.transport.startsWith("nats://")
		? { SKEIN_NATS_PREFIX: `${process.env.SKEIN_NATS_PREFIX ?? "skein"}.run-${randomUUID().slice(0, 8)}` }
		: undefined;
	let isLost = false;
	const stop = async (): Promise<void> => {
		await Promise.all(nodes.map((node) => node.stop()));
		isLost ||= surroundings !== undefined && hasLostWrite(surroundings);
		if (surroundings !== undefined) closeSync(surroundings);
		surroundings = undefined;
		rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
	};
	try {
		const start = async (index: number): Promise<void> => {
			const name = `node-${index}`;
			const first = listenAddress(options.transport, directory, index);
			const launch = (listen = first): ChildProcess => {
				const seeds = addressesOf(nodes).filter((address) => address !== listen);
				return startNode(options, { name, listen, seeds, prefix, surroundings, share: `${index}/${options.nodes}` });
			};
			nodes[index - 1] = await superviseNode(name, launch);
		};
		// The first node is the seed of the others. Then as many start at once as there are processor cores.
		await start(1);
		const others = Array.from({ length: options.nodes - 1 }, (_, index) => index + 2).values();
		const startOthers = async (): Promise<void> => {
			for (const index of others) await start(index);
		};
		// If one fails, those that start are waited for as well, so that all of them can be stopped.
		const ended = await Promise.allSettled(Array.from({ length: availableParallelism() }, startOthers));
		for (const end of ended) if (end.status === "rejected") throw end.reason;
		return {
			environment: {
				...program,
				...prefix,
				SKEIN_DISCOVERY_STATIC: addressesOf(nodes).join(","),
			},
			surroundings,
			nodes,
			get hasLostWrite() {
				return isLost;
			},
			stop,
		};
	} catch (error) {
		await stop();
		throw error;
	}
}

/** The addresses of the nodes that are ready. */
const addressesOf = (nodes: readonly SupervisedNode[]): string[] => nodes.flatMap((node) => node.address);

function listenAddress(transport: string, directory: string, index: number): string {
	if (transport === "unix") return `unix://${toUrlPath(join(directory, `node-${index}.sock`))}`;
	if (transport === "tcp") return "tcp://127.0.0.1:0";
	if (transport.startsWith("nats://")) return transport;
	throw new UsageError(`--transport takes unix, tcp, memory or nats://host:port, not "${transport}"`);
}

interface LocalNode {
	readonly name: string;
	readonly listen: string;
	readonly seeds: readonly string[];
	readonly prefix: Readonly<Record<string, string>> | undefined;
	readonly surroundings: number | undefined;
	/** The part of the machine's GPUs that the node gets. */
	readonly share: string;
}

function startNode(options: LocalClusterOptions, node: LocalNode): ChildProcess {
	const { name, listen, seeds, prefix, surroundings, share } = node;
	const threads = Math.max(1, Math.floor(findMachine().cores / options.nodes));
	const args = [
		"node",
		"--quiet",
		"--name",
		name,
		"--transport",
		listen,
		"--threads",
		String(threads),
		"--gpu-share",
		share,
	];
	if (options.entry !== undefined) args.push("--entry", options.entry);
	if (options.faults !== undefined) args.push("--faults", options.faults);
	if (options.config !== undefined) args.push("--config", options.config);
	for (const seed of seeds) args.push("--seed", seed);
	const environment = Object.entries(process.env).filter(([key]) => !PER_PROCESS.test(key));
	const runFile = surroundings === undefined ? {} : runFileSetting("readSurroundings", surroundings, 4);
	// The addresses `control` and `health` of the configuration are for the program, because only one process can use a port.
	return fork(CLI, args, {
		// The tasks of a node that works for one program may read its input.
		stdio: [surroundings === undefined ? "ignore" : "inherit", "inherit", "inherit", "ipc", surroundings ?? "ignore"],
		execArgv: [...(options.nodeFlags ?? process.execArgv)],
		env: {
			...Object.fromEntries(environment),
			SKEIN_ORDERS: JSON.stringify({ ...prefix, ...runFile, SKEIN_CONTROL: "", SKEIN_HEALTH: "" }),
		},
		// Ctrl-C reaches the whole process group of the terminal. Nodes have groups of their own, so that the parent
		// can decide the order in which they end. On Windows they would lose the console, so there they ignore Ctrl-C instead.
		...(platform.isWindows ? { windowsHide: options.args === undefined } : { detached: true }),
	});
}

/** A crashed node is restarted with exponential backoff. */
const MIN_BACKOFF_MS = 100;
const MAX_BACKOFF_MS = 10_000;
/** The backoff is reset when a process has run for this long. */
const STABLE_AFTER_MS = 60_000;

/** A node process that is restarted when it crashes. The reason is printed, and the new process has the same address. */
interface SupervisedNode {
	/** The address where it listens, also after a restart. */
	readonly address: string;
	/** The id of the present process. Undefined if it could not be started. */
	readonly pid: number | undefined;
	stop(): Promise<void>;
}

/**
 * @param launch starts a process that listens at the address, or, the first time, at an address of its choice; when it
 * is ready it sends that address
 * @throws UsageError if it ends before it is ready the first time
 */
async function superviseNode(name: string, launch: (address?: string) => ChildProcess): Promise<SupervisedNode> {
	let child = launch();
	let isStopping = false;
	let next: Timer | undefined;
	let crashes = 0;
	const [address, ended] = await Promise.race([
		once(child, "message").then(([message]) => [(message as { ready: string }).ready, ""] as const),
		once(child, "exit").then(([code, signal]) => ["", causeOf(code, signal)] as const),
	]);
	if (ended !== "") throw new UsageError(`${name} did not start: it ${ended}`);

	const watch = (): void => {
		const since = realClock.now();
		child.once("exit", (code: number | null, signal: NodeJS.Signals | null) => {
			// With exit code 0, somebody has stopped the process on purpose.
			if (isStopping || code === 0) return;
			crashes = realClock.now() - since > STABLE_AFTER_MS ? 1 : crashes + 1;
			const delay = backoff(crashes - 1, MIN_BACKOFF_MS, MAX_BACKOFF_MS);
			printError(`skein: ${name} ${causeOf(code, signal)}; restarting it`);
			next = realClock.schedule(delay, () => {
				child = launch(address);
				watch();
			});
		});
	};
	watch();
	return {
		address,
		get pid() {
			return child.pid;
		},
		stop: async () => {
			isStopping = true;
			next?.cancel();
			await end(name, child);
		},
	};
}

const causeOf = (code: number | null, signal: NodeJS.Signals | null): string =>
	signal === null ? `exited with code ${code}` : `was killed by ${signal}`;

/** For a node whose threads have values to dispose of, or profiles to write. It covers their own timeout, after which they warn. */
const DISPOSAL_MS = 8_000;

/** Asks the process to end, and kills it if it does not. */
async function end(name: string, child: ChildProcess): Promise<void> {
	if (child.exitCode !== null || child.signalCode !== null) return;
	const exited = once(child, "exit");
	stopChild(child);
	let loss: string | undefined = "does not respond, so it cannot dispose of its threadLocal values";
	const kill = (): void => {
		if (loss !== undefined) printError(`skein: killing a node that ${loss}: ${name}`);
		child.kill("SIGKILL");
	};
	let insist = realClock.schedule(LOCAL_GRACE_MS, kill);
	child.on("message", ({ needsTime, grace = 0 }: { needsTime?: boolean; grace?: number }) => {
		if (needsTime === false) loss = undefined;
		if (needsTime !== true || child.exitCode !== null || child.signalCode !== null) return;
		loss = "has not finished disposing of its threadLocal values or writing its files";
		insist.cancel();
		insist = realClock.schedule(grace + DISPOSAL_MS, kill);
	});
	await exited;
	insist.cancel();
}

/** Every operating system allows this length, and Linux a few more. */
const MAX_SOCKET_PATH_BYTES = 103;

/**
 * Creates a directory for sockets. Systems allow only short paths for sockets, and the temporary directory of a CI job may
 * be longer.
 * @param longest the longest name of a socket in the directory
 */
function createSocketDirectory(longest: string): string {
	const fits = (parent: string): boolean =>
		Buffer.byteLength(join(parent, "skein-123456", longest)) <= MAX_SOCKET_PATH_BYTES;
	const wanted = tmpdir();
	if (!fits(wanted) && !platform.isWindows) {
		for (const parent of [process.env.XDG_RUNTIME_DIR ?? "/tmp", "/tmp", "/var/tmp"].filter(fits)) {
			try {
				return mkdtempSync(join(parent, "skein-"));
			} catch {
				// This process may not write there. The next directory is tried.
			}
		}
	}
	return mkdtempSync(join(wanted, "skein-"));
}

const POLL_MS = 100;

/**
 * `skein cluster start` leaves a process running that does this. It supervises the nodes, and ends them when it is asked to stop.
 */
export async function superviseCluster(nodes: number, entry: string | undefined): Promise<void> {
	receiveStop();
	const stopped = Promise.race([once(process, "SIGTERM"), once(process, "SIGINT")]);
	const cluster = await startLocalCluster({
		nodes,
		entry,
		transport: "unix",
		config: undefined,
		faults: faultDirectory(),
	});
	let written = "";
	const write = (): void => {
		const state = cluster.nodes.map(({ address, pid }, index) => ({ name: `node-${index + 1}`, address, pid }));
		if (JSON.stringify(state) === written) return;
		written = JSON.stringify(state);
		writeClusterFile({ keeper: process.pid, nodes: state });
	};
	let next = realClock.schedule(0, poll);
	function poll(): void {
		write();
		next = realClock.schedule(POLL_MS, poll);
	}
	write();
	process.send?.("ready");
	// While all nodes wait for their restart, nothing else keeps this process alive.
	await keepAliveUntil(stopped);
	next.cancel();
	await cluster.stop();
	removeClusterFiles();
}
