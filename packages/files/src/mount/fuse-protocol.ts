/** The opcodes and message layouts of the FUSE protocol, version 7.31. All numbers are little-endian. */
import type { FileState } from "@skein/kernel";

export const Op = {
	lookup: 1,
	forget: 2,
	getattr: 3,
	setattr: 4,
	readlink: 5,
	symlink: 6,
	mknod: 8,
	mkdir: 9,
	unlink: 10,
	rmdir: 11,
	rename: 12,
	link: 13,
	open: 14,
	read: 15,
	write: 16,
	statfs: 17,
	release: 18,
	fsync: 20,
	flush: 25,
	init: 26,
	opendir: 27,
	releasedir: 29,
	create: 35,
	interrupt: 36,
	destroy: 38,
	forgetMany: 42,
	readdirplus: 44,
} as const;

const HEADER_BYTES = 40;
const ENTRY_BYTES = 128;
const ATTRIBUTES_BYTES = 88;

/** How long the kernel may cache an entry or its attributes. */
const CACHE_TTL_SECONDS = 1n;

export const MAX_WRITE_BYTES = 1024 * 1024;

export interface VisibleState extends FileState {
	/**
	 * Whether the file has changes that are not stored yet. They may be lost, so the kernel must not cache this state.
	 */
	readonly isDirty?: boolean;
}

export const EMPTY_REPLY = new Uint8Array();

export interface Request {
	readonly op: number;
	readonly id: bigint;
	/** The inode number. The root is 1. */
	readonly inode: number;
	/** The thread that waits for the reply. 0 if it is not visible from here, or if no thread waits. */
	readonly thread: number;
	/** The user of that thread. */
	readonly user: number;
	/** The bytes after the header. */
	readonly body: Buffer;
}

export function readRequest(bytes: Uint8Array): Request {
	const all = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
	return {
		op: all.readUInt32LE(4),
		id: all.readBigUInt64LE(8),
		inode: Number(all.readBigUInt64LE(16)),
		thread: all.readUInt32LE(32),
		user: all.readUInt32LE(24),
		body: all.subarray(HEADER_BYTES),
	};
}

export const nameIn = (body: Buffer, at = 0): string => body.toString("utf8", at, body.indexOf(0, at));

export const numberAt = (body: Buffer, at: number): number => Number(body.readBigUInt64LE(at));

export function replyHeader(id: bigint, length: number, error: number): Buffer {
	const header = Buffer.alloc(16);
	header.writeUInt32LE(16 + length, 0);
	header.writeInt32LE(-error, 4);
	header.writeBigUInt64LE(id, 8);
	return header;
}

/**
 * FUSE_ASYNC_READ, FUSE_ATOMIC_O_TRUNC, FUSE_BIG_WRITES, FUSE_AUTO_INVAL_DATA, FUSE_DO_READDIRPLUS,
 * FUSE_PARALLEL_DIROPS, FUSE_MAX_PAGES and FUSE_INIT_EXT.
 */
const INIT_FLAGS = 0x1 | 0x8 | 0x20 | 0x1000 | 0x2000 | 0x40000 | 0x400000 | 0x40000000;

export function initReply(body: Buffer): Buffer {
	const reply = Buffer.alloc(64);
	reply.writeUInt32LE(7, 0);
	reply.writeUInt32LE(31, 4);
	reply.writeUInt32LE(Math.min(body.readUInt32LE(8), 1024 * 1024), 8);
	reply.writeUInt32LE((body.readUInt32LE(12) & INIT_FLAGS) >>> 0, 12);
	reply.writeUInt16LE(32, 16);
	reply.writeUInt16LE(24, 18);
	reply.writeUInt32LE(MAX_WRITE_BYTES, 20);
	reply.writeUInt32LE(1, 24);
	// The pages of one read: 1 MiB.
	reply.writeUInt16LE(256, 28);
	// FUSE_DIRECT_IO_ALLOW_MMAP, which Linux has since 6.6.
	if (body.length >= 20) reply.writeUInt32LE(body.readUInt32LE(16) & 0x10, 32);
	return reply;
}

export interface Owner {
	readonly user: number;
	readonly group: number;
	readonly mayWrite: boolean;
}

/** In a read-only mount, every user with access can read all files, and no file is executable. */
export function modeOf({ kind, mode, link }: FileState, { mayWrite }: Owner): number {
	if (link !== undefined) return 0o777;
	if (mayWrite && mode !== undefined) return mode & 0o777;
	return (kind === "folder" ? 0o555 : 0o444) | (mayWrite ? 0o200 : 0);
}

/** The `d_type` of a directory entry. In a mode, the same number precedes the permission bits. */
const kindOf = ({ kind, link }: FileState): number => (link === undefined ? KINDS[kind] : 10);
const KINDS = { file: 8, folder: 4, other: 0 } as const;

