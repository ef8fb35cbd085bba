/**
 * Every thread runs the top level of a function's module again. `writeFileSync("out.csv", header)` there would empty the file
 * that the program or other tasks have written since.
 *
 * F1  while a thread imports, it does not overwrite a file that another thread or process has written in this run. It also
 *     leaves out what that import appends to the file, because the program has run the same code.
 * F2  it warns if the file does not begin with what it was to write.
 * F3  a file that it opens with "w" is opened for appending (`reopened-files.ts`).
 * F4  removing or renaming such a file only gets a warning. The code that follows may rely on the file being gone.
 * F5  work that a module has not awaited continues after the import, and cannot be distinguished from its timers. For a
 *     short time its writes are left out if the file begins with their data, and otherwise they happen. Both get a
 *     warning, unless nothing changes.
 * F6  code belongs to an import by its async context. What an earlier module does meanwhile is not part of it.
 * F7  a module that a task imports itself only gets the warnings. The program may never have run it.
 */
import { type CopyOptions, lstatSync, readFileSync, statSync, type WriteStream } from "node:fs";
import { platform, realClock } from "@skein/kernel";
import { warnAtOnce } from "../disposal.js";
import { guardBunFiles, wrapBunWrites } from "./bun-writes.js";
import { findCallingPlace, findTopLevelFiles } from "./calling-place.js";
import { findOwningValues } from "./local-values.js";
import { syncNamedImports, wrap } from "./pending-writes.js";
import {
	adoptDescriptor,
	adoptStream,
	divert,
	type ReopenedFile,
	toBytes,
	type Writer,
	watchDescriptors,
} from "./reopened-files.js";
import { currentTaskStore } from "./running-task.js";
import type { Import } from "./task-store.js";
import {
	attempt,
	findWritten,
	hasEntries,
	own,
	pathOf,
	readStart,
	setRunStart,
	statIfWritten,
} from "./written-files.js";

/** How long F5 applies after an import. */
const UNAWAITED_MS = 5_000;
/** The operating system stamps files with a coarse clock. */
const CLOCK_TICK_MS = 20;

const REASON = "each worker thread runs the top level of the modules that it loads again";
const ADVICE = "Do this in a statement of the entry, or only if isMainThread";

/** The files of F1, each with the import that was to overwrite it. */
const kept = new Map<string, Import>();
const warned = new Set<string>();

/** Decides a call. Returns true to leave it out. */
type Guard = (args: unknown[], during: Import) => boolean;

const GUARDS: Readonly<Record<string, Guard>> = {
	writeFile: ([file, data, options], during) =>
		empties(flagOf(options))
			? keeps(file, () => toBytes(data, (options as { encoding?: unknown } | undefined)?.encoding ?? options), during)
			: isRepeatedAppend(file, during),
	appendFile: ([file], during) => isRepeatedAppend(file, during),
	copyFile: ([source, file, mode], during) =>
		(typeof mode !== "number" || mode % 2 === 0) &&
		keeps(file, () => attempt(() => readFileSync(source as string)), during),
	truncate: ([file, length], during) =>
		(typeof length !== "number" || length === 0) && keeps(file, () => Buffer.alloc(0), during),
	rm: ([file], during) => warnOfLoss("removes", file, during),
	rmdir: ([file], during) => warnOfLoss("removes", file, during),
	unlink: ([file], during) => warnOfLoss("removes", file, during),
	rename: ([source, file], during) => warnOfLoss("renames", source, during) || warnOfLoss("replaces", file, during),
};

export function protectWrittenFiles(processStart: number): void {
	setRunStart(processStart);
	endPreloadGuard();
	const fs = process.getBuiltinModule("node:fs");
	for (const [name, guard] of Object.entries(GUARDS)) {
		const isLeftOut = (args: unknown[]): boolean => {
			const isAppend = name === "appendFile" || (name === "writeFile" && !empties(flagOf(args[2])));
			const during = findImport() ?? (isAppend ? undefined : findImportOfTask());
			return during !== undefined && guard(args, during);
		};
		wrap(fs, `${name}Sync`, (call, args) => (isLeftOut(args) ? undefined : call(args)));
		wrap(fs.promises, name, (call, args) => (isLeftOut(args) ? Promise.resolve() : call(args)));
		wrap(fs, name, (call, args) => {
			const callback = args.at(-1);
			return typeof callback === "function" && isLeftOut(args) ? process.nextTick(callback, null) : call(args);
		});
	}
	guardBun();
	guardCopying(fs);
	guardOpening(fs);
	watchDescriptors();
	syncNamedImports();
}

