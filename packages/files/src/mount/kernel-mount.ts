/** Mounts and unmounts a FUSE file system that this process serves through `/dev/fuse`. */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync, statfsSync, writevSync } from "node:fs";
import { stat, statfs } from "node:fs/promises";
import { dirname } from "node:path";
import { findSystemCalls, onProcessEvent, startServiceThread } from "@skein/kernel";
import { fileError } from "../file-error.js";

export interface KernelMountOptions extends MountRequest {
	readonly receive: (request: Uint8Array) => void;
}

export interface KernelMount {
	/** Sends a reply to the kernel. */
	write(parts: readonly Uint8Array[]): void;
	/** Resolves when the file system has been unmounted, by anyone. */
	readonly ended: Promise<void>;
	/** From now on, open files there return errors. Idempotent. */
	close(): Promise<void>;
}

const FUSE_SUPER_MAGIC = 0x65735546;

/** @throws ENOENT, ENOTDIR, EACCES, EIO */
export async function openKernelMount({ receive, ...request }: KernelMountOptions): Promise<KernelMount> {
	const { folder } = request;
	await prepareMountPoint(folder);
	const device = await mountDevice(request);
	const ending = new Int32Array(new SharedArrayBuffer(4));
	const reader = startServiceThread(new URL("./read-requests.js", import.meta.url), "skein-mount", { device, ending });
	reader.on("message", receive);
	let isOpen = true;
	const closeDevice = (): void => {
		if (isOpen) closeSync(device);
		isOpen = false;
	};
	/**
	 * Only root can force an unmount while files are open. For other users, one last request stops the thread, which ends
	 * the mount.
	 */
	const endReader = (): void => {
		if (isRoot() || !isOpen) return;
		Atomics.store(ending, 0, 1);
		try {
			statfsSync(folder);
		} catch {
			closeDevice();
		}
	};
	// The reader thread is blocked in the kernel. Without this, an exiting process would wait for it forever.
	const release = (): void => {
		endReader();
		spawnSync(...unmountCommand(folder));
	};
	const removeExitListener = onProcessEvent("exit", release);
	reader.unref();
	let closing: Promise<unknown> | undefined;
	const ended = once(reader, "exit").then(async () => {
		closeDevice();
		await closing;
		removeExitListener();
	});
	return {
		write(parts) {
			try {
				if (isOpen) writevSync(device, parts);
			} catch (error) {
				// The request was interrupted, or the file system was unmounted.
				if (!/^(ENOENT|ENODEV)$/.test((error as NodeJS.ErrnoException).code ?? "")) throw error;
			}
		},
		ended,
		async close() {
			// Keep the process alive until the unmount has finished.
			reader.ref();
			// Once this mount has ended, another one may be at the same path.
			if (isOpen && closing === undefined) {
				endReader();
				closing = run(...unmountCommand(folder));
			}
			await ended;
		},
	};
}

/** Checks the mount point, and removes a stale mount that a killed process has left. @throws ENOENT, ENOTDIR, EACCES */
export async function prepareMountPoint(folder: string): Promise<void> {
	try {
		const [found, parent] = await Promise.all([stat(folder), stat(dirname(folder))]);
		if (!found.isDirectory()) throw fileError("ENOTDIR", `${folder} is not a directory`);
		const isTaken = found.dev !== parent.dev && (await statfs(folder)).type === FUSE_SUPER_MAGIC;
		if (isTaken)
			throw fileError("EACCES", `another program has mounted something at ${folder}; unmount it with \`umount\``);
	} catch (error) {
		const { code } = error as NodeJS.ErrnoException;
		if (code === "ENOENT")
			throw fileError("ENOENT", `the mount point ${folder} does not exist; create the directory first`);
		if (code !== "ENOTCONN") throw error;
		const failure = await run(...unmountCommand(folder));
		if (failure !== undefined)
			throw fileError("EACCES", `${folder} has a stale mount that cannot be unmounted: ${failure}`);
	}
}

export interface MountRequest {
	/** The name that `mount` and `df` show. */
	readonly name: string;
	/** An absolute path. */
	readonly folder: string;
	/** Whether other users of this machine may read, too. */
	readonly allowOthers: boolean;
	readonly write: boolean;
}

const DEVICE = "/dev/fuse";

/** Root mounts with `mount`, and other users with the setuid helper `fusermount3`. */
const isRoot = (): boolean => process.geteuid?.() === 0;

