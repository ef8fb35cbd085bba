/**
 * The reader thread of a mount. It reads the kernel's requests and forwards them. It is blocked in the kernel, where no
 * message reaches it, so another thread writes the replies.
 */
import { readSync, writeSync } from "node:fs";
import { constants } from "node:os";
import { parentPort, workerData } from "node:worker_threads";
import { MAX_WRITE_BYTES, numberAt, Op, readRequest, replyHeader } from "./fuse-protocol.js";
import { isOwnThread } from "./own-threads.js";

/** The kernel rejects a read into a buffer that is too small for the largest possible request. */
const BUFFER_BYTES = MAX_WRITE_BYTES + 8 * 1024;

/** `ending` becomes 1 when this thread must exit. */
const { device, ending } = workerData as { readonly device: number; readonly ending: Int32Array };
const buffer = new Uint8Array(BUFFER_BYTES);
for (let length = readNext(); length > 0; length = readNext()) {
	const request = buffer.slice(0, length);
	const { op, id, thread, body } = readRequest(request);
	if (Atomics.load(ending, 0) === 1) {
		reply(id, constants.errno.ENOTCONN);
		if (op === Op.statfs && isOwnThread(thread)) break;
	}
	// When this process spawns a child, the child closes its copies of all open files while the main thread waits for it.
	// So the main thread cannot reply then. The handles of this process have odd numbers.
	else if (op === Op.flush && numberAt(body, 0) % 2 === 1 && !isOwnThread(thread)) reply(id, 0);
	else parentPort?.postMessage(request, [request.buffer]);
}

function reply(id: bigint, error: number): void {
	try {
		writeSync(device, replyHeader(id, 0, error));
	} catch {
		// Nothing waits for this reply.
	}
}

/** Returns 0 if the mount has ended. */
function readNext(): number {
	for (;;) {
		try {
			return readSync(device, buffer, 0, BUFFER_BYTES, null);
		} catch (error) {
			const { code } = error as NodeJS.ErrnoException;
			// ENOENT means that the request was interrupted before this thread had read it.
			if (code === "ENODEV" || code === "EBADF") return 0;
			if (code !== "EINTR" && code !== "ENOENT" && code !== "EAGAIN") throw error;
		}
	}
}
