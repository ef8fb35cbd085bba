/** An open file. Its bytes arrive in blocks, through the cache, and always belong to the version that was opened. */
import type { ReadableStream } from "node:stream/web";
import { type Clock, callTracing, type FileSource, type FileState, keepAliveUntil } from "@skein/kernel";
import type { BlockCache } from "../cache/block-cache.js";
import { fileError, isCancelled, nameBelow } from "../file-error.js";
import { recordUse, withoutSecrets } from "../files-in-use.js";
import { warnOfUnknownOptions } from "../unknown-options.js";
import { withRetries } from "../with-retries.js";
import { areAdjacent } from "./adjacent-bytes.js";
import { markUnshared } from "./free-chunk.js";
import { type Bandwidth, ReadAhead } from "./read-ahead.js";
import { type LinesOptions, readLineBatches } from "./read-lines.js";

export interface OpenedFileOptions {
	readonly source: FileSource & { readonly hasUnsharedRanges?: boolean };
	/** The path inside the source. */
	readonly path: string;
	readonly address: string;
	readonly state: FileState;
	readonly cache: BlockCache;
	/** The size of a block in bytes. */
	readonly block: number;
	/** Whether each block is verified against a manifest, so that only single blocks can be fetched. Default: false. */
	readonly isChecked?: boolean;
	/** A read fails after this many milliseconds without data. */
	readonly timeout: number;
	readonly bandwidth?: Bandwidth;
	readonly clock: Clock;
	/** Whether the process may exit while a read waits to be retried. Default: false. */
	readonly inBackground?: boolean;
	/** Aborts when the data is no longer needed. */
	readonly signal?: AbortSignal;
}

interface Range {
	readonly offset: number;
	readonly length: number;
	/** Whether the result may share memory with the cache. */
	readonly isShared?: boolean;
	/** The offset at which the read-ahead stops. Default: the end of the file. */
	readonly aheadEnd?: number;
}

/** The limit for one read. */
const MAX_PARALLEL_BLOCKS = 8;
/** The limit for a stream that bypasses the cache. */
const MAX_RANGES_AHEAD = 4;

/** A file that is open for reading, through a block cache. `openFile` returns it. */
export class OpenedFile implements AsyncDisposable {
	/** The size in bytes. */
	readonly size: number;
	/** The modification time, in milliseconds since 1970. 0 if the source does not report it. */
	readonly modified: number;
	readonly #options: OpenedFileOptions;
	readonly #ahead: ReadAhead;
	/** The file's name in cache keys. */
	#key: string | undefined;
	/** The file's name in usage reports. */
	readonly #name: string;
	/** Cancels the read-ahead. A read that was waiting for it then fetches its bytes itself. */
	#prefetching: AbortController | undefined;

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
	stream(options: { readonly start?: number; readonly once?: boolean } = {}): ReadableStream<Uint8Array> {
		warnOfUnknownOptions("stream", options, ["start", "once"]);
		const { start = 0, once = false } = options;
		const chunks = once ? this.#uncachedChunks(start, this.size) : this.#cachedChunks(start, this.size, false);
		return process.getBuiltinModule("node:stream/web").ReadableStream.from(chunks) as ReadableStream<Uint8Array>;
	}

	/**
	 * Yields the lines without their line endings. UTF-8, UTF-16 and Windows-1252 are detected, and gzip and zstd are
	 * decompressed. With `start` and `end`, it yields the whole lines that begin in this byte range, so that adjoining
	 * ranges yield each line once. All lines of a compressed file belong to the range that contains byte 0.
	 * @throws SKEIN_FILES_INVALID for other compressed formats, SKEIN_FILES_SOURCE for damaged compressed data
	 */
	async *lines(options: LinesOptions = {}): AsyncGenerator<string, void, undefined> {
		warnOfUnknownOptions("lines", options, ["encoding", "start", "end"]);
		const { encoding, start, end } = options;
		for await (const lines of readLineBatches(this, { encoding, start, end })) for (const line of lines) yield line;
	}

	/** @internal The version that the source reported when the file was opened. */
	get version(): string {
		return this.#options.state.version;
	}

	/** @internal True for a local file, and for one that had to be downloaded whole. */
	get isHere(): boolean {
		return this.#options.source.isHere === true;
	}

