/**
 * Persistent memory, which outlives its program and its node. Each one is a file in the node's directory, which has exactly the bytes of
 * the memory. The page cache holds what is used often.
 *
 * K1  an empty file is not valid memory yet: its creator is about to give it its length, or was killed before that.
 * K2  reads and writes of one memory take turns, because those of a file are not atomic.
 */
import type { Stats } from "node:fs";
import { type FileHandle, mkdir, open, readdir, readFile, rm, stat, unlink, writeFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { transfer } from "@skein/codec";
import { SkeinError } from "@skein/kernel";
import { checkBounds, readWhole, writeWhole } from "./byte-parts.js";

/** The version of the format. Each version has its own directory. */
const VERSION = 1;

export interface PersistentBytes {
	readonly byteLength: number;
	/** When the memory was created, in milliseconds since 1970. */
	readonly since: number;
}

const persistentBytes = ({ size, birthtimeMs }: Stats): PersistentBytes => ({ byteLength: size, since: birthtimeMs });

const isCode = (error: unknown, code: string): boolean => (error as NodeJS.ErrnoException).code === code;

export class PersistentMemory {
	readonly #directory: string;
	readonly #limit: number;
	/** By name: resolves when the last read or write that has arrived is over. */
	readonly #turns = new Map<string, Promise<unknown>>();

	/** @param limit the maximum total size in bytes */
	constructor(directory: string, limit: number) {
		this.#directory = resolve(directory, `memory-${VERSION}`);
		this.#limit = limit;
	}

	/** Returns undefined if the memory is not here. */
	async find(name: string): Promise<PersistentBytes | undefined> {
		try {
			const found = await stat(this.#pathOf(name));
			// K1
			return found.size === 0 ? undefined : persistentBytes(found);
		} catch (error) {
			if (isCode(error, "ENOENT")) return undefined;
			throw error;
		}
	}

	/** Creates the memory if it is not here. @throws SKEIN_MEMORY_FULL */
	async open(name: string, size: number): Promise<PersistentBytes> {
		const known = await this.find(name);
		if (known !== undefined) return known;
		await mkdir(this.#directory, { recursive: true, mode: 0o700 });
		await this.#checkCapacity(size);
		const file = await open(this.#pathOf(name), "a", 0o600);
		try {
			if ((await file.stat()).size === 0) await file.truncate(size);
			return persistentBytes(await file.stat());
		} finally {
			await file.close();
		}
	}

	/** @throws SKEIN_MEMORY_GONE, SKEIN_MEMORY_BOUNDS */
	async read(name: string, offset: number, length: number): Promise<Uint8Array> {
		return this.#inTurn(name, "r", async (file) => {
			checkBounds((await file.stat()).size, offset, length);
			const bytes = new Uint8Array(Buffer.allocUnsafeSlow(length).buffer);
			await readWhole(file, bytes, offset);
			return transfer(bytes);
		});
	}

	/** @throws SKEIN_MEMORY_GONE, SKEIN_MEMORY_BOUNDS */
	async write(name: string, offset: number, bytes: Uint8Array): Promise<void> {
		await this.#inTurn(name, "r+", async (file) => {
			checkBounds((await file.stat()).size, offset, bytes.length);
			await writeWhole(file, bytes, offset);
		});
	}

	/** @throws SKEIN_MEMORY_GONE */
	async remove(name: string): Promise<void> {
		await unlink(this.#pathOf(name)).catch((error: unknown) => {
			throw isCode(error, "ENOENT") ? gone(name) : error;
		});
	}

	/** K2 */
	#inTurn<T>(name: string, flags: string, work: (file: FileHandle) => Promise<T>): Promise<T> {
		const done = Promise.resolve(this.#turns.get(name)).then(() => this.#withFile(name, flags, work));
		const forget = (): boolean => this.#turns.get(name) === finished && this.#turns.delete(name);
		const finished: Promise<unknown> = done.then(forget, forget);
		this.#turns.set(name, finished);
		return done;
	}

	async #withFile<T>(name: string, flags: string, work: (file: FileHandle) => Promise<T>): Promise<T> {
		const file = await open(this.#pathOf(name), flags).catch((error: unknown) => {
			throw isCode(error, "ENOENT") ? gone(name) : error;
		});
		try {
			return await work(file);
		} finally {
			await file.close();
		}
	}

	async #checkCapacity(size: number): Promise<void> {
		let taken = 0;
		for (const name of await readdir(this.#directory))
			taken += await stat(join(this.#directory, name)).then(
				(found) => found.size,
				() => 0,
			);
		if (taken + size <= this.#limit) return;
		const message = `not enough disk space for ${size} bytes of memory: ${taken} of ${this.#limit} bytes are in use (objects.disk)`;
		throw new SkeinError("SKEIN_MEMORY_FULL", message, { details: { size, taken, limit: this.#limit } });
	}

	/** The name cannot lead out of the directory, because it has no slash and does not end with a dot. */
	#pathOf(name: string): string {
		return join(this.#directory, `${encodeURIComponent(name)}.memory`);
	}
}

const gone = (name: string): SkeinError =>
	new SkeinError("SKEIN_MEMORY_GONE", `this node has no memory named "${name}": it was freed`);

/** The version of the format of notes. Each version has its own directory. */
const NOTES_VERSION = 1;

export interface MemoryAddress {
	/** The name that the node has for itself. */
	readonly node: string;
	/** When the memory was created, in milliseconds since 1970. */
	readonly since: number;
}

/**
 * A node's records of which node has each named memory. They are read when that node is down, so they are files too, and outlive this
 * node.
 */
export class MemoryNotes {
	readonly #directory: string;

	constructor(directory: string) {
		this.#directory = resolve(directory, `memory-notes-${NOTES_VERSION}`);
	}

	/** Undefined if there is no note, or only a part of one, because its writer was killed. */
	async read(name: string): Promise<MemoryAddress | undefined> {
		try {
			const { node, since } = JSON.parse(await readFile(this.#pathOf(name), "utf8")) as Partial<MemoryAddress>;
			return typeof node === "string" && typeof since === "number" ? { node, since } : undefined;
		} catch {
			return undefined;
		}
	}

	async write(name: string, { node, since }: MemoryAddress): Promise<void> {
		await mkdir(this.#directory, { recursive: true, mode: 0o700 });
		await writeFile(this.#pathOf(name), JSON.stringify({ node, since }), { mode: 0o600 });
	}

	/**
	 * Does nothing if the note is about other memory, which somebody has created meanwhile. The name of the node does not
	 * count, because several nodes may use one directory.
	 */
	async remove(name: string, { since }: MemoryAddress): Promise<void> {
		if ((await this.read(name))?.since === since) await rm(this.#pathOf(name), { force: true });
	}

	#pathOf(name: string): string {
		return join(this.#directory, `${encodeURIComponent(name)}.json`);
	}
}
