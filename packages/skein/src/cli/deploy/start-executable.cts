/**
 * The script inside an executable. Threads and native addons need real files, so it unpacks the program and starts it from there.
 * It can require only the modules of Node.js.
 *
 * X1  each start writes the files that are missing or damaged, each under a temporary name first. So concurrent starts
 *     need no lock, and a start repairs what a crash, a full disk or a cleaner has left.
 * X2  code runs only from a directory that no other user can write to.
 * X3  a process that is started through `process.execPath` runs the script that it is given, and not the program again.
 *     By any other path the executable is the program, also for its own descendants.
 * X4  a start removes the builds that nobody has used for a day. A process touches its directory every hour, which other
 *     containers see, and holds it open, which protects it while the process is suspended or after the clock has jumped.
 *     A build stays if the program has stored or changed files in it.
 */

type ArchiveIndex = import("./archive-index.js").ArchiveIndex;

const fs = require("node:fs") as typeof import("node:fs");
const { createRequire, runMain } = require("node:module") as typeof import("node:module");
const { tmpdir } = require("node:os") as typeof import("node:os");
const { basename, dirname, isAbsolute, join, resolve } = require("node:path") as typeof import("node:path");
const sea = require("node:sea") as typeof import("node:sea");
const { pathToFileURL } = require("node:url") as typeof import("node:url");
const { setEnvironmentData } = require("node:worker_threads") as typeof import("node:worker_threads");
const { crc32, gunzipSync } = require("node:zlib") as typeof import("node:zlib");

const TOUCH_INTERVAL_MS = 3_600_000;
const MAX_UNUSED_MS = 24 * TOUCH_INTERVAL_MS;
/** The caches of compilers, and the temporary files of a start that was killed. */
const DISPOSABLE = /\/node_modules\/\.cache$|\/\.skein-[\da-f-]{36}$/;
/** `process.execPath`. A child finds this spelling in its `argv0`, whatever its environment is, and `dirname` still works. */
const AS_NODE = `${dirname(process.execPath)}/././${basename(process.execPath)}`;

const index = JSON.parse(sea.getAsset("index", "utf8")) as ArchiveIndex;

void start(unpack());

async function start(root: string): Promise<void> {
	removeUnused(dirname(root));
	const skein = join(root, index.skein);
	const entries = index.entries.map((entry) => join(root, entry));
	const config = index.config && join(root, index.config);
	setEnvironmentData("skein.executable", {
		root,
		project: join(root, index.project),
		entries,
		config,
		execPath: AS_NODE,
	});
	const { imports, argv } = chooseScript(process.argv.slice(2), entries[0]!, skein);
	process.env.SKEIN_EXECUTABLE = process.execPath;
	process.execPath = AS_NODE;
	process.argv.splice(1, process.argv.length, ...argv);
	// In this script, `import()` does not load files.
	const { importModule } = createRequire(process.execPath)(join(skein, "dist/internal/import-module.js"));
	for (const url of imports) await importModule(url);
	// What the program throws is an uncaught exception, as under `node`, and not a rejection.
	setImmediate(runMain);
}

function chooseScript(args: string[], program: string, skein: string): { imports: string[]; argv: string[] } {
	const [first = "", command, ...rest] = args;
	if (first === "skein") {
		const given = command === "run" ? [command, program, ...rest] : args.slice(1);
		return { imports: [], argv: [join(skein, "bin/skein.js"), ...given] };
	}
	const imports = [pathToFileURL(join(skein, "dist/register.js")).href];
	if (!standsForNode(first)) return { imports, argv: [program, ...args] };
	while (args[0] === "--import") imports.push(args.splice(0, 2)[1]!);
	if (args[0] === undefined || args[0].startsWith("-"))
		fail(`as process.execPath, this executable takes a script, not "${args[0] ?? ""}"; put flags into NODE_OPTIONS`);
	return { imports: args[0].startsWith(`${skein}/`) ? [] : imports, argv: [resolve(args[0]), ...args.slice(1)] };
}

