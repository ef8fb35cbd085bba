/**
 * Caches blocks of files in a directory, where later programs can use them.
 *
 * K1  a block is exactly what was stored, or it is missing. Its checksum is verified when it is read.
 * K2  as far as this program knows, the cache never exceeds its limit. The least recently used blocks are evicted
 *     first.
 * K3  if the directory cannot be written, reading becomes slower but never fails.
 */
import { createHash, randomUUID } from "node:crypto";
import { existsSync } from "node:fs";
import { chmod, mkdir, open, readdir, readFile, rename, rm, stat, unlink, utimes } from "node:fs/promises";
import { homedir } from "node:os";
import { join, resolve } from "node:path";
import { crc32 } from "node:zlib";
import { retryWhileOpen, withSlashes } from "@skein/kernel";
import { diskSlots } from "../descriptor-slots.js";
import { fileError, isOutOfDescriptors } from "../file-error.js";

/**
 * The version of the storage format. Each version has its own directory, so that programs of different releases can
 * share a cache.
 */
const VERSION = 1;

/** The header of a block: `skbl`, the version, the checksum and the length, with 4 bytes each. */
export const HEADER_BYTES = 16;
const MAGIC = 0x6c626b73;

/** The persistent tier of a block cache. */
export interface BlockDirectory {
	/** In bytes. */
	readonly limit: number;
	has(key: string): boolean;
	find(key: string): Promise<Uint8Array | undefined>;
	/** Never fails. */
	put(key: string, block: Uint8Array): Promise<void>;
}

export class DiskCache implements BlockDirectory {
	limit: number;
	readonly #directory: string;
	/** The size of each block in bytes, least recently used first. */
	readonly #sizes = new Map<string, number>();
	#bytes = 0;
	/** Other programs write to the directory too, so it is rescanned from time to time. */
	#writtenSinceScan = 0;
	#failure: string | undefined;

	private constructor(directory: string, limit: number) {
		this.#directory = directory;
		this.limit = limit;
	}

	/** @throws EACCES if other users could read or change the directory */
	static async open(directory: string, limit: number): Promise<DiskCache> {
		const blocks = new DiskCache(
			join(resolve(withSlashes(directory).replace(/^~(?=\/|$)/, homedir())), `files-${VERSION}`),
			limit,
		);
		await blocks.#open();
		return blocks;
	}

	get folder(): string {
		return this.#directory;
	}

	get bytes(): number {
		return this.#bytes;
	}

	/** Why the cache has stopped storing blocks. Undefined while it stores them. */
	get failure(): string | undefined {
		return this.#failure;
	}

	/** Another program may have put it there. */
	has(key: string): boolean {
		const name = nameOf(key);
		return this.#sizes.has(name) || existsSync(join(this.#directory, name));
	}

	/** Undefined if the block is missing or corrupt. */
	async find(key: string): Promise<Uint8Array | undefined> {
		const name = nameOf(key);
		if (!this.has(key)) return undefined;
		const file = await diskSlots.use(() => readFile(join(this.#directory, name))).catch(() => undefined);
		const block = file === undefined ? undefined : contentOf(file);
		if (block === undefined) {
			await this.remove(name);
			return undefined;
		}
		this.#add(name, block.length + HEADER_BYTES);
		const now = new Date();
		await utimes(join(this.#directory, name), now, now).catch(() => undefined);
		return block;
	}

	async put(key: string, block: Uint8Array): Promise<void> {
		if (this.#failure !== undefined || block.length + HEADER_BYTES > this.limit) return;
		const name = nameOf(key);
		const part = join(this.#directory, `${randomUUID()}.part`);
		try {
			await diskSlots.use(() => writeBlock(part, block));
			await retryWhileOpen(() => rename(part, join(this.#directory, name)));
			this.#add(name, block.length + HEADER_BYTES);
			this.#writtenSinceScan += block.length;
			if (this.#writtenSinceScan > this.limit / 8) await this.#scan();
			await this.#evict();
		} catch (error) {
			// Another program may have evicted the file.
			if ((error as NodeJS.ErrnoException).code === "ENOENT" || isOutOfDescriptors(error)) return;
			this.#failure = `the cache in ${this.#directory} has stopped storing blocks: ${(error as Error).message}`;
			await rm(part, { force: true }).catch(() => undefined);
			process.emitWarning(this.#failure, "SkeinWarning");
		}
	}

	async #open(): Promise<void> {
		try {
			await mkdir(this.#directory, { recursive: true, mode: 0o700 });
			const { uid, mode } = await stat(this.#directory);
			if (uid !== (process.getuid?.() ?? uid)) throw new Error("it belongs to another user");
			if ((mode & 0o077) !== 0) await chmod(this.#directory, 0o700);
			await this.#scan();
			await this.#evict();
		} catch (error) {
			throw fileError("EACCES", `${this.#directory} cannot be used as a cache: ${(error as Error).message}`);
		}
	}

	async #scan(): Promise<void> {
		this.#writtenSinceScan = 0;
		const names = await readdir(this.#directory);
		// The times of last use matter only if blocks may be evicted before the next scan.
		const hasSpace = this.#bytes + this.limit / 8 < this.limit;
		if (hasSpace && this.#bytes > 0 && names.every((name) => this.#sizes.has(name) || name.endsWith(".part"))) return;
		const found = await Promise.all(
			names.map(async (name) => {
				const state = await stat(join(this.#directory, name)).catch(() => undefined);
				return { name, size: state?.size ?? 0, used: state?.mtimeMs ?? 0 };
			}),
		);
		this.#sizes.clear();
		this.#bytes = 0;
		for (const { name, size } of found.sort((a, b) => a.used - b.used)) this.#add(name, size);
	}

	#add(name: string, size: number): void {
		this.#bytes += size - (this.#sizes.get(name) ?? 0);
		this.#sizes.delete(name);
		this.#sizes.set(name, size);
	}

	async #evict(): Promise<void> {
		for (const name of this.#sizes.keys()) {
			if (this.#bytes <= this.limit) return;
			await this.remove(name);
		}
	}

	/** @param name the name of the block's file */
	async remove(name: string): Promise<void> {
		this.#bytes -= this.#sizes.get(name) ?? 0;
		this.#sizes.delete(name);
		await unlink(join(this.#directory, name)).catch(() => undefined);
	}
}

export const nameOf = (key: string): string => createHash("sha256").update(key).digest("hex");

/** One system call writes it all. `writeFile` would take a round trip to the thread pool for each 512 KiB. */
async function writeBlock(path: string, block: Uint8Array): Promise<void> {
	await using file = await open(path, "w", 0o600);
	const { bytesWritten } = await file.writev([headerOf(block), block]);
	if (bytesWritten < HEADER_BYTES + block.length) throw new Error("the disk is full");
}

function headerOf(block: Uint8Array): Uint8Array {
	return new Uint8Array(Uint32Array.of(MAGIC, VERSION, crc32(block), block.length).buffer);
}

/** Undefined for a file that is corrupt or does not belong to the cache. */
function contentOf(file: Buffer): Uint8Array | undefined {
	if (file.length < HEADER_BYTES) return undefined;
	const block = new Uint8Array(file.buffer, file.byteOffset + HEADER_BYTES, file.length - HEADER_BYTES);
	return Buffer.compare(file.subarray(0, HEADER_BYTES), headerOf(block)) === 0 ? block : undefined;
}
