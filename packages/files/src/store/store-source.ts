/** A file or directory in a bucket of an S3-compatible store. */
import type { FileSource, FileState, FileWriting, FolderEntry, IdleTimer, ReadOrder } from "@skein/kernel";
import { errnoOf, fileError, httpFailureOf } from "../file-error.js";
import type { WebResponse } from "../source/web-request.js";
import { WebSource, type WebSourceOptions, withHttpErrors } from "../source/web-source.js";
import { BucketSnapshot } from "./bucket-snapshot.js";
import { fileInStore, type StoreAddress, type StoreRequest } from "./file-in-store.js";
import { DIRECTORY, type FoundKeys, isName, listBucket, stateOfObject } from "./list-bucket.js";
import { findObject, type StoredObject } from "./object-requests.js";
import { ARCHIVED, falseIfDenied } from "./store-errors.js";
import { StoreWriting } from "./store-writing.js";

export interface StoreSourceOptions extends WebSourceOptions {
	/** The point in time to read, in milliseconds since 1970. */
	readonly at?: number | undefined;
	/** Whether reading an archived object requests its restore. Default: false. */
	readonly restore?: boolean | undefined;
}

export class StoreSource implements FileSource {
	/** Each downloaded range has memory of its own, which the source does not retain. */
	readonly hasUnsharedRanges = true;
	readonly writing?: FileWriting;
	readonly #address: StoreAddress;
	readonly #options: StoreSourceOptions;
	readonly #snapshot: BucketSnapshot | undefined;
	/** The opened file, if the address is that of a file. It may have been downloaded whole. */
	#opened: WebSource | undefined;
	#hasWarned = false;

