/**
 * Drafts: the hidden temporary files through which local files are written atomically. This module fills them, sets
 * their permissions and owners, renames them, and removes abandoned ones.
 */
import { randomUUID } from "node:crypto";
import { constants } from "node:fs";
import * as fs from "node:fs/promises";
import { dirname, join } from "node:path";
import { type DraftPart, platform, realClock, SYNC_FLAG, syncFile } from "@skein/kernel";
import { fileError } from "../file-error.js";
import { copyAttributes } from "./copy-attributes.js";
import { codeOf, DRAFT_PREFIX, findState, ignoring, isDraft, type Stats, versionOf } from "./local-paths.js";

export interface DraftTicket {
	/** The name of the hidden file. */
	readonly name: string;
	/** Identifies that file after a rename. */
	readonly identity: string;
	readonly replaces: string | null;
	/** Permissions that are set only at the end, because they would prevent writing the parts. */
	readonly mode?: number;
	/** Whether the writer has changed the content of `replaces`, as a mount does, instead of writing a new file. */
	readonly isEdit?: boolean;
}

/**
 * @param current the file that is replaced
 * @param wanted the file's permissions. Default: those of the file that is replaced
 */
export async function createDraft(target: string, current: Stats | undefined, wanted?: number): Promise<DraftTicket> {
	// A program may continue to write after it has removed its own write permission.
	const mayChangeMode = wanted !== undefined && Number(current?.uid) === process.geteuid?.();
	if (current !== undefined && !mayChangeMode) await fs.access(target, constants.W_OK);
	const name = DRAFT_PREFIX + randomUUID();
	const mode = wanted ?? (current && Number(current.mode));
	const previous = current ?? previousOwnership(target);
	const path = join(dirname(target), name);
	const file = await fs.open(path, "wx", await initialMode(path, mode, previous));
	try {
		if (previous !== undefined && mode !== undefined && (previous === current || inheritsOwner(mode, previous)))
			await takeOwner(file, path, previous);
		if (current !== undefined) await copyAttributes(target, file.fd);
		if (mode !== undefined) await takeMode(file, path, (mode & 0o777) | 0o200);
		const created = await file.stat({ bigint: true });
		await sweepIfDue(dirname(target), Number(created.mtimeMs));
		const atEnd = mode !== undefined && (mode & 0o200) === 0 ? { mode } : {};
		return {
			name,
			identity: identityOf(created),
			replaces: current === undefined ? null : versionOf(current),
			...atEnd,
		};
	} catch (error) {
		await fs.rm(path, { force: true });
		throw error;
	} finally {
		await file.close();
	}
}

/**
 * A draft is private until it has its group and ACL, because whoever opens it can read what is written later. Where `takeMode` would
 * refuse, one that everybody may read starts with its mode instead.
 */
async function initialMode(path: string, mode: number | undefined, previous: Ownership | undefined): Promise<number> {
	if (mode === undefined) return 0o666;
	if (!platform.hasPermissionModel || (mode & 0o004) === 0) return 0o600;
	const hasOwnGroup = previous === undefined || Number(previous.gid) === process.getegid?.();
	return hasOwnGroup && (await mayBeSwapped(path)) ? (mode & 0o777) | 0o200 : 0o600;
}

/** Inode numbers are reused, so this includes the birth time. */
export const identityOf = ({ ino, birthtimeNs }: Stats): string => `${ino}-${birthtimeNs}`;

export function draftPath(target: string, { name }: DraftTicket): string {
	if (isDraft(name)) return join(dirname(target), name);
	throw fileError("EINVAL", "this is not the name of a file that is being written");
}

/** The name of a draft while it is copied into its file. No UUID ends with a dash. */
export const appliedPath = (draft: string): string => `${draft.slice(0, -1)}-`;

/** A draft that has not been written for this long was left by a program that has exited. */
const ABANDONED_AFTER_MS = 24 * 3_600_000;

/** Syncs the part to disk and returns the draft's size, or undefined if there is no draft. */
export async function writeInto(draft: string, part: DraftPart): Promise<number | undefined> {
	const file = await fs.open(draft, constants.O_WRONLY | constants.O_NOFOLLOW | SYNC_FLAG).catch(ignoring("ENOENT"));
	if (file === undefined) return undefined;
	try {
		await writeAll(file, part);
		await syncFile(file, "datasync");
		return (await file.stat()).size;
	} finally {
		await file.close();
	}
}

export async function writeAll(file: fs.FileHandle, { offset, bytes }: Omit<DraftPart, "index">): Promise<void> {
	for (let done = 0; done < bytes.length;)
		done += (await file.write(bytes, done, bytes.length - done, offset + done)).bytesWritten;
}

/** Returns false if the name of a new file is taken. A hard link detects that atomically, even across processes. */
export async function commitDraft(draft: string, target: string, isNew: boolean): Promise<boolean> {
	try {
		await (isNew ? fs.link(draft, target) : fs.rename(draft, target));
		return true;
	} catch (error) {
		if (codeOf(error) === "EEXIST") return false;
		// Some file systems have no hard links. Windows reports that as EISDIR.
		if (isNew && /^(?:EPERM|ENOTSUP|ENOSYS|EISDIR)$/.test(codeOf(error) ?? ""))
			return commitDraft(draft, target, false);
		throw error;
	}
}