function guardBun(): void {
	wrapBunWrites((write, file, data) => {
		const during = findImport() ?? findImportOfTask();
		const getData = () => toBytes(data, undefined);
		return during !== undefined && keeps(file, getData, during) ? Promise.resolve(getData()?.length ?? 0) : write();
	});
	guardBunFiles({
		open(path) {
			const file = reopen(path, "w");
			return (
				file && {
					path: file.path,
					divert: (data) => divert(file, "write", [data instanceof ArrayBuffer ? Buffer.from(data) : data]),
				}
			);
		},
		onRemove(file) {
			const during = findImport() ?? findImportOfTask();
			if (during !== undefined) warnOfLoss("removes", file, during);
		},
		onShellWrite() {
			const during = findImport() ?? findImportOfTask();
			if (during !== undefined && during.end === undefined)
				warn(findCallingPlace(), `repeats a shell command that may change files, because ${REASON}. ${ADVICE}`);
		},
	});
}

/** Takes over from `guard-preloads.cts`, if that was loaded. */
function endPreloadGuard(): void {
	const key = Symbol.for("skein.preloadWarnings");
	// They wait until the thread's logs are set up. By the next tick its first task may have finished, and the program exited.
	for (const message of new Set<string>(Reflect.get(globalThis, key)))
		queueMicrotask(() => warnAtOnce("SKEIN_NODE_SURROUNDINGS", message));
	Reflect.deleteProperty(globalThis, key);
}

/** `cp` copies in native code, unless it has a filter. So it gets one, which treats each file like `copyFile`. */
function guardCopying(fs: typeof import("node:fs")): void {
	const guard: Parameters<typeof wrap>[2] = (call, args) => {
		const during = findImport() ?? findImportOfTask();
		const [source, target, ...rest] = args;
		const options = (typeof rest[0] === "function" ? undefined : rest.shift()) as CopyOptions | undefined;
		if (during === undefined || options?.force === false) return call(args);
		const place = findCallingPlace();
		const filter = (from: string, to: string): unknown => {
			const decide = (isWanted: boolean): boolean =>
				isWanted &&
				(lstatSync(from).isDirectory() || !keeps(to, () => attempt(() => readFileSync(from)), during, place));
			const isWanted = options?.filter ? options.filter(from, to) : true;
			return isWanted instanceof Promise ? isWanted.then(decide) : decide(isWanted);
		};
		return call([source, target, { ...options, filter }, ...rest]);
	};
	for (const name of ["cp", "cpSync"]) wrap(fs, name, guard);
	wrap(fs.promises, "cp", guard);
}

function guardOpening(fs: typeof import("node:fs")): void {
	const appending = ([path, flags, ...rest]: unknown[]): unknown[] => [path, String(flags).replace("w", "a"), ...rest];
	wrap(fs, "openSync", (call, args) => {
		const file = reopen(args[0], args[1]);
		return file === undefined ? call(args) : adoptDescriptor(call(appending(args)) as number, file);
	});
	wrap(fs.promises, "open", (call, args) => {
		const file = reopen(args[0], args[1]);
		if (file === undefined) return call(args);
		return (call(appending(args)) as Promise<number>).then((handle) => adoptDescriptor(handle, file));
	});
	wrap(fs, "open", (call, args) => {
		const callback = args.at(-1);
		const file = typeof callback === "function" ? reopen(args[0], args[1]) : undefined;
		if (file === undefined) return call(args);
		const opened = (error: unknown, fd: number): unknown =>
			(callback as (...results: unknown[]) => unknown)(error, error ? undefined : adoptDescriptor(fd, file));
		return call([...appending(args).slice(0, -1), opened]);
	});
	// A stream opens its file later, when the import may be over. Its constructor assigns `flags` after `path`.
	Object.defineProperty(fs.WriteStream.prototype, "flags", {
		configurable: true,
		set(this: WriteStream, value: unknown) {
			const file = reopen(this.path, value);
			Object.defineProperty(this, "flags", { value, writable: true, enumerable: true, configurable: true });
			if (file !== undefined) adoptStream(this, file);
		},
	});
}

