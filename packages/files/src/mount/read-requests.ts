/**
 * The reader thread of a mount. It reads the kernel's requests and forwards them. It is blocked in the kernel, where no
 * message reaches it, so another thread writes the replies.
 */
import { readSync, writeSync, writevSync } from "node:fs";
import { constants } from "node:os";
import { parentPort, workerData } from "node:worker_threads";
import { initReply, MAX_WRITE_BYTES, numberAt, Op, Reader, readRequest, replyHeader } from "./fuse-protocol.js";
import { createBlockerTest, isOwnThread } from "./own-threads.js";

/** The kernel rejects a read into a buffer that is too small for the largest possible request. */
const BUFFER_BYTES = MAX_WRITE_BYTES + 8 * 1024;

/** No program waits for the replies to these. */
const BACKGROUND_OPS: readonly number[] = [Op.release, Op.releasedir, Op.forget, Op.forgetMany, Op.interrupt];

const REFUSED =
	"this program serves the mount, so its blocking calls there fail with EACCES, and it cannot start a child whose " +
	"executable or directory is there, also through PATH; use asynchronous calls, `sh -c`, or `skein mount`";

const { folder, device, state, pong, server, timeout } = workerData as {
	readonly folder: string;
	readonly device: number;
	readonly state: Int32Array;
	/** Set by the serving thread when it gets a ping. */
	readonly pong: Int32Array;
	/** The thread that serves the mount. */
	readonly server: number;
	readonly timeout: number;
};

const STALLED =
	"a process waits for this mount, but the program that serves it is blocked in execSync, execFileSync or spawnSync. " +
	`The process gets EACCES after ${timeout / 1000} s. If it is that child, start it asynchronously, or use \`skein mount\``;

const findBlocker = createBlockerTest({
	server,
	timeout,
	ping(within) {
		Atomics.store(pong, 0, 0);
		parentPort?.postMessage("ping");
		return Atomics.wait(pong, 0, 0, within) !== "timed-out" || Atomics.load(state, 0) !== Reader.serving;
	},
	warn: () => explainOnce(STALLED),
});
const explained = new Set<string>();
const buffer = new Uint8Array(BUFFER_BYTES);
try {
	for (let length = readNext(); length > 0 && handle(buffer.slice(0, length)); ) length = readNext();
} finally {
	if (Atomics.load(state, 0) !== Reader.found) Atomics.store(state, 0, Reader.ended);
}

/** Returns false if this thread must exit. */
function handle(request: Uint8Array<ArrayBuffer>): boolean {
	const { op, id, thread, body } = readRequest(request);
	const current = Atomics.load(state, 0);
	if (op === Op.init) {
		reply(id, 0, initReply(body));
		Atomics.compareExchange(state, 0, Reader.starting, Reader.serving);
	} else if (current !== Reader.serving) {
		const isProbe = op === Op.statfs && isOwnThread(thread);
		if (isProbe) Atomics.store(state, 0, Reader.found);
		reply(id, constants.errno.ENOTCONN);
		return !isProbe && current !== Reader.detached;
	}
	// When this process spawns a child, the child closes its copies of all open files while the main thread waits for it.
	// So the main thread cannot reply then. The handles of this process have odd numbers.
	else if (op === Op.flush && numberAt(body, 0) % 2 === 1 && !isOwnThread(thread)) reply(id, 0);
	// After EACCES, a search of PATH continues with the next directory.
	else if (wouldDeadlock(op, thread)) reply(id, constants.errno.EACCES);
	else parentPort?.postMessage(request, [request.buffer]);
	return true;
}

/** Whether the serving thread may be blocked until this request has its reply. Prints the cause. */
function wouldDeadlock(op: number, thread: number): boolean {
	if (BACKGROUND_OPS.includes(op)) return false;
	const blocker = thread === server ? "call" : findBlocker(thread);
	if (blocker === undefined || (blocker === "spawn" && (op === Op.read || op === Op.write))) return false;
	explainOnce(blocker === "spawnSync" ? STALLED : REFUSED);
	return true;
}

/** Writes directly, because the program's main thread may never handle another message. */
function explainOnce(cause: string): void {
	try {
		if (!explained.has(cause)) writeSync(2, `${folder}: ${cause}\n`);
		explained.add(cause);
	} catch {
		// Standard error is full or closed. The request is handled all the same.
	}
}

function reply(id: bigint, error: number, body: Uint8Array = new Uint8Array()): void {
	try {
		writevSync(device, [replyHeader(id, body.length, error), body]);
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
