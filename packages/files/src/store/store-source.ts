/** A file or folder in a bucket of an S3-compatible store. */
import type { FileSource, FileState, FileWriting, FolderEntry, Patience, ReadOrder } from "@skein/kernel";
import { errnoOf, fileError, refusedIn } from "../file-error.js";
import type { WebAnswer } from "../source/web-request.js";
import { sayingWhere, WebSource, type WebSourceOptions } from "../source/web-source.js";
import { fileInStore, type StoreAddress, type StoreRequest } from "./file-in-store.js";
import { FOLDER, listBucket, stateOfObject } from "./list-bucket.js";
import { PastBucket } from "./past-bucket.js";
import { ARCHIVED } from "./store-refusal.js";
import { StoreWriting } from "./store-writing.js";

export interface StoreSourceOptions extends WebSourceOptions {
	/** The earlier moment that is shown, in milliseconds since 1970. */
	readonly at?: number | undefined;
	/** Whether a file in an archive is ordered when somebody wants its bytes. Default false. */
	readonly restore?: boolean | undefined;
}

export class StoreSource implements FileSource {
	readonly writing?: FileWriting;
	readonly #address: StoreAddress;
	readonly #options: StoreSourceOptions;
	readonly #past: PastBucket | undefined;
	/** The file that was opened, if the address is that of a file. It may have been read as a whole. */
	#opened: WebSource | undefined;

