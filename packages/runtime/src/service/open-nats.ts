/** The part of `connectNats` that opens the connection. It is a separate file because it loads the client for NATS. */
import { type NatsConnection, type NatsConnectionImpl, RequestOne, TimeoutError } from "@nats-io/transport-node";
import { isSkeinError, keepAliveUntil, realClock, scheduleResponseTimeout } from "@skein/kernel";
import { parseAddress } from "@skein/transport";
import type { NatsOptions } from "@skein/transport-nats";
import { connectServer, createServerError } from "@skein/transport-nats/connect";

export interface NatsConnectOptions {
	/** `nats://user:password@host:port`. */
	readonly address: string;
	/** The login, besides the part in the address: `nats` of the configuration. */
	readonly login: NatsOptions;
	/** Further servers of the cluster as `host:port`. An earlier connection has announced them. */
	readonly also?: readonly string[];
	/** Milliseconds. */
	readonly timeout: number;
}

/** Rejects with SKEIN_TRANSPORT_UNREACHABLE, _DENIED or SKEIN_CONFIG_LOAD. */
export async function openNats({ address, login, also = [], timeout }: NatsConnectOptions): Promise<NatsConnection> {
	const parsed = parseAddress(address, "nats");
	try {
		return withResponseTimeouts(await connectServer({ ...login, address: parsed, also, timeout }));
	} catch (error) {
		throw isSkeinError(error) ? error : createServerError(`nats://${parsed.servers.join(",")}`, error as Error);
	}
}

/** The client's default, in milliseconds. */
const REQUEST_TIMEOUT_MS = 1_000;

/**
 * The client's timer would fail a request whose response has arrived while this thread was blocked. The client has no option for this, so
 * its internal fields are used. `packages/actors/test/database-stores.test.ts` fails if they change.
 */
function withResponseTimeouts(connection: NatsConnection): NatsConnection {
	const { protocol } = connection as NatsConnectionImpl;
	const [send, register] = [connection.request.bind(connection), protocol.request.bind(protocol)];
	let timeout = REQUEST_TIMEOUT_MS;
	connection.request = (subject, payload, options) => {
		timeout = options?.timeout || REQUEST_TIMEOUT_MS;
		// The client's timer does that, too. The socket does not.
		return keepAliveUntil(send(subject, payload, options));
	};
	protocol.request = (request) => {
		if (!(request instanceof RequestOne)) return register(request);
		request.timer.cancel();
		const own = scheduleResponseTimeout(realClock, timeout, () => request.cancel(new TimeoutError()));
		request.deferred.then(own.cancel, own.cancel);
		return register(request);
	};
	return connection;
}
