/** A versioned bucket as it was at an earlier time. */
import type { FolderEntry, IdleTimer } from "@skein/kernel";
import { fileError, httpFailureOf } from "../file-error.js";
import { withHttpErrors } from "../source/web-source.js";
import { fileInStore, type StoreRequest } from "./file-in-store.js";
import {
	checkPage,
	DIRECTORY,
	elementsOf,
	type FoundKeys,
	markerChecker,
	nameReader,
	stateOf,
	textIn,
	withoutMarkers,
} from "./list-bucket.js";

/** The version that a key had at that time. */
interface Version {
	readonly key: string;
	readonly time: number;
	/** Its XML element in the listing. */
	readonly text: string;
	readonly isDeleteMarker: boolean;
}

/** Version ids are cached, because every block that is read needs one. */
const MAX_CACHED_IDS = 100_000;
/** How many directories are checked at the same time. */
const CONCURRENCY = 16;

export class BucketSnapshot {
	readonly #bucket: string;
	readonly #at: number;
	readonly #ids = new Map<string, string>();
	#isChecked = false;

	/** @param at milliseconds since 1970 */
	constructor(bucket: string, at: number) {
		this.#bucket = bucket;
		this.#at = at;
	}

	/** The id of the version that the key had. @throws ENOENT */
	async versionOf(key: string, idleTimer: IdleTimer): Promise<string> {
		const known = this.#ids.get(key);
		if (known !== undefined) return known;
		// A key sorts before all others that it is a prefix of.
		for await (const found of this.#walk({ prefix: key, delimiter: "/", "max-keys": 100 }, idleTimer, key))
			if (typeof found !== "string" && found.key === key) return this.#cacheId(found);
		throw fileError("ENOENT", `s3://${this.#bucket}/${key} did not exist at ${new Date(this.#at).toISOString()}`);
	}

	async has(prefix: string, idleTimer: IdleTimer): Promise<boolean> {
		for await (const _ of this.#walk({ prefix }, idleTimer)) return true;
		return false;
	}

	/** The store lists every directory that ever had a key. Only those that had one at that time are included. */
	async list(prefix: string, idleTimer: IdleTimer): Promise<FoundKeys> {
		const entries = new Map<string, FolderEntry>();
		const directories = new Set<string>();
		let exists = false;
		for await (const found of this.#walk({ prefix, delimiter: "/" }, idleTimer)) {
			if (typeof found === "string") directories.add(found);
			else {
				exists = true;
				const name = found.key.slice(prefix.length);
				this.#cacheId(found);
				entries.set(name, { name, ...stateOf(found.text) });
			}
		}
		const queue = directories.values();
		const worker = async (): Promise<void> => {
			for (const directory of queue) {
				const name = directory.slice(prefix.length, -1);
				if (await this.has(directory, idleTimer)) entries.set(`${name}/`, { name, ...DIRECTORY });
			}
		};
		await Promise.all(Array.from({ length: CONCURRENCY }, worker));
		return { exists: exists || entries.size > 0, entries: withoutMarkers(entries) };
	}

	/**
	 * Yields the files that existed at that time, and the prefixes of directories. A key's versions may span several
	 * pages.
	 * @param only stop after the page with this key
	 */
	async *#walk(wanted: Query, idleTimer: IdleTimer, only?: string): AsyncGenerator<Version | string> {
		await this.#check(idleTimer);
		const name = `s3://${this.#bucket}/${wanted.prefix}`;
		const checkMarker = markerChecker(name);
		const newest = new Map<string, Version>();
		const yielded = new WeakSet<Version>();
		for (let [key, id]: (string | undefined)[] = []; ;) {
			const query = { ...wanted, "encoding-type": "url", "key-marker": key, "version-id-marker": id, versions: "" };
			const page = await this.#get(query, idleTimer);
			checkPage(name, page);
			const keyIn = nameReader(page, "");
			for (const directory of elementsOf(page, "CommonPrefixes")) yield keyIn(directory, "Prefix");
			for (const text of page.match(/<(Version|DeleteMarker)>.*?<\/\1>/gs) ?? []) {
				const time = Date.parse(textIn(text, "LastModified") ?? "");
				const version = { key: keyIn(text, "Key"), time, text, isDeleteMarker: text.startsWith("<DeleteMarker>") };
				// Of two versions with the same time, the newer one is listed first.
				if (time <= this.#at && time > (newest.get(version.key)?.time ?? -1)) newest.set(version.key, version);
			}
			key = textIn(page, "IsTruncated") === "true" ? keyIn(page, "NextKeyMarker") : undefined;
			id = textIn(page, "NextVersionIdMarker") || undefined;
			// Later pages have only earlier versions of the key at which this one ends.
			const isNew = (version: Version): boolean => !version.isDeleteMarker && !yielded.has(version);
			for (const version of [...newest.values()].filter(isNew)) {
				yielded.add(version);
				yield version;
			}
			if (key === undefined || (only !== undefined && !isKey(key, only))) return;
			checkMarker(key && `${key} ${id}`);
			for (const done of newest.keys()) if (!isKey(key, done)) newest.delete(done);
		}
	}

	/** Without versioning, every file that has changed since would be missing. Not all credentials may check this. */
	async #check(idleTimer: IdleTimer): Promise<void> {
		if (this.#isChecked) return;
		const text = await this.#get({ versioning: "" }, idleTimer).catch((error) => {
			if (httpFailureOf(error).refusal !== "AccessDenied") throw error;
		});
		if (text !== undefined && textIn(text, "Status") === undefined)
			throw fileError("EINVAL", `s3://${this.#bucket} keeps no earlier versions, because versioning is disabled`);
		this.#isChecked = true;
	}

	#get(query: Query, idleTimer: IdleTimer): Promise<string> {
		const sorted = Object.fromEntries(Object.entries(query).sort(([a], [b]) => (a < b ? -1 : 1)));
		const page = fileInStore({ bucket: this.#bucket, key: "", query: sorted });
		return withHttpErrors(`s3://${this.#bucket}`, async () => (await page.send({ method: "GET" }, idleTimer)).text());
	}

	#cacheId({ key, text }: Version): string {
		if (this.#ids.size >= MAX_CACHED_IDS) this.#ids.clear();
		const id = textIn(text, "VersionId") ?? "null";
		this.#ids.set(key, id);
		return id;
	}
}

type Query = NonNullable<StoreRequest["query"]>;

/** MinIO appends a suffix to the key marker. */
const isKey = (marker: string, key: string): boolean => marker === key || marker.startsWith(`${key}[minio_cache:`);
