/**
 * Serializes, signs and parses manifests.
 *
 * The format is JSON with a type tag, a `version`, the fields of the manifest, and an optional signature. Version 1
 * describes a file, and version 2 a directory.
 */
import { createPrivateKey, createPublicKey, type KeyObject, sign, verify } from "node:crypto";
import { readFile } from "node:fs/promises";
import { decodeText } from "@skein/kernel";
import { isBlockSize } from "../cache/block-cache.js";
import { diskSlots } from "../descriptor-slots.js";
import { fileError } from "../file-error.js";
import type { OpenedFile } from "../read/opened-file.js";
import { type DirectoryManifest, isDirectoryManifest, isPartCount, type Manifest } from "./manifest.js";

const FILE_VERSION = 1;
const DIRECTORY_VERSION = 2;

/** @param key a private key, which signs the manifest */
export function writeManifest(manifest: Manifest | DirectoryManifest, key?: KeyObject): string {
	const signature = key === undefined ? {} : { signature: signatureOf(manifest, key) };
	const stored = { what: "skein-manifest", ...versioned(manifest, signature) };
	return `${JSON.stringify(stored, null, 1)}\n`;
}

function versioned(manifest: Manifest | DirectoryManifest, signature: { readonly signature?: string }): object {
	const { block } = manifest;
	if (isDirectoryManifest(manifest)) {
		const files = [...manifest.files].map(([path, { size, modified, hashes }]) => ({ path, size, modified, hashes }));
		return { version: DIRECTORY_VERSION, block, ...signature, files };
	}
	const { size, modified, hashes, parts } = manifest;
	return { version: FILE_VERSION, size, modified, block, ...signature, hashes, parts };
}

export interface ParseOptions {
	/** Names the manifest in errors. */
	readonly address: string;
	/** The signer's public key. Without it, no signature is checked. */
	readonly signer?: KeyObject | undefined;
}

/** @throws EINVAL if it is not a manifest, EACCES if the signer did not sign it */
function parseManifest(text: string, { address, signer }: ParseOptions): Manifest | DirectoryManifest {
	const stored = readJson(text);
	if (stored?.what !== "skein-manifest") throw fileError("EINVAL", `${address} is not a manifest`);
	const { version, signature } = stored;
	if (version !== FILE_VERSION && version !== DIRECTORY_VERSION)
		throw fileError(
			"EINVAL",
			`${address} has version ${String(version)}; this release reads versions up to ${DIRECTORY_VERSION}`,
		);
	const manifest = version === FILE_VERSION ? fileOf(stored) : directoryOf(stored);
	if (manifest === undefined) throw fileError("EINVAL", `${address} is corrupt; recreate it with skein manifest`);
	if (signer !== undefined && !isSigned(manifest, signature, signer))
		throw fileError(
			"EACCES",
			`${address} ${signature === undefined ? "has no signature" : "was signed with a different key"}`,
		);
	return manifest;
}

type Json = Readonly<Record<string, unknown>>;

function readJson(text: string): Json | undefined {
	try {
		return JSON.parse(text) as Json;
	} catch {
		return undefined;
	}
}

/** Undefined if a field is missing or invalid. */
function fileOf({ size, modified, block, hashes, parts }: Json): Manifest | undefined {
	const manifest = { size, modified, block, hashes, ...(parts === undefined ? {} : { parts }) } as Manifest;
	return isComplete(manifest) ? manifest : undefined;
}

function directoryOf({ block, files }: Json): DirectoryManifest | undefined {
	const found = new Map<string, Manifest>();
	for (const file of Array.isArray(files) ? (files as unknown[]) : [undefined]) {
		const { path, size, modified, hashes } = (file ?? {}) as Json;
		const manifest = fileOf({ size, modified, block, hashes });
		if (manifest === undefined || !isPathBelow(path) || found.has(path)) return undefined;
		found.set(path, manifest);
	}
	return isBlockSize(block as number) ? { block: block as number, files: found } : undefined;
}

