/** Finds out from their manifests which installed packages depend on which. */
import { existsSync, realpathSync } from "node:fs";
import { dirname, join } from "node:path";
import { readManifest } from "../project/nearest-package.js";

/** The real directory of the copy that code in `directory` gets. */
export function findInstalled(name: string, directory: string): string | undefined {
	const path = join(directory, "node_modules", name);
	if (existsSync(path)) return realpathSync(path);
	return dirname(directory) === directory ? undefined : findInstalled(name, dirname(directory));
}

/** The directories of these packages and of all that they depend on. What Skein depends on does not concern a function. */
export function withDependencies(names: readonly string[], directory: string): ReadonlySet<string> {
	const find = (some: readonly string[], from: string): string[] =>
		some.filter((name) => name !== "skein").flatMap((name) => findInstalled(name, from) ?? []);
	const found = new Set(find(names, directory));
	for (const one of found)
		for (const next of find(readManifest(join(one, "package.json"))?.dependencies ?? [], one)) found.add(next);
	return found;
}
