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
	readonly pid: number;
	readonly base?: FileState;
	readonly mode?: number | undefined;
}

/** Its methods must run inside `withLock`. */
export class WorkingCopy {
	/** The process that started the changes. */
	readonly pid: number;
	/** What the source has, as far as this mount knows. Undefined for a file that was never stored. */
	base: FileState | undefined;
	isDirty = false;
	/** The permissions that a program has set while it had the file open. */
	mode: number | undefined;
	readonly #tree: MountedTree;
	readonly #inode: { readonly path: string };
	/** Nothing is fetched before the first change. */
	#fd: number | undefined;
	#reader: { readonly file: MountedFile; readonly of: string } | undefined;
	#isDropped = false;
	#queue: Promise<unknown> = Promise.resolve();

	/** @param inode its path changes when the file is renamed */
	constructor(tree: MountedTree, inode: { readonly path: string }, from: WorkingCopyOptions) {
		this.#tree = tree;
		this.#inode = inode;
		this.pid = from.pid;
		this.base = from.base;
		this.mode = from.mode;
	}

	get state(): VisibleState {
		if (this.#fd === undefined || !this.isDirty) return this.#checkedBase();
		const { size, mtimeMs } = fstatSync(this.#fd);
		const mode = this.mode ?? this.base?.mode;
		const permissions = mode === undefined ? {} : { mode };
		return { kind: "file", size, modified: Math.floor(mtimeMs), version: "unstored", isDirty: true, ...permissions };
	}

	get isDropped(): boolean {
		return this.#isDropped;
	}

	/** Runs the work when all earlier work on this file has finished. */
	withLock<T>(work: () => T | Promise<T>): Promise<T> {
		const result = this.#queue.then(work, work);
		this.#queue = result;
		return result;
	}

	async read(offset: number, length: number): Promise<Uint8Array> {
		if (this.#fd === undefined) return this.#stored().read(offset, length);
		const bytes = Buffer.allocUnsafe(length);
		return bytes.subarray(0, readSync(this.#fd, bytes, 0, length, offset));
	}

	async write(offset: number, bytes: Uint8Array): Promise<void> {
		const fd = await this.fetch();
		this.isDirty = true;
		onDisk(() => writeAll(fd, bytes, offset));
	}

	async truncate(size: number): Promise<void> {
		const fd = await this.fetch(size);
		this.isDirty = true;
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
		const file = await this.#tree.writing!.begin(this.#inode.path, this.base?.version, this.mode);
		try {
			const { size, mode } = this.state;
			for (let at = 0; at < size; at += CHUNK_BYTES)
				await file.write(await this.read(at, Math.min(CHUNK_BYTES, size - at)));
			this.base = { ...(await file.close()), ...(mode !== undefined && { mode }) };
			this.isDirty = false;
		} finally {
			await file.discard();
		}
	}

	/** Discards the changes. Handles that are still open get ESTALE. Idempotent. */
	drop(): void {
		if (this.#fd !== undefined) closeSync(this.#fd);
		this.#fd = undefined;
		this.isDirty = false;
		this.#isDropped = true;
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
