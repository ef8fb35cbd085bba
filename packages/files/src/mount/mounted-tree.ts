/** What is mounted: the files of a source, behind the cache and the time limit. The errors are those of `fileError`. */
import { setMaxListeners } from "node:events";
import { type FileState, type FileWriting, type FolderEntry, type Patience, realClock } from "@skein/kernel";
import { fileError } from "../file-error.js";
import { type FolderOptions, openFolder } from "../open-file.js";
import { OpenedFile } from "../read/opened-file.js";
import { readSettings } from "../read/read-settings.js";
import { type WaitLimit, withinLimit } from "../within-limit.js";
import { WrittenFile, writingOf } from "../write/written-file.js";
import type { MountWatch } from "./mount-watch.js";
import { SourceHealth } from "./mount-watch.js";

export interface MountedFile {
	read(offset: number, length: number): Promise<Uint8Array>;
}

export interface MountedTree {
	stat(path: string): Promise<FileState>;
	list(path: string): Promise<FolderEntry[]>;
	open(path: string, state: FileState): MountedFile;
	/** Undefined if the mount is only read. */
	readonly writing: TreeWriting | undefined;
	close(): Promise<void>;
}

export interface TreeWriting {
	/** @param replaces the version that the file must still have; undefined if it must be new */
	begin(path: string, replaces: string | undefined, mode: number | undefined): Promise<WrittenFile>;
	makeFolder(path: string, mode: number | undefined): Promise<void>;
	/** Undefined if the source keeps no rights. */
	readonly setMode: ((path: string, mode: number) => Promise<void>) | undefined;
	remove(path: string, kind: "file" | "folder"): Promise<void>;
	rename(path: string, to: string): Promise<void>;
	hasLink(path: string): Promise<boolean>;
}

export async function openTree(
	from: string | readonly string[],
	options: FolderOptions & { readonly write?: boolean; readonly links?: boolean },
	watch: MountWatch,
): Promise<MountedTree> {
	const settings = await readSettings(options, from);
	const { source: plain, address, block = settings.block } = await openFolder(from, options);
	const origin = options.write === true || options.links === true ? (plain.withLinks?.() ?? plain) : plain;
	const source = watch.around(origin);
	const { counts } = watch;
	const clock = realClock;
	const limit = { clock, timeout: settings.timeout, address };
	const ask = () => withinLimit(limit, (patience) => source.stat("", patience));
	if ((await ask()).kind !== "folder")
		throw fileError("ENOTDIR", `${address} is not a directory; use openFile() to read it`);
	if (options.write === true && options.manifest !== undefined)
		throw fileError("EROFS", "a mount with a manifest is read-only, because the manifest fixes its content");
	if (options.write === true && options.at !== undefined)
		throw fileError("EROFS", "a mount of an earlier version (`at`) is read-only");
	const writing = options.write === true ? writingOf(origin, address) : undefined;
	if (writing !== undefined) await withinLimit(limit, (patience) => writing.check("", patience));
	const health = new SourceHealth({ clock, ask });
	// Others read here. So the mount alone keeps no program running.
	const over = new AbortController();
	// Every request of the kernel listens to it.
	setMaxListeners(0, over.signal);
	const ofMount = { inBackground: true, signal: over.signal };
	const isChecked = options.manifest !== undefined;
	const known = { ...limit, ...ofMount, isKnown: true };
	return {
		stat: (path) => health.use(() => withinLimit(known, (patience) => source.stat(path, patience))),
		list: (path) => health.use(() => withinLimit(known, (patience) => source.list(path, patience))),
		open(path, state) {
			const file = new OpenedFile({ ...settings, block, isChecked, source, path, address, state, clock, ...ofMount });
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
		writing: writing && changesOf(writing, { ...limit, isKnown: true }, counts),
		async close() {
			health.close();
			over.abort();
			await source.close();
		},
	};
}

/** What a program has written gets the whole time limit, also if a read has just failed. */
function changesOf(writing: FileWriting, limit: WaitLimit, counts: MountWatch["counts"]): TreeWriting {
	const ask = <T>(work: (patience: Patience) => Promise<T>): Promise<T> => withinLimit(limit, work);
	return {
		async begin(path, replaces, mode) {
			const draft = await ask((patience) => writing.begin(path, replaces ?? null, patience, mode));
			const onEnd = async (stored?: FileState): Promise<void> => {
				counts.stored += stored === undefined ? 0 : 1;
				counts.storedBytes += stored?.size ?? 0;
			};
			return new WrittenFile({ draft, onEnd, limit: { ...limit, address: `${limit.address}/${path}` } });
		},
		makeFolder: (path, mode) => ask((patience) => writing.makeFolder(path, patience, mode)),
		setMode: writing.setMode && ((path, mode) => ask((patience) => writing.setMode!(path, mode, patience))),
		remove: (path, kind) => ask((patience) => writing.remove(path, kind, patience)),
		rename: (path, to) => ask((patience) => writing.rename(path, to, patience)),
		hasLink: (path) => ask(async (patience) => (await writing.hasLink?.(path, patience)) === true),
	};
}