/** The command for a lazy unmount, which works while files are open. */
const unmountCommand = (folder: string): [command: string, words: string[]] =>
	isRoot() ? ["umount", ["-i", "-c", "-f", "-l", folder]] : ["fusermount3", ["-u", "-z", "--", folder]];

/** Returns the file descriptor from which the kernel's requests are read. @throws EACCES */
async function mountDevice({ name, folder, allowOthers, write }: MountRequest): Promise<number> {
	// With `default_permissions`, the kernel checks file permissions, so that other users can only read.
	const options = `${write ? "rw,default_permissions" : "ro"},nosuid,nodev${allowOthers ? ",allow_other" : ""}`;
	const device = openDevice();
	if (!isRoot()) {
		closeSync(device);
		return mountAsUser(folder, `${options},subtype=skein,fsname=${name.replace(/[\\,]/g, "\\$&")}`);
	}
	const all = `fd=3,rootmode=40000,user_id=${process.getuid?.()},group_id=${process.getgid?.()},${options}`;
	const failure = await run("mount", ["-i", "-t", "fuse.skein", "-o", all, "--", name, folder], device);
	if (failure === undefined) return device;
	closeSync(device);
	throw fileError("EACCES", `${folder} could not be mounted: ${failure}`);
}

function openDevice(): number {
	try {
		return openSync(DEVICE, "r+");
	} catch (error) {
		const { code } = error as NodeJS.ErrnoException;
		const reason =
			code === "ENOENT" ? "this system has no FUSE device" : "on this system, mounting requires root privileges";
		throw fileError("EACCES", `${DEVICE} cannot be opened (${code}): ${reason}`);
	}
}

/** Linux constants. */
const [AF_UNIX, SOCK_STREAM, SOCK_CLOEXEC, MSG_DONTWAIT, MSG_CMSG_CLOEXEC, MAP_PRIVATE_ANONYMOUS] = [
	1, 1, 0x80000, 0x40, 0x40000000, 0x22,
];

/** `fusermount3` sends the file descriptor over a Unix socket, which Node cannot receive by itself. */
async function mountAsUser(folder: string, options: string): Promise<number> {
	const system = /64/.test(process.arch) ? findSystemCalls() : undefined;
	const page = system?.map(-1, 4096, MAP_PRIVATE_ANONYMOUS);
	if (system === undefined || page === undefined)
		throw fileError(
			"EACCES",
			"mounting without root privileges requires 64-bit Linux and the package koffi: `npm install koffi`",
		);
	const sockets = new Int32Array(2);
	if (system.declare("int socketpair(int, int, int, void *)")(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, sockets) !== 0)
		throw fileError("EIO", `${folder} could not be mounted: this process has too many open files`);
	try {
		const failure = await run("fusermount3", ["-o", options, "--", folder], sockets[1]);
		if (failure !== undefined) throw fileError("EACCES", `${folder} could not be mounted: ${failure}`);
		// The page has a `msghdr`, its one `iovec` at 64, a byte for the message at 96, and the `cmsghdr` at 128.
		const { memory, start } = page;
		new BigInt64Array(memory).set([0n, 0n, start + 64n, 1n, start + 128n, 24n, 0n, 0n, start + 96n, 1n]);
		const got = system.declare("long recvmsg(int, int64_t, int)")(sockets[0], start, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
		const device = new Int32Array(memory, 128 + 16, 1)[0]!;
		if (got === 1 && device > 0) return device;
		await run(...unmountCommand(folder));
		throw fileError("EIO", `${folder} could not be mounted: fusermount3 did not send the device`);
	} finally {
		for (const socket of sockets) closeSync(socket);
	}
}

/** Returns the program's error output if it failed. @param file becomes its file descriptor 3 */
async function run(command: string, args: readonly string[], file?: number): Promise<string | undefined> {
	const env = { ...process.env, _FUSE_COMMFD: "3" };
	const child = spawn(command, args, { env, stdio: ["ignore", "ignore", "pipe", file ?? "ignore"] });
	let stderr = "";
	child.stderr?.setEncoding("utf8").on("data", (text: string) => {
		stderr += text;
	});
	try {
		const [code] = (await once(child, "close")) as [number | null];
		return code === 0 ? undefined : stderr.trim() || `${command} exited with ${String(code)}`;
	} catch (error) {
		if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
		return `the program ${command} is missing${command === "fusermount3" ? "; install the system package fuse3" : ""}`;
	}
}
