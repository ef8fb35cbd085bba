/** Lists and aborts the multipart uploads that may still replace an object. */
import { errorMessage, type IdleTimer, realClock } from "@skein/kernel";
import { fileError, httpFailureOf, transientOf } from "../file-error.js";
import { withConnection } from "../source/web-source.js";
import { retry } from "../with-retries.js";
import { fileInStore, type StoreAddress, type StoreRequest } from "./file-in-store.js";
import { checkPage, elementsOf, nameReader, textIn } from "./list-bucket.js";
import { abortUpload, nameOf } from "./object-requests.js";
import { checkBody, isUnavailable } from "./store-errors.js";

/** Some stores respond with 500 to an operation that they lack. One that does so for this long counts as such a store. */
const LISTING_RETRY_TIMEOUT_MS = 5_000;
const MAX_PAGES = 100;

/** Aborts uploads for one writer. */
export class UploadAborter {
	/** Why the store could not list uploads or copy into one, the first time. A late copy is then possible. */
	problem: string | undefined;
	readonly #guard: () => Promise<void>;
	/** Whether the last listing ended with 500. The next one then does not wait for retries again. */
	#isFailing = false;

	/**
	 * @param guard throws unless the caller is still the latest writer. It runs after all pages were listed, so none of
	 * the uploads that are aborted belongs to a later writer.
	 */
	constructor(guard: () => Promise<void>) {
		this.#guard = guard;
	}

	/** Aborts the uploads of all clients to a key. Returns false if they cannot be listed completely. */
	async abort(address: StoreAddress, idleTimer: IdleTimer): Promise<boolean> {
		const ids = new Set<string>();
		const isListed = await this.#list(address, ids, idleTimer);
		if (ids.size > 0) await this.#guard();
		for (const uploadId of ids)
			await abortUpload({ ...address, query: { uploadId } }, idleTimer).catch((error) => {
				if (!isUnavailable(error)) throw error;
				process.emitWarning(`an open upload may still replace ${nameOf(address)}: ${error.message}`, "SkeinWarning");
			});
		return isListed;
	}

	/** The message of a store's refusal is left out, because its advice is about reading and writing files. */
	recordProblem(what: string, error: unknown): void {
		const { status, refusal } = httpFailureOf(error);
		const why = refusal === undefined ? errorMessage(error) : `the store responded with ${status} ${refusal}`;
		this.problem ??= `${what} (${why.trimEnd()})`;
	}

	async #list(address: StoreAddress, ids: Set<string>, idleTimer: IdleTimer): Promise<boolean> {
		const timeout = this.#isFailing ? 0 : LISTING_RETRY_TIMEOUT_MS;
		try {
			await retry({ clock: realClock, timeout, address: nameOf(address) }, idleTimer, async () => {
				for await (const id of uploadsTo(address, idleTimer)) ids.add(id);
			});
			this.#isFailing = false;
			return true;
		} catch (error) {
			const { status } = httpFailureOf(error);
			// A store that is unreachable or overloaded may well list uploads, so the caller retries.
			if (status === undefined || (status !== 500 && transientOf(error) !== undefined)) throw error;
			this.#isFailing = status === 500;
			this.recordProblem("uploads cannot be listed", error);
			return false;
		}
	}
}

/** Yields the ids of the open uploads to a key. */
async function* uploadsTo(address: StoreAddress, idleTimer: IdleTimer): AsyncGenerator<string> {
	const followed = new Set<string>();
	for (let [key, id] = ["", ""]; followed.size < MAX_PAGES && !followed.has(`${key} ${id}`);) {
		followed.add(`${key} ${id}`);
		// MinIO finds uploads only by their whole key.
		const range = { "key-marker": key || undefined, prefix: address.key, "upload-id-marker": id || undefined };
		const page = await readPage(address, { "encoding-type": "url", ...range, uploads: "" }, idleTimer);
		const keyIn = nameReader(page, "");
		const uploads = elementsOf(page, "Upload").map((one) => ({ key: keyIn(one, "Key"), id: textIn(one, "UploadId") }));
		for (const upload of uploads) {
			// A DELETE without the id could remove the object.
			if (!upload.key || !upload.id) throw unusable(address, NO_LISTING);
			if (upload.key === address.key) yield upload.id;
		}
		if (textIn(page, "IsTruncated") !== "true") return;
		// MinIO names only the id, which other stores ignore without a key.
		key = keyIn(page, "NextKeyMarker") || (uploads.at(-1)?.key ?? "");
		id = textIn(page, "NextUploadIdMarker") || (uploads.at(-1)?.id ?? "");
	}
	throw unusable(address, "the store's list of uploads does not end");
}

async function readPage(
	address: StoreAddress,
	query: NonNullable<StoreRequest["query"]>,
	idleTimer: IdleTimer,
): Promise<string> {
	const name = nameOf(address);
	const page = await withConnection(name, idleTimer, async (idleTimer) =>
		(await fileInStore({ ...address, key: "", query }).send({ method: "GET" }, idleTimer)).text(),
	);
	if (/<html[\s>]/i.test(page)) throw unusable(address, `${NO_LISTING}, but a web page`);
	checkBody(name, page);
	if (!page.includes("<ListMultipartUploadsResult")) throw unusable(address, NO_LISTING);
	checkPage(name, page);
	return page;
}

const NO_LISTING = "the store's response is not a list of uploads";

/** Has the status of an operation that the store lacks. */
const unusable = (address: StoreAddress, what: string): Error =>
	fileError("EIO", `${nameOf(address)}: ${what}`, undefined, { status: 501 });
