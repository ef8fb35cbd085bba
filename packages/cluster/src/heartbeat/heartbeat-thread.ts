/**
 * A separate thread that tells others that its node lives, and whether the main loop of the node turns. It can do so
 * while long synchronous work blocks the main loop and the links of the node are silent.
 *
 * Whoever connects gets one line, and then the connection closes. The thread ignores whatever it receives. It asks the
 * main loop only when somebody connects, so otherwise it costs nothing.
 */
import { type AddressInfo, createServer, type Socket } from "node:net";
import { parentPort, workerData } from "node:worker_threads";
import { realClock } from "@skein/kernel";
import { formatHeartbeat } from "./heartbeat-line.js";
import type { HeartbeatOptions } from "./heartbeats.js";

/** The milliseconds within which a main loop answers if it is not busy. */
const LOOP_TIMEOUT_MS = 250;
/** The maximum number of connections at one time. Further ones are closed. */
const MAX_CONNECTIONS = 256;

const { host, instance } = workerData as HeartbeatOptions;
const main = parentPort!;
/** The connections that wait for an answer of the main loop. */
const waiting = new Set<(loop: "busy" | "turns") => void>();

main.on("message", () => {
	for (const answer of waiting) answer("turns");
});

const server = createServer((socket: Socket) => {
	const late = realClock.schedule(LOOP_TIMEOUT_MS, () => answer("busy"));
	const answer = (loop: "busy" | "turns"): void => {
		waiting.delete(answer);
		late.cancel();
		socket.write(formatHeartbeat(instance, loop));
		socket.destroySoon();
	};
	socket.on("error", () => socket.destroy());
	socket.resume();
	waiting.add(answer);
	if (waiting.size === 1) main.postMessage(undefined);
});
server.maxConnections = MAX_CONNECTIONS;
server.listen({ host, port: 0 }, () => main.postMessage((server.address() as AddressInfo).port));
