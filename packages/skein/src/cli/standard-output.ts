/** Corrects how Node.js treats a standard output that is on a full disk, or that nobody reads. */
import { type BigIntStats, existsSync, fstatSync, fsyncSync, statfsSync, writeFileSync } from "node:fs";
import type { Readable, Writable } from "node:stream";
import { type Clock, platform, realClock, warnOnce } from "@skein/kernel";
import { printError } from "./terminal.js";

const UNREAD_TIMEOUT_MS = 1_000;
const MAX_UNREAD_BYTES = 16 * 2 ** 20;

/**
 * For a descriptor that may be a pipe or a socket. After a plain `fstatSync` of one, `realpathSync` of Node.js stops following
 * links, so imports miss the dependencies of a linked package. With `bigint`, the result goes to another buffer.
 */
export const statDescriptor = (descriptor: number): BigIntStats => fstatSync(descriptor, { bigint: true });

/**
 * Node.js ignores a partial write to a file, and discards what is written to a block device. After this call the stream
 * writes everything, or reports the error.
 */
export function completeWrites(stream: Writable & { readonly fd: number }): void {
	if (platform.isWindows) return;
	const output = statDescriptor(stream.fd);
	if (!output.isFile() && !output.isBlockDevice()) return;
	stream._write = (chunk: Buffer, _encoding, done) => {
		try {
			writeFileSync(stream.fd, chunk);
		} catch (error) {
			return done(error as Error);
		}
		done();
	};
}

/**
 * Lets a command finish its work if its output cannot be written. A reader that has left, as `head` does, changes no exit
 * code. Any other error of standard output is printed, and makes the command fail.
 */
export function handleOutputErrors(): void {
	let hasFailed = false;
	process.stderr.on("error", () => undefined);
	process.stdout.on("error", ({ code, message }: NodeJS.ErrnoException) => {
		if (code === "EPIPE" || hasFailed) return;
		hasFailed = true;
		printError(`standard output could not be written: ${message}`);
		process.on("exit", () => {
			process.exitCode ||= 1;
		});
	});
}

/** For a command that changes nothing, and whose output may be long or endless. */
export function exitOnOutputError(): void {
	process.stdout.on("error", () => process.exit());
}

/** FUSE, NFS and two versions of SMB report a failed write only at `fsync` or `close`. */
const DEFERRING_FILE_SYSTEMS = [0x65735546, 0x6969, 0xff534d42, 0xfe534d42];

/** Emits `error` if the stream's file could not be stored. Node.js never checks the `close` of a standard stream. */
export function confirmWrites(stream: Writable & { readonly fd: number }): void {
	const path = `/proc/self/fd/${stream.fd}`;
	if (!platform.isLinux || process.permission?.has("fs.read", path) === false) return;
	try {
		if (!existsSync(path) || !statDescriptor(stream.fd).isFile()) return;
		if (!DEFERRING_FILE_SYSTEMS.includes(statfsSync(path).type >>> 0)) return;
		if (platform.hasPermissionModel)
			warnOnce(
				"Node's --permission disables fsync, so a failed write would go unnoticed; check the file of standard output",
			);
		else fsyncSync(stream.fd);
	} catch (error) {
		// Not every file system has these calls.
		if (!/^(?:ENOSYS|ENOTSUP|EINVAL)$/.test((error as NodeJS.ErrnoException).code ?? "")) stream.emit("error", error);
	}
}

/** Call it when the command's work is done. A pending write to a full pipe would keep the process alive. */
export function exitIfUnread(streams: readonly Writable[], clock: Clock = realClock): void {
	clock.schedule(UNREAD_TIMEOUT_MS, () => {
		if (streams.some(({ writableLength }) => writableLength > 0)) process.exit();
	});
}

/**
 * Copies with backpressure while `to` is being read. Once its reader stalls, this buffers up to a limit and drops the rest,
 * and says so when the reader has caught up.
 */
export async function relayOutput(from: Readable, to: Writable, clock: Clock = realClock): Promise<void> {
	let pendingWrites = 0;
	let dropped = 0;
	let resume = (): void => undefined;
	const onWritten = (): void => {
		pendingWrites -= 1;
		if (pendingWrites > 0) return;
		if (dropped > 0) to.write(`\nskein: dropped ${dropped} bytes of output, because standard error was not read\n`);
		dropped = 0;
		resume();
	};
	for await (const chunk of from as AsyncIterable<Buffer>) {
		if (dropped > 0 || (pendingWrites > 0 && to.writableLength >= MAX_UNREAD_BYTES)) {
			dropped += chunk.length;
			continue;
		}
		pendingWrites += 1;
		to.write(chunk, onWritten);
		if (pendingWrites > 1) continue;
		const timer = clock.schedule(UNREAD_TIMEOUT_MS, () => resume());
		await new Promise<void>((resolve) => {
			resume = resolve;
		});
		timer.cancel();
	}
}
