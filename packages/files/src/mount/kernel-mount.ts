/** Mounts a folder of the system whose contents come from this process. It uses the kernel's device. */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync, statfsSync, writevSync } from "node:fs";
import { stat, statfs } from "node:fs/promises";
import { dirname } from "node:path";
import { Worker } from "node:worker_threads";
import { findSystemCalls } from "@skein/kernel";
import { fileError } from "../file-error.js";

export interface KernelMountOptions extends MountOrder {
	readonly receive: (request: Uint8Array) => void;
}

export interface KernelMount {
	/** Sends an answer to the kernel. */
	write(parts: readonly Uint8Array[]): void;
	/** Resolves when the folder is as it was before the mount, whoever ended it. */
	readonly ended: Promise<void>;
	/** From now on, open files there return errors. Idempotent. */
	close(): Promise<void>;
}

/** The kernel's number for file systems that a program provides. */
const OF_A_PROGRAM = 0x65735546;

/** @throws ENOENT, ENOTDIR, EACCES, EIO */
export async function openKernelMount({ receive, ...order }: KernelMountOptions): Promise<KernelMount> {
	const { folder } = order;
	await makeFree(folder);
	const device = await mountDevice(order);
	const ending = new Int32Array(new SharedArrayBuffer(4));
	// The thread needs none of the program's flags, and some of them would end it.
	const reader = new Worker(new URL("./read-requests.js", import.meta.url), {
		workerData: { device, ending },
		execArgv: [],
	});
	reader.on("message", receive);
	let isOpen = true;
	const closeDevice = (): void => {
		if (isOpen) closeSync(device);
		isOpen = false;
	};
	/** Only root can end a mount whose files are open. For others, the thread ends with a last request, and the mount with it. */
	const endReader = (): void => {
		if (isRoot() || !isOpen) return;
		Atomics.store(ending, 0, 1);
		try {
			statfsSync(folder);
		} catch {
			closeDevice();
		}
	};
	// A thread of this process waits in the kernel. Without this, a process that ends by itself would wait for that
	// thread.
	const release = (): void => {
		endReader();
		spawnSync(...unmounting(folder));
	};
	process.once("exit", release);
	reader.unref();
	let closing: Promise<unknown> | undefined;
	const ended = once(reader, "exit").then(async () => {
		closeDevice();
		await closing;
		process.off("exit", release);
	});
	return {
		write(parts) {
			try {
				if (isOpen) writevSync(device, parts);
			} catch (error) {
				// Whoever asked has ended, or the mount has.
				if (!/^(ENOENT|ENODEV)$/.test((error as NodeJS.ErrnoException).code ?? "")) throw error;
			}
		},
		ended,
		async close() {
			// Whoever waits for the end needs a process that stays until then.
			reader.ref();
			// After the end, another mount may be there.
			if (isOpen && closing === undefined) {
				endReader();
				closing = run(...unmounting(folder));
			}
			await ended;
		},
	};
}

/** A process that was killed leaves a mount that answers nothing. It is removed here. @throws ENOENT, ENOTDIR, EACCES */
export async function makeFree(folder: string): Promise<void> {
	try {
		const [found, around] = await Promise.all([stat(folder), stat(dirname(folder))]);
		if (!found.isDirectory()) throw fileError("ENOTDIR", `${folder} is not a directory`);
		const isTaken = found.dev !== around.dev && (await statfs(folder)).type === OF_A_PROGRAM;
		if (isTaken)
			throw fileError("EACCES", `another program has mounted something at ${folder}; unmount it with \`umount\``);
	} catch (error) {
		const { code } = error as NodeJS.ErrnoException;
		if (code === "ENOENT")
			throw fileError("ENOENT", `the mount point ${folder} does not exist; create the directory first`);
		if (code !== "ENOTCONN") throw error;
		const said = await run(...unmounting(folder));
		if (said !== undefined) throw fileError("EACCES", `${folder} has a stale mount that cannot be unmounted: ${said}`);
	}
}

export interface MountOrder {
	/** The name that `mount` and `df` show. */
	readonly name: string;
	/** An absolute path. */
	readonly folder: string;
	/** Whether other users of this machine may read, too. */
	readonly allowOthers: boolean;
	readonly write: boolean;
}

const DEVICE = "/dev/fuse";

/** Has the system mount a folder: root does it with `mount`, and other users with `fusermount3`, which does it for them. */
const isRoot = (): boolean => process.geteuid?.() === 0;

