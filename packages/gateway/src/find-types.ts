/**
 * Finds the types of a program's functions in its build manifest. If no manifest is current, a worker thread runs the
 * TypeScript compiler on the entries, which needs no tsconfig.json. With `orWritten`, the annotations in the source are
 * used if they are complete or if the compiler fails.
 */
import { once } from "node:events";
import { existsSync, readFileSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { Worker } from "node:worker_threads";
import { decodeText, SkeinError } from "@skein/kernel";
import { functionsInSource, type Manifest, type ManifestFunction, sourceHash } from "@skein/macros/types";

export interface TypedFunction {
	readonly id: string;
	/** The URL of the function's module. */
	readonly module: string;
}

export type TypePassResult = { readonly functions: readonly ManifestFunction[] } | { readonly failure: string };

/** @throws SKEIN_GATEWAY_TYPES */
export async function findTypes(
	entries: readonly string[],
	functions: readonly TypedFunction[],
	{ orWritten = false }: { readonly orWritten?: boolean } = {},
): Promise<readonly ManifestFunction[]> {
	if (functions.length === 0) return [];
	const built = findManifestTypes(entries, functions);
	if (built !== undefined) return built;
	const annotated = orWritten ? readAnnotatedTypes(functions) : [];
	if (orWritten && functions.every(({ id }) => annotated.some((one) => one.id === id && isComplete(one))))
		return annotated;
	const thread = new Worker(new URL("./type-pass.js", import.meta.url), { workerData: entries });
	// The thread must not keep a stopped gateway alive.
	thread.unref();
	try {
		const [result] = (await once(thread, "message")) as [TypePassResult];
		if ("functions" in result) return result.functions;
		throw new Error(result.failure);
	} catch (cause) {
		if (orWritten) return annotated;
		const reason = (cause as Error).message;
		throw new SkeinError("SKEIN_GATEWAY_TYPES", `the types of the functions could not be read: ${reason}`, { cause });
	} finally {
		await thread.terminate();
	}
}

/** Undefined if no manifest is current. */
export function findManifestTypes(
	entries: readonly string[],
	functions: readonly TypedFunction[],
): readonly ManifestFunction[] | undefined {
	for (const file of new Set(entries.flatMap(manifestsAbove))) {
		const manifest = JSON.parse(decodeText(readFileSync(file))) as Manifest;
		if (isCurrent(file, manifest, functions)) return manifest.functions;
	}
	return undefined;
}

/** Reads types from the syntax alone. This is fast and needs no compiler, but infers nothing. */
export function readAnnotatedTypes(functions: readonly TypedFunction[]): readonly ManifestFunction[] {
	return filesOf(functions).flatMap((file) => functionsInSource(file, decodeText(readFileSync(file))));
}

const filesOf = (functions: readonly TypedFunction[]): string[] => [
	...new Set(functions.map(({ module }) => fileURLToPath(module.split("?", 1)[0]!))),
];

/** Whether the annotations give the types of all parameters. */
export const isComplete = ({ types }: ManifestFunction): boolean => !/\bunknown\b/.test(types?.parameters ?? "unknown");

/** Searches from the entry's directory up to the root of its package. */
function manifestsAbove(entry: string): string[] {
	const found: string[] = [];
	for (let directory = dirname(entry); ; directory = dirname(directory)) {
		const file = join(directory, "skein.manifest.json");
		if (existsSync(file)) found.push(file);
		if (existsSync(join(directory, "package.json")) || directory === dirname(directory)) return found;
	}
}

/**
 * Whether the manifest has the types of all functions, and was built from their TypeScript sources. Compiled files count
 * as current. A copy changes modification times, so they decide only for a manifest without hashes.
 */
function isCurrent(
	file: string,
	{ functions: described, sources }: Manifest,
	functions: readonly TypedFunction[],
): boolean {
	const typed = new Set(described.filter(({ types }) => types !== undefined).map(({ id }) => id));
	const isBuilt = (source: string): boolean =>
		!/\.[cm]?tsx?$/.test(source) ||
		(sources?.includes(sourceHash(decodeText(readFileSync(source)))) ??
			statSync(source).mtimeMs <= statSync(file).mtimeMs);
	return functions.every(({ id }) => typed.has(id)) && filesOf(functions).every(isBuilt);
}
