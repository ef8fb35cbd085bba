/**
 * The copy of a file in which programs make their changes, in the folder for temporary files. It has no name there.
 * Blocking calls reach it, because the other threads of Node may all be waiting for this mount.
 */
import { randomUUID } from "node:crypto";
import { closeSync, fstatSync, ftruncateSync, openSync, readSync, unlinkSync, writeSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { FileState } from "@skein/kernel";
import { asWriteError, fileError } from "../file-error.js";
import type { ShownState } from "./fuse-protocol.js";
import type { MountedFile, MountedTree } from "./mounted-tree.js";

/** The bytes that are copied at once. */
const PIECE = 1024 * 1024;

export interface Beginning {
	readonly program: number;
	readonly base?: FileState;
	readonly mode?: number | undefined;
}

/** Its functions must run inside `inTurn`. */
export class ChangedFile {
	/** The process that began the changes. */
	readonly program: number;
	/** What the source has, as far as this mount knows. Undefined for a file that was never stored. */
	base: FileState | undefined;
	isUnstored = false;
	/** The rights that a program has given the file while it had it open. */
	mode: number | undefined;
	readonly #tree: MountedTree;
	readonly #place: { readonly path: string };
	/** Nothing is fetched before the first change. */
	#copy: number | undefined;
	#reader: { readonly file: MountedFile; readonly of: string } | undefined;
	#isDropped = false;
	#turn: Promise<unknown> = Promise.resolve();

	/** @param place its path changes when the file is renamed */
	constructor(tree: MountedTree, place: { readonly path: string }, from: Beginning) {
		this.#tree = tree;
		this.#place = place;
		this.program = from.program;
		this.base = from.base;
		this.mode = from.mode;
	}

	get state(): ShownState {
		if (this.#copy === undefined || !this.isUnstored) return this.#checkedBase();
		const { size, mtimeMs } = fstatSync(this.#copy);
		const mode = this.mode ?? this.base?.mode;
		const rights = mode === undefined ? {} : { mode };
		return { kind: "file", size, modified: Math.floor(mtimeMs), version: "unstored", isUnstored: true, ...rights };
	}

	get isDropped(): boolean {
		return this.#isDropped;
	}

	/** Runs the work when all earlier work on this file has ended. */
	inTurn<T>(work: () => T | Promise<T>): Promise<T> {
		const turn = this.#turn.then(work, work);
		this.#turn = turn;
		return turn;
	}

	async read(offset: number, length: number): Promise<Uint8Array> {
		if (this.#copy === undefined) return this.#stored().read(offset, length);
		const bytes = Buffer.allocUnsafe(length);
		return bytes.subarray(0, readSync(this.#copy, bytes, 0, length, offset));
	}

	async write(offset: number, bytes: Uint8Array): Promise<void> {
		const copy = await this.fetch();
		this.isUnstored = true;
		onDisk(() => writeAll(copy, bytes, offset));
	}

	async truncate(size: number): Promise<void> {
		const copy = await this.fetch(size);
		this.isUnstored = true;
		onDisk(() => ftruncateSync(copy, size));
	}

	/** Makes the copy, if there is none yet. @param most the bytes that are needed of the stored file */
	async fetch(most = Number.POSITIVE_INFINITY): Promise<number> {
		if (this.#isDropped) this.#checkedBase();
		if (this.#copy !== undefined) return this.#copy;
		const name = join(tmpdir(), `skein-${randomUUID()}`);
		const copy = onDisk(() => openSync(name, "wx+", 0o600));
		try {
			unlinkSync(name);
			for (let at = 0; at < Math.min(most, this.base?.size ?? 0); at += PIECE) {
				const bytes = await this.#stored().read(at, PIECE);
				onDisk(() => writeAll(copy, bytes, at));
			}
		} catch (error) {
			closeSync(copy);
			throw error;
		}
		this.#copy = copy;
		return copy;
	}

	/** @throws ESTALE if somebody else has written the file, and the errors of the source */
	async store(): Promise<void> {
		const file = await this.#tree.writing!.begin(this.#place.path, this.base?.version, this.mode);
		try {
			const { size, mode } = this.state;
			for (let at = 0; at < size; at += PIECE) await file.write(await this.read(at, Math.min(PIECE, size - at)));
			this.base = { ...(await file.close()), ...(mode !== undefined && { mode }) };
			this.isUnstored = false;
		} finally {
			await file.discard();
		}
	}

	/** Forgets the changes. Whoever still has the file open gets ESTALE. Idempotent. */
	drop(): void {
		if (this.#copy !== undefined) closeSync(this.#copy);
		this.#copy = undefined;
		this.isUnstored = false;
		this.#isDropped = true;
	}

	#checkedBase(): FileState {
		if (this.base !== undefined && !this.#isDropped) return this.base;
		throw fileError("ESTALE", `the changes to ${this.#place.path} were not stored; open it again`);
	}

	#stored(): MountedFile {
		const base = this.#checkedBase();
		const of = `${base.version}\0${this.#place.path}`;
		if (this.#reader?.of !== of) this.#reader = { of, file: this.#tree.open(this.#place.path, base) };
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