	constructor(address: StoreAddress, options: StoreSourceOptions) {
		this.#address = address;
		this.#options = options;
		if (options.at !== undefined) this.#past = new PastBucket(address.bucket, options.at);
		else this.writing = new StoreWriting(this, (path) => this.#at(path));
	}

	get isHere(): boolean {
		return this.#opened?.isHere ?? false;
	}

	nameOf(path: string): string {
		return fileInStore(this.#at(path)).url;
	}

	async stat(path: string, patience: Patience): Promise<FileState> {
		const { bucket, key } = this.#at(path);
		// The store is asked for the bucket itself, too: it may not exist, or the credentials may be wrong.
		const isFolder = async () => (await this.#hasKeys(prefixOf(key), patience)) || key === "";
		if (/(?:^|\/)$/.test(key)) {
			if (await isFolder()) return FOLDER;
			throw fileError("ENOENT", `s3://${bucket}/${key}: no key has this prefix`);
		}
		try {
			return await this.#use(path, patience, (file) => file.stat("", patience));
		} catch (error) {
			if (errnoOf(error) === "ENOENT" && (await isFolder())) return FOLDER;
			if (refusedIn(error).refusal !== ARCHIVED) throw error;
			// Who only looks at a folder orders nothing.
			if (!this.#isOpened(path)) return archivedState(await this.#request(path, patience), patience);
			throw await this.#archived(path, patience);
		}
	}

	async list(path: string, patience: Patience): Promise<FolderEntry[]> {
		const { bucket, key } = this.#at(path);
		const prefix = prefixOf(key);
		const { isThere, entries } = await (this.#past?.list(prefix, patience) ?? listBucket({ bucket, prefix }, patience));
		if (isThere || key === "") return entries;
		await this.stat(path, patience);
		throw fileError("ENOTDIR", `s3://${bucket}/${key} is a file`);
	}

	async read(path: string, order: ReadOrder, patience: Patience): Promise<Uint8Array> {
		try {
			return await this.#use(path, patience, (file) => file.read("", order, patience));
		} catch (error) {
			throw refusedIn(error).refusal === ARCHIVED ? await this.#archived(path, patience) : error;
		}
	}

	async close(): Promise<void> {
		await this.#opened?.close();
	}

	async #hasKeys(prefix: string, patience: Patience): Promise<boolean> {
		if (this.#past !== undefined) return this.#past.has(prefix, patience);
		return (await listBucket({ bucket: this.#address.bucket, prefix }, patience, 1)).isThere;
	}

	async #archived(path: string, patience: Patience): Promise<Error> {
		return archivedError(await this.#request(path, patience), this.#options.restore === true, patience);
	}

	/** Whether somebody has opened this file by its address, and it is not one of a folder. */
	#isOpened(path: string): boolean {
		return path === "" && this.#options.most > 0;
	}

	async #use<T>(path: string, patience: Patience, work: (file: WebSource) => Promise<T>): Promise<T> {
		const request = await this.#request(path, patience);
		const open = (): WebSource => new WebSource(fileInStore(request), this.#options);
		if (path === "") {
			this.#opened ??= open();
			return work(this.#opened);
		}
		const file = open();
		return work(file).finally(() => file.close());
	}

	/** The list of a folder has the size that is stored, so its files must have the bytes that are stored. */
	async #request(path: string, patience: Patience): Promise<StoreRequest> {
		const address = this.#at(path);
		const versionId = await this.#past?.versionOf(address.key, patience);
		return { ...address, query: { versionId }, staysPacked: !this.#isOpened(path) };
	}

	#at(path: string): StoreAddress {
		const { bucket, key } = this.#address;
		if (path.split("/").includes("..")) throw fileError("EACCES", `${path} points outside s3://${bucket}/${key}`);
		return { bucket, key: path === "" ? key : prefixOf(key) + path };
	}
}

const prefixOf = (key: string): string => (key === "" || key.endsWith("/") ? key : `${key}/`);

/** For so many days the store keeps the copy that can be read. */
const DAYS = 7;

/**
 * A file that a store has moved to an archive, such as Glacier. It can be read only hours after somebody has ordered it.
 * The state of the file, which the store tells at once.
 */
async function archivedState(request: StoreRequest, patience: Patience): Promise<FileState> {
	return stateOfObject(await headersOf(request, patience));
}

/** Returns the error that says when to come back. @param restore whether the file is ordered, which costs money */
async function archivedError(request: StoreRequest, restore: boolean, patience: Patience): Promise<Error> {
	const headers = await headersOf(request, patience);
	const archive = headers.get("x-amz-archive-status") ?? headers.get("x-amz-storage-class") ?? "GLACIER";
	const hours = archive.startsWith("DEEP_") ? 12 : 5;
	const what = `s3://${request.bucket}/${request.key} is archived (${archive})`;
	const isOrdered = /ongoing-request="true"/.test(headers.get("x-amz-restore") ?? "");
	if (!isOrdered && !restore) {
		const how = "request it with `restore: true` or --restore";
		return fileError("ENODATA", `${what}; restoring it costs money and takes up to ${hours} hours; ${how}`);
	}
	if (!isOrdered) await order(request, headers.has("x-amz-archive-status"), patience);
	const readyIn = hours * 3_600_000;
	const now = Date.parse(headers.get("date") ?? "");
	const time = Number.isNaN(now) ? "" : `, at ${new Date(now + readyIn).toISOString().slice(0, 16)}Z`;
	const state = isOrdered ? "a restore is already in progress" : "a restore has been requested";
	return fileError("ENODATA", `${what}, and ${state}; it will be available within ${hours} hours${time}`, undefined, {
		readyIn,
	});
}

/** @param isTiered whether the store has moved the file by itself. It then moves it back, and takes no number of days. */
async function order(request: StoreRequest, isTiered: boolean, patience: Patience): Promise<void> {
	const days = isTiered ? "" : `<Days>${DAYS}</Days>`;
	const speed = "<GlacierJobParameters><Tier>Standard</Tier></GlacierJobParameters>";
	const body = Buffer.from(
		`<RestoreRequest xmlns="http://s3.amazonaws.com/doc/2006-03-01/">${days}${speed}</RestoreRequest>`,
	);
	const file = fileInStore({ ...request, query: { restore: "", ...request.query } });
	try {
		await sayingWhere(file.url, async () => (await file.send({ method: "POST", body }, patience)).text());
	} catch (error) {
		const { refusal } = refusedIn(error);
		if (refusal === "AccessDenied")
			throw fileError(
				"EACCES",
				`s3://${request.bucket}/${request.key} is archived, and the credentials lack s3:RestoreObject`,
			);
		if (refusal !== "RestoreAlreadyInProgress") throw error;
	}
}

function headersOf(request: StoreRequest, patience: Patience): Promise<WebAnswer["headers"]> {
	const file = fileInStore(request);
	const head = { method: "HEAD", headers: { "accept-encoding": "identity" } } as const;
	return sayingWhere(file.url, async () => (await file.send(head, patience)).headers);
}
