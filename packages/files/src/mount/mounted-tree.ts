/** The files of a mounted source, with caching, retries and timeouts. The errors are those of `fileError`. */
import {
	createSharedController,
	type DraftPart,
	type FileDraft,
	type FileState,
	type FileWriting,
	type FolderEntry,
	type IdleTimer,
	type ReadOrder,
	realClock,
	realDate,
} from "@skein/kernel";
import { fileError } from "../file-error.js";
import { type DirectoryOptions, openDirectory, READ_OPTIONS } from "../open-file.js";
import { OpenedFile } from "../read/opened-file.js";
import { readSettings } from "../read/read-settings.js";
import type { TimeChange } from "../source/local-attributes.js";
import { warnOfUnknownOptions } from "../unknown-options.js";
import { type WaitLimit, withRetries } from "../with-retries.js";
import { WrittenFile, writingOf } from "../write/written-file.js";
import { withBreaker } from "./cache-breaker.js";
import { DirectoryTimes } from "./directory-times.js";
import type { MountMonitor } from "./mount-monitor.js";
import { SourceHealth } from "./mount-monitor.js";

export interface MountedFile {
	read(offset: number, length: number): Promise<Uint8Array>;
}

export interface MountedTree {
	stat(path: string): Promise<FileState>;
	list(path: string): Promise<FolderEntry[]>;
	open(path: string, state: FileState): MountedFile;
	readUncached(path: string, order: ReadOrder): Promise<Uint8Array>;
	/** The idle timeout of a request, in milliseconds. */
	readonly timeout: number;
	/** The directory, if the source is `file:`. */
	readonly localDirectory: string | undefined;
	/** Undefined for a read-only mount. */
	readonly writing: TreeWriting | undefined;
	close(): Promise<void>;
}

export interface TreeWriting {
	/**
	 * @param replaces the version that the file must still have; undefined if it must be new
	 * @param file.onProgress is called whenever the source takes bytes or responds
	 */
	begin(
		path: string,
		replaces: string | undefined,
		file: { mode: number | undefined; size: number; base: DraftPart["base"]; onProgress: () => void },
	): Promise<WrittenFile>;
	makeFolder(path: string, mode: number | undefined): Promise<void>;
	/** Undefined if the source does not store permissions. */
	readonly setMode: ((path: string, mode: number) => Promise<void>) | undefined;
	/** Undefined if the source cannot set times. */
	readonly setModified: ((path: string, modified: number | undefined) => Promise<TimeChange>) | undefined;
	/** Undefined if the source has no symbolic links. */
	readonly makeLink: ((path: string, target: string) => Promise<void>) | undefined;
	remove(path: string, kind: "file" | "folder"): Promise<void>;
	rename(path: string, to: string): Promise<void>;
	hasLink(path: string): Promise<boolean>;
}

