/** What a disk cache needs when several mounts share it: a quota for each of them, and encryption. */
import { createCipheriv, createDecipheriv, createHmac, hkdfSync, randomBytes } from "node:crypto";
import { mkdir, readdir, readFile, rm, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { diskSlots } from "../descriptor-slots.js";
import { asFileError, fileError } from "../file-error.js";
import { type BlockDirectory, type DiskCache, HEADER_BYTES, nameOf } from "./disk-cache.js";

/**
 * Applies a quota to what one reader adds to the cache. Beyond it, the reader's own blocks are evicted. For each block,
 * an empty marker file in `files-1-shares/<reader>` records who added it, so that the quota survives a restart.
 */
export async function openShare(disk: DiskCache, reader: string, limit: number): Promise<BlockDirectory> {
	const markers = join(`${disk.folder}-shares`, nameOf(reader));
	await mkdir(markers, { recursive: true, mode: 0o700 });
	/** Least recently used first. */
	const sizes = new Map<string, number>();
	let bytes = 0;
	const track = (name: string, size: number): void => {
		bytes += size - (sizes.get(name) ?? 0);
		sizes.delete(name);
		if (size > 0) sizes.set(name, size);
	};
	const evict = async (name: string): Promise<void> => {
		track(name, 0);
		await disk.remove(name);
		await rm(join(markers, name), { force: true }).catch(() => undefined);
	};
	const evictOverQuota = async (): Promise<void> => {
		for (const name of sizes.keys()) {
			if (bytes <= limit) return;
			await evict(name);
		}
	};
	const statBlock = async (name: string) => ({
		name,
		state: await stat(join(disk.folder, name)).catch(() => undefined),
	});
	const found = await Promise.all((await readdir(markers)).map(statBlock));
	for (const { name, state } of found.sort((a, b) => (a.state?.mtimeMs ?? 0) - (b.state?.mtimeMs ?? 0)))
		if (state === undefined) await evict(name);
		else track(name, state.size);
	await evictOverQuota();
	return {
		limit: Math.min(limit, disk.limit),
		has: (key) => disk.has(key),
		async find(key) {
			const block = await disk.find(key);
			if (sizes.has(nameOf(key))) track(nameOf(key), block === undefined ? 0 : block.length + HEADER_BYTES);
			return block;
		},
		async put(key, block) {
			// A block without a marker would not count against any quota. Skipping it only makes reading slower.
			const hasMarker = await diskSlots
				.use(() => writeFile(join(markers, nameOf(key)), ""))
				.then(
					() => true,
					() => false,
				);
			if (!hasMarker) return;
			await disk.put(key, block);
			track(nameOf(key), block.length + HEADER_BYTES);
			await evictOverQuota();
		},
	};
}

/** The first byte of an encrypted block. The nonce, the ciphertext and the AES-256-GCM tag follow. */
const VERSION = 1;
const [NONCE_BYTES, TAG_BYTES] = [12, 16];

/** @throws EINVAL if the key is too short, and file errors */
export async function readCacheKey(file: string): Promise<Buffer> {
	const content = await diskSlots
		.use(() => readFile(file))
		.catch((error) => Promise.reject(asFileError(error, `the cache key file ${file}`)));
	// Tools may add or strip a trailing newline.
	const secret = Buffer.from(content.toString("latin1").replace(/\r?\n$/, ""), "latin1");
	if (content.length >= 32) return secret;
	throw fileError(
		"EINVAL",
		`the cache key file ${file} has fewer than 32 bytes; generate a key with \`openssl rand -hex 32\``,
	);
}

/**
 * Block names depend on the secret too. So the cache does not reveal which files it holds, and other keys find nothing.
 */
export function encrypted(directory: BlockDirectory, secret: Buffer): BlockDirectory {
	const keyFor = (use: string): Buffer =>
		Buffer.from(hkdfSync("sha256", secret, "", `skein cache ${VERSION} ${use}`, 32));
	const [nameKey, contentKey] = [keyFor("names"), keyFor("bytes")];
	const blindedKey = (key: string): string => createHmac("sha256", nameKey).update(key).digest("hex");
	/** Each block has its own key, so one block cannot be substituted for another. */
	const keyOf = (key: string): Buffer => createHmac("sha256", contentKey).update(key).digest();
	return {
		limit: directory.limit,
		has: (key) => directory.has(blindedKey(key)),
		async find(key) {
			const sealed = await directory.find(blindedKey(key));
			if (sealed?.[0] !== VERSION) return undefined;
			try {
				const cipher = createDecipheriv("aes-256-gcm", keyOf(key), sealed.subarray(1, 1 + NONCE_BYTES), {
					authTagLength: TAG_BYTES,
				});
				const block = cipher
					.setAuthTag(sealed.subarray(-TAG_BYTES))
					.update(sealed.subarray(1 + NONCE_BYTES, -TAG_BYTES));
				cipher.final();
				// Return a plain Uint8Array, because `slice` on a Buffer does not copy.
				return new Uint8Array(block.buffer, block.byteOffset, block.length);
			} catch {
				// Authentication failed, which counts as a cache miss.
				return undefined;
			}
		},
		put(key, block) {
			const nonce = randomBytes(NONCE_BYTES);
			const cipher = createCipheriv("aes-256-gcm", keyOf(key), nonce);
			const parts = [Buffer.of(VERSION), nonce, cipher.update(block), cipher.final(), cipher.getAuthTag()];
			return directory.put(blindedKey(key), Buffer.concat(parts));
		},
	};
}
