/**
 * Spools a whole HTTP response to a temporary file. The file is unlinked right after it is opened, so that it is gone
 * at the latest when this process exits.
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
export async function spoolFile(response: WebResponse, options: SpoolOptions): Promise<SpooledFile> {
	const path = join(tmpdir(), `skein-${randomUUID()}`);
	let file: number | undefined = openSync(path, "wx+", 0o600);
	const close = (): void => {
		if (file !== undefined) closeSync(file);
		file = undefined;
	};
	try {
		unlinkSync(path);
		const size = await fill(file, response, options);
		const modified = Date.parse(response.headers.get("last-modified") ?? "") || 0;
		return {
			state: { kind: "file", size, modified, version: size === 0 ? EMPTY_VERSION : path },
			async read(offset, length) {
				if (file === undefined) throw fileError("EINVAL", `${options.url} was closed`);
				const bytes = new Uint8Array(Math.max(0, Math.min(length, size - offset)));
				for (let filled = 0; filled < bytes.length; )
					filled += (await readInto(file, bytes, filled, bytes.length - filled, offset + filled)).bytesRead;
				return bytes;
			},
			close,
		};
	} catch (error) {
		close();
		throw error;
	}
}

async function fill(file: number, response: WebResponse, { url, maxBytes, idleTimer }: SpoolOptions): Promise<number> {
	let size = 0;
	for await (const chunk of response.body ?? []) {
		idleTimer.heard();
		if (size + chunk.length > maxBytes) {
			throw fileError(
				"EFBIG",
				`${url} does not support range requests and has more than ${maxBytes} bytes; raise the limit to read it`,
			);
		}
		for (let written = 0; written < chunk.length; )
			written += (await writeFrom(file, chunk, written, chunk.length - written, size + written)).bytesWritten;
		size += chunk.length;
	}
	return size;
}
