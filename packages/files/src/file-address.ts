/**
 * Parses and builds file addresses: `skein://node/folder/path`, `file:path`, `s3://bucket/key` and HTTP URLs.
 *
 * In the first two, `%` with two hexadecimal digits is a byte, and every other character is literal. So a name may
 * contain spaces, `?` and `#`. In an S3 key, `%` is literal too, because tools that list a bucket print it that way.
 */
import { resolve } from "node:path";
import { addressWithSlashes, type FileSourceKind, fromUrlPath, withSlashes } from "@skein/kernel";
import { fileSources } from "@skein/runtime/seam";
import { fileError } from "./file-error.js";

export type FileAddress =
	/** The path starts with the name under which the node serves the directory. */
	| { readonly scheme: "skein"; readonly node: string; readonly path: string }
	| { readonly scheme: "file"; readonly path: string }
	/** The key is empty for the bucket itself, and ends with a slash if it is certainly a directory. */
	| { readonly scheme: "s3"; readonly bucket: string; readonly key: string }
	| { readonly scheme: "web"; readonly url: string }
	/** A custom source, from `defineSource`. */
	| { readonly scheme: "added"; readonly kind: FileSourceKind; readonly path: string };

/** @throws EINVAL */
export function parseFileAddress(address: string): FileAddress {
	const [, scheme = "", rest = ""] = /^([a-z][a-z0-9+.-]*):(.*)$/is.exec(String(address)) ?? [];
	switch (scheme.toLowerCase()) {
		case "skein":
			return nodeAddress(address, rest);
		case "file":
			// These are `file:///path`, `file:/path`, and `file:path` relative to the working directory.
			return { scheme: "file", path: resolve(fromUrlPath(decodeNames(rest.replace(/^\/\/(localhost)?(?=\/)/i, "")))) };
		case "s3":
			return storeAddress(address, rest);
		case "http":
		case "https":
			if (URL.canParse(address)) return { scheme: "web", url: address };
			throw fileError("EINVAL", `"${address}" is not a valid URL`);
		default: {
			const kind = fileSources.find(address);
			if (kind !== undefined)
				return { scheme: "added", kind, path: decodeNames(rest.replace(/^\/\/[^/]*/, "").replace(/^\/+/, "")) };
			throw fileError(
				"EINVAL",
				`"${address}" is not a valid file address; write skein://node/folder/path, s3://bucket/key, https://… or file:path`,
			);
		}
	}
}

function nodeAddress(address: string, rest: string): FileAddress {
	const [, node = "", path = ""] = /^\/\/([^/]+)\/*(.*)$/s.exec(rest) ?? [];
	if (node === "") throw fileError("EINVAL", `"${address}" names no node; write skein://node/folder/path`);
	return { scheme: "skein", node: decodeNames(node), path: decodeNames(path).replace(/\/+$/, "") };
}

function storeAddress(address: string, rest: string): FileAddress {
	const [, bucket, key = ""] = /^\/\/(\w[\w.-]*)(?:\/(.*))?$/s.exec(rest) ?? [];
	if (bucket === undefined) throw fileError("EINVAL", `"${address}" names no bucket; write s3://bucket/key`);
	if (hasDotSegment(key))
		throw fileError("EINVAL", `"${address}": a key with a "." or ".." segment cannot be requested over HTTP`);
	return { scheme: "s3", bucket, key };
}

/** A URL would resolve such a segment, and so name another key. */
export const hasDotSegment = (key: string): boolean => /(?:^|\/)\.\.?(?:\/|$)/.test(key);

/** Escapes that are not valid UTF-8 are left as written. */
export const decodeNames = (text: string): string =>
	text.replace(/(?:%[0-9a-f]{2})+/gi, (bytes) => {
		try {
			return decodeURIComponent(bytes);
		} catch {
			return bytes;
		}
	});

/**
 * Appends a path to a directory's address, escaped as the scheme requires.
 * @throws EINVAL for an invalid address
 */
export function addressBelow(directory: string, path: string): string {
	const { scheme } = parseFileAddress(directory);
	// In a key, every slash counts.
	if (scheme === "s3") return `${directory.replace(/\/$/, "")}/${path}`;
	const names = path.split("/").map(scheme === "web" ? encodeURIComponent : escapeName);
	// This is the working directory, and a slash would make it the root.
	if (/^file:$/i.test(directory)) return directory + names.join("/");
	return `${addressWithSlashes(directory).replace(/\/+$/, "")}/${names.join("/")}`;
}

/** The unescaped path of an address, with slashes. @throws EINVAL */
export function pathOf(address: string): string {
	const parsed = parseFileAddress(address);
	if (parsed.scheme === "s3") return parsed.key;
	if (parsed.scheme === "file") return withSlashes(parsed.path);
	return parsed.scheme === "web" ? decodeNames(new URL(parsed.url).pathname) : parsed.path;
}

/** Escapes control characters, and a `%` that would be read as an escape. */
const escapeName = (name: string): string =>
	name.replace(/%(?=[0-9a-f]{2})|\p{Cc}/giu, (character) => encodeURIComponent(character));
