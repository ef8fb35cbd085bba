/** Starts the thread that answers for a busy node on a NATS server of another machine. */
import { Worker } from "node:worker_threads";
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
 * The thread never keeps the process alive. If it cannot connect, the node works without it.
 * @returns a function that ends the thread
 */
export function startHeartbeat({ address, shown, subject, credentials, nkey, tls }: HeartbeatOptions): () => void {
	const workerData = { address, shown, subject, credentials, nkey, tls };
	// The thread needs neither the loaders nor the flags of the program.
	const options = { workerData, execArgv: [], env: {}, name: "skein-beat" };
	const worker = new Worker(new URL("./nats-heartbeat-thread.js", import.meta.url), options);
	worker.on("message", () => worker.postMessage(undefined));
	worker.on("error", () => undefined);
	worker.unref();
	return () => void worker.terminate();
}
