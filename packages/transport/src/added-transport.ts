/**
 * Creates a transport of a kind that `defineTransport` has added. With a secret or certificates, its sockets are
 * encrypted.
 */
import type { Socket } from "node:net";
import { type ErrorCode, errorMessage, isSkeinError, type Listener, SkeinError, type Transport } from "@skein/kernel";
import type { TransportKind } from "./address/transport-kinds.js";
import { createAddressError, schemeOf } from "./address/transport-kinds.js";
import type { ByteStream } from "./byte-stream.js";
import { createSocketStream } from "./socket/socket-stream.js";
import { connectSocket, readInOrder, trustedStream } from "./socket/sockets.js";
import { createStreamTransport, type StreamListenOptions } from "./stream-transport.js";
import type { TransportOptions } from "./transport-options.js";
import { reportDistrust, WANTS_TRUST } from "./trust/refusals.js";
import type { Trust } from "./trust/trust.js";
import { tryOffers } from "./trust/trust.js";

export interface AddedTransportOptions extends TransportOptions {
	/** Encrypts the links and identifies the peers. If absent, links are not encrypted. */
	readonly trust?: Trust | undefined;
}

export function createAddedTransport(
	kind: TransportKind,
	{ trust, ...options }: AddedTransportOptions = {},
): Transport {
	return createStreamTransport({
		...options,
		observer: reportDistrust(options.observer),
		scheme: kind.scheme,
		hangUpHint: trust === undefined ? WANTS_TRUST : undefined,
		async connect(uri, signal) {
			schemeOf(uri, [kind.scheme]);
			await trust?.ready();
			return tryOffers(trust, uri, async (offer) => {
				const socket = await connect(kind, uri, signal);
				return offer === undefined
					? createPlainStream(socket)
					: connectSocket({ uri, signal, trust: offer, options: { socket } });
			});
		},
		listen: (uri, onStream, listening) => listen(kind, uri, { ...listening, trust, onStream }),
	});
}

function createPlainStream(socket: Socket): ByteStream {
	// The link decides when to end it.
	socket.allowHalfOpen = true;
	return createSocketStream((onread) => readInOrder(socket, onread));
}

async function connect(kind: TransportKind, uri: string, signal: AbortSignal): Promise<Socket> {
	try {
		return await kind.connect(uri, signal);
	} catch (error) {
		throw explained(error, "SKEIN_TRANSPORT_UNREACHABLE", `cannot reach ${uri}`);
	}
}

interface Acceptor extends StreamListenOptions {
	readonly trust: Trust | undefined;
	onStream(stream: ByteStream): void;
}

async function listen(kind: TransportKind, uri: string, acceptor: Acceptor): Promise<Listener> {
	const { trust, onStream, isFull, insecure = false } = acceptor;
	schemeOf(uri, [kind.scheme]);
	if (trust === undefined && kind.isLocal !== true && !insecure) {
		const why = "connections are not authenticated: give all nodes the same `secret`, or certificates (`tls`)";
		throw new SkeinError("SKEIN_TRANSPORT_INSECURE", `${uri}: ${why}`, { details: { uri } });
	}
	await trust?.ready();
	// This server never listens. It only encrypts the sockets that it gets.
	const server = trust?.createServer({ allowHalfOpen: true }, (accepted, identity) =>
		onStream(trustedStream(accepted, identity)),
	);
	const accept = (socket: Socket): void => {
		if (isFull()) {
			socket.destroy();
			return;
		}
		if (server === undefined) onStream(createPlainStream(socket));
		else server.emit("connection", socket);
	};
	try {
		return await kind.listen(uri, accept);
	} catch (error) {
		if ((error as NodeJS.ErrnoException).code === "EADDRINUSE")
			throw explained(error, "SKEIN_TRANSPORT_IN_USE", `${uri} is already in use by another listener`);
		if (isSkeinError(error)) throw error;
		throw createAddressError(uri, errorMessage(error), `${kind.scheme}://…`);
	}
}

function explained(cause: unknown, code: ErrorCode, what: string): Error {
	if (isSkeinError(cause)) return cause;
	return new SkeinError(code, `${what}: ${errorMessage(cause)}`, { cause });
}
