/**
 * Disk space for the objects of a node that spill from memory. They are in one unlinked file, so the operating system removes it when the
 * process ends, even if it is killed.
 */
import { type FileHandle, mkdir, open, unlink } from "node:fs/promises";
import { join, resolve } from "node:path";
import { readWhole, writeWhole } from "./byte-parts.js";

/** How many bytes are written or read at once. The operating system does not accept more than 2 GiB. */
const MAX_IO_BYTES = 64 * 1024 * 1024;

export interface StoredBytes {
	readonly length: number;
	/** Fills `into` with the bytes from `start` on. */
	read(start: number, into: Uint8Array): Promise<void>;
	/** Resolves when the space can be reused. Reads that have begun are finished first. Idempotent. */
	free(): Promise<void>;
}

export class DiskSpace {
	readonly limit: number;
	taken = 0;
	readonly #directory: string;
	readonly #ranges = new FileRanges();
	#file: FileHandle | undefined;
	/** Only one write changes the length of the file at a time. */
	#turn: Promise<unknown> = Promise.resolve();

	constructor(directory: string, limit: number) {
		this.#directory = resolve(directory);
		this.limit = limit;
	}

	/** Returns undefined if the limit leaves no space. @throws the system error if the bytes cannot be written */
	async store(bytes: Uint8Array): Promise<StoredBytes | undefined> {
		if (this.taken + bytes.length > this.limit) return undefined;
		this.taken += bytes.length;
		const ranges = this.#ranges.take(bytes.length);
		const stored = this.#createStored(bytes.length, ranges);
		try {
			await this.#inTurn(async () => {
				this.#file ??= await openUnnamed(this.#directory);
				for (const { part, at } of partsOf(ranges, 0, bytes)) await writeWhole(this.#file, part, at);
			});
		} catch (error) {
			await stored.free();
			throw error;
		}
		return stored;
	}

	async close(): Promise<void> {
		await this.#inTurn(async () => this.#file?.close());
	}

	#createStored(length: number, ranges: readonly FileRange[]): StoredBytes {
		const reads = new Set<Promise<void>>();
		let freed: Promise<void> | undefined;
		return {
			length,
			read: async (start, into) => {
				const read = this.#read(ranges, start, into);
				reads.add(read);
				await read.finally(() => reads.delete(read));
			},
			free: () => {
				freed ??= Promise.allSettled(reads).then(() => this.#free(length, ranges));
				return freed;
			},
		};
	}

	#free(length: number, ranges: readonly FileRange[]): void {
		this.taken -= length;
		this.#ranges.give(ranges);
		// If the file cannot be truncated, the space is reused later.
		this.#inTurn(async () => this.#file?.truncate(this.#ranges.end)).catch(() => undefined);
	}

	async #read(ranges: readonly FileRange[], start: number, into: Uint8Array): Promise<void> {
		for (const { part, at } of partsOf(ranges, start, into)) await readWhole(this.#file!, part, at);
	}

	#inTurn<T>(work: () => Promise<T>): Promise<T> {
		const done = this.#turn.then(work);
		this.#turn = done.catch(() => undefined);
		return done;
	}
}

/** Divides `bytes`, which begin at `start` of the stored ones, into parts that are contiguous in the file. */
function* partsOf(
	ranges: readonly FileRange[],
	start: number,
	bytes: Uint8Array,
): Generator<{ readonly part: Uint8Array; readonly at: number }> {
	let skipped = start;
	let done = 0;
	for (const range of ranges) {
		const length = range.end - range.start;
		for (let from = skipped; from < length && done < bytes.length;) {
			const size = Math.min(length - from, bytes.length - done, MAX_IO_BYTES);
			yield { part: bytes.subarray(done, done + size), at: range.start + from };
			from += size;
			done += size;
		}
		skipped = Math.max(0, skipped - length);
	}
}

/**
 * The file has its name only for a moment. If a process is killed in that moment, an empty file stays, and the next
 * process that needs one removes it.
 */
async function openUnnamed(directory: string): Promise<FileHandle> {
	const path = join(directory, "spilled");
	await mkdir(directory, { recursive: true, mode: 0o700 });
	for (;;) {
		try {
			const file = await open(path, "wx+", 0o600);
			await removeName(path);
			return file;
		} catch (error) {
			if ((error as NodeJS.ErrnoException).code !== "EEXIST") throw error;
			await removeName(path);
		}
	}
}

/** Another process may have been faster. */
async function removeName(path: string): Promise<void> {
	await unlink(path).catch((error: NodeJS.ErrnoException) => {
		if (error.code !== "ENOENT") throw error;
	});
}

/** A first-fit allocator for the ranges of a file. An allocation may span several ranges, so there is no fragmentation loss. */
export interface FileRange {
	readonly start: number;
	readonly end: number;
}

class FileRanges {
	/** In order, and never next to each other. The last one does not reach the end of the file. */
	#free: FileRange[] = [];
	#end = 0;

	/** The length that the file needs. */
	get end(): number {
		return this.#end;
	}

	take(length: number): FileRange[] {
		const taken: FileRange[] = [];
		let missing = length;
		while (missing > 0) {
			const { start, end } = this.#free.shift() ?? { start: this.#end, end: this.#end + missing };
			const stop = Math.min(end, start + missing);
			if (stop < end) this.#free.unshift({ start: stop, end });
			taken.push({ start, end: stop });
			this.#end = Math.max(this.#end, stop);
			missing -= stop - start;
		}
		return taken;
	}

	give(ranges: readonly FileRange[]): void {
		const free: FileRange[] = [];
		for (const range of [...this.#free, ...ranges].sort((a, b) => a.start - b.start)) {
			const last = free.at(-1);
			if (last?.end === range.start) free[free.length - 1] = { start: last.start, end: range.end };
			else free.push(range);
		}
		if (free.at(-1)?.end === this.#end) this.#end = free.pop()!.start;
		this.#free = free;
	}
}
