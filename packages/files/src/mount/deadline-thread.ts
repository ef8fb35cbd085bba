/**
 * The deadline thread of a mount. It ends the deadlock of a serving thread that waits for a child which needs the mount. The reader
 * thread cannot keep the time, because it is blocked in the kernel.
 *
 * D1  requests are refused only after the serving thread has been in one native call, such as `execSync` or the start of a child, for
 *     the whole timeout. JavaScript that is only busy does not count: the inspector can interrupt it.
 * D2  from then until the call returns they are refused at once, so that the timeouts of a child's requests do not add up.
 * D3  time is counted in ticks, so a process that was stopped refuses nothing when it continues.
 */
import { constants } from "node:os";
import { MessageChannel, parentPort, workerData } from "node:worker_threads";
import { realClock } from "@skein/kernel";
import { Reader } from "./fuse-protocol.js";
import {
	Claim,
	type DeadlineData,
	explainOnce,
	RESPONSES_SLOT,
	reply,
	type TimedRequest,
	takeClaim,
} from "./mount-threads.js";

const TICK_MS = 250;
const MIN_TIMEOUT_MS = 1_000;
const WARN_AFTER_MS = 3_000;

const { folder, state, pending, responses, isServedByMainThread, ...data } = workerData as DeadlineData;
const timeout = Math.max(data.timeout, MIN_TIMEOUT_MS);

const BLOCKED =
	"a process waits for this mount, but the program that serves it is blocked, for example in execSync, or in starting a child whose " +
	`executable or directory is in the mount, also through PATH. New processes get EACCES after ${timeout / 1000} s. ` +
	"Start children asynchronously and through `/bin/sh -c`, or use `skein mount`";

let waiting: TimedRequest[] = [];
/** The last ping, with the count of responses before it. */
let ping: { readonly responses: number; age: number } | undefined;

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
	} else if (Atomics.load(pending, 0) > 0) {
		ping = { responses: count, age: 0 };
		parentPort!.postMessage("ping");
	}
}

function refuseIfOverdue(): void {
	if (ping?.responses !== Atomics.load(responses, 0) || ping.age < timeout) return;
	explainOnce(folder, BLOCKED);
	for (const { device, id, claim } of waiting.splice(0))
		if (Atomics.load(state, 0) === Reader.serving && takeClaim(claim, Claim.refused))
			// After EACCES, a search of PATH continues with the next directory.
			reply(device, id, constants.errno.EACCES);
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
