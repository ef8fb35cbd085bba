/** Finds the processes that use a directory. It sees only what Linux shows to this user, in this container. */
import { existsSync, lstatSync, readdirSync, readlinkSync, realpathSync } from "node:fs";
import { resolve } from "node:path";
import { isInside, platform, readProc } from "@skein/kernel";

export interface Use {
	/** A process that runs a program from there. */
	readonly pid: string | undefined;
	/** The files that are open for writing. */
	readonly written: ReadonlySet<string>;
}

/** @param root a real path */
export function findUse(root: string): Use {
	const names = (platform.isLinux && ifVisible(() => readdirSync("/proc"))) || [];
	const pids = names.filter((name) => /^\d+$/.test(name) && Number(name) !== process.pid);
	return { pid: pids.find((pid) => ifVisible(() => runsFrom(pid, root))), written: new Set(pids.flatMap(writtenBy)) };
}

function runsFrom(pid: string, root: string): boolean {
	if (!/\/(?:node|bun)[^/]*$/.test(readlinkSync(`/proc/${pid}/exe`))) return false;
	const cwd = readlinkSync(`/proc/${pid}/cwd`);
	const scripts = (readProc(`${pid}/cmdline`) ?? "").split("\0").filter((word) => /\.[cm]?[jt]sx?$/.test(word));
	const paths = [cwd, ...scripts.map((script) => resolve(cwd, script))].filter(existsSync);
	// A process manager hides the script, but not the native addons.
	return paths.some((path) => isInside(realpathSync(path), root)) || !!readProc(`${pid}/maps`)?.includes(` ${root}/`);
}

const writtenBy = (pid: string): string[] =>
	(ifVisible(() => readdirSync(`/proc/${pid}/fd`)) ?? [])
		.map((fd) => `/proc/${pid}/fd/${fd}`)
		.flatMap((link) => ifVisible(() => (lstatSync(link).mode & 0o200 ? [readlinkSync(link)] : [])) ?? []);

function ifVisible<T>(read: () => T): T | undefined {
	try {
		return read();
	} catch (error) {
		if (["ENOENT", "ESRCH", "EACCES", "EPERM"].includes((error as NodeJS.ErrnoException).code ?? "")) return undefined;
		throw error;
	}
}
