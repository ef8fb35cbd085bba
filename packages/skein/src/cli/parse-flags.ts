/**
 * Commands read their flags with Node's own parser, and report mistakes in the command line as a `UsageError`. For an
 * unknown flag or subcommand, the error suggests the nearest known one.
 */
import { type ParseArgsConfig, parseArgs } from "node:util";
import { nearestFileHint, nearestName } from "@skein/kernel";
import { readTexts, type SettingFlag, settingFlags, whole } from "@skein/runtime/config";

/** A mistake in the command line. It is shown without a stack. */
export class UsageError extends Error {}

/** Ends a command that was given `--help`. The message is the text to print. */
export class HelpRequest extends Error {}

export type Flag = Omit<SettingFlag, "multiple"> & Partial<SettingFlag>;

/** The flags of commands that read the configuration, with those that replace settings of it. */
export const configFlags = (...names: readonly string[]): Readonly<Record<string, Flag>> => ({
	config: { type: "string", help: "configuration file; default: skein.config.* in this directory" },
	...settingFlags(...names),
});

export type FlagValues = Readonly<Record<string, string | boolean | (string | boolean)[] | undefined>>;

export interface Parsed {
	readonly flags: FlagValues;
	readonly positionals: readonly string[];
	/** The flags that take one value, and were given different ones. */
	readonly repeated: readonly string[];
}

/** @throws UsageError, HelpRequest */
export function parseFlags(args: readonly string[], flags: Readonly<Record<string, Flag>>, usage: string): Parsed {
	const options: NonNullable<ParseArgsConfig["options"]> = { help: { type: "boolean" } };
	for (const [name, { type, multiple }] of Object.entries(flags)) options[name] = { type, multiple: multiple ?? false };
	try {
		const { values, positionals, tokens } = parseArgs({
			args: [...args],
			options,
			allowPositionals: true,
			strict: true,
			tokens: true,
		});
		if (values.help === true) throw new HelpRequest(helpOf(flags, usage));
		const repeated = Object.keys(values).filter(
			(name) =>
				typeof values[name] === "string" &&
				tokens.some((token) => token.kind === "option" && token.name === name && token.value !== values[name]),
		);
		return { flags: values as FlagValues, positionals, repeated };
	} catch (error) {
		if (error instanceof HelpRequest) throw error;
		const unknown = /'(--?[^' ]+)/.exec((error as Error).message)?.[1] ?? "";
		const known = Object.keys(options).map((name) => `--${name}`);
		const nearest = known.includes(unknown) ? undefined : nearestName(unknown, known);
		const hint = nearest === undefined ? "" : `; did you mean "${nearest}"?`;
		throw new UsageError(`${(error as Error).message.split(". ")[0]}${hint}\n${usage}`);
	}
}

function helpOf(flags: Readonly<Record<string, Flag>>, usage: string): string {
	const width = Math.max(0, ...Object.keys(flags).map((name) => name.length));
	const lines = Object.entries(flags).map(([name, { help }]) => `  --${name.padEnd(width)}  ${help}`);
	return [usage, "", ...lines].join("\n");
}

/** The values of a flag that may be given several times. */
export const listOf = (value: FlagValues[string]): string[] =>
	value === undefined ? [] : ([value].flat() as string[]);

/** @throws SKEIN_CONFIG_INVALID */
export const wholeNumber = (value: FlagValues[string], flag: string): number | undefined =>
	value === undefined ? undefined : (readTexts(whole(), [String(value)], "command line", `--${flag}`) as number);

/** `key=value` pairs. @throws UsageError */
export function pairs(values: readonly string[], flag: string): Record<string, string> {
	return Object.fromEntries(
		values.map((value) => {
			const at = value.indexOf("=");
			if (at < 1) throw new UsageError(`--${flag} takes key=value, not "${value}"`);
			return [value.slice(0, at), value.slice(at + 1)];
		}),
	);
}

/** Returns the only argument that is not a flag. @throws UsageError if there is none, or more than one */
export function onlyOne([address, ...rest]: readonly string[], what: "file" | "folder", usage: string): string {
	if (address !== undefined && rest.length === 0) return address;
	throw new UsageError(`${address === undefined ? `missing ${what}` : `expected only one ${what}`}\n${usage}`);
}

/** The error for a file that is not there. */
export const noFile = (path: string, cause?: unknown): UsageError =>
	new UsageError(`there is no file ${path}${nearestFileHint(path)}`, { cause });

/** The error for an argument that a command does not know, with the most similar one. */
export function unknownArgument(word: string, known: readonly string[], usage: string): UsageError {
	const nearest = nearestName(word, known);
	const hint = nearest === undefined ? "" : `; did you mean "${nearest}"?`;
	return new UsageError(`unknown "${word}"${hint}\n${usage}`);
}
