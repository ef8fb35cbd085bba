/**
 * Informs the runtime inside a test file that it is in a test, and what worker threads must `--import`. For this thread,
 * vite itself transforms the files.
 */

const MARK = Symbol.for("skein.register");
const TEST = Symbol.for("skein.test");
const realm = globalThis as unknown as Record<symbol, unknown>;

realm[MARK] ??= new URL("./register.js", import.meta.url).href;
realm[TEST] = {};

/** Vitest kills its processes, so the values of `threadLocal` are disposed of after each test file. */
async function disposeValues(): Promise<void> {
	const holders = realm[Symbol.for("skein.valueHolders")] as Iterable<{ dispose(): Promise<void> }> | undefined;
	await Promise.all([...(holders ?? [])].map((holder) => holder.dispose()));
}

interface Hooks {
	beforeEach(hook: (context: { readonly signal?: AbortSignal }) => void): void;
	afterAll(hook: () => unknown): void;
}

// This is what `import.meta.vitest` stands for. An import of "vitest" from here could fail, or find another copy.
const { __vitest_index__: vitest } = globalThis as { __vitest_index__?: Hooks };
vitest?.beforeEach(({ signal }) => {
	realm[TEST] = { signal };
});
vitest?.afterAll(disposeValues);
