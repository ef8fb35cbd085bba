/** Lists the keys of a bucket as directories and files, with `/` as the delimiter. */
import type { FileState, FolderEntry, IdleTimer } from "@skein/kernel";
import { fileError } from "../file-error.js";
import { EMPTY_VERSION } from "../source/spool-file.js";
import type { WebResponse } from "../source/web-request.js";
import { withConnection } from "../source/web-source.js";
import { fileInStore } from "./file-in-store.js";
import { checkBody, incompleteResponse } from "./store-errors.js";

export interface BucketPrefix {
	readonly bucket: string;
	/** Empty, or ends with `/`. */
	readonly prefix: string;
}

export interface FoundKeys {
	/** Whether the bucket has any key with this prefix. A directory marker, which some programs create, counts. */
	readonly exists: boolean;
	/** Includes names that no path can have, and a file and a directory may have the same name. */
	readonly entries: FolderEntry[];
}

/** @param maxKeys default: all */
export async function listBucket(
	{ bucket, prefix }: BucketPrefix,
	idleTimer: IdleTimer,
	maxKeys?: number,
): Promise<FoundKeys> {
	const entries = new Map<string, FolderEntry>();
	let exists = false;
	for await (const text of pagesOf({ bucket, prefix }, { delimiter: "/", maxKeys }, idleTimer)) {
		const nameIn = nameReader(text, prefix);
		for (const directory of elementsOf(text, "CommonPrefixes")) {
			exists = true;
			const name = nameIn(directory, "Prefix").slice(0, -1);
			entries.set(`${name}/`, { name, ...DIRECTORY });
		}
		for (const file of elementsOf(text, "Contents")) {
			exists = true;
			const name = nameIn(file, "Key");
			entries.set(name, { name, ...stateOf(file) });
		}
	}
	return { exists, entries: withoutMarkers(entries) };
}

interface ListedKey {
	readonly key: string;
	readonly size: number;
	readonly tag: string;
}

/** All keys with a prefix, at any depth, including directory markers. */
export async function keysBelow(where: BucketPrefix, idleTimer: IdleTimer): Promise<ListedKey[]> {
	const keys: ListedKey[] = [];
	for await (const text of pagesOf(where, {}, idleTimer)) {
		const keyIn = nameReader(text, "");
		for (const file of elementsOf(text, "Contents"))
			keys.push({ key: keyIn(file, "Key"), size: stateOf(file).size, tag: textIn(file, "ETag") ?? "" });
	}
	return keys;
}

async function* pagesOf(
	{ bucket, prefix }: BucketPrefix,
	{ delimiter, maxKeys }: { readonly delimiter?: string; readonly maxKeys?: number | undefined },
	{ signal, heard }: IdleTimer,
): AsyncGenerator<string> {
	const name = `s3://${bucket}/${prefix}`;
	const checkMarker = markerChecker(name);
	for (let [token, count]: [string | undefined, number] = [undefined, 0]; ;) {
		const query = { "continuation-token": token, delimiter, "encoding-type": "url", "list-type": 2 };
		const page = fileInStore({ bucket, key: "", query: { ...query, "max-keys": maxKeys, prefix } });
		const text: string = await withConnection(name, { signal, heard }, async () =>
			(await page.request({}, signal)).text(),
		);
		// A store that cannot list can still be written.
		if (maxKeys !== undefined && text === "") return;
		checkPage(name, text);
		heard();
		yield text;
		// A page may be empty although more follow, as after many deletions in a versioned bucket.
		count += text.match(/<(?:Contents|CommonPrefixes)>/g)?.length ?? 0;
		if (maxKeys !== undefined && count >= maxKeys) return;
		token = textIn(text, "NextContinuationToken") || undefined;
		if (token === undefined && textIn(text, "IsTruncated") !== "true") return;
		checkMarker(token);
	}
}

/** @throws EIO unless the text is a whole page of a listing */
export function checkPage(name: string, text: string): void {
	checkBody(name, text);
	if (/<ListAllMyBucketsResult/.test(text))
		throw fileError("EIO", `${name}: the store lists buckets instead of keys; check AWS_ENDPOINT_URL`);
	if (!/<\/(?:\w+:)?List\w+>|<List\w+[^<>]*\/>/.test(text)) throw incompleteResponse(name);
}

/** Returns a function that throws EIO if the marker of the next page is missing, or has been followed before. */
export function markerChecker(name: string): (marker: string | undefined) => void {
	const followed = new Set<string>();
	return (marker) => {
		if (!marker || followed.has(marker))
			throw fileError(
				"EIO",
				`${name} cannot be listed completely, because the store names no new page after a partial one`,
			);
		followed.add(marker);
	};
}

export const DIRECTORY = { kind: "folder", size: 0, modified: 0, version: "" } as const;

/**
 * Programs mark a directory with an empty object, whose key is that of the directory with or without its slash.
 * @param entries by name, with a slash after that of a directory
 */
export const withoutMarkers = (entries: ReadonlyMap<string, FolderEntry>): FolderEntry[] =>
	[...entries.values()].filter(
		({ kind, size, name }) => kind === "folder" || size > 0 || (name !== "" && !entries.has(`${name}/`)),
	);

/** Keys may have segments that no path can have. */
export const isName = (name: string): boolean => !/^\.{0,2}$/.test(name);

/** The state must match what the store reports when the file is read, where times have no milliseconds. */
export function stateOf(file: string): Omit<FolderEntry, "name"> {
	const size = Number(textIn(file, "Size"));
	const modified = Math.floor(Date.parse(textIn(file, "LastModified") ?? "") / 1000) * 1000 || 0;
	return { kind: "file", size, modified, version: versionOf(textIn(file, "ETag"), size) };
}

/** @param headers those of the response to HEAD */
export function stateOfObject(headers: WebResponse["headers"]): FileState {
	const size = Number(headers.get("content-length"));
	const modified = Date.parse(headers.get("last-modified") ?? "") || 0;
	return { kind: "file", size, modified, version: versionOf(headers.get("etag"), size) };
}

export const versionOf = (tag: string | null | undefined, size: number): string =>
	size === 0 ? EMPTY_VERSION : `${tag} ${size}`;

/** Keys are requested URL-encoded, because XML cannot represent some characters. A few stores ignore that option. */
export function nameReader(page: string, prefix: string): (part: string, tag: string) => string {
	const isEncoded = textIn(page, "EncodingType") === "url";
	return (part, tag) => {
		const key = textIn(part, tag) ?? "";
		return (isEncoded ? decodeURIComponent(key.replaceAll("+", " ")) : key).slice(prefix.length);
	};
}

export const elementsOf = (text: string, tag: string): string[] =>
	text.match(new RegExp(`<${tag}>.*?</${tag}>`, "gs")) ?? [];

export function textIn(part: string, tag: string): string | undefined {
	const text = new RegExp(`<${tag}>(.*?)</${tag}>`, "s").exec(part)?.[1];
	return text?.replace(/&(?:#(x?)([0-9a-f]+)|(quot|apos|lt|gt|amp));/gi, (_, hex, code, name: string) =>
		code === undefined ? ENTITIES[name]! : String.fromCodePoint(Number.parseInt(code, hex === "" ? 10 : 16)),
	);
}

const ENTITIES: Readonly<Record<string, string>> = { quot: '"', apos: "'", lt: "<", gt: ">", amp: "&" };
