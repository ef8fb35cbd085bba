/**
 * A control group for one program and everything that it starts. With it, the kernel itself limits their cores and
 * memory.
 */
import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { readProc } from "@skein/kernel";

export interface Amounts {
	/** Cores. */
	readonly cpu?: number;
	/** Bytes. */
	readonly memory?: number;
}

type Limits = readonly (readonly [file: string, value: string, isOptional?: boolean])[];

/** For each period of this many microseconds, a program gets its share of the cores. */
const PERIOD_US = 100_000;
/** In microseconds. The kernel accepts no smaller share. */
const MIN_QUOTA_US = 1_000;

export class ProgramCgroup {
	/** The directories of the group: one, or one for each controller. */
	readonly paths: readonly string[];
	/** The amounts that the group limits. */
	readonly limits: ReadonlySet<keyof Amounts>;
	readonly #memory: Hierarchy | undefined;

	private constructor(paths: readonly string[], limits: ReadonlySet<keyof Amounts>, memory: Hierarchy | undefined) {
		this.paths = paths;
		this.limits = limits;
		this.#memory = memory;
	}

	/** Limits the amounts that the node can limit. `paths` is empty if there is no group. */
	static open(cgroups: Cgroups, name: string, amounts: Amounts): ProgramCgroup {
		const paths = new Set<string>();
		const limited = new Set<keyof Amounts>();
		for (const controller of ["cpu", "memory"] as const) {
			const amount = amounts[controller];
			const hierarchy = cgroups[controller];
			if (amount === undefined || hierarchy === undefined) continue;
			const path = join(hierarchy.path, `skein-${name}`);
			if (limit(hierarchy, path, controller, amount)) {
				paths.add(path);
				limited.add(controller);
			} else if (!paths.has(path)) removeEmpty(path);
		}
		const memory = limited.has("memory")
			? { ...cgroups.memory!, path: join(cgroups.memory!.path, `skein-${name}`) }
			: undefined;
		return new ProgramCgroup([...paths], limited, memory);
	}

	/** Adds a process, and the processes that it has already started. */
	add(pid: number): void {
		if (this.paths.length === 0) return;
		try {
			for (const path of this.paths) writeFileSync(join(path, "cgroup.procs"), String(pid));
		} catch (error) {
			// The process has ended.
			if ((error as NodeJS.ErrnoException).code === "ESRCH") return;
			throw error;
		}
		for (const child of childrenOf(pid)) this.add(child);
	}

	/** Removes the group if no process was ever in it. */
	remove(): void {
		for (const path of this.paths) removeEmpty(path);
	}

	/** Whether the kernel has killed one of its processes because it ran out of memory. */
	get ranOutOfMemory(): boolean {
		if (this.#memory === undefined) return false;
		const { version, path } = this.#memory;
		const events = read(join(path, version === 1 ? "memory.oom_control" : "memory.events"));
		return /^oom_kill [1-9]/m.test(events);
	}
}

/** Returns false if this node is not allowed to do that. */
function limit({ version, path: parent }: Hierarchy, path: string, controller: keyof Amounts, amount: number): boolean {
	try {
		if (version === 2) writeFileSync(join(parent, "cgroup.subtree_control"), `+${controller}`);
		mkdirSync(path, { recursive: true });
		for (const [file, value, isOptional] of limitsOf(version, controller, amount)) {
			try {
				writeFileSync(join(path, file), value);
			} catch (error) {
				if (isOptional !== true) throw error;
			}
		}
		return true;
	} catch {
		// The directory is read-only, belongs to somebody else, or is in use. Another method is then used, and
		// `run.limits` says which.
		return false;
	}
}

function limitsOf(version: 1 | 2, controller: keyof Amounts, amount: number): Limits {
	if (controller === "cpu") {
		const quota = Math.max(MIN_QUOTA_US, Math.round(amount * PERIOD_US));
		if (version === 2) return [["cpu.max", `${quota} ${PERIOD_US}`]];
		return [
			["cpu.cfs_period_us", String(PERIOD_US)],
			["cpu.cfs_quota_us", String(quota)],
		];
	}
	const bytes = String(Math.floor(amount));
	// Without a limit for swap space, a program would continue slowly on the disk. Not every system has this limit.
	if (version === 2)
		return [
			["memory.max", bytes],
			["memory.swap.max", "0", true],
		];
	return [
		["memory.limit_in_bytes", bytes],
		["memory.memsw.limit_in_bytes", bytes, true],
	];
}

const childrenOf = (pid: number): number[] =>
	(read(`/proc/${pid}/task/${pid}/children`).match(/\d+/g) ?? []).map(Number);

function removeEmpty(path: string): void {
	try {
		rmdirSync(path);
	} catch {
		// The group was never created.
	}
}

/** The result is empty for a file that no longer exists. */
function read(path: string): string {
	try {
		return readFileSync(path, "utf8");
	} catch {
		return "";
	}
}

interface Hierarchy {
	readonly version: 1 | 2;
	/** The directory of the node's own group. */
	readonly path: string;
}

export interface Cgroups {
	readonly cpu?: Hierarchy;
	readonly memory?: Hierarchy;
}

/**
 * Finds where this node may create control groups, from `/proc/self/mountinfo` and `/proc/self/cgroup`.
 *
 * This is only at the top level that the node can see, on the machine or in its container. Further down, another
 * program, such as a service manager, has created the node's group and relies on its contents.
 * @param controllersOf returns what a directory of version 2 can control
 */
export function findCgroups(mounts: string, own: string, controllersOf: (path: string) => string): Cgroups {
	const found: { cpu?: Hierarchy; memory?: Hierarchy } = {};
	for (const line of mounts.split("\n")) {
		const [, root, path, type, options = ""] = /^\S+ \S+ \S+ (\S+) (\S+) .*? - (\S+) \S+ ?(\S*)/.exec(line) ?? [];
		if (root === undefined || path === undefined || (type !== "cgroup" && type !== "cgroup2")) continue;
		const version = type === "cgroup" ? 1 : 2;
		const controllers = version === 1 ? options.split(",") : controllersOf(path).split(/\s+/);
		for (const name of ["cpu", "memory"] as const) {
			if (found[name] !== undefined || !controllers.includes(name)) continue;
			const group = groupOf(own, version === 1 ? name : "");
			if (group === "/" || group === root) found[name] = { version, path };
		}
	}
	return found;
}

/** The control groups for this process. */
export function ownCgroups(): Cgroups {
	const read = (path: string): string => (existsSync(path) ? readFileSync(path, "utf8") : "");
	const controllersOf = (path: string): string => read(join(path, "cgroup.controllers"));
	return findCgroups(readProc("self/mountinfo") ?? "", readProc("self/cgroup") ?? "", controllersOf);
}

/** The lines look like `4:cpu,cpuacct:/docker/1`. The line of version 2 names no controller. */
function groupOf(own: string, controller: string): string | undefined {
	for (const line of own.split("\n")) {
		const [, names = "", group] = /^\d+:([^:]*):(.*)$/.exec(line) ?? [];
		if (names.split(",").includes(controller)) return group;
	}
	return undefined;
}