	constructor(address: StoreAddress, options: StoreSourceOptions) {
		this.#address = address;
		this.#options = options;
		if (options.at !== undefined) this.#snapshot = new BucketSnapshot(address.bucket, options.at);
		else this.writing = new StoreWriting(this, (path) => this.#at(path));
	}

	get isHere(): boolean {
		return this.#opened?.isHere ?? false;
	}

	nameOf(path: string): string {
		return fileInStore(this.#at(path)).url;
	}

	async stat(path: string, idleTimer: IdleTimer): Promise<FileState> {
		const { bucket, key } = this.#at(path);
		// The bucket itself is checked too: it may not exist, or the credentials may be wrong.
		const isDirectory = async () => (await this.#hasKeys(prefixOf(key), idleTimer)) || key === "";
		if (/(?:^|\/)$/.test(key)) {
			if (await isDirectory()) return DIRECTORY;
			throw fileError("ENOENT", `s3://${bucket}/${key}: no key has this prefix`);
		}
		try {
			const state = await this.#use(path, idleTimer, (file) => file.stat("", idleTimer));
			// An empty object with keys below it is a directory marker.
			return state.size === 0 && !this.#isOpened(path) && (await isDirectory().catch(falseIfDenied))
				? DIRECTORY
				: state;
		} catch (error) {
			if (errnoOf(error) === "ENOENT" && (await isDirectory())) return DIRECTORY;
			if (httpFailureOf(error).refusal !== ARCHIVED) throw error;
			// Browsing a directory must not start a restore.
			if (!this.#isOpened(path)) return archivedState(await this.#request(path, idleTimer), idleTimer);
			throw await this.#archived(path, idleTimer);
		}
	}

	async list(path: string, idleTimer: IdleTimer): Promise<FolderEntry[]> {
		const { bucket, key } = this.#at(path);
		const prefix = prefixOf(key);
		const { exists, entries } = await this.#list(prefix, idleTimer);
		if (exists || key === "") return this.#validPaths(entries, `s3://${bucket}/${prefix}`);
		await this.stat(path, idleTimer);
		throw fileError("ENOTDIR", `s3://${bucket}/${key} is a file`);
	}

	/**
	 * Like `list`, but includes the keys that are not valid paths.
	 * @param below empty, or ends with a slash
	 */
	async listKeys(below: string, idleTimer: IdleTimer): Promise<FolderEntry[]> {
		return (await this.#list(prefixOf(this.#address.key) + below, idleTimer)).entries;
	}

	/** The object at the address itself, with its headers. Undefined if it is missing or may not be read. */
	async findObject(idleTimer: IdleTimer): Promise<StoredObject | undefined> {
		return findObject(await this.#request("", idleTimer), idleTimer);
	}

	async read(path: string, order: ReadOrder, idleTimer: IdleTimer): Promise<Uint8Array> {
		try {
			return await this.#use(path, idleTimer, (file) => file.read("", order, idleTimer));
		} catch (error) {
			throw httpFailureOf(error).refusal === ARCHIVED ? await this.#archived(path, idleTimer) : error;
		}
	}

	async close(): Promise<void> {
		await this.#opened?.close();
	}

	#list(prefix: string, idleTimer: IdleTimer): Promise<FoundKeys> {
		return this.#snapshot?.list(prefix, idleTimer) ?? listBucket({ bucket: this.#address.bucket, prefix }, idleTimer);
	}

	/** A mount cannot show a file and a directory with the same name. The file wins, as it does in `stat`. */
	#validPaths(entries: readonly FolderEntry[], directory: string): FolderEntry[] {
		const files = new Set(entries.filter(({ kind }) => kind === "file").map(({ name }) => name));
		const isValid = ({ name, kind }: FolderEntry): boolean => isName(name) && (kind === "file" || !files.has(name));
		const hidden = entries.find((entry) => !isValid(entry));
		if (hidden !== undefined && !this.#hasWarned) {
			this.#hasWarned = true;
			const example = JSON.stringify(directory + hidden.name + (hidden.kind === "folder" ? "/" : ""));
			process.emitWarning(
				`keys that are not valid paths are not shown, such as ${example}; listFiles finds them`,
				"SkeinWarning",
			);
		}
		return entries.filter(isValid);
	}

	async #hasKeys(prefix: string, idleTimer: IdleTimer): Promise<boolean> {
		if (this.#snapshot !== undefined) return this.#snapshot.has(prefix, idleTimer);
		return (await listBucket({ bucket: this.#address.bucket, prefix }, idleTimer, 1)).exists;
	}

	async #archived(path: string, idleTimer: IdleTimer): Promise<Error> {
		return archivedError(await this.#request(path, idleTimer), this.#options.restore === true, idleTimer);
	}

	/** Whether this file was opened by its own address, and not as part of a directory. */
	#isOpened(path: string): boolean {
		return path === "" && this.#options.maxBytes > 0;
	}

	async #use<T>(path: string, idleTimer: IdleTimer, work: (file: WebSource) => Promise<T>): Promise<T> {
		const request = await this.#request(path, idleTimer);
		const open = (): WebSource => new WebSource(fileInStore(request), this.#options);
		if (path === "") {
			this.#opened ??= open();
			return work(this.#opened);
		}
		const file = open();
		return work(file).finally(() => file.close());
	}

	/** A listing has the stored sizes, so the files of a directory must not be decompressed. */
	async #request(path: string, idleTimer: IdleTimer): Promise<StoreRequest> {
		const address = this.#at(path);
		const versionId = await this.#snapshot?.versionOf(address.key, idleTimer);
		return { ...address, query: { versionId }, staysCompressed: !this.#isOpened(path) };
	}

	#at(path: string): StoreAddress {
		const { bucket, key } = this.#address;
		if (path.split("/").includes("..")) throw fileError("EACCES", `${path} points outside s3://${bucket}/${key}`);
		return { bucket, key: path === "" ? key : prefixOf(key) + path };
	}
}

const prefixOf = (key: string): string => (key === "" || key.endsWith("/") ? key : `${key}/`);

/** How long the store keeps a restored copy. */
const RESTORE_DAYS = 7;

/**
 * The state of an archived object, for example in Glacier. It is available at once, while the content needs a restore.
 */
async function archivedState(request: StoreRequest, idleTimer: IdleTimer): Promise<FileState> {
	return stateOfObject(await headersOf(request, idleTimer));
}

/**
 * Returns the error that says when the object will be readable.
 * @param restore whether to request a restore, which costs money
 */
async function archivedError(request: StoreRequest, restore: boolean, idleTimer: IdleTimer): Promise<Error> {
	const headers = await headersOf(request, idleTimer);
	const archive = headers.get("x-amz-archive-status") ?? headers.get("x-amz-storage-class") ?? "GLACIER";
	const hours = archive.startsWith("DEEP_") ? 12 : 5;
	const what = `s3://${request.bucket}/${request.key} is archived (${archive})`;
	const isRestoring = /ongoing-request="true"/.test(headers.get("x-amz-restore") ?? "");
	if (!isRestoring && !restore) {
		const how = "request it with `restore: true` or --restore";
		return fileError("ENODATA", `${what}; restoring it costs money and takes up to ${hours} hours; ${how}`);
	}
	if (!isRestoring) await order(request, headers.has("x-amz-archive-status"), idleTimer);
	const readyIn = hours * 3_600_000;
	const now = Date.parse(headers.get("date") ?? "");
	const time = Number.isNaN(now) ? "" : `, at ${new Date(now + readyIn).toISOString().slice(0, 16)}Z`;
	const state = isRestoring ? "a restore is already in progress" : "a restore has been requested";
	return fileError("ENODATA", `${what}, and ${state}; it will be available within ${hours} hours${time}`, undefined, {
		readyIn,
	});
}

/**
 * @param isTiered whether Intelligent-Tiering archived the object. Its restore is permanent, and takes no number of
 * days.
 */
async function order(request: StoreRequest, isTiered: boolean, idleTimer: IdleTimer): Promise<void> {
	const days = isTiered ? "" : `<Days>${RESTORE_DAYS}</Days>`;
	const speed = "<GlacierJobParameters><Tier>Standard</Tier></GlacierJobParameters>";
	const body = Buffer.from(
		`<RestoreRequest xmlns="http://s3.amazonaws.com/doc/2006-03-01/">${days}${speed}</RestoreRequest>`,
	);
	const file = fileInStore({ ...request, query: { restore: "", ...request.query } });
	try {
		await withHttpErrors(file.url, async () => (await file.send({ method: "POST", body }, idleTimer)).text());
	} catch (error) {
		const { refusal } = httpFailureOf(error);
		if (refusal === "AccessDenied")
			throw fileError(
				"EACCES",
				`s3://${request.bucket}/${request.key} is archived, and the credentials lack s3:RestoreObject`,
			);
		if (refusal !== "RestoreAlreadyInProgress") throw error;
	}
}

function headersOf(request: StoreRequest, idleTimer: IdleTimer): Promise<WebResponse["headers"]> {
	const file = fileInStore(request);
	const head = { method: "HEAD", headers: { "accept-encoding": "identity" } } as const;
	return withHttpErrors(file.url, async () => (await file.send(head, idleTimer)).headers);
}
