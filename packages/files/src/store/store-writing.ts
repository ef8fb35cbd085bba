/**
 * Changes a bucket. A small file is one request, a large one an upload in parts. The last request has the condition that
 * the key is still what it was at the beginning, and the store checks it.
 */
import { randomUUID } from "node:crypto";
import type { DraftPart, FileDraft, FileSource, FileState, FileWriting, Patience } from "@skein/kernel";
import { errnoOf, fileError, refusedIn, writtenMeanwhile } from "../file-error.js";
import type { WebAnswer } from "../source/web-request.js";
import { sayingWhere } from "../source/web-source.js";
import { escaped, fileInStore, type StoreAddress, type StoreOrder, type StoreRequest } from "./file-in-store.js";
import { listBucket, stateOfObject, textIn, versionOf } from "./list-bucket.js";

/** A writer that got no answer recognises its own file by this. */
const MARK = "x-amz-meta-skein-write";

/** The most bytes that a store copies with one request. */
const MAX_COPY_BYTES = 5 * 2 ** 30;

const EMPTY_FILE: StoreOrder = { method: "PUT", body: new Uint8Array() };

export class StoreWriting implements FileWriting {
	readonly #source: FileSource;
	readonly #at: (path: string) => StoreAddress;

	constructor(source: FileSource, at: (path: string) => StoreAddress) {
		this.#source = source;
		this.#at = at;
	}

	/** A store tells who may write only when somebody does. */
	async check(): Promise<void> {}

	async begin(path: string, replaces: string | null | undefined, patience: Patience): Promise<FileDraft> {
		const address = this.#at(path);
		if (/(?:^|\/)$/.test(address.key))
			throw fileError("EISDIR", `${nameOf(address)} is a directory; name a file in it`);
		const now = await findObject(address, patience);
		if (replaces !== undefined && replaces !== (now?.state.version ?? null)) throw writtenMeanwhile(nameOf(address));
		if (now === undefined && (await hasKeysBelow(address, patience)))
			throw fileError("EISDIR", `${nameOf(address)} is a directory; name a file in it`);
		return new StoreDraft(address, now?.tag);
	}

	async makeFolder(path: string, patience: Patience): Promise<void> {
		const address = this.#at(path);
		if ((await findObject(address, patience)) !== undefined || (await hasKeysBelow(address, patience)))
			throw fileError("EEXIST", `${nameOf(address)}: it already exists`);
		await send(folderKey(address), EMPTY_FILE, patience);
	}

	async remove(path: string, kind: "file" | "folder", patience: Patience): Promise<void> {
		const address = this.#at(path);
		if (kind === "folder") {
			const { isThere, entries } = await listBucket({ ...address, prefix: `${address.key}/` }, patience, 2);
			if (entries.length > 0) throw fileError("ENOTEMPTY", `${nameOf(address)}: the directory is not empty`);
			if (!isThere) throw fileError("ENOENT", `${nameOf(address)}: no such directory`);
		}
		await send(kind === "folder" ? folderKey(address) : address, { method: "DELETE" }, patience);
		// A folder without a key of its own would go with the last thing in it.
		const around = { ...address, key: address.key.replace(/\/?[^/]*$/, "") };
		if (around.key !== "" && !(await hasKeysBelow(around, patience)))
			await send(folderKey(around), EMPTY_FILE, patience);
	}

	async rename(path: string, to: string, patience: Patience): Promise<void> {
		const { bucket, key } = this.#at(path);
		const { kind, size } = await this.#source.stat(path, patience);
		if (kind !== "file" || size > MAX_COPY_BYTES)
			throw fileError(
				"EXDEV",
				`s3://${bucket}/${key}: an object store can only rename files of up to 5 GiB; copy it instead`,
			);
		const headers = { "x-amz-copy-source": `/${bucket}/${key.split("/").map(escaped).join("/")}` };
		await send(this.#at(to), { ...EMPTY_FILE, headers }, patience);
		await this.remove(path, "file", patience);
	}
}

class StoreDraft implements FileDraft {
	readonly #address: StoreAddress;
	readonly #condition: Readonly<Record<string, string>>;
	readonly #mark = randomUUID();
	/** The store's name for the upload in parts, if there is one. */
	#upload: Promise<string> | undefined;
	readonly #tags: string[] = [];

	/** @param replaces the ETag of the file that is there */
	constructor(address: StoreAddress, replaces: string | undefined) {
		this.#address = address;
		this.#condition = replaces === undefined ? { "if-none-match": "*" } : { "if-match": replaces };
	}

	/** A file has at most 10,000 parts, so later ones are larger. */
	partLength(index: number): number {
		return 8 * 2 ** (20 + Math.min(6, Math.floor(index / 1_000)));
	}

