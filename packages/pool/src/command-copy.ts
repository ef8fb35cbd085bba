/** What the main thread sends to its worker threads about the commands of commander. */
import { createRequire } from "node:module";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

const COMMANDER = /[\\/]node_modules[\\/]commander[\\/]lib[\\/]command\.js$/;

type Values = Record<string, unknown>;

/** What is used of commander's class. */
export interface Command {
	readonly parent?: Command | null;
	/** Empty until this command has parsed. */
	readonly rawArgs?: readonly string[];
	readonly options: readonly { readonly flags: string }[];
	name(): string;
	opts(): Values;
	optsWithGlobals?(): Values;
	setOptionValue(key: string, value: unknown): unknown;
}

export interface CommandShape {
	/** The installed copy of commander. */
	readonly file: string;
	/** True for the `program` that commander exports. */
	readonly isDefault: boolean;
	readonly name: string;
	readonly flags: readonly string[];
	readonly parent: CommandShape | undefined;
}

export interface CommandCopy extends CommandShape {
	/** Without and with the options of its parents. Undefined if the program has not parsed with this command. */
	readonly values: { readonly own: Values; readonly all: Values | undefined } | undefined;
}

export const isParsed = ({ rawArgs, parent }: Command): boolean =>
	rawArgs?.length !== 0 || (!!parent && isParsed(parent));

/** The path of a script as the engine names it, by path or by URL. Undefined unless it has commander's class. */
export function findCommanderFile(script = ""): string | undefined {
	if (!COMMANDER.test(script)) return undefined;
	return script.startsWith("file:") ? fileURLToPath(script) : script;
}

/** The exports of the copy of commander that has this file. From version 15 on it is an ES module, which `require` shares with `import`. */
export const requireCommander = (
	file: string,
): { readonly program: Command; readonly Command: { prototype: object } } =>
	createRequire(import.meta.url)(join(file, "../../index.js"));

export const describeCommand = (command: Command, file: string): CommandShape => ({
	file,
	isDefault: requireCommander(file).program === command,
	name: command.name(),
	flags: command.options.map(({ flags }) => flags),
	parent: command.parent ? describeCommand(command.parent, file) : undefined,
});
