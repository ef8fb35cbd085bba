/** Writes the parts of a file and their manifest into a directory, from which they can be copied to other machines. */
import { mkdir, open } from "node:fs/promises";
import { basename, join } from "node:path";
import { SkeinError } from "@skein/kernel";
import { asFileError } from "../file-error.js";
import { isPartCount, sha256 } from "../manifest/manifest.js";
import { readPrivateKey, writeManifest } from "../manifest/stored-manifest.js";
import { openFile } from "../open-file.js";
import type { OpenedFile } from "../read/opened-file.js";
import { parityBlocks } from "./reed-solomon.js";

export interface SplitOptions {
	/** How many parts are needed to read the file, and how many may be lost: `"4+2"`. */
	readonly parts: string;
	/** The directory, which is created if it is missing. */
	readonly out: string;
	/** A PEM file with the private key that signs the manifest. */
	readonly key?: string;
}

const BLOCK_BYTES = 1024 * 1024;

/** Returns the paths of the parts in order, followed by that of the manifest. */
export async function splitFile(address: string, { parts, out, key }: SplitOptions): Promise<string[]> {
	const [data = 0, spare = 0] = /^\d+\+\d+$/.test(parts) ? parts.split("+").map(Number) : [];
	if (!isPartCount(data) || !isPartCount(spare))
		throw new SkeinError(
			"SKEIN_CONFIG_INVALID",
			`parts: expected two numbers from 1 to 16, such as 4+2, not "${parts}"`,
		);
	const signer = key === undefined ? undefined : await readPrivateKey(key);
	await using file = await openFile(address, { block: BLOCK_BYTES });
	await mkdir(out, { recursive: true }).catch((error: unknown) => {
		throw asFileError(error, out);
	});
	const name = join(out, basename(address.replace(/^file:/, "")));
	const paths = Array.from({ length: data + spare }, (_, i) => `${name}.${i + 1}`);
	const hashes: string[] = [];
	const parityHashes: string[] = [];
	const targets = await Promise.all(paths.map((path) => create(path)));
	try {
		for await (const blocks of rowsOf(file, data)) {
			const count = blocks.length;
			while (blocks.length < data) blocks.push(new Uint8Array());
			const parity = parityBlocks(blocks, spare);
			await Promise.all([...blocks, ...parity].map((block, i) => targets[i]!.appendFile(block)));
			hashes.push(...(await Promise.all(blocks.slice(0, count).map(sha256))));
			parityHashes.push(...(await Promise.all(parity.map(sha256))));
		}
	} finally {
		await Promise.all(targets.map((target) => target.close()));
	}
	const { size, modified } = file;
	const manifest = { size, modified, block: BLOCK_BYTES, hashes, parts: { data, spare, hashes: parityHashes } };
	const target = await create(`${name}.manifest`);
	await target.writeFile(writeManifest(manifest, signer)).finally(() => target.close());
	return [...paths, `${name}.manifest`];
}

/** Yields `width` blocks at a time. The chunks bypass the cache, and are whole blocks until the end of the file. */
async function* rowsOf(file: OpenedFile, width: number): AsyncGenerator<Uint8Array[]> {
	const row: Uint8Array[] = [];
	for await (const chunk of file.chunks(0, file.size, true)) {
		for (let at = 0; at < chunk.length; at += BLOCK_BYTES) {
			row.push(chunk.subarray(at, at + BLOCK_BYTES));
			if (row.length === width) yield row.splice(0);
		}
	}
	if (row.length > 0) yield row;
}

/** Never overwrites a file. */
const create = (path: string) =>
	open(path, "wx").catch((error: unknown) => {
		throw asFileError(error, path);
	});