function standsForNode(first: string): boolean {
	// Some libraries normalize `process.execPath`, and the program's own workers have the plain path.
	const isForked = process.send !== undefined && process.env.SKEIN_EXECUTABLE === process.argv0;
	return process.argv0 === AS_NODE || isForked || (first.includes(index.hash) && /\.[cm]?[jt]sx?$/.test(first));
}

/** Returns the real directory of the files. */
function unpack(): string {
	const problems: string[] = [];
	for (const parent of cacheDirectories()) {
		try {
			const root = join(openPrivate(parent), index.hash);
			hold(root);
			writeMissing(root);
			return root;
		} catch (error) {
			problems.push(`  ${parent}: ${(error as Error).message}`);
		}
	}
	return fail(`cannot unpack the program; set SKEIN_UNPACK_DIR to a writable directory\n${problems.join("\n")}`);
}

function cacheDirectories(): string[] {
	const { SKEIN_UNPACK_DIR, CACHE_DIRECTORY, XDG_CACHE_HOME, HOME = "" } = process.env;
	const usual = [CACHE_DIRECTORY?.split(":")[0] ?? "", XDG_CACHE_HOME || join(HOME, ".cache"), tmpdir()];
	const parents = SKEIN_UNPACK_DIR ? [resolve(SKEIN_UNPACK_DIR)] : usual.filter(isAbsolute);
	return parents.map((parent) => join(parent, `skein-executables-${process.geteuid!()}`));
}

function openPrivate(directory: string): string {
	fs.mkdirSync(directory, { recursive: true, mode: 0o700 });
	const own = process.geteuid!();
	const { uid, mode } = fs.lstatSync(directory);
	if (uid !== own || (mode & 0o022) !== 0) throw new Error("it is a link, or other users can write to it");
	// Node.js looks there for the optional packages that the program lacks.
	const packages = join(directory, "../node_modules");
	const owner = fs.lstatSync(packages, { throwIfNoEntry: false })?.uid ?? own;
	if (owner !== own && owner !== 0) throw new Error(`${packages} belongs to another user`);
	const probe = join(directory, "executable");
	if (!fs.existsSync(probe)) fs.writeFileSync(probe, "", { mode: 0o700 });
	try {
		fs.accessSync(probe, fs.constants.X_OK);
	} catch (cause) {
		throw new Error("native addons cannot be loaded from a file system with noexec", { cause });
	}
	return fs.realpathSync(directory);
}

function hold(root: string): void {
	fs.mkdirSync(root, { recursive: true, mode: 0o700 });
	const directory = fs.openSync(root, "r");
	const touch = (): void => {
		try {
			fs.futimesSync(directory, new Date(), new Date());
		} catch (error) {
			// An image may contain the unpacked files, which nobody can remove then.
			if (codeOf(error) !== "EROFS") warn(`cannot mark ${root} as used: ${(error as Error).message}`);
		}
	};
	touch();
	setInterval(touch, TOUCH_INTERVAL_MS).unref();
}

function removeUnused(cache: string): void {
	const isOld = (path: string): boolean => Date.now() - fs.lstatSync(path).mtimeMs > MAX_UNUSED_MS;
	let held: ReadonlySet<string> | undefined;
	for (const name of fs.readdirSync(cache)) {
		const path = join(cache, name);
		try {
			if (name === index.hash || !/^[\da-f]{24}(?:\.removed)*$/.test(name) || !isOld(path)) continue;
			held ??= listOpenNames();
			if (held.has(name)) continue;
			const stored = name.endsWith(".removed") ? undefined : findStored(path);
			if (stored !== undefined) {
				warn(`an earlier build has stored ${stored}; move what you need, and delete ${path}`);
				fs.utimesSync(path, new Date(), new Date());
			}
			if (!isOld(path)) continue;
			// If that build starts now, it unpacks into a new directory.
			fs.renameSync(path, `${path}.removed`);
			fs.rmSync(`${path}.removed`, { recursive: true, force: true });
		} catch (error) {
			// ENOENT: another start has removed it, or there is no /proc to show that it is unused.
			if (!["ENOENT", "EROFS"].includes(codeOf(error))) warn(`cannot remove ${path}: ${(error as Error).message}`);
		}
	}
}

