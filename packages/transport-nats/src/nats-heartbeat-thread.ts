/**
 * A separate thread with its own connection to the NATS server. It tells others that its node lives, and whether the
 * main loop of the node turns. It can do so while long synchronous work blocks the main loop. Nodes that reach each
 * other without a server ask a similar thread, `packages/cluster/src/heartbeat`.
 */
import { parentPort, workerData } from "node:worker_threads";
import { realClock, realRandom } from "@skein/kernel";
import { ServerSession } from "./server-session.js";
import type { HeartbeatOptions } from "./start-heartbeat.js";

/** The milliseconds within which a main loop answers if it is not busy. */
const LOOP_TIMEOUT_MS = 250;
const CONNECT_TIMEOUT_MS = 5_000;

const { subject, ...options } = workerData as HeartbeatOptions;
const main = parentPort!;
/** The probes that wait for an answer of the main loop. */
const waiting = new Set<(loop: "busy" | "turns") => void>();

main.on("message", () => {
	for (const answer of waiting) answer("turns");
});

const nothing = (): void => undefined;
const events = { onUp: nothing, onDown: nothing, onDenied: nothing };
const session = new ServerSession({ ...options, ...events, clock: realClock, random: realRandom });
session.subscribe(subject, ({ reply }) => {
	if (reply === undefined) return;
	const late = realClock.schedule(LOOP_TIMEOUT_MS, () => answer("busy"));
	const answer = (loop: "busy" | "turns"): void => {
		waiting.delete(answer);
		late.cancel();
		session.publish(reply, Buffer.from(loop), "");
	};
	waiting.add(answer);
	if (waiting.size === 1) main.postMessage(undefined);
});
await session.open(CONNECT_TIMEOUT_MS);
