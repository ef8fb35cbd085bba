/**
 * How many cores and how much memory this process may use. In a container, that is what its control group allows
 * (cgroup v1 and v2), and not what the machine has.
 */
import { readFileSync } from "node:fs";
import { availableParallelism, totalmem } from "node:os";
import { join } from "node:path";
import { platform } from "./platform.js";

export interface Machine {
	/** At least 1. A quota of one and a half cores is 1.5. */
	readonly cores: number;
	/** In bytes. */
	readonly memory: number;
}

/** @param root the directory that has `proc` and `sys`. Tests have their own. */
export function findMachine(root = "/"): Machine {
	const limits = platform.isLinux ? groupsOf(root).map(limitsOf) : [];
	const least = (amounts: readonly number[]): number => Math.min(...amounts.filter((amount) => amount > 0));
	return {
		cores: Math.max(1, least([availableParallelism(), ...limits.map(({ cores }) => cores)])),
		memory: least([totalmem(), ...limits.map(({ memory }) => memory)]),
	};
}

/** Whether a control group limits the CPU time of this process, to however many cores. */
export const hasCpuQuota = (root = "/"): boolean => groupsOf(root).some((group) => limitsOf(group).cores > 0);

/** The directory of a control group, and the version of its files. */
interface Group {
	readonly directory: string;
	readonly version: 1 | 2;
}

/**
 * The groups of this process and those around them, each of which may have a limit. A container may see the path that
 * its group has outside, and finds the group itself at the top.
 */
function groupsOf(root: string): readonly Group[] {
	const top = join(root, "sys/fs/cgroup");
	return (read(root, "proc/self/cgroup") ?? "").split("\n").flatMap((line): readonly Group[] => {
		const [, kinds, path] = /^\d+:([^:]*):(.*)$/.exec(line) ?? [];
		if (kinds === undefined || path === undefined) return [];
		const version = kinds === "" ? 2 : 1;
		const directories = path.split("/").map((_, i, names) => names.slice(0, i + 1).join("/"));
		if (version === 2) return directories.map((directory) => ({ directory: join(top, directory), version }));
		const tops = [kinds, ...kinds.split(",")].filter((kind) => /\b(cpu|memory)\b/.test(kind));
		return tops.flatMap((kind) => directories.map((directory) => ({ directory: join(top, kind, directory), version })));
	});
}

/** What a group does not limit is NaN or 0 here. */
function limitsOf({ directory, version }: Group): Machine {
	if (version === 2) {
		const [quota, period] = (read(directory, "cpu.max") ?? "").split(" ").map(Number);
		return { cores: quota! / period!, memory: Number(read(directory, "memory.max")?.trim()) };
	}
	const number = (file: string): number => Number(read(directory, file)?.trim());
	return {
		cores: number("cpu.cfs_quota_us") / number("cpu.cfs_period_us"),
		memory: number("memory.limit_in_bytes"),
	};
}

function read(directory: string, file: string): string | undefined {
	try {
		return readFileSync(join(directory, file), "utf8");
	} catch {
		return undefined;
	}
}
