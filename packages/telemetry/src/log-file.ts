/**
 * Writes the log of a node into a file, and rotates the file when it reaches its maximum size.
 *
 * F1  lines that cannot be written, as on a full disk, are buffered up to a limit and retried.
 * F2  closing and exiting make one more attempt, and never wait for space. Pino's writer would retry without end.
 * F3  several processes can share a file. Each follows the rotations of the others.
 * F4  a file that cannot be rotated grows.
 * F5  a pipe never blocks a thread. Without a reader, F1 holds. Closing waits for a reader only while that makes progress.
 * F6  while a local file can be written, nothing is buffered. Each thread appends its own lines.
 */
import { closeSync, constants, openSync, statSync, writeFileSync } from "node:fs";
import { type FileHandle, mkdir, open } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import {
	type Clock,
	emitWarningNow,
	errorMessage,
	keepAliveUntil,
	LogAppender,
	onProcessEvent,
	realClock,
	rotateLog,
	type ThreadLogLine,
	type Timer,
	wait,
} from "@skein/kernel";
import type { LogSettings } from "@skein/runtime";

/** Further lines are dropped. A disk that works gets time to catch up with a burst. */
const MAX_BUFFERED_BYTES = { failing: 16 * 2 ** 20, working: 256 * 2 ** 20 };
const MAX_WRITE_BYTES = 4 * 2 ** 20;
const RETRY_MS = 250;
const PIPE_BYTES = 64 * 1024;
const STALLED_PIPE_MS = 5_000;
const OPEN_FLAGS = constants.O_WRONLY | constants.O_APPEND | constants.O_CREAT | constants.O_NONBLOCK;

export class LogFile {
	readonly #path: string;
	readonly #rotate: LogSettings["rotate"];
	readonly #clock: Clock;
	readonly #removeExitListener = onProcessEvent("exit", () => this.#flushAtExit());
	readonly #lines: Buffer[] = [];
	readonly #appender: LogAppender;
	/** For the buffered lines of threads. A thread appends again once its count is zero, so its lines stay in order. */
	readonly #backlogs = new Map<Buffer, Int32Array>();
	#bufferedBytes = 0;
	/** How many bytes of the first line are in the file, and how many bytes after those are being written. */
	#offset = 0;
	#inFlight = 0;
	#dropped = 0;
	#handle: FileHandle | undefined;
	/** Set if the open file is rotated. */
	#inode: number | undefined;
	#flushing: Promise<void> | undefined;
	#retry: Timer | undefined;
	/** How long a full pipe has accepted nothing. */
	#stalledMs = 0;
	#isFile = true;
	#mustOpen = true;
	#mustAlign = true;
	#hasRotationFailed = false;
	#isFailing = false;
	#isClosed = false;

	constructor(path: string, rotate?: LogSettings["rotate"], clock: Clock = realClock) {
		this.#path = resolve(path);
		this.#rotate = rotate;
		this.#clock = clock;
		this.#appender = new LogAppender({ file: this.#path, rotate });
		this.#wake();
	}

