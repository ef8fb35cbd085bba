/** The HTTP headers that a store keeps with an object: its content type, encoding, caching rules and user metadata. */
import { posix } from "node:path";
import { brotliDecompressSync, inflateRawSync, inflateSync } from "node:zlib";
import { mimes } from "mrmime";

/** The names are in lower case. */
export type ObjectHeaders = Readonly<Record<string, string>>;

/** Lets a writer recognize its own object if the response was lost. */
export const WRITE_ID_HEADER = "x-amz-meta-skein-write";

/** The permission bits of a file that was copied from a disk, in octal. */
const MODE_HEADER = "x-amz-meta-skein-mode";

const STORED =
	/^(?:cache-control|content-(?:disposition|encoding|language|type)|expires|x-amz-website-redirect-location|x-amz-meta-.+)$/;

/** What stores report for an object that was written without a type. */
const NO_TYPE = /^(?:application|binary)\/octet-stream$/;

/** Selects the headers of a response that a copy of the object must have. */
export const storedHeaders = (response: Iterable<readonly [string, string]>): ObjectHeaders =>
	Object.fromEntries(
		[...response]
			.filter(([name]) => STORED.test(name) && name !== WRITE_ID_HEADER)
			.map(([name, value]) => [name, name.startsWith("x-amz-meta-") ? inAscii(value) : value]),
	);

/** Only ASCII can be signed. S3 takes other metadata in the encoding of RFC 2047. */
const inAscii = (value: string): string =>
	/^[\t -~]*$/.test(value) ? value : `=?UTF-8?B?${Buffer.from(value, "latin1").toString("base64")}?=`;

export const headersForMode = (mode: number | undefined): ObjectHeaders =>
	mode === undefined ? {} : { [MODE_HEADER]: mode.toString(8) };

export const modeIn = ({ [MODE_HEADER]: mode = "" }: ObjectHeaders): number | undefined =>
	/^[0-7]{1,3}$/.test(mode) ? Number.parseInt(mode, 8) : undefined;

/** Common types that mrmime omits. */
const MORE_TYPES: ObjectHeaders = {
	docx: "application/vnd.openxmlformats-officedocument.wordprocessingml.document",
	ico: "image/vnd.microsoft.icon",
	jsonl: "application/x-ndjson",
	ndjson: "application/x-ndjson",
	parquet: "application/vnd.apache.parquet",
	tar: "application/x-tar",
	xlsx: "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet",
	zst: "application/zstd",
};

/** The content type for a key's extension, if it is known. */
export function headersForName(key: string): ObjectHeaders {
	const extension = posix.extname(key).slice(1).toLowerCase();
	const type = [MORE_TYPES, mimes].find((types) => Object.hasOwn(types, extension))?.[extension];
	return type === undefined ? {} : { "content-type": type };
}

/** Whether the headers say no more than the key does. */
export const areDefaults = (headers: ObjectHeaders, key: string): boolean =>
	Object.entries(headers).every(
		([name, value]) => name === "content-type" && (NO_TYPE.test(value) || value === headersForName(key)[name]),
	);

/** How many bytes `inheritedBy` needs. */
export const START_BYTES = 1024;

/** The checksums and the time that rclone and s3cmd record. They would be wrong for other content. */
const OF_CONTENT = /^x-amz-meta-(?:md5chksum|mtime|s3cmd-attrs)$/;

/**
 * The headers that still apply after an edit. An encoding that the new content does not have would make it unreadable.
 * @param start the first bytes of the new content
 */
export function inheritedBy(start: Uint8Array, headers: ObjectHeaders): ObjectHeaders {
	const outermost = headers["content-encoding"]
		?.toLowerCase()
		.match(/\b(?:gzip|zstd|br|deflate)\b/g)
		?.at(-1);
	// A file may be stored between its truncation and the first write.
	const isEncoded =
		start.length === 0 || outermost === undefined || canBegin(Buffer.from(start.subarray(0, START_BYTES)), outermost);
	return Object.fromEntries(
		Object.entries(headers).filter(([name]) => (name === "content-encoding" ? isEncoded : !OF_CONTENT.test(name))),
	);
}

function canBegin(start: Buffer, coding: string): boolean {
	if (coding === "gzip") return start.toString("hex", 0, 2) === "1f8b";
	if (coding === "zstd") return start.toString("hex", 0, 4) === "28b52ffd";
	// The others have no signature, and their decoders accept the start of some texts. The last character may be cut.
	if (!/(?!\s)\p{Cc}|\ufffd./su.test(start.toString())) return false;
	return (coding === "br" ? [brotliDecompressSync] : [inflateSync, inflateRawSync]).some((decode) => {
		try {
			decode(start, { maxOutputLength: 64 * START_BYTES });
			return true;
		} catch (error) {
			const { code } = error as NodeJS.ErrnoException;
			return code === "ERR_BUFFER_TOO_LARGE" || (code === "Z_BUF_ERROR" && start.length === START_BYTES);
		}
	});
}
