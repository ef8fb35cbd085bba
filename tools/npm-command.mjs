// @ts-check
import { basename, dirname, join } from "node:path";

/**
 * Returns the program and the arguments that run npm without a shell. On Windows, `npm` is a batch file.
 * @param {string[]} args
 * @returns {[string, string[]]}
 */
export function npmCommand(...args) {
	if (process.platform !== "win32") return ["npm", args];
	const { npm_execpath: running = "" } = process.env;
	const bundled = join(dirname(process.execPath), "node_modules/npm/bin/npm-cli.js");
	return [process.execPath, [basename(running) === "npm-cli.js" ? running : bundled, ...args]];
}