	async write({ index, bytes }: DraftPart, patience: Patience): Promise<void> {
		if (index >= 10_000)
			throw fileError("EFBIG", `${nameOf(this.#address)}: a file in an object store can have at most 2.4 TiB`);
		this.#upload ??= this.#beginUpload(patience);
		const query = { partNumber: index + 1, uploadId: await this.#upload };
		const { headers } = await send({ ...this.#address, query }, { method: "PUT", body: bytes }, patience);
		this.#tags[index] = headers.get("etag") ?? "";
	}

	async store(last: DraftPart, patience: Patience): Promise<FileState> {
		const size = last.offset + last.bytes.length;
		try {
			const { tag, modified } = await (last.index === 0 ? this.#put(last, patience) : this.#join(last, patience));
			return { kind: "file", size, modified, version: versionOf(tag, size) };
		} catch (error) {
			const { status, refusal } = refusedIn(error);
			if (status !== 409 && status !== 412 && refusal !== "NoSuchUpload" && refusal !== "NoSuchKey") throw error;
			const now = await findObject(this.#address, patience);
			if (now?.mark === this.#mark) return now.state;
			throw writtenMeanwhile(nameOf(this.#address));
		}
	}

	async discard(patience: Patience): Promise<void> {
		const uploadId = await this.#upload?.catch(() => undefined);
		if (uploadId === undefined) return;
		await send({ ...this.#address, query: { uploadId } }, { method: "DELETE" }, patience).catch((error) => {
			if (refusedIn(error).status !== 404) throw error;
		});
	}

	async #beginUpload(patience: Patience): Promise<string> {
		try {
			const order = { method: "POST", headers: { [MARK]: this.#mark } } as const;
			const { text } = await send({ ...this.#address, query: { uploads: "" } }, order, patience);
			return textIn(text, "UploadId") ?? "";
		} catch (error) {
			this.#upload = undefined;
			throw error;
		}
	}

	async #put({ bytes }: DraftPart, patience: Patience): Promise<Stored> {
		const order = { method: "PUT", headers: { ...this.#condition, [MARK]: this.#mark }, body: bytes } as const;
		const { headers } = await send(this.#address, order, patience);
		return { tag: headers.get("etag"), modified: timeIn(headers, "date") };
	}

	async #join(last: DraftPart, patience: Patience): Promise<Stored> {
		if (last.bytes.length > 0 && this.#tags[last.index] === undefined) await this.write(last, patience);
		const parts = this.#tags.map((tag, i) => `<Part><PartNumber>${i + 1}</PartNumber><ETag>${tag}</ETag></Part>`);
		const body = Buffer.from(`<CompleteMultipartUpload>${parts.join("")}</CompleteMultipartUpload>`);
		const request = { ...this.#address, query: { uploadId: await this.#upload } };
		const { text, headers } = await send(request, { method: "POST", headers: this.#condition, body }, patience);
		return { tag: textIn(text, "ETag"), modified: timeIn(headers, "date") };
	}
}

interface Stored {
	readonly tag: string | null | undefined;
	readonly modified: number;
}

/** During long work, a store says 200 at once and sends spaces. So an error can follow in the text. */
function send(
	request: StoreRequest,
	order: StoreOrder,
	patience: Patience,
): Promise<{ text: string; headers: WebAnswer["headers"] }> {
	return sayingWhere(nameOf(request), async () => {
		const { body, headers } = await fileInStore(request).send(order, patience);
		const pieces: Uint8Array[] = [];
		for await (const piece of body ?? []) {
			patience.heard();
			pieces.push(piece);
		}
		const text = Buffer.concat(pieces).toString();
		if (!text.includes("<Error>")) return { text, headers };
		const refusal = /<Code>(\w+)<\/Code>/.exec(text)?.[1] ?? "";
		const status = /^(?:PreconditionFailed|ConditionalRequestConflict)$/.test(refusal) ? 412 : 200;
		const passing = /^(?:InternalError|SlowDown|ServiceUnavailable)$/.test(refusal) ? { retryIn: 0 } : {};
		throw fileError("EIO", `${nameOf(request)}: the store rejected the request: ${refusal}`, undefined, {
			...passing,
			status,
			refusal,
		});
	});
}

/** Undefined also for credentials that may only write. They can then make new files, and replace none. */
async function findObject(address: StoreAddress, patience: Patience) {
	try {
		const { headers } = await send(address, { method: "HEAD", headers: { "accept-encoding": "identity" } }, patience);
		return { tag: headers.get("etag") ?? "", state: stateOfObject(headers), mark: headers.get(MARK) };
	} catch (error) {
		if (errnoOf(error) === "ENOENT" || refusedIn(error).status === 403) return undefined;
		throw error;
	}
}

async function hasKeysBelow({ bucket, key }: StoreAddress, patience: Patience): Promise<boolean> {
	try {
		return (await listBucket({ bucket, prefix: `${key}/` }, patience, 1)).isThere;
	} catch (error) {
		if (refusedIn(error).refusal === "AccessDenied") return false;
		throw error;
	}
}

const timeIn = (headers: WebAnswer["headers"], name: string): number => Date.parse(headers.get(name) ?? "") || 0;
const folderKey = ({ bucket, key }: StoreAddress): StoreAddress => ({ bucket, key: `${key}/` });
const nameOf = ({ bucket, key }: StoreAddress): string => `s3://${bucket}/${key}`;
