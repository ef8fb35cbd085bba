/** The part of `connectNats` that opens the connection. It is a separate file because it loads the client for NATS. */
import type { Socket } from "node:net";
import { type NatsConnection, type NatsConnectionImpl, RequestOne, TimeoutError } from "@nats-io/transport-node";
import { isSkeinError, keepAliveUntil, realClock, scheduleResponseTimeout, warnOnce } from "@skein/kernel";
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
	/** The one server to dial, as `host:port`. Its certificate may still be for any host of the address. */
	readonly only?: string | undefined;
	/** Milliseconds. */
	readonly timeout: number;
}

/** Rejects with SKEIN_TRANSPORT_UNREACHABLE, _DENIED or SKEIN_CONFIG_LOAD. */
export async function openNats({
	address,
	login,
	also = [],
	only,
	timeout,
}: NatsConnectOptions): Promise<NatsConnection> {
	const parsed = parseAddress(address, "nats");
	try {
		const connection = await connectServer({ ...login, address: parsed, also, only, timeout });
		closeWhenSilent(connection);
		void warnOfRefusals(connection);
		return withResponseTimeouts(connection);
	} catch (error) {
		throw isSkeinError(error) ? error : createServerError(`nats://${parsed.servers.join(",")}`, error as Error);
	}
}

/** The server does not say which subscription is over its limit, so that one just gets no messages. */
async function warnOfRefusals(connection: NatsConnection): Promise<void> {
	const server = connection.getServer();
	for await (const status of connection.status()) {
		if (status.type !== "error" || !/subscription/i.test(status.error.message)) continue;
		const message = `the NATS server at ${server} has refused a subscription, so results and signals of workflows can come minutes late: ${status.error.message}; check the limits and permissions of the account`;
		warnOnce(message, "SKEIN_TRANSPORT_DENIED", server);
	}
}

const PING_INTERVAL_MS = 5_000;
const PING_TIMEOUT_MS = 10_000;
/** An upload at this rate, 16 kB/s, does not count as silence. */
const MIN_BYTES_PER_MS = 16;

/**
 * Pings the server, and closes the connection if not a byte arrives for the timeout. The client's own pings would count a blocked thread
 * or a slow transfer as silence. `packages/durable/test/jetstream/silent-connection.test.ts` fails if the client's internal fields change.
 */
function closeWhenSilent(connection: NatsConnection): void {
	const { socket } = (connection as NatsConnectionImpl).protocol.transport as unknown as { readonly socket: Socket };
	const send = connection.request.bind(connection);
	/** The size of the largest request since the last ping. */
	let largest = 0;
	connection.request = (subject, payload, options) => {
		largest = Math.max(largest, payload?.length ?? 0);
		return send(subject, payload, options);
	};
	const ping = (): void => {
		// The ping is sent after earlier messages, and the operating system hides their progress. The server responds to each
		// request, so an upload is silent for one request at most.
		awaitBytes(PING_TIMEOUT_MS + largest / MIN_BYTES_PER_MS);
		largest = 0;
		const onPong = (): void => {
			timer.cancel();
			timer = realClock.schedule(PING_INTERVAL_MS, ping);
		};
		connection.flush().then(onPong, () => undefined);
	};
	const awaitBytes = (timeout: number): void => {
		const read = socket.bytesRead;
		timer = scheduleResponseTimeout(realClock, timeout, () => {
			if (socket.bytesRead === read) void connection.close();
			else awaitBytes(timeout);
		});
	};
	let timer = realClock.schedule(PING_INTERVAL_MS, ping);
	void connection.closed().then(() => timer.cancel());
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
