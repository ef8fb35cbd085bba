/**
 * Stores states as files. Each name has a directory with one file, whose name is the revision.
 *
 * F1  a state is written to a temporary file, and then linked under its revision. So a file is always complete.
 * F2  the previous revision is removed afterwards. If a killed process has left several, the last one counts.
 * F3  a save or delete resolves only when the file and its name are on the disk. Under `--permission` the name may not be, with a warning.
 * F4  a revision is never reused, or a writer that knew the deleted state would overwrite the new one. So a new state starts above the highest
 *     revision that was deleted in the store, which is the name of an empty file in the directory `.deleted`.
 * F5  a writer creates a claim, removes all other claims, checks the revision, and then commits in one step that fails without its claim. A save
 *     links the claim, which is its temporary file. A delete moves the state into the claim, which is a directory. So nobody writes between
 *     the check and the commit, and nobody waits for a writer that was killed.
 * F6  a full disk has no space for a directory, so a delete then goes without a claim. If a save races with it, both may report a conflict
 *     although the state is deleted.
 * F7  a delete that is killed after its commit leaves the state in its claim. The next load, save or delete of the name removes it.
 * F8  `close` waits for the writes in flight, and later ones are refused. So the directory can be removed or copied afterwards.
 * F9  the number of open files is bounded, however many actors load or save at once. A load that finds no state waits for no other.
 */