/** @param logBypass if given, a disk cache that stalls is bypassed, and this is called with the cause */
export async function openTree(
	from: string | readonly string[],
	options: DirectoryOptions & { readonly write?: boolean; readonly links?: boolean },
	monitor: MountMonitor,
	logBypass?: (message: string) => void,
): Promise<MountedTree> {
	warnOfUnknownOptions("mount", options, [
		...READ_OPTIONS,
		"allowOthers",
		"blockedTimeout",
		"links",
		"owner",
		"recovery",
		"write",
	]);
	const settings = await readSettings(options, from);
	const { source: plain, address, block = settings.block } = await openDirectory(from, options);
	const origin = options.write === true || options.links === true ? (plain.withLinks?.() ?? plain) : plain;
	const source = monitor.wrap(origin);
	const { counts } = monitor;
	const clock = realClock;
	const limit = { clock, timeout: settings.timeout, address };
	const probe = () => withRetries(limit, (idleTimer) => source.stat("", idleTimer));
	if ((await probe()).kind !== "folder")
		throw fileError("ENOTDIR", `${address} is not a directory; use openFile() to read it`);
	if (options.write === true && options.manifest !== undefined)
		throw fileError("EROFS", "a mount with a manifest is read-only, because the manifest fixes its content");
	if (options.write === true && options.at !== undefined)
		throw fileError("EROFS", "a mount of an earlier version (`at`) is read-only");
	const writing = options.write === true ? writingOf(origin, address) : undefined;
	if (writing !== undefined) await withRetries(limit, (idleTimer) => writing.check("", idleTimer));
	const health = new SourceHealth({ clock, probe });
	// The readers are other processes, so their requests do not keep this one alive.
	const closing = createSharedController();
	const background = { inBackground: true, signal: closing.signal };
	const isChecked = options.manifest !== undefined;
	const known = { ...limit, ...background, isKnown: true };
	const disk = logBypass && settings.disk && withBreaker(settings.disk, { ...limit, log: logBypass });
	const cache = disk === undefined ? settings.cache : settings.cache.before(disk);
	const times = new DirectoryTimes(realDate);
	const request = <T>(work: (idleTimer: IdleTimer) => Promise<T>) => health.use(() => withRetries(known, work));
	return {
		stat: async (path) => times.withTime(path, await request((idleTimer) => source.stat(path, idleTimer))),
		async list(path) {
			const entries = await request((idleTimer) => source.list(path, idleTimer));
			return entries.map((entry) => times.withTime(path === "" ? entry.name : `${path}/${entry.name}`, entry));
		},
		timeout: settings.timeout,
		localDirectory: /^file:(.*)/s.exec(source.nameOf(""))?.[1],
		async readUncached(path, order) {
			await settings.bandwidth?.take(order.length);
			return request((idleTimer) => source.read(path, order, idleTimer));
		},
		open(path, state) {
			const file = new OpenedFile({
				...settings,
				cache,
				block,
				isChecked,
				source,
				path,
				address,
				state,
				clock,
				...background,
			});
			return {
				async read(offset, length) {
					const isHit = file.has(offset, length);
					const bytes = await health.use(() => file.look(offset, length));
					counts.reads += 1;
					counts.readBytes += bytes.length;
					if (isHit) counts.hits += 1;
					return bytes;
				},
			};
		},
		writing: writing && treeWritingOf(writing, { ...limit, isKnown: true, signal: closing.signal }, { counts, times }),
		async close() {
			health.close();
			closing.abort();
			await source.close();
		},
	};
}

/** Writes bypass the circuit breaker: they get the whole timeout, even if a read has just failed. */
function treeWritingOf(
	writing: FileWriting,
	limit: WaitLimit,
	{ counts, times }: { readonly counts: MountMonitor["counts"]; readonly times: DirectoryTimes },
): TreeWriting {
	const retrying = <T>(work: (idleTimer: IdleTimer) => Promise<T>): Promise<T> => withRetries(limit, work);
	return {
		async begin(path, replaces, { mode, size, base, onProgress }) {
			const begun = await retrying((idleTimer) => writing.begin(path, replaces ?? null, idleTimer, mode, { size }));
			const watched = ({ signal, heard }: IdleTimer): IdleTimer => ({
				signal,
				heard() {
					onProgress();
					heard();
				},
			});
			const draft: FileDraft = {
				partLength: (index) => begun.partLength(index),
				write: (part, idleTimer) => begun.write(part, watched(idleTimer)),
				store: (last, idleTimer) => begun.store(base === undefined ? last : { ...last, base }, watched(idleTimer)),
				discard: (idleTimer) => begun.discard(idleTimer),
			};
			const onEnd = async (stored?: FileState): Promise<void> => {
				if (replaces === undefined) times.recordChange(path);
				counts.stored += stored === undefined ? 0 : 1;
				counts.storedBytes += stored?.size ?? 0;
			};
			return new WrittenFile({ draft, onEnd, limit: { ...limit, address: `${limit.address}/${path}` } });
		},
		makeFolder: (path, mode) =>
			retrying((idleTimer) => writing.makeFolder(path, idleTimer, mode)).finally(() => times.recordChange(path)),
		setMode: writing.setMode && ((path, mode) => retrying((idleTimer) => writing.setMode!(path, mode, idleTimer))),
		setModified:
			writing.setModified && ((path, time) => retrying((idleTimer) => writing.setModified!(path, time, idleTimer))),
		makeLink:
			writing.makeLink && ((path, target) => retrying((idleTimer) => writing.makeLink!(path, target, idleTimer))),
		remove: (path, kind) =>
			retrying((idleTimer) => writing.remove(path, kind, idleTimer)).finally(() => times.recordChange(path)),
		async rename(path, to) {
			try {
				await retrying((idleTimer) => writing.rename(path, to, idleTimer));
			} catch (error) {
				// The rollback has its own timeout, because that of the rename may have expired.
				if ((await retrying(async (idleTimer) => writing.recoverRename?.(path, idleTimer))) !== true) throw error;
			} finally {
				times.recordChange(path, to);
			}
		},
		hasLink: (path) => retrying(async (idleTimer) => (await writing.hasLink?.(path, idleTimer)) === true),
	};
}
