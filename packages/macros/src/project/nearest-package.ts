/** Finds the package of a file, and decides whether the file is the user's own. */
import { readFileSync } from "node:fs";
import { dirname, isAbsolute, join } from "node:path";
import { decodeText } from "@skein/kernel";

export interface NearestPackage {
	readonly name: string;
	/** The directory of the `package.json` that gives the name. */
	readonly folder: string;
	/** The `type` of the nearest `package.json`, with or without a name. It decides what a `.js` file is. */
	readonly type: string | undefined;
}

/** Earlier results, by directory. Code that looks up many files should keep one cache. */
export type PackageCache = Map<string, NearestPackage>;

const NAMELESS = "app";

/** Finds the package of a file: the nearest `package.json` upwards that has a name. */
export function nearestPackage(file: string, cache: PackageCache = new Map()): NearestPackage {
	return inDirectory(dirname(file), cache);
}

/** The name of that package, or `"app"`. */
export const nearestPackageName = (file: string, cache?: PackageCache): string => nearestPackage(file, cache).name;

function inDirectory(folder: string, cache: PackageCache): NearestPackage {
	const known = cache.get(folder);
	if (known !== undefined) return known;
	const parent = dirname(folder);
	const here = readManifest(join(folder, "package.json"));
	const above = (): NearestPackage =>
		parent === folder ? { name: NAMELESS, folder, type: undefined } : inDirectory(parent, cache);
	const named = (): Omit<NearestPackage, "type"> => (here?.name === undefined ? above() : { name: here.name, folder });
	const found = here === undefined ? above() : { ...named(), type: here.type };
	cache.set(folder, found);
	return found;
}

interface Manifest {
	readonly name: string | undefined;
	readonly type: string | undefined;
	/** Including peers and optional ones. */
	readonly dependencies: readonly string[];
}

export function readManifest(path: string): Manifest | undefined {
	let manifest: Record<string, unknown> | null;
	try {
		manifest = JSON.parse(decodeText(readFileSync(path)));
	} catch {
		// The file is absent or is not JSON. Node itself reports the latter when it matters.
		return undefined;
	}
	const text = (value: unknown): string | undefined => (typeof value === "string" && value !== "" ? value : undefined);
	const lists = [manifest?.dependencies, manifest?.peerDependencies, manifest?.optionalDependencies];
	const dependencies = lists.flatMap((list) => Object.keys(list ?? {}));
	return { name: text(manifest?.name), type: text(manifest?.type), dependencies };
}

const INSTALLED = /[\\/]node_modules[\\/]/;
/**
 * The built modules of the runtime. Their error classes register themselves, and must be loaded before any loader can
 * work.
 */
const RUNTIME_PACKAGE = /^(?:skein$|@skein\/)/;
const SCRIPT = /\.[cm]?[jt]sx?$/;
const TYPESCRIPT = /\.(?:[cm]?ts|tsx)$/;

export const isTypeScript = (file: string): boolean => TYPESCRIPT.test(file) && !file.endsWith(".d.ts");

export const isUserFile = (file: string): boolean => isAbsolute(file) && SCRIPT.test(file) && !INSTALLED.test(file);

export const isRuntimeBuild = (file: string, packageName: string): boolean =>
	!isTypeScript(file) && RUNTIME_PACKAGE.test(packageName);
