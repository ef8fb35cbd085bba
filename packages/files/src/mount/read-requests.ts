/**
 * The thread of a mount. It reads the kernel's requests and passes them on. It is blocked in the kernel, where no
 * message reaches it, so the answers are written by another thread.
 */
import { existsSync, readSync, writeSync } from "node:fs";
import { constants } from "node:os";
import { parentPort, workerData } from "node:worker_threads";
import { answerHeader, MAX_WRITE_BYTES, numberAt, Op, readRequest } from "./fuse-protocol.js";

/** The kernel needs room for the longest request that it could send, and refuses to read into less. */
const ROOM = MAX_WRITE_BYTES + 8 * 1024;

/** `ending` becomes 1 when this thread is to end. */
const { device, ending } = workerData as { readonly device: number; readonly ending: Int32Array };
const buffer = new Uint8Array(ROOM);
for (let length = readNext(); length > 0; length = readNext()) {
	const request = buffer.slice(0, length);
	const { op, id, thread, body } = readRequest(request);
	if (Atomics.load(ending, 0) === 1) {
		answer(id, constants.errno.ENOTCONN);
		if (op === Op.statfs && isOwn(thread)) break;
	}
	// When this process starts a program, that one closes its copies of all open files, and the main thread waits for it.
	// So the main thread cannot answer then. The handles of this process have odd numbers.
	else if (op === Op.flush && numberAt(body, 0) % 2 === 1 && !isOwn(thread)) answer(id, 0);
	else parentPort?.postMessage(request, [request.buffer]);
}

function isOwn(thread: number): boolean {
	return existsSync(`/proc/self/task/${thread}`);
}

function answer(id: bigint, error: number): void {
	try {
		writeSync(device, answerHeader(id, 0, error));
	} catch {
		// Nobody waits for this answer.
	}
}

/** Returns 0 if the mount has ended. */
function readNext(): number {
	for (;;) {
		try {
			return readSync(device, buffer, 0, ROOM, null);
		} catch (error) {
			const { code } = error as NodeJS.ErrnoException;
			// ENOENT means that the request was interrupted before this thread had read it.
			if (code === "ENODEV" || code === "EBADF") return 0;
			if (code !== "EINTR" && code !== "ENOENT" && code !== "EAGAIN") throw error;
		}
	}
}
