/** The hooks for `module.registerHooks`. They see both `import` and `require`. */

import type {
	LoadHookContext,
	RegisterHooksOptions,
	ResolveFnOutput,
	ResolveHookContext,
	ResolveHookSync,
} from "node:module";
import { fileURLToPath } from "node:url";
import { decodeText, findExecutable, SkeinError, withoutStack } from "@skein/kernel";
import { isLoggingLoads, logFile, logLink } from "../load-log.js";
import { readSource } from "../loaded-sources.js";
import { createSpecifierRules, sliceOfEntry } from "../reach/resolve-import.js";
import { DEFAULT_REGISTER_IMPORT } from "../scan-source.js";
import { EFFECT_QUERY } from "../slice-query.js";
import { createSourceLoader } from "./load-source.js";

export interface HookOptions {
	/** The URLs of the program's own entry files, in threads that must not run them. */
	readonly slicedEntries: readonly string[];
	/** Where else to look for the runtime if a user's package cannot import it, in this order. */
	readonly runtimeParents: readonly string[];
}

/** `require` needs a path and not a URL. */
const asRequested = (found: string, kind: "import" | "require"): string =>
	kind === "require" && found.startsWith("file:") ? fileURLToPath(found) : found;

export function createLoaderHooks({ slicedEntries, runtimeParents }: HookOptions): RegisterHooksOptions {
	const loadSource = createSourceLoader({ inThread: slicedEntries.length > 0 });
	const rules = createSpecifierRules();
	const sliced = new Set(slicedEntries);
	/** A configuration file next to an executable imports Skein without any `node_modules`. */
	const isExecutable = findExecutable() !== undefined;
	/** The file with which a program is started is not imported by another one. */
	let entry: string | undefined;
	/** The URLs that the entry imports without using a name from them. */
	const forEffect = new Set<string>();
	const finish = (resolved: ResolveFnOutput, specifier: string, { parentURL }: ResolveHookContext): ResolveFnOutput => {
		if (isLoggingLoads && resolved.url.startsWith("file:")) logLink(specifier, parentURL, fileURLToPath(resolved.url));
		if (parentURL === undefined && slicedEntries.length === 0) entry = resolved.url;
		return { ...resolved, url: sliceOfEntry(resolved.url, sliced) };
	};
	const find: ResolveHookSync = (specifier, context, next) => {
		const { parentURL, conditions } = context;
		const kind = conditions?.includes("require") === true ? "require" : "import";
		try {
			return next(asRequested(rules.before(specifier, parentURL, kind), kind), context);
		} catch (error) {
			const found = rules.after(specifier, parentURL, kind);
			if (found === undefined) throw error;
			return next(asRequested(found, kind), context);
		}
	};
	return {
		resolve(specifier, context, next) {
			const own = findOwnModule(specifier, context);
			if (own !== undefined) return { url: own, format: "module", shortCircuit: true };
			if (specifier === DEFAULT_REGISTER_IMPORT || (isExecutable && specifier === "skein"))
				return resolveRuntime(context, (from) => next(specifier, from), runtimeParents);
			if (!specifier.endsWith(EFFECT_QUERY)) return finish(find(specifier, context, next), specifier, context);
			const resolved = find(specifier.slice(0, -EFFECT_QUERY.length), context, next);
			forEffect.add(resolved.url);
			return finish(resolved, specifier, context);
		},
		load(url, context, next) {
			if (isLoggingLoads && url.startsWith("file:")) logFile(fileURLToPath(url));
			if (isJsonImport(url, context))
				return { format: "module", source: jsonModule(fileURLToPath(url)), shortCircuit: true };
			const loaded = loadSource(url, {
				format: context.format,
				isForEffect: forEffect.has(url),
				isEntry: url === entry,
			});
			return loaded === undefined ? next(url, context) : { ...loaded, shortCircuit: true };
		},
	};
}

/** Undefined unless this file is a part of the installed package. */
const OWN_DIRECTORY = /^(.*\/node_modules\/skein\/dist\/)internal\/[\w-]+\.js$/.exec(import.meta.url)?.[1];
const OWN_FILE = /^(?:internal\/)?[\w-]+\.js$/;

/** Each thread resolves about a hundred imports among Skein's own files, and Node would examine the disk for each. */
function findOwnModule(specifier: string, { parentURL = "", conditions }: ResolveHookContext): string | undefined {
	if (!specifier.startsWith("./") || !isOwnModule(parentURL) || conditions?.includes("require")) return undefined;
	const url = parentURL.slice(0, parentURL.lastIndexOf("/")) + specifier.slice(1);
	return isOwnModule(url) ? url : undefined;
}

const isOwnModule = (url: string): boolean =>
	OWN_DIRECTORY !== undefined && url.startsWith(OWN_DIRECTORY) && OWN_FILE.test(url.slice(OWN_DIRECTORY.length));

/** True with and without `with { type: "json" }`. A program may import one file both ways. */
const isJsonImport = (url: string, { conditions }: LoadHookContext): boolean =>
	/^file:[^?#]*\.json(?:[?#]|$)/.test(url) && conditions?.includes("require") !== true;

/** The import that the macro writes into a user's file must work even if the user's own package does not depend on Skein. */
function resolveRuntime(
	context: ResolveHookContext,
	next: (context: ResolveHookContext) => ResolveFnOutput,
	parents: readonly string[],
): ResolveFnOutput {
	try {
		return next(context);
	} catch (error) {
		const [parentURL, ...others] = parents;
		if (parentURL === undefined) throw error;
		return resolveRuntime({ ...context, parentURL }, next, others);
	}
}

/**
 * Creates a module from a JSON file that is imported without an import attribute, as TypeScript's compiler allows. The
 * module exports the value and its members by name.
 * @throws SKEIN_MACRO_SYNTAX
 */
function jsonModule(file: string): string {
	const text = decodeText(readSource(file));
	const value = parse(text, file);
	const names = typeof value === "object" && value !== null && !Array.isArray(value) ? Object.keys(value) : [];
	const members = names
		.filter((name) => name !== "default" && !/[\uD800-\uDFFF]/.test(name))
		.map((name, at) => `const v${at} = value[${JSON.stringify(name)}]; export { v${at} as ${JSON.stringify(name)} };`);
	return `const value = JSON.parse(${JSON.stringify(text)}); export default value; ${members.join(" ")}`;
}

function parse(text: string, file: string): unknown {
	try {
		return JSON.parse(text);
	} catch (error) {
		const message = `${file}: invalid JSON: ${(error as Error).message}`;
		throw withoutStack(new SkeinError("SKEIN_MACRO_SYNTAX", message, { details: { file } }));
	}
}
