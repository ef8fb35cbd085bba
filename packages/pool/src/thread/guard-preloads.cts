/**
 * Node.js runs the modules of `--require` and `--import` again in each thread, before any of Skein's. This one is preloaded ahead of
 * them, and keeps them from emptying files that were written in this run. It cannot use `emptied-files.ts`, which takes over afterwards,
 * because a starting thread must not `require` an ES module (`start-thread.cts`).
 */
const fs = require("node:fs") as typeof import("node:fs");
const { syncBuiltinESMExports } = require("node:module") as typeof import("node:module");
const { resolve } = require("node:path") as typeof import("node:path");
const { fileURLToPath } = require("node:url") as typeof import("node:url");

/** Installed packages, caches of compilers, and devices. */
const IGNORED = /[\\/](?:node_modules|\.cache)[\\/]|^\/(?:dev\/(?!shm)|proc\/)/;
const FRAME = /(?<=at |\(|async )(?:file:|\/|[A-Za-z]:[\\/]).*:\d+:\d+(?=\)?$)/gm;

/** `protectWrittenFiles` prints the warnings, and ends this guard by deleting them. */
const WARNINGS = Symbol.for("skein.preloadWarnings");
const warnings: string[] = [];

/** A worker that a task starts loads this module, too. It has no such variable, and gets no guard, because nothing would end it. */
const given = process.env.SKEIN_NODE_OPTIONS;
if (given !== undefined) {
	Reflect.set(globalThis, WARNINGS, warnings);
	// Child processes get the program's value, and not this module.
	const options = JSON.parse(given) as string | null;
	delete process.env.SKEIN_NODE_OPTIONS;
	if (options === null) delete process.env.NODE_OPTIONS;
	else process.env.NODE_OPTIONS = options;
}

/** The files that this thread was the first to write. */
const own = new Set<string>();

/** Returns the arguments for the call, or undefined to leave it out. */
type Guard = (args: unknown[]) => unknown[] | undefined;

const GUARDS: Readonly<Record<string, Guard>> = {
	writeFile: (args) => (empties(optionsOf(args[2]).flag ?? "w") && keeps(args[0], args[1]) ? undefined : args),
	copyFile: (args) => (keeps(args[1]) ? undefined : args),
	cp: filterCopies,
	truncate: (args) => (keeps(args[0]) ? undefined : args),
	open: (args) => (reopens(args[0], args[1]) ? args.with(1, String(args[1]).replace("w", "a")) : args),
	rm: (args) => warnOfLoss(args, 1),
	unlink: (args) => warnOfLoss(args, 1),
	rename: (args) => warnOfLoss(args, 2),
};

for (const [name, guard] of Object.entries(GUARDS)) {
	wrap(fs, `${name}Sync`, guard);
	wrap(fs, name, guard);
	wrap(fs.promises, name, guard);
}
// A stream opens its file later, when this guard may have ended.
wrap(fs, "createWriteStream", (args) => {
	const options = optionsOf(args[1]);
	return reopens(args[0], options.flags ?? "w") ? [args[0], { ...options, flags: "a" }] : args;
});
syncBuiltinESMExports();

// The end of a program does not wait for the workers of a thread. See `loop-activity.ts`.
const workers = new Set<import("node:worker_threads").Worker>();
Reflect.set(globalThis, Symbol.for("skein.nested-workers"), workers);
process.on("worker", (worker) => {
	workers.add(worker.once("exit", () => workers.delete(worker)));
});

function wrap(owner: object, name: string, guard: Guard): void {
	const methods = owner as Record<string, (...args: unknown[]) => unknown>;
	methods[name] = new Proxy(methods[name]!, {
		apply(original, self, args: unknown[]) {
			const [passed, callback] = [WARNINGS in globalThis ? guard(args) : args, args.at(-1)];
			if (passed !== undefined) return original.apply(self, passed);
			if (typeof callback === "function") process.nextTick(callback, null);
			return owner === fs ? undefined : Promise.resolve();
		},
	});
}

const empties = (flags: unknown): boolean => flags === "w" || flags === "w+";
const optionsOf = (options: unknown): Record<string, unknown> =>
	typeof options === "string" ? { encoding: options } : { ...(options as object) };

/** `cp` copies in native code, unless it has a filter. */
function filterCopies(args: unknown[]): unknown[] {
	const [source, target, ...rest] = args;
	const options = optionsOf(typeof rest[0] === "function" ? undefined : rest.shift()) as import("node:fs").CopyOptions;
	const place = findPlace();
	if (place === undefined || options.force === false) return args;
	const filter = (from: string, to: string): unknown => {
		const decide = (isWanted: boolean): boolean =>
			isWanted && (fs.lstatSync(from).isDirectory() || !keeps(to, undefined, place));
		const isWanted = options.filter ? options.filter(from, to) : true;
		return isWanted instanceof Promise ? isWanted.then(decide) : decide(isWanted);
	};
	return [source, target, { ...options, filter }, ...rest];
}

/** @param place the code that asked for the write, if it is not on the stack */
function keeps(file: unknown, data?: unknown, place?: string): boolean {
	const path = findWritten(file, place);
	if (path === undefined) return false;
	const bytes = typeof data === "string" || data instanceof Uint8Array ? Buffer.from(data) : undefined;
	const start = bytes && readStart(path, bytes.length);
	if (start === undefined || !bytes!.subarray(0, start.length).equals(start))
		warn(`is skipped, because it would overwrite ${path}`, place);
	// Another thread may be in the middle of the same write. Nothing is lost then.
	else if (start.length < bytes!.length) own.add(path);
	return !own.has(path);
}

function reopens(file: unknown, flags: unknown): boolean {
	const path = empties(flags) ? findWritten(file) : undefined;
	if (path !== undefined) warn(`appends to ${path} instead of emptying it`);
	return path !== undefined;
}

/** The call happens, because the code that follows may rely on the file being gone. */
function warnOfLoss(args: unknown[], files: number): unknown[] {
	for (const path of args.slice(0, files).flatMap((file) => findWritten(file) ?? []))
		warn(`removes what was written to ${path} in this run`);
	return args;
}

/** The path of a file that someone else has written in this run, if the program's own code is calling. */
function findWritten(file: unknown, place?: string): string | undefined {
	const name = file instanceof URL ? fileURLToPath(file) : file;
	const path = typeof name === "string" ? resolve(name) : undefined;
	if (path === undefined || IGNORED.test(path) || own.has(path)) return undefined;
	const stats = fs.existsSync(path) ? fs.statSync(path, { throwIfNoEntry: false }) : undefined;
	const isStored = stats !== undefined && (stats.isFile() || stats.isDirectory());
	if (isStored && stats.mtimeMs >= performance.timeOrigin) return (place ?? findPlace()) && path;
	own.add(path);
	return undefined;
}

function readStart(path: string, length: number): Buffer {
	const [fd, bytes] = [fs.openSync(path, "r"), Buffer.alloc(length)];
	try {
		return bytes.subarray(0, fs.readSync(fd, bytes));
	} finally {
		fs.closeSync(fd);
	}
}

function findPlace(): string | undefined {
	const { stackTraceLimit } = Error;
	Reflect.set(Error, "stackTraceLimit", 30);
	const places = String(new Error().stack).match(FRAME);
	Reflect.set(Error, "stackTraceLimit", stackTraceLimit);
	return places?.find((place) => !IGNORED.test(place) && !place.includes("guard-preloads"));
}

function warn(what: string, place = findPlace()): void {
	const message = `in a worker thread, ${place} ${what}. Node.js runs a preloaded module again in each thread; do this only if isMainThread`;
	warnings.push(message);
}
