/** Starts a program on this node, or says why it cannot start. */
import { type ChildProcess, spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { basename, resolve } from "node:path";
import { pathKey, platform, SkeinError } from "@skein/kernel";
import { findInOwnMount, findProgram, isPath } from "./find-program.js";
import { programGpus } from "./gpu/read-gpus.js";
import { entersOwnMount, isInOwnMount } from "./own-mounts.js";
import type { ProgramRequest } from "./process-run.js";
import type { ProgramLimits } from "./program-limits.js";
import { MARK } from "./reaper.js";
import type { StdioPipes } from "./stdio-pipes.js";

export interface StartOptions {
	/** The name of this node. */
	readonly node: string;
	/** The programs that this node may start for callers. */
	readonly allow: readonly string[];
	/** The numbers of the GPUs that the program may use. */
	readonly gpus: readonly number[];
	/** The mark by which `Reaper` finds its processes. */
	readonly mark: string;
	readonly limits: ProgramLimits;
	readonly pipes: StdioPipes;
	readonly hasInput: boolean;
}

/**
 * The program gets a process group of its own. Its arguments do not pass through a shell.
 * @throws SKEIN_PROCESS_DENIED, SKEIN_PROCESS_START
 */
export async function startProgram(request: ProgramRequest, options: StartOptions): Promise<ChildProcess> {
	const { program, args, env } = request;
	const { node, allow, gpus, mark, limits, pipes, hasInput } = options;
	const cwd = resolve(request.cwd ?? ".");
	const fail = (cause: Error): never => {
		throw failed(program, node, cause.message, cause);
	};
	const mounted = await findInOwnMount(program, cwd).catch(fail);
	const file = mounted ?? findProgram(program, cwd);
	// A caller who may not start a program must not learn whether it exists.
	if (!isAllowed(allow, file ?? resolve(cwd, program))) throw denied(program, node, allow);
	// Starting a program blocks this thread, which could not reply to the requests for its mount.
	if (mounted !== undefined || (await isInOwnMount(cwd).catch(fail)))
		throw failed(
			program,
			node,
			"the executable or its working directory is in a mount that this process serves, which would deadlock; start `sh -c` outside the mount, and let the shell run it",
		);
	if (file === undefined) throw failed(program, node, "no such executable was found");
	if (entersOwnMount(cwd) || !existsSync(cwd)) throw failed(program, node, `the directory ${cwd} does not exist`);
	const lack = findLack(file, request, limits);
	if (lack !== undefined) throw failed(program, node, lack);
	const writes = request.cwd === undefined ? undefined : cwd;
	const own = await programGpus(gpus);
	const sandbox = { node, writes, gpus: own.files };
	// An executable stands for Node.js only by that spelling of its path.
	const isNode = [process.execPath, "node"].includes(program) && file === resolve(process.execPath);
	const command = [isNode ? process.execPath : file, args] as const;
	const inner = request.sandbox === true ? sandboxCommand(command, sandbox) : command;
	const [started, given] = limits.command(...inner);
	try {
		return await pipes.spawn(hasInput, (stdio) =>
			spawn(started, given, {
				...(started === file && !platform.isWindows ? { argv0: program } : {}),
				cwd,
				env: {
					...programEnvironment(env, request.sandbox === true ? own.visibleAlone : own.visible),
					[MARK]: mark,
				},
				// On Windows, a detached program would outlive its node. A hidden console keeps Ctrl-C away from it.
				detached: !platform.isWindows,
				windowsHide: true,
				stdio,
			}),
		);
	} catch (cause) {
		return fail(cause as Error);
	}
}

/** Says what the program needs that this operating system does not have. */
function findLack(file: string, { sandbox }: ProgramRequest, { inForce }: ProgramLimits): string | undefined {
	if (sandbox === true && !platform.isLinux) return `a sandbox needs Linux, and the node runs on ${platform.name}`;
	if (!platform.isWindows) return undefined;
	if (inForce.memory !== undefined) return "its memory cannot be limited on Windows; leave out the option `memory`";
	if (!/\.(?:bat|cmd)$/i.test(file)) return undefined;
	return `${basename(file)} is a batch file, whose arguments a shell would interpret; if you trust them, start "cmd" with "/c"`;
}

function denied(program: string, node: string, allow: readonly string[]): SkeinError {
	const allowed = allow.length === 0 ? "no program" : allow.join(", ");
	const message = `node ${node} is not allowed to start "${program}": its configuration allows ${allowed}; add it there: processes: { allow: ["${program}"] }`;
	return new SkeinError("SKEIN_PROCESS_DENIED", message, { details: { program, node } });
}

const failed = (program: string, node: string, why: string, cause?: unknown): SkeinError =>
	new SkeinError("SKEIN_PROCESS_START", `node ${node} could not start "${program}": ${why}`, {
		cause,
		details: { program, node },
	});

/** Taken from the node unless the caller gives them. */
const INHERITED = ["PATH", "HOME", "USER", "LOGNAME", "LANG", "LC_ALL", "TZ", "TMPDIR"];
/** Node.js itself adds others, such as `SystemRoot`, `TEMP` and `USERPROFILE`. */
const ON_WINDOWS = ["PATHEXT", "ComSpec", "TMP", "APPDATA", "LOCALAPPDATA", "ProgramData", "ProgramFiles"];
/** In containers, this often says where the libraries of NVIDIA's driver are. */
const WITH_GPUS = ["LD_LIBRARY_PATH"];

/**
 * The environment of a program: the caller's variables, and only those of the node that most programs need.
 * @param gpus the value of `CUDA_VISIBLE_DEVICES`, for the devices that the program may use
 */
function programEnvironment(given: Readonly<Record<string, string>>, gpus: string): Record<string, string> {
	const names = [...INHERITED, ...(platform.isWindows ? ON_WINDOWS : []), ...(gpus === "" ? [] : WITH_GPUS)];
	// On Windows, `Path` and `PATH` are one variable.
	const replaced = platform.isWindows ? Object.keys(given).map((name) => name.toUpperCase()) : [];
	const own = names.flatMap((name) => {
		const value = process.env[name];
		return value === undefined || replaced.includes(name.toUpperCase()) ? [] : [[name, value] as const];
	});
	// These numbers follow the order of the bus. By default CUDA counts the fastest device first.
	const devices = { CUDA_VISIBLE_DEVICES: gpus, CUDA_DEVICE_ORDER: "PCI_BUS_ID" };
	return { ...Object.fromEntries(own), ...given, ...devices };
}

/**
 * Whether a node's configuration allows a program: `["node", "/opt/jobs/*"]`.
 * @param allow names, which stand for the file that the node's PATH finds, or paths; `*` stands for any characters
 * except `/`, and alone for every program
 * @param file the result of `findProgram`, so that `..` in a path cannot lead to another file
 */
function isAllowed(allow: readonly string[], file: string): boolean {
	const isFile = (name: string): boolean => comparable(findProgram(name, "/") ?? "") === comparable(file);
	return allow.some((pattern) => {
		if (pattern === "*") return true;
		if (isPath(pattern)) return matches(pattern, file);
		if (!pattern.includes("*")) return isFile(pattern);
		return matches(pattern, basename(file)) && isFile(basename(file));
	});
}

const comparable = (path: string): string => (platform.isWindows ? pathKey(path) : path);

function matches(pattern: string, text: string): boolean {
	const parts = comparable(pattern).split("*").map(RegExp.escape);
	return new RegExp(`^${parts.join("[^/]*")}${platform.isWindows ? "(?:\\.exe)?" : ""}$`, "s").test(comparable(text));
}

interface Sandbox {
	readonly node: string;
	/** The only directory in which it may write, besides its own /tmp. */
	readonly writes: string | undefined;
	/** The files in `/dev` of the GPUs that it may use. */
	readonly gpus: readonly string[];
}

type Command = readonly [file: string, args: readonly string[]];

/** Every program with a GPU opens these files, besides those of the device itself. */
const GPU_FILES = ["nvidiactl", "nvidia-uvm", "nvidia-uvm-tools", "nvidia-modeset"];

/**
 * Runs a program inside bubblewrap. It can read the files of the node but not change them, and cannot reach the network
 * or other processes.
 * @throws SKEIN_PROCESS_START if the node does not have bubblewrap
 */
function sandboxCommand([file, args]: Command, { node, writes, gpus }: Sandbox): Command {
	const bubblewrap = findProgram("bwrap", "/");
	if (bubblewrap === undefined) {
		const message = `node ${node} has no sandbox for "${file}": install bubblewrap there (apt-get install bubblewrap)`;
		throw new SkeinError("SKEIN_PROCESS_START", message, { details: { program: file, node } });
	}
	const devices = gpus.length === 0 ? [] : [...GPU_FILES, ...gpus];
	const files = ["--ro-bind", "/", "/", "--dev", "/dev", "--proc", "/proc", "--tmpfs", "/tmp", "--tmpfs", "/run"];
	// The private directories would hide a program that is installed there.
	if (/^\/(?:tmp|run)\//.test(file)) files.push("--ro-bind", file, file);
	// This comes after /tmp, because the directory may be inside /tmp. The root directory is left out, because it would
	// undo all restrictions.
	const own = writes === undefined || writes === "/" ? [] : ["--bind", writes, writes];
	const graphics = devices.flatMap((name) => ["--dev-bind-try", `/dev/${name}`, `/dev/${name}`]);
	return [bubblewrap, [...files, ...own, ...graphics, "--unshare-all", "--die-with-parent", "--", file, ...args]];
}
