/**
 * A folder or file of this machine. Nodes use it for what they offer.
 *
 * L1  everything that is read is inside the folder, wherever links lead: the path is checked before the file is opened,
 *     and again afterwards.
 * L2  the bytes belong to one version: the file is the same before and after they are read.
 */
import { constants } from "node:fs";
import { type FileHandle, lstat, open, readdir } from "node:fs/promises";
import { join } from "node:path";
import { type FileSource, type FileState, type FolderEntry, nearestFileHint, type ReadOrder } from "@skein/kernel";
import { asFileError, fileError, nameBelow } from "../file-error.js";
import { type MountedPath, shownEntries, shownState } from "../links.js";
import { checkNames, isDraft, locate, type Stats, stateOf, statOf, versionOf } from "./local-paths.js";
import { LocalWriting } from "./local-writing.js";

/** How many entries of a folder are read at the same time. */
const TOGETHER = 64;

export class LocalSource implements FileSource {
	readonly isHere = true;
	readonly writing: LocalWriting;
	readonly #folder: string;
	readonly #address: string;

	/** @param address the name of the folder in errors, which do not show its real path */
	constructor(folder: string, address: string, { isOffered = false } = {}) {
		this.#folder = folder;
		this.#address = address;
		this.writing = new LocalWriting(folder, address, isOffered);
	}

	nameOf(path: string): string {
		return `file:${join(this.#folder, path)}`;
	}

	stat(path: string): Promise<FileState> {
		return this.#saying(path, async () => stateOf(await statOf(await this.#locate(path))));
	}

	list(path: string): Promise<FolderEntry[]> {
		return this.#saying(path, async () => {
			const folder = await this.#locate(path);
			return entriesOf(folder, async (name) => {
				const found = await lstat(join(folder, name), { bigint: true });
				return found.isSymbolicLink() ? this.stat(path === "" ? name : `${path}/${name}`) : stateOf(found);
			});
		});
	}

	/** @param top the beginning of all paths, which the caller has mounted */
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
			stat: (path: string) => this.#saying(path, () => shownState(at(path))),
			list: (path: string) =>
				this.#saying(path, async () => entriesOf(await this.#locate(path), await shownEntries(at(path)))),
			read: (path, order) => this.read(path, order),
			close: () => this.close(),
		};
	}

	read(path: string, { version, offset, length }: ReadOrder): Promise<Uint8Array> {
		return this.#saying(path, async () => {
			const real = await this.#locate(path);
			if (!(await statOf(real)).isFile())
				throw fileError("EISDIR", `${nameBelow(this.#address, path)} is not a regular file`);
			const file = await open(real, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
			try {
				const opened = await this.#sameVersion(file, path, version);
				const size = Math.max(0, Math.min(length, Number(opened.size) - offset));
				const [bytes, now] = await Promise.all([readExactly(file, offset, size), this.#locate(path).then(statOf)]);
				if (now.dev !== opened.dev || now.ino !== opened.ino) throw this.#changed(path);
				await this.#sameVersion(file, path, version);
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

	async #sameVersion(file: FileHandle, path: string, version: string): Promise<Stats> {
		const now = await file.stat({ bigint: true });
		if (versionOf(now) !== version) throw this.#changed(path);
		return now;
	}

	#changed(path: string): Error {
		return fileError("ESTALE", `${nameBelow(this.#address, path)} changed while it was being read; open it again`);
	}

	async #saying<T>(path: string, work: () => Promise<T>): Promise<T> {
		try {
			return await work();
		} catch (error) {
			// Callers of other machines learn no names of files.
			const isOwn = this.#address.startsWith("file:");
			throw asFileError(error, nameBelow(this.#address, path), isOwn ? nearestFileHint(join(this.#folder, path)) : "");
		}
	}
}

async function entriesOf(folder: string, look: (name: string) => Promise<FileState>): Promise<FolderEntry[]> {
	const found = (await readdir(folder)).filter((name) => !isDraft(name));
	// This is a link that leads nowhere or outside, or a file that was deleted in the meantime.
	const unknown = (): FileState => ({ kind: "other", size: 0, modified: 0, version: "" });
	const entries: FolderEntry[] = [];
	while (entries.length < found.length) {
		const some = found.slice(entries.length, entries.length + TOGETHER);
		entries.push(...(await Promise.all(some.map(async (name) => ({ name, ...(await look(name).catch(unknown)) })))));
	}
	return entries;
}

async function readExactly(file: FileHandle, offset: number, length: number): Promise<Uint8Array> {
	// Only the part that was filled is returned, so nobody has to clear the memory first.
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
