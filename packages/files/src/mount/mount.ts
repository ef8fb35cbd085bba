/** `mount` shows a folder of another node as a folder of this machine, for every program. */
import { stat, writeFile } from "node:fs/promises";
import { resolve } from "node:path";
import { realClock } from "@skein/kernel";
import { type MountMetrics, openMounts } from "@skein/runtime/seam";
import type { FolderOptions } from "../open-file.js";
import { openKernelMount } from "./kernel-mount.js";
import { MountWatch } from "./mount-watch.js";
import { MountedFolder } from "./mounted-folder.js";
import { openTree } from "./mounted-tree.js";

/** The options of `mount`. */
export interface MountOptions extends FolderOptions {
	/** Whether other users of this machine may read the files, too. Default false. */
	readonly allowOthers?: boolean;
	/** Whether programs may change files, too. A file is stored as a whole when it is closed. Default false. */
	readonly write?: boolean;
	/**
	 * Whether symbolic links appear as links instead of as their targets. Always true for a writable mount. Default:
	 * false.
	 */
	readonly links?: boolean;
	/** The owner of the files. Only that user can write. Default: the user and group of this process. */
	readonly owner?: {
		/** The numeric user id. */
		readonly user: number;
		/** The numeric group id. */
		readonly group: number;
	};
}

/** A mounted FUSE file system. `mount` returns it. */
export interface Mount extends AsyncDisposable {
	/** The path of the mount point. */
	readonly folder: string;
	/** Resolves when the file system has been unmounted, by anyone. */
	readonly ended: Promise<void>;
	/** Returns the mount's counters, and whether its source responds. */
	metrics(): MountMetrics;
	/** Unmounts the file system. Files that are still open there return errors. Idempotent. */
	close(): Promise<void>;
}

/**
 * Mounts a remote directory as a local file system, with FUSE. If several sources have it, pass all addresses and its
 * manifest. Linux only. Without root, it needs `fusermount3` and the package `koffi`.
 *
 * This program serves the mount while it runs, so it must not read from it with blocking calls such as `readFileSync`.
 *
 * @throws SKEIN_FILES_DENIED, SKEIN_FILES_MISSING, SKEIN_FILES_KIND, SKEIN_FILES_SOURCE, SKEIN_FILES_TIMEOUT
 * @example await using view = await mount("skein://node-a/data", "/mnt/data");
 */
export async function mount(
	from: string | readonly string[],
	folder: string,
	options: MountOptions = {},
): Promise<Mount> {
	const at = resolve(folder);
	// Before the mount is there, the caller gets the errors.
	const log = (message: string): void => {
		if (openMounts.has(watch)) console.error(`${at}: ${message}`);
	};
	const watch = new MountWatch({ folder: at, clock: realClock, log });
	const tree = await openTree(from, options, watch);
	const write = tree.writing !== undefined;
	const kernel = await openKernelMount({
		name: [from].flat()[0] ?? "",
		write,
		folder: at,
		allowOthers: options.allowOthers ?? false,
		receive: (request) => void mounted.receive(request),
	});
	const mounted = new MountedFolder({
		tree,
		owner: { user: process.getuid?.() ?? 0, group: process.getgid?.() ?? 0, ...options.owner, mayWrite: write },
		clock: realClock,
		write: kernel.write,
		log: ({ message }) => log(message),
		counts: watch.counts,
	});
	openMounts.add(watch);
	// Each of these holds one of Node's four threads for files until the source has answered, which may need another.
	lastSetting = lastSetting.then(() => readFarAhead(at));
	await lastSetting;
	const ended = kernel.ended.then(async () => {
		await mounted.close();
		openMounts.delete(watch);
		await tree.close();
	});
	const end = (): Promise<void> => kernel.close().then(() => ended);
	return { folder: at, ended, metrics: () => watch.metrics(), close: end, [Symbol.asyncDispose]: end };
}

let lastSetting = Promise.resolve();

/** Lets the kernel read 1 MiB at once, and not 128 KiB. Where the system does not allow it, the mount is only slower. */
async function readFarAhead(folder: string): Promise<void> {
	try {
		const { dev } = await stat(folder);
		const minor = (dev & 0xff) | ((dev >>> 12) & 0xfff00);
		await writeFile(`/sys/class/bdi/0:${minor}/read_ahead_kb`, "1024");
	} catch {
		// See above.
	}
}
