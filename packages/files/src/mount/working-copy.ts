/** The local copy of a file in which programs make their changes. */
import { crc32 } from "node:zlib";
import type { FileState } from "@skein/kernel";
import { errnoOf, fileError } from "../file-error.js";
import { isOfDisk } from "../source/local-paths.js";
import { absentOn } from "../with-source.js";
import type { VisibleState } from "./fuse-protocol.js";
import type { MountedFile, MountedTree } from "./mounted-tree.js";
import type { Recovery } from "./recovery.js";
import { CHUNK_BYTES, type WorkingFile } from "./working-file.js";

export interface WorkingCopyOptions {
	readonly base?: FileState;
	readonly mode?: number | undefined;
}

interface Place {
	readonly path: string;
	readonly isRemoved: boolean;
}

/** Its methods must run under the inode's lock. */
export class WorkingCopy {
	/** What the source has, as far as this mount knows. Undefined for a file that was never stored. */
	base: FileState | undefined;
	isDirty = false;
	/** Why storing has failed since the last change. */
	failure: Error | undefined;
	/** Grows while an upload advances. Several parts may still be in flight after the last chunk was handed over. */
	progress = 0;
	/** The modification time that a program has set since the last change. */
	modified: number | undefined;
	/** The permissions that a program has set while it had the file open. */
	mode: number | undefined;
	readonly #tree: MountedTree;
	readonly #recovery: Recovery;
	readonly #inode: Place;
	/** Nothing is fetched before the first change. */
	#file: WorkingFile | undefined;
	#reader: { readonly file: MountedFile; readonly of: string } | undefined;
	#isDropped = false;
	/** The start of the stored file that this copy is based on. */
	#basedOn = { length: 0, checksum: 0 };
	/** What failed attempts may have stored in place of `base`. */
	#unconfirmed: { length: number; checksum: number }[] = [];

	/** @param inode its path changes when the file is renamed */
	constructor({ tree, recovery }: { tree: MountedTree; recovery: Recovery }, inode: Place, from: WorkingCopyOptions) {
		this.#tree = tree;
		this.#recovery = recovery;
		this.#inode = inode;
		this.base = from.base;
		this.mode = from.mode;
	}

	/** Whether a failed attempt may have stored an earlier state of this copy, which `base` does not describe. */
	get mayBeStored(): boolean {
		return this.#unconfirmed.length > 0;
	}

