/**
 * The deadline thread of a mount. It ends the deadlock of a serving thread that waits for a child which needs the mount. The reader
 * thread cannot keep the time, because it is blocked in the kernel.
 *
 * D1  requests are refused only after the serving thread has been in one native call, such as `execSync` or the start of a child, for
 *     the whole timeout. JavaScript that is only busy does not count: the inspector can interrupt it.
 * D2  from then until the call returns they are refused at once, so that the timeouts of a child's requests do not add up.
 * D3  time is counted in ticks, so a process that was stopped refuses nothing when it continues.
 * D4  earlier users, and requests that are already being served, wait until `blockedTimeout`, and then get ETIMEDOUT. They hold
 *     the kernel's locks of files and directories, and a child that waits for such a lock sends no request that could be refused.
 *     Their earlier writes stay in the working copy. A request that was being served may still take effect.
 * D5  a write of mapped memory is never refused, because the kernel would drop changes that the program has already made. At
 *     `blockedTimeout` it is confirmed, and it is served when the call returns. `msync` and `close` fail until then.
 */
import { constants } from "node:os";
import { MessageChannel, parentPort, workerData } from "node:worker_threads";
import { realClock } from "@skein/kernel";
import { Reader, writeReply } from "./fuse-protocol.js";
import {
	Claim,
	type DeadlineData,
	explainOnce,
	RESPONSES_SLOT,
	reply,
	type TimedRequest,
	takeClaim,
} from "./mount-threads.js";
import { WaitingRequests } from "./waiting-requests.js";

const TICK_MS = 250;
const MIN_TIMEOUT_MS = 1_000;
const WARN_AFTER_MS = 3_000;

const { folder, device, state, pending, responses, isServedByMainThread, ...data } = workerData as DeadlineData;
const maxBlockedMs = Math.max(data.maxBlockedMs ?? Number.POSITIVE_INFINITY, MIN_TIMEOUT_MS);
const timeout = Math.min(Math.max(data.timeout, MIN_TIMEOUT_MS), maxBlockedMs);

const OTHERS =
	data.maxBlockedMs === undefined ? "wait unless `blockedTimeout` is set" : `ETIMEDOUT after ${maxBlockedMs / 1000} s`;
const BLOCKED =
	"a process waits for this mount, but the program that serves it is blocked, for example in execSync, or in starting a child whose " +
	`executable or directory is in the mount, also through PATH. New processes get EACCES after ${timeout / 1000} s, ` +
	`and the others ${OTHERS}. ` +
	"Start children asynchronously and through `/bin/sh -c`, or use `skein mount`";

const all = data.table && new WaitingRequests(data.table);
/** The requests of new users. */
let waiting: TimedRequest[] = [];
/** The last ping, with the count of responses before it. */
let ping: { readonly responses: number; age: number } | undefined;

const isBlockedFor = (time: number): boolean => ping?.responses === Atomics.load(responses, 0) && ping.age >= time;
const isServing = (): boolean => Atomics.load(state, 0) === Reader.serving;

const { port1: requests, port2: forReader } = new MessageChannel();
requests.on("message", (request: TimedRequest) => {
	waiting.push(request);
	refuseIfOverdue();
});
tick();
parentPort!.postMessage(forReader, [forReader]);

function tick(): void {
	realClock.schedule(TICK_MS, tick);
	waiting = waiting.filter(({ claim }) => Atomics.load(claim, 0) === Claim.open);
	const count = Atomics.load(responses, 0);
	if (ping?.responses === count) {
		ping.age += TICK_MS;
		if (ping.age === TICK_MS && isServedByMainThread) interruptMainThread();
		if (ping.age >= WARN_AFTER_MS) explainOnce(folder, BLOCKED);
		refuseIfOverdue();
		if (isBlockedFor(maxBlockedMs) && isServing()) endAllWaits();
	} else if (Atomics.load(pending, 0) > 0) {
		ping = { responses: count, age: 0 };
		parentPort!.postMessage("ping");
	}
}

function refuseIfOverdue(): void {
	if (!isBlockedFor(timeout)) return;
	explainOnce(folder, BLOCKED);
	for (const { id, slot, claim } of waiting.splice(0)) {
		if (!isServing() || !takeClaim(claim, Claim.refused)) continue;
		if (slot !== undefined) all!.remove(slot, id);
		// After EACCES, a search of PATH continues with the next directory.
		reply(Atomics.load(device, 0), id, constants.errno.EACCES);
	}
}

/** D4 and D5. The kernel takes only the first reply to a request. */
function endAllWaits(): void {
	for (const { id, mappedBytes } of all!.removeAll()) {
		if (mappedBytes > 0) reply(Atomics.load(device, 0), id, 0, writeReply(mappedBytes));
		else reply(Atomics.load(device, 0), id, constants.errno.ETIMEDOUT);
	}
}

/** The response comes through memory. A session that stayed open for it would make an exiting process wait for its "debugger". */
function interruptMainThread(): void {
	try {
		const session = new (process.getBuiltinModule("node:inspector").Session)();
		session.connectToMainThread();
		session.post("Runtime.evaluate", { expression: `Atomics.add(globalThis[Symbol.for("${RESPONSES_SLOT}")], 0, 1)` });
		session.disconnect();
	} catch {
		// Without the inspector, busy JavaScript counts as blocked, too.
	}
}
