/**
 * A file that was split into parts, each with its own source. A block is read from its own part. If that part is
 * missing or slow, the block is rebuilt from the others.
 */
import type { Clock, FileSource, FileState, FolderEntry, IdleTimer, ReadOrder } from "@skein/kernel";
import { HEDGE_DELAY_MS, hedge, joinErrors, type Replica } from "../copies/replicas.js";
import { fileError } from "../file-error.js";
import { type Manifest, nameOfBlocks, type SplitManifest } from "../manifest/manifest.js";
import { rebuildBlock } from "./reed-solomon.js";

export class SplitSource implements FileSource {
	readonly isHere = false;
	readonly #parts: readonly Replica[];
	readonly #sizes: readonly number[];
	readonly #manifest: SplitManifest;
	readonly #clock: Clock;

	/** @param parts in order; each one verifies what it returns */
	constructor(parts: readonly Replica[], manifest: SplitManifest, clock: Clock) {
		this.#parts = parts;
		this.#sizes = parts.map((_, number) => manifestOfPart(manifest, number).size);
		this.#manifest = manifest;
		this.#clock = clock;
	}

	nameOf(): string {
		return nameOfBlocks(this.#manifest);
	}

	async stat(): Promise<FileState> {
		const { size, modified } = this.#manifest;
		return { kind: "file", size, modified, version: "" };
	}

	async list(): Promise<FolderEntry[]> {
		throw fileError("ENOTDIR", "only files can be split into parts");
	}

	read(_path: string, { offset, length }: ReadOrder, idleTimer: IdleTimer): Promise<Uint8Array> {
		const { block, parts } = this.#manifest;
		const row = Math.floor(offset / block / parts.data);
		const number = (offset / block) % parts.data;
		const part = this.#parts[number]!;
		const fromPart = (idleTimer: IdleTimer) => this.#readPart(number, row, idleTimer);
		const fromOthers = async (idleTimer: IdleTimer) => {
			const known = await this.#readOthers(number, row, idleTimer);
			if (!part.isCoolingDown) part.coolDown();
			return rebuildBlock(known, { number, length });
		};
		const attempts = part.isCoolingDown ? [fromOthers, fromPart] : [fromPart, fromOthers];
		return hedge(attempts, { clock: this.#clock, delay: Math.max(HEDGE_DELAY_MS, 4 * part.latency), idleTimer });
	}

	async close(): Promise<void> {
		await Promise.all(this.#parts.map(({ source }) => source.close()));
	}

	/** In the last row some parts have no block. They count as zeros. */
	async #readPart(number: number, row: number, idleTimer: IdleTimer): Promise<Uint8Array> {
		const offset = row * this.#manifest.block;
		const length = Math.min(this.#manifest.block, this.#sizes[number]! - offset);
		if (length <= 0) return new Uint8Array();
		return this.#parts[number]!.read({ version: "", offset, length }, idleTimer);
	}

	/** Returns as many blocks of the row as are needed. It requests all other parts, and uses the fastest. */
	#readOthers(missing: number, row: number, idleTimer: IdleTimer): Promise<Map<number, Uint8Array>> {
		const { data, spare } = this.#manifest.parts;
		return new Promise((resolve, reject) => {
			const found = new Map<number, Uint8Array>();
			const errors: unknown[] = [];
			for (let number = 0; number < data + spare; number += 1) {
				if (number === missing) continue;
				this.#readPart(number, row, idleTimer).then(
					(block) => {
						if (found.size < data) found.set(number, block);
						if (found.size === data) resolve(found);
					},
					(error: unknown) => {
						errors.push(error);
						if (errors.length === spare) reject(joinErrors(errors));
					},
				);
			}
		});
	}
}

/**
 * Derives the manifest of one part. The file's blocks are striped round-robin over the data parts. Blocks at the same
 * offset of their parts form a row, and each parity part has one block per row. `number` starts at 0, and the data
 * parts come first.
 */
export function manifestOfPart(file: SplitManifest, number: number): Manifest {
	const { size, modified, block, parts } = file;
	const { data, spare } = parts;
	const isParity = number >= data;
	const hashes = isParity
		? parts.hashes.filter((_, i) => i % spare === number - data)
		: file.hashes.filter((_, i) => i % data === number);
	if (hashes.length === 0) return { size: 0, modified, block, hashes };
	// A parity block is as long as the first block of its row.
	const last = (hashes.length - 1) * data + (isParity ? 0 : number);
	return { size: (hashes.length - 1) * block + Math.min(block, size - last * block), modified, block, hashes };
}
