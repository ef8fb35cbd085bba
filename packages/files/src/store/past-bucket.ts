/** A bucket as it was at an earlier moment, from the versions that its store keeps. */
import type { FolderEntry, Patience } from "@skein/kernel";
import { fileError, refusedIn } from "../file-error.js";
import { sayingWhere } from "../source/web-source.js";
import { fileInStore, type StoreRequest } from "./file-in-store.js";
import { FOLDER, type FoundKeys, isName, nameReader, partsOf, stateOf, textIn } from "./list-bucket.js";

/** What a key had at the moment. */
interface Version {
	readonly key: string;
	readonly time: number;
	/** Its part of the list. */
	readonly text: string;
	readonly isRemoval: boolean;
}

/** The ids of this many versions are kept, because every block that is read needs one. */
const KEPT = 100_000;
/** How many folders are looked into at the same time. */
const TOGETHER = 16;

export class PastBucket {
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
	async versionOf(key: string, patience: Patience): Promise<string> {
		const known = this.#ids.get(key);
		if (known !== undefined) return known;
		// Of all keys that begin like this one, it is the first.
		for await (const found of this.#walk({ prefix: key, delimiter: "/", "max-keys": 100 }, patience, key))
			if (typeof found !== "string" && found.key === key) return this.#keep(found);
		throw fileError("ENOENT", `s3://${this.#bucket}/${key} did not exist at ${new Date(this.#at).toISOString()}`);
	}

	async has(prefix: string, patience: Patience): Promise<boolean> {
		for await (const _ of this.#walk({ prefix }, patience)) return true;
		return false;
	}

	/** The store names every folder that ever had a key. Only those count that had one at the moment. */
	async list(prefix: string, patience: Patience): Promise<FoundKeys> {
		const entries = new Map<string, FolderEntry>();
		const folders = new Set<string>();
		let isThere = false;
		for await (const found of this.#walk({ prefix, delimiter: "/" }, patience)) {
			if (typeof found === "string") folders.add(found);
			else {
				isThere = true;
				const name = found.key.slice(prefix.length);
				this.#keep(found);
				if (isName(name)) entries.set(name, { name, ...stateOf(found.text) });
			}
		}
		const left = folders.values();
		const lookIntoSome = async (): Promise<void> => {
			for (const folder of left) {
				const name = folder.slice(prefix.length, -1);
				if (isName(name) && !entries.has(name) && (await this.has(folder, patience)))
					entries.set(name, { name, ...FOLDER });
			}
		};
		await Promise.all(Array.from({ length: TOGETHER }, lookIntoSome));
		return { isThere: isThere || entries.size > 0, entries: [...entries.values()] };
	}

	/**
	 * Yields the files of the moment, and the prefixes of folders. The versions of one key may be on several pages.
	 * @param only no page is read after that of this key
	 */
	async *#walk(wanted: Query, patience: Patience, only?: string): AsyncGenerator<Version | string> {
		await this.#check(patience);
		const newest = new Map<string, Version>();
		const yielded = new WeakSet<Version>();
		for (let [key, id]: (string | undefined)[] = []; ; ) {
			const query = { ...wanted, "encoding-type": "url", "key-marker": key, "version-id-marker": id, versions: "" };
			const page = await this.#ask(query, patience);
			const keyIn = nameReader(page, "");
			for (const folder of partsOf(page, "CommonPrefixes")) yield keyIn(folder, "Prefix");
			for (const text of page.match(/<(Version|DeleteMarker)>.*?<\/\1>/gs) ?? []) {
				const time = Date.parse(textIn(text, "LastModified") ?? "");
				const version = { key: keyIn(text, "Key"), time, text, isRemoval: text.startsWith("<DeleteMarker>") };
				// Of two with the same time, the later one is listed first.
				if (time <= this.#at && time > (newest.get(version.key)?.time ?? -1)) newest.set(version.key, version);
			}
			key = textIn(page, "IsTruncated") === "true" ? keyIn(page, "NextKeyMarker") : undefined;
			id = textIn(page, "NextVersionIdMarker") || undefined;
			// Later pages have only earlier versions of the key at which this one ends.
			const isNew = (version: Version): boolean => !version.isRemoval && !yielded.has(version);
			for (const version of [...newest.values()].filter(isNew)) {
				yielded.add(version);
				yield version;
			}
			if (key === undefined || (only !== undefined && !isKey(key, only))) return;
			for (const done of newest.keys()) if (!isKey(key, done)) newest.delete(done);
		}
	}

	/** Without versions, the past would lack every file that was changed since. Not all credentials may ask this. */
	async #check(patience: Patience): Promise<void> {
		if (this.#isChecked) return;
		const text = await this.#ask({ versioning: "" }, patience).catch((error) => {
			if (refusedIn(error).refusal !== "AccessDenied") throw error;
		});
		if (text !== undefined && textIn(text, "Status") === undefined)
			throw fileError("EINVAL", `s3://${this.#bucket} keeps no earlier versions, because versioning is disabled`);
		this.#isChecked = true;
	}

	#ask(query: Query, patience: Patience): Promise<string> {
		const sorted = Object.fromEntries(Object.entries(query).sort(([a], [b]) => (a < b ? -1 : 1)));
		const page = fileInStore({ bucket: this.#bucket, key: "", query: sorted });
		return sayingWhere(`s3://${this.#bucket}`, async () => (await page.send({ method: "GET" }, patience)).text());
	}

	#keep({ key, text }: Version): string {
		if (this.#ids.size >= KEPT) this.#ids.clear();
		const id = textIn(text, "VersionId") ?? "null";
		this.#ids.set(key, id);
		return id;
	}
}

type Query = NonNullable<StoreRequest["query"]>;

/** MinIO adds a note of its own to the key at which a page ends. */
const isKey = (marker: string, key: string): boolean => marker === key || marker.startsWith(`${key}[minio_cache:`);
