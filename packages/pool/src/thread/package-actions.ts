/**
 * Warns if an installed package that mentions `argv` changes a file, starts a process or connects while a thread imports it. It may be
 * repeating what the program's arguments ask for. Hiding the arguments from packages would break those that parse them when they load.
 */
import { subscribe } from "node:diagnostics_channel";
import { existsSync, readFileSync } from "node:fs";
import { warnAtOnce } from "../disposal.js";
import { findTopLevelFiles } from "./calling-place.js";
import { syncNamedImports, wrap } from "./pending-writes.js";
import { currentTaskStore } from "./running-task.js";

const INSTALLED = /[\\/]node_modules[\\/]/;
/** Each also has a synchronous form, and one in `fs.promises`. */
const FILE_CHANGES = [
	"writeFile",
	"appendFile",
	"truncate",
	"copyFile",
	"cp",
	"rm",
	"rmdir",
	"unlink",
	"rename",
	"symlink",
];

/** The modules whose first action was examined. */
const examined = new Set<string>();

export function watchPackageActions(): void {
	if (process.argv.length <= 2) return;
	const watch = (owner: object, names: readonly string[], action: string): void => {
		for (const name of names) {
			wrap(owner, name, (call, args) => {
				check(action);
				return call(args);
			});
		}
	};
	const fs = process.getBuiltinModule("node:fs");
	for (const name of FILE_CHANGES) {
		watch(fs, [name, `${name}Sync`], "changes a file");
		watch(fs.promises, [name], "changes a file");
	}
	watch(fs, ["createWriteStream"], "changes a file");
	watch(process.getBuiltinModule("node:child_process"), ["spawnSync", "execSync", "execFileSync"], "starts a process");
	subscribe("child_process", () => check("starts a process"));
	subscribe("net.client.socket", () => check("opens a connection"));
	syncNamedImports();
}

function check(action: string): void {
	const during = currentTaskStore.getImport();
	if (during === undefined || during.end !== undefined) return;
	const files = findTopLevelFiles();
	const module = files.at(-1);
	if (module === undefined || !INSTALLED.test(module) || examined.has(module)) return;
	examined.add(module);
	if (!files.some(mentionsArguments)) return;
	warnAtOnce(
		"SKEIN_NODE_SURROUNDINGS",
		`${module} ${action} each time a worker thread imports it, and may act on the program's arguments again. Remove the arguments in the entry before the first call, with \`const args = process.argv.splice(2)\`, and pass the functions what they need`,
	);
}

function mentionsArguments(file: string): boolean {
	const source = file.startsWith("file:") ? new URL(file) : file;
	return existsSync(source) && /\bargv\b/.test(readFileSync(source, "utf8"));
}
