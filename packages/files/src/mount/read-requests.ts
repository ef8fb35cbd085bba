/**
 * The reader thread of a mount. It reads the kernel's requests and forwards them. It is blocked in the kernel, where no
 * message reaches it, so another thread writes the replies.
 */
import { readSync } from "node:fs";
import { constants } from "node:os";
import { parentPort, workerData } from "node:worker_threads";
import {
	initReply,
	MAX_WRITE_BYTES,
	mappedBytesOf,
	numberAt,
	Op,
	Reader,
	type Request,
	readRequest,
} from "./fuse-protocol.js";
import {
	BACKGROUND_OPS,
	Claim,
	explainOnce,
	type ForwardedRequest,
	type ReaderData,
	reply,
	sharedWord,
	type TimedRequest,
} from "./mount-threads.js";
import { isOwnThread } from "./own-threads.js";
import { WaitingRequests } from "./waiting-requests.js";

/** The kernel rejects a read into a buffer that is too small for the largest possible request. */
const BUFFER_BYTES = MAX_WRITE_BYTES + 8 * 1024;

const MAX_REMEMBERED_THREADS = 256;

const REFUSED =
	"this program serves the mount, so its blocking calls there fail with EACCES; use asynchronous calls, or `skein mount`";

const { folder, device, state, pending, table, server, deadlines } = workerData as ReaderData;
const waiting = table && new WaitingRequests(table);
/** The claim of each thread's last request as a new user. Least recently seen first. */
const claims = new Map<number, Int32Array>();
const buffer = new Uint8Array(BUFFER_BYTES);
parentPort?.postMessage("started");
try {
	for (let length = readNext(); length > 0 && handle(buffer.slice(0, length));) length = readNext();
} finally {
	if (Atomics.load(state, 0) !== Reader.found) Atomics.store(state, 0, Reader.ended);
}

/** Returns false if this thread must exit. */
function handle(request: Uint8Array<ArrayBuffer>): boolean {
	const parsed = readRequest(request);
	const { op, id, thread, body } = parsed;
	const current = Atomics.load(state, 0);
	if (op === Op.init) {
		reply(device, id, 0, initReply(body));
		Atomics.compareExchange(state, 0, Reader.starting, Reader.serving);
	} else if (current !== Reader.serving) {
		const isProbe = op === Op.statfs && isOwnThread(thread);
		if (isProbe) Atomics.store(state, 0, Reader.found);
		reply(device, id, constants.errno.ENOTCONN);
		return !isProbe && current !== Reader.detached;
	}
	// When this process spawns a child, the child closes its copies of all open files while the main thread waits for it.
	// So the main thread cannot reply then. The handles of this process have odd numbers.
	else if (op === Op.flush && numberAt(body, 0) % 2 === 1 && !isOwnThread(thread)) reply(device, id, 0);
	else if (BACKGROUND_OPS.includes(op)) parentPort?.postMessage(request satisfies ForwardedRequest, [request.buffer]);
	else if (thread === server) {
		explainOnce(folder, REFUSED);
		reply(device, id, constants.errno.EACCES);
	} else forwardAwaited(request, parsed);
	return true;
}

function forwardAwaited(request: Uint8Array<ArrayBuffer>, parsed: Request): void {
	Atomics.add(pending, 0, 1);
	let message: ForwardedRequest = request;
	if (deadlines !== undefined) {
		const mappedBytes = mappedBytesOf(parsed);
		const slot = waiting?.add(parsed.id, mappedBytes);
		message = { request, slot, claim: mappedBytes > 0 ? undefined : startDeadline(parsed, slot) };
	}
	parentPort?.postMessage(message, [request.buffer]);
}

/**
 * Returns the request's claim, if it is that of a new user. A thread that has been served is older than any child that blocks the
 * serving thread later. So only `blockedTimeout` applies to it.
 */
function startDeadline({ id, thread }: Request, slot: number | undefined): Int32Array | undefined {
	const last = claims.get(thread);
	const claim = last !== undefined && Atomics.load(last, 0) === Claim.served ? last : sharedWord();
	claims.delete(thread);
	claims.set(thread, claim);
	if (claims.size > MAX_REMEMBERED_THREADS) claims.delete(claims.keys().next().value!);
	if (claim === last) return undefined;
	if (!isOwnThread(thread)) deadlines?.postMessage({ id, slot, claim } satisfies TimedRequest);
	return claim;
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
