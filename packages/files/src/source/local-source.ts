/**
 * A directory or file on this machine. Nodes use it for what they serve.
 *
 * L1  everything that is read is inside the directory, wherever links point: the path is checked before the file is
 *     opened, and again afterwards.
 * L2  the bytes belong to one version: the file is the same before and after they are read, or with `mayGrow` longer.
 */
import { constants } from "node:fs";
import { type FileHandle, lstat, open, readdir } from "node:fs/promises";
import { join } from "node:path";
import {
	type FileSource,
	type FileState,
	type FolderEntry,
	type IdleTimer,
	nearestFileHint,
	type ReadOrder,
	realClock,
	wait,
} from "@skein/kernel";
import { diskSlots } from "../descriptor-slots.js";
import { asFileError, fileError, nameBelow } from "../file-error.js";
import { type MountedPath, shownEntries, shownState } from "../links.js";
import { checkNames, growthSince, isDraft, locate, type Stats, stateOf, statOf, versionOf } from "./local-paths.js";
import { LocalWriting } from "./local-writing.js";

/** How many entries of a directory are examined at the same time. */
const CONCURRENCY = 64;

/** An append changes a file's times first, and its size within this time. */
const MAX_APPEND_MS = 64;

export class LocalSource implements FileSource {
	readonly isHere = true;
	readonly writing: LocalWriting;
	readonly #folder: string;
	readonly #address: string;

	/** @param address names the directory in errors, which do not reveal its real path */
	constructor(folder: string, address: string, { isOffered = false } = {}) {
		this.#folder = folder;
		this.#address = address;
		this.writing = new LocalWriting(folder, address, isOffered);
	}

	nameOf(path: string): string {
		return `file:${join(this.#folder, path)}`;
	}

	stat(path: string): Promise<FileState> {
		return this.#withFileErrors(path, async () => stateOf(await statOf(await this.#locate(path))));
	}

	list(path: string): Promise<FolderEntry[]> {
		return this.#withFileErrors(path, async () => {
			const folder = await this.#locate(path);
			return entriesOf(folder, async (name) => {
				const found = await lstat(join(folder, name), { bigint: true });
				return found.isSymbolicLink() ? this.stat(path === "" ? name : `${path}/${name}`) : stateOf(found);
			});
		});
	}

	/** @param top the prefix of all paths, which the caller has mounted */
	withLinks(top = ""): FileSource & Pick<LocalSource, "stat" | "list"> {
		const at = (path: string): MountedPath => {
			const where = nameBelow(this.#address, path);
			checkNames(path, where);
			return { folder: this.#folder, top, path, where };
		};
		return {
			isHere: true,
			writing: this.writing,
			nameOf: (path) => this.nameOf(path),
			stat: (path: string) => this.#withFileErrors(path, () => shownState(at(path))),
			list: (path: string) =>
				this.#withFileErrors(path, async () => entriesOf(await this.#locate(path), await shownEntries(at(path)))),
			read: (path, order, idleTimer) => this.read(path, order, idleTimer),
			close: () => this.close(),
		};
	}

	read(path: string, order: ReadOrder, idleTimer?: IdleTimer): Promise<Uint8Array> {
		return diskSlots.use(() => this.#read(path, order), idleTimer);
	}

	#read(path: string, order: ReadOrder): Promise<Uint8Array> {
		const { offset, length } = order;
		return this.#withFileErrors(path, async () => {
			const real = await this.#locate(path);
			if (!(await statOf(real)).isFile())
				throw fileError("EISDIR", `${nameBelow(this.#address, path)} is not a regular file`);
			const file = await open(real, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
			try {
				const opened = await this.#sameVersion(file, path, order);
				const size = Math.max(0, Math.min(length, Number(opened.size) - offset));
				const [bytes, current] = await Promise.all([readExactly(file, offset, size), this.#locate(path).then(statOf)]);
				if (current.dev !== opened.dev || current.ino !== opened.ino) throw this.#changed(path);
				await this.#sameVersion(file, path, order);
				return bytes;
			} finally {
				await file.close();
			}
		});
	}

	async close(): Promise<void> {}

	#locate(path: string): Promise<string> {
		return locate(this.#folder, path, nameBelow(this.#address, path));
	}

	async #sameVersion(file: FileHandle, path: string, { version, mayGrow }: ReadOrder): Promise<Stats> {
		for (let delay = 1; ; delay *= 4) {
			const current = await file.stat({ bigint: true });
			const growth = mayGrow === true ? growthSince(version, current) : -1;
			if (versionOf(current) === version || growth > 0) return current;
			if (growth < 0 || delay > MAX_APPEND_MS) throw this.#changed(path);
			await wait(realClock, delay);
		}
	}

	#changed(path: string): Error {
		return fileError("ESTALE", `${nameBelow(this.#address, path)} changed while it was being read; open it again`);
	}

	async #withFileErrors<T>(path: string, work: () => Promise<T>): Promise<T> {
		try {
			return await work();
		} catch (error) {
			// Do not reveal file names to remote callers.
			const isLocal = this.#address.startsWith("file:");
			throw asFileError(
				error,
				nameBelow(this.#address, path),
				isLocal ? nearestFileHint(join(this.#folder, path)) : "",
			);
		}
	}
}

async function entriesOf(folder: string, statEntry: (name: string) => Promise<FileState>): Promise<FolderEntry[]> {
	const found = (await readdir(folder)).filter((name) => !isDraft(name));
	// This is a link that is broken or points outside, or a file that was deleted in the meantime.
	const unknown = (): FileState => ({ kind: "other", size: 0, modified: 0, version: "" });
	const entries: FolderEntry[] = [];
	while (entries.length < found.length) {
		const batch = found.slice(entries.length, entries.length + CONCURRENCY);
		entries.push(
			...(await Promise.all(batch.map(async (name) => ({ name, ...(await statEntry(name).catch(unknown)) })))),
		);
	}
	return entries;
}

async function readExactly(file: FileHandle, offset: number, length: number): Promise<Uint8Array> {
	// Only the filled part is returned, so the memory need not be zeroed.
	const bytes = new Uint8Array(Buffer.allocUnsafeSlow(length).buffer);
	let filled = 0;
	while (filled < length) {
		const { bytesRead } = await file.read(bytes, filled, length - filled, offset + filled);
		// The file is shorter than before. The next check of its version will notice this.
		if (bytesRead === 0) break;
		filled += bytesRead;
	}
	return filled === length ? bytes : bytes.slice(0, filled);
}
