/** Starts node processes for a program, provides their addresses, and stops them without leaving anything behind. */
import { type ChildProcess, fork } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { closeSync, mkdtempSync, rmSync } from "node:fs";
import { availableParallelism, tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { errorMessage, findMachine, keepAliveUntil, platform, realClock, toUrlPath, warnOnce } from "@skein/kernel";
import { hasLostWrite, openRunFile, runFileSetting } from "@skein/runtime/config";
import { PER_PROCESS } from "./adopt-program.js";
import { faultDirectory, refuseSecondCluster, removeClusterFiles, writeClusterFile } from "./cluster-file.js";
import { UsageError } from "./parse-flags.js";
import { receiveStop } from "./stop-signal.js";
import { type SupervisedNode, superviseNode } from "./supervise-node.js";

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
	/** Ends the wait for nodes that are not ready. The cluster can then only be stopped. */
	readonly signal?: AbortSignal;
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
			if (options.signal?.aborted) return;
			const name = `node-${index}`;
			const first = listenAddress(options.transport, directory, index);
			const launch = (listen = first): ChildProcess => {
				const seeds = addressesOf(nodes).filter((address) => address !== listen);
				return startNode(options, { name, listen, seeds, prefix, surroundings, share: `${index}/${options.nodes}` });
			};
			nodes[index - 1] = await superviseNode(name, launch, options.signal);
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
	// `skein cluster start` was interrupted. The files may be those of a later start by now.
	if (process.connected === false) return cluster.stop();
	// A second `skein cluster stop` must not kill this process while it waits for the nodes. That wait has a timeout.
	process.on("SIGTERM", () => undefined);
	let written = "";
	const write = (): void => {
		const state = cluster.nodes.map(({ address, pid }, index) => ({ name: `node-${index + 1}`, address, pid }));
		if (JSON.stringify(state) === written) return;
		writeClusterFile({ keeper: process.pid, nodes: state });
		written = JSON.stringify(state);
	};
	let next = realClock.schedule(0, poll);
	function poll(): void {
		try {
			write();
		} catch (error) {
			// A full disk may be what has ended a node. It must not end the others.
			warnOnce(`skein cluster cannot record the new process of a node, and keeps trying: ${errorMessage(error)}`);
		}
		next = realClock.schedule(POLL_MS, poll);
	}
	try {
		// Another `skein cluster start` may have finished while these nodes were starting.
		refuseSecondCluster();
		write();
		process.send?.("ready", () => undefined);
		// While all nodes wait for their restart, nothing else keeps this process alive.
		await keepAliveUntil(stopped);
	} finally {
		next.cancel();
		await cluster.stop();
	}
	// After a failure, `skein cluster start` prints the log, and removes the files.
	removeClusterFiles();
}
