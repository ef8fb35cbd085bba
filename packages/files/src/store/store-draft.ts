/**
 * Uploads an object: a small one with one request, and a large one in parts. The last request is conditional on the key
 * being unchanged since the write started, if the store supports that.
 */
import { randomUUID } from "node:crypto";
import type { DraftPart, FileDraft, FileState, IdleTimer } from "@skein/kernel";
import { fileError, httpFailureOf, writeConflict } from "../file-error.js";
import { fileInStore, type StoreAddress, type StoreRequest } from "./file-in-store.js";
import { textIn, versionOf } from "./list-bucket.js";
import { headersForName, inheritedBy, type ObjectHeaders, WRITE_ID_HEADER } from "./object-headers.js";
import {
	abortUpload,
	beginUpload,
	completeUpload,
	findObject,
	nameOf,
	type StoreResponse,
	send,
} from "./object-requests.js";

export interface StoreDraftOptions {
	/** The ETag of the existing object. */
	readonly replaces?: string | undefined;
	/** The expected size. */
	readonly size?: number | undefined;
	readonly headers?: ObjectHeaders | undefined;
	/** The headers of the object that is being edited. */
	readonly inherited?: ObjectHeaders | undefined;
}

const MIB = 2 ** 20;
const MAX_PARTS = 10_000;

/** The URLs of the buckets that reject conditional writes. */
const unconditional = new Set<string>();

/** Parts have equal sizes where possible, because some stores require that. */
export function partLength(index: number, size: number | undefined, bucketUrl: string): number {
	if (size !== undefined) return MIB * Math.max(8, Math.ceil(size / MAX_PARTS / MIB));
	if (bucketUrl.includes(".r2.cloudflarestorage.com/")) return 32 * MIB;
	// After 3,000 parts, the size doubles every 500 parts, so that 2.4 TiB fit.
	return 8 * MIB * 2 ** Math.min(6, Math.max(0, Math.floor(index / 500) - 5));
}

export class StoreDraft implements FileDraft {
	readonly #address: StoreAddress;
	readonly #options: StoreDraftOptions;
	readonly #bucketUrl: string;
	readonly #writeId = randomUUID();
	#headers: ObjectHeaders | undefined;
	/** The multipart upload, if there is one. */
	#upload: Promise<StoreRequest> | undefined;
	readonly #tags: string[] = [];
	#commits = 0;

	constructor(address: StoreAddress, options: StoreDraftOptions) {
		this.#address = address;
		this.#options = options;
		this.#bucketUrl = fileInStore({ bucket: address.bucket, key: "" }).url;
	}

	partLength(index: number): number {
		return partLength(index, this.#options.size, this.#bucketUrl);
	}

	async write({ index, offset, bytes }: DraftPart, idleTimer: IdleTimer): Promise<void> {
		if (index >= MAX_PARTS)
			throw fileError(
				"EFBIG",
				`${nameOf(this.#address)}: this upload is limited to ${Math.floor(offset / 2 ** 30)} GiB; ${KNOWN_SIZE}`,
			);
		this.#upload ??= beginUpload(this.#address, this.#headersFor(bytes), idleTimer).catch((error) => {
			this.#upload = undefined;
			throw error;
		});
		const query = { partNumber: index + 1, ...(await this.#upload).query };
		const { headers } = await send({ ...this.#address, query }, { method: "PUT", body: bytes }, idleTimer);
		this.#tags[index] = headers.get("etag") ?? "";
	}

	async store(last: DraftPart, idleTimer: IdleTimer): Promise<FileState> {
		const size = last.offset + last.bytes.length;
		try {
			if (last.index > 0 && last.bytes.length > 0 && this.#tags[last.index] === undefined)
				await this.write(last, idleTimer);
			// Some stores ignore conditions. For a small file of known size, `begin` has only just checked the key.
			if (last.index > 0 || this.#options.size === undefined || unconditional.has(this.#bucketUrl)) {
				const current = await findObject(this.#address, idleTimer);
				if (current?.writeId === this.#writeId) return current.state;
				if (current?.tag !== this.#options.replaces) throw writeConflict(nameOf(this.#address));
			}
			this.#commits += 1;
			const { text, headers } = await this.#commitIfUnchanged(last, idleTimer);
			const version = versionOf(textIn(text, "ETag") ?? headers.get("etag"), size);
			return { kind: "file", size, modified: Date.parse(headers.get("date") ?? "") || 0, version };
		} catch (error) {
			const { status, refusal } = httpFailureOf(error);
			if (refusal === "InvalidPart" && this.partLength(last.index) > this.partLength(0))
				throw fileError(
					"EFBIG",
					`${nameOf(this.#address)}: the store rejected parts of different sizes; ${KNOWN_SIZE}`,
					error,
				);
			if (status !== 409 && status !== 412 && refusal !== "NoSuchUpload" && refusal !== "NoSuchKey") throw error;
			const current = await findObject(this.#address, idleTimer);
			if (current?.writeId === this.#writeId) return current.state;
			// Write-only credentials cannot see whether the conflict is with an earlier attempt of this write.
			if (this.#commits > 1 && current?.tag === this.#options.replaces)
				throw fileError(
					"EIO",
					`${nameOf(this.#address)} may have been stored: an attempt was not confirmed, and its retry met a conflict; check the object with credentials that may read it`,
					error,
				);
			throw writeConflict(nameOf(this.#address));
		}
	}

	async discard(idleTimer: IdleTimer): Promise<void> {
		// `write` has reported why the upload did not begin.
		const upload = await this.#upload?.catch(() => undefined);
		if (upload !== undefined) await abortUpload(upload, idleTimer);
	}

	/** The first call has the start of the file, and decides. */
	#headersFor(bytes: Uint8Array): ObjectHeaders {
		const { inherited = {}, headers } = this.#options;
		this.#headers ??= {
			...headersForName(this.#address.key),
			...inheritedBy(bytes, inherited),
			...headers,
			[WRITE_ID_HEADER]: this.#writeId,
		};
		return this.#headers;
	}

	async #commitIfUnchanged(last: DraftPart, idleTimer: IdleTimer): Promise<StoreResponse> {
		if (unconditional.has(this.#bucketUrl)) return this.#commit(last, {}, idleTimer);
		const { replaces } = this.#options;
		try {
			return await this.#commit(
				last,
				replaces === undefined ? { "if-none-match": "*" } : { "if-match": replaces },
				idleTimer,
			);
		} catch (error) {
			const { status, refusal } = httpFailureOf(error);
			if (status !== 501 && refusal !== "NotImplemented") throw error;
		}
		// Only success without the condition shows that it was the cause.
		const response = await this.#commit(last, {}, idleTimer);
		if (!unconditional.has(this.#bucketUrl))
			process.emitWarning(
				`s3://${this.#address.bucket} does not support conditional writes; of two writers that store a file at the same moment, both may succeed, and the last one wins`,
				"SkeinWarning",
			);
		unconditional.add(this.#bucketUrl);
		return response;
	}

	async #commit({ bytes }: DraftPart, condition: ObjectHeaders, idleTimer: IdleTimer): Promise<StoreResponse> {
		if (this.#upload !== undefined)
			return completeUpload(await this.#upload, { tags: this.#tags, condition }, idleTimer);
		return send(
			this.#address,
			{ method: "PUT", headers: { ...this.#headersFor(bytes), ...condition }, body: bytes },
			idleTimer,
		);
	}
}

const KNOWN_SIZE = "write the data to a file and copy that, so that its size is known in advance";
