/**
 * Keeps a program within the cores and the memory that it asked for. If the node may create a control group, that is
 * used. Otherwise its memory is limited by the kernel for each process, or by a check that ends the program.
 */
import { execFile } from "node:child_process";
import { platform, realClock, type Timer } from "@skein/kernel";
import { findProgram } from "./find-program.js";
import type { ProcessLimits } from "./process-run.js";
import { type Amounts, type Cgroups, ProgramCgroup } from "./program-cgroup.js";

export class ProgramLimits {
	readonly inForce: ProcessLimits;
	/** Directories that must be removed when the program has ended. */
	readonly paths: readonly string[];
	readonly #cgroup: ProgramCgroup;
	readonly #memory: number;
	readonly #prlimit: string | undefined;
	#endWatch: () => void = () => undefined;
	#isTooLarge = false;

	/** @param name must be unique on this machine */
	constructor(cgroups: Cgroups, name: string, amounts: Amounts) {
		const { cpu = 0, memory = 0 } = amounts;
		const wanted = { ...(cpu > 0 ? { cpu } : {}), ...(memory > 0 ? { memory } : {}) };
		this.#cgroup = ProgramCgroup.open(cgroups, name, wanted);
		this.#memory = memory;
		this.paths = this.#cgroup.paths;
		const { limits } = this.#cgroup;
		if (platform.isLinux && memory > 0 && !limits.has("memory")) this.#prlimit = findProgram("prlimit", "/");
		this.inForce = {
			...(cpu > 0 ? { cpu: limits.has("cpu") ? "cgroup" : "none" } : {}),
			...(memory > 0 ? { memory: this.#ofMemory() } : {}),
			processes: platform.isLinux ? "all" : "group",
		};
	}

	#ofMemory(): NonNullable<ProcessLimits["memory"]> {
		if (this.#cgroup.limits.has("memory")) return "cgroup";
		if (this.#prlimit !== undefined) return "prlimit";
		return findProgram("ps", "/") === undefined ? "none" : "watch";
	}

	/** This is called if the program did not start. */
	discard(): void {
		this.#cgroup.remove();
	}

	/** Returns the command that starts the program within its limits. */
	command(file: string, args: readonly string[]): readonly [file: string, args: readonly string[]] {
		if (this.#prlimit === undefined) return [file, args];
		return [this.#prlimit, [`--data=${Math.floor(this.#memory)}`, "--", file, ...args]];
	}

	/** This must be called as soon as the program was started. */
	hold(pid: number, kill: () => void): void {
		this.#cgroup.add(pid);
		if (this.inForce.memory !== "watch") return;
		this.#endWatch = watchMemory(pid, this.#memory, () => {
			this.#isTooLarge = true;
			kill();
		});
	}

	/**
	 * This is called when the program has ended. Returns true if it was ended because it used more memory than it had
	 * asked for.
	 */
	end(): boolean {
		this.#endWatch();
		return this.#isTooLarge || this.#cgroup.ranOutOfMemory;
	}
}

/** Milliseconds between two checks. */
const POLL_INTERVAL_MS = 500;
const UNITS: Readonly<Record<string, number>> = { "": 2 ** 10, k: 2 ** 10, m: 2 ** 20, g: 2 ** 30, t: 2 ** 40 };

/**
 * This is the last way to limit a program's memory. It checks the memory of the program's process group, and reports when it
 * is too much.
 * @returns a function that ends the checks
 */
export function watchMemory(group: number, bytes: number, onExceeded: () => void): () => void {
	let isOver = false;
	let next: Timer | undefined;
	const poll = (): void => {
		execFile("ps", ["-A", "-o", "pgid,rss"], (error, stdout) => {
			if (isOver) return;
			if (error === null && usedBy(group, stdout) > bytes) onExceeded();
			else next = realClock.schedule(POLL_INTERVAL_MS, poll);
		});
	};
	poll();
	return () => {
		isOver = true;
		next?.cancel();
	};
}

/** The numbers are kilobytes, or have a unit, as small systems write them. */
function usedBy(group: number, table: string): number {
	let used = 0;
	for (const [, id, amount, unit] of table.matchAll(/^\s*(\d+)\s+([\d.]+)([kmgt]?)\s*$/gim))
		if (Number(id) === group) used += Number(amount) * UNITS[unit!.toLowerCase()]!;
	return used;
}