/** Returns a file that the build has not unpacked, or that has changed. Modes do not show that, because root ignores them. */
function findStored(root: string): string | undefined {
	const list = join(root, "checksums.json");
	const { version, checksums } = fs.existsSync(list) ? JSON.parse(fs.readFileSync(list, "utf8")) : ({} as never);
	const names = fs.readdirSync(root);
	// The array grows during the loop.
	for (const name of names) {
		const path = join(root, name);
		if (path === list || DISPOSABLE.test(path)) continue;
		const stats = fs.lstatSync(path);
		if (stats.isDirectory()) for (const child of fs.readdirSync(path)) names.push(join(name, child));
		if (!stats.isFile()) continue;
		if (version !== 1 || checksums[name] === undefined || checksums[name] !== crc32(fs.readFileSync(path))) return path;
	}
	return undefined;
}

/** The last names of all that this user's processes have open. */
function listOpenNames(): ReadonlySet<string> {
	const ifVisible = (read: () => string[]): string[] => {
		try {
			return read();
		} catch (error) {
			if (["ENOENT", "ESRCH", "EACCES", "EPERM"].includes(codeOf(error))) return [];
			throw error;
		}
	};
	const list = (directory: string) => fs.readdirSync(directory).map((name) => join(directory, name));
	const processes = list("/proc").filter((path) => /\/\d+$/.test(path));
	const links = processes.flatMap((path) => ifVisible(() => list(join(path, "fd"))));
	return new Set(links.flatMap((link) => ifVisible(() => [basename(fs.readlinkSync(link))])));
}

function writeMissing(root: string): void {
	const contents = Buffer.from(sea.getRawAsset("contents") as ArrayBuffer);
	const find = (path: string) => fs.lstatSync(join(root, path), { throwIfNoEntry: false });
	for (const file of index.files) {
		const path = join(root, file.path);
		if (find(file.path) !== undefined) {
			const found = fs.readFileSync(path);
			if (crc32(found) === file.checksum) continue;
			// A crash leaves empty files. Anything else may be the program's data.
			if (found.length > 0) saveChanged(path, root);
		}
		const data = gunzipSync(contents.subarray(file.start, file.end));
		const mode = file.isExecutable ? 0o500 : 0o400;
		replace(path, (temporary) => fs.writeFileSync(temporary, data, { mode }));
	}
	for (const { path, target } of index.links)
		if (find(path) === undefined) replace(join(root, path), (temporary) => fs.symlinkSync(target, temporary));
	for (const path of index.emptyDirectories) fs.mkdirSync(join(root, path), { recursive: true, mode: 0o700 });
}

/** A link also gets what a running copy writes later. The logs of a database must go along, or they would corrupt the restored one. */
function saveChanged(path: string, root: string): void {
	const saved = join(root, "changed", `${crypto.randomUUID()}-${basename(path)}`);
	replace(saved, (temporary) => fs.linkSync(path, temporary));
	for (const end of ["-wal", "-shm", "-journal"]) {
		try {
			fs.renameSync(path + end, saved + end);
		} catch (error) {
			if (codeOf(error) !== "ENOENT") throw error;
		}
	}
	warn(`restoring ${path}, whose changes are saved as ${saved}; store no data next to the program's modules`);
}

function replace(path: string, create: (temporary: string) => void): void {
	fs.mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
	// Containers that share the directory may have equal process ids.
	const temporary = join(dirname(path), `.skein-${crypto.randomUUID()}`);
	try {
		create(temporary);
		fs.renameSync(temporary, path);
	} finally {
		fs.rmSync(temporary, { force: true });
	}
}

function codeOf(error: unknown): string {
	return (error as NodeJS.ErrnoException).code ?? "";
}

function warn(message: string): void {
	fs.writeSync(2, `skein: ${message}\n`);
}

function fail(message: string): never {
	fs.writeSync(2, `${basename(process.execPath)}: ${message}\n`);
	return process.exit(2);
}
