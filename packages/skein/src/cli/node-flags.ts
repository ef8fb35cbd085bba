/** Finds the flags of Node.js in the command line of `skein run`. The installed Node.js says which flags it has. */
import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { findExecutable } from "@skein/kernel";
import { noFile, UsageError } from "./parse-flags.js";

export interface NodeFlags {
	/** For the program. Each flag is one argument, such as `--import=./tracing.js`. */
	readonly program: readonly string[];
	/** For its nodes. */
	readonly nodes: readonly string[];
	/** The command line without them. */
	readonly others: readonly string[];
}

const SHORT: Readonly<Record<string, string>> = { "-r": "--require", "-C": "--conditions" };
/** With these, Node.js would not run the program. */
const NOT_A_RUN = /^--(?:help|version|v8-options|eval|print|check|interactive|input-type|run|test|completion-bash)$/;
/** Only one process can listen on the inspector's port. */
const INSPECTS = /^--(?:inspect|debug-port)/;
const ENV_FILE = /^--env-file(-if-exists)?=(.*)$/s;
const NOT_FOR_NODES = /^--(?:title|watch)/;

/**
 * The flags with which this process was started count, too: `node --expose-gc bin/skein.js run …`.
 * @param own the names of the command's own flags, which take precedence
 * @throws UsageError
 */
export function takeNodeFlags(args: readonly string[], own: readonly string[]): NodeFlags {
	const given: string[] = [];
	const others: string[] = [];
	const words = args.values();
	for (const word of words) {
		const [written = "", ...value] = word.split("=");
		const name = Object.hasOwn(SHORT, written) ? SHORT[written]! : written;
		const kind = /^--[\w.-]+$/.test(name) && !own.includes(name.slice(2)) ? kindOf(name) : undefined;
		if (kind === undefined) others.push(word);
		else if (value.length > 0) given.push([name, ...value].join("="));
		else given.push(kind === "switch" ? name : `${name}=${words.next().value ?? missingValue(written)}`);
	}
	const inherited = process.execArgv.filter((flag) => !INSPECTS.test(flag));
	const shared = given.filter((flag) => ![INSPECTS, ENV_FILE, NOT_FOR_NODES].some((pattern) => pattern.test(flag)));
	return { program: [...inherited, ...given], nodes: [...inherited, ...shared], others };
}

/**
 * Loads the files of `--env-file` into this process, so that its configuration and the nodes have the variables, too.
 * @throws UsageError
 */
export function loadEnvFiles(flags: readonly string[]): void {
	// A variable that is set stays, and the last file takes precedence.
	for (const flag of flags.toReversed()) {
		const [, isOptional, file] = ENV_FILE.exec(flag) ?? [];
		if (file === undefined) continue;
		if (existsSync(file)) process.loadEnvFile(file);
		else if (isOptional === undefined) throw noFile(resolve(file));
	}
}

export const envFilesOf = (flags: readonly string[]): string[] =>
	flags.flatMap((flag) => ENV_FILE.exec(flag)?.[2] ?? []);

function missingValue(flag: string): never {
	throw new UsageError(`${flag} needs a value`);
}

const helps = new Map<string, string>();

function helpOf(flag: "--help" | "--v8-options"): string {
	if (!helps.has(flag)) helps.set(flag, execFileSync(process.execPath, [flag], { encoding: "utf8", env: {} }));
	return helps.get(flag)!;
}

/** `value` if the next argument belongs to the flag. Undefined if it is not a flag of Node.js or V8. */
function kindOf(flag: string): "switch" | "value" | undefined {
	const name = flag.replaceAll("_", "-");
	// An executable takes flags of Node.js only from NODE_OPTIONS.
	if (NOT_A_RUN.test(name) || findExecutable() !== undefined) return undefined;
	// An example of a line: `  --loader, --experimental-loader=...   use the specified module`.
	for (const [, names = "", takesValue] of helpOf("--help").matchAll(/^ {2}((?:-[\w.-]+(?:, )?)+)(=)?/gm)) {
		if (names.split(", ").includes(name)) return takesValue === undefined ? "switch" : "value";
	}
	if (process.allowedNodeEnvironmentFlags.has(name)) return "switch";
	return helpOf("--v8-options").includes(`\n  ${name.replace(/^--no-/, "--")} (`) ? "switch" : undefined;
}
