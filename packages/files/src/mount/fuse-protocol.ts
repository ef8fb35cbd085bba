/** The numbers and layouts of the kernel's protocol for file systems, version 7.31. All numbers are little-endian. */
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

const HEADER = 40;
const ENTRY = 128;
const ATTRIBUTES = 88;

/** For this many seconds the kernel relies on what it was told about a file. */
const VALID = 1n;

/** The most bytes of one write. */
export const MAX_WRITE_BYTES = 1024 * 1024;

export interface ShownState extends FileState {
	/** Whether the file has changes that are not stored yet. They may be lost, so the kernel must not rely on them. */
	readonly isUnstored?: boolean;
}

export const NOTHING = new Uint8Array();

export interface Request {
	readonly op: number;
	readonly id: bigint;
	/** The number of the file or folder. The root is 1. */
	readonly inode: number;
	/** The thread that waits for the answer. 0 if it cannot be seen from here, or if nobody waits. */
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
		body: all.subarray(HEADER),
	};
}

export const nameIn = (body: Buffer, at = 0): string => body.toString("utf8", at, body.indexOf(0, at));

export const numberAt = (body: Buffer, at: number): number => Number(body.readBigUInt64LE(at));

export function answerHeader(id: bigint, length: number, error: number): Buffer {
	const header = Buffer.alloc(16);
	header.writeUInt32LE(16 + length, 0);
	header.writeInt32LE(-error, 4);
	header.writeBigUInt64LE(id, 8);
	return header;
}

/**
 * These flags allow several reads at the same time, lists of folders with the state of each entry, removing the
 * cached pages of a file that has changed, emptying a file as it is opened, and long writes.
 */
const FLAGS = 0x1 | 0x8 | 0x20 | 0x1000 | 0x2000 | 0x40000 | 0x400000;

export function initAnswer(body: Buffer): Buffer {
	const answer = Buffer.alloc(64);
	answer.writeUInt32LE(7, 0);
	answer.writeUInt32LE(31, 4);
	answer.writeUInt32LE(Math.min(body.readUInt32LE(8), 1024 * 1024), 8);
	answer.writeUInt32LE((body.readUInt32LE(12) & FLAGS) >>> 0, 12);
	answer.writeUInt16LE(32, 16);
	answer.writeUInt16LE(24, 18);
	answer.writeUInt32LE(MAX_WRITE_BYTES, 20);
	answer.writeUInt32LE(1, 24);
	// The pages of one read: 1 MiB.
	answer.writeUInt16LE(256, 28);
	return answer;
}

export interface Owner {
	readonly user: number;
	readonly group: number;
	readonly mayWrite: boolean;
}

/** In a mount that is only read, everybody who may enter it can read all files, and none can be run. */
export function modeOf({ kind, mode, link }: FileState, { mayWrite }: Owner): number {
	if (link !== undefined) return 0o777;
	if (mayWrite && mode !== undefined) return mode & 0o777;
	return (kind === "folder" ? 0o555 : 0o444) | (mayWrite ? 0o200 : 0);
}

/** The number for a kind in lists. In attributes, it stands before the rights. */
const kindOf = ({ kind, link }: FileState): number => (link === undefined ? KINDS[kind] : 10);
const KINDS = { file: 8, folder: 4, other: 0 } as const;

function writeAttributes(to: Buffer, at: number, inode: number, state: FileState, owner: Owner): void {
	const { kind, modified, link } = state;
	const size = link === undefined ? state.size : Buffer.byteLength(link);
	const isFolder = kind === "folder";
	to.writeBigUInt64LE(BigInt(inode), at);
	to.writeBigUInt64LE(BigInt(size), at + 8);
	to.writeBigUInt64LE(BigInt(Math.ceil(size / 512)), at + 16);
	const seconds = BigInt(Math.floor(modified / 1000));
	const rest = Math.floor(modified % 1000) * 1_000_000;
	for (let i = 0; i < 3; i += 1) {
		to.writeBigInt64LE(seconds, at + 24 + 8 * i);
		to.writeUInt32LE(rest, at + 48 + 4 * i);
	}
	to.writeUInt32LE(((kindOf(state) || KINDS.file) << 12) | modeOf(state, owner), at + 60);
	to.writeUInt32LE(isFolder ? 2 : 1, at + 64);
	to.writeUInt32LE(owner.user, at + 68);
	to.writeUInt32LE(owner.group, at + 72);
	to.writeUInt32LE(4096, at + 80);
}

export function attributesAnswer(inode: number, state: ShownState, owner: Owner): Buffer {
	const answer = Buffer.alloc(16 + ATTRIBUTES);
	answer.writeBigUInt64LE(state.isUnstored === true ? 0n : VALID, 0);
	writeAttributes(answer, 16, inode, state, owner);
	return answer;
}

export function entryAnswer(inode: number, state: ShownState, owner: Owner): Buffer {
	const answer = Buffer.alloc(ENTRY);
	answer.writeBigUInt64LE(BigInt(inode), 0);
	answer.writeBigUInt64LE(state.isUnstored === true ? 0n : VALID, 16);
	answer.writeBigUInt64LE(state.isUnstored === true ? 0n : VALID, 24);
	writeAttributes(answer, 40, inode, state, owner);
	return answer;
}

export interface ListedName {
	readonly name: string;
	/** The position of the next entry. */
	readonly next: number;
	/** Undefined if the kernel should ask for it only when somebody needs it. */
	readonly known: { readonly inode: number; readonly state: FileState } | undefined;
	readonly state: FileState;
}

/** How many bytes an entry of a folder takes. */
export const listedLength = (name: string): number => ENTRY + ((24 + Buffer.byteLength(name) + 7) & ~7);

export function listedEntry({ name, next, known, state }: ListedName, owner: Owner): Buffer {
	const entry = Buffer.alloc(listedLength(name));
	if (known !== undefined) entryAnswer(known.inode, known.state, owner).copy(entry);
	// With the number 0, the name would be hidden.
	entry.writeBigUInt64LE(BigInt(known?.inode ?? 2 ** 52), ENTRY);
	entry.writeBigUInt64LE(BigInt(next), ENTRY + 8);
	entry.writeUInt32LE(Buffer.byteLength(name), ENTRY + 16);
	entry.writeUInt32LE(kindOf(state), ENTRY + 20);
	entry.write(name, ENTRY + 24);
	return entry;
}

/** The kernel does not have to tell when a file that is only read is closed. */
export function openedAnswer(handle: number, { keepsPages = false, writes = false } = {}): Buffer {
	const answer = Buffer.alloc(16);
	answer.writeBigUInt64LE(BigInt(handle), 0);
	answer.writeUInt32LE((keepsPages ? 0x2 : 0) | (writes ? 0 : 0x20), 8);
	return answer;
}

export function writtenAnswer(length: number): Buffer {
	const answer = Buffer.alloc(8);
	answer.writeUInt32LE(length, 0);
	return answer;
}

/** @param free bytes */
export function spaceAnswer(free: number): Buffer {
	const answer = Buffer.alloc(80);
	for (const at of [0, 8, 16]) answer.writeBigUInt64LE(BigInt(Math.floor(free / 4096)), at);
	answer.writeUInt32LE(4096, 40);
	answer.writeUInt32LE(255, 44);
	answer.writeUInt32LE(4096, 48);
	return answer;
}
