/** `mount` makes a remote directory available to every program on this machine. */
import { resolve } from "node:path";
import { type Duration, KeepAlive, onProcessEvent, parseDuration, platform, realClock } from "@skein/kernel";
import { type MountMetrics, openMounts } from "@skein/runtime/seam";
import { fileError } from "../file-error.js";
import type { DirectoryOptions } from "../open-file.js";
import { beforeFatalSignal } from "./fatal-signals.js";
import { openKernelMount } from "./kernel-mount.js";
import { prepareMountPoint } from "./mount-device.js";
import { MountMonitor } from "./mount-monitor.js";
import { MountedDirectory } from "./mounted-directory.js";
import { type MountedTree, openTree } from "./mounted-tree.js";
import { isOwnThread } from "./own-threads.js";
import { leadsInto, Recovery } from "./recovery.js";

/** The options of `mount`. */
export interface MountOptions extends DirectoryOptions {
	/** Whether other users of this machine may read the files, too. Default false. */
	readonly allowOthers?: boolean;
	/** Whether programs may change files, too. A file is stored as a whole when it is closed. Default false. */
	readonly write?: boolean;
	/**
	 * The directory for a writable mount's working copies and the files that it could not store, outside the mount.
	 * Default: `skein/recovery` in `XDG_STATE_HOME`, or else in `~/.local/state`.
	 */
	readonly recovery?: string;
	/**
	 * How long this program may be blocked, for example in `execSync`, before the system calls of all users of the mount fail with
	 * ETIMEDOUT until it continues. At least 1 s. Default: no limit, so a child that needs a lock of a waiting user hangs.
	 */
	readonly blockedTimeout?: Duration;
	/** @internal Whether neither this process nor its children use the mount. */
	readonly isForOthers?: boolean;
	/** @internal Called if the mount ends with files that are not stored. */
	readonly onUnstored?: () => void;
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
	/** Resolves when the file system has been unmounted, by anyone. Rejects if the thread that serves it has failed. */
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
 * This program serves the mount while it runs, so blocking calls such as `readFileSync` fail there with EACCES.
 * After `timeout`, so does starting a child whose executable or `cwd` is in the mount, and a child of `execSync` that uses it.
 * Earlier users of the mount wait for such a call, unless `blockedTimeout` is set.
 *
 * @throws SKEIN_FILES_DENIED, SKEIN_FILES_MISSING, SKEIN_FILES_KIND, SKEIN_FILES_SOURCE, SKEIN_FILES_TIMEOUT
 * @example await using view = await mount("skein://node-a/data", "/mnt/data");
 */
export async function mount(
	from: string | readonly string[],
	mountPoint: string,
	options: MountOptions = {},
): Promise<Mount> {
	if (!platform.isLinux)
		throw fileError("EACCES", `mounts need Linux, and this is ${platform.name}; use openFile or \`skein cp\` instead`);
	const at = resolve(mountPoint);
	const log = (message: string): void => logSafely(`${at}: ${message}`);
	// Until the mount is established, errors of the source go to the caller instead.
	const monitor: MountMonitor = new MountMonitor({
		folder: at,
		clock: realClock,
		log: (message) => openMounts.has(monitor) && log(message),
	});
	const { recovery: recoveryDirectory, isForOthers, onUnstored: _, blockedTimeout, ...treeOptions } = options;
	const maxBlockedMs = blockedTimeout === undefined ? undefined : parseDuration(blockedTimeout, "blockedTimeout");
	const tree = await openTree(from, treeOptions, monitor, isForOthers === true ? undefined : log);
	let recovery: Recovery | undefined;
	try {
		await prepareMountPoint(at);
		if (tree.localDirectory !== undefined && (await leadsInto(resolve(tree.localDirectory), at)))
			throw fileError("EINVAL", `a mount at ${at} would hide its own source; choose another mount point`);
		recovery = tree.writing && new Recovery({ folder: recoveryDirectory, mountPoint: at, log });
		await recovery?.open();
		return await serve(
			{ name: [from].flat()[0] ?? "", folder: at, tree, monitor, recovery, log, maxBlockedMs },
			options,
		);
	} catch (error) {
		recovery?.close();
		await tree.close();
		throw error;
	}
}

const dropMessage = (): void => undefined;

/** Once a worker thread's output is piped to it, a full or closed standard error would end the process. */
export function logSafely(line: string): void {
	process.stderr.off("error", dropMessage).on("error", dropMessage);
	console.error(line);
}

interface MountParts {
	readonly name: string;
	readonly folder: string;
	readonly tree: MountedTree;
	readonly monitor: MountMonitor;
	readonly recovery: Recovery | undefined;
	readonly log: (message: string) => void;
	readonly maxBlockedMs: number | undefined;
}

async function serve(
	{ name, folder, tree, monitor, recovery, log, maxBlockedMs }: MountParts,
	options: MountOptions,
): Promise<Mount> {
	const { timeout } = tree;
	const { allowOthers = false, isForOthers = false } = options;
	const write = tree.writing !== undefined;
	const receive = (request: Uint8Array): Promise<void> => mounted.receive(request);
	const deadlines = { isForOthers, timeout, maxBlockedMs };
	const kernel = await openKernelMount({ name, write, folder, allowOthers, ...deadlines, receive, log });
	const closeSync = (): void => {
		mounted.closeSync();
		kernel.closeSync();
	};
	let ignoreSignals: (() => void) | undefined;
	const mounted = new MountedDirectory({
		tree,
		owner: { user: process.getuid?.() ?? 0, group: process.getgid?.() ?? 0, ...options.owner, mayWrite: write },
		recovery,
		clock: realClock,
		isOwn(thread) {
			if (isForOthers || !isOwnThread(thread)) return false;
			ignoreSignals ??= beforeFatalSignal(closeSync);
			return true;
		},
		write: kernel.write,
		log: ({ message }) => openMounts.has(monitor) && log(message),
		counts: monitor.counts,
	});
	openMounts.add(monitor);
	const ignoreExit = onProcessEvent("exit", closeSync);
	const ended = kernel.ended.finally(async () => {
		const alive = new KeepAlive();
		alive.hold();
		if ((await mounted.close().finally(() => alive.close())) > 0) options.onUnstored?.();
		ignoreExit();
		ignoreSignals?.();
		recovery?.close();
		openMounts.delete(monitor);
		await tree.close();
	});
	// The reader thread may fail to start, for example without a free file descriptor.
	await Promise.race([kernel.ready, ended]);
	const end = (): Promise<void> => kernel.close().then(() => ended);
	return { folder, ended, metrics: () => monitor.metrics(), close: end, [Symbol.asyncDispose]: end };
}
