/**
 * Stores an edit in the existing file, if a rename would cut off programs on this machine that have it open. All other
 * drafts replace their file, which is atomic.
 *
 * E1  a file that a program is known to have open for writing keeps its inode.
 * E2  what that program appends meanwhile is not overwritten by an append, or by a later edit of the same working copy.
 * E3  a draft has another name while it is applied. So a retry knows whether it is untouched, begun or done.
 */

import { constants } from "node:fs";
import * as fs from "node:fs/promises";
import { crc32 } from "node:zlib";
import { type DraftPart, keepAliveUntil, realClock, SYNC_FLAG, syncFile, wait } from "@skein/kernel";
import { fileError, writeConflict } from "../file-error.js";
import { appliedPath, type DraftTicket, takeMode, writeAll } from "./local-drafts.js";
import { ignoring, isSameFile, readExactly, type Stats, versionOf } from "./local-paths.js";
import { hasWriter } from "./local-writers.js";

export interface Edit extends DraftTicket {
	readonly draft: string;
	readonly target: string;
	readonly last: DraftPart;
	/** Names the file in errors. */
	readonly where: string;
}

interface OpenEdit extends Edit {
	readonly from: fs.FileHandle;
	readonly file: fs.FileHandle;
	readonly before: Stats;
	readonly size: number;
	/** Whether the draft starts with the whole file. */
	readonly isAppend: boolean;
}

const CHUNK_BYTES = 1024 * 1024;

/** Up to this size, every append is made in place, for readers such as `tail -f`. That writes the new bytes twice. */
const MAX_FOLLOWED_BYTES = 64 * 1024 * 1024;

/** Returns the stored state, or undefined if the file is left to a rename. The caller holds the file's lock. */
export async function editInPlace(edit: Edit): Promise<Stats | undefined> {
	const { draft, target, replaces, last, where } = edit;
	const size = last.offset + last.bytes.length;
	await using file = await open(target, constants.O_RDONLY | constants.O_NONBLOCK).catch(ignoring("ENOENT", "EACCES"));
	const before = await file?.stat({ bigint: true });
	if (file === undefined || before === undefined || !isSameFile(replaces ?? "", versionOf(before))) return undefined;
	// New content must not inherit setuid or setgid.
	if ((before.mode & 0o6000n) !== 0n) return undefined;
	const isUnchanged = versionOf(before) === replaces;
	await using untouched = await open(draft, constants.O_RDONLY).catch(ignoring("ENOENT"));
	await using begun = await open(appliedPath(draft), constants.O_RDONLY).catch(ignoring("ENOENT"));
	const from = untouched ?? begun;
	if (from === undefined) {
		const isDone = !isUnchanged && (await read(file, last.offset, last.bytes.length)).equals(last.bytes);
		return isDone ? withSize(before, size) : undefined;
	}
	if (from === untouched && !isUnchanged) return undefined;
	const mustKeep = async () => from === begun || (await hasWriter(target));
	const mayBeFollowed = size <= MAX_FOLLOWED_BYTES && before.nlink === 1n;
	if (!mayBeFollowed && !(await mustKeep())) return undefined;
	const isAppend = before.size <= size && (await haveSameStart(from, file, Number(before.size)));
	const opened = { ...edit, from, file, before, size, isAppend };
	if (mayBeFollowed && !(isAppend && (await hasSpace(opened))) && !(await mustKeep())) return undefined;
	if (!isUnchanged && !isAppend)
		throw fileError("EIO", `${where} may be partly written, because its node stopped while it was being stored`);
	if (!isAppend && !(await hasBase(opened))) throw writeConflict(where);
	return await apply(opened);
}

/** A write to mapped memory need not change the version. */
async function hasBase({ file, last: { base }, before }: OpenEdit): Promise<boolean> {
	if (base === undefined) return true;
	let checksum = 0;
	for (const [at, length] of chunks(0, Math.min(base.length, Number(before.size))))
		checksum = crc32(await read(file, at, length), checksum);
	return checksum === base.checksum;
}

async function haveSameStart(one: fs.FileHandle, other: fs.FileHandle, bytes: number): Promise<boolean> {
	for (const [at, length] of chunks(0, bytes))
		if (!(await read(one, at, length)).equals(await read(other, at, length))) return false;
	return true;
}

async function hasSpace({ target, before, size }: OpenEdit): Promise<boolean> {
	const disk = await fs.statfs(target).catch(ignoring("ENOSYS", "ENOTSUP"));
	return disk === undefined || disk.blocks === 0 || size - Number(before.size) <= disk.bavail * disk.bsize;
}

async function apply(edit: OpenEdit): Promise<Stats | undefined> {
	const { draft, target, from, file, before, size, where } = edit;
	// A running program and a read-only file can only be replaced.
	await using writer = await open(target, constants.O_WRONLY | SYNC_FLAG).catch(ignoring("ETXTBSY", "EACCES"));
	if (writer === undefined) return undefined;
	if (!(await hasSpace(edit))) throw fileError("ENOSPC", `${where}: the disk is full`);
	await using appender = await open(target, constants.O_WRONLY | constants.O_APPEND | SYNC_FLAG);
	await fs.rename(draft, appliedPath(draft)).catch(ignoring("ENOENT"));
	const isUnchanged = async (one = writer) => versionOf(await one.stat({ bigint: true })) === versionOf(before);
	if (!(await isUnchanged()) || !(await isUnchanged(appender))) throw writeConflict(where);
	// The size changes first, so that a disk that fills up leaves the old bytes intact.
	if (size < before.size) await writer.truncate(size);
	for (const [at, length] of chunks(Number(before.size), size)) await appender.appendFile(await read(from, at, length));
	for (const [offset, length] of chunks(0, edit.isAppend ? 0 : Math.min(size, Number(before.size)))) {
		const bytes = await read(from, offset, length);
		if (!bytes.equals(await read(file, offset, length))) await writeAll(writer, { offset, bytes });
	}
	// Every store needs a new time and version, and the clocks of file systems are coarse.
	for (let delay = 2; delay <= 2048 && (await isUnchanged()); delay *= 4) {
		await (size === 0 ? writer.truncate(0) : writeAll(writer, { offset: 0, bytes: await read(from, 0, 1) }));
		await keepAliveUntil(wait(realClock, delay));
	}
	const mode = (edit.mode ?? (await from.stat()).mode) & 0o777;
	if (mode !== (Number(before.mode) & 0o777)) await takeMode(writer, target, mode);
	const after = await writer.stat({ bigint: true });
	await syncFile(writer, "datasync");
	await fs.rm(appliedPath(draft), { force: true });
	return withSize(after, size);
}

/** E2. If another program has appended too, this is a version that the file does not have, so the next edit conflicts. */
export const withSize = (found: Stats, size: number): Stats => Object.assign(found, { size: BigInt(size) });

const open = (path: string, flags: number): Promise<fs.FileHandle> => fs.open(path, flags | constants.O_NOFOLLOW);

async function read(file: fs.FileHandle, offset: number, length: number): Promise<Buffer> {
	const { buffer, byteLength } = await readExactly(file, offset, length);
	return Buffer.from(buffer, 0, byteLength);
}

function* chunks(start: number, end: number): Generator<[offset: number, length: number]> {
	for (let at = start; at < end; at += CHUNK_BYTES) yield [at, Math.min(CHUNK_BYTES, end - at)];
}
