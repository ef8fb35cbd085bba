/** Lets V8 reuse the code that it has compiled in an earlier thread or process. */
import nodeModule from "node:module";
import { join, sep } from "node:path";
import { fileURLToPath } from "node:url";

/**
 * Write access to this directory allows code execution, so it is inside the `node_modules` that the code is loaded from.
 * Undefined under Bun 1.3 and Deno 2.9, which lack `flushCompileCache`, and while coverage is collected, which is less exact for cached code.
 */
export function findCompileCache(): string | undefined {
	if (!("flushCompileCache" in nodeModule) || process.env.NODE_V8_COVERAGE) return undefined;
	const file = fileURLToPath(import.meta.url);
	const packages = file.lastIndexOf(`${sep}node_modules${sep}`);
	return packages < 0 ? undefined : join(file.slice(0, packages), "node_modules", ".cache", "skein");
}

/** Affects only this thread. Node continues without the cache if it cannot write there. */
export function useCompileCache(): void {
	const directory = findCompileCache();
	if (directory !== undefined) nodeModule.enableCompileCache(directory);
}
