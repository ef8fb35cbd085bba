/**
 * Renames in a bucket by copying on the server, which preserves headers, and then deleting.
 *
 * R1  no key of a directory is deleted before all of its keys are copied.
 * R2  a key is checked just before it is deleted, and stays if another client has rewritten it.
 */
import type { IdleTimer } from "@skein/kernel";
import { hasDotSegment } from "../file-address.js";
import { errnoOf, fileError } from "../file-error.js";
import { forEachConcurrently } from "../for-each-concurrently.js";
import { escaped, type StoreAddress } from "./file-in-store.js";
import { keysBelow, textIn } from "./list-bucket.js";
import type { ObjectHeaders } from "./object-headers.js";
import {
	abortUpload,
	beginUpload,
	completeUpload,
	EMPTY_FILE,
	findObject,
	headObject,
	nameOf,
	retryStep,
	send,
} from "./object-requests.js";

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

export async function copyObject(copy: ObjectCopy, idleTimer: IdleTimer): Promise<void> {
	if (copy.size > MAX_COPY_BYTES) return copyInParts(copy, idleTimer);
	const replaced = copy.headers && { ...copy.headers, "x-amz-metadata-directive": "REPLACE" };
	await send(copy.to, { ...EMPTY_FILE, headers: { ...copySource(copy.from), ...replaced } }, idleTimer);
}

/** R2. Many stores ignore or reject a condition on DELETE. @param tag the ETag before the copy */
export async function removeOriginal(address: StoreAddress, tag: string, idleTimer: IdleTimer): Promise<void> {
	const current = await findObject(address, idleTimer);
	const [before, after] = [tag, current?.tag].map((one) => one?.replace(/^W\/|"/g, ""));
	// Stores make up the ETags of directory markers.
	if (before && after && before !== after && !address.key.endsWith("/"))
		process.emitWarning(`${nameOf(address)} was rewritten during its rename, so it is not removed`, "SkeinWarning");
	else await send(address, { method: "DELETE" }, idleTimer);
}

/** Moves every key below a directory, including those that a mount does not show. */
export async function renameFolder(from: StoreAddress, to: StoreAddress, idleTimer: IdleTimer): Promise<void> {
	const objects = await keysBelow({ bucket: from.bucket, prefix: `${from.key}/` }, idleTimer);
	const marker = await findObject(from, idleTimer);
	if (marker?.state.size === 0) objects.push({ key: from.key, size: 0, tag: marker.tag });
	const unreachable = objects.find(({ key }) => hasDotSegment(key));
	if (unreachable !== undefined)
		throw fileError(
			"EINVAL",
			`${nameOf(from)} was not renamed, because the key "${unreachable.key}" cannot be requested over HTTP`,
		);
	const copies = objects.map(({ key, size, tag }) => ({
		from: { ...from, key },
		to: { ...to, key: to.key + key.slice(from.key.length) },
		size,
		tag,
	}));
	const forEach = (work: (copy: (typeof copies)[number]) => Promise<unknown>, outcome: string): Promise<void> =>
		forEachConcurrently(copies, CONCURRENCY, (copy) => retryStep(from, idleTimer, () => work(copy))).catch(
			(error: Error) => {
				throw fileError(errnoOf(error) ?? "EIO", `${nameOf(from)} ${outcome}: ${error.message}`, error);
			},
		);
	await forEach(
		(copy) => copyObject(copy, idleTimer),
		`was not renamed, and ${nameOf(to)} may have copies of some files`,
	);
	await forEach(
		(copy) => removeOriginal(copy.from, copy.tag, idleTimer),
		`was copied to ${nameOf(to)}, but not removed`,
	);
}

async function copyInParts({ from, to, headers }: ObjectCopy, idleTimer: IdleTimer): Promise<void> {
	const { state, tag, headers: own } = await headObject(from, idleTimer);
	const upload = await beginUpload(to, headers ?? own, idleTimer);
	const tags = new Array<string>(Math.ceil(state.size / COPY_PART_BYTES));
	try {
		await forEachConcurrently([...tags.keys()], CONCURRENCY, async (index) => {
			const range = `bytes=${index * COPY_PART_BYTES}-${Math.min(state.size, (index + 1) * COPY_PART_BYTES) - 1}`;
			const source = { ...copySource(from), "x-amz-copy-source-if-match": tag, "x-amz-copy-source-range": range };
			const part = { ...to, query: { partNumber: index + 1, ...upload.query } };
			tags[index] = textIn((await send(part, { ...EMPTY_FILE, headers: source }, idleTimer)).text, "ETag") ?? "";
		});
		await completeUpload(upload, { tags }, idleTimer);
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
