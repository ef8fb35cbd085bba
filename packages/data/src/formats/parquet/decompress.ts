/** The codecs of Parquet pages, except Snappy, which hyparquet has itself. */
import zlib from "node:zlib";

type Decompress = (input: Uint8Array, options: { maxOutputLength: number }) => Uint8Array;

const withZlib =
	(decompress: Decompress) =>
	(input: Uint8Array, length: number): Uint8Array =>
		// The copy keeps values from sharing the memory of Node's buffer pool.
		length === 0 ? new Uint8Array() : new Uint8Array(decompress(input, { maxOutputLength: length }));

const refuse = (codec: string) => (): never => {
	throw new Error(`it is compressed with ${codec}; write it with Snappy, gzip, Brotli, zstd or LZ4_RAW instead`);
};

export const DECOMPRESSORS = {
	GZIP: withZlib(zlib.gunzipSync),
	BROTLI: withZlib(zlib.brotliDecompressSync),
	ZSTD: withZlib(zlib.zstdDecompressSync),
	LZ4_RAW: decompressLz4,
	LZ4: refuse("Hadoop's deprecated variant of LZ4"),
	LZO: refuse("LZO"),
};

const MIN_MATCH_BYTES = 4;

/** An LZ4 block alternates between literal bytes and copies of earlier output. It ends with literal bytes. */
function decompressLz4(input: Uint8Array, length: number): Uint8Array {
	const output = new Uint8Array(length);
	let [read, written] = [0, 0];
	const damaged = (): never => {
		throw new Error("an LZ4 block is damaged");
	};
	const nextByte = (): number => input[read++] ?? damaged();
	function endOfRun(nibble: number, minimum: number): number {
		let end = written + minimum + nibble;
		if (nibble === 15) for (let byte = 255; byte === 255; end += byte) byte = nextByte();
		return end > length ? damaged() : end;
	}
	while (read < input.length) {
		const token = nextByte();
		for (const end = endOfRun(token >> 4, 0); written < end; written++) output[written] = nextByte();
		if (read === input.length) break;
		const distance = nextByte() + 256 * nextByte();
		if (distance === 0 || distance > written) damaged();
		for (const end = endOfRun(token & 15, MIN_MATCH_BYTES); written < end; written++)
			output[written] = output[written - distance]!;
	}
	return written === length ? output : damaged();
}
