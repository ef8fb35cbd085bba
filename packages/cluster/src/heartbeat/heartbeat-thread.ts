/**
 * A separate thread that reports that its node is alive, and whether the main event loop is responsive. It can do so
 * while long synchronous work blocks the main loop and the links of the node are silent.
 *
 * Each client gets one line, and then the connection closes. The thread ignores its input. It probes the main loop only
 * when a client connects, so otherwise it costs nothing.
 */
import { type AddressInfo, createServer, type Socket } from "node:net";
import { parentPort, workerData } from "node:worker_threads";
import { createLoopProbe } from "@skein/kernel";
import { formatHeartbeat } from "./heartbeat-line.js";
import type { HeartbeatOptions } from "./heartbeats.js";

/** The maximum number of connections at one time. Further ones are closed. */
const MAX_CONNECTIONS = 256;

const { host, instance } = workerData as HeartbeatOptions;
const main = parentPort!;
const probeLoop = createLoopProbe(main);

const server = createServer((socket: Socket) => {
	socket.on("error", () => socket.destroy());
	socket.resume();
	probeLoop((loop) => {
		socket.write(formatHeartbeat(instance, loop));
		socket.destroySoon();
	});
});
server.maxConnections = MAX_CONNECTIONS;
server.listen({ host, port: 0 }, () => main.postMessage((server.address() as AddressInfo).port));
