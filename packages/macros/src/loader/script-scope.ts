/**
 * The CommonJS variables for one TypeScript file that runs as an ES module in a CommonJS package. The file imports this
 * module as `script-scope.js?of=URL`, so each file has its own copy.
 */

import { realpathSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { isMainThread } from "node:worker_threads";
import { mainScript } from "@skein/kernel";

const file = fileURLToPath(new URL(import.meta.url).searchParams.get("of") ?? import.meta.url);
const directory = dirname(file);
const scriptRequire = createRequire(file);
const exported = {};
const scriptModule = {
	id: file,
	filename: file,
	path: directory,
	exports: exported,
	loaded: false,
	require: scriptRequire,
};

/** With this, `if (require.main === module)` is true in the file with which Node was started. */
if (isMainThread && isProgram(mainScript())) Object.assign(scriptRequire, { main: scriptModule });

function isProgram(started: string | undefined): boolean {
	try {
		return started !== undefined && realpathSync(started) === file;
	} catch {
		// Code that was given with --eval has no file.
		return false;
	}
}

export {
	directory as __dirname,
	exported as exports,
	file as __filename,
	scriptModule as module,
	scriptRequire as require,
};
