/** An open file. Its bytes arrive in blocks, through the cache, and always belong to the version that was opened. */
import { ReadableStream } from "node:stream/web";
import { type Clock, callTracing, type FileSource, type FileState } from "@skein/kernel";
import type { BlockCache } from "../cache/block-cache.js";
import { fileError, nameBelow } from "../file-error.js";
import { noteUse } from "../files-in-use.js";
import { withinLimit } from "../within-limit.js";
import { readLines } from "./read-lines.js";
import { type Bandwidth, ReadAhead } from "./read-pace.js";

export interface OpenedFileOptions {
	readonly source: FileSource;
	/** The path inside the source. */
	readonly path: string;
	readonly address: string;
	readonly state: FileState;
	readonly cache: BlockCache;
	/** The size of a block in bytes. */
	readonly block: number;
	/** Whether a manifest checks each block, so that only single blocks can be fetched. Default: false. */
	readonly isChecked?: boolean;
	/** A read fails after this many milliseconds without data. */
	readonly timeout: number;
	readonly bandwidth?: Bandwidth;
	readonly clock: Clock;
	/** Whether the process may end while somebody reads from a source in trouble. Default: false. */
	readonly inBackground?: boolean;
	/** Fires when nobody reads any more. */
	readonly signal?: AbortSignal;
}

interface Range {
	readonly offset: number;
	readonly length: number;
	/** Whether the result may be a part of the cache. */
	readonly isShared?: boolean;
}

/** How many blocks of one read are fetched at the same time. */
const TOGETHER = 8;
/** How many of the longer ranges are fetched ahead. */
const TOGETHER_ONCE = 4;

/** A file that is open for reading, through a block cache. `openFile` returns it. */
export class OpenedFile implements AsyncDisposable {
	/** The size in bytes. */
	readonly size: number;
	/** The modification time, in milliseconds since 1970. 0 if the source does not report it. */
	readonly modified: number;
	readonly #options: OpenedFileOptions;
	readonly #ahead: ReadAhead;
	/** What the source and the cache call it. */
	#key: string | undefined;
	/** What people see of it. */
	readonly #name: string;

	/** Use `openFile` instead. */
	constructor(options: OpenedFileOptions) {
		this.#options = options;
		this.size = options.state.size;
		this.modified = options.state.modified;
		this.#name = nameBelow(options.address, options.path);
		this.#ahead = new ReadAhead(options.block);
	}

	/**
	 * Returns `length` bytes from `offset` on, or fewer at the end of the file. The caller may change them.
	 * @throws SKEIN_FILES_TIMEOUT, SKEIN_FILES_CHANGED, SKEIN_FILES_SOURCE
	 */
	read(offset: number, length: number): Promise<Uint8Array> {
		return this.#read({ offset, length }, this.#ahead);
	}

	/** Like `read`, but avoids the copy where possible. Do not modify the bytes: they are shared with the cache. */
	look(offset: number, length: number): Promise<Uint8Array> {
		return this.#read({ offset, length, isShared: true }, this.#ahead);
	}

