/**
 * Writes to a bucket: a small file with one request, and a large one as a multipart upload. The last request is
 * conditional on the key being unchanged since the write started.
 */
import { randomUUID } from "node:crypto";
import type { DraftPart, FileDraft, FileSource, FileState, FileWriting, IdleTimer } from "@skein/kernel";
import { errnoOf, fileError, httpFailureOf, writeConflict } from "../file-error.js";
import type { WebResponse } from "../source/web-request.js";
import { withConnection } from "../source/web-source.js";
import { escaped, fileInStore, type SendOptions, type StoreAddress, type StoreRequest } from "./file-in-store.js";
import { listBucket, stateOfObject, textIn, versionOf } from "./list-bucket.js";

/** Lets a writer recognize its own object if the response was lost. */
const WRITE_ID_HEADER = "x-amz-meta-skein-write";

/** The size limit of one CopyObject request. */
const MAX_COPY_BYTES = 5 * 2 ** 30;

const EMPTY_FILE: SendOptions = { method: "PUT", body: new Uint8Array() };

export class StoreWriting implements FileWriting {
	readonly #source: FileSource;
	readonly #at: (path: string) => StoreAddress;

	constructor(source: FileSource, at: (path: string) => StoreAddress) {
		this.#source = source;
		this.#at = at;
	}

	/** Write permission can be checked only by writing. */
	async check(): Promise<void> {}

	async begin(
		path: string,
		replaces: string | null | undefined,
		idleTimer: IdleTimer,
		_mode?: number,
		content: Parameters<FileWriting["begin"]>[4] = {},
	): Promise<FileDraft> {
		const address = this.#at(path);
		if (/(?:^|\/)$/.test(address.key))
			throw fileError("EISDIR", `${nameOf(address)} is a directory; name a file in it`);
		const current = await findObject(address, idleTimer);
		if (replaces !== undefined && replaces !== (current?.state.version ?? null)) throw writeConflict(nameOf(address));
		if (current === undefined && (await hasKeysBelow(address, idleTimer)))
			throw fileError("EISDIR", `${nameOf(address)} is a directory; name a file in it`);
		return new StoreDraft(address, current?.tag, content.headers);
	}

	async makeFolder(path: string, idleTimer: IdleTimer): Promise<void> {
		const address = this.#at(path);
		if ((await findObject(address, idleTimer)) !== undefined || (await hasKeysBelow(address, idleTimer)))
			throw fileError("EEXIST", `${nameOf(address)}: it already exists`);
		await send(folderKey(address), EMPTY_FILE, idleTimer);
	}

	async remove(path: string, kind: "file" | "folder", idleTimer: IdleTimer): Promise<void> {
		const address = this.#at(path);
		if (kind === "folder") {
			const { exists, entries } = await listBucket({ ...address, prefix: `${address.key}/` }, idleTimer, 2);
			if (entries.length > 0) throw fileError("ENOTEMPTY", `${nameOf(address)}: the directory is not empty`);
			if (!exists) throw fileError("ENOENT", `${nameOf(address)}: no such directory`);
		}
		await send(kind === "folder" ? folderKey(address) : address, { method: "DELETE" }, idleTimer);
		if (path === "") return;
		// In a mount, a directory without a marker key would disappear with its last entry.
		const parent = { ...address, key: address.key.replace(/\/?[^/]*$/, "") };
		if (parent.key !== "" && !(await hasKeysBelow(parent, idleTimer)))
			await send(folderKey(parent), EMPTY_FILE, idleTimer);
	}

	async rename(path: string, to: string, idleTimer: IdleTimer): Promise<void> {
		const { bucket, key } = this.#at(path);
		const { kind, size } = await this.#source.stat(path, idleTimer);
		if (kind !== "file" || size > MAX_COPY_BYTES)
			throw fileError(
				"EXDEV",
				`s3://${bucket}/${key}: an object store can only rename files of up to 5 GiB; copy it instead`,
			);
		const headers = { "x-amz-copy-source": `/${bucket}/${key.split("/").map(escaped).join("/")}` };
		await send(this.#at(to), { ...EMPTY_FILE, headers }, idleTimer);
		await this.remove(path, "file", idleTimer);
	}
}

class StoreDraft implements FileDraft {
	readonly #address: StoreAddress;
	readonly #condition: Readonly<Record<string, string>>;
	readonly #headers: Readonly<Record<string, string>>;
	readonly #writeId = randomUUID();
	/** The id of the multipart upload, if there is one. */
	#upload: Promise<string> | undefined;
	readonly #tags: string[] = [];

	/** @param replaces the ETag of the existing object */
	constructor(address: StoreAddress, replaces: string | undefined, headers = {}) {
		this.#headers = headers;
		this.#address = address;
		this.#condition = replaces === undefined ? { "if-none-match": "*" } : { "if-match": replaces };
	}

	/** A file has at most 10,000 parts, so later ones are larger. */
	partLength(index: number): number {
		return 8 * 2 ** (20 + Math.min(6, Math.floor(index / 1_000)));
	}