/** The command that takes a mount away, also while files there are open. */
const unmounting = (folder: string): [command: string, words: string[]] =>
	isRoot() ? ["umount", ["-i", "-c", "-f", "-l", folder]] : ["fusermount3", ["-u", "-z", "--", folder]];

/** Returns the open device, from which the requests of the kernel are read. @throws EACCES */
async function mountDevice({ name, folder, allowOthers, write }: MountOrder): Promise<number> {
	// With `default_permissions` the kernel checks the rights of files, so that other users can only read.
	const options = `${write ? "rw,default_permissions" : "ro"},nosuid,nodev${allowOthers ? ",allow_other" : ""}`;
	const device = openDevice();
	if (!isRoot()) {
		closeSync(device);
		return mountAsUser(folder, `${options},subtype=skein,fsname=${name.replace(/[\\,]/g, "\\$&")}`);
	}
	const all = `fd=3,rootmode=40000,user_id=${process.getuid?.()},group_id=${process.getgid?.()},${options}`;
	const said = await run("mount", ["-i", "-t", "fuse.skein", "-o", all, "--", name, folder], device);
	if (said === undefined) return device;
	closeSync(device);
	throw fileError("EACCES", `${folder} could not be mounted: ${said}`);
}

function openDevice(): number {
	try {
		return openSync(DEVICE, "r+");
	} catch (error) {
		const { code } = error as NodeJS.ErrnoException;
		const why =
			code === "ENOENT" ? "this system has no FUSE device" : "on this system, mounting requires root privileges";
		throw fileError("EACCES", `${DEVICE} cannot be opened (${code}): ${why}`);
	}
}

/** Numbers of Linux. */
const [AF_UNIX, SOCK_STREAM, SOCK_CLOEXEC, MSG_DONTWAIT, MSG_CMSG_CLOEXEC, OWN_MEMORY] = [
	1, 1, 0x80000, 0x40, 0x40000000, 0x22,
];

/** `fusermount3` sends the open device over a socket. Node cannot receive that by itself. */
async function mountAsUser(folder: string, options: string): Promise<number> {
	const system = /64/.test(process.arch) ? findSystemCalls() : undefined;
	const page = system?.map(-1, 4096, OWN_MEMORY);
	if (system === undefined || page === undefined)
		throw fileError(
			"EACCES",
			"mounting without root privileges requires 64-bit Linux and the package koffi: `npm install koffi`",
		);
	const ends = new Int32Array(2);
	if (system.declare("int socketpair(int, int, int, void *)")(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) !== 0)
		throw fileError("EIO", `${folder} could not be mounted: this process has too many open files`);
	try {
		const said = await run("fusermount3", ["-o", options, "--", folder], ends[1]);
		if (said !== undefined) throw fileError("EACCES", `${folder} could not be mounted: ${said}`);
		// The page has a `msghdr`, its one `iovec` at 64, a byte for the message at 96, and the `cmsghdr` at 128.
		const { memory, start } = page;
		new BigInt64Array(memory).set([0n, 0n, start + 64n, 1n, start + 128n, 24n, 0n, 0n, start + 96n, 1n]);
		const got = system.declare("long recvmsg(int, int64_t, int)")(ends[0], start, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
		const device = new Int32Array(memory, 128 + 16, 1)[0]!;
		if (got === 1 && device > 0) return device;
		await run(...unmounting(folder));
		throw fileError("EIO", `${folder} could not be mounted: fusermount3 did not send the device`);
	} finally {
		for (const end of ends) closeSync(end);
	}
}

/** Returns what the program printed if it failed. @param file becomes its file number 3 */
async function run(command: string, args: readonly string[], file?: number): Promise<string | undefined> {
	const env = { ...process.env, _FUSE_COMMFD: "3" };
	const child = spawn(command, args, { env, stdio: ["ignore", "ignore", "pipe", file ?? "ignore"] });
	let said = "";
	child.stderr?.setEncoding("utf8").on("data", (text: string) => {
		said += text;
	});
	try {
		const [code] = (await once(child, "close")) as [number | null];
		return code === 0 ? undefined : said.trim() || `${command} exited with ${String(code)}`;
	} catch (error) {
		if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
		return `the program ${command} is missing${command === "fusermount3" ? "; install the system package fuse3" : ""}`;
	}
}
