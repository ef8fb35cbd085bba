/**
 * Caches blocks of files in memory and, optionally, on disk.
 *
 * C1  it never holds more bytes than the limit. The least recently used blocks are evicted first.
 * C2  a block that several readers want is fetched only once, unless that fetch is cancelled with its reader.
 * C3  blocks that arrived in one range share its buffer, so they are evicted together.
 */
import { isCancelled } from "../file-error.js";
import type { BlockDirectory } from "./disk-cache.js";

/** With more writes to disk in flight, readers wait, because the blocks would otherwise fill the memory. */
const MAX_PENDING_WRITES = 16;

interface Memory {
	readonly blocks: Map<string, Uint8Array>;
	/** The keys of the blocks that share the buffer of a range. */
	readonly parts: WeakMap<ArrayBufferLike, readonly string[]>;
	bytes: number;
}

interface RangeOptions {
	/** The size of a block in bytes. */
	readonly block: number;
	readonly isHere: boolean;
}

export class BlockCache {
	readonly limit: number;
	readonly #disk: BlockDirectory | undefined;
	readonly #writes = new Set<Promise<void>>();
	/** Least recently used first. */
	readonly #blocks: Map<string, Uint8Array>;
	readonly #inFlight = new Map<string, Promise<Uint8Array>>();
	readonly #memory: Memory;

	/** @param limit the memory limit in bytes */
	constructor(
		limit: number,
		disk?: BlockDirectory,
		memory: Memory = { blocks: new Map(), parts: new WeakMap(), bytes: 0 },
	) {
		this.#memory = memory;
		this.#blocks = memory.blocks;
		this.limit = limit;
		this.#disk = disk;
	}

	get bytes(): number {
		return this.#memory.bytes;
	}

	/** Returns a cache that shares this one's memory, in front of another disk cache. */
	before(disk: BlockDirectory): BlockCache {
		return new BlockCache(this.limit, disk, this.#memory);
	}

	has(key: string): boolean {
		return this.#blocks.has(key) || this.#disk?.has(key) === true;
	}

	/** Whether the block is neither cached nor being fetched. */
	lacks(key: string): boolean {
		return !this.#inFlight.has(key) && !this.has(key);
	}

	/** Resolves when all fetched blocks have been written to disk. */
	async written(): Promise<void> {
		await Promise.all(this.#writes);
	}

	/**
	 * Returns the block, from `fetch` on a cache miss. The caller must not modify it.
	 * @param options.isHere true if `fetch` reads on this machine, so that the block need not be cached on disk
	 */
	get(key: string, fetch: () => Promise<Uint8Array>, { isHere = false } = {}): Promise<Uint8Array> {
		const block = this.#blocks.get(key);
		if (block !== undefined) {
			this.#blocks.delete(key);
			this.#blocks.set(key, block);
			return Promise.resolve(block);
		}
		const joined = this.#inFlight.get(key)?.catch((error: unknown) => {
			if (!isCancelled(error)) throw error;
			return this.get(key, fetch, { isHere });
		});
		return joined ?? this.#startFetch(key, async () => compact(await fetch()), isHere);
	}

	/**
	 * Prefetches consecutive blocks with one `fetch`. None of them may be cached or in flight. If it fails, a later `get`
	 * fetches its block again.
	 */
	getRange(keys: readonly string[], fetch: () => Promise<Uint8Array>, { block, isHere }: RangeOptions): void {
		let range: Promise<Uint8Array> | undefined;
		for (const [i, key] of keys.entries()) {
			const part = async (): Promise<Uint8Array> => {
				range ??= fetch().then(compact);
				const bytes = await range;
				this.#memory.parts.set(bytes.buffer, keys);
				return bytes.subarray(i * block, (i + 1) * block);
			};
			this.#startFetch(key, part, isHere).catch(() => undefined);
		}
	}

	#startFetch(key: string, fetch: () => Promise<Uint8Array>, isHere: boolean): Promise<Uint8Array> {
		const pending = this.#fetch(key, fetch, isHere ? undefined : this.#disk);
		this.#inFlight.set(key, pending);
		return pending;
	}

	async #fetch(key: string, fetch: () => Promise<Uint8Array>, disk: BlockDirectory | undefined): Promise<Uint8Array> {
		try {
			const found = await disk?.find(key);
			const block = found ?? (await fetch());
			if (found === undefined && disk !== undefined) await this.#write(disk.put(key, block));
			this.#insert(key, block);
			return block;
		} finally {
			this.#inFlight.delete(key);
		}
	}

	async #write(write: Promise<void>): Promise<void> {
		this.#writes.add(write);
		void write.then(() => this.#writes.delete(write));
		if (this.#writes.size > MAX_PENDING_WRITES) await Promise.race(this.#writes);
	}

	#insert(key: string, block: Uint8Array): void {
		if (block.length > this.limit || this.#blocks.has(key)) return;
		this.#blocks.set(key, block);
		this.#memory.bytes += block.length;
		for (const [oldest, { buffer }] of this.#blocks) {
			if (this.#memory.bytes <= this.limit) return;
			for (const part of [oldest, ...(this.#memory.parts.get(buffer) ?? [])]) {
				const evicted = this.#blocks.get(part);
				if (evicted?.buffer !== buffer) continue;
				this.#blocks.delete(part);
				this.#memory.bytes -= evicted.length;
			}
		}
	}
}

/** Copies a small view of a large buffer, which would otherwise keep the whole buffer alive. */
const compact = (block: Uint8Array): Uint8Array =>
	block.buffer.byteLength > block.length + 65_536 ? block.slice() : block;

const MIN_BLOCK_BYTES = 64 * 1024;
const MAX_BLOCK_BYTES = 16 * 1024 * 1024;

export const isBlockSize = (bytes: number): boolean =>
	Number.isInteger(bytes) && bytes >= MIN_BLOCK_BYTES && bytes <= MAX_BLOCK_BYTES;
