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
import { fileError } from "../file-error.js";
import type { WebResponse } from "./web-request.js";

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
	readonly maxBytes: number;
	readonly idleTimer: IdleTimer;
}

/** @throws EFBIG */
export async function spoolFile(
	response: WebResponse,
	{ url, maxBytes, idleTimer }: SpoolOptions,
): Promise<SpooledFile> {
	const spool = new Spool(url);
	try {
		for await (const chunk of response.body ?? []) {
			idleTimer.heard();
			if (spool.size + chunk.length > maxBytes) {
				throw fileError(
					"EFBIG",
					`${url} does not support range requests and has more than ${maxBytes} bytes; raise the limit to read it`,
				);
			}
			await spool.append(chunk);
		}
	} catch (error) {
		spool.close();
		throw error;
	}
	const { size } = spool;
	const modified = Date.parse(response.headers.get("last-modified") ?? "") || 0;
	return {
		state: { kind: "file", size, modified, version: size === 0 ? EMPTY_VERSION : randomUUID() },
		read: (offset, length) => spool.read(offset, length),
		close: () => spool.close(),
	};
}

class Spool {
	size = 0;
	readonly #url: string;
	/** The chunks that are not in the file. */
	#chunks: Uint8Array[] = [];
	#file: number | undefined;
	#isClosed = false;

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
			for (let written = 0; written < part.length; )
				written += (await writeFrom(this.#file, part, written, part.length - written)).bytesWritten;
	}

	async read(offset: number, length: number): Promise<Uint8Array> {
		if (this.#isClosed) throw fileError("EINVAL", `${this.#url} was closed`);
		if (this.#file === undefined) return new Uint8Array(Buffer.concat(this.#chunks).subarray(offset, offset + length));
		const bytes = new Uint8Array(Math.max(0, Math.min(length, this.size - offset)));
		for (let filled = 0; filled < bytes.length; )
			filled += (await readInto(this.#file, bytes, filled, bytes.length - filled, offset + filled)).bytesRead;
		return bytes;
	}

	close(): void {
		if (this.#file !== undefined) closeSync(this.#file);
		[this.#file, this.#chunks, this.#isClosed] = [undefined, [], true];
	}
}
