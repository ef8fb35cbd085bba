/** Starts the heartbeat thread of this node, and probes the heartbeat threads of other nodes. */

import { createConnection } from "node:net";
import { type Clock, type PeerLiveness, scheduleResponseTimeout, startHeartbeatThread } from "@skein/kernel";
import { MAX_HEARTBEAT_BYTES, readHeartbeat } from "./heartbeat-line.js";

export interface HeartbeatOptions {
	/** The host on which the thread listens, at a free port. */
	readonly host: string;
	/** The random id that the node has since it started. */
	readonly instance: string;
}

export interface Heartbeat {
	close(): void;
}

/**
 * Starts the thread that reports that this node is alive, and responds to its probes of the main loop.
 * The thread never keeps the process alive. If it cannot start, `onListening` is never called, and the node works
 * without it.
 * @param onListening gets the port
 */
export function startHeartbeat(heartbeat: HeartbeatOptions, onListening: (port: number) => void): Heartbeat {
	return { close: startHeartbeatThread(new URL("./heartbeat-thread.js", import.meta.url), heartbeat, onListening) };
}

/** The milliseconds that a response may take. The thread waits a quarter of that for its main loop. */
const PROBE_TIMEOUT_MS = 1_000;

export interface HeartbeatProbe {
	readonly host: string;
	readonly port: number;
	readonly instance: string;
	readonly clock: Clock;
}

/**
 * Probes the heartbeat thread of a silent node.
 * The response is `gone` if nobody listens on the port. It never rejects.
 */
export function probeHeartbeat({ host, port, instance, clock }: HeartbeatProbe): Promise<PeerLiveness> {
	return new Promise((resolve) => {
		let received = "";
		let isRefused = false;
		const socket = createConnection({ host, port });
		const timer = scheduleResponseTimeout(clock, PROBE_TIMEOUT_MS, () => socket.destroy());
		socket.setEncoding("latin1").unref();
		socket.on("data", (text: string) => {
			received += text;
			if (received.length > MAX_HEARTBEAT_BYTES) socket.destroy();
		});
		socket.on("error", (error: NodeJS.ErrnoException) => {
			isRefused = error.code === "ECONNREFUSED";
		});
		socket.on("close", () => {
			timer.cancel();
			resolve(isRefused ? "gone" : readHeartbeat(received, instance));
		});
	});
}