	async write({ index, bytes }: DraftPart, idleTimer: IdleTimer): Promise<void> {
		if (index >= 10_000)
			throw fileError("EFBIG", `${nameOf(this.#address)}: a file in an object store can have at most 2.4 TiB`);
		this.#upload ??= this.#beginUpload(idleTimer);
		const query = { partNumber: index + 1, uploadId: await this.#upload };
		const { headers } = await send({ ...this.#address, query }, { method: "PUT", body: bytes }, idleTimer);
		this.#tags[index] = headers.get("etag") ?? "";
	}

	async store(last: DraftPart, idleTimer: IdleTimer): Promise<FileState> {
		const size = last.offset + last.bytes.length;
		try {
			const { tag, modified } = await (last.index === 0 ? this.#put(last, idleTimer) : this.#complete(last, idleTimer));
			return { kind: "file", size, modified, version: versionOf(tag, size) };
		} catch (error) {
			const { status, refusal } = httpFailureOf(error);
			if (status !== 409 && status !== 412 && refusal !== "NoSuchUpload" && refusal !== "NoSuchKey") throw error;
			const current = await findObject(this.#address, idleTimer);
			if (current?.mark === this.#writeId) return current.state;
			throw writeConflict(nameOf(this.#address));
		}
	}

	async discard(idleTimer: IdleTimer): Promise<void> {
		const uploadId = await this.#upload?.catch(() => undefined);
		if (uploadId === undefined) return;
		await send({ ...this.#address, query: { uploadId } }, { method: "DELETE" }, idleTimer).catch((error) => {
			if (httpFailureOf(error).status !== 404) throw error;
		});
	}

	async #beginUpload(idleTimer: IdleTimer): Promise<string> {
		try {
			const options = { method: "POST", headers: { ...this.#headers, [WRITE_ID_HEADER]: this.#writeId } } as const;
			const { text } = await send({ ...this.#address, query: { uploads: "" } }, options, idleTimer);
			return textIn(text, "UploadId") ?? "";
		} catch (error) {
			this.#upload = undefined;
			throw error;
		}
	}

	async #put({ bytes }: DraftPart, idleTimer: IdleTimer): Promise<Stored> {
		const options = {
			method: "PUT",
			headers: { ...this.#headers, ...this.#condition, [WRITE_ID_HEADER]: this.#writeId },
			body: bytes,
		} as const;
		const { headers } = await send(this.#address, options, idleTimer);
		return { tag: headers.get("etag"), modified: timeIn(headers, "date") };
	}

	async #complete(last: DraftPart, idleTimer: IdleTimer): Promise<Stored> {
		if (last.bytes.length > 0 && this.#tags[last.index] === undefined) await this.write(last, idleTimer);
		const parts = this.#tags.map((tag, i) => `<Part><PartNumber>${i + 1}</PartNumber><ETag>${tag}</ETag></Part>`);
		const body = Buffer.from(`<CompleteMultipartUpload>${parts.join("")}</CompleteMultipartUpload>`);
		const request = { ...this.#address, query: { uploadId: await this.#upload } };
		const { text, headers } = await send(request, { method: "POST", headers: this.#condition, body }, idleTimer);
		return { tag: textIn(text, "ETag"), modified: timeIn(headers, "date") };
	}
}

interface Stored {
	readonly tag: string | null | undefined;
	readonly modified: number;
}

/** During a long operation, a store sends 200 at once and then whitespace. So the body may still contain an error. */
function send(
	request: StoreRequest,
	options: SendOptions,
	idleTimer: IdleTimer,
): Promise<{ text: string; headers: WebResponse["headers"] }> {
	return withConnection(nameOf(request), idleTimer, async (idleTimer) => {
		const { body, headers } = await fileInStore(request).send(options, idleTimer);
		const chunks: Uint8Array[] = [];
		for await (const chunk of body ?? []) {
			idleTimer.heard();
			chunks.push(chunk);
		}
		const text = Buffer.concat(chunks).toString();
		if (!text.includes("<Error>")) return { text, headers };
		const refusal = /<Code>(\w+)<\/Code>/.exec(text)?.[1] ?? "";
		const status = /^(?:PreconditionFailed|ConditionalRequestConflict)$/.test(refusal) ? 412 : 200;
		const transient = /^(?:InternalError|SlowDown|ServiceUnavailable)$/.test(refusal) ? { retryIn: 0 } : {};
		throw fileError("EIO", `${nameOf(request)}: the store rejected the request: ${refusal}`, undefined, {
			...transient,
			status,
			refusal,
		});
	});
}

/** Also undefined for write-only credentials. They can then create files, but not replace any. */
async function findObject(address: StoreAddress, idleTimer: IdleTimer) {
	try {
		const { headers } = await send(address, { method: "HEAD", headers: { "accept-encoding": "identity" } }, idleTimer);
		return { tag: headers.get("etag") ?? "", state: stateOfObject(headers), mark: headers.get(WRITE_ID_HEADER) };
	} catch (error) {
		if (errnoOf(error) === "ENOENT" || httpFailureOf(error).status === 403) return undefined;
		throw error;
	}
}

async function hasKeysBelow({ bucket, key }: StoreAddress, idleTimer: IdleTimer): Promise<boolean> {
	try {
		return (await listBucket({ bucket, prefix: `${key}/` }, idleTimer, 1)).exists;
	} catch (error) {
		if (httpFailureOf(error).refusal === "AccessDenied") return false;
		throw error;
	}
}

const timeIn = (headers: WebResponse["headers"], name: string): number => Date.parse(headers.get(name) ?? "") || 0;
const folderKey = ({ bucket, key }: StoreAddress): StoreAddress => ({ bucket, key: `${key}/` });
const nameOf = ({ bucket, key }: StoreAddress): string => `s3://${bucket}/${key}`;
