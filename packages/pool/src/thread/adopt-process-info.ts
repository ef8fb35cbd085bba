/** Makes a worker thread look like the program's main thread to the code that it loads: its arguments and its terminal. */
import { fileURLToPath } from "node:url";
import { findExecutable, platform } from "@skein/kernel";
import { keepBunConsoleBlocking } from "../bun-console.js";
import type { ChannelOpening, TerminalSize } from "../channel-messages.js";
import { adoptCommands } from "./adopt-commands.js";
import { protectWrittenFiles } from "./emptied-files.js";
import { flushedAtExit, watchExitListeners } from "./exit-listeners.js";
import { watchPackageActions } from "./package-actions.js";
import { countWrites } from "./pending-writes.js";
import { connectProgram } from "./program-state.js";
import { currentTaskStore } from "./running-task.js";
import { countReads } from "./task-memory.js";

const SONIC_BOOM = /[\\/]node_modules[\\/]sonic-boom[\\/]index\.js$/;

export function adoptProcessInfo({ surroundings, logs, disposal, program, commands }: ChannelOpening): void {
	// Checks for the main module compare this with their own file, and some resolve it first. So it is a file that
	// exists, and whose name no file of a program has. Piscina's is called `worker.js`.
	process.argv.splice(1, 1, ...(surroundings?.firstArgument ?? [fileURLToPath(import.meta.url)]));
	process.execPath = findExecutable()?.execPath ?? process.execPath;
	watchCommonJs();
	adoptCommands(commands);
	countReads();
	// This comes first, so that it sees only the writes that happen.
	watchPackageActions();
	protectWrittenFiles(surroundings?.startedAt ?? performance.timeOrigin);
	connectProgram(program, () => currentTaskStore.getStore() !== undefined);
	if (disposal !== undefined) {
		countWrites(new Int32Array(disposal.writes));
		watchExitListeners(new Int32Array(disposal.listeners));
	}
	if (platform.isBun) adaptToBun();
	if (surroundings?.variables !== undefined) adoptVariables(surroundings.variables);
	if (platform.isWindows) ignoreCaseOfVariables();
	if (logs === "json") return;
	if (surroundings?.stdout !== undefined) actAsTerminal("stdout", surroundings.stdout);
	if (surroundings?.stderr !== undefined) actAsTerminal("stderr", surroundings.stderr);
}

function adaptToBun(): void {
	process.exit = refuseExit;
	keepBunConsoleBlocking();
	// Bun's `syncBuiltinESMExports` does nothing. Named imports get the wrapped functions only if the module is linked again.
	const { cache } = process.getBuiltinModule("node:module").createRequire(import.meta.url);
	for (const name of ["fs", "fs/promises", "child_process"]) delete cache[`node:${name}`];
}

/** In a thread of Bun, `process.exit` returns, so the task would succeed. */
function refuseExit(code?: unknown): never {
	throw new Error(`a task called process.exit(${code ?? ""}), which cannot end a worker thread under Bun`);
}

function adoptVariables(variables: ReadonlyMap<string, string>): void {
	for (const name of Object.keys(process.env)) if (!variables.has(name)) delete process.env[name];
	for (const [name, value] of variables) process.env[name] = value;
}

/**
 * On Windows, the main thread finds `Path` as `PATH`, but a thread's copy is case-sensitive. Names that it lacks are looked up
 * in its prototype. So `process.env` stays the object that Node.js and `import { env }` know, and can still be cloned.
 */
function ignoreCaseOfVariables(): void {
	const { env } = process;
	const find = (name: string | symbol): string | undefined =>
		typeof name === "string" ? Object.keys(env).find((own) => own.toUpperCase() === name.toUpperCase()) : undefined;
	const lookup: ProxyHandler<object> = {
		has: (target, name) => name in target || find(name) !== undefined,
		get(target, name, receiver) {
			const own = find(name);
			return own === undefined ? Reflect.get(target, name, receiver) : env[own];
		},
	};
	Object.setPrototypeOf(env, new Proxy(Object.getPrototypeOf(env), lookup));
}

function watchCommonJs(): void {
	const Module = process.getBuiltinModule("node:module");
	const prototype = Module.prototype as unknown as { _compile(source: string, ...more: unknown[]): unknown };
	const { _compile: compile } = prototype;
	prototype._compile = function (this: NodeJS.Module, source, ...more) {
		// `if (!module.parent)` is a check for the main module, too, and a module that is loaded by `import()` has no parent.
		if (source.includes("module.parent")) this.parent ??= new Module(fileURLToPath(import.meta.url));
		const result = compile.call(this, source, ...more);
		if (SONIC_BOOM.test(this.filename)) this.exports = flushedAtExit(this.exports);
		return result;
	};
}

/** Libraries that find `isTTY` also expect the methods of a terminal. These only read the environment, or call `write`. */
function actAsTerminal(output: "stdout" | "stderr", size: TerminalSize): void {
	const { getColorDepth, hasColors, getWindowSize, cursorTo, moveCursor, clearLine, clearScreenDown } =
		process.getBuiltinModule("node:tty").WriteStream.prototype;
	const methods = { getColorDepth, hasColors, getWindowSize, cursorTo, moveCursor, clearLine, clearScreenDown };
	const stream = Object.assign(process[output], size, methods);
	Object.defineProperty(stream, "isTTY", {
		configurable: true,
		// The output of a task whose caller reads its logs does not go to the terminal.
		get: () => currentTaskStore.getStore()?.write(output, "") !== true,
		set: (value) => void Object.defineProperty(stream, "isTTY", { value, writable: true }),
	});
}
