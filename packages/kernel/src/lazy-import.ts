/**
 * Imports a module at its first use, and only then. With hooks of `module.register`, every `import()` asks another thread, even for a
 * module that is loaded. That takes real time, which would make simulated runs non-deterministic.
 */

/** The simulator stops its time while an import is pending, and repeats a run in which one has started. */
export const lazyImports = { started: 0, pending: 0 };

/** Returns a function that calls `load` once. If the import fails, the next call retries it. */
export function lazyImport<T>(load: () => Promise<T>): () => Promise<T> {
	let module: Promise<T> | undefined;
	const start = async (): Promise<T> => {
		lazyImports.started += 1;
		lazyImports.pending += 1;
		try {
			return await load();
		} catch (error) {
			module = undefined;
			throw error;
		} finally {
			lazyImports.pending -= 1;
		}
	};
	return () => {
		module ??= start();
		return module;
	};
}
