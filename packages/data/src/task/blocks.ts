/** Encodes rows into blocks, and reads them again. */
import { ByteWriter, decodeValue, encodeValue, takeLate, unpackValues, ValuePacker } from "@skein/codec";
import { SkeinError } from "@skein/kernel";
import type { Block } from "./task.js";

/** An even number, so that no batch of entries ends between a key and its value. */
export const BATCH_VALUES = 1024;
const MAX_PACKED_BYTES = 1024 * 1024;
/** The first byte of each segment of a block. */
const SEGMENT = { packed: 0, single: 1, json: 2 } as const;
const MAX_JSON_STRING_LENGTH = 128;

/** Whether JSON writes the value exactly, quickly and in few bytes. */
export const suitsJson = (value: unknown): boolean =>
	typeof value === "string" ? value.length <= MAX_JSON_STRING_LENGTH : Number.isFinite(value) && !Object.is(value, -0);

export class BlockWriter {
	count = 0;
	readonly #writer = new ByteWriter();
	readonly #packer = new ValuePacker(MAX_PACKED_BYTES);
	readonly #ends: number[] = [];
	/** A value that the packer refuses costs an exception, so the next ones are not offered to it. */
	#packsFrom = 0;

	get byteLength(): number {
		return this.#writer.position + this.#packer.byteLength;
	}

	/** Copies the value. @throws SKEIN_CODEC_UNSENDABLE, SKEIN_CODEC_LIMIT */
	add(value: unknown): this {
		if (this.#packer.count === BATCH_VALUES) this.#flush();
		if (this.count++ >= this.#packsFrom) {
			if (this.#packer.add(value)) return this;
			this.#packsFrom = this.count + 64;
			this.#flush();
		}
		this.#append([SEGMENT.single]);
		encodeValue(this.#writer, value, "a row of a dataset");
		this.#ends.push(this.#writer.position);
		return this;
	}

	/**
	 * JSON is native, so it is fast at once, while each thread must first optimise the codec.
	 * @param values at most `BATCH_VALUES`, each of which `suitsJson`
	 */
	addAsJson(values: readonly unknown[]): void {
		this.#flush();
		this.#addSegment(SEGMENT.json, Buffer.from(JSON.stringify(values)));
		this.count += values.length;
	}

	finish(): Block {
		this.#flush();
		return { bytes: this.#writer.bytes.subarray(0, this.#writer.position), ends: Uint32Array.from(this.#ends) };
	}

	#flush(): void {
		if (this.#packer.count > 0) this.#addSegment(SEGMENT.packed, this.#packer.bytes());
		this.#packer.clear();
	}

	#addSegment(kind: number, bytes: Uint8Array): void {
		this.#append([kind]);
		this.#append(bytes);
		this.#ends.push(this.#writer.position);
	}

	#append(bytes: ArrayLike<number>): void {
		this.#writer.ensure(bytes.length);
		this.#writer.bytes.set(bytes, this.#writer.position);
		this.#writer.position += bytes.length;
	}
}

export function* readBlocks(blocks: readonly Block[]): Generator<unknown[]> {
	const batch: unknown[] = [];
	for (const { bytes, ends } of blocks) {
		for (const [at, end] of ends.entries()) {
			const start = ends[at - 1] ?? 0;
			batch.push(...readSegment(bytes[start]!, bytes.subarray(start + 1, end)));
			if (batch.length >= BATCH_VALUES) yield batch.splice(0, BATCH_VALUES);
		}
	}
	if (batch.length > 0) yield batch;
}

function readSegment(kind: number, bytes: Uint8Array): unknown[] {
	if (kind === SEGMENT.json) return JSON.parse(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString());
	return kind === SEGMENT.packed ? unpackValues(bytes) : [decode(bytes)];
}

/** @param what names the value in errors */
export function encode(value: unknown, what: string): Uint8Array {
	const writer = new ByteWriter();
	encodeValue(writer, value, what);
	return writer.bytes.subarray(0, writer.position);
}

/** A reducer may change its accumulator, so each gets a copy. With a closure for each task, V8 would compile the loop again. */
export class InitialValue {
	readonly #value: unknown;
	readonly #bytes: Uint8Array | undefined;

	constructor(value: unknown) {
		this.#value = value;
		if (typeof value === "object" && value !== null) this.#bytes = encode(value, "the initial value of reduce");
	}

	copy(): unknown {
		return this.#bytes === undefined ? this.#value : decode(this.#bytes);
	}
}

/** Nothing keeps what a reference stands for alive while it is in a block. */
export function decode(bytes: Uint8Array): unknown {
	const value = decodeValue(bytes, 0, bytes.length);
	if (takeLate() === undefined) return value;
	throw new SkeinError(
		"SKEIN_DATA_INVALID",
		"the rows of a dataset cannot contain references, such as shared values; use the data itself, or its key",
	);
}
