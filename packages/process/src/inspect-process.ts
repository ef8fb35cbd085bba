/** Finds out what Node.js does not report about a program and its process group. */
import type { ChildProcess } from "node:child_process";
import { readdirSync } from "node:fs";
import { platform, readProcessStat } from "@skein/kernel";

/** Returns a function that says whether a member of the group runs. Zombies do not count, because a container may never reap them. */
export function watchGroup(group: number): () => boolean {
	let member: number | undefined;
	const runsInGroup = (pid: number): boolean => {
		const [state, , own] = readStat(pid);
		return state !== "Z" && Number(own) === group;
	};
	return () => {
		if (platform.isWindows || !groupExists(group)) return false;
		if (readStat(process.pid).length === 0) return true;
		if (member === undefined || !runsInGroup(member))
			member = readdirSync("/proc").map(Number).filter(Number.isInteger).find(runsInGroup);
		return member !== undefined;
	};
}

const [SIGRTMIN, PF_EXITING] = [32, 4];

/**
 * Node.js reports death by a real-time signal as exit code 0. It sees the outputs close before it reaps the process, and
 * until then Linux shows the true status. Returns a function that gives 128 plus such a signal, as a shell does, or 0.
 */
export function watchRealTimeSignal(child: ChildProcess): () => number {
	let code = 0;
	const inspect = (): void => {
		if (!platform.isLinux || child.exitCode !== null || child.signalCode !== null) return;
		const fields = readStat(child.pid!);
		const [flags, signal] = [Number(fields[6]), Number(fields[49]) & 0x7f];
		if ((flags & PF_EXITING) !== 0 && signal >= SIGRTMIN) code = 128 + signal;
	};
	child.stdout!.on("end", inspect);
	// Unlike `end`, this does not wait until the caller has read everything.
	child.stderr!.on("readable", inspect);
	return () => code;
}

const readStat = (pid: number): string[] => readProcessStat(pid) ?? [];

function groupExists(group: number): boolean {
	try {
		return process.kill(-group, 0);
	} catch (error) {
		return (error as NodeJS.ErrnoException).code !== "ESRCH";
	}
}
