/** `mount` makes a remote directory available to every program on this machine. */
import { stat, writeFile } from "node:fs/promises";
import { resolve } from "node:path";
import { onProcessEvent, realClock } from "@skein/kernel";
import { type MountMetrics, openMounts } from "@skein/runtime/seam";
import type { FolderOptions } from "../open-file.js";
import { openKernelMount } from "./kernel-mount.js";
import { MountMonitor } from "./mount-monitor.js";
import { MountedFolder } from "./mounted-folder.js";
import { openTree } from "./mounted-tree.js";
import { isOwnThread } from "./own-threads.js";

/** The options of `mount`. */
export interface MountOptions extends FolderOptions {
	/** Whether other users of this machine may read the files, too. Default false. */
	readonly allowOthers?: boolean;
	/** Whether programs may change files, too. A file is stored as a whole when it is closed. Default false. */
	readonly write?: boolean;
	/**
	 * The directory in which a writable mount saves the files that it could not store. It must be outside the mount.
	 * Default: `skein/recovery` in `XDG_STATE_HOME`, or else in `~/.local/state`.
	 */
	readonly recovery?: string;
	/** @internal Whether this process never opens files in the mount. */
	readonly isForOthers?: boolean;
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
	// Until the mount is established, errors go to the caller instead.
	const log = (message: string): void => {
		if (openMounts.has(monitor)) console.error(`${at}: ${message}`);
	};
	const monitor = new MountMonitor({ folder: at, clock: realClock, log });
	const { recovery, isForOthers = false, ...treeOptions } = options;
	const tree = await openTree(from, treeOptions, monitor);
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
		recovery: { folder: recovery, mountPoint: at },
		isOwn: isForOthers ? () => false : isOwnThread,
		write: kernel.write,
		log: ({ message }) => log(message),
		counts: monitor.counts,
	});
	openMounts.add(monitor);
	const stopListening = onProcessEvent("exit", () => mounted.closeSync());
	// One at a time: each holds one of libuv's four pool threads until the source responds, which may need another.
	readAheadQueue = readAheadQueue.then(() => raiseReadAhead(at));
	await readAheadQueue;
	const ended = kernel.ended.then(async () => {
		await mounted.close();
		stopListening();
		openMounts.delete(monitor);
		await tree.close();
	});
	const end = (): Promise<void> => kernel.close().then(() => ended);
	return { folder: at, ended, metrics: () => monitor.metrics(), close: end, [Symbol.asyncDispose]: end };
}

let readAheadQueue = Promise.resolve();

/** Raises the kernel's read-ahead from 128 KiB to 1 MiB. */
async function raiseReadAhead(folder: string): Promise<void> {
	try {
		const { dev } = await stat(folder);
		const minor = (dev & 0xff) | ((dev >>> 12) & 0xfff00);
		await writeFile(`/sys/class/bdi/0:${minor}/read_ahead_kb`, "1024");
	} catch {
		// Where this is not permitted, the mount is only slower.
	}
}
