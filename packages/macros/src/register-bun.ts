/**
 * `skein/register` under Bun. In a worker thread, Bun's transpiler replaces `process.env.NAME` with the value from the launch of the
 * process, and caches large modules on disk with these values, for later runs. So this turns the cache off.
 *
 * Bun reads that setting once, at the first large module. Therefore this file imports nothing of Skein before it has done so.
 */
import { existsSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { isMainThread } from "node:worker_threads";

interface Ffi {
	dlopen(file: string, symbols: object): { symbols: { setenv(name: Buffer, value: Buffer, replace: 1): number } };
}

/** A tracer would copy the file of a constant path into a deployment. */
const MAPS = `/proc/${process.pid}/maps`;

if (isMainThread) {
	const launch = { variables: { ...process.env }, isCacheOff: isFirstModule() && turnCacheOff() };
	Reflect.set(globalThis, Symbol.for("skein.bunLaunch"), launch);
}
await import("./register.js");

/** The build adds a small import from the same directory. Nothing else there is loaded without an entry outside it. */
function isFirstModule(): boolean {
	const own = fileURLToPath(import.meta.url);
	return Object.keys(createRequire(own).cache).every((id) => dirname(id) === dirname(own) || /^(?:node|bun):/.test(id));
}

/** An assignment to `process.env` does not reach Bun's native code. */
function turnCacheOff(): boolean {
	const libc = existsSync(MAPS) ? /\/\S+\/(?:libc[.-]|ld-musl)\S+$/m.exec(readFileSync(MAPS, "utf8"))?.[0] : undefined;
	if (libc === undefined) return false;
	try {
		const { dlopen } = process.getBuiltinModule("bun:ffi") as Ffi;
		const { setenv } = dlopen(libc, { setenv: { args: ["ptr", "ptr", "int"], returns: "int" } }).symbols;
		return setenv(Buffer.from("BUN_RUNTIME_TRANSPILER_CACHE_PATH\0"), Buffer.from("0\0"), 1) === 0;
	} catch {
		// Some builds of Bun cannot call native code. The pool warns that the cache is on.
		return false;
	}
}
