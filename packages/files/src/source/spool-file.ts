/**
 * Spools a whole HTTP response to a temporary file. The file is unlinked right after it is opened, so that it is gone
 * at the latest when this process exits. A small response stays in memory, and so holds no file descriptor.
 */
import { randomUUID } from "node:crypto";
import { closeSync, openSync, read, unlinkSync, write } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import type { FileState, IdleTimer } from "@skein/kernel";
import { asWriteError, fileError } from "../file-error.js";
import { codingsOf, decompress } from "../read/decompress.js";
import { dropBody, isCompressed, type WebResponse } from "./web-request.js";

const readInto = promisify(read);
const writeFrom = promisify(write);

const MAX_MEMORY_BYTES = 256 * 1024;

/** The version of every empty file. It has no range whose response could report another one. */
export const EMPTY_VERSION = "empty";

export interface SpooledFile {
	readonly state: FileState;
	read(offset: number, length: number): Promise<Uint8Array>;
	close(): void;
}

export interface SpoolOptions {
	readonly url: string;
	/** 0 if the caller has no use for a download. */
	readonly maxBytes: number;
	readonly idleTimer: IdleTimer;
}

/** @throws EFBIG, ENOSPC; EIO if a compressed body is truncated or damaged */
export async function spoolFile(response: WebResponse, options: SpoolOptions): Promise<SpooledFile> {
	if (Number(response.headers.get("content-length")) > options.maxBytes) {
		await dropBody(response);
		throw tooLarge(options);
	}
	let spool = await fill(response.body ?? [], options);
	const version = `${storedVersion(response, spool.size)}#${randomUUID()}`;
	const encoding = response.isRaw && spool.size > 0 ? response.headers.get("content-encoding") : null;
	for (const coding of codingsOf(encoding ?? "")) {
		const encoded = spool;
		const decoded = decompress((offset) => encoded.chunks(offset), coding, options.url);
		spool = await fill(decoded, options).finally(() => encoded.close());
	}
	const { size } = spool;
	const modified = Date.parse(response.headers.get("last-modified") ?? "") || 0;
	return {
		state: { kind: "file", size, modified, version: size === 0 ? EMPTY_VERSION : version },
		read: (offset, length) => spool.read(offset, length),
		close: () => spool.close(),
	};
}

/** Each download has a version of its own. This returns the part that stays the same until the file changes, or "". */
export const lastingVersion = (version: string): string => version.replace(/#[\da-f-]{36}$/, "");

/** A response that is generated for each request may have a weak ETag, or the current time. */
function storedVersion(response: WebResponse, size: number): string {
	const { headers, isRaw } = response;
	const tag = headers.get("etag") ?? headers.get("last-modified");
	const isStrong = tag !== null && !tag.startsWith("W/") && tag !== headers.get("date");
	return isStrong && (isRaw || !isCompressed(response)) ? `${tag} ${size}` : "";
}

function tooLarge({ url, maxBytes }: SpoolOptions): Error {
	const remedy =
		maxBytes === 0
			? ", so it cannot be cached, mounted or listed; download it with skein cp"
			: ` and has more than ${maxBytes} bytes; open it with a higher \`limit\`, or download it with another tool`;
	return fileError("EFBIG", `${url} does not support range requests${remedy}`);
}

async function fill(chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>, options: SpoolOptions): Promise<Spool> {
	const { url, maxBytes, idleTimer } = options;
	const spool = new Spool(url);
	try {
		for await (const chunk of chunks) {
			idleTimer.signal.throwIfAborted();
			idleTimer.heard();
			if (spool.size + chunk.length > maxBytes) throw tooLarge(options);
			await spool.append(chunk).catch((error) => {
				throw asWriteError(error, `the download of ${url} into ${tmpdir()}`);
			});
		}
	} catch (error) {
		spool.close();
		throw error;
	}
	return spool;
}

class Spool {
	size = 0;
	readonly #url: string;
	/** The chunks that are not in the file. */
	#chunks: Uint8Array[] = [];
	#file: number | undefined;
	#isClosed = false;
	/** The descriptor stays open while reads are in flight, because its number could be given to another file. */
	#reads = 0;

	constructor(url: string) {
		this.#url = url;
	}

	async append(chunk: Uint8Array): Promise<void> {
		this.size += chunk.length;
		this.#chunks.push(chunk);
		if (this.size <= MAX_MEMORY_BYTES) return;
		if (this.#file === undefined) {
			const path = join(tmpdir(), `skein-${randomUUID()}`);
			this.#file = openSync(path, "wx+", 0o600);
			unlinkSync(path);
		}
		for (const part of this.#chunks.splice(0))
			for (let written = 0; written < part.length;)
				written += (await writeFrom(this.#file, part, written, part.length - written)).bytesWritten;
	}

	async read(offset: number, length: number): Promise<Uint8Array> {
		if (this.#isClosed) throw fileError("EINVAL", `${this.#url} was closed`);
		if (this.#file === undefined) return new Uint8Array(Buffer.concat(this.#chunks).subarray(offset, offset + length));
		const bytes = new Uint8Array(Math.max(0, Math.min(length, this.size - offset)));
		this.#reads += 1;
		try {
			for (let filled = 0; filled < bytes.length;)
				filled += (await readInto(this.#file, bytes, filled, bytes.length - filled, offset + filled)).bytesRead;
			return bytes;
		} finally {
			this.#reads -= 1;
			if (this.#isClosed) this.close();
		}
	}

	async *chunks(offset: number): AsyncGenerator<Uint8Array> {
		for (let at = offset; at < this.size; at += MAX_MEMORY_BYTES) yield this.read(at, MAX_MEMORY_BYTES);
	}

	close(): void {
		this.#isClosed = true;
		if (this.#reads > 0) return;
		if (this.#file !== undefined) closeSync(this.#file);
		[this.#file, this.#chunks] = [undefined, []];
	}
}
