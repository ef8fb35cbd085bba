/** What a folder of blocks needs when several mounts use it: a limit for each of them, and encryption. */
import { createCipheriv, createDecipheriv, createHmac, hkdfSync, randomBytes } from "node:crypto";
import { mkdir, readdir, readFile, rm, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { asFileError, fileError } from "../file-error.js";
import { type BlockFolder, HEADER, type KeptBlocks, nameOf } from "./kept-blocks.js";

/**
 * Limits what one reader adds to the folder. When it has more, its own blocks go, and not those of others. An empty file
 * in `files-1-shares/<reader>` says for each block who has added it, so that the limit holds after a new start, too.
 */
export async function openShare(kept: KeptBlocks, reader: string, limit: number): Promise<BlockFolder> {
	const marks = join(`${kept.folder}-shares`, nameOf(reader));
	await mkdir(marks, { recursive: true, mode: 0o700 });
	/** In the order of their last use. */
	const sizes = new Map<string, number>();
	let bytes = 0;
	const note = (name: string, size: number): void => {
		bytes += size - (sizes.get(name) ?? 0);
		sizes.delete(name);
		if (size > 0) sizes.set(name, size);
	};
	const forget = async (name: string): Promise<void> => {
		note(name, 0);
		await kept.remove(name);
		await rm(join(marks, name), { force: true }).catch(() => undefined);
	};
	const shrink = async (): Promise<void> => {
		for (const name of sizes.keys()) {
			if (bytes <= limit) return;
			await forget(name);
		}
	};
	const look = async (name: string) => ({ name, state: await stat(join(kept.folder, name)).catch(() => undefined) });
	const found = await Promise.all((await readdir(marks)).map(look));
	for (const { name, state } of found.sort((a, b) => (a.state?.mtimeMs ?? 0) - (b.state?.mtimeMs ?? 0)))
		if (state === undefined) await forget(name);
		else note(name, state.size);
	await shrink();
	return {
		limit: Math.min(limit, kept.limit),
		has: (key) => kept.has(key),
		async find(key) {
			const block = await kept.find(key);
			if (sizes.has(nameOf(key))) note(nameOf(key), block === undefined ? 0 : block.length + HEADER);
			return block;
		},
		async put(key, block) {
			// A block without its mark would count for nobody. A folder that cannot be written only makes reading slower.
			const isMarked = await writeFile(join(marks, nameOf(key)), "").then(
				() => true,
				() => false,
			);
			if (!isMarked) return;
			await kept.put(key, block);
			note(nameOf(key), block.length + HEADER);
			await shrink();
		},
	};
}

/** The first byte of an encrypted block. Then come the nonce, the bytes, and the tag of AES-256-GCM. */
const VERSION = 1;
const [NONCE, TAG] = [12, 16];

/** @throws EINVAL if it is too short, and the errors of files */
export async function readCacheKey(file: string): Promise<Buffer> {
	const content = await readFile(file).catch((error) =>
		Promise.reject(asFileError(error, `the cache key file ${file}`)),
	);
	// Tools add a line end to a text, or take it away.
	const secret = Buffer.from(content.toString("latin1").replace(/\r?\n$/, ""), "latin1");
	if (content.length >= 32) return secret;
	throw fileError(
		"EINVAL",
		`the cache key file ${file} has fewer than 32 bytes; generate a key with \`openssl rand -hex 32\``,
	);
}

/** The names of the blocks depend on the secret, too. So nobody can test which files the folder has, and other keys find nothing. */
export function encrypted(folder: BlockFolder, secret: Buffer): BlockFolder {
	const keyFor = (use: string): Buffer =>
		Buffer.from(hkdfSync("sha256", secret, "", `skein cache ${VERSION} ${use}`, 32));
	const [ofNames, ofBytes] = [keyFor("names"), keyFor("bytes")];
	const hidden = (key: string): string => createHmac("sha256", ofNames).update(key).digest("hex");
	/** Each block has a key of its own, so no block can stand in for another. */
	const keyOf = (key: string): Buffer => createHmac("sha256", ofBytes).update(key).digest();
	return {
		limit: folder.limit,
		has: (key) => folder.has(hidden(key)),
		async find(key) {
			const sealed = await folder.find(hidden(key));
			if (sealed?.[0] !== VERSION) return undefined;
			try {
				const cipher = createDecipheriv("aes-256-gcm", keyOf(key), sealed.subarray(1, 1 + NONCE), {
					authTagLength: TAG,
				});
				const block = cipher.setAuthTag(sealed.subarray(-TAG)).update(sealed.subarray(1 + NONCE, -TAG));
				cipher.final();
				// The `slice` of a Buffer would make no copy.
				return new Uint8Array(block.buffer, block.byteOffset, block.length);
			} catch {
				// Somebody has changed it. It is fetched again.
				return undefined;
			}
		},
		put(key, block) {
			const nonce = randomBytes(NONCE);
			const cipher = createCipheriv("aes-256-gcm", keyOf(key), nonce);
			const parts = [Buffer.of(VERSION), nonce, cipher.update(block), cipher.final(), cipher.getAuthTag()];
			return folder.put(hidden(key), Buffer.concat(parts));
		},
	};
}
