/**
 * Keeps blocks of files in memory and, if there is one, also in a folder.
 *
 * C1  it never has more bytes than the limit. The blocks that were not used for the longest time are removed first.
 * C2  a block that several readers want is fetched only once.
 * C3  blocks that have arrived in one range share its memory, so they are removed together.
 */
import type { BlockFolder } from "./kept-blocks.js";

/** How many blocks may be on their way to the folder. Readers then wait, because more blocks would fill the memory. */
const MAX_WRITES = 16;

interface Memory {
	readonly blocks: Map<string, Uint8Array>;
	/** The keys of the blocks that are parts of a range. */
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
	readonly #kept: BlockFolder | undefined;
	readonly #writes = new Set<Promise<void>>();
	/** The blocks in the order of their last use. */
	readonly #blocks: Map<string, Uint8Array>;
	readonly #coming = new Map<string, Promise<Uint8Array>>();
	readonly #memory: Memory;

	/** @param limit the most bytes in memory */
	constructor(
		limit: number,
		kept?: BlockFolder,
		memory: Memory = { blocks: new Map(), parts: new WeakMap(), bytes: 0 },
	) {
		this.#memory = memory;
		this.#blocks = memory.blocks;
		this.limit = limit;
		this.#kept = kept;
	}

	get bytes(): number {
		return this.#memory.bytes;
	}

	/** A cache with the same memory, which keeps what it fetches in another way. */
	before(kept: BlockFolder): BlockCache {
		return new BlockCache(this.limit, kept, this.#memory);
	}

	has(key: string): boolean {
		return this.#blocks.has(key) || this.#kept?.has(key) === true;
	}

	/** Whether nobody has the block, and nobody fetches it. */
	lacks(key: string): boolean {
		return !this.#coming.has(key) && !this.has(key);
	}

	/** Resolves when everything that was fetched is in the folder. */
	async written(): Promise<void> {
		await Promise.all(this.#writes);
	}

	/**
	 * Returns the block, and gets it from `fetch` if it is not here. Nobody may change it.
	 * @param options.isHere true if `fetch` reads on this machine, so that the folder need not keep the block
	 */
	get(key: string, fetch: () => Promise<Uint8Array>, { isHere = false } = {}): Promise<Uint8Array> {
		const block = this.#blocks.get(key);
		if (block !== undefined) {
			this.#blocks.delete(key);
			this.#blocks.set(key, block);
			return Promise.resolve(block);
		}
		return this.#coming.get(key) ?? this.#begin(key, async () => alone(await fetch()), isHere);
	}

	/**
	 * Gets blocks that follow each other with one `fetch`. The cache must lack all of them. If that fails, whoever needs
	 * one of them later asks for it again.
	 */
	getRange(keys: readonly string[], fetch: () => Promise<Uint8Array>, { block, isHere }: RangeOptions): void {
		let range: Promise<Uint8Array> | undefined;
		for (const [i, key] of keys.entries()) {
			const part = async (): Promise<Uint8Array> => {
				range ??= fetch().then(alone);
				const bytes = await range;
				this.#memory.parts.set(bytes.buffer, keys);
				return bytes.subarray(i * block, (i + 1) * block);
			};
			this.#begin(key, part, isHere).catch(() => undefined);
		}
	}

	#begin(key: string, fetch: () => Promise<Uint8Array>, isHere: boolean): Promise<Uint8Array> {
		const coming = this.#fetch(key, fetch, isHere ? undefined : this.#kept);
		this.#coming.set(key, coming);
		return coming;
	}

	async #fetch(key: string, fetch: () => Promise<Uint8Array>, kept: BlockFolder | undefined): Promise<Uint8Array> {
		try {
			const found = await kept?.find(key);
			const block = found ?? (await fetch());
			if (found === undefined && kept !== undefined) await this.#write(kept.put(key, block));
			this.#keep(key, block);
			return block;
		} finally {
			this.#coming.delete(key);
		}
	}

	async #write(write: Promise<void>): Promise<void> {
		this.#writes.add(write);
		void write.then(() => this.#writes.delete(write));
		if (this.#writes.size > MAX_WRITES) await Promise.race(this.#writes);
	}

	#keep(key: string, block: Uint8Array): void {
		if (block.length > this.limit || this.#blocks.has(key)) return;
		this.#blocks.set(key, block);
		this.#memory.bytes += block.length;
		for (const [oldest, { buffer }] of this.#blocks) {
			if (this.#memory.bytes <= this.limit) return;
			for (const part of [oldest, ...(this.#memory.parts.get(buffer) ?? [])]) {
				const gone = this.#blocks.get(part);
				if (gone?.buffer !== buffer) continue;
				this.#blocks.delete(part);
				this.#memory.bytes -= gone.length;
			}
		}
	}
}

/** Copies a small part of a large buffer, which would otherwise keep the whole buffer in memory. */
const alone = (block: Uint8Array): Uint8Array =>
	block.buffer.byteLength > block.length + 65_536 ? block.slice() : block;

/** How large the blocks may be in which files are fetched. */
const SMALLEST = 64 * 1024;
const LARGEST = 16 * 1024 * 1024;

export const isBlockSize = (bytes: number): boolean => Number.isInteger(bytes) && bytes >= SMALLEST && bytes <= LARGEST;
