/** Starts and ends the processes of the benchmark, and reads their CPU time. It needs Linux. */
import { type ChildProcess, type SpawnOptions, spawn } from "node:child_process";
import { once } from "node:events";
import { readdirSync, readFileSync } from "node:fs";

const TIMEOUT_MS = 180_000;
const MICROS_PER_TICK = 10_000;

const running = new Map<ChildProcess, NodeJS.Signals>();
process.once("exit", () => {
	for (const child of running.keys()) signalGroup(child);
});
for (const name of ["SIGINT", "SIGTERM"]) process.once(name, () => process.exit(1));

/** Starts a process in a group of its own, which gets `signal` at `stopProcess` or when this process exits. */
export function startProcess(
	program: string,
	args: readonly string[],
	options: SpawnOptions,
	signal: NodeJS.Signals = "SIGKILL",
): ChildProcess {
	const child = spawn(program, args, { ...options, detached: true });
	if (child.pid !== undefined) running.set(child, signal);
	return child;
}

export async function stopProcess(child: ChildProcess): Promise<void> {
	const exited = child.exitCode === null && child.signalCode === null ? once(child, "exit") : undefined;
	signalGroup(child);
	await exited;
}

function signalGroup(child: ChildProcess): void {
	const signal = running.get(child);
	if (!running.delete(child)) return;
	try {
		process.kill(-child.pid!, signal);
	} catch (error) {
		if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
	}
}

/** Resolves with the value that `listen` gets. Rejects if the process ends first, or stays silent. */
export function waitFor<Value>(child: ChildProcess, listen: (done: (value: Value) => void) => void): Promise<Value> {
	let forget = (): void => {};
	return new Promise<Value>((resolve, reject) => {
		const fail = (why: string): void => reject(new Error(`\`${child.spawnargs.join(" ")}\` ${why}`));
		const onExit = (): void => fail(`has ended with ${child.exitCode ?? child.signalCode}`);
		const timer = setTimeout(fail, TIMEOUT_MS, `has not responded for ${TIMEOUT_MS / 1_000} s`);
		child.once("exit", onExit).once("error", reject);
		forget = () => {
			clearTimeout(timer);
			child.off("exit", onExit).off("error", reject);
		};
		listen(resolve);
	}).finally(() => forget());
}

/** The CPU time of these processes and their descendants so far, in microseconds. */
export function cpuMicros(roots: readonly ChildProcess[]): number {
	const all = readdirSync("/proc").flatMap((name) => (/^\d+$/.test(name) ? readStat(Number(name)) : []));
	const ticksOf = (pid: number): number =>
		all.reduce((sum, one) => sum + (one.pid === pid ? one.ticks : one.parent === pid ? ticksOf(one.pid) : 0), 0);
	return roots.reduce((sum, { pid }) => sum + ticksOf(pid!), 0) * MICROS_PER_TICK;
}

/** `ticks` includes the children that have ended. Returns nothing if the process has ended. */
function readStat(pid: number): { pid: number; parent: number; ticks: number }[] {
	try {
		const fields = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ").at(-1)!.split(" ").map(Number);
		return [{ pid, parent: fields[1]!, ticks: fields.slice(11, 15).reduce((sum, ticks) => sum + ticks) }];
	} catch (error) {
		if (["ENOENT", "ESRCH"].includes((error as NodeJS.ErrnoException).code ?? "")) return [];
		throw error;
	}
}
