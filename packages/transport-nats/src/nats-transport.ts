/**
 * Links through a NATS server. The nodes need no other connection to each other. Framing, handshake and keep-alive are
 * the same as for every transport. This package only adds the byte streams below them.
 */
import {
	type Clock,
	KeepAlive,
	type Listener,
	type ListenOptions,
	realClock,
	realRandom,
	SkeinError,
	type Transport,
} from "@skein/kernel";
import {
	type ByteStream,
	createAddressError,
	createStreamTransport,
	encryptAccepted,
	encryptDialled,
	isLoopback,
	type NatsAddress,
	parseAddress,
	reportDistrust,
	type TransportOptions,
	type Trust,
	tryOffers,
	WANTS_TRUST,
} from "@skein/transport";
import type { Endpoint } from "./endpoint.js";
import type { NatsOptions } from "./nats-options.js";
import { hostOf } from "./nats-options.js";

const EXAMPLE = "nats://127.0.0.1:4222";
/** The milliseconds in which a server must be connected. */
const CONNECT_TIMEOUT_MS = 5_000;

export interface NatsTransportOptions extends TransportOptions, NatsOptions {
	/**
	 * Encrypts the links and identifies the peers. Default: only the server's own TLS and accounts protect the links.
	 */
	readonly trust?: Trust | undefined;
}

/**
 * `nats://host:port` names a server, and `nats://host:port/name` a node on it. Several servers of one cluster are
 * written as `nats://a:4222,b:4222`, and a user as `nats://user:password@host:port`. Without a name, a listener gets a
 * free one, and a search finds all nodes.
 */
export function createNatsTransport(options: NatsTransportOptions = {}): Transport {
	const { clock = realClock, observer, trust, ...natsOptions } = options;
	const endpoints = createEndpoints(natsOptions, clock);
	const stream = createStreamTransport({
		scheme: "nats",
		clock,
		observer: reportDistrust(observer),
		hangUpHint: trust === undefined ? WANTS_TRUST : undefined,
		async connect(uri, signal) {
			const address = parseAddress(uri, "nats");
			if (address.name === "")
				throw createAddressError(uri, "the name of the node to connect to is missing", `${EXAMPLE}/name`);
			await trust?.ready();
			const shown = `${formatServer(address)}/${address.name}`;
			return tryOffers(trust, shown, async (offer) => {
				// After a refusal, the connection to the server may have been closed, because nothing used it.
				const endpoint = await endpoints.get(address);
				const stream = await endpoint.dial(address.name, signal);
				return offer === undefined ? stream : encryptDialled({ stream, trust: offer, signal, uri: shown });
			});
		},
		listen: (uri, onStream, listenOptions) => listen(endpoints, uri, { onStream, trust, ...listenOptions }),
	});
	return {
		...stream,
		startHeartbeat: (uri) => endpoints.find(parseAddress(uri, "nats"))?.startHeartbeat(),
		async discover(uri, { own, onFound }) {
			const address = parseAddress(uri, "nats");
			const server = formatServer(address);
			const name = own.startsWith(`${server}/`) ? own.slice(server.length + 1) : "";
			const endpoint = await endpoints.get(address);
			return endpoint.search(name, (found) => onFound(`${server}/${found}`));
		},
	};
}

interface Endpoints {
	get(address: NatsAddress): Promise<Endpoint>;
	/** Undefined if nothing uses these servers. */
	find(address: NatsAddress): Endpoint | undefined;
}

/**
 * Keeps one connection for each set of servers. It uses the login of the last address that had a user or a token when
 * the connection was opened.
 */
function createEndpoints(options: NatsOptions, clock: Clock): Endpoints {
	const endpoints = new Map<string, Endpoint>();
	const logins = new Map<string, NatsAddress>();
	const alive = new KeepAlive();
	let held = 0;
	const onHold = (on: boolean) => {
		held += on ? 1 : -1;
		if (held > 0) alive.hold();
		else alive.release();
	};
	return {
		find: (address) => endpoints.get(formatServer(address)),
		async get(address) {
			// This loads the client for NATS, which most programs never need.
			const { Endpoint } = await import("./endpoint.js");
			const shown = formatServer(address);
			if (address.user !== undefined || address.token !== undefined) logins.set(shown, address);
			const existing = endpoints.get(shown);
			if (existing !== undefined) return existing;
			const onIdle = () => {
				if (endpoints.get(shown) === endpoint) endpoints.delete(shown);
			};
			const login = logins.get(shown) ?? address;
			const endpoint: Endpoint = new Endpoint(
				{ ...options, address: login, shown, clock, random: realRandom, isElsewhere: !isHere(address), onIdle, onHold },
				CONNECT_TIMEOUT_MS,
			);
			endpoints.set(shown, endpoint);
			return endpoint;
		},
	};
}

interface Listening extends ListenOptions {
	onStream(stream: ByteStream): void;
	readonly trust: Trust | undefined;
}

async function listen(
	endpoints: Endpoints,
	uri: string,
	{ onStream, trust, insecure = false }: Listening,
): Promise<Listener> {
	const address = parseAddress(uri, "nats");
	const name = address.name === "" ? freeName() : address.name;
	await trust?.ready();
	// An endpoint closes when its last user leaves, so nothing may be awaited before it is used.
	const endpoint = await endpoints.get(address);
	const accept = (stream: ByteStream): void =>
		trust === undefined ? onStream(stream) : encryptAccepted(trust, stream, onStream);
	const close = await endpoint.openListener(name, accept);
	if (trust === undefined && !insecure && !endpoint.isGuarded && !isHere(address)) {
		close();
		throw createInsecureError(formatServer(address));
	}
	let isClosed = false;
	return {
		address: `${formatServer(address)}/${name}`,
		async close() {
			if (!isClosed) close();
			isClosed = true;
		},
	};
}

/** Creates a new name at each start, so that nobody mistakes a node for an earlier one. */
const freeName = (): string => globalThis.crypto.randomUUID().slice(0, 13);

const isHere = ({ servers }: NatsAddress): boolean => servers.every((server) => isLoopback(hostOf(server)));

const formatServer = ({ servers }: NatsAddress): string => `nats://${servers.join(",")}`;

function createInsecureError(shown: string): SkeinError {
	const message =
		`the NATS server at ${shown} requires no authentication, so anyone who can reach it can make calls: give the server ` +
		"users or TLS certificates, or allow it with { insecure: true } on a network that you trust";
	return new SkeinError("SKEIN_TRANSPORT_INSECURE", message, { details: { uri: shown } });
}