	/** @internal The encoding that a web server names. */
	get charset(): string | undefined {
		return (this.#options.source as { readonly charset?: string }).charset;
	}

	/** @internal The address for messages, without passwords and signatures. */
	get name(): string {
		return withoutSecrets(this.#name);
	}

	/** @internal Yields the bytes of a range. Unless `once` bypasses the cache, they must not be modified. */
	chunks(start: number, end: number, once: boolean): AsyncIterable<Uint8Array> {
		const last = Math.min(end, this.size);
		return once ? this.#uncachedChunks(start, last) : this.#cachedChunks(start, last, true);
	}

	/** Cancels the read-ahead, and releases what the source holds. Idempotent. */
	close(): Promise<void> {
		this.#prefetching?.abort();
		this.#prefetching = undefined;
		return this.#options.source.close();
	}

	/** Closes the file at the end of an `await using` block. */
	[Symbol.asyncDispose](): Promise<void> {
		return this.close();
	}

	async *#cachedChunks(start: number, end: number, isShared: boolean): AsyncGenerator<Uint8Array, void, undefined> {
		const { block } = this.#options;
		const ahead = new ReadAhead(block);
		ahead.after(start, 0);
		for (let offset = start; offset < end;) {
			const length = Math.min(end - offset, block - (offset % block));
			yield await this.#read({ offset, length, isShared, aheadEnd: end }, ahead);
			offset += length;
		}
	}

	/** Ranges grow as long as they arrive quickly, and several are in flight. None is copied. */
	async *#uncachedChunks(start: number, end: number): AsyncGenerator<Uint8Array, void, undefined> {
		const { block, isChecked = false } = this.#options;
		this.#checkOffsets(start);
		const ahead = new ReadAhead(block);
		const pending: (() => Promise<Uint8Array>)[] = [];
		// The kernel reads ahead in local files, so more buffers would only take memory.
		const isLocal = this.#options.source.isHere;
		const alignment = isChecked ? block : 1;
		let [offset, next] = [start, start - (start % alignment)];
		while (offset < end) {
			const count = 1 + Math.min(ahead.next(), isLocal ? 1 : MAX_RANGES_AHEAD);
			while (pending.length < count && next < end) {
				const length = isChecked ? block : Math.min(isLocal ? block : ahead.range, end - next);
				const at = next;
				const range = this.#timed(at, length, ahead, this.#prefetchSignal());
				// The reader gets the error when it reaches this range.
				range.catch(() => undefined);
				pending.push(() =>
					range.catch((error) => (isCancelled(error) ? this.#timed(at, length, ahead) : Promise.reject(error))),
				);
				next += length;
			}
			const chunk = (await this.#needed(pending.shift()!())).subarray(offset % alignment).subarray(0, end - offset);
			recordUse(this.#name, "read", chunk.length);
			offset += chunk.length;
			if (this.#options.source.hasUnsharedRanges === true) markUnshared(chunk);
			yield chunk;
		}
	}

	#checkOffsets(...numbers: readonly number[]): void {
		for (const number of numbers) {
			if (!Number.isSafeInteger(number) || number < 0)
				throw fileError(
					"EINVAL",
					`${this.#options.address}: offsets and lengths must be whole numbers of 0 or more, not ${number}`,
				);
		}
	}

	async #read(
		{ offset, length, isShared = false, aheadEnd = this.size }: Range,
		ahead: ReadAhead,
	): Promise<Uint8Array> {
		this.#checkOffsets(offset, length);
		const end = Math.min(this.size, offset + length);
		if (end <= offset) return new Uint8Array();
		const { block } = this.#options;
		recordUse(this.#name, "read", end - offset);
		const first = Math.floor(offset / block);
		const last = Math.floor((end - 1) / block);
		const window = { count: ahead.after(offset, end - offset), blocks: Math.ceil(aheadEnd / block) };
		if (first === last) {
			const pending = this.#block(first, ahead);
			this.#fetchAhead(last, window, ahead);
			const part = (await this.#needed(pending)).subarray(offset - first * block, end - first * block);
			// A custom source may return a `Buffer`, whose own `slice` does not copy.
			return isShared ? part : Uint8Array.prototype.slice.call(part);
		}
		let bytes: Uint8Array | undefined;
		for (let next = first; next <= last; next += MAX_PARALLEL_BLOCKS) {
			const count = Math.min(MAX_PARALLEL_BLOCKS, last + 1 - next);
			const blocks = Promise.all(Array.from({ length: count }, (_, i) => this.#block(next + i, ahead)));
			if (next + count > last) this.#fetchAhead(last, window, ahead);
			const arrived = await this.#needed(blocks);
			if (isShared && count === last + 1 - first && areAdjacent(arrived))
				return new Uint8Array(arrived[0]!.buffer, arrived[0]!.byteOffset + (offset % block), end - offset);
			bytes ??= new Uint8Array(end - offset);
			for (const [i, one] of arrived.entries()) {
				const from = (next + i) * block;
				const part = one.subarray(Math.max(0, offset - from), end - from);
				bytes.set(part, Math.max(0, from - offset));
			}
		}
		return bytes!;
	}

	/** A fetch that waits for bandwidth has no request in flight that would keep the process alive for its reader. */
	#needed<T>(fetching: Promise<T>): Promise<T> {
		const { bandwidth, inBackground = false } = this.#options;
		return bandwidth === undefined || inBackground ? fetching : keepAliveUntil(fetching);
	}

	/** While blocks arrive quickly, one request fetches several, and the read-ahead doubles. */
	#fetchAhead(last: number, { count, blocks }: { count: number; blocks: number }, ahead: ReadAhead): void {
		const { block, cache, source, isChecked = false } = this.#options;
		if (!ahead.moveWindow(last, count)) return;
		const maxRange = isChecked ? 1 : Math.min(count, ahead.range / block);
		// Too many prefetched blocks would evict each other before they are read.
		const maxAhead = Math.min(maxRange > 1 ? 2 * count : count, Math.floor(cache.limit / block / 4));
		const rangeBlocks = Math.max(1, Math.min(maxRange, Math.floor(maxAhead / 2)));
		const end = Math.min(last + 1 + maxAhead, blocks);
		for (let first = last + 1; first < end;) {
			const keys: string[] = [];
			for (let at = first; at < Math.min(first + rangeBlocks, end) && cache.lacks(this.#keyOf(at)); at += 1)
				keys.push(this.#keyOf(at));
			// Wait until later reads have moved the window far enough for a whole range.
			if (keys.length < rangeBlocks && first + keys.length === end && end < blocks) return;
			const [index, signal] = [first, this.#prefetchSignal()];
			// A later read fetches the block again, and gets the error.
			if (keys.length <= 1) this.#block(index, ahead, signal).catch(() => undefined);
			else
				cache.getRange(keys, () => this.#timed(index * block, keys.length * block, ahead, signal), {
					block,
					isHere: source.isHere,
				});
			first += Math.max(1, keys.length);
		}
	}

	/** The files of a mount are not closed one by one, and a local read ends soon. */
	#prefetchSignal(): AbortSignal | undefined {
		if (this.#options.inBackground === true || this.isHere) return this.#options.signal;
		this.#prefetching ??= new AbortController();
		return this.#prefetching.signal;
	}

	#block(index: number, ahead: ReadAhead, signal?: AbortSignal): Promise<Uint8Array> {
		const { block, cache, source } = this.#options;
		const fetch = () => this.#timed(index * block, block, ahead, signal);
		return cache.get(this.#keyOf(index), fetch, { isHere: source.isHere });
	}

	async #timed(offset: number, length: number, ahead: ReadAhead, signal = this.#options.signal): Promise<Uint8Array> {
		const { clock } = this.#options;
		const start = clock.now();
		const bytes = await this.#traced(offset, length, signal);
		ahead.recordLatency(clock.now() - start);
		return bytes;
	}

	#keyOf(index: number): string {
		const { source, path, state, block } = this.#options;
		this.#key ??= source.nameOf(path);
		return [this.#key, state.version, block, index].join("\0");
	}

	/** A program's fetches belong to its span. Those of a mount serve other programs, so each starts a trace. */
	#traced(offset: number, length: number, signal: AbortSignal | undefined): Promise<Uint8Array> {
		const { tracer } = callTracing;
		const { source, path, inBackground = false } = this.#options;
		const within = inBackground ? undefined : tracer?.current();
		const fetch = () => this.#fetch(offset, length, signal);
		if (tracer?.around === undefined || (within === undefined && !inBackground)) return fetch();
		// The query of an address may contain a signature.
		const attributes = {
			"skein.file": source.nameOf(path).replace(/^(https?:[^?]*)\?.*/s, "$1"),
			"skein.offset": offset,
		};
		return tracer.around({ name: "read file", attributes, within }, fetch);
	}

	async #fetch(offset: number, length: number, signal: AbortSignal | undefined): Promise<Uint8Array> {
		const { source, path, address, state, timeout, clock, bandwidth, inBackground = false } = this.#options;
		const limit = { clock, timeout, address, isKnown: true, inBackground, signal };
		const order = { version: state.version, offset, length: Math.min(length, this.size - offset) };
		await bandwidth?.take(order.length);
		return withRetries(limit, async (idleTimer) => {
			const bytes = await source.read(path, order, idleTimer);
			if (bytes.length === order.length) return bytes;
			const what = `${address} returned ${bytes.length} of ${order.length} bytes`;
			throw fileError("EIO", what, undefined, { retryIn: 0 });
		});
	}
}
