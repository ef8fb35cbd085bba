/**
 * Tells the runtime inside a test file what worker threads must `--import`. For this thread, vite itself transforms the
 * files.
 */

const MARK = Symbol.for("skein.register");
const realm = globalThis as unknown as Record<symbol, unknown>;

realm[MARK] ??= new URL("./register.js", import.meta.url).href;

/** Vitest kills its processes, so the values of `threadLocal` are disposed of after each test file. */
async function disposeValues(): Promise<void> {
	const holders = realm[Symbol.for("skein.valueHolders")] as Iterable<{ dispose(): Promise<void> }> | undefined;
	await Promise.all([...(holders ?? [])].map((holder) => holder.dispose()));
}

// This is what `import.meta.vitest` stands for. An import of "vitest" from here could fail, or find another copy.
const { __vitest_index__: vitest } = globalThis as { __vitest_index__?: { afterAll(hook: () => unknown): void } };
vitest?.afterAll(disposeValues);