import { randomUUID } from "node:crypto";
import { existsSync } from "node:fs";
import { link, mkdir, readdir, readFile, rename, writeFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import {
	backoff,
	type Clock,
	DescriptorSlots,
	keepAliveUntil,
	realClock,
	realRandom,
	retryWhileOpen,
	SkeinError,
	type StateStore,
	type StoredState,
	syncDirectory,
	wait,
	waitAtMost,
	withJitter,
} from "@skein/kernel";
import { RESPONSE_TIMEOUT_MS } from "@skein/kernel/database-client";
import {
	createDirectory,
	ignoreGone,
	isCode,
	isGone,
	namesIn,
	remove,
	removeIfEmpty,
	removeRevision,
	revisionsIn,
	revisionsOf,
	syncUnlessDeleted,
	writeAndSync,
} from "./state-files.js";

const DELETED_DIRECTORY = ".deleted";
const CLAIM_PREFIX = "claim-";
/** The name of a deleted state in the claim. */
const DELETED_STATE_FILE = "deleted";
/** The delays add up to about 4 s. */
const MAX_ATTEMPTS = 20;
const MAX_DELAY_MS = 500;
/** For loads, and as many for writes. Node's thread pool runs only four operations at a time. */
const MAX_CONCURRENT = 32;

export function openFileStore(root: string, clock: Clock = realClock): StateStore {
	const writes = new Set<Promise<unknown>>();
	const [readers, writers] = [new DescriptorSlots(MAX_CONCURRENT), new DescriptorSlots(MAX_CONCURRENT)];
	let isClosed = false;
	const write = <T>(start: () => Promise<T>): Promise<T> => {
		if (isClosed) return Promise.reject(new SkeinError("SKEIN_RUNTIME_CLOSED", `the actor store in ${root} is closed`));
		const written = writers.use(start).finally(() => writes.delete(written));
		writes.add(written);
		return written;
	};
	return {
		load: (name) => load(join(root, name), readers),
		save: (name, bytes, revision) => write(() => save(join(root, name), bytes, revision)),
		delete: (name, revision) => write(() => deleteState(join(root, name), revision)),
		async *names() {
			const entries = await readdir(root, { withFileTypes: true }).catch((error: unknown) => {
				if (isCode(error, "ENOENT")) return [];
				throw error;
			});
			for (const entry of entries) if (entry.isDirectory() && entry.name !== DELETED_DIRECTORY) yield entry.name;
		},
		async close() {
			isClosed = true;
			if (await waitAtMost(clock, RESPONSE_TIMEOUT_MS, Promise.allSettled(writes))) return;
			const message = `the actor store in ${root} has not finished its writes within ${RESPONSE_TIMEOUT_MS / 1_000} s, and is closed without them; check that disk`;
			process.emitWarning(message, { type: "SkeinWarning" });
		},
	};
}

async function load(directory: string, readers: DescriptorSlots): Promise<StoredState | undefined> {
	for (;;) {
		const revision = await currentRevision(directory);
		if (revision === 0) return undefined;
		try {
			const read = () => retryWhileOpen(() => readFile(join(directory, String(revision))));
			return { bytes: await readers.use(read), revision };
		} catch (error) {
			// A newer file has replaced it.
			if (!isCode(error, "ENOENT")) throw error;
		}
	}
}

/** Resolves with 0 if there is no state, after it has removed what a killed delete has left (F7). */
async function currentRevision(directory: string): Promise<number> {
	const names = await namesIn(directory);
	const revision = revisionsOf(names).at(-1);
	if (revision !== undefined) return revision;
	for (const name of names) {
		if (!name.startsWith(CLAIM_PREFIX) || !existsSync(join(directory, name, DELETED_STATE_FILE))) continue;
		await remove(join(directory, name)).catch((error: unknown) => {
			// A reader needs no right to write.
			if (!isCode(error, "EROFS", "EACCES", "EPERM")) throw error;
		});
		await removeIfEmpty(directory);
	}
	return 0;
}

async function save(directory: string, bytes: Uint8Array, revision: number): Promise<number | undefined> {
	const write = (claim: string) => writeAndSync(directory, claim, bytes);
	const saved = await withClaim(directory, revision, write, (claim) => linkNext(claim, revision));
	if (saved === undefined) return undefined;
	await Promise.all([syncUnlessDeleted(directory), revision === 0 && syncDirectory(dirname(directory))]);
	for (const one of saved.older) await removeRevision(directory, one);
	return saved.next;
}

/** Resolves with undefined after a conflict with 0.3.0, which ignores claims. */
async function linkNext(claim: string, revision: number): Promise<{ next: number; older: number[] } | undefined> {
	const directory = dirname(claim);
	const next = (revision || ((await revisionsIn(join(dirname(directory), DELETED_DIRECTORY))).at(-1) ?? 0)) + 1;
	try {
		await retryWhileOpen(() => link(claim, join(directory, String(next))));
	} catch (error) {
		if (isCode(error, "EEXIST")) return undefined;
		throw error;
	}
	const revisions = await revisionsIn(directory);
	const isUndisturbed =
		revisions.at(-1) === next && (revision === 0 ? revisions.length === 1 : revisions.includes(revision));
	// A writer that has removed the claim has seen this save, and follows it.
	if (isUndisturbed || !existsSync(claim)) return { next, older: revisions.filter((one) => one < next) };
	await removeRevision(directory, next);
	return undefined;
}

async function deleteState(directory: string, revision: number): Promise<boolean> {
	if ((await currentRevision(directory)) !== revision) return false;
	if (revision === 0) return true;
	await noteDeleted(join(dirname(directory), DELETED_DIRECTORY), revision);
	const create = (claim: string) => mkdir(claim).catch(ignoreGone);
	const isDeleted = await withClaim(directory, revision, create, async (claim) => {
		// The older ones go first, so that they never become the current state again.
		for (const one of await revisionsIn(directory)) if (one < revision) await removeRevision(directory, one);
		await retryWhileOpen(() => rename(join(directory, String(revision)), join(claim, DELETED_STATE_FILE)));
		return true;
	}).catch((error: unknown) => {
		if (!isCode(error, "ENOSPC", "EDQUOT")) throw error;
		return deleteWithoutClaim(directory, revision);
	});
	if (!isDeleted) return false;
	await syncUnlessDeleted(directory);
	await removeIfEmpty(directory);
	return true;
}

async function deleteWithoutClaim(directory: string, revision: number): Promise<boolean> {
	const revisions = await revisionsIn(directory);
	if (revisions.at(-1) !== revision) return false;
	for (const one of revisions) await removeRevision(directory, one);
	return (await revisionsIn(directory)).length === 0;
}

/** Calls `commit` if the state has that revision, and starts over if the claim was removed. Resolves with undefined after a conflict. */
async function withClaim<T>(
	directory: string,
	revision: number,
	create: (claim: string) => Promise<unknown>,
	commit: (claim: string) => Promise<T>,
): Promise<T | undefined> {
	for (let attempt = 1; ; attempt += 1) {
		const claim = join(directory, CLAIM_PREFIX + randomUUID());
		try {
			await create(claim);
			if (!(await removeOtherClaims(claim, revision))) break;
			return await commit(claim);
		} catch (error) {
			// `mkdir` fails this way only if the store's own directory cannot be created.
			const isTransient = isGone(error) && (error as NodeJS.ErrnoException).syscall !== "mkdir";
			if (!isTransient || attempt === MAX_ATTEMPTS) throw error;
		} finally {
			// Also after a failed write: on a full disk, the part that was written would keep the remaining space.
			await remove(claim);
		}
		// Writers may have removed each other's claims, and the disk syncs their files together, so they would do it again.
		await keepAliveUntil(wait(realClock, withJitter(backoff(attempt, 1, MAX_DELAY_MS), realRandom)));
	}
	// The claim may have created the directory of a deleted state again.
	await removeIfEmpty(directory);
	return undefined;
}

/** Resolves with true if the state has that revision afterwards. A writer that can no longer commit leaves the others alone. */
async function removeOtherClaims(claim: string, revision: number): Promise<boolean> {
	const [directory, own] = [dirname(claim), basename(claim)];
	const isCurrent = (revisions: readonly number[]): boolean => (revisions.at(-1) ?? 0) === revision;
	const names = await namesIn(directory);
	if (!isCurrent(revisionsOf(names))) return false;
	const others = names.filter((name) => name.startsWith(CLAIM_PREFIX) && name !== own);
	if (others.length === 0 || !names.includes(own)) return true;
	await Promise.all(others.map((name) => remove(join(directory, name))));
	return isCurrent(await revisionsIn(directory));
}

async function noteDeleted(directory: string, revision: number): Promise<void> {
	const earlier = await revisionsIn(directory);
	if (revision <= (earlier.at(-1) ?? 0)) return;
	await createDirectory(directory);
	await writeFile(join(directory, String(revision)), "");
	await Promise.all([syncDirectory(directory), earlier.length === 0 && syncDirectory(dirname(directory))]);
	for (const one of earlier) await removeRevision(directory, one);
}
