/** Starts the thread that responds for a busy node through its NATS server, to peers on other machines. */

import { startHeartbeatThread } from "@skein/kernel";
import type { NatsAddress } from "@skein/transport";
import type { NatsOptions } from "./nats-options.js";

export interface HeartbeatOptions extends NatsOptions {
	readonly address: NatsAddress;
	/** The address without credentials, for errors. */
	readonly shown: string;
	/** The subject on which the thread is asked. */
	readonly subject: string;
}

/**
 * The thread never keeps the process alive. If it cannot start or connect, the node works without it.
 * @returns a function that ends the thread
 */
export function startHeartbeat({ address, shown, subject, credentials, nkey, tls }: HeartbeatOptions): () => void {
	const workerData = { address, shown, subject, credentials, nkey, tls };
	return startHeartbeatThread(new URL("./nats-heartbeat-thread.js", import.meta.url), workerData);
}
