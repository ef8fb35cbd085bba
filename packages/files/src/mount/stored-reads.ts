/**
 * Reads the files of a mount that have no working copy, and follows those that grow at their source, such as logs.
 *
 * G1  a file has only grown if its source says that it is the same file and longer, and if samples of what programs
 *     have read are unchanged. No file system says whether a change was an append.
 * G2  bytes that are read while the file grows belong to no version, so they bypass the block cache.
 */
import { crc32 } from "node:zlib";
import type { FileState } from "@skein/kernel";
import { errnoOf, fileError } from "../file-error.js";
import { isSameFile } from "../source/local-paths.js";
import { type Inode, type Inodes, type OpenFile, type StoredContent, withLock } from "./inodes.js";
import type { MountedTree } from "./mounted-tree.js";

const SAMPLE_BYTES = 4096;
const BUFFER_BYTES = 1024 * 1024;

export interface StoredReadsOptions {
	readonly tree: MountedTree;
	readonly inodes: Inodes;
	/** Makes the kernel request the file's size again. */
	readonly invalidate: (inode: Inode) => void;
}

interface Range {
	readonly offset: number;
	readonly length: number;
}

export const mayHaveGrown = (before: FileState | undefined, after: FileState): boolean =>
	before !== undefined && after.size >= before.size && isSameFile(before.version, after.version);

export class StoredReads {
	readonly #options: StoredReadsOptions;

	constructor(options: StoredReadsOptions) {
		this.#options = options;
	}

	/** Undefined if the handle has got a working copy in the meantime. @throws ESTALE */
	async read(open: OpenFile, content: StoredContent, range: Range): Promise<Uint8Array | undefined> {
		const { inode } = open;
		// For a handle with direct I/O, the kernel does not check whether the end has moved.
		const isPolling = open.isAtEnd === true && range.offset >= content.state.size;
		const bytes =
			(isPolling ? undefined : await this.#readVersion(open, content, range)) ??
			(await withLock(inode, () => this.#readChanged(open, range, isPolling)));
		if (bytes === undefined) return undefined;
		open.isAtEnd = bytes.length === 0;
		const sample = (at: number) => ({
			offset: range.offset + at,
			length: Math.min(bytes.length, SAMPLE_BYTES),
			checksum: crc32(bytes.subarray(at, at + SAMPLE_BYTES)),
		});
		if (!open.isAtEnd)
			inode.samples = [inode.samples[0] ?? sample(0), sample(Math.max(0, bytes.length - SAMPLE_BYTES))];
		return bytes;
	}

	/** Moves a file's readers to a new state if it has only grown. The caller holds the inode's lock. */
	async follow(inode: Inode, state: FileState): Promise<boolean> {
		const { tree, inodes } = this.#options;
		const { seen } = inode;
		const handles = inodes.handlesOf(inode);
		if (!isSameFile(seen?.version ?? "", state.version) || handles.some(({ content }) => !("file" in content)))
			return false;
		if (handles.length > 0 && !(state.size >= seen!.size && (await this.#hasOnlyGrown(inode, seen!)))) return false;
		for (const open of handles)
			if (open.content.state.version === seen!.version) open.content = { state, file: tree.open(inode.path, state) };
		inode.hasGrown = true;
		inodes.observe(inode, state);
		return true;
	}

	/** Undefined if the file is no longer in that version. */
	async #readVersion(open: OpenFile, content: StoredContent, range: Range): Promise<Uint8Array | undefined> {
		try {
			const bytes = buffered(open, range) ?? (await content.file.read(range.offset, range.length));
			return content.state.version === open.inode.seen?.version ? bytes : undefined;
		} catch (error) {
			// A program may have changed, renamed or touched the file through this mount in the meantime.
			if (errnoOf(error) !== "ESTALE" && (await withLock(open.inode, () => open.content === content))) throw error;
			return undefined;
		}
	}

	async #readChanged(open: OpenFile, range: Range, isPolling: boolean): Promise<Uint8Array | undefined> {
		const { tree, inodes, invalidate } = this.#options;
		const { inode } = open;
		if (!("file" in open.content)) return undefined;
		const changed = () => fileError("ESTALE", `${inode.path} changed while it was being read`);
		if (!inodes.isAtPath(inode) || inode.seen === undefined) throw changed();
		// Nothing has been read from an empty file, so any version can follow it.
		if (open.content.state.size === 0) open.content = { state: inode.seen, file: tree.open(inode.path, inode.seen) };
		// Without samples it may have been rewritten, and must not be cut off at its old size.
		if (isPolling || inode.samples.length === 0) {
			const current = await tree.stat(inode.path);
			if (current.version !== inode.seen.version && !(await this.follow(inode, current))) throw changed();
			invalidate(inode);
		}
		const { state, file } = open.content;
		const { offset, length } = range;
		if (state.version !== inode.seen.version) throw changed();
		try {
			return buffered(open, range) ?? (await file.read(offset, length));
		} catch (error) {
			if (errnoOf(error) !== "ESTALE") throw error;
		}
		const wanted = Math.min(Math.max(length, BUFFER_BYTES), state.size - offset);
		const bytes = await tree.readUncached(inode.path, {
			version: state.version,
			offset,
			length: wanted,
			mayGrow: true,
		});
		if (bytes.length !== wanted || !(await this.#hasOnlyGrown(inode, state))) throw changed();
		inode.pages = undefined;
		open.buffer = { offset, bytes };
		return bytes.subarray(0, length);
	}

	async #hasOnlyGrown({ path, samples }: Inode, { version }: FileState): Promise<boolean> {
		const checks = (samples.length > 0 ? samples : [{ offset: 0, length: 0, checksum: 0 }]).map(
			async ({ checksum, ...range }) =>
				checksum === crc32(await this.#options.tree.readUncached(path, { version, ...range, mayGrow: true })),
		);
		try {
			return (await Promise.all(checks)).every(Boolean);
		} catch (error) {
			if (errnoOf(error) !== "ESTALE") throw error;
			return false;
		}
	}
}

function buffered({ buffer }: OpenFile, { offset, length }: Range): Uint8Array | undefined {
	if (buffer === undefined || offset < buffer.offset) return undefined;
	const bytes = buffer.bytes.subarray(offset - buffer.offset).subarray(0, length);
	return bytes.length === length ? bytes : undefined;
}
