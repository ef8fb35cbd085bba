/**
 * How a large object gets to another node of the same machine where memory cannot be mapped. Its node writes it into an unlinked
 * file in `/dev/shm`, and the other one reads it from there straight into its own memory.
 */
import { randomUUID } from "node:crypto";
import { readlinkSync } from "node:fs";
import { type FileHandle, open, readlink, statfs, unlink } from "node:fs/promises";
import { descriptorPath, platform, readProc } from "@skein/kernel";
import { readWhole, writeWhole } from "./byte-parts.js";

const DIRECTORY = "/dev/shm";
/** The operating system does not accept more than 2 GiB at once. */
const MAX_IO_BYTES = 64 * 1024 * 1024;

/** What others need to know about a process to open its files. */
export interface Neighbour {
	/** The same for all processes of one user that see each other. */
	readonly machine: string;
	readonly process: number;
}

export interface PassedFile {
	/** The file descriptor in its process. */
	readonly file: number;
	/** A part of the name that it had. */
	readonly id: string;
}

let self: Neighbour | null | undefined;

/** Undefined on other systems than Linux. */
export function describeSelf(): Neighbour | undefined {
	if (self === undefined && platform.isLinux) {
		try {
			const boot = readProc("sys/kernel/random/boot_id")?.trim();
			if (boot === undefined) return undefined;
			self = { machine: `${boot} ${readlinkSync("/proc/self/ns/pid")} ${process.getuid!()}`, process: process.pid };
		} catch {
			self = null;
		}
	}
	return self ?? undefined;
}

/** Whether it is another process whose files this one can open. */
export const isNear = (other: Neighbour | undefined): other is Neighbour =>
	other !== undefined && other.machine === describeSelf()?.machine && other.process !== process.pid;

/** The file exists until `use` has ended. @throws the system error, or one that says that there is too little space */
export async function withFileOf(bytes: Uint8Array, use: (file: PassedFile) => Promise<unknown>): Promise<void> {
	const { bavail, bsize } = await statfs(DIRECTORY);
	// Other programs need space there too, and containers have little.
	if (2 * bytes.length > bavail * bsize) throw new Error(`${DIRECTORY} has no space for ${bytes.length} bytes`);
	const id = randomUUID();
	const file = await open(pathOf(id), "wx", 0o600);
	try {
		await unlink(pathOf(id));
		await moveAll(file, bytes, writeWhole);
		await use({ file: file.fd, id });
	} finally {
		await file.close();
	}
}

/** Fills `into`. @throws if the file cannot be opened, or is another one */
export async function readFileOf(owner: Neighbour, { file: number, id }: PassedFile, into: Uint8Array): Promise<void> {
	const check = async (path: string): Promise<void> => {
		if ((await readlink(path)) !== `${pathOf(id)} (deleted)`) throw new Error(`${path} is not the object's file`);
	};
	const path = descriptorPath(owner.process, number);
	await check(path);
	const file = await open(path, "r");
	try {
		// The descriptor may have been reused for another file.
		await check(`/proc/self/fd/${file.fd}`);
		await moveAll(file, into, readWhole);
	} finally {
		await file.close();
	}
}

const pathOf = (id: string): string => `${DIRECTORY}/skein-object-${id}`;

async function moveAll(file: FileHandle, bytes: Uint8Array, move: typeof readWhole): Promise<void> {
	for (let at = 0; at < bytes.length; at += MAX_IO_BYTES) await move(file, bytes.subarray(at, at + MAX_IO_BYTES), at);
}
