/**
 * Connects a capability to a NATS server, with the same login as nodes. The connection never keeps the process alive,
 * and does not reconnect. It closes if it goes silent.
 */
import type { NatsConnection } from "@nats-io/transport-node";
import type { NatsConnectOptions } from "./open-nats.js";

/** Rejects with SKEIN_TRANSPORT_UNREACHABLE, _DENIED, or SKEIN_CONFIG_LOAD for a file that cannot be read. */
export async function connectNats(options: NatsConnectOptions): Promise<NatsConnection> {
	// This is loaded only when it is needed. Threads and most programs import this module, but never need a client for
	// NATS.
	const { openNats } = await import("./open-nats.js");
	return openNats(options);
}
