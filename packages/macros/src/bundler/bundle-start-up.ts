/**
 * Finds the start-up code of a framework in the module graph of Rollup, rolldown or vite. The sources do not show it:
 * the framework's entry is in a package, and imports the project's modules through virtual ones.
 */
import { basename } from "node:path";
import type { StartUpCode } from "../diagnose/start-up-code.js";
import { isUserFile } from "../project/nearest-package.js";

export interface BundledModule {
	readonly isEntry: boolean;
	readonly importedIds: readonly string[];
	readonly dynamicallyImportedIds: readonly string[];
}

export interface Bundle {
	/** By their ids, with the copies for threads. */
	readonly modules: ReadonlyMap<string, BundledModule>;
	/** The ids of the copies with which threads begin, by the files that declare the functions. */
	readonly functions: ReadonlyMap<string, string>;
	readonly isSvelteKit: boolean;
	/** Returns the id itself unless it is that of a copy. */
	originalOf(id: string): string;
}

const NITRO_PLUGIN_LIST = "#nitro-internal-virtual/plugins";
const SVELTEKIT_START = /^(?:hooks|instrumentation)\.server\.[jt]s$/;

/** Entries may be different programs, so each has its own start-up code. */
export function findStartUpCode({ modules, functions, isSvelteKit, originalOf }: Bundle): StartUpCode[] {
	const reach = (from: readonly string[], isOnDemand: boolean): string[] => {
		const ids = new Set(from);
		for (const id of ids) {
			const { importedIds = [], dynamicallyImportedIds = [] } = modules.get(id) ?? {};
			for (const one of isOnDemand ? [...importedIds, ...dynamicallyImportedIds] : importedIds) ids.add(one);
		}
		return [...ids];
	};
	const loadedWith = (file: string): string[] =>
		reach([functions.get(file) ?? file], true)
			.map(originalOf)
			.filter(isUserFile);
	const ids = [...modules.keys()].filter((id) => originalOf(id) === id);
	const entries = ids.filter((id) => modules.get(id)!.isEntry);
	const found = entries.map((entry): StartUpCode => {
		const foreign = reach([entry], false).filter((id) => !isUserFile(id));
		const plugins = foreign.flatMap((id) => (id.endsWith(NITRO_PLUGIN_LIST) ? modules.get(id)!.importedIds : []));
		return {
			modules: reach(foreign, false).filter(isUserFile),
			hooks: new Map(plugins.map((file) => [file, "default"])),
			functions: reach([entry], true).filter((id) => functions.has(id)),
			loadedWith,
		};
	});
	if (!isSvelteKit) return found;
	// Its hooks and its routes are separate entries of one server.
	const starts = ids.filter((id) => isUserFile(id) && SVELTEKIT_START.test(basename(id)));
	const hooks = new Map(starts.map((file) => [file, "init"]));
	return [
		...found,
		{ modules: reach(starts, false).filter(isUserFile), hooks, functions: [...functions.keys()], loadedWith },
	];
}
