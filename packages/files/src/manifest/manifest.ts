/** A manifest lists the hashes of a file's blocks. With it, a reader can verify bytes from any source. */
import { createHash, webcrypto } from "node:crypto";
import type { FileSource, FileState, IdleTimer, ReadOrder } from "@skein/kernel";
import { fileError } from "../file-error.js";
import { type WaitLimit, withRetries } from "../with-retries.js";

export interface Manifest {
	/** The size of the file in bytes. */
	readonly size: number;
	/** Milliseconds since 1970. 0 if the source did not report it. */
	readonly modified: number;
	/** The size of a block in bytes. The last one may be shorter. */
	readonly block: number;
	/** The SHA-256 hash of each block, in hexadecimal digits. */
	readonly hashes: readonly string[];
	/** Present if the file was split into parts. */
	readonly parts?: Parts;
}

export interface DirectoryManifest {
	/** The size of the blocks of all files. */
	readonly block: number;
	/** By path inside the directory, such as `"2026/log.csv"`. */
	readonly files: ReadonlyMap<string, Manifest>;
}

export const isDirectoryManifest = (manifest: Manifest | DirectoryManifest): manifest is DirectoryManifest =>
	"files" in manifest;

export interface Parts {
	/** How many parts are needed to read the file. */
	readonly data: number;
	/** How many parts may be missing. */
	readonly spare: number;
	/** The hashes of the parity blocks, row by row. */
	readonly hashes: readonly string[];
}

export type SplitManifest = Manifest & { readonly parts: Parts };

/** There are up to 16 parts of each kind. */
export const isPartCount = (count: unknown): boolean =>
	Number.isInteger(count) && Number(count) >= 1 && Number(count) <= 16;

/** The same for all files with the same blocks, so that they share them in the cache. */
export const nameOfBlocks = ({ hashes }: Manifest): string =>
	`sha256:${createHash("sha256").update(hashes.join()).digest("hex")}`;

export interface HashOptions {
	readonly source: FileSource;
	/** The path inside the source. Default `""`. */
	readonly path?: string;
	readonly state: FileState;
	/** The size of a block in bytes. */
	readonly block: number;
	readonly limit: WaitLimit;
}

/** How many blocks are hashed at the same time. */
const CONCURRENCY = 16;

/**
 * A node hashes its files itself. From other sources, the whole file is read.
 * @throws ESTALE if the file changes in the meantime
 */
export async function hashBlocks({ source, path = "", state, block, limit }: HashOptions): Promise<Manifest> {
	const { size, modified, version } = state;
	const count = Math.ceil(size / block);
	const hashes: string[] = [];
	const hash = (offset: number): Promise<string> => {
		const order = { version, offset, length: Math.min(block, size - offset) };
		return withRetries({ ...limit, isKnown: true }, (idleTimer) => hashOf({ source, path, order }, idleTimer));
	};
	while (hashes.length < count) {
		const batchSize = Math.min(CONCURRENCY, count - hashes.length);
		hashes.push(...(await Promise.all(Array.from({ length: batchSize }, (_, i) => hash((hashes.length + i) * block)))));
	}
	return { size, modified, block, hashes };
}

interface HashRequest {
	readonly source: FileSource;
	readonly path: string;
	readonly order: ReadOrder;
}

async function hashOf({ source, path, order }: HashRequest, idleTimer: IdleTimer): Promise<string> {
	if (source.hash !== undefined) return source.hash(path, order, idleTimer);
	const bytes = await source.read(path, order, idleTimer);
	if (bytes.length === order.length) return sha256(bytes);
	throw fileError("EIO", `${source.nameOf(path)} returned ${bytes.length} of ${order.length} bytes`);
}

/** The SHA-256 hash in hexadecimal digits. It is computed off the main thread. */
export async function sha256(bytes: Uint8Array): Promise<string> {
	return Buffer.from(await webcrypto.subtle.digest("SHA-256", bytes as Uint8Array<ArrayBuffer>)).toString("hex");
}
