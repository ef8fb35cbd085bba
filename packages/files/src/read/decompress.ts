/** Recognises compressed files by their content, and decompresses gzip and zstd. Incomplete data is always an error. */
// biome-ignore-all lint/suspicious/noControlCharactersInRegex: the patterns match bytes
import { pipeline, type Transform } from "node:stream";
import zlib from "node:zlib";
import { isSkeinError } from "@skein/kernel";
import { fileError } from "../file-error.js";

/** The formats that can be read as text. */
export type Compression = "gzip" | "zstd";

/** The values of `Content-Encoding` that can be decoded. */
type Coding = Compression | "br" | "deflate";

/** Yields the bytes of a file from an offset on. */
type ReadFrom = (offset: number) => AsyncGenerator<Uint8Array>;

/** Each chunk of output costs a round trip to the thread pool. */
const STREAM_OPTIONS = { chunkSize: 256 * 1024 };

const UNSUPPORTED: Readonly<Record<string, RegExp>> = {
	"compressed with bzip2": /^BZh[1-9](?:1AY&SY|\x17rE8P)/,
	"compressed with xz": /^\xfd7zXZ\0/,
	"compressed with lzma": /^\]\0\0[\0-\xff]{2}\xff{8}/,
	"compressed with lzip": /^LZIP\x01/,
	"compressed with lzop": /^\x89LZO\0/,
	"compressed with lz4": /^(?:\x04"M|\x02!L)\x18/,
	"compressed with Snappy": /^(?:\xff\x06\0\0sNaPpY|\x82SNAPPY\0)/,
	"compressed with Unix compress": /^\x1f\x9d[\x89-\x90]/,
	"compressed with zlib": /^x[\x01\x9c\xda].*[\0-\x08]/s,
	"a zip archive, such as an Excel workbook": /^PK(?:\x03\x04|\x05\x06|\x07\x08)/,
	"a 7z archive": /^7z\xbc\xaf'\x1c/,
	"a rar archive": /^Rar!\x1a\x07/,
	"a tar archive": /^.{257}ustar(?: {2})?\0/s,
	"a Parquet file": /^PAR1\x15/,
};

/**
 * Undefined for a file that is not compressed.
 * @throws EINVAL for an unsupported format
 */
