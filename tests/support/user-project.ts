/** Makes a small project as users have them, in a directory outside of this one, with `skein` installed. */
import { mkdirSync, mkdtempSync, readFileSync, realpathSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { removeDirectory } from "./remove-directory.js";
import { type CommandResult, runCommand } from "./run-command.js";
import { CLI } from "./start-node.js";

const ROOT = fileURLToPath(new URL("../..", import.meta.url));

/** The options of a project whose `src` is built into `dist`. */
export const COMPILER_OPTIONS = {
	target: "es2022",
	module: "nodenext",
	strict: true,
	types: ["node"],
	lib: ["esnext"],
	skipLibCheck: true,
	outDir: "dist",
	rootDir: "src",
} as const;

export interface UserProject extends Disposable {
	readonly folder: string;
	/** Runs `skein …` in the project. */
	skein(...args: string[]): Promise<CommandResult>;
	/** Runs `node …` in the project. */
	node(...args: string[]): Promise<CommandResult>;
	/** Returns the lines of a file that the program has written. */
	lines(name: string): string[];
}

/** @param threads of each node, whatever a configuration file says. With one, effects can be counted */
export function userProject(files: Readonly<Record<string, string>>, threads = 1): UserProject {
	const folder = realpathSync(mkdtempSync(join(tmpdir(), "skein-project-")));
	const all = { "package.json": '{ "name": "my-app", "type": "module" }', ...files };
	for (const [name, text] of Object.entries(all)) {
		mkdirSync(dirname(join(folder, name)), { recursive: true });
		writeFileSync(join(folder, name), text);
	}
	mkdirSync(join(folder, "node_modules/@types"), { recursive: true });
	symlinkSync(join(ROOT, "node_modules/skein"), join(folder, "node_modules/skein"));
	symlinkSync(join(ROOT, "node_modules/@types/node"), join(folder, "node_modules/@types/node"));
	const options = { cwd: folder, env: { SKEIN_POOL_THREADS: String(threads) } };
	return {
		folder,
		skein: (...args) => runCommand(process.execPath, [CLI, ...args], options),
		node: (...args) => runCommand(process.execPath, args, options),
		lines: (name) => readFileSync(join(folder, name), "utf8").trimEnd().split("\n"),
		[Symbol.dispose]: () => removeDirectory(folder),
	};
}
