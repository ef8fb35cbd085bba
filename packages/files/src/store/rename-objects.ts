/**
 * Renames in a bucket by copying on the server, which preserves headers, and then deleting.
 *
 * R1  no key of a directory is deleted before all of its keys are copied.
 * R2  a key is checked just before it is deleted, and stays if another client has rewritten it.
 * R3  a rollback restores all originals before it deletes a copy, and deletes none whose original is missing.
 * R4  a rename is finished instead if a DELETE may still take effect, or if the only copy of a key was rewritten.
 */
import { errorMessage, type IdleTimer } from "@skein/kernel";
import { hasDotSegment } from "../file-address.js";
import { errnoOf, fileError, httpFailureOf } from "../file-error.js";
import { forEachConcurrently } from "../for-each-concurrently.js";
import { escaped, type StoreAddress } from "./file-in-store.js";
import { keysBelow, textIn } from "./list-bucket.js";
import { type ObjectHeaders, WRITE_ID_HEADER } from "./object-headers.js";
import {
	abortUpload,
	beginUpload,
	completeUpload,
	EMPTY_FILE,
	findObject,
	headObject,
	nameOf,
	retryStep,
	type StoredObject,
	send,
} from "./object-requests.js";
import { isUnavailable } from "./store-errors.js";
import type { UploadAborter } from "./upload-aborter.js";

/** The size limit of one CopyObject request. */
const MAX_COPY_BYTES = 5 * 2 ** 30;
const COPY_PART_BYTES = 2 ** 30;
const CONCURRENCY = 8;

interface ObjectCopy {
	readonly from: StoreAddress;
	readonly to: StoreAddress;
	readonly size: number;
	/** Default: those of the original. */
	readonly headers?: ObjectHeaders | undefined;
}

/** Returns the ETag of the copy, or "" if the store does not name it. */
export async function copyObject(copy: ObjectCopy, idleTimer: IdleTimer): Promise<string> {
	if (copy.size > MAX_COPY_BYTES) return copyInParts(copy, await headObject(copy.from, idleTimer), idleTimer);
	const replaced = copy.headers && { ...copy.headers, "x-amz-metadata-directive": "REPLACE" };
	const { text } = await send(
		copy.to,
		{ ...EMPTY_FILE, headers: { ...copySource(copy.from), ...replaced } },
		idleTimer,
	);
	return textIn(text, "ETag") ?? "";
}

/**
 * Aborts earlier copies to the key, and copies in a way that a later one can abort: as a multipart upload. A plain copy
 * may take effect at any time after the store has read its source. It is the fallback for a store without such uploads.
 */
export async function copyAbortably(
	copy: ObjectCopy & { readonly original: StoredObject },
	aborter: UploadAborter,
	idleTimer: IdleTimer,
): Promise<string> {
	if (!(await aborter.abort(copy.to, idleTimer))) return copyObject(copy, idleTimer);
	try {
		return await copyCurrentInParts(copy, copy.original, idleTimer);
	} catch (error) {
		// As ENOENT, it would mean that the source is gone, which a retry takes for success.
		if (errnoOf(error) === "ENOENT" || httpFailureOf(error).refusal === "NoSuchUpload")
			throw fileError("EBUSY", `${nameOf(copy.to)} was not stored, because another writer aborted the copy`, error);
		if (!isUnavailable(error)) throw error;
		aborter.recordProblem("a copy into an upload has failed", error);
		return copyObject(copy, idleTimer);
	}
}

/** R2. Many stores ignore or reject a condition on DELETE. @param tag the ETag that it must still have */
export async function removeUnchanged(address: StoreAddress, tag: string, idleTimer: IdleTimer): Promise<void> {
	const current = await findObject(address, idleTimer);
	if (isRewritten(address, tag, current))
		process.emitWarning(`${nameOf(address)} was rewritten during its rename, so it is not removed`, "SkeinWarning");
	else await send(address, { method: "DELETE" }, idleTimer);
}