export function compressionOf(head: Buffer, name: string): Compression | undefined {
	const binary = head.toString("latin1", 0, 512);
	if (binary.startsWith("\x1f\x8b")) return "gzip";
	if (/^(?:\(\xb5\/\xfd|[P-_]\*M\x18)/.test(binary)) return "zstd";
	// Brotli has no signature.
	const isBrotli = name.endsWith(".br") && /[\0-\x08]/.test(binary);
	const format = isBrotli
		? "compressed with Brotli"
		: Object.entries(UNSUPPORTED).find(([, signature]) => signature.test(binary))?.[0];
	if (format === undefined) return undefined;
	throw fileError(
		"EINVAL",
		`${name} cannot be read as text, because it is ${format}; convert it to plain text or gzip`,
	);
}

/** The codings of a `Content-Encoding`, outermost first. As with `fetch`, an unknown one leaves the body as it is. */
export function codingsOf(header: string): Coding[] {
	const names = header
		.toLowerCase()
		.replaceAll("x-gzip", "gzip")
		.split(",")
		.map((name) => name.trim());
	const isKnown = (name: string): name is Coding => /^(?:gzip|br|deflate|zstd)$/.test(name);
	return names.every(isKnown) ? names.reverse() : [];
}

/** @throws EIO if the data is truncated or damaged, EINVAL if it needs too much memory, and the errors of `read` */
export async function* decompress(read: ReadFrom, compression: Coding, name: string): AsyncGenerator<Uint8Array> {
	try {
		if (compression === "gzip") yield* gunzip(read);
		else if (compression === "zstd") yield* unzstd(read(0));
		else if (compression === "deflate") yield* inflate(read);
		else yield* through(read(0), zlib.createBrotliDecompress(STREAM_OPTIONS));
	} catch (error) {
		if (isSkeinError(error)) throw error;
		if ((error as NodeJS.ErrnoException).code === "ZSTD_error_frameParameter_windowTooLarge")
			throw fileError("EINVAL", `${name} needs a zstd window above 128 MiB; compress it with at most --long=27`, error);
		throw fileError("EIO", `${name} has truncated or damaged ${compression} data: ${(error as Error).message}`, error);
	}
}

/** An error of either side destroys `stream`, whose reader gets it. */
const through = (input: AsyncIterable<Uint8Array>, stream: Transform): AsyncIterable<Uint8Array> =>
	pipeline(input, stream, () => undefined);

async function* gunzip(read: ReadFrom): AsyncGenerator<Uint8Array> {
	const stream = zlib.createGunzip(STREAM_OPTIONS);
	yield* through(read(0), stream);
	// Node takes a zero byte after a member for padding, and ignores all that follows.
	for await (const rest of read(stream.bytesWritten))
		if (rest.some((byte) => byte !== 0)) throw new Error("more data follows the padding at its end");
}

/** Some servers leave out the zlib header. */
async function* inflate(read: ReadFrom): AsyncGenerator<Uint8Array> {
	const hasHeader = ((await new ByteReader(read(0)).take(1)).readUInt8() & 0x0f) === 8;
	yield* through(read(0), hasHeader ? zlib.createInflate(STREAM_OPTIONS) : zlib.createInflateRaw(STREAM_OPTIONS));
}

const ZSTD_MAGIC = 0xfd2fb528;
const SKIPPABLE_MAGIC = 0x184d2a50;
const RLE_BLOCK = 1;

/** Node's decompressor may stop after the first frame and accept a truncated one, so the frames are delimited here. */
async function* unzstd(chunks: AsyncGenerator<Uint8Array>): AsyncGenerator<Uint8Array> {
	const input = new ByteReader(chunks);
	while (await input.hasMore()) {
		const magic = await input.take(4);
		if (magic.readUInt32LE() === ZSTD_MAGIC)
			yield* through(zstdFrame(magic, input), zlib.createZstdDecompress(STREAM_OPTIONS));
		else if ((magic.readUInt32LE() & ~0xf) === SKIPPABLE_MAGIC) await input.skip((await input.take(4)).readUInt32LE());
		else throw new Error("unknown data follows a frame");
	}
}

/** Yields the bytes of one frame: its header, its blocks and its checksum. */
async function* zstdFrame(magic: Buffer, input: ByteReader): AsyncGenerator<Uint8Array> {
	const descriptor = await input.take(1);
	const flags = descriptor.readUInt8();
	const windowBytes = (flags & 0x20) === 0 ? 1 : 0;
	const dictionaryBytes = [0, 1, 2, 4][flags & 3]!;
	const sizeBytes = [1 - windowBytes, 2, 4, 8][flags >> 6]!;
	yield Buffer.concat([magic, descriptor, await input.take(windowBytes + dictionaryBytes + sizeBytes)]);
	for (let isLast = false; !isLast;) {
		const header = await input.take(3);
		const bits = header.readUIntLE(0, 3);
		isLast = (bits & 1) === 1;
		yield Buffer.concat([header, await input.take(((bits >> 1) & 3) === RLE_BLOCK ? 1 : bits >> 3)]);
	}
	if ((flags & 4) !== 0) yield await input.take(4);
}

/** Reads exact numbers of bytes from chunks. */
class ByteReader {
	readonly #chunks: AsyncIterator<Uint8Array>;
	#rest: Uint8Array = new Uint8Array();

	constructor(chunks: AsyncIterator<Uint8Array>) {
		this.#chunks = chunks;
	}

	async hasMore(): Promise<boolean> {
		if (this.#rest.length === 0) this.#rest = (await this.#chunks.next()).value ?? this.#rest;
		return this.#rest.length > 0;
	}

	async take(length: number): Promise<Buffer> {
		const parts: Uint8Array[] = [];
		await this.skip(length, (part) => parts.push(part));
		return Buffer.concat(parts);
	}

	async skip(length: number, onPart?: (part: Uint8Array) => void): Promise<void> {
		for (let missing = length; missing > 0;) {
			if (!(await this.hasMore())) throw new Error("unexpected end of file");
			const part = this.#rest.subarray(0, missing);
			this.#rest = this.#rest.subarray(part.length);
			missing -= part.length;
			onPart?.(part);
		}
	}
}
