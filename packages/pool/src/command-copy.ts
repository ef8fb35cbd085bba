/** What the main thread sends to its worker threads about the commands of commander. */
import { createRequire } from "node:module";
import { join } from "node:path";

export const COMMANDER = /[\\/]node_modules[\\/]commander[\\/]lib[\\/]command\.js$/;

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

export const describeCommand = (command: Command, file: string): CommandShape => ({
	file,
	isDefault: createRequire(import.meta.url).cache[join(file, "../../index.js")]?.exports.program === command,
	name: command.name(),
	flags: command.options.map(({ flags }) => flags),
	parent: command.parent ? describeCommand(command.parent, file) : undefined,
});
