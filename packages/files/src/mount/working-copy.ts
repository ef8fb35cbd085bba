/**
 * The local copy of a file in which programs make their changes: an unlinked file in the temporary directory. It is
 * accessed with blocking calls, because all threads of libuv's pool may be waiting for this mount.
 */
import { randomUUID } from "node:crypto";
import { closeSync, fstatSync, ftruncateSync, openSync, readSync, unlinkSync, writeSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { FileState } from "@skein/kernel";
import { asWriteError, fileError } from "../file-error.js";
import type { VisibleState } from "./fuse-protocol.js";
import type { MountedFile, MountedTree } from "./mounted-tree.js";

const CHUNK_BYTES = 1024 * 1024;

export interface WorkingCopyOptions {
	readonly base?: FileState;
	readonly mode?: number | undefined;
}

/** Its methods must run under the inode's lock. */
export class WorkingCopy {
	/** What the source has, as far as this mount knows. Undefined for a file that was never stored. */
	base: FileState | undefined;
	isDirty = false;
	/** Whether storing has failed since the last change. */
	hasFailed = false;
	/** The modification time that a program has set since the last change. */
	modified: number | undefined;
	/** The permissions that a program has set while it had the file open. */
	mode: number | undefined;
	readonly #tree: MountedTree;
	readonly #inode: { readonly path: string };
	/** Nothing is fetched before the first change. */
	#fd: number | undefined;
	#reader: { readonly file: MountedFile; readonly of: string } | undefined;
	#isDropped = false;

	/** @param inode its path changes when the file is renamed */
	constructor(tree: MountedTree, inode: { readonly path: string }, from: WorkingCopyOptions) {
		this.#tree = tree;
		this.#inode = inode;
		this.base = from.base;
		this.mode = from.mode;
	}

	get state(): VisibleState {
		if (this.#fd === undefined || !this.isDirty) return this.#checkedBase();
		const { size, mtimeMs } = fstatSync(this.#fd);
		const mode = this.mode ?? this.base?.mode;
		const permissions = mode === undefined ? {} : { mode };
		const modified = this.modified ?? Math.floor(mtimeMs);
		return { kind: "file", size, modified, version: "unstored", isDirty: true, ...permissions };
	}

	async read(offset: number, length: number): Promise<Uint8Array> {
		if (this.#fd === undefined) return this.#stored().read(offset, length);
		return readAt(this.#fd, offset, length);
	}

	/** The content of a dirty copy. */
	*chunks(): Generator<Uint8Array> {
		const { size } = this.state;
		for (let at = 0; at < size; at += CHUNK_BYTES) yield readAt(this.#fd!, at, Math.min(CHUNK_BYTES, size - at));
	}

	async write(offset: number, bytes: Uint8Array): Promise<void> {
		const fd = await this.fetch();
		this.#markDirty();
		onDisk(() => writeAll(fd, bytes, offset));
	}

	async truncate(size: number): Promise<void> {
		const fd = await this.fetch(size);
		this.#markDirty();
		onDisk(() => ftruncateSync(fd, size));
	}

	/** Creates the copy if there is none yet. @param maxBytes how much of the stored file is needed */
	async fetch(maxBytes = Number.POSITIVE_INFINITY): Promise<number> {
		if (this.#isDropped) this.#checkedBase();
		if (this.#fd !== undefined) return this.#fd;
		const name = join(tmpdir(), `skein-${randomUUID()}`);
		const fd = onDisk(() => openSync(name, "wx+", 0o600));
		try {
			unlinkSync(name);
			for (let at = 0; at < Math.min(maxBytes, this.base?.size ?? 0); at += CHUNK_BYTES) {
				const bytes = await this.#stored().read(at, CHUNK_BYTES);
				onDisk(() => writeAll(fd, bytes, at));
			}
		} catch (error) {
			closeSync(fd);
			throw error;
		}
		this.#fd = fd;
		return fd;
	}

	/** @throws ESTALE if another writer has changed the file, and the errors of the source */
	async store(): Promise<void> {
		const { size, mode } = this.state;
		const file = await this.#tree.writing!.begin(this.#inode.path, this.base?.version, { mode: this.mode, size });
		try {
			for (const chunk of this.chunks()) await file.write(chunk);
			this.base = { ...(await file.close()), ...(mode !== undefined && { mode }) };
			this.isDirty = false;
		} finally {
			await file.discard();
		}
	}

	/** Frees the copy. Handles that are still open get ESTALE. Idempotent. */
	drop(): void {
		if (this.#fd !== undefined) closeSync(this.#fd);
		this.#fd = undefined;
		this.isDirty = false;
		this.#isDropped = true;
	}

	#markDirty(): void {
		this.isDirty = true;
		this.hasFailed = false;
		this.modified = undefined;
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

function readAt(file: number, offset: number, length: number): Uint8Array {
	const bytes = Buffer.allocUnsafe(length);
	return bytes.subarray(0, readSync(file, bytes, 0, length, offset));
}

function writeAll(file: number, bytes: Uint8Array, offset: number): void {
	for (let done = 0; done < bytes.length; ) done += writeSync(file, bytes, done, bytes.length - done, offset + done);
}

function onDisk<T>(work: () => T): T {
	try {
		return work();
	} catch (error) {
		throw asWriteError(error, `the temporary directory ${tmpdir()}`);
	}
}
