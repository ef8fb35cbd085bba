/** Saves the files that a mount could not store. It uses blocking calls, so that it also works while the process exits. */
import { appendFileSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { homedir, tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { isWithin } from "./inodes.js";

export interface RecoveryOptions {
	readonly folder?: string | undefined;
	readonly mountPoint: string;
}

export interface UnstoredFile {
	/** Its path in the mount. */
	readonly path: string;
	chunks(): Iterable<Uint8Array>;
}

/**
 * Copies a file into a new private directory below the recovery directory, or else below `TMPDIR`. It yields after
 * each chunk, and returns the part of a message that says where the content is.
 */
export function* saveForRecovery(file: UnstoredFile, options: RecoveryOptions): Generator<void, string> {
	const failures: string[] = [];
	for (const findParent of [() => recoveryFolder(options), tmpdir]) {
		try {
			return [`its content is saved as ${yield* saveBelow(findParent(), file)}`, ...failures].join("; ");
		} catch (error) {
			failures.push((error as Error).message);
		}
	}
	return `its changes are lost, because they could not be saved either: ${failures.join("; ")}`;
}

function recoveryFolder({ folder, mountPoint }: RecoveryOptions): string {
	const written = folder ?? join(process.env.XDG_STATE_HOME || "~/.local/state", "skein", "recovery");
	const path = resolve(written.replace(/^~(?=$|\/)/, () => homedir()));
	// This thread would wait for its own reply.
	if (isWithin(path, mountPoint)) throw new Error(`the recovery directory ${path} must be outside the mount`);
	return path;
}

function* saveBelow(parent: string, file: UnstoredFile): Generator<void, string> {
	mkdirSync(parent, { recursive: true, mode: 0o700 });
	const own = mkdtempSync(join(parent, "skein-unstored-"));
	const [partial, saved] = [join(own, ".skein-partial"), join(own, file.path)];
	try {
		for (const chunk of file.chunks()) yield appendFileSync(partial, chunk);
		writeFileSync(partial, new Uint8Array(), { flag: "a", flush: true });
		mkdirSync(dirname(saved), { recursive: true });
		renameSync(partial, saved);
		return saved;
	} catch (error) {
		rmSync(own, { recursive: true, force: true });
		throw error;
	}
}
