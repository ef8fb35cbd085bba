/**
 * Every thread runs the top level of a function's module again. `createWriteStream("out.csv")` there empties the file
 * that the program or other tasks have already written, so the thread warns.
 */
import { statSync } from "node:fs";
import { warnAtOnce } from "../disposal.js";
import { isImporting } from "./outlive-errors.js";
import { wrap } from "./pending-writes.js";
import { currentTaskStore } from "./running-task.js";

/** Each returns the flags of a call, given its arguments. */
const OPENERS: Readonly<Record<string, (args: unknown[]) => unknown>> = {
	createWriteStream: ([, options]) => (options as { flags?: unknown } | undefined)?.flags ?? "w",
	writeFile: ([, , options]) => (options as { flag?: unknown } | undefined)?.flag ?? "w",
	open: ([, flags]) => flags,
};

export function warnOfEmptiedFiles(): void {
	const fs = process.getBuiltinModule("node:fs");
	const checked = new Set<string>();
	for (const [name, flagsOf] of Object.entries(OPENERS)) {
		for (const [owner, method] of [
			[fs, name],
			[fs, `${name}Sync`],
			[fs.promises, name],
		] as const) {
			if (!(method in owner)) continue;
			wrap(owner, method, (call, args) => {
				if (isImporting() && /^w\+?$/.test(String(flagsOf(args)))) check(args[0], checked);
				return call(args);
			});
		}
	}
	process.getBuiltinModule("node:module").syncBuiltinESMExports();
}

function check(file: unknown, checked: Set<string>): void {
	if ((typeof file !== "string" && !(file instanceof URL)) || currentTaskStore.getStore() !== undefined) return;
	if (checked.has(String(file))) return;
	checked.add(String(file));
	if (!isWrittenInThisRun(file)) return;
	warnAtOnce(
		"SKEIN_NODE_SURROUNDINGS",
		`a worker thread overwrites ${file}, because each thread runs the top level of a function's module again. What was written to it before is lost. Create the file in a statement of the entry, and open it with the flag "a" in the module`,
	);
}

function isWrittenInThisRun(file: string | URL): boolean {
	try {
		const stats = statSync(file);
		return stats.isFile() && stats.mtimeMs >= performance.timeOrigin;
	} catch {
		// The call itself creates the file, or reports why it cannot.
		return false;
	}
}
