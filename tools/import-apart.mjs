// @ts-check
/**
 * A plugin for rolldown. It moves `import()` out of the large files of the package, into one small file. tsx rewrites each
 * file that contains it, also in installed packages, and does so again in each thread: that took 0.25 s each time.
 */
import MagicString from "magic-string";
import { parseSync } from "oxc-parser";
import { TRACED } from "./list-for-tracers.mjs";

const FILE = "import-module.js";
const DIRECTORY = "internal/";

/** @returns {import("rolldown").Plugin} */
export function importApart() {
	return {
		name: "import() in a file of its own",
		renderChunk(code, { fileName }) {
			// Other files are small. They are in another directory, from which paths lead elsewhere.
			if (!fileName.startsWith(DIRECTORY)) return null;
			const { dynamicImports } = parseSync(fileName, code).module;
			if (dynamicImports.length === 0) return null;
			// Rollup warns about a second argument that it cannot read, in each build of a Nitro server.
			if (dynamicImports.some(({ moduleRequest, end }) => /,\s*[^\s)]/.test(code.slice(moduleRequest.end, end))))
				return this.error(`${fileName} calls import() with options, which ${FILE} does not pass on`);
			const text = new MagicString(code);
			for (const { start } of dynamicImports) text.update(start, start + "import".length, "importModule");
			text.prepend(`import { importModule } from "./${FILE}";\n`);
			return { code: text.toString(), map: null };
		},
		generateBundle() {
			const source = `export const importModule = (name) => import(name);
export function forTracers() { return new URL("./${TRACED}", import.meta.url); }
`;
			this.emitFile({ type: "asset", fileName: DIRECTORY + FILE, source });
		},
	};
}