	/** @param line without a line feed */
	write(line: string): void {
		if (this.#isClosed) return;
		const bytes = Buffer.from(`${line}\n`);
		const written = this.#lines.length === 0 ? this.#appender.append(bytes) : 0;
		if (written < bytes.length) this.#buffer(bytes, written);
	}

	/** Writes what the thread could not append itself. */
	complete({ line, written, backlog }: ThreadLogLine): void {
		if (backlog !== undefined && !this.#isClosed) this.#buffer(Buffer.from(`${line}\n`), written, backlog);
	}

	#buffer(bytes: Buffer, written: number, backlog?: Int32Array): void {
		if (this.#bufferedBytes >= MAX_BUFFERED_BYTES[this.#isFailing ? "failing" : "working"]) {
			this.#dropped += 1;
			if (backlog !== undefined) Atomics.sub(backlog, 0, 1);
			return;
		}
		if (backlog !== undefined) this.#backlogs.set(bytes, backlog);
		if (this.#lines.length === 0) {
			this.#offset = written;
			// Others have appended since the last write from here, perhaps to a new file.
			if (this.#isFile && this.#appender.isLocal) this.#mustOpen = true;
		}
		this.#lines.push(bytes);
		this.#bufferedBytes += bytes.length;
		this.#wake();
	}

	/** Opens the file again, because another program has moved it away. */
	reopen(): void {
		this.#mustOpen = true;
		this.#wake();
	}

	async close(): Promise<void> {
		if (this.#isClosed) return;
		this.#isClosed = true;
		if (this.#flushing !== undefined) await keepAliveUntil(this.#flushing);
		this.#retry?.cancel();
		await this.#flush();
		this.#removeExitListener();
		await this.#handle?.close().catch((error: unknown) => this.#fail(error));
	}

	/** Starts in a microtask, so that lines which are logged together share a write. */
	#wake(): void {
		if (this.#retry === undefined && !this.#isClosed) this.#flushing ??= Promise.resolve().then(() => this.#flush());
	}

	async #flush(): Promise<void> {
		try {
			while (this.#mustOpen || this.#lines.length > 0) {
				if (this.#mustOpen) await this.#open();
				else if (this.#mustAlign) await this.#alignLines();
				else await this.#writeOrRotate();
			}
			if (this.#dropped > 0) warn(`the log file ${this.#path} lacks ${this.#dropped} lines that could not be buffered`);
			this.#dropped = 0;
			this.#isFailing = false;
		} catch (error) {
			this.#fail(error);
		}
		this.#flushing = undefined;
	}

	async #open(): Promise<void> {
		this.#mustOpen = false;
		this.#mustAlign = true;
		await this.#handle?.close();
		await mkdir(dirname(this.#path), { recursive: true });
		this.#handle = await open(this.#path, OPEN_FLAGS);
		const stats = await this.#handle.stat();
		this.#isFile = stats.isFile();
		this.#inode = this.#rotate !== undefined && stats.isFile() ? stats.ino : undefined;
	}

	/** After a full disk, the file may end inside a line. Only the process that began that line continues it. */
	async #alignLines(): Promise<void> {
		this.#mustAlign = false;
		const size = this.#isFile ? (await this.#handle!.stat()).size : 0;
		if (this.#offset > 0 && (await endsWith(this.#path, size, this.#lines[0]!.subarray(0, this.#offset)))) return;
		this.#offset = 0;
		if (size > 0 && !(await endsWith(this.#path, size, Buffer.from("\n")))) await this.#handle!.write("\n");
	}

	async #writeOrRotate(): Promise<void> {
		if (this.#inode === undefined) return this.#writeBatch(this.#isFile ? MAX_WRITE_BYTES : PIPE_BYTES);
		const stats = statSync(this.#path, { throwIfNoEntry: false });
		if (stats?.ino === this.#inode) {
			const capacity = Math.max(1, this.#rotate!.size) - stats.size;
			if (capacity > 0 || this.#offset > 0) return this.#writeBatch(Math.min(capacity, MAX_WRITE_BYTES));
			if (!this.#tryRotate(stats.ino)) return this.#writeBatch(this.#hasRotationFailed ? MAX_WRITE_BYTES : 0);
		}
		this.#mustOpen = true;
	}

	#tryRotate(inode: number): boolean {
		try {
			const isRotated = rotateLog(this.#path, inode, this.#rotate!.keep);
			this.#hasRotationFailed = false;
			return isRotated;
		} catch (error) {
			if (!this.#hasRotationFailed)
				warn(`cannot rotate the log file ${this.#path}, so it grows: ${errorMessage(error)}`);
			this.#hasRotationFailed = true;
			return false;
		}
	}

	/** Writes at least one line. */
	async #writeBatch(limit: number): Promise<void> {
		const lines = this.#lines;
		let count = 1;
		for (let bytes = lines[0]!.length; count < lines.length && bytes < limit; count += 1) bytes += lines[count]!.length;
		const batch = Buffer.concat(lines.slice(0, count)).subarray(this.#offset);
		this.#inFlight = batch.length;
		try {
			const { bytesWritten } = await this.#handle!.write(batch);
			this.#offset += bytesWritten;
		} catch (error) {
			if ((error as NodeJS.ErrnoException).code !== "EAGAIN") throw error;
			return this.#waitForReader();
		} finally {
			this.#inFlight = 0;
		}
		this.#stalledMs = 0;
		let whole = 0;
		for (; whole < count && this.#offset >= lines[whole]!.length; whole += 1) this.#offset -= lines[whole]!.length;
		for (const line of lines.splice(0, whole)) {
			this.#bufferedBytes -= line.length;
			const backlog = this.#backlogs.get(line);
			if (this.#backlogs.delete(line)) Atomics.sub(backlog!, 0, 1);
		}
	}

	async #waitForReader(): Promise<void> {
		if (this.#isClosed && this.#stalledMs >= STALLED_PIPE_MS) throw new Error("its reader has stopped reading");
		const delay = Math.min(this.#stalledMs + 1, RETRY_MS);
		this.#stalledMs += delay;
		const waiting = wait(this.#clock, delay);
		await (this.#isClosed || this.#stalledMs < STALLED_PIPE_MS ? keepAliveUntil(waiting) : waiting);
	}

	#fail(error: unknown): void {
		if (!this.#isFailing) warn(`cannot write the log file ${this.#path}: ${errorMessage(error)}`);
		this.#isFailing = true;
		// If somebody deletes the file to free space, that takes effect only once it is closed.
		this.#mustOpen = true;
		if (this.#isClosed) return;
		this.#retry = this.#clock.schedule(RETRY_MS, () => {
			this.#retry = undefined;
			this.#wake();
		});
	}

	/** Node.js completes a write that is in flight. */
	#flushAtExit(): void {
		const rest = Buffer.concat(this.#lines).subarray(this.#offset + this.#inFlight);
		if (rest.length === 0) return;
		try {
			const descriptor = openSync(this.#path, OPEN_FLAGS);
			writeFileSync(descriptor, rest);
			closeSync(descriptor);
		} catch (error) {
			if (!this.#isFailing) emitWarningNow(`cannot write the log file ${this.#path}: ${errorMessage(error)}`);
		}
	}
}

/** True if the file may only be written. */
async function endsWith(path: string, size: number, end: Buffer): Promise<boolean> {
	if (size < end.length) return false;
	await using file = await open(path).catch((error: NodeJS.ErrnoException) => {
		if (error.code !== "EACCES") throw error;
		return undefined;
	});
	const last = Buffer.from(end);
	await file?.read(last, 0, end.length, size - end.length);
	return last.equals(end);
}

const warn = (message: string): void => process.emitWarning(message, { type: "SkeinWarning" });
