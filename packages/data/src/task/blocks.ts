/** Encodes batches of rows into blocks, and reads them again. */
import { ByteWriter, decodeValue, encodeValue, takeLate } from "@skein/codec";
import { SkeinError } from "@skein/kernel";
import type { Block } from "./task.js";

const BATCH_ROWS = 1024;

export class BlockWriter {
	readonly #writer = new ByteWriter();
	readonly #ends: number[] = [];

	/** @throws SKEIN_CODEC_UNSENDABLE, SKEIN_CODEC_LIMIT */
	add(rows: readonly unknown[]): this {
		for (const batch of inBatches(rows)) {
			encodeValue(this.#writer, batch, "the rows of a dataset");
			this.#ends.push(this.#writer.position);
		}
		return this;
	}

	finish(): Block {
		return { bytes: this.#writer.bytes.subarray(0, this.#writer.position), ends: this.#ends };
	}
}

export function* readBlocks(blocks: readonly Block[] = []): Generator<unknown[]> {
	for (const { bytes, ends } of blocks)
		for (const [at, end] of ends.entries()) yield decode(bytes, ends[at - 1] ?? 0, end) as unknown[];
}

export function* inBatches<T>(rows: readonly T[]): Generator<T[]> {
	for (let at = 0; at < rows.length; at += BATCH_ROWS) yield rows.slice(at, at + BATCH_ROWS);
}

/** @param what names the value in errors */
export function encode(value: unknown, what: string): Uint8Array {
	const writer = new ByteWriter();
	encodeValue(writer, value, what);
	return writer.bytes.subarray(0, writer.position);
}

/** Returns a function that makes copies of the value, so that a reducer may change its accumulator. */
export function copierOf(value: unknown): () => unknown {
	if (typeof value !== "object" || value === null) return () => value;
	const bytes = encode(value, "the initial value of reduce");
	return () => decode(bytes, 0, bytes.length);
}

/** Nothing keeps what a reference stands for alive while it is in a block. */
function decode(bytes: Uint8Array, start: number, end: number): unknown {
	const value = decodeValue(bytes, start, end);
	const late = takeLate();
	if (late === undefined) return value;
	void Promise.allSettled(late.values.map(({ promise }) => promise));
	throw new SkeinError(
		"SKEIN_DATA_INVALID",
		"the rows of a dataset cannot contain references, such as shared values; use the data itself, or its key",
	);
}
