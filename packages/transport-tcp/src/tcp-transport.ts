/**
 * Links between machines over TCP. With a secret or certificates the links are encrypted, and each side knows who the
 * other one is.
 */
import type { AddressInfo } from "node:net";
import { type Listener, SkeinError, type Transport } from "@skein/kernel";
import { dialableAddress } from "@skein/kernel/dialable-host";
import {
	type ByteStream,
	connectSocket,
	createAddressError,
	createStreamTransport,
	isLoopback,
	listenServer,
	parseAddress,
	reportDistrust,
	type StreamListenOptions,
	type TransportOptions,
	type Trust,
	tryOffers,
	WANTS_TRUST,
} from "@skein/transport";

const EXAMPLE = "tcp://127.0.0.1:7420";
/**
 * A link collects its frames itself, so the socket must not delay them. The keep-alive of the operating system finds
 * peers that have lost power.
 */
const SOCKET = { noDelay: true, keepAlive: true } as const;

export interface TcpTransportOptions extends TransportOptions {
	/** Encrypts the links and identifies the peers. If absent, links are not encrypted. */
	readonly trust?: Trust | undefined;
}

/** Addresses have the form `tcp://host:port` or `tcp://[::1]:port`. A listener on port 0 gets a free port. */
export function createTcpTransport({ trust, ...options }: TcpTransportOptions = {}): Transport {
	return createStreamTransport({
		...options,
		observer: reportDistrust(options.observer),
		scheme: "tcp",
		hangUpHint: trust === undefined ? WANTS_TRUST : undefined,
		async connect(uri, signal) {
			const { host, port } = parseAddress(uri, "tcp");
			if (port === 0) throw createAddressError(uri, "cannot connect to port 0", EXAMPLE);
			await trust?.ready();
			const options = { host, port, ...SOCKET };
			return tryOffers(trust, uri, (offer) => connectSocket({ uri, signal, trust: offer, options }));
		},
		listen: (uri, onStream, listening) => listen(uri, onStream, listening, trust),
	});
}

async function listen(
	uri: string,
	onStream: (stream: ByteStream) => void,
	{ insecure = false, isFull }: StreamListenOptions,
	trust: Trust | undefined,
): Promise<Listener> {
	const { host, port } = parseAddress(uri, "tcp");
	if (trust === undefined && !isLoopback(host)) {
		if (!insecure) throw createInsecureError(uri);
		warn(
			`${uri} is open to anyone who can reach it, because of "insecure: true". Give all nodes a secret or certificates instead`,
		);
	}
	await trust?.ready();
	const target = { listen: { host, port }, sockets: SOCKET, onStream, isFull, trust };
	const server = await listenServer(target).catch((error) => {
		throw createListenError(uri, error);
	});
	const bound = server.address() as AddressInfo;
	return {
		address: dialableAddress("tcp", host, bound.port),
		// The server closes only after its links, and nobody has to wait for that: the port is free at once.
		close: async () => void server.close(),
	};
}

function createInsecureError(uri: string): SkeinError {
	const message =
		`${uri} can be reached from other machines, and connections are not authenticated: ` +
		"give all nodes the same `secret`, or certificates (`tls`), or listen on 127.0.0.1 or [::1]; " +
		"{ insecure: true } allows it on a network that you trust";
	return new SkeinError("SKEIN_TRANSPORT_INSECURE", message, { details: { uri } });
}

function createListenError(uri: string, cause: NodeJS.ErrnoException): SkeinError {
	if (cause.code === "EADDRINUSE") {
		return new SkeinError("SKEIN_TRANSPORT_IN_USE", `${uri} is already in use by another listener`, {
			cause,
			details: { uri },
		});
	}
	return createAddressError(uri, PROBLEMS[cause.code ?? ""] ?? cause.message, EXAMPLE);
}

const warn = (message: string): void =>
	process.emitWarning(message, { type: "SkeinWarning", code: "SKEIN_TRANSPORT_INSECURE" });

const PROBLEMS: Readonly<Record<string, string>> = {
	EADDRNOTAVAIL: "the host is not an address of this machine",
	ENOTFOUND: "the host name could not be resolved",
	EACCES: "this user is not permitted to listen on that port",
};
