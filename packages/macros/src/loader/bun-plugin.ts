/**
 * Skein's loader as a plugin of Bun, which accepts the module hooks of Node.js but never calls them. A plugin must load every file that
 * its filter matches, and Bun takes the result for an ES module. So the filter leaves out what may be CommonJS.
 */
import { dirname, join, sep } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { isMainThread } from "node:worker_threads";
import { decodeText, SkeinError, withoutStack } from "@skein/kernel";
import { readSource } from "../loaded-sources.js";
import { nearestPackage } from "../project/nearest-package.js";
import { EFFECT_QUERY, SLICE_QUERY } from "../slice-query.js";
import { keepVariableReads } from "./keep-variable-reads.js";
import { createSourceLoader } from "./load-source.js";

/** The part of Bun's interface that is used here. */
declare const Bun: {
	readonly main: string;
	resolveSync(specifier: string, directory: string): string;
	plugin(plugin: { name: string; setup(build: PluginBuilder): void }): void;
};

interface PluginBuilder {
	onLoad(only: { filter: RegExp }, load: (given: { path: string }) => { contents: string; loader: "js" }): void;
}

const EFFECT_IMPORT = /(["'])([^"'\n]+)\?skein=effect\1/g;

/** @param slicedEntries the URLs of the program's own entry files, in a thread that must not run them */
export function installBunPlugin(slicedEntries: readonly string[]): void {
	const loadSource = createSourceLoader({ inThread: slicedEntries.length > 0 });
	const forEffect = new Set<string>();
	const load = (file: string): string => {
		// Bun drops the query of a file URL.
		const url = pathToFileURL(file).href;
		const options = { format: undefined, isForEffect: forEffect.has(file), isEntry: file === Bun.main };
		const loaded = loadSource(slicedEntries.includes(url) ? url + SLICE_QUERY : url, options);
		if (loaded === undefined) return decodeText(readSource(file));
		if (loaded.format === "commonjs" && /\bexports\b/.test(loaded.source)) {
			const message = `${file} is CommonJS, which Skein's loader cannot transform under Bun; use import and export`;
			throw withoutStack(new SkeinError("SKEIN_MACRO_UNSUPPORTED", message));
		}
		// With its query, the module would be loaded a second time by those that import it plainly.
		return loaded.source.replace(EFFECT_IMPORT, (whole, _, specifier: string) => {
			forEffect.add(Bun.resolveSync(specifier, dirname(file)));
			return whole.replace(EFFECT_QUERY, "");
		});
	};
	// Without the export, Bun takes a file that mentions `require` or `__dirname` for CommonJS, and silently does not run it.
	const contentsOf = (file: string): string =>
		`${isMainThread ? load(file) : keepVariableReads(load(file))}\nexport {};`;
	const filter = filterFor(slicedEntries.map((url) => fileURLToPath(url)));
	Bun.plugin({
		name: "skein",
		setup: (build) => build.onLoad({ filter }, ({ path }) => ({ contents: contentsOf(path), loader: "js" })),
	});
}

/** Matches the entries, and the program's files that are ES modules by their extension or their package. */
function filterFor(entries: readonly string[]): RegExp {
	const literal = (path: string): string => path.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&");
	const packages = [...entries, join(process.cwd(), "app.js")].map((file) => nearestPackage(file));
	const modules = packages
		.filter(({ type }) => type === "module")
		.map(({ folder }) => `${literal(join(folder, sep))}.*\\.js`);
	const forms = [".*\\.(?:m?ts|tsx|mjs)", ...modules, ...entries.map(literal)];
	return new RegExp(`^(?!.*[\\\\/]node_modules[\\\\/])(?:${forms.join("|")})$`);
}
