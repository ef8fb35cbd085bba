/** For esbuild, webpack and rspack, whose file for threads has the same name in every build. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { TRACED } from "../reach/known-functions.js";

/** Earlier builds of the same program leave files with a hash or the number of a chunk in their names. */
const GENERATED = /[.-][A-Z2-7]{8}\.|[\da-f]{8}|^\d+\./;

/**
 * Warns if the directory has another program that needs a file for threads with this name.
 * @param file the absolute path of the file for threads
 * @param own the absolute paths of the build's other files
 */
export function warnOfOtherBuilds(file: string, own: readonly string[]): void {
	// The bundler may write into memory.
	if (!existsSync(file)) return;
	const directory = dirname(file);
	const others = readdirSync(directory, { withFileTypes: true }).filter((entry) => {
		const path = join(directory, entry.name);
		if (!entry.isFile() || !/\.[cm]?js$/.test(path) || GENERATED.test(entry.name)) return false;
		if (path === file || own.includes(path)) return false;
		const bytes = readFileSync(path);
		return bytes.includes(TRACED) && bytes.includes(basename(file));
	});
	if (others.length === 0) return;
	console.warn(
		`skein: this build has replaced ${file}, from which threads also load the functions of ${others.map(({ name }) => name).join(", ")}; give each build a directory of its own, or build all entries at once, or delete what is left from an earlier build`,
	);
}
