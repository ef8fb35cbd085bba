/** TypeScript names files with slashes on Windows, too. The rest of Skein compares them with paths from Node.js. */
import { normalize } from "node:path";
import { platform, withSlashes } from "@skein/kernel";
import type { TypeEngine } from "./type-engine.js";

/** Returns an engine that takes paths with either separator, and returns those of this system. */
export function withNativePaths(engine: TypeEngine): TypeEngine {
	if (!platform.isWindows) return engine;
	return {
		// The compiler's own lookup of a source file takes both separators.
		...engine,
		references: () => engine.references().map(normalize),
		files: () => engine.files().map(normalize),
		ambient: () => engine.ambient().map(normalize),
		imports: (file) => engine.imports(withSlashes(file)).map(normalize),
		refresh: (file) => engine.refresh(withSlashes(file)),
		resolve(file, specifier) {
			const found = engine.resolve(withSlashes(file), specifier);
			return found && normalize(found);
		},
		declarationOf(file, expression) {
			const found = engine.declarationOf(file, expression);
			return found && { ...found, file: normalize(found.file) };
		},
		emit(textOf, added) {
			const sources = added.map(({ path, text }) => ({ path: withSlashes(path), text }));
			const emitted = engine.emit((file) => textOf(normalize(file)), sources);
			return emitted.map(({ path, text }) => ({ path: normalize(path), text }));
		},
	};
}
