/** Reads and changes the options of Rollup, rolldown and vite. */
import { basename, dirname, extname, join, resolve } from "node:path";
import { isUserFile } from "../project/nearest-package.js";
import { createImportResolver } from "../reach/resolve-import.js";

export interface InputOptions {
	readonly input?: readonly string[] | Readonly<Record<string, string>>;
	readonly cwd?: string;
}

/** The entries that are files of the program, as far as they are found without the bundler's plugins. */
export function inputFiles({ input = [], cwd = "" }: InputOptions = {}): string[] {
	const find = createImportResolver();
	const root = resolve(cwd);
	return Object.values(input)
		.flatMap((one) => find(resolve(root, one), join(root, "entry.js")) ?? [])
		.filter(isUserFile);
}

/** Returns true if the option `external` keeps this import out of the bundle. The bundler then asks no plugin about it. */
export function isExternal(external: unknown, specifier: string): boolean {
	if (typeof external === "function") return Boolean(external(specifier, resolve("module.js"), false));
	return [external].flat().some((one) => one instanceof RegExp && specifier.search(one) >= 0);
}

interface OutputOptions {
	readonly file?: string;
	readonly entryFileNames?: unknown;
	readonly inlineDynamicImports?: boolean;
	readonly codeSplitting?: unknown;
}

/**
 * An output that should have been one file now has others next to it. They are in the same directory, and are ES modules or
 * CommonJS like that file.
 */
export function withFunctionFiles({ file, inlineDynamicImports: _, codeSplitting, ...others }: OutputOptions): object {
	const entryFileNames = file === undefined ? others.entryFileNames : basename(file);
	const extension = typeof entryFileNames === "string" ? extname(entryFileNames) : "";
	return {
		...(extension === "" ? {} : { chunkFileNames: `[name]-[hash]${extension}` }),
		...others,
		...(codeSplitting === undefined || codeSplitting === false ? {} : { codeSplitting }),
		...(file === undefined ? {} : { dir: dirname(file), entryFileNames }),
	};
}
