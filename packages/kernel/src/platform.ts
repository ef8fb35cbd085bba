/**
 * The operating system and the JavaScript runtime. All code that differs between them reads this, so tests can set
 * `SKEIN_TEST_PLATFORM=darwin` to run Skein on Linux without `/proc`, `/dev/shm` and control groups.
 */
import { readFileSync } from "node:fs";

const id = process.env.SKEIN_TEST_PLATFORM || process.platform;

export const platform = {
	/** As messages name it. */
	name: { linux: "Linux", darwin: "macOS", win32: "Windows" }[id] ?? id,
	isLinux: id === "linux",
	isWindows: id === "win32",
	/** Whether its file systems ignore letter case by default. */
	ignoresCase: id === "win32" || id === "darwin",
	isBun: "Bun" in globalThis,
	isDeno: "Deno" in globalThis,
	/** Whether an HTTP server parses the body of a request that asks for an upgrade. Otherwise the body stays in the socket. */
	parsesUpgradeBodies:
		!("Bun" in globalThis || "Deno" in globalThis) && Number.parseInt(process.versions.node, 10) >= 26,
	/** Whether Node runs with `--permission` or `--permission-audit`. Both disable `fsync`, `fdatasync`, `fchmod` and `fchown` for all files. */
	hasPermissionModel: process.permission !== undefined,
	/** The `NODE_OPTIONS` that Node has applied. A program may change the variable for its child processes. */
	findNodeOptions,
	/** Whether `performance.now()` counts from the same moment in all threads of a process. */
	hasSharedClock: !("Bun" in globalThis || "Deno" in globalThis),
};

/** `Float16Array`. In a runtime that lacks it, only the use of such an array fails, and not the import of Skein. */
export const Float16: Float16ArrayConstructor =
	globalThis.Float16Array ??
	(class extends Uint16Array {
		constructor() {
			super(0);
			throw new TypeError("this runtime has no Float16Array; use Node.js 26 or newer");
		}
	} as never);

/** Reads a file below `/proc`. Undefined if its process has ended or is hidden, and on other systems than Linux. */
export function readProc(path: string): string | undefined {
	if (!platform.isLinux) return undefined;
	try {
		return readFileSync(`/proc/${path}`, "utf8");
	} catch {
		return undefined;
	}
}

/** The fields of `proc_pid_stat(5)`, from the third on. The name before them may have any characters. */
export const readProcessStat = (pid: number): string[] | undefined =>
	readProc(`${pid}/stat`)
		?.replace(/^.*\) /s, "")
		.split(" ");

/** Whether a process has not exited. On Linux a zombie has, because a container without an init process never reaps it. */
export function isAlive(pid: number): boolean {
	try {
		process.kill(pid, 0);
	} catch (error) {
		// A process of another user gives EPERM.
		if ((error as NodeJS.ErrnoException).code !== "EPERM") return false;
	}
	const fields = readProcessStat(pid);
	const [state, threads] = [fields?.[0], fields?.[17]];
	// The state is that of the first thread, which may exit before the others.
	return state !== "Z" || Number(threads) > 1;
}

const nodeOptionsAtLoad = process.env.NODE_OPTIONS;

/** Only Linux has the environment of the launch, and that lacks what `--env-file` adds, and what a worker was given. */
function findNodeOptions(): string | undefined {
	const { isMainThread } = process.getBuiltinModule("node:worker_threads");
	const variables = platform.isLinux && isMainThread ? readProc("self/environ") : undefined;
	if (variables === undefined) return nodeOptionsAtLoad;
	const hasEnvFile = process.execArgv.some((flag) => flag.startsWith("--env-file"));
	return /(?:^|\0)NODE_OPTIONS=([^\0]*)/.exec(variables)?.[1] ?? (hasEnvFile ? nodeOptionsAtLoad : undefined);
}
