/**
 * A separate thread with its own connection to the NATS server. It notifies others that its node lives, and whether the
 * main loop of the node turns. It can do so while long synchronous work blocks the main loop. Nodes that reach each
 * other without a server ask a similar thread, `packages/cluster/src/heartbeat`.
 */
import { parentPort, workerData } from "node:worker_threads";
import { createLoopProbe, realClock, realRandom } from "@skein/kernel";
import { ServerSession } from "./server-session.js";
import type { HeartbeatOptions } from "./start-heartbeat.js";

const CONNECT_TIMEOUT_MS = 5_000;

const { subject, ...options } = workerData as HeartbeatOptions;
const probeLoop = createLoopProbe(parentPort!);

const nothing = (): void => undefined;
const events = { onUp: nothing, onDown: nothing, onDenied: nothing };
const session = new ServerSession({ ...options, ...events, clock: realClock, random: realRandom });
session.subscribe(subject, ({ reply }) => {
	if (reply !== undefined) probeLoop((loop) => session.publish(reply, Buffer.from(loop), ""));
});
await session.open(CONNECT_TIMEOUT_MS);
