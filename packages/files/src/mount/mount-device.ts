/** Attaches `/dev/fuse` to a directory and detaches it, with the programs of the operating system. */
import { once } from "node:events";
import { closeSync, existsSync, openSync, realpathSync } from "node:fs";
import { stat, statfs } from "node:fs/promises";
import { dirname } from "node:path";
import { findSystemCalls } from "@skein/kernel";
import { fileError } from "../file-error.js";

const FUSE_SUPER_MAGIC = 0x65735546;

/** Checks the mount point, and removes a stale mount that a killed process has left. @throws ENOENT, ENOTDIR, EACCES */
export async function prepareMountPoint(mountPoint: string): Promise<void> {
	try {
		const [found, parent] = await Promise.all([stat(mountPoint), stat(dirname(mountPoint))]);
		if (!found.isDirectory()) throw fileError("ENOTDIR", `${mountPoint} is not a directory`);
		const isTaken = found.dev !== parent.dev && (await statfs(mountPoint)).type === FUSE_SUPER_MAGIC;
		if (isTaken)
			throw fileError("EACCES", `another program has mounted something at ${mountPoint}; unmount it with \`umount\``);
	} catch (error) {
		const { code } = error as NodeJS.ErrnoException;
		if (code === "ENOENT")
			throw fileError("ENOENT", `the mount point ${mountPoint} does not exist; create the directory first`);
		if (code !== "ENOTCONN") throw error;
		const failure = await run(...unmountCommand(mountPoint));
		if (failure !== undefined)
			throw fileError("EACCES", `${mountPoint} has a stale mount that cannot be unmounted: ${failure}`);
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

/** A search of PATH fails at a directory of a mount that has ended. */
const systemProgram = (name: string): string => (existsSync(`/bin/${name}`) ? `/bin/${name}` : name);

/** The command for a lazy unmount, which works while files are open. */
export const unmountCommand = (mountPoint: string): [command: string, words: string[]] =>
	isRoot()
		? [systemProgram("umount"), ["-i", "-c", "-f", "-l", mountPoint]]
		: [systemProgram("fusermount3"), ["-u", "-z", "--", mountPoint]];

/** Returns the file descriptor from which the kernel's requests are read. @throws EACCES */
export async function mountDevice({ name, folder, allowOthers, write }: MountRequest): Promise<number> {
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
async function mountAsUser(mountPoint: string, options: string): Promise<number> {
	const system = /64/.test(process.arch) ? findSystemCalls() : undefined;
	const page = system?.map(-1, 4096, MAP_PRIVATE_ANONYMOUS);
	if (system === undefined || page === undefined)
		throw fileError(
			"EACCES",
			"mounting without root privileges requires 64-bit Linux and the package koffi: `npm install koffi`",
		);
	const sockets = new Int32Array(2);
	if (system.declare("int socketpair(int, int, int, void *)")(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, sockets) !== 0)
		throw fileError("EIO", `${mountPoint} could not be mounted: this process has too many open files`);
	try {
		const failure = await run("fusermount3", ["-o", options, "--", mountPoint], sockets[1]);
		if (failure !== undefined) throw fileError("EACCES", `${mountPoint} could not be mounted: ${failure}`);
		// The page has a `msghdr`, its one `iovec` at 64, a byte for the message at 96, and the `cmsghdr` at 128.
		const { memory, start } = page;
		new BigInt64Array(memory).set([0n, 0n, start + 64n, 1n, start + 128n, 24n, 0n, 0n, start + 96n, 1n]);
		const got = system.declare("long recvmsg(int, int64_t, int)")(sockets[0], start, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
		const device = new Int32Array(memory, 128 + 16, 1)[0]!;
		if (got === 1 && device > 0) return device;
		await run(...unmountCommand(mountPoint));
		throw fileError("EIO", `${mountPoint} could not be mounted: fusermount3 did not send the device`);
	} finally {
		for (const socket of sockets) closeSync(socket);
	}
}

/** Returns the program's error output if it failed. @param file becomes its file descriptor 3 */
export async function run(command: string, args: readonly string[], file?: number): Promise<string | undefined> {
	const env = { ...process.env, _FUSE_COMMFD: "3" };
	const { spawn } = process.getBuiltinModule("node:child_process");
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

/** Ends a mount that has no path any more. Returns false if this user cannot. @param minor its device number */
export function abortConnection(minor: number): boolean {
	const { spawnSync } = process.getBuiltinModule("node:child_process");
	return spawnSync("/bin/sh", ["-c", abortScript(minor)], { stdio: "ignore", timeout: 5_000 }).status === 0;
}

/**
 * Starts a shell that ends the mount if this process is killed, and returns the function that stops it. The device then stays
 * open in two cases, and both wait for the mount: the kernel flushes the dying process's files, or a child that was still
 * starting has a copy. The shell's input stays open with it, so the only sign of the end is that the process's memory is gone.
 */
export function startWatchdog(minor: number, onError: (error: Error) => void): () => void {
	// Once the input has ended, the device is released, and its number may belong to another mount.
	const script = `PATH=/usr/bin:/bin:$PATH
		{ while read size rest < statm && [ "$size" != 0 ]; do sleep 1 || exit; done; ${abortScript(minor)}; } &
		read line; kill -9 -$$`;
	try {
		const child = process
			.getBuiltinModule("node:child_process")
			.spawn("/bin/sh", ["-c", script, "skein-mount-watchdog"], {
				cwd: realpathSync("/proc/self"),
				stdio: ["pipe", "ignore", "ignore"],
				detached: true,
			});
		child.on("error", onError).unref();
		return () => void child.stdin?.destroy();
	} catch (error) {
		onError(error as Error);
		return () => undefined;
	}
}

function abortScript(minor: number): string {
	const control = "/sys/fs/fuse/connections";
	const abort = `echo 1 > ${control}/${minor}/abort`;
	// Containers do not have the control file system mounted.
	return `${abort} || unshare -m sh -c 'mount -t fusectl none ${control} && ${abort}'`;
}
