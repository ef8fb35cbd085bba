// @ts-check
/**
 * Writes the files that `require` loads for each entry. They return the ES module as Node has it. Node itself would not
 * need them. But the `require` of Jest runs each test file in its own realm, which knows no ES modules, so these files
 * ask for the module outside of that realm, and make its values instances of the realm's classes.
 */
import { copyFileSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/**
 * @param {string} directory
 * @param {readonly string[]} names
 */
export function writeRequired(directory, names) {
	mkdirSync(directory);
	copyFileSync(new URL("share-classes.cjs", import.meta.url), join(directory, "share-classes.cjs"));
	for (const name of names) {
		const lines = [
			'"use strict";',
			'const outside = require("node:vm").runInThisContext("globalThis");',
			'if (outside !== globalThis) require("./share-classes.cjs")(outside);',
			'const { createRequire } = outside.process.getBuiltinModule("node:module");',
			`module.exports = createRequire(__filename)("../${name}.js");`,
			"// Tools that trace the files of a deployment follow only this form.",
			`void (() => require("../${name}.js"));`,
		];
		writeFileSync(join(directory, `${name}.cjs`), `${lines.join("\n")}\n`);
	}
}
