/**
 * Runs a command that needs the compiler. Servers do without it, so it is not installed with Skein: the first such command
 * installs it. It goes inside the installed Skein, where the next `npm install` removes it again.
 */
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { isSkeinError, platform } from "@skein/kernel";
import { COMPILER, withCompiler } from "@skein/macros";
import { printError } from "./terminal.js";

/** In the installed package, all code is in one directory. */
const HERE = fileURLToPath(new URL(".", import.meta.url));

/** @throws SKEIN_MACRO_COMPILER if it cannot be installed */
export async function withTypes(command: () => Promise<number>): Promise<number> {
	try {
		return await withCompiler(command);
	} catch (error) {
		if (!isSkeinError(error, "SKEIN_MACRO_COMPILER") || existsSync(join(HERE, "node_modules"))) throw error;
		if (!installCompiler()) throw error;
		// This process remembers that there was no such package.
		const { status } = spawnSync(process.execPath, process.argv.slice(1), { stdio: "inherit" });
		return status ?? 1;
	}
}

/** Returns false if npm fails. It removes other packages from the `node_modules` in `HERE`. */
function installCompiler(): boolean {
	printError(
		`skein: installing ${COMPILER.split("@")[0]}, which is needed to read types. Your lock file should name it: \`npm install --save-dev ${COMPILER}\``,
	);
	const options = ["--no-save", "--no-package-lock", "--ignore-scripts", "--no-audit", "--no-fund", "--loglevel=error"];
	const { status } = spawnSync("npm", ["install", "--prefix", ".", ...options, COMPILER], {
		cwd: HERE,
		stdio: ["ignore", "ignore", "inherit"],
		shell: platform.isWindows,
	});
	return status === 0;
}
