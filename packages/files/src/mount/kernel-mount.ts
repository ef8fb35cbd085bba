/** Mounts and unmounts a FUSE file system that this process serves through `/dev/fuse`. */
import { once } from "node:events";
import { closeSync, statfsSync, writevSync } from "node:fs";
import { stat, writeFile } from "node:fs/promises";
import { isMainThread, type MessagePort, type Worker } from "node:worker_threads";
import { globalSlot, startServiceThread } from "@skein/kernel";
import { mappedBytesOf, Reader, readRequest } from "./fuse-protocol.js";
import { abortConnection, type MountRequest, mountDevice, run, startWatchdog, unmountCommand } from "./mount-device.js";
import {
	BACKGROUND_OPS,
	Claim,
	type DeadlineData,
	type ForwardedRequest,
	RESPONSES_SLOT,
	type ReaderData,
	sharedWord,
	takeClaim,
} from "./mount-threads.js";
import { currentThread } from "./own-threads.js";
import { WaitingRequests } from "./waiting-requests.js";

export interface KernelMountOptions extends MountRequest {
	/** How many milliseconds the request of a new user waits while this thread is blocked. */
	readonly timeout: number;
	/** The same for all other requests. Undefined if they have no limit. */
	readonly maxBlockedMs: number | undefined;
	/** Whether neither this process nor its children use the mount. Then it needs no deadlines and no watchdog. */
	readonly isForOthers: boolean;
	/** Resolves when the request has its reply. */
	readonly receive: (request: Uint8Array) => Promise<void>;
	readonly log: (message: string) => void;
}

export interface KernelMount {
	/** Sends a reply to the kernel. Returns false if its request has already had one. */
	write(parts: readonly Uint8Array[]): boolean;
	/** Resolves when the file system has been unmounted, by anyone. */
	readonly ended: Promise<void>;
	/** From now on, open files there return errors. Idempotent. */
	close(): Promise<void>;
	/** An exiting process must call this. It would wait forever for the reader thread, which is blocked in the kernel. */
	closeSync(): void;
	/** Resolves when the mount has served its first request. */
	readonly ready: Promise<void>;
}

/** The device of this thread's latest mount at each path. */
const latest = new Map<string, number>();
let startQueue: Promise<void> = Promise.resolve();

/** @throws EACCES, EIO */
export async function openKernelMount(options: KernelMountOptions): Promise<KernelMount> {
	const { receive, log, timeout, maxBlockedMs, isForOthers, ...request } = options;
	const { folder } = request;
	const state = sharedWord();
	const table = maxBlockedMs === undefined ? undefined : new WaitingRequests().memory;
	const shared = { folder, state, pending: sharedWord(), table };
	const deadlines = isForOthers ? undefined : await startDeadlineThread({ ...shared, timeout, maxBlockedMs });
	const device = await mountDevice(request).catch((error: unknown) => {
		deadlines?.stop();
		throw error;
	});
	deadlines?.setDevice(device);
	latest.set(folder, device);
	const reader = startReader({ ...shared, device, server: currentThread(), deadlines: deadlines?.port }, receive);
	let isOpen = true;
	let stopWatchdog: (() => void) | undefined;
	const closeDevice = (): void => {
		if (!isOpen) return;
		closeSync(device);
		stopWatchdog?.();
		deadlines?.stop();
		if (latest.get(folder) === device) latest.delete(folder);
		isOpen = false;
	};
	let minor: number | undefined;
	// Node.js may load the reader's modules through libuv's pool, so no call may wait there for the mount before that.
	const started = new Promise((resolve) => reader.once("message", resolve).once("exit", resolve));
	// One at a time: each holds one of libuv's four pool threads until the source responds, which may need another.
	startQueue = startQueue.then(async () => {
		await started;
		minor = await raiseReadAhead(folder);
		reader.unref();
		if (isOpen && minor !== undefined && !isForOthers)
			stopWatchdog = startWatchdog(minor, ({ message }) => log(`its watchdog could not be started: ${message}`));
	});
	/** Ends the reader thread, and returns whether to unmount the path. After `umount -l`, another mount may be there. */
	const disconnect = (): boolean => {
		const before = Atomics.compareExchange(state, 0, Reader.serving, Reader.probing);
		if (before !== Reader.serving) return before === Reader.starting;
		const isLatest = latest.get(folder) === device;
		// The probe blocks, so its path must not lead through another mount of this thread.
		const isNested = [...latest.keys()].some((other) => folder.startsWith(`${other}/`));
		if (isLatest && !isNested) probe(folder);
		const after = Atomics.compareExchange(state, 0, Reader.probing, Reader.detached);
		if (after === Reader.found) closeDevice();
		else if (after === Reader.probing && (minor === undefined || !abortConnection(minor)))
			log("the mount ends when the programs that still use it have left");
		return after === Reader.found || (isLatest && isNested);
	};
	let closing: Promise<void> | undefined;
	const unmount = async (): Promise<void> => {
		const failure = disconnect() ? await run(...unmountCommand(folder)) : undefined;
		if (failure !== undefined) log(`it could not be unmounted: ${failure}`);
	};
	const ended = once(reader, "exit")
		.finally(closeDevice)
		.then(() => closing);
	return {
		ready: startQueue,
		closeSync() {
			if (disconnect()) process.getBuiltinModule("node:child_process").spawnSync(...unmountCommand(folder));
		},
		write(parts) {
			try {
				if (isOpen) writevSync(device, parts);
			} catch (error) {
				// The request was interrupted or has timed out, or the file system was unmounted.
				const { code } = error as NodeJS.ErrnoException;
				if (code === "ENOENT") return false;
				if (code !== "ENODEV") throw error;
			}
			return true;
		},
		ended,
		async close() {
			// Keep the process alive until the unmount has finished.
			reader.ref();
			closing ??= unmount();
			await ended;
		},
	};
}