/** When each directory was last swept for abandoned drafts. */
const swept = new Map<string, number>();

/** @param now by the file system's clock */
async function sweepIfDue(directory: string, now: number): Promise<void> {
	if (now - (swept.get(directory) ?? 0) < ABANDONED_AFTER_MS) return;
	if (swept.size >= 10_000) swept.clear();
	swept.set(directory, now);
	await removeDrafts(directory, now - ABANDONED_AFTER_MS);
}

/** Removes the drafts that were last written before this time. One that cannot be removed does not affect writers. */
export async function removeDrafts(directory: string, before: number): Promise<void> {
	for (const name of (await fs.readdir(directory).catch(() => [])).filter(isDraft)) {
		const changed = (await findState(join(directory, name)))?.mtimeMs ?? before;
		if (Number(changed) < before) await fs.unlink(join(directory, name)).catch(() => undefined);
	}
}

type Ownership = Pick<Stats, "uid" | "gid" | "mode">;

/** Sets the mode, if the operating system permits it. */
export async function takeMode(file: fs.FileHandle, path: string, mode: number): Promise<void> {
	if (!platform.hasPermissionModel) return file.chmod(mode).catch(ignoring("EPERM", "ENOTSUP"));
	const own = await file.stat();
	if ((own.mode & 0o777) === mode) return;
	if (await mayBeSwapped(path, own.uid)) {
		const why = "other users may replace files there, and under --permission a mode cannot be set safely then";
		throw fileError("EACCES", `${dirname(path)}: ${why}; make the directory writable only for this user`);
	}
	await fs.chmod(path, mode).catch(ignoring("EPERM", "ENOTSUP"));
}

/** Whether another user could put a link in the file's place, whose target `chmod` would change. @param owner default: a trusted one */
async function mayBeSwapped(path: string, owner = 0): Promise<boolean> {
	if (platform.isWindows) return false;
	const directory = await fs.stat(dirname(path));
	const isTrusted = (uid: number): boolean => uid === 0 || uid === process.geteuid!();
	const isProtected = (directory.mode & 0o022) === 0 || ((directory.mode & 0o1000) !== 0 && isTrusted(owner));
	return !(isTrusted(directory.uid) && isProtected);
}

/** Sets the owner, if the operating system permits it. */
function takeOwner(file: fs.FileHandle, path: string, { uid, gid }: Ownership): Promise<void> {
	const ids = [Number(uid), Number(gid)] as const;
	const changed = platform.hasPermissionModel ? fs.lchown(path, ...ids) : file.chown(...ids);
	return changed.catch(ignoring("EPERM", "EINVAL", "ENOTSUP"));
}

/**
 * Whether a file with this mode inherits the owner of the file that it replaces. Programs in a mount cannot see or set
 * owners, so they cannot preserve them as `sed -i` and editors do elsewhere. They do preserve the mode. A private file
 * with a different mode keeps its owner, so that it gets no new readers.
 */
const inheritsOwner = (mode: number, replaced: Ownership): boolean =>
	(mode & 0o004) !== 0 || (mode & 0o777) === (Number(replaced.mode) & 0o777);

/** Gives a file the owner of the one that it replaces before `rename` runs, and restores its owner if that fails. */
export async function renameWithOwner(path: string, replaced: Ownership, rename: () => Promise<void>): Promise<void> {
	const flags = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK;
	// A file that this process may not read is private.
	const file = await fs.open(path, flags).catch(ignoring("EACCES"));
	if (file === undefined) return rename();
	try {
		const own = await file.stat({ bigint: true });
		const isSame = own.uid === replaced.uid && own.gid === replaced.gid;
		if (isSame || !inheritsOwner(Number(own.mode), replaced)) return await rename();
		await takeOwner(file, path, replaced);
		await rename().catch(async (error) => {
			await takeOwner(file, path, own);
			throw error;
		});
	} finally {
		await file.close();
	}
}

/** A program that keeps a backup renames the file first, and creates the new one within this time. */
const RENAME_MEMORY_MS = 60_000;

/** The ownership of recently renamed files, by their previous real paths, oldest first. */
const renamed = new Map<string, { readonly ownership: Ownership; readonly until: number }>();

export function recordRename(path: string, { uid, gid, mode }: Ownership): void {
	const now = realClock.now();
	renamed.delete(path);
	for (const [earlier, { until }] of renamed) {
		if (until > now) break;
		renamed.delete(earlier);
	}
	renamed.set(path, { ownership: { uid, gid, mode }, until: now + RENAME_MEMORY_MS });
}

/** Undefined unless a file with this path has just been renamed. */
export function previousOwnership(path: string): Ownership | undefined {
	const found = renamed.get(path);
	return found !== undefined && found.until > realClock.now() ? found.ownership : undefined;
}