/** No path may escape the directory. */
const isPathBelow = (path: unknown): path is string =>
	typeof path === "string" && path.split("/").every((part) => !["", ".", ".."].includes(part));

function isComplete({ size, modified, block, hashes, parts }: Manifest): boolean {
	if (!Number.isSafeInteger(size) || size < 0 || !Number.isSafeInteger(modified) || !isBlockSize(block)) return false;
	const blocks = Math.ceil(size / block);
	if (!areHashes(hashes, blocks)) return false;
	if (parts === undefined) return true;
	const areCounts = [parts?.data, parts?.spare].every(isPartCount);
	return areCounts && areHashes(parts.hashes, Math.ceil(blocks / parts.data) * parts.spare);
}

const areHashes = (hashes: unknown, count: number): boolean =>
	Array.isArray(hashes) && hashes.length === count && hashes.every((hash) => /^[0-9a-f]{64}$/.test(String(hash)));

/** Enough for a file of 3 TiB with the default block size. */
const MAX_BYTES = 256 * 1024 * 1024;

export interface FetchOptions {
	readonly address: string;
	/** A file with the signer's public key or certificate. */
	readonly signer: string | undefined;
}

/**
 * Reads a stored manifest from any address.
 * @throws EFBIG, EINVAL, EACCES
 */
export async function fetchManifest(
	file: OpenedFile,
	{ address, signer }: FetchOptions,
): Promise<Manifest | DirectoryManifest> {
	if (file.size > MAX_BYTES)
		throw fileError("EFBIG", `${address} has ${file.size} bytes; a manifest has at most ${MAX_BYTES}`);
	const text = decodeText(await file.read(0, file.size));
	return parseManifest(text, { address, signer: signer === undefined ? undefined : await readPublicKey(signer) });
}

/** Reads a signing key from a PEM file. @throws EINVAL */
export const readPrivateKey = (path: string): Promise<KeyObject> => readKey(path, "private key", createPrivateKey);

/** The file may also be a certificate. @throws EINVAL */
const readPublicKey = (path: string): Promise<KeyObject> => readKey(path, "public key", createPublicKey);

async function readKey(path: string, kind: string, parse: (pem: string) => KeyObject): Promise<KeyObject> {
	try {
		return parse(decodeText(await diskSlots.use(() => readFile(path))));
	} catch (error) {
		throw fileError("EINVAL", `cannot read a ${kind} from ${path}: ${(error as Error).message}`);
	}
}

/** A signature does not depend on the formatting of the JSON. */
const signatureOf = (manifest: Manifest | DirectoryManifest, key: KeyObject): string =>
	sign(hashFor(key), signedPart(manifest), key).toString("base64");

const isSigned = (manifest: Manifest | DirectoryManifest, signature: unknown, key: KeyObject): boolean =>
	typeof signature === "string" && verify(hashFor(key), signedPart(manifest), key, Buffer.from(signature, "base64"));

/** Ed25519 and Ed448 have a built-in hash. */
const hashFor = ({ asymmetricKeyType }: KeyObject): string | null =>
	asymmetricKeyType?.startsWith("ed") === true ? null : "sha256";

/** The canonical form that is signed. It starts with the type tag and the format version. */
function signedPart(manifest: Manifest | DirectoryManifest): Buffer {
	const { block } = manifest;
	if (isDirectoryManifest(manifest)) {
		// JSON escapes any newline in a path.
		const files = [...manifest.files].flatMap(([path, file]) => [JSON.stringify(path), ...linesOf(file)]);
		return Buffer.from(["skein-manifest", 2, block, ...files].join("\n"));
	}
	const { size, modified, hashes, parts } = manifest;
	const split = parts === undefined ? [] : [`${parts.data}+${parts.spare}`, ...parts.hashes];
	return Buffer.from(["skein-manifest", 1, size, modified, block, ...hashes, ...split].join("\n"));
}

const linesOf = ({ size, modified, hashes }: Manifest): (string | number)[] => [size, modified, ...hashes];