	get state(): VisibleState {
		if (this.#file === undefined || !this.isDirty) return this.#checkedBase();
		const { size, mtimeMs } = this.#file.stat();
		const mode = this.mode ?? this.base?.mode;
		const permissions = mode === undefined ? {} : { mode };
		const modified = this.modified ?? Math.floor(mtimeMs);
		return { kind: "file", size, modified, version: "unstored", isDirty: true, ...permissions };
	}

	async read(offset: number, length: number): Promise<Uint8Array> {
		if (this.#file === undefined) return this.#stored().read(offset, length);
		return this.#file.read(offset, length);
	}

	/** Returns how many bytes were written. */
	async write(offset: number, bytes: Uint8Array): Promise<number> {
		const file = await this.fetch();
		this.#markDirty();
		return file.write(offset, bytes);
	}

	async truncate(size: number): Promise<void> {
		const file = await this.fetch(size);
		this.#markDirty();
		file.truncate(size);
		if (size === 0) this.#basedOn = { length: 0, checksum: 0 };
	}

	/** Creates the copy if there is none yet. @param maxBytes how much of the stored file is needed */
	async fetch(maxBytes = Number.POSITIVE_INFINITY): Promise<WorkingFile> {
		if (this.#isDropped) this.#checkedBase();
		if (this.#file !== undefined) return this.#file;
		const file = this.#recovery.createFile();
		try {
			const end = Math.min(maxBytes, this.base?.size ?? 0);
			let [length, checksum] = [0, 0];
			while (length < end) {
				const bytes = await this.#fetchRange(length, end - length);
				const written = file.write(length, bytes);
				[length, checksum] = [length + written, crc32(bytes.subarray(0, written), checksum)];
			}
			this.#basedOn = { length, checksum };
			if (this.#isDropped) this.#checkedBase();
		} catch (error) {
			file.close();
			throw error;
		}
		this.#file = file;
		return file;
	}

	/** Records the file's path for recovery. Call it after the file was renamed or removed. */
	recordOrigin(): void {
		this.#file?.setOrigin(this.isDirty && !this.#inode.isRemoved ? this.#inode.path : undefined);
	}

	/** Moves a dirty copy to the recovery directory, and returns the part of a message that says where it is. */
	save(): Generator<void, string> {
		return this.#file!.save(this.#inode.path, this.#recovery.folders);
	}

	/** @throws ESTALE if another writer has changed the file, and the errors of the source */
	async store(): Promise<void> {
		try {
			await this.#upload();
		} catch (error) {
			if (errnoOf(error) !== "ESTALE" || !this.mayBeStored || !(await this.#confirm())) throw error;
			await this.#upload();
		}
	}

	/** Frees the copy. Handles that are still open get ESTALE. Idempotent. */
	drop(): void {
		this.#file?.close();
		this.#file = undefined;
		this.isDirty = false;
		this.#isDropped = true;
	}

	/** Makes the source's file the base if it has the content of an unconfirmed attempt. Returns whether it has. */
	async #confirm(): Promise<boolean> {
		const { path } = this.#inode;
		const found = await this.#tree.stat(path).catch(absentOn("ENOENT"));
		const attempts = this.#unconfirmed.filter(({ length }) => length === found?.size);
		if (found?.kind !== "file" || attempts.length === 0) return false;
		let checksum = 0;
		for (let offset = 0; offset < found.size; offset += CHUNK_BYTES) {
			const length = Math.min(CHUNK_BYTES, found.size - offset);
			checksum = crc32(await this.#tree.readUncached(path, { version: found.version, offset, length }), checksum);
			this.progress += 1;
		}
		const own = attempts.find((attempt) => attempt.checksum === checksum);
		if (own === undefined) return false;
		this.base = found;
		this.#basedOn = own;
		return true;
	}

	async #upload(): Promise<void> {
		const { size, mode } = this.state;
		const chunks = this.#file!.chunks();
		const base = isOfDisk(this.base?.version) ? this.#basedOn : undefined;
		const onProgress = (): void => {
			this.progress += 1;
		};
		const options = { mode: this.mode, size, base, onProgress };
		const file = await this.#tree.writing!.begin(this.#inode.path, this.base?.version, options);
		try {
			let checksum = 0;
			for (const chunk of chunks) {
				await file.write(chunk);
				checksum = crc32(chunk, checksum);
				onProgress();
			}
			const stored = await file.close().catch((error) => {
				if (/^(?:EIO|ETIMEDOUT)$/.test(errnoOf(error) ?? "EIO")) this.#unconfirmed.push({ length: size, checksum });
				throw error;
			});
			this.base = { ...stored, ...(mode !== undefined && { mode }) };
			this.#unconfirmed = [];
			this.#basedOn = { length: size, checksum };
			this.isDirty = false;
			this.recordOrigin();
		} finally {
			await file.discard();
		}
	}

	/** A write to mapped memory need not change the version of a file on a disk, so the cache may be out of date. */
	#fetchRange(offset: number, remaining: number): Promise<Uint8Array> {
		const { version } = this.#checkedBase();
		if (!isOfDisk(version)) return this.#stored().read(offset, CHUNK_BYTES);
		return this.#tree.readUncached(this.#inode.path, { version, offset, length: Math.min(remaining, 2 * CHUNK_BYTES) });
	}

	#markDirty(): void {
		this.failure = undefined;
		this.modified = undefined;
		if (this.isDirty) return;
		this.isDirty = true;
		this.recordOrigin();
	}

	#checkedBase(): FileState {
		if (this.base !== undefined && !this.#isDropped) return this.base;
		throw fileError("ESTALE", `the changes to ${this.#inode.path} were not stored; open it again`);
	}

	#stored(): MountedFile {
		const base = this.#checkedBase();
		const of = `${base.version}\0${this.#inode.path}`;
		if (this.#reader?.of !== of) this.#reader = { of, file: this.#tree.open(this.#inode.path, base) };
		return this.#reader.file;
	}
}
