/**
 * The files that the `skein cluster` commands share. One records which nodes run and which process supervises them, and is removed when
 * the cluster stops. A directory tells the nodes which faults are injected.
 */
import {
	existsSync,
	mkdirSync,
	readdirSync,
	readFileSync,
	renameSync,
	rmdirSync,
	rmSync,
	writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { isAlive, readProcessStat, realClock, retryWhileOpenSync } from "@skein/kernel";
import { UsageError } from "./parse-flags.js";

const DIRECTORY = ".skein";
const VERSION = 1;

export interface ClusterFile {
	readonly version: number;
	/** The supervisor process, which restarts nodes that exit. */
	readonly keeper: number;
	/** When it started, which only Linux reports. After a restart of the machine or the container, another process may have its id. */
	readonly keeperStart?: string;
	readonly nodes: readonly { readonly name: string; readonly address: string; readonly pid: number | undefined }[];
}

const file = (): string => join(DIRECTORY, "cluster.json");
const startOf = (pid: number): string | undefined => readProcessStat(pid)?.[19];
export const clusterLog = (): string => join(DIRECTORY, "cluster.log");

/** Readers always find either the whole old file or the whole new one. */
export function writeClusterFile(state: Omit<ClusterFile, "version">): void {
	mkdirSync(DIRECTORY, { recursive: true });
	const written = { version: VERSION, ...state, keeperStart: startOf(state.keeper) };
	writeFileSync(`${file()}.new`, `${JSON.stringify(written, undefined, "\t")}\n`);
	retryWhileOpenSync(() => renameSync(`${file()}.new`, file()));
}

/** Returns undefined if no cluster runs in this directory. */
export function findCluster(): ClusterFile | undefined {
	let text: string;
	try {
		text = readFileSync(file(), "utf8");
	} catch {
		return undefined;
	}
	const state = JSON.parse(text) as ClusterFile;
	if (state.version !== VERSION) {
		throw new UsageError(
			`${file()} has version ${state.version}, and this release reads ${VERSION}; stop the cluster with the release that started it`,
		);
	}
	const start = state.keeperStart && startOf(state.keeper);
	if (isAlive(state.keeper) && (start === undefined || start === state.keeperStart)) return state;
	// The supervisor process was killed, and its nodes have ended with it.
	removeClusterFiles();
	return undefined;
}

/** @throws UsageError */
export function requireCluster(): ClusterFile {
	const state = findCluster();
	if (state !== undefined) return state;
	throw new UsageError("no cluster is running in this directory; start one with: skein cluster start --nodes 10");
}

/** @throws UsageError */
export function refuseSecondCluster(): void {
	const running = findCluster();
	if (running === undefined) return;
	throw new UsageError(
		`a cluster of ${running.nodes.length} nodes is already running in this directory; stop it with: skein cluster stop`,
	);
}

export function removeClusterFiles(): void {
	for (const path of [file(), clusterLog(), faultDirectory()])
		retryWhileOpenSync(() => rmSync(path, { force: true, recursive: true }));
	try {
		rmdirSync(DIRECTORY);
	} catch {
		// The directory has files of other programs.
	}
}

/**
 * `partition`: the node reaches only others with this fault. `corrupt`: it computes wrong results. `stop`: the next SIGTERM comes from
 * the command, and the file has the grace period in milliseconds.
 */
export type InjectedFault = "partition" | "corrupt" | "stop";

/** The interval at which the faults are polled. */
const POLL_MS = 50;

/**
 * This directory has a file for each fault of a node. `skein cluster chaos` writes them, and nodes poll it.
 */
export const faultDirectory = (): string => join(".skein", "faults");

const fileOf = (fault: InjectedFault, node: string): string => join(faultDirectory(), `${fault} ${node}`);

export function beginFault(fault: InjectedFault, node: string, text = ""): void {
	mkdirSync(faultDirectory(), { recursive: true });
	writeFileSync(fileOf(fault, node), text);
}

export const endFault = (fault: InjectedFault, node: string): void => rmSync(fileOf(fault, node), { force: true });

/** The grace period of a node that is stopped as a fault. Undefined if another process has stopped it. */
export function findStopGrace(directory: string, node: string): number | undefined {
	const file = join(directory, `stop ${node}`);
	return existsSync(file) ? Number(readFileSync(file, "utf8")) : undefined;
}

/** The faults as a node sees them. */
export class KnownFaults {
	readonly #directory: string;
	readonly #onChange: () => void;
	#files: ReadonlySet<string> = new Set();

	constructor(directory: string, onChange: () => void) {
		this.#directory = directory;
		this.#onChange = onChange;
		this.#poll();
	}

	has(fault: InjectedFault, node: string): boolean {
		return this.#files.has(`${fault} ${node}`);
	}

	readonly #poll = (): void => {
		const files = new Set(filesIn(this.#directory));
		const isSame = files.size === this.#files.size && [...files].every((file) => this.#files.has(file));
		this.#files = files;
		if (!isSame) this.#onChange();
		realClock.schedule(POLL_MS, this.#poll);
	};
}

/** The directory exists only while there are faults. */
function filesIn(directory: string): string[] {
	try {
		return readdirSync(directory);
	} catch {
		return [];
	}
}
