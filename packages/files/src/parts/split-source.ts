/**
 * A file that was split into parts, each of which has a source. A block is read from its own part. If that part is missing
 * or silent, the block is computed from the others.
 */
import type { Clock, FileSource, FileState, FolderEntry, Patience, ReadOrder } from "@skein/kernel";
import { type Copy, firstAnswer, joinErrors, SILENCE } from "../copies/several-copies.js";
import { fileError } from "../file-error.js";
import { type Manifest, nameOfBlocks, type SplitManifest } from "../manifest/manifest.js";
import { rebuildBlock } from "./reed-solomon.js";

export class SplitSource implements FileSource {
	readonly isHere = false;
	readonly #parts: readonly Copy[];
	readonly #sizes: readonly number[];
	readonly #manifest: SplitManifest;
	readonly #clock: Clock;

	/** @param parts in the order of their numbers; each one checks what it returns */
	constructor(parts: readonly Copy[], manifest: SplitManifest, clock: Clock) {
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

	read(_path: string, { offset, length }: ReadOrder, patience: Patience): Promise<Uint8Array> {
		const { block, parts } = this.#manifest;
		const row = Math.floor(offset / block / parts.data);
		const number = (offset / block) % parts.data;
		const part = this.#parts[number]!;
		const fromPart = (patience: Patience) => this.#readPart(number, row, patience);
		const fromOthers = async (patience: Patience) => {
			const known = await this.#readOthers(number, row, patience);
			if (!part.isPausing) part.pause();
			return rebuildBlock(known, { number, length });
		};
		const asked = part.isPausing ? [fromOthers, fromPart] : [fromPart, fromOthers];
		return firstAnswer(asked, { clock: this.#clock, after: Math.max(SILENCE, 4 * part.pace), patience });
	}

	async close(): Promise<void> {
		await Promise.all(this.#parts.map(({ source }) => source.close()));
	}

	/** In the last row some parts have no block. They count as zeros. */
	async #readPart(number: number, row: number, patience: Patience): Promise<Uint8Array> {
		const offset = row * this.#manifest.block;
		const length = Math.min(this.#manifest.block, this.#sizes[number]! - offset);
		if (length <= 0) return new Uint8Array();
		return this.#parts[number]!.read({ version: "", offset, length }, patience);
	}

	/** Returns as many blocks of the row as are needed. All other parts are asked, and the fastest count. */
	#readOthers(missing: number, row: number, patience: Patience): Promise<Map<number, Uint8Array>> {
		const { data, spare } = this.#manifest.parts;
		return new Promise((resolve, reject) => {
			const found = new Map<number, Uint8Array>();
			const errors: unknown[] = [];
			for (let number = 0; number < data + spare; number += 1) {
				if (number === missing) continue;
				this.#readPart(number, row, patience).then(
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
 * How a file lies in its parts. The blocks of the file are dealt to the data parts in turn. Blocks that lie at the same
 * place of their parts form a row, and each spare part has one more block for each row.
 * A part is a file with a manifest of its own. `number` begins at 0, and the data parts come first.
 */
export function manifestOfPart(file: SplitManifest, number: number): Manifest {
	const { size, modified, block, parts } = file;
	const { data, spare } = parts;
	const isSpare = number >= data;
	const hashes = isSpare
		? parts.hashes.filter((_, i) => i % spare === number - data)
		: file.hashes.filter((_, i) => i % data === number);
	if (hashes.length === 0) return { size: 0, modified, block, hashes };
	// A spare block is as long as the first block of its row.
	const last = (hashes.length - 1) * data + (isSpare ? 0 : number);
	return { size: (hashes.length - 1) * block + Math.min(block, size - last * block), modified, block, hashes };
}
