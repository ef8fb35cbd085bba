/** Detects the programs on this machine that write a file which a mount stores too. */
import { execFile } from "node:child_process";
import { constants } from "node:fs";
import * as fs from "node:fs/promises";
import { keepAliveUntil, platform, realClock, wait } from "@skein/kernel";
import { fileError } from "../file-error.js";
import { findState, ignoring, readExactly, type Stats } from "./local-paths.js";

/** Linux refuses a read lease (F_SETLEASE) on a file that is open for writing. Node has no `fcntl`. */
const LEASE_SCRIPT = "sysopen(F, $ARGV[0], 2048) or exit 1; fcntl(F, 1024, 0) or exit($! == 11 ? 11 : 1)";

/** Undefined if that cannot be known: without Linux or Perl, or for another user's file. */
export async function hasWriter(path: string): Promise<boolean | undefined> {
	if (!platform.isLinux) return undefined;
	const failure = await new Promise<{ readonly code?: unknown } | null>((resolve) =>
		execFile("/usr/bin/perl", ["-e", LEASE_SCRIPT, path], { env: {}, timeout: 5_000 }, resolve),
	);
	return failure === null ? false : failure.code === 11 || undefined;
}

/** In WAL mode, SQLite coordinates through shared memory, so each side would discard the other's commits. @throws EBUSY */
export async function refuseOpenDatabase(target: string, where: string): Promise<void> {
	const memory = `${target.replace(/-(?:wal|shm)$/, "")}-shm`;
	const found = await findState(memory).catch(ignoring("ENAMETOOLONG"));
	if (found?.isFile() === true && (await hasWriter(memory)) === true)
		throw fileError("EBUSY", `${where} belongs to a SQLite database that is open in WAL mode at its source`);
}

/** How long a program that has opened a file just before its replacement gets to close it, in steps. */
const CLOSE_DELAYS_MS = [10, 100, 1_000];

/**
 * Runs `replace`, and then moves what programs have appended to the old file meanwhile to the new one. That changes its
 * version, so the next edit of the same working copy conflicts.
 *
 * @param replace must fail if the file has changed before it was called
 * @throws EIO if the old file was changed in another way, or is still open for writing
 */
export async function keepLateAppends(target: string, where: string, replace: () => Promise<Stats>): Promise<Stats> {
	// Windows cannot replace an open file.
	if (platform.isWindows) return replace();
	const flags = constants.O_NOFOLLOW | constants.O_NONBLOCK;
	await using old = await fs.open(target, flags).catch(ignoring("ENOENT", "EACCES"));
	if (old === undefined) return await replace();
	const before = await old.stat();
	const stored = await replace();
	// On NFS and FUSE, a replaced file may be gone although it is open.
	if ((await old.stat().catch(ignoring("ESTALE", "ENOENT")))?.nlink !== 0) return stored;
	let moved = before.size;
	const moveRest = async (): Promise<void> => {
		const rest = await readExactly(old, moved, Math.max(0, (await old.stat()).size - moved));
		if (rest.length > 0) await fs.appendFile(target, rest, { flag: flags | constants.O_WRONLY | constants.O_APPEND });
		moved += rest.length;
	};
	// At once, so that lines rarely change their order.
	await moveRest();
	const isOpen = async () => (await hasWriter(`/proc/${process.pid}/fd/${old.fd}`)) === true;
	const lost = () =>
		fileError(
			"EIO",
			`${where} was replaced just as a program at its source began to write it; that program's changes are lost`,
		);
	for (let step = 0; await isOpen(); step += 1) {
		if (step === CLOSE_DELAYS_MS.length) throw lost();
		await keepAliveUntil(wait(realClock, CLOSE_DELAYS_MS[step]!));
	}
	await moveRest();
	if (moved === before.size && (await old.stat()).mtimeMs !== before.mtimeMs) throw lost();
	return stored;
}
