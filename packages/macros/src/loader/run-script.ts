/**
 * Runs the slice of a CommonJS file in place of the file. Other modules in this thread that require the file get the
 * slice, too.
 *
 * It uses Node's own CommonJS loader, so that `require` works as usual.
 */
import nodeModule, { createRequire } from "node:module";
import { dirname } from "node:path";

/** The part of CommonJS modules that loaders use, although Node's documentation does not describe it. */
interface ScriptModule extends NodeJS.Module {
	_compile(source: string, file: string): void;
}
interface ScriptLoader {
	new (file: string): ScriptModule;
	_nodeModulePaths(directory: string): string[];
}

const Script = nodeModule as unknown as ScriptLoader;

/** Returns the module's `module.exports`. */
export function runScript(file: string, source: string): unknown {
	const { cache } = createRequire(file);
	const known = cache[file];
	if (known !== undefined) return known.exports;
	const module = new Script(file);
	module.filename = file;
	module.paths = Script._nodeModulePaths(dirname(file));
	cache[file] = module;
	try {
		module._compile(source, file);
		module.loaded = true;
	} catch (error) {
		delete cache[file];
		throw error;
	}
	return module.exports;
}
