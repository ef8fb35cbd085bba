/**
 * Serves the tasks that read the options of a command of commander which only the main thread has parsed with. Without
 * a copy of these options it warns, also of the reads that the check of the program's syntax cannot follow.
 */
import { EventEmitter } from "node:events";
import { captureCallSite, readCallSite } from "@skein/registry";
import {
	type Command,
	type CommandCopy,
	type CommandShape,
	describeCommand,
	findCommanderFile,
	isParsed,
} from "../command-copy.js";
import { warnAtOnce } from "../disposal.js";
import { findCallingPlace } from "./calling-place.js";
import { currentTaskStore } from "./running-task.js";

type Methods = Record<string, (...args: unknown[]) => unknown>;

/**
 * Only loader hooks see an ES module load, and not every thread has them. But commander creates its `program` when it is
 * loaded, in either module format, and the constructor of that `EventEmitter` assigns `rawArgs`.
 */
export function adoptCommands(copies: readonly CommandCopy[] | undefined): void {
	const seen = new WeakSet<object>();
	function set(this: object, value: unknown): void {
		Object.defineProperty(this, "rawArgs", { value, writable: true, enumerable: true, configurable: true });
		const prototype = findDirectSubclass(this);
		if (prototype === undefined || seen.has(prototype)) return;
		seen.add(prototype);
		const file = findCommanderFile(readCallSite(captureCallSite(set as () => void))?.file);
		if (file !== undefined) wrapReads(prototype, file, copies);
	}
	Reflect.defineProperty(EventEmitter.prototype, "rawArgs", { set, configurable: true });
}

/** The prototype of this object that extends `EventEmitter` directly. A program may extend `Command`. */
function findDirectSubclass(object: object): Methods | undefined {
	const prototype = Object.getPrototypeOf(object);
	if (prototype === null) return undefined;
	return Object.getPrototypeOf(prototype) === EventEmitter.prototype ? prototype : findDirectSubclass(prototype);
}

function wrapReads(prototype: Methods, file: string, copies: readonly CommandCopy[] | undefined): void {
	const adopted = new WeakMap<Command, CommandCopy["values"]>();
	let hasWarned = false;
	const adopt = (command: Command, name: string, read: () => unknown): void => {
		const isInTask = currentTaskStore.getStore() !== undefined;
		if (!isInTask && copies === undefined) return;
		const site = readCallSite(captureCallSite(read));
		if (findCommanderFile(site?.file) !== undefined) return;
		// The program may have run the top level of the module before it parsed, or after.
		const values =
			isInTask && copies !== undefined ? findCopy(describeCommand(command, file), copies)?.values : undefined;
		if (isInTask) adopted.set(command, values);
		for (const [key, value] of Object.entries(values?.own ?? {})) command.setOptionValue(key, value);
		if (values !== undefined || hasWarned) return;
		hasWarned = true;
		warnAtOnce(
			"SKEIN_NODE_SURROUNDINGS",
			`${name}() of commander at ${findCallingPlace()} has no flags, because this worker thread has not parsed the command line. Read the options in the handler of the command, and pass them to the function: spawnFn(fn, options)`,
		);
	};
	for (const name of ["opts", "optsWithGlobals", "getOptionValue"]) {
		const original = prototype[name];
		if (original === undefined) continue;
		prototype[name] = function read(this: Command, ...args) {
			if (process.argv.length <= 2 || isParsed(this)) return original.apply(this, args);
			if (!adopted.has(this)) adopt(this, name, read as () => unknown);
			const result = original.apply(this, args);
			// The entry may have added the command to its parent.
			return name === "optsWithGlobals" ? { ...(result as object), ...adopted.get(this)?.all } : result;
		};
	}
}

/** Undefined unless exactly one command of the program can be this one. */
function findCopy(own: CommandShape, copies: readonly CommandCopy[]): CommandCopy | undefined {
	const found = copies.filter((copy) => mayBe(own, copy));
	return found.length === 1 ? found[0] : undefined;
}

/** The thread's command lacks what the statements of the entry add. A program without a name gets one when it parses. */
const mayBe = (own: CommandShape, copy: CommandShape): boolean =>
	own.file === copy.file &&
	own.isDefault === copy.isDefault &&
	(own.name === "" ? copy.parent === undefined : own.name === copy.name) &&
	own.flags.every((flag) => copy.flags.includes(flag)) &&
	(own.parent === undefined || (copy.parent !== undefined && mayBe(own.parent, copy.parent)));
