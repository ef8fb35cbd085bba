/** Finds the source for an address. */
import {
	type FileSource,
	type FileSourceKind,
	type FileState,
	type FileWriting,
	type Patience,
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
	 * Reads a versioned store as it was at this time: `"2026-12-01"` (midnight UTC), `"2026-12-01T08:30+01:00"`, or a
	 * `Date`.
	 */
	readonly at?: string | Date;
	/** Whether to request the restore of an archived object. That costs money and takes hours. Default: false. */
	readonly restore?: boolean;
}

/** @param most the most bytes of a file that may be read as a whole. @throws SKEIN_CONFIG_INVALID */
export const sourceOptions = ({ at, restore }: StoreOptions, most = 0): StoreSourceOptions => ({
	most,
	restore,
	at: at === undefined ? undefined : momentOf(at),
});

function momentOf(at: string | Date): number {
	const day = /^\d{4}-\d\d-\d\d(?=$|[T ]\d\d:\d\d)/.exec(String(at))?.[0];
	// JavaScript takes the 30th of February for a day in March.
	const isDay = day !== undefined && new Date(day).getUTCDate() === Number(day.slice(8));
	const moment = at instanceof Date || isDay ? new Date(at).getTime() : Number.NaN;
	if (!Number.isNaN(moment)) return moment;
	throw new SkeinError(
		"SKEIN_CONFIG_INVALID",
		`at: expected a date such as "2026-12-01" or "2026-12-01T08:30Z", not "${String(at)}"`,
	);
}

/** Calls to nodes are made by the runtime that is current at this moment. @throws EINVAL */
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
			return openAdded(parsed.kind, address);
	}
}

/**
 * Must be called before addresses are opened. The configuration may add their sources, and in a program that has made no
 * call yet, nobody has read it.
 */
export async function knowSources(addresses: readonly string[]): Promise<void> {
	const isKnown = (address: string): boolean => !/^[a-z][a-z0-9+.-]+:/i.test(address) || fileSources.knows(address);
	if (!addresses.every(isKnown)) await Runtime.current().ready;
}

export interface NamedSource {
	/** Names the source in errors. */
	readonly address: string;
	readonly source: FileSource;
}

/**
 * Asks a source what it knows of the file that it was opened for.
 * @throws EISDIR, EINVAL for anything that is no file
 */
export async function stateOfFile({ source, address }: NamedSource, patience: Patience): Promise<FileState> {
	const state = await source.stat("", patience);
	if (state.kind === "folder") throw fileError("EISDIR", `${address} is a directory; list it with skein ls`);
	if (state.kind === "other") throw fileError("EINVAL", `${address} is a device, not a regular file`);
	return state;
}

/** A source that `defineSource` has added. Its errors become those of files, with the address in their messages. */
export function openAdded(kind: FileSourceKind, address: string): FileSource {
	const source = kind.open(address);
	const saying = async <T>(path: string, work: () => Promise<T>): Promise<T> => {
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
		stat: (path, patience) => saying(path, () => source.stat(path, patience)),
		list: (path, patience) => saying(path, () => source.list(path, patience)),
		read: (path, order, patience) => saying(path, () => source.read(path, order, patience)),
		...(hash && { hash: (path, order, patience) => saying(path, () => hash.call(source, path, order, patience)) }),
		...(typeof writing?.begin === "function" && { writing: writingOf(writing, saying) }),
		close: () => source.close(),
	};
}

function writingOf(writing: FileWriting, saying: <T>(path: string, work: () => Promise<T>) => Promise<T>): FileWriting {
	return {
		check: (path, patience) => saying(path, () => writing.check(path, patience)),
		makeFolder: (path, patience) => saying(path, () => writing.makeFolder(path, patience)),
		remove: (path, kind, patience) => saying(path, () => writing.remove(path, kind, patience)),
		rename: (path, to, patience) => saying(path, () => writing.rename(path, to, patience)),
		hasLink: (path, patience) => saying(path, async () => (await writing.hasLink?.(path, patience)) === true),
		async begin(path, replaces, patience) {
			const draft = await saying(path, () => writing.begin(path, replaces, patience));
			return {
				partLength: (index) => draft.partLength(index),
				write: (part, patience) => saying(path, () => draft.write(part, patience)),
				store: (last, patience) => saying(path, () => draft.store(last, patience)),
				discard: (patience) => saying(path, () => draft.discard(patience)),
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
