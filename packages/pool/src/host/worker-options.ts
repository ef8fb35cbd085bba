/**
 * The options that give a worker thread the process settings of its program. Node.js copies the environment when the thread starts,
 * and passes on the flags by itself. `thread/adopt-process-info.ts` is the thread's side.
 */
import type { ResourceLimits } from "node:worker_threads";
import type { ProcessInfo } from "../lane-messages.js";

export interface WorkerOptions {
	/** Modules that are preloaded with `--import` or `--require` see these, too. */
	readonly argv: string[];
	/** Absent if the thread inherits the flags of the process. */
	readonly execArgv?: string[];
	readonly resourceLimits: ResourceLimits;
}

/** Node.js gives a thread a stack of this size. */
const DEFAULT_STACK_MB = 4;

/** Calls `start`, and calls it again without the flags that Node.js refuses for a thread. */
export function withWorkerOptions<T>(
	args: readonly string[],
	limits: ResourceLimits | undefined,
	start: (options: WorkerOptions) => T,
): T {
	const options = { argv: [...args], resourceLimits: { ...stackLimit(), ...limits } };
	// A thread that inherits `--input-type` refuses to load a file. With `--inspect-brk` it would wait for a debugger of its own.
	const isForMainOnly = (flag: string, at: number): boolean =>
		/^--(?:input-type|inspect-brk|inspect-wait)/.test(flag) || process.execArgv[at - 1] === "--input-type";
	if (!process.execArgv.some(isForMainOnly)) return start(options);
	const execArgv = process.execArgv.filter((flag, at) => !isForMainOnly(flag, at));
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

export function describeProcess(): ProcessInfo {
	const sizeOf = ({ isTTY, columns, rows }: NodeJS.WriteStream) => (isTTY ? { columns, rows } : undefined);
	const isEval = process.execArgv.some((flag) => /^(?:-e|-p|-pe|--eval|--print)(?:=|$)/.test(flag));
	const isReplaced = Object.getPrototypeOf(process.env) === Object.prototype;
	const hasEnvFile = process.execArgv.some((flag) => flag.startsWith("--env-file"));
	const variables = Object.entries(process.env).filter(([, value]) => value !== undefined);
	return {
		stdout: sizeOf(process.stdout),
		stderr: sizeOf(process.stderr),
		...(isReplaced || hasEnvFile
			? { variables: new Map(variables.map(([name, value]) => [name, String(value)])) }
			: {}),
		...(isEval ? { firstArgument: process.argv.slice(1, 2) } : {}),
	};
}
