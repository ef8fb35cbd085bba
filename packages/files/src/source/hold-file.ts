/**
 * Stores what a web server sends as a whole. The file is deleted right after it was opened, so that it is gone at the
 * latest when this process ends.
 */
import { randomUUID } from "node:crypto";
import { closeSync, openSync, read, unlinkSync, write } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import type { FileState, Patience } from "@skein/kernel";
import { fileError } from "../file-error.js";
import type { WebAnswer } from "./web-request.js";

const readInto = promisify(read);
const writeFrom = promisify(write);

/** The version of all files without bytes: a server has no range of them that would name another one. */
export const EMPTY = "empty";

export interface HeldFile {
	readonly state: FileState;
	read(offset: number, length: number): Promise<Uint8Array>;
	close(): void;
}

export interface HoldOptions {
	readonly url: string;
	/** The most bytes. */
	readonly most: number;
	readonly patience: Patience;
}

/** @throws EFBIG */
export async function holdFile(answer: WebAnswer, options: HoldOptions): Promise<HeldFile> {
	const path = join(tmpdir(), `skein-${randomUUID()}`);
	let file: number | undefined = openSync(path, "wx+", 0o600);
	const close = (): void => {
		if (file !== undefined) closeSync(file);
		file = undefined;
	};
	try {
		unlinkSync(path);
		const size = await fill(file, answer, options);
		const modified = Date.parse(answer.headers.get("last-modified") ?? "") || 0;
		return {
			state: { kind: "file", size, modified, version: size === 0 ? EMPTY : path },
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

async function fill(file: number, answer: WebAnswer, { url, most, patience }: HoldOptions): Promise<number> {
	let size = 0;
	for await (const piece of answer.body ?? []) {
		patience.heard();
		if (size + piece.length > most) {
			throw fileError(
				"EFBIG",
				`${url} does not support range requests and has more than ${most} bytes; raise the limit to read it`,
			);
		}
		for (let written = 0; written < piece.length; )
			written += (await writeFrom(file, piece, written, piece.length - written, size + written)).bytesWritten;
		size += piece.length;
	}
	return size;
}
