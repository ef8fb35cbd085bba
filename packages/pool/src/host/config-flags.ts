/** Reads the flags in the file of Node's `--config-file`. Node.js applies them, but lists them neither in `execArgv` nor in `NODE_OPTIONS`. */
import { readFileSync } from "node:fs";
import { errorMessage, platform } from "@skein/kernel";
import { warnAtOnce } from "../disposal.js";

interface NodeConfig {
	readonly nodeOptions?: Readonly<Record<string, unknown>>;
	readonly configs?: readonly { readonly nodeVersion: number; readonly config: NodeConfig }[];
}

/** Node.js rewrites the forms without a value to this one. */
const CONFIG_FILE = /^--(?:experimental-)?config-file=(.*)$/s;

let flags: readonly string[] | undefined;

export function readConfigFlags(): readonly string[] {
	// Node.js then ignores the options of the file, even if the variable is empty.
	if (platform.findNodeOptions() !== undefined) return [];
	const file = process.execArgv.flatMap((flag) => CONFIG_FILE.exec(flag)?.[1] ?? []).at(-1);
	try {
		flags ??= file === undefined ? [] : flagsOf(JSON.parse(readFileSync(file, "utf8")));
	} catch (error) {
		flags = [];
		const message = `${file} cannot be read again, so worker threads may lack its flags, and modules that it preloads may overwrite their files; give its absolute path`;
		warnAtOnce("SKEIN_NODE_SURROUNDINGS", message, errorMessage(error));
	}
	return flags;
}

function flagsOf(file: NodeConfig): string[] {
	const major = Number.parseInt(process.versions.node, 10);
	const { nodeOptions = {} } = file.configs?.find(({ nodeVersion }) => nodeVersion === major)?.config ?? file;
	return Object.entries(nodeOptions).flatMap(([name, value]) =>
		typeof value === "boolean" ? `--${value ? "" : "no-"}${name}` : [value].flat().map((one) => `--${name}=${one}`),
	);
}
