/** Makes a worker thread look like the program's main thread to the code that it loads: its arguments and its terminal. */
import { fileURLToPath } from "node:url";
import { captureCallSite, readCallSite } from "@skein/registry";
import { warnAtOnce } from "../disposal.js";
import type { LaneOpening, TerminalSize } from "../lane-messages.js";
import { warnOfEmptiedFiles } from "./emptied-files.js";
import { flushedAtExit, placeOf, watchExitListeners } from "./exit-listeners.js";
import { countWrites } from "./pending-writes.js";
import { connectProgram } from "./program-state.js";
import { currentTaskStore } from "./running-task.js";

const SONIC_BOOM = /[\\/]node_modules[\\/]sonic-boom[\\/]index\.js$/;
const COMMANDER = /[\\/]node_modules[\\/]commander[\\/]lib[\\/]command\.js$/;

export function adoptSurroundings({ surroundings, logs, disposal, program }: LaneOpening): void {
	// Checks for the main module compare this with their own file, and some resolve it first. So it is a file that
	// exists, and whose name no file of a program has. Piscina's is called `worker.js`.
	process.argv.splice(1, 1, ...(surroundings?.firstArgument ?? [fileURLToPath(import.meta.url)]));
	watchCommonJs();
	warnOfEmptiedFiles();
	connectProgram(program, () => currentTaskStore.getStore() !== undefined);
	if (disposal !== undefined) {
		countWrites(new Int32Array(disposal.writes));
		watchExitListeners(new Int32Array(disposal.listeners));
	}
	if (surroundings?.variables !== undefined) adoptVariables(surroundings.variables);
	if (logs === "json") return;
	if (surroundings?.stdout !== undefined) actAsTerminal("stdout", surroundings.stdout);
	if (surroundings?.stderr !== undefined) actAsTerminal("stderr", surroundings.stderr);
}

function adoptVariables(variables: ReadonlyMap<string, string>): void {
	for (const name of Object.keys(process.env)) if (!variables.has(name)) delete process.env[name];
	for (const [name, value] of variables) process.env[name] = value;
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
		else if (COMMANDER.test(this.filename)) warnOfUnparsedReads(this.exports.Command.prototype);
		return result;
	};
}

interface Command {
	readonly parent?: Command | null;
	/** Empty until this command has parsed. */
	readonly rawArgs?: readonly string[];
}

/** Catches at run time the reads that the check of the program's syntax cannot follow. */
function warnOfUnparsedReads(prototype: Record<string, (...args: unknown[]) => unknown>): void {
	const isParsed = ({ rawArgs, parent }: Command): boolean => rawArgs?.length !== 0 || (!!parent && isParsed(parent));
	let hasWarned = false;
	for (const name of ["opts", "optsWithGlobals", "getOptionValue"]) {
		const original = prototype[name];
		if (original === undefined) continue;
		prototype[name] = function read(this: Command, ...args) {
			if (!hasWarned && process.argv.length > 2 && !isParsed(this) && currentTaskStore.getStore() !== undefined) {
				hasWarned = true;
				const site = readCallSite(captureCallSite(read));
				warnAtOnce(
					"SKEIN_NODE_SURROUNDINGS",
					`${name}() of commander${site === undefined ? "" : ` at ${placeOf(site)}`} has no flags, because this worker thread has not parsed the command line. Read the options in the handler of the command, and pass them to the function: spawnFn(fn, options)`,
				);
			}
			return original.apply(this, args);
		};
	}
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
