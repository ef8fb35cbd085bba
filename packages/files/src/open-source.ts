/** Finds the source for an address. */
import {
	type ExactTime,
	epochMillisecondsOf,
	type FileSource,
	type FileSourceKind,
	type FileState,
	type FileWriting,
	type IdleTimer,
	SkeinError,
} from "@skein/kernel";
import { Runtime } from "@skein/runtime";
import { fileSources, place } from "@skein/runtime/seam";
import { parseFileAddress } from "./file-address.js";
import { errnoOf, fileError, isErrno, nameBelow } from "./file-error.js";
import { LocalSource } from "./source/local-source.js";
import { NodeSource } from "./source/node-source.js";
import { fileOnServer, WebSource } from "./source/web-source.js";
import { StoreSource, type StoreSourceOptions } from "./store/store-source.js";

export interface StoreOptions {
	/**
	 * Reads a versioned store as it was at this time: `"2026-12-01"` (midnight UTC), `"2026-12-01T08:30+01:00"`, a
	 * `Date`, or a `Temporal.Instant` or `ZonedDateTime`.
	 */
	readonly at?: string | Date | ExactTime;
	/** Whether to request the restore of an archived object. That costs money and takes hours. Default: false. */
	readonly restore?: boolean;
}

/**
 * @param maxBytes the size limit for a file that must be downloaded whole
 * @throws SKEIN_CONFIG_INVALID
 */
export const sourceOptions = ({ at, restore }: StoreOptions, maxBytes = 0): StoreSourceOptions => ({
	maxBytes,
	restore,
	at: at === undefined ? undefined : timestampOf(at),
});

function timestampOf(at: string | Date | ExactTime): number {
	const day = /^\d{4}-\d\d-\d\d(?=$|[T ]\d\d:\d\d)/.exec(String(at))?.[0];
	// `Date` would roll February 30 over into March.
	const isDay = day !== undefined && new Date(day).getUTCDate() === Number(day.slice(8));
	const timestamp = epochMillisecondsOf(at, "at") ?? (isDay ? Date.parse(String(at)) : Number.NaN);
	if (!Number.isNaN(timestamp)) return timestamp;
	throw new SkeinError(
		"SKEIN_CONFIG_INVALID",
		`at: expected a date such as "2026-12-01" or "2026-12-01T08:30Z", not "${String(at)}"`,
	);
}

/** Calls to nodes use the runtime that is current now. @throws EINVAL */
export function openSource(address: string, options: StoreSourceOptions): FileSource {
	const parsed = parseFileAddress(address);
	if (options.at !== undefined && parsed.scheme !== "s3")
		throw fileError("EINVAL", "`at` needs an s3://… address, because only object stores keep earlier versions");
	switch (parsed.scheme) {
		case "skein":
			return new NodeSource(parsed.node, parsed.path, place());
		case "file":
			return new LocalSource(parsed.path, address);
		case "web":
			return new WebSource(fileOnServer(parsed.url), options);
		case "s3":
			return new StoreSource(parsed, options);
		case "added":
			return openCustomSource(parsed.kind, address);
	}
}

/**
 * Must be called before addresses are opened. The configuration may define their sources, and a program that has not
 * made a call yet has not loaded it.
 */
export async function loadSources(addresses: readonly string[]): Promise<void> {
	const isKnown = (address: string): boolean => !/^[a-z][a-z0-9+.-]+:/i.test(address) || fileSources.knows(address);
	if (!addresses.every(isKnown)) await Runtime.current().ready;
}

export interface NamedSource {
	/** Names the source in errors. */
	readonly address: string;
	readonly source: FileSource;
}

/**
 * Gets the state of the file that a source was opened for.
 * @throws EISDIR, EINVAL if it is not a regular file
 */
export async function stateOfFile({ source, address }: NamedSource, idleTimer: IdleTimer): Promise<FileState> {
	const state = await source.stat("", idleTimer);
	if (state.kind === "folder") throw fileError("EISDIR", `${address} is a directory; list it with skein ls`);
	if (state.kind === "other") throw fileError("EINVAL", `${address} is a device, not a regular file`);
	return state;
}

/** Opens a source from `defineSource`. Its errors are converted to file errors, with the address in their messages. */
export function openCustomSource(kind: FileSourceKind, address: string): FileSource {
	const source = kind.open(address);
	const withFileErrors = async <T>(path: string, work: () => Promise<T>): Promise<T> => {
		try {
			return await work();
		} catch (error) {
			throw asSourceError(error, nameBelow(address, path));
		}
	};
	const { hash, writing } = source;
	return {
		isHere: source.isHere,
		nameOf: (path) => source.nameOf(path),
		stat: (path, idleTimer) => withFileErrors(path, () => source.stat(path, idleTimer)),
		list: (path, idleTimer) => withFileErrors(path, () => source.list(path, idleTimer)),
		read: (path, order, idleTimer) => withFileErrors(path, () => source.read(path, order, idleTimer)),
		...(hash && {
			hash: (path, order, idleTimer) => withFileErrors(path, () => hash.call(source, path, order, idleTimer)),
		}),
		...(typeof writing?.begin === "function" && { writing: writingOf(writing, withFileErrors) }),
		close: () => source.close(),
	};
}

function writingOf(
	writing: FileWriting,
	withFileErrors: <T>(path: string, work: () => Promise<T>) => Promise<T>,
): FileWriting {
	return {
		check: (path, idleTimer) => withFileErrors(path, () => writing.check(path, idleTimer)),
		makeFolder: (path, idleTimer) => withFileErrors(path, () => writing.makeFolder(path, idleTimer)),
		remove: (path, kind, idleTimer) => withFileErrors(path, () => writing.remove(path, kind, idleTimer)),
		rename: (path, to, idleTimer) => withFileErrors(path, () => writing.rename(path, to, idleTimer)),
		hasLink: (path, idleTimer) => withFileErrors(path, async () => (await writing.hasLink?.(path, idleTimer)) === true),
		async begin(path, ...rest) {
			const draft = await withFileErrors(path, () => writing.begin(path, ...rest));
			return {
				partLength: (index) => draft.partLength(index),
				write: (part, idleTimer) => withFileErrors(path, () => draft.write(part, idleTimer)),
				store: (last, idleTimer) => withFileErrors(path, () => draft.store(last, idleTimer)),
				discard: (idleTimer) => withFileErrors(path, () => draft.discard(idleTimer)),
			};
		},
	};
}

function asSourceError(error: unknown, where: string): Error {
	if (errnoOf(error) !== undefined) return error as Error;
	const { code, message = String(error), retryIn } = Object(error) as { [key: string]: unknown; message?: string };
	const what = `${where}: ${message.replace(/^[A-Z]+: /, "")}`;
	return fileError(isErrno(code) ? code : "EIO", what, error, typeof retryIn === "number" ? { retryIn } : undefined);
}