/** The import to which the running code belongs. */
function findImport(): Import | undefined {
	const found = currentTaskStore.getImport();
	return found?.end === undefined || realClock.now() - found.end < UNAWAITED_MS ? found : undefined;
}

/** Such an import has the async context of its task, or under Bun perhaps none, so only the stack shows it. */
function findImportOfTask(): Import | undefined {
	if (currentTaskStore.getStore() === undefined && !platform.isBun) return undefined;
	if (findTopLevelFiles().length === 0) return undefined;
	return { isImport: true, isOfTask: true, startedAt: performance.timeOrigin + realClock.now() };
}

/** @param opener the import that has opened the file */
function findWriter(opener: Import): Writer {
	if (currentTaskStore.getStore() !== undefined || findOwningValues() !== undefined) return "task";
	const found = findImport();
	if (found === undefined) return "background";
	return found === opener && found.end === undefined ? "import" : "unawaited";
}

const flagOf = (options: unknown): unknown => (options as { flag?: unknown } | undefined)?.flag ?? "w";
const empties = (flags: unknown): boolean => flags === "w" || flags === "w+";

/** @param place for warnings, if the code that asked for the write is not on the stack */
function keeps(file: unknown, getData: () => Buffer | undefined, during: Import, place?: string): boolean {
	const path = findWritten(file);
	if (path === undefined) return false;
	if (during.isOfTask) return warnOfLoss("overwrites", path, during, place);
	const data = getData();
	const content = data && attempt(() => readStart(path, data.length));
	const isRepeated = content !== undefined && data!.subarray(0, content.length).equals(content);
	// Another thread may be in the middle of the same write. Nothing is lost then.
	if (isRepeated && content.length < data!.length && !kept.has(path)) {
		own.add(path);
		return false;
	}
	if (!isRepeated && during.end !== undefined) return warnOfLoss("overwrites", path, during, place);
	if (!isRepeated) {
		warn(place, `is skipped in worker threads, because it would overwrite ${path}: ${REASON}. ${ADVICE}`);
	}
	if (during.end !== undefined && attempt(() => statSync(path).size) !== data!.length) warnOfRepetition(path, place);
	kept.set(path, during);
	return true;
}

function warnOfRepetition(path: string, place?: string): void {
	const why = `${path} already has this data, and ${REASON}, including work that it does not await`;
	warn(place, `is skipped in a worker thread, because ${why}. ${ADVICE}`);
}

function isRepeatedAppend(file: unknown, during: Import): boolean {
	const path = findWritten(file);
	return path !== undefined && kept.get(path) === during && during.end === undefined;
}

function reopen(file: unknown, flags: unknown): ReopenedFile | undefined {
	const during = empties(flags) ? (findImport() ?? findImportOfTask()) : undefined;
	const path = during === undefined ? undefined : findWritten(file);
	if (during === undefined || path === undefined) return undefined;
	if (during.end !== undefined || during.isOfTask) return void warnOfLoss("overwrites", path, during);
	kept.set(path, during);
	const place = findCallingPlace();
	return {
		path,
		writer: () => findWriter(during),
		onSkip: () => warnOfRepetition(path),
		onAppend: () =>
			warn(
				place,
				`opens ${path} with the flag "w", and ${REASON}. Threads append to the file instead, but what the main thread writes there later overwrites their data. Empty the file in a statement of the entry, and open it with the flag "a" in the module`,
			),
	};
}

/** Always returns false, because the call happens. */
function warnOfLoss(verb: string, file: unknown, during: Import, place?: string): false {
	// A timer that removes files, as that of a queue does, is not a repetition.
	const path = during.end === undefined || verb === "overwrites" ? pathOf(file) : undefined;
	const stats = path === undefined || own.has(path) ? undefined : statIfWritten(path);
	if (path === undefined || stats === undefined || stats.birthtimeMs > during.startedAt - CLOCK_TICK_MS) return false;
	if (stats.isDirectory() ? !hasEntries(path) : stats.size === 0) return false;
	const why = `${REASON}. What was written to it in this run is lost`;
	warn(place, `${verb} ${path} in a worker thread, because ${why}. ${ADVICE}`);
	return false;
}

function warn(given: string | undefined, message: string): void {
	const place = given ?? findCallingPlace();
	if (warned.has(place)) return;
	warned.add(place);
	warnAtOnce("SKEIN_NODE_SURROUNDINGS", `${place} ${message}`);
}
