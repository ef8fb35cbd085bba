/** How files are read: the user's options, completed with defaults. */
import { type Duration, parseBytes, parseDuration, realClock, SkeinError } from "@skein/kernel";
import { openTracing } from "@skein/runtime/seam";
import { BlockCache, isBlockSize } from "../cache/block-cache.js";
import { type BlockDirectory, DiskCache } from "../cache/disk-cache.js";
import { encrypted, openShare, readCacheKey } from "../cache/shared-cache.js";
import { fileError } from "../file-error.js";
import type { StoreOptions } from "../open-source.js";
import { Bandwidth } from "./read-ahead.js";

/** Caching, timeout and bandwidth of reads. */
export interface OpenOptions extends StoreOptions {
	/** A directory for a persistent cache, such as `"~/.cache/skein"`. By default the cache is only in memory. */
	readonly cache?: string;
	/**
	 * The size of the cache in bytes. Default: 10 GiB for a directory. In memory, all files that are opened without this
	 * option share 256 MiB.
	 */
	readonly limit?: number | string;
	/** This address's quota in the cache directory, in bytes. Beyond it, its own blocks are evicted. Default: `limit`. */
	readonly share?: number | string;
	/** A file with a secret of at least 32 bytes, with which the blocks in the cache directory are encrypted. */
	readonly cacheKey?: string;
	/** How many bytes are fetched at once, from 64 KiB to 16 MiB. Default 1 MiB. */
	readonly block?: number | string;
	/** A read fails after this much time without data. Default 30 s. */
	readonly timeout?: Duration;
	/** The most bytes per second that are fetched, on average. Default: no limit. */
	readonly bandwidth?: number | string;
}

export interface ReadSettings {
	readonly cache: BlockCache;
	/** The disk cache behind `cache`, if there is one. */
	readonly disk?: BlockDirectory;
	/** The directory of `disk`, without its quota and its encryption. */
	readonly directory?: DiskCache;
	/** Bytes. */
	readonly block: number;
	/** Milliseconds. */
	readonly timeout: number;
	/** The size limit for a file that must be downloaded whole, in bytes. */
	readonly maxDownload: number;
	/** All files that are opened with these settings share it. */
	readonly bandwidth?: Bandwidth;
}

const MEMORY_CACHE_BYTES = 256 * 1024 * 1024;
const DISK_BYTES = 10 * 1024 ** 3;

const shared = new BlockCache(MEMORY_CACHE_BYTES);

/** The caches by directory. Files that are opened separately share them, so that each directory is counted once. */
const diskCaches = new Map<string, Promise<{ cache: BlockCache; disk: DiskCache }>>();

/** The same for quotas. */
const shares = new Map<string, Promise<BlockDirectory>>();

/**
 * @param from the addresses that are read
 * @throws SKEIN_CONFIG_INVALID, SKEIN_FILES_DENIED for a cache that cannot be used
 */
export async function readSettings(options: OpenOptions, from: string | readonly string[] = []): Promise<ReadSettings> {
	// A program that reads only from stores has no runtime that would do this.
	openTracing();
	const { cache, limit, block = "1Mi", timeout = "30s" } = options;
	const bytes = parseBytes(block, "block");
	if (!isBlockSize(bytes))
		throw new SkeinError("SKEIN_CONFIG_INVALID", `block: must be between 64 KiB and 16 MiB, not ${String(block)}`);
	const settings = { block: bytes, timeout: parseDuration(timeout, "timeout"), ...bandwidthOf(options) };
	const size = parseBytes(limit ?? DISK_BYTES, "limit");
	if (cache !== undefined) {
		const opened = await cacheIn(cache, size);
		const disk = await viewOf(opened.disk, options, [from].flat().join(" "));
		const blocks = disk === opened.disk ? opened.cache : opened.cache.before(disk);
		const maxDownload = Math.max(size, MEMORY_CACHE_BYTES);
		return { ...settings, maxDownload, disk, directory: opened.disk, cache: blocks };
	}
	const needsDirectory = (["share", "cacheKey"] as const).find((name) => options[name] !== undefined);
	if (needsDirectory !== undefined)
		throw new SkeinError(
			"SKEIN_CONFIG_INVALID",
			`${needsDirectory}: this option needs a cache directory; set \`cache\``,
		);
	return { ...settings, maxDownload: size, cache: limit === undefined ? shared : new BlockCache(size) };
}

function bandwidthOf({ bandwidth }: OpenOptions): Pick<ReadSettings, "bandwidth"> {
	if (bandwidth === undefined) return {};
	const perSecond = parseBytes(bandwidth, "bandwidth");
	if (perSecond >= 1) return { bandwidth: new Bandwidth(perSecond, realClock) };
	throw new SkeinError(
		"SKEIN_CONFIG_INVALID",
		`bandwidth: must be at least 1 byte per second, not ${String(bandwidth)}`,
	);
}

/** If several limits were given for one directory, the last one applies. */
async function cacheIn(directory: string, limit: number): Promise<{ cache: BlockCache; disk: DiskCache }> {
	const opening =
		diskCaches.get(directory) ??
		DiskCache.open(directory, limit).then((disk) => ({ disk, cache: new BlockCache(MEMORY_CACHE_BYTES, disk) }));
	diskCaches.set(directory, opening);
	try {
		const opened = await opening;
		opened.disk.limit = limit;
		return opened;
	} catch (error) {
		diskCaches.delete(directory);
		throw error;
	}
}

async function viewOf(disk: DiskCache, { share, cacheKey }: OpenOptions, reader: string): Promise<BlockDirectory> {
	const secret = cacheKey === undefined ? undefined : await readCacheKey(cacheKey);
	let directory: BlockDirectory = disk;
	if (share !== undefined) {
		const bytes = parseBytes(share, "share");
		const id = [disk.folder, reader, bytes].join("\0");
		if (!shares.has(id)) shares.set(id, openShare(disk, reader, bytes));
		directory = await shares.get(id)!.catch((error: Error) => {
			shares.delete(id);
			throw fileError("EACCES", `${disk.folder} cannot be used as a cache: ${error.message}`);
		});
	}
	return secret === undefined ? directory : encrypted(directory, secret);
}