function isRewritten({ key }: StoreAddress, tag: string | undefined, current: StoredObject | undefined): boolean {
	const [before, after] = [tag, current?.tag].map((one) => one?.replace(/^W\/|"/g, ""));
	// Stores synthesize the ETags of directory markers.
	return Boolean(before && after) && before !== after && !key.endsWith("/");
}

interface KeyMove extends ObjectCopy {
	readonly tag: string;
	/** Set before the request, which may take effect although it fails. */
	step?: "copy" | "delete";
	copyTag?: string;
	/** How many attempts to delete the original the store has neither confirmed nor refused. */
	pendingDeletes: number;
}

/** The keys of a directory's rename, with the progress of each. */
export interface DirectoryRename {
	readonly from: StoreAddress;
	readonly to: StoreAddress;
	readonly moves: readonly KeyMove[];
}

/** Lists every key below a directory, including those that a mount does not show. */
export async function planRename(from: StoreAddress, to: StoreAddress, idleTimer: IdleTimer): Promise<DirectoryRename> {
	const objects = await keysBelow({ bucket: from.bucket, prefix: `${from.key}/` }, idleTimer);
	const marker = await findObject(from, idleTimer);
	if (marker?.state.size === 0) objects.push({ key: from.key, size: 0, tag: marker.tag });
	const unreachable = objects.find(({ key }) => hasDotSegment(key));
	if (unreachable !== undefined)
		throw fileError(
			"EINVAL",
			`${nameOf(from)} was not renamed, because the key "${unreachable.key}" cannot be requested over HTTP`,
		);
	const moves = objects.map(({ key, size, tag }) => ({
		from: { ...from, key },
		to: { ...to, key: to.key + key.slice(from.key.length) },
		size,
		tag,
		pendingDeletes: 0,
	}));
	return { from, to, moves };
}

export async function renameDirectory({ from, moves }: DirectoryRename, idleTimer: IdleTimer): Promise<void> {
	try {
		await forEachKey(moves, idleTimer, async (move) => {
			move.step = "copy";
			move.copyTag = await copyObject(move, idleTimer);
		});
		await forEachKey(moves, idleTimer, (move) => removeOriginal(move, idleTimer));
	} catch (error) {
		// Not transient, because a retry would find its own copies at the destination.
		throw fileError(errnoOf(error) ?? "EIO", `${nameOf(from)} was not renamed: ${errorMessage(error)}`, error);
	}
}

async function removeOriginal(move: KeyMove, idleTimer: IdleTimer): Promise<void> {
	move.step = "delete";
	move.pendingDeletes += 1;
	await removeUnchanged(move.from, move.tag, idleTimer).catch((error) => {
		const { status = 500 } = httpFailureOf(error);
		if (status < 500) move.pendingDeletes -= 1;
		throw error;
	});
	move.pendingDeletes -= 1;
}

/** Rolls back (R3), or finishes and returns true (R4). If that fails too, a warning names the complete directory. */
export async function recover({ from, to, moves }: DirectoryRename, idleTimer: IdleTimer): Promise<boolean> {
	let [complete, partial] = [to, from];
	try {
		if (!(await restoreOriginals(moves, idleTimer))) {
			await forEachKey(moves, idleTimer, (move) => removeOriginal(move, idleTimer));
			return true;
		}
		[complete, partial] = [from, to];
		const confirmed = moves.filter(({ copyTag }) => copyTag !== undefined);
		// The keys that have failed come last, because they may fail again.
		for (const some of [confirmed, moves.filter(({ step, copyTag }) => step !== undefined && copyTag === undefined)])
			await forEachKey(some, idleTimer, (move) => removeCopy(move, idleTimer));
	} catch (error) {
		const state = `${nameOf(complete)} has all files, and ${nameOf(partial)} may have duplicates of some`;
		process.emitWarning(`a failed rename could not be rolled back; ${state}: ${errorMessage(error)}`, "SkeinWarning");
	}
	return false;
}

/** Returns false, and changes nothing, if R4 applies. */
async function restoreOriginals(moves: readonly KeyMove[], idleTimer: IdleTimer): Promise<boolean> {
	if (moves.some(({ pendingDeletes }) => pendingDeletes > 0)) return false;
	const isDeleted = async ({ step, from }: KeyMove) =>
		step === "delete" && (await findObject(from, idleTimer)) === undefined;
	let areIntact = true;
	await forEachKey(moves, idleTimer, async (move) => {
		if ((await isDeleted(move)) && isRewritten(move.to, move.copyTag, await findObject(move.to, idleTimer)))
			areIntact = false;
	});
	if (!areIntact) return false;
	await forEachKey(moves, idleTimer, async (move) => {
		if (await isDeleted(move)) await copyObject({ from: move.to, to: move.from, size: move.size }, idleTimer);
	});
	return true;
}

/** Without a response to the copy, only the original's ETag shows that the object is not another client's. */
async function removeCopy({ from, to, tag, copyTag }: KeyMove, idleTimer: IdleTimer): Promise<void> {
	if ((await findObject(to, idleTimer)) === undefined) return;
	if ((await findObject(from, idleTimer)) !== undefined) return removeUnchanged(to, copyTag || tag, idleTimer);
	process.emitWarning(`${nameOf(to)} stays, because another client has removed ${nameOf(from)}`, "SkeinWarning");
}

const forEachKey = (moves: readonly KeyMove[], idleTimer: IdleTimer, work: (move: KeyMove) => Promise<void>) =>
	forEachConcurrently(moves, CONCURRENCY, (move) => retryStep(move.from, idleTimer, () => work(move)));

/** @param known the original as the caller has found it. It may have been rewritten since. */
async function copyCurrentInParts(copy: ObjectCopy, known: StoredObject, idleTimer: IdleTimer): Promise<string> {
	// In a store that ignores the condition, the ranges of an outdated size would truncate the copy.
	if (copy.size > COPY_PART_BYTES) return copyInParts(copy, await headObject(copy.from, idleTimer), idleTimer);
	return copyInParts(copy, known, idleTimer).catch(async (error) => {
		if (httpFailureOf(error).status !== 412) throw error;
		const current = await headObject(copy.from, idleTimer);
		if (!isRewritten(copy.from, known.tag, current)) throw error;
		return copyInParts(copy, current, idleTimer);
	});
}

async function copyInParts(
	{ from, to, headers }: ObjectCopy,
	original: StoredObject,
	idleTimer: IdleTimer,
): Promise<string> {
	const { state, tag, headers: own, writeId } = original;
	const preserved = writeId === null ? own : { ...own, [WRITE_ID_HEADER]: writeId };
	const upload = await beginUpload(to, headers ?? preserved, idleTimer);
	const tags = new Array<string>(Math.max(1, Math.ceil(state.size / COPY_PART_BYTES)));
	try {
		await forEachConcurrently([...tags.keys()], CONCURRENCY, async (index) => {
			const range = `bytes=${index * COPY_PART_BYTES}-${Math.min(state.size, (index + 1) * COPY_PART_BYTES) - 1}`;
			// An empty object has no range.
			const slice = tags.length > 1 && { "x-amz-copy-source-range": range };
			const source = { ...copySource(from), "x-amz-copy-source-if-match": tag, ...slice };
			const part = { ...to, query: { partNumber: index + 1, ...upload.query } };
			tags[index] = textIn((await send(part, { ...EMPTY_FILE, headers: source }, idleTimer)).text, "ETag") ?? "";
			// A store that ignores the source has stored an empty part, and has sent its ETag as a header.
			if (tags[index] === "")
				throw fileError("EIO", `${nameOf(to)}: the store does not copy into an upload`, undefined, { status: 501 });
		});
		return textIn((await completeUpload(upload, { tags }, idleTimer)).text, "ETag") ?? "";
	} catch (error) {
		await abortUpload(upload, idleTimer).catch(({ message }: Error) =>
			process.emitWarning(`temporary parts of ${nameOf(to)} may be left over: ${message}`, "SkeinWarning"),
		);
		throw error;
	}
}

const copySource = ({ bucket, key }: StoreAddress): ObjectHeaders => ({
	"x-amz-copy-source": `/${bucket}/${key.split("/").map(escaped).join("/")}`,
});