function writeAttributes(to: Buffer, at: number, inode: number, state: FileState, owner: Owner): void {
	const { kind, modified, link } = state;
	const size = link === undefined ? state.size : Buffer.byteLength(link);
	const isDirectory = kind === "folder";
	to.writeBigUInt64LE(BigInt(inode), at);
	to.writeBigUInt64LE(BigInt(size), at + 8);
	to.writeBigUInt64LE(BigInt(Math.ceil(size / 512)), at + 16);
	const seconds = BigInt(Math.floor(modified / 1000));
	const rest = Math.floor(modified - Number(seconds) * 1000) * 1_000_000;
	for (let i = 0; i < 3; i += 1) {
		to.writeBigInt64LE(seconds, at + 24 + 8 * i);
		to.writeUInt32LE(rest, at + 48 + 4 * i);
	}
	to.writeUInt32LE(((kindOf(state) || KINDS.file) << 12) | modeOf(state, owner), at + 60);
	to.writeUInt32LE(isDirectory ? 2 : 1, at + 64);
	to.writeUInt32LE(owner.user, at + 68);
	to.writeUInt32LE(owner.group, at + 72);
	to.writeUInt32LE(4096, at + 80);
}

export function attributesReply(inode: number, state: VisibleState, owner: Owner): Buffer {
	const reply = Buffer.alloc(16 + ATTRIBUTES_BYTES);
	reply.writeBigUInt64LE(state.isDirty === true ? 0n : CACHE_TTL_SECONDS, 0);
	writeAttributes(reply, 16, inode, state, owner);
	return reply;
}

export function entryReply(inode: number, state: VisibleState, owner: Owner): Buffer {
	const reply = Buffer.alloc(ENTRY_BYTES);
	reply.writeBigUInt64LE(BigInt(inode), 0);
	reply.writeBigUInt64LE(state.isDirty === true ? 0n : CACHE_TTL_SECONDS, 16);
	reply.writeBigUInt64LE(state.isDirty === true ? 0n : CACHE_TTL_SECONDS, 24);
	writeAttributes(reply, 40, inode, state, owner);
	return reply;
}

export interface DirectoryEntry {
	readonly name: string;
	/** The position of the next entry. */
	readonly next: number;
	/** Undefined if the kernel should look it up on demand. */
	readonly known: { readonly inode: number; readonly state: FileState } | undefined;
	readonly state: FileState;
}

/** The size of a directory entry in bytes. */
export const direntLength = (name: string): number => ENTRY_BYTES + ((24 + Buffer.byteLength(name) + 7) & ~7);

export function encodeDirent({ name, next, known, state }: DirectoryEntry, owner: Owner): Buffer {
	const entry = Buffer.alloc(direntLength(name));
	if (known !== undefined) entryReply(known.inode, known.state, owner).copy(entry);
	// An entry with inode number 0 would be hidden.
	entry.writeBigUInt64LE(BigInt(known?.inode ?? 2 ** 52), ENTRY_BYTES);
	entry.writeBigUInt64LE(BigInt(next), ENTRY_BYTES + 8);
	entry.writeUInt32LE(Buffer.byteLength(name), ENTRY_BYTES + 16);
	entry.writeUInt32LE(kindOf(state), ENTRY_BYTES + 20);
	entry.write(name, ENTRY_BYTES + 24);
	return entry;
}

/** A file that is open only for reading gets FOPEN_NOFLUSH, so that closing it sends no flush request. */
export function openReply(handle: number, { keepsPages = false, writes = false, isDirect = false } = {}): Buffer {
	const reply = Buffer.alloc(16);
	reply.writeBigUInt64LE(BigInt(handle), 0);
	reply.writeUInt32LE((isDirect ? 0x1 : 0) | (keepsPages ? 0x2 : 0) | (writes ? 0 : 0x20), 8);
	return reply;
}

/** The handle in a reply that ends with an `openReply`. */
export const handleIn = (reply: Uint8Array): number => numberAt(Buffer.from(reply.subarray(-16)), 0);

/** The length of a write with FUSE_WRITE_CACHE, by which the kernel passes on changes to mapped memory. Otherwise 0. */
export const mappedBytesOf = ({ op, body }: Request): number =>
	op === Op.write && (body.readUInt32LE(20) & 0x1) !== 0 ? body.readUInt32LE(16) : 0;

export function writeReply(length: number): Buffer {
	const reply = Buffer.alloc(8);
	reply.writeUInt32LE(length, 0);
	return reply;
}

/** @param free in bytes */
export function statfsReply(free: number): Buffer {
	const reply = Buffer.alloc(80);
	for (const at of [0, 8, 16]) reply.writeBigUInt64LE(BigInt(Math.floor(free / 4096)), at);
	reply.writeUInt32LE(4096, 40);
	reply.writeUInt32LE(255, 44);
	reply.writeUInt32LE(4096, 48);
	return reply;
}

/** FUSE_NOTIFY_INVAL_INODE for the attributes alone. Invalidating pages would wait for the reads in flight. */
export const invalidation = (inode: number): Uint8Array[] => [
	replyHeader(0n, 24, -2),
	new Uint8Array(BigInt64Array.of(BigInt(inode), -1n, 0n).buffer),
];

/** The states of the reader thread, which it shares with the main thread. */
export const Reader = {
	starting: 0,
	serving: 1,
	/** It fails all requests, until a statfs of this process shows that the mount is still at its path. */
	probing: 2,
	found: 3,
	/** The mount is not at its path, so the next request ends the thread. */
	detached: 4,
	ended: 5,
} as const;
