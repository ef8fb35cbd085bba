/** Detects the programs on this machine that write a file which a mount stores too. */
import { constants } from "node:fs";
import * as fs from "node:fs/promises";
import { keepAliveUntil, platform, realClock, wait } from "@skein/kernel";
import { fileError } from "../file-error.js";
import { codeOf, findState, ignoring, readExactly, type Stats } from "./local-paths.js";

/** Linux refuses a read lease (F_SETLEASE) on a file that is open for writing. Node has no `fcntl`. */
const LEASE_SCRIPT =
	"sysopen(F, $ARGV[0], 2048) or print($!), exit 1; fcntl(F, 1024, 0) or $! == 11 ? exit 11 : (print($!), exit 1)";
const LEASE_TIMEOUT_MS = 5_000;

/** Bounds the memory and the output of a node that can never detect writers. */
const MAX_WARNINGS = 100;
const warned = new Set<string>();

/** False also if that cannot be known: without Linux or Perl, or for another user's file. */
export const hasWriter = async (path: string): Promise<boolean> => (await detectWriter(path)) === true;

/** Returns whether a program has the file open for writing, or the reason why that is unknown. */
function detectWriter(path: string): Promise<boolean | string> {
	if (!platform.isLinux) return Promise.resolve("detecting writers needs Linux");
	return new Promise<boolean | string>((resolve) => {
		const { execFile } = process.getBuiltinModule("node:child_process");
		execFile("/usr/bin/perl", ["-e", LEASE_SCRIPT, path], { env: {}, timeout: LEASE_TIMEOUT_MS }, (failure, stdout) => {
			if (failure === null || failure.code === 11) resolve(failure !== null);
			else if (failure.killed === true) resolve(`the check for writers timed out after ${LEASE_TIMEOUT_MS / 1000} s`);
			else if (stdout === "")
				resolve(`/usr/bin/perl, which detects writers, failed (${failure.code ?? failure.signal})`);
			else resolve(`a lease on the file was refused (${stdout}); it needs ownership or CAP_LEASE, and a local disk`);
		});
	}).catch((error: unknown) => {
		// `process.permission.has` cannot tell, because it also says no under `--permission-audit`.
		if (codeOf(error) === "ERR_ACCESS_DENIED") return "detecting writers needs --allow-child-process";
		throw error;
	});
}

function warnOfUnknownWriters(target: string, where: string, cause: string): void {
	if (warned.has(target) || warned.size >= MAX_WARNINGS) return;
	warned.add(target);
	process.emitWarning(
		`${where} was replaced without a check for programs that are writing it, because ${cause}. If one has it open, what it writes from now on is lost; make it reopen the file`,
		"SkeinWarning",
	);
}

/** In WAL mode, SQLite coordinates through shared memory, so each side would discard the other's commits. @throws EBUSY */
export async function refuseOpenDatabase(target: string, where: string): Promise<void> {
	const memory = `${target.replace(/-(?:wal|shm)$/, "")}-shm`;
	const found = await findState(memory).catch(ignoring("ENAMETOOLONG"));
	if (found?.isFile() === true && (await hasWriter(memory)))
		throw fileError("EBUSY", `${where} belongs to a SQLite database that is open in WAL mode at its source`);
}

/** How long a program that has opened a file just before its replacement gets to close it, in steps. */
const CLOSE_DELAYS_MS = [10, 100, 1_000];

/**
 * Runs `replace`, and then moves what programs have appended to the old file meanwhile to the new one. That changes its
 * version, so the next edit of the same working copy conflicts. Warns once for each file whose writers cannot be detected.
 *
 * @param replace must fail if the file has changed before it was called
 * @throws EIO if the old file was changed in another way, or is still open for writing
 */
export async function keepLateAppends(target: string, where: string, replace: () => Promise<Stats>): Promise<Stats> {
	// Windows cannot replace an open file.
	if (platform.isWindows) return replace();
	const flags = constants.O_NOFOLLOW | constants.O_NONBLOCK;
	await using old = await fs.open(target, flags).catch(ignoring("ENOENT", "EACCES"));
	const before = await old?.stat();
	const stored = await replace();
	if (old === undefined || before === undefined) {
		warnOfUnknownWriters(target, where, "it could not be opened for reading");
		return stored;
	}
	const isOpen = async (): Promise<boolean> => {
		const found = await detectWriter(`/proc/${process.pid}/fd/${old.fd}`);
		if (typeof found === "string") warnOfUnknownWriters(target, where, found);
		return found === true;
	};
	// On NFS and FUSE, a replaced file may be gone although it is open.
	if ((await old.stat().catch(ignoring("ESTALE", "ENOENT")))?.nlink !== 0) {
		// Only for its warning: what is written to a file that still has a name, or is gone, cannot be moved.
		await isOpen();
		return stored;
	}
	let moved = before.size;
	const moveRest = async (): Promise<void> => {
		const rest = await readExactly(old, moved, Math.max(0, (await old.stat()).size - moved));
		if (rest.length > 0) await fs.appendFile(target, rest, { flag: flags | constants.O_WRONLY | constants.O_APPEND });
		moved += rest.length;
	};
	// At once, so that lines rarely change their order.
	await moveRest();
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
