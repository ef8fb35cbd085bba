/** The requests that inspect and change single objects of a store. */
import { type FileState, type IdleTimer, realClock } from "@skein/kernel";
import { errnoOf, httpFailureOf } from "../file-error.js";
import type { WebResponse } from "../source/web-request.js";
import { withConnection } from "../source/web-source.js";
import { retry } from "../with-retries.js";
import { fileInStore, type SendOptions, type StoreAddress, type StoreRequest } from "./file-in-store.js";
import { stateOfObject, textIn } from "./list-bucket.js";
import { type ObjectHeaders, storedHeaders, WRITE_ID_HEADER } from "./object-headers.js";
import { checkBody, incompleteResponse } from "./store-errors.js";

export interface StoreResponse {
	readonly text: string;
	readonly headers: WebResponse["headers"];
}

export interface StoredObject {
	/** Its ETag. */
	readonly tag: string;
	readonly state: FileState;
	readonly headers: ObjectHeaders;
	/** Null unless Skein has written it. */
	readonly writeId: string | null;
}

export const EMPTY_FILE: SendOptions = { method: "PUT", body: new Uint8Array() };

/** Confirms a copy, or the start or completion of a multipart upload. */
const RESULT = /<\/(?:ETag|UploadId|\w+Result)>|Result\b[^<>]*\/>/;

export const nameOf = ({ bucket, key }: StoreAddress): string => `s3://${bucket}/${key}`;

/** Succeeds only if the response confirms the request, which its status alone does not. */
export function send(request: StoreRequest, options: SendOptions, idleTimer: IdleTimer): Promise<StoreResponse> {
	return withConnection(nameOf(request), idleTimer, async (idleTimer) => {
		const { body, headers } = await fileInStore(request).send(options, idleTimer);
		const chunks: Uint8Array[] = [];
		for await (const chunk of body ?? []) {
			idleTimer.heard();
			chunks.push(chunk);
		}
		const text = Buffer.concat(chunks).toString();
		checkBody(nameOf(request), text);
		const needsResult = options.method === "POST" || options.headers?.["x-amz-copy-source"] !== undefined;
		if (needsResult && !RESULT.test(text) && !headers.has("etag")) throw incompleteResponse(nameOf(request));
		return { text, headers };
	});
}

const STEP_RETRY_TIMEOUT_MS = 30_000;

/** Retries an idempotent step of a change. A retry of the whole change would take its own effect for a conflict. */
export const retryStep = <T>(address: StoreAddress, idleTimer: IdleTimer, step: () => Promise<T>): Promise<T> =>
	retry({ clock: realClock, timeout: STEP_RETRY_TIMEOUT_MS, address: nameOf(address), isKnown: true }, idleTimer, step);

export async function headObject(request: StoreRequest, idleTimer: IdleTimer): Promise<StoredObject> {
	const { headers } = await send(request, { method: "HEAD", headers: { "accept-encoding": "identity" } }, idleTimer);
	return {
		tag: headers.get("etag") ?? "",
		state: stateOfObject(headers),
		// Requests without a range use `fetch`, whose headers are iterable.
		headers: storedHeaders(headers as Headers),
		writeId: headers.get(WRITE_ID_HEADER),
	};
}

/** Also undefined for write-only credentials. They can then create files, but not replace any. */
export async function findObject(request: StoreRequest, idleTimer: IdleTimer): Promise<StoredObject | undefined> {
	try {
		return await headObject(request, idleTimer);
	} catch (error) {
		if (errnoOf(error) === "ENOENT" || httpFailureOf(error).status === 403) return undefined;
		throw error;
	}
}

/** Starts a multipart upload, and returns the request that addresses it. */
export async function beginUpload(
	address: StoreAddress,
	headers: ObjectHeaders,
	idleTimer: IdleTimer,
): Promise<StoreRequest> {
	const { text } = await send({ ...address, query: { uploads: "" } }, { method: "POST", headers }, idleTimer);
	return { ...address, query: { uploadId: textIn(text, "UploadId") ?? "" } };
}

export function completeUpload(
	upload: StoreRequest,
	{ tags, condition = {} }: { readonly tags: readonly string[]; readonly condition?: ObjectHeaders },
	idleTimer: IdleTimer,
): Promise<StoreResponse> {
	const parts = tags.map((tag, i) => `<Part><PartNumber>${i + 1}</PartNumber><ETag>${tag}</ETag></Part>`);
	const body = Buffer.from(`<CompleteMultipartUpload>${parts.join("")}</CompleteMultipartUpload>`);
	return send(upload, { method: "POST", headers: condition, body }, idleTimer);
}

/** Idempotent. */
export async function abortUpload(upload: StoreRequest, idleTimer: IdleTimer): Promise<void> {
	await send(upload, { method: "DELETE" }, idleTimer).catch((error) => {
		if (httpFailureOf(error).status !== 404) throw error;
	});
}
