/**
 * How nodes and their threads print. Output that cannot be written is lost, because the disk is full or nobody reads the
 * pipe any more. It ends neither a task nor a process.
 */
import { writeSync } from "node:fs";
import { Writable } from "node:stream";
import { platform } from "@skein/kernel";

interface Piece {
	readonly chunk: string | Uint8Array;
	readonly encoding: BufferEncoding;
}

type WriteMany = (pieces: readonly Piece[], done: () => void) => void;

const OUTPUTS = [
	["stdout", 1],
	["stderr", 2],
] as const;

/** `pipeline(source, process.stdout)` ends or destroys the stream. Like that of a main thread, it can be written to afterwards. */
const STAYS_OPEN = {
	_final: (done: () => void): void => done(),
	_destroy(this: { _undestroy(): void }, error: Error | null, done: (error: Error | null) => void): void {
		done(error);
		this._undestroy();
		// A stream that has emitted `close` would never finish again, and the next pipeline would wait forever.
		process.nextTick(() => this._undestroy());
	},
};

/**
 * Makes a worker thread write its output itself, at once.
 *
 * Normally the main thread writes it: a thread posts its first write, and buffers the following ones until its own event
 * loop turns. So the output of a long task would come late, and could be lost when the program exits.
 * @param prefix returns the text that precedes a write to that output
 * @param locks a word for each output, shared by the threads. A pipe takes a long line in parts, and without the lock another
 *   thread's text would come between them.
 */
export function printAtOnce(
	prefix: (output: "stdout" | "stderr") => string,
	locks: Int32Array = new Int32Array(new SharedArrayBuffer(8)),
): void {
	for (const [output, descriptor] of OUTPUTS) {
		const lock = locks.subarray(descriptor - 1, descriptor);
		const write: WriteMany = (pieces, done) => {
			for (const { chunk, encoding } of pieces) {
				const bytes = typeof chunk === "string" ? Buffer.from(chunk, encoding) : chunk;
				const before = prefix(output);
				// One write, so that no other thread comes between the two.
				writeAll(descriptor, before === "" ? bytes : Buffer.concat([Buffer.from(before), bytes]), lock);
			}
			done();
		};
		// Reading Bun's own stream would make a pipe non-blocking, for the whole process and its children.
		if (platform.isBun) Reflect.set(process, output, new Writable());
		Object.assign(process[output], { _writev: write, fd: descriptor }, STAYS_OPEN);
	}
}

/** Makes the main thread of a node continue when its output cannot be written. */
export function outliveOutput(): void {
	for (const [output] of OUTPUTS) {
		const stream: Writable = process[output];
		stream.removeAllListeners("error");
		stream.on("error", () => undefined);
		const write = stream._write.bind(stream);
		// A file is written at once, and the error thrown. The stream would then wait for the end of this text forever.
		stream._write = (chunk, encoding, done) => {
			try {
				write(chunk, encoding, done);
			} catch {
				done();
			}
		};
	}
}

/** How many milliseconds to wait before writing again to a full pipe. */
const RETRY_DELAY_MS = 1;
const clock = new Int32Array(new SharedArrayBuffer(4));

function writeAll(descriptor: number, bytes: Uint8Array, lock: Int32Array): void {
	acquire(lock);
	for (let written = 0; written < bytes.length;) {
		try {
			written += writeSync(descriptor, bytes, written);
		} catch (error) {
			if ((error as NodeJS.ErrnoException).code !== "EAGAIN") break;
			Atomics.wait(clock, 0, 0, RETRY_DELAY_MS);
		}
		// A heartbeat, for the threads that wait.
		Atomics.add(lock, 0, 1);
	}
	Atomics.store(lock, 0, UNLOCKED);
	Atomics.notify(lock, 0, 1);
}

const UNLOCKED = 0;
/** A thread may be terminated while it holds the lock. After this long without a heartbeat, another takes it over. */
const LOCK_TIMEOUT_MS = 2_000;

function acquire(lock: Int32Array): void {
	for (;;) {
		const seen = Atomics.compareExchange(lock, 0, UNLOCKED, 1);
		if (seen === UNLOCKED) return;
		const isSilent = Atomics.wait(lock, 0, seen, LOCK_TIMEOUT_MS) === "timed-out";
		if (isSilent && Atomics.compareExchange(lock, 0, seen, seen + 1) === seen) return;
	}
}
