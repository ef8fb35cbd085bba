/**
 * The options that give a worker thread the process settings of its program. Node.js copies the environment when the thread starts,
 * and passes on the flags by itself. `thread/adopt-process-info.ts` is the thread's side.
 */
import { fileURLToPath } from "node:url";
import type { ResourceLimits } from "node:worker_threads";
import { platform } from "@skein/kernel";
import { keepBunConsoleBlocking } from "../bun-console.js";
import type { ProcessInfo } from "../channel-messages.js";
import { warnAtOnce } from "../disposal.js";
import { warnOfBunVariables } from "./bun-variables.js";
import { readConfigFlags } from "./config-flags.js";

export interface WorkerOptions {
	/** Modules that are preloaded with `--import` or `--require` see these, too. */
	readonly argv: string[];
	/** Absent if the thread inherits the flags of the process. */
	readonly execArgv?: string[];
	/** Absent if the thread gets a copy of the environment. */
	readonly env?: Record<string, string>;
	readonly resourceLimits: ResourceLimits;
}

/** Node.js gives a thread a stack of this size. */
const DEFAULT_STACK_MB = 4;
/** V8's own limit before version 13. */
const MAX_YOUNG_GENERATION_MB = 48;

/** All long flags but the common ones that threads know. */
const MAY_BE_UNKNOWN_FLAG = /^--(?!(?:import|require|eval|print|env-file|conditions|loader)$)/;
const PRELOADED_PATH = /^(?:--import|--require|-r)[= ]"?(?:\.|\/|file:|[A-Za-z]:)/;

/** Returns what `start` returns. It is called again if Node.js refuses the options. */
export function withWorkerOptions<T>(
	args: readonly string[],
	limits: ResourceLimits | undefined,
	start: (options: WorkerOptions) => T,
): T {
	const options = { argv: [...args], resourceLimits: { ...stackLimit(), ...youngGenerationLimit(), ...limits } };
	if (!preloadsOwnFile()) return startWithFlags(options, start);
	// Node.js preloads the modules of this variable first.
	const guard = `--require ${JSON.stringify(fileURLToPath(new URL("../thread/guard-preloads.cjs", import.meta.url)))}`;
	const NODE_OPTIONS = [guard, platform.findNodeOptions() ?? []].flat().join(" ");
	const env = { ...process.env, NODE_OPTIONS, SKEIN_NODE_OPTIONS: JSON.stringify(process.env.NODE_OPTIONS ?? null) };
	try {
		return startWithFlags({ ...options, env }, start, joinValues(process.execArgv));
	} catch (error) {
		if ((error as NodeJS.ErrnoException).code !== "ERR_WORKER_INVALID_EXEC_ARGV") throw error;
		const message =
			"a flag in NODE_OPTIONS is not allowed for worker threads, so Skein cannot keep preloaded modules from overwriting their files in each thread; pass that flag on the command line instead";
		warnAtOnce("SKEIN_NODE_SURROUNDINGS", message, (error as Error).message);
		return startWithFlags(options, start);
	}
}

/** For a thread with its own environment Node.js parses the flags again, and would stop at the value in `--title app`. */
function joinValues(flags: readonly string[]): string[] {
	const isValue = (at: number): boolean =>
		flags[at]?.startsWith("-") === false && MAY_BE_UNKNOWN_FLAG.test(flags[at - 1] ?? "");
	return flags.flatMap((flag, at) => (isValue(at) ? [] : isValue(at + 1) ? `${flag}=${flags[at + 1]}` : flag));
}

function preloadsOwnFile(): boolean {
	const flags = [...readConfigFlags(), platform.findNodeOptions() ?? "", ...process.execArgv]
		.join(" ")
		.split(/ +(?=-)/);
	const skein = new URL("..", import.meta.url).href;
	return flags.some((flag) => PRELOADED_PATH.test(flag) && !flag.includes("node_modules") && !flag.includes(skein));
}

/** Calls `start`, and calls it again without the flags that Node.js refuses for a thread. */
function startWithFlags<T>(options: WorkerOptions, start: (options: WorkerOptions) => T, flags = process.execArgv): T {
	// A thread that inherits `--input-type` refuses to load a file. With `--inspect-brk` it would wait for a debugger of its own.
	const isForMainOnly = (flag: string, at: number): boolean =>
		/^--(?:input-type|inspect-brk|inspect-wait)/.test(flag) || flags[at - 1] === "--input-type";
	// A thread with its own flags or environment inherits nothing from the configuration file.
	const configured = readConfigFlags();
	const inherits = flags.length === process.execArgv.length && (options.env === undefined || configured.length === 0);
	if (inherits && !flags.some(isForMainOnly)) return start(options);
	const execArgv = [...configured, ...flags].filter((flag, at) => !isForMainOnly(flag, at - configured.length));
	try {
		return start({ ...options, execArgv });
	} catch (error) {
		if ((error as NodeJS.ErrnoException).code !== "ERR_WORKER_INVALID_EXEC_ARGV") throw error;
		// These are flags of the whole process, such as those of V8, so they apply to the thread anyway.
		const refused = (error as Error).message.replace(/^.*?flags: /, "").split(", ");
		return start({ ...options, execArgv: execArgv.filter((flag) => !refused.includes(flag)) });
	}
}

/** `--stack-size` applies only to the main thread. A thread's limit also covers what Node.js itself needs. */
function stackLimit(): ResourceLimits {
	const flag = process.execArgv.findLast((one) => /^--stack[-_]size=\d+$/.test(one));
	const stackSizeMb = flag === undefined ? 0 : Math.ceil(Number(flag.split("=")[1]) / 1024) + 1;
	return stackSizeMb > DEFAULT_STACK_MB ? { stackSizeMb } : {};
}

/**
 * On a large machine, V8 doubles a young generation up to 192 MiB as a long job continues, however little of it
 * survives. A pool has one for each core. Elsewhere V8's own limit is lower, and stays.
 */
function youngGenerationLimit(): ResourceLimits {
	if (platform.isBun) return {};
	const isLarge = process.getBuiltinModule("node:v8").getHeapStatistics().heap_size_limit > 2 ** 31;
	return isLarge ? { maxYoungGenerationSizeMb: MAX_YOUNG_GENERATION_MB } : {};
}

export function describeProcess(): ProcessInfo {
	keepBunConsoleBlocking();
	warnOfBunVariables();
	const sizeOf = ({ isTTY, columns, rows }: NodeJS.WriteStream) => (isTTY ? { columns, rows } : undefined);
	const isEval = process.execArgv.some((flag) => /^(?:-e|-p|-pe|--eval|--print)(?:=|$)/.test(flag));
	const isReplaced = Object.getPrototypeOf(process.env) === Object.prototype;
	const hasEnvFile = process.execArgv.some((flag) => flag.startsWith("--env-file"));
	const variables = Object.entries(process.env).filter(([, value]) => value !== undefined);
	return {
		startedAt: performance.timeOrigin,
		stdout: sizeOf(process.stdout),
		stderr: sizeOf(process.stderr),
		...(isReplaced || hasEnvFile
			? { variables: new Map(variables.map(([name, value]) => [name, String(value)])) }
			: {}),
		...(isEval ? { firstArgument: process.argv.slice(1, 2) } : {}),
	};
}