function startReader(data: ReaderData, receive: KernelMountOptions["receive"]): Worker {
	const ports = data.deadlines === undefined ? [] : [data.deadlines];
	const reader = startServiceThread(new URL("./read-requests.js", import.meta.url), "skein-mount", data, ports);
	const waiting = data.table && new WaitingRequests(data.table);
	return reader.on("message", async (message: ForwardedRequest | "started") => {
		if (message === "started") return;
		const { request, slot, claim } = "request" in message ? message : { request: message };
		const parsed = readRequest(request);
		const isAwaited = !BACKGROUND_OPS.includes(parsed.op);
		// A write of mapped memory may have been confirmed already.
		const isWanted = slot === undefined || waiting!.has(slot, parsed.id) || mappedBytesOf(parsed) > 0;
		if (isWanted && (claim === undefined || takeClaim(claim, Claim.served))) await receive(request);
		if (slot !== undefined) waiting!.remove(slot, parsed.id);
		if (isAwaited) Atomics.sub(data.pending, 0, 1);
	});
}

/** Resolves when the thread runs, because it may not be able to start once this one is blocked. */
async function startDeadlineThread(
	shared: Omit<DeadlineData, "device" | "responses" | "isServedByMainThread">,
): Promise<{ readonly port: MessagePort; setDevice(device: number): void; stop(): void }> {
	const responses = globalSlot<Int32Array>(RESPONSES_SLOT, sharedWord);
	const data: DeadlineData = { ...shared, device: sharedWord(), responses, isServedByMainThread: isMainThread };
	const thread = startServiceThread(new URL("./deadline-thread.js", import.meta.url), "skein-mount-deadlines", data);
	const [port] = (await once(thread, "message")) as [MessagePort];
	thread.on("message", () => Atomics.add(responses, 0, 1)).unref();
	return { port, setDevice: (device) => Atomics.store(data.device, 0, device), stop: () => void thread.terminate() };
}

/** Sends the request that the reader thread waits for. */
function probe(mountPoint: string): void {
	try {
		statfsSync(mountPoint);
	} catch {
		// The thread fails it on purpose, and its state has the result.
	}
}

/** Raises the kernel's read-ahead from 128 KiB to 1 MiB, and returns the mount's minor device number. */
async function raiseReadAhead(mountPoint: string): Promise<number | undefined> {
	let minor: number | undefined;
	try {
		const { dev } = await stat(mountPoint);
		minor = (dev & 0xff) | ((dev >>> 12) & 0xfff00);
		await writeFile(`/sys/class/bdi/0:${minor}/read_ahead_kb`, "1024");
	} catch {
		// Where this is not permitted, the mount is only slower.
	}
	return minor;
}
