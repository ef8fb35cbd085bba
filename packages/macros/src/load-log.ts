/**
 * The log of what the loaders of a program load, in all its threads and nodes. `skein run --watch` learns from it which files to
 * watch, and `--profile` the source maps of the code that ran. Other programs have no log.
 */
import { appendFileSync, statSync } from "node:fs";
import { extname, isAbsolute, join } from "node:path";
import { fileURLToPath } from "node:url";

/** The environment variable with the path of the log. Each line of the log is a `LoadRecord` as JSON. */
export const LOAD_LOG = "SKEIN_LOAD_LOG";

export type LoadRecord =
	| { readonly file: string; readonly version: string | undefined }
	| { readonly file: string; readonly inThread: boolean; readonly mapUrl: string };

const log: string | undefined = process.env[LOAD_LOG];

export const isLoggingLoads: boolean = log !== undefined;

/** Call this before the file is read, so that no edit is missed. Installed packages are left out. */
export function logFile(file: string): void {
	if (isLoggingLoads && isAbsolute(file) && !/[\\/]node_modules[\\/]/.test(file))
		append({ file, version: findFileVersion(file) });
}

/** Node.js reports only the target of a symbolic link, and that stays as it is when the link gets another one. */
export function logLink(specifier: string, parentUrl: string | undefined, target: string): void {
	if (!isLoggingLoads || parentUrl?.startsWith("file:") !== true || !/^(?:\.{0,2}\/|file:)/.test(specifier)) return;
	const requested = fileURLToPath(new URL(specifier, parentUrl));
	const extension = extname(target);
	// An import may leave out the extension or `index`, or say `.js` for `.ts`.
	const paths = [
		requested,
		requested + extension,
		requested.replace(/\.\w+$/, extension),
		join(requested, `index${extension}`),
	];
	const version = findFileVersion(target);
	const link = paths.find((path) => findFileVersion(path) === version);
	if (link !== undefined && !paths.includes(target)) logFile(link);
}

/** @param source what Node gets in place of the file */
export function logSourceMap(file: string, source: string, inThread: boolean): void {
	const comment = source.slice(source.lastIndexOf("//# sourceMappingURL="));
	const mapUrl = /^[^=]+=(data:[\w/;=-]+,[\w+/=]+)/.exec(comment)?.[1];
	if (mapUrl !== undefined) append({ file, inThread, mapUrl });
}

/** A string that changes when the file is written or replaced. Undefined if there is no such file. */
export function findFileVersion(file: string): string | undefined {
	try {
		const { ino, size, mtimeMs } = statSync(file);
		return `${ino} ${size} ${mtimeMs}`;
	} catch {
		return undefined;
	}
}

function append(record: LoadRecord): void {
	try {
		appendFileSync(log!, `${JSON.stringify(record)}\n`);
	} catch (error) {
		// A process that the program has started may outlive the run and its directory.
		if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
	}
}