	/** Whether the cache has all of these bytes. */
	has(offset: number, length: number): boolean {
		const { block, cache } = this.#options;
		for (let at = offset - (offset % block); at < Math.min(this.size, offset + length); at += block)
			if (!cache.has(this.#keyOf(at / block))) return false;
		return true;
	}

	/**
	 * Returns the bytes from `start` (default: 0) to the end as a web stream.
	 * @param options.once bypasses the cache, which is faster for bytes that are read only once
	 */
	stream({
		start = 0,
		once = false,
	}: {
		readonly start?: number;
		readonly once?: boolean;
	} = {}): ReadableStream<Uint8Array> {
		return ReadableStream.from(once ? this.#piecesOnce(start) : this.#pieces(start)) as ReadableStream<Uint8Array>;
	}

	/**
	 * Yields the lines without their line endings. UTF-8, UTF-16 and Windows-1252 are detected.
	 * @param options.encoding the encoding of other files, such as `"shift_jis"`
	 */
	lines({ encoding }: { readonly encoding?: string } = {}): AsyncGenerator<string, void, undefined> {
		return readLines(this.#pieces(0), encoding);
	}

	/** Releases what the source holds. Idempotent. */
	close(): Promise<void> {
		return this.#options.source.close();
	}

	/** Closes the file at the end of an `await using` block. */
	[Symbol.asyncDispose](): Promise<void> {
		return this.close();
	}

	async *#pieces(start: number): AsyncGenerator<Uint8Array, void, undefined> {
		const { block } = this.#options;
		const ahead = new ReadAhead(block);
		ahead.after(start, 0);
		for (let offset = start; offset < this.size; ) {
			const piece = await this.#read({ offset, length: block - (offset % block) }, ahead);
			yield piece;
			offset += piece.length;
		}
	}

	/** Ranges become longer as long as they arrive quickly, and several are under way. None is copied. */
	async *#piecesOnce(start: number): AsyncGenerator<Uint8Array, void, undefined> {
		const { block, isChecked = false } = this.#options;
		this.#checkPlaces(start);
		const ahead = new ReadAhead(block);
		const coming: Promise<Uint8Array>[] = [];
		let [offset, next] = [start, start - (start % block)];
		while (offset < this.size) {
			const count = 1 + Math.min(ahead.next(), TOGETHER_ONCE);
			while (coming.length < count && next < this.size) {
				const length = isChecked ? block : ahead.range;
				const range = this.#timed(next / block, length / block, ahead);
				// The reader gets the error when it comes to this range.
				range.catch(() => undefined);
				coming.push(range);
				next += length;
			}
			const piece = (await coming.shift()!).subarray(offset % block);
			noteUse(this.#name, "read", piece.length);
			offset += piece.length;
			yield piece;
		}
	}

	#checkPlaces(...numbers: readonly number[]): void {
		for (const number of numbers) {
			if (!Number.isSafeInteger(number) || number < 0)
				throw fileError(
					"EINVAL",
					`${this.#options.address}: offsets and lengths must be whole numbers of 0 or more, not ${number}`,
				);
		}
	}

	async #read({ offset, length, isShared = false }: Range, ahead: ReadAhead): Promise<Uint8Array> {
		this.#checkPlaces(offset, length);
		const end = Math.min(this.size, offset + length);
		if (end <= offset) return new Uint8Array();
		const { block } = this.#options;
		noteUse(this.#name, "read", end - offset);
		const first = Math.floor(offset / block);
		const last = Math.floor((end - 1) / block);
		const more = ahead.after(offset, end - offset);
		if (first === last) {
			const coming = this.#block(first, ahead);
			this.#fetchAhead(last, more, ahead);
			const part = (await coming).subarray(offset - first * block, end - first * block);
			return isShared ? part : part.slice();
		}
		const bytes = new Uint8Array(end - offset);
		for (let next = first; next <= last; next += TOGETHER) {
			const count = Math.min(TOGETHER, last + 1 - next);
			const blocks = Promise.all(Array.from({ length: count }, (_, i) => this.#block(next + i, ahead)));
			if (next + count > last) this.#fetchAhead(last, more, ahead);
			for (const [i, one] of (await blocks).entries()) {
				const from = (next + i) * block;
				const part = one.subarray(Math.max(0, offset - from), end - from);
				bytes.set(part, Math.max(0, from - offset));
			}
		}
		return bytes;
	}

	/** While blocks arrive quickly, several come with one request, and twice as many are fetched ahead. */
	#fetchAhead(last: number, count: number, ahead: ReadAhead): void {
		const { block, cache, source, isChecked = false } = this.#options;
		const longest = isChecked ? 1 : Math.min(count, ahead.range / block);
		// If too many blocks were fetched, they would replace each other in the cache before anybody reads them.
		const most = Math.min(longest > 1 ? 2 * count : count, Math.floor(cache.limit / block / 4));
		const together = Math.max(1, Math.min(longest, Math.floor(most / 2)));
		const blocks = Math.ceil(this.size / block);
		const end = Math.min(last + 1 + most, blocks);
		for (let first = last + 1; first < end; ) {
			const keys: string[] = [];
			for (let at = first; at < Math.min(first + together, end) && cache.lacks(this.#keyOf(at)); at += 1)
				keys.push(this.#keyOf(at));
			// After the next reads, there is room for a whole range.
			if (keys.length < together && first + keys.length === end && end < blocks) return;
			const index = first;
			// Whoever needs the block later asks for it again, and gets the error.
			if (keys.length <= 1) this.#block(index, ahead).catch(() => undefined);
			else cache.getRange(keys, () => this.#timed(index, keys.length, ahead), { block, isHere: source.isHere });
			first += Math.max(1, keys.length);
		}
	}

	#block(index: number, ahead: ReadAhead): Promise<Uint8Array> {
		const { cache, source } = this.#options;
		return cache.get(this.#keyOf(index), () => this.#timed(index, 1, ahead), { isHere: source.isHere });
	}

	async #timed(index: number, count: number, ahead: ReadAhead): Promise<Uint8Array> {
		const { block, clock } = this.#options;
		const start = clock.now();
		const bytes = await this.#traced(index * block, count * block);
		ahead.took(clock.now() - start);
		return bytes;
	}

	#keyOf(index: number): string {
		const { source, path, state, block } = this.#options;
		this.#key ??= source.nameOf(path);
		return [this.#key, state.version, block, index].join("\0");
	}

	/** A program's fetches belong to its span. Those of a mount are for other programs, so each begins a trace. */
	#traced(offset: number, length: number): Promise<Uint8Array> {
		const { tracer } = callTracing;
		const { source, path, inBackground = false } = this.#options;
		const within = inBackground ? undefined : tracer?.current();
		if (tracer?.around === undefined || (within === undefined && !inBackground)) return this.#fetch(offset, length);
		// The query of an address may be a signature.
		const attributes = {
			"skein.file": source.nameOf(path).replace(/^(https?:[^?]*)\?.*/s, "$1"),
			"skein.offset": offset,
		};
		return tracer.around({ name: "read file", attributes, within }, () => this.#fetch(offset, length));
	}

	async #fetch(offset: number, length: number): Promise<Uint8Array> {
		const { source, path, address, state, timeout, clock, bandwidth, inBackground = false, signal } = this.#options;
		const limit = { clock, timeout, address, isKnown: true, inBackground, signal };
		const order = { version: state.version, offset, length: Math.min(length, this.size - offset) };
		await bandwidth?.take(order.length);
		return withinLimit(limit, async (patience) => {
			const bytes = await source.read(path, order, patience);
			if (bytes.length === order.length) return bytes;
			const what = `${address} returned ${bytes.length} of ${order.length} bytes`;
			throw fileError("EIO", what, undefined, { retryIn: 0 });
		});
	}
}
