/** These functions connect sockets and listen for them, and turn each connection into a byte stream. */
import {
	connect,
	createServer,
	type ListenOptions,
	type NetConnectOpts,
	type Server,
	type ServerOpts,
	Socket,
	type SocketConstructorOpts,
	type TcpNetConnectOpts,
} from "node:net";
import type { Duplex } from "node:stream";
import type { ConnectionOptions, TLSSocket } from "node:tls";
import { SkeinError } from "@skein/kernel";
import type { ByteStream } from "../byte-stream.js";
import { turnAway } from "../trust/refusals.js";
import { Distrust, type Trust, type TrustOffer } from "../trust/trust.js";
import { createSocketStream, type OnRead, type SocketStream } from "./socket-stream.js";

export interface SocketTarget {
	/** The address as the user wrote it. */
	readonly uri: string;
	/** Where it connects to, or the stream that carries an encrypted socket. */
	readonly options: NetConnectOpts | { readonly socket: Duplex };
	readonly signal: AbortSignal;
	/** Encrypts the socket and identifies the peer. Default: the socket is plain. */
	readonly trust?: TrustOffer["offer"] | undefined;
}

/**
 * Connects a socket, and explains a failure in Skein's own errors.
 * Connecting does not keep the process alive. Rejects with SKEIN_TRANSPORT_UNREACHABLE.
 */
export function connectSocket({ uri, options, signal, trust }: SocketTarget): Promise<SocketStream> {
	return new Promise((resolve, reject) => {
		let socket!: Socket;
		const stream = createSocketStream((onread) => {
			const common = { ...options, allowHalfOpen: true };
			socket =
				trust === undefined
					? connect({ ...(common as NetConnectOpts), onread })
					: readInOrder(connectEncrypted(trust, common), onread);
			return socket.unref();
		});
		const onError = (error: NodeJS.ErrnoException) => reject(createUnreachableError(uri, error, trust));
		const onAbort = () => void socket.destroy(new Error("the connection attempt timed out"));
		socket.once("error", onError);
		signal.addEventListener("abort", onAbort, { once: true });
		socket.once(trust === undefined ? "connect" : "secureConnect", () => {
			socket.off("error", onError);
			signal.removeEventListener("abort", onAbort);
			try {
				stream.identity = trust?.identify(socket as TLSSocket, "host" in options ? options.host : undefined);
			} catch (error) {
				turnAway(socket as TLSSocket, (error as Distrust).messageForPeer);
				reject(createUnreachableError(uri, error as Distrust));
				return;
			}
			resolve(stream);
		});
	});
}

/** An encrypted socket does not take these two options by itself, unlike a plain one. */
function connectEncrypted(
	trust: TrustOffer["offer"],
	options: ConnectionOptions & Partial<TcpNetConnectOpts>,
): TLSSocket {
	const socket = trust.connect(options);
	if (options.noDelay === true) socket.setNoDelay(true);
	if (options.keepAlive === true) socket.setKeepAlive(true);
	return socket;
}

const REASONS: Readonly<Record<string, string>> = {
	ECONNREFUSED: "nothing is listening there",
	ENOENT: "there is no such socket",
	ENOTSOCK: "it is not a socket",
	EACCES: "access to it is denied",
	ENOTFOUND: "the host name could not be resolved",
	EHOSTUNREACH: "there is no route to the host",
	ENETUNREACH: "the network is unreachable",
	ETIMEDOUT: "the host is not responding",
	ECONNRESET: "it closed the connection",
};

function createUnreachableError(uri: string, cause: NodeJS.ErrnoException, trust?: TrustOffer["offer"]): SkeinError {
	const distrust = cause instanceof Distrust ? cause.message : trust?.explain(cause);
	const reason = distrust ?? REASONS[cause.code ?? ""] ?? cause.message;
	return new SkeinError("SKEIN_TRANSPORT_UNREACHABLE", `cannot reach ${uri}: ${reason}`, {
		cause,
		details: { uri, reason: cause.code, ...(distrust === undefined ? {} : { refusal: "refused" }) },
	});
}

export interface ServerTarget {
	readonly listen: ListenOptions;
	readonly sockets?: ServerOpts;
	onStream(stream: ByteStream): void;
	/** Whether new connections are turned away at the moment. */
	isFull(): boolean;
	/** Encrypts the sockets and identifies the peers. Default: the sockets are plain. */
	readonly trust?: Trust | undefined;
}

/**
 * Makes a server listen, and turns its connections into byte streams. It never keeps the process alive. It rejects with
 * the operating system's error, which the transport explains.
 */
export function listenServer({ listen, sockets, onStream, isFull, trust }: ServerTarget): Promise<Server> {
	return new Promise((resolve, reject) => {
		const options = { ...sockets, allowHalfOpen: true };
		const server =
			trust === undefined
				? createServer({ ...options, pauseOnConnect: true }, (accepted) =>
						onStream(createSocketStream((onread) => takeOver(accepted, onread), accepted)),
					)
				: trust.createServer(options, (accepted, identity) => onStream(trustedStream(accepted, identity)));
		// Node reads this property for each new connection, and closes a connection above the limit without creating a
		// socket.
		Object.defineProperty(server, "maxConnections", { get: () => (isFull() ? 1 : Number.POSITIVE_INFINITY) });
		server.once("error", reject);
		server.listen(listen, () => {
			server.off("error", reject);
			// A failed accept, for example because no file descriptor is left, must not end the process.
			server.on("error", () => {});
			server.unref();
			resolve(server);
		});
	});
}

/** Creates the stream of a socket that its server has accepted. */
export function trustedStream(accepted: TLSSocket, identity: string): SocketStream {
	const stream = createSocketStream((onread) => readInOrder(accepted, onread), accepted);
	stream.identity = identity;
	return stream;
}

interface Connection {
	_handle: { readonly useUserBuffer?: unknown } | null;
}

/**
 * Lets an accepted connection read into memory that is used again. Node offers this (`onread`) only for sockets that
 * connect. It reads an accepted one into a new buffer each time, which costs three times the CPU for large data, mostly
 * for garbage collection. So a second socket takes over the connection if this version of Node allows it.
 * `accepted` must not have begun to read.
 */
function takeOver(accepted: Socket, onread: OnRead): Socket {
	const connection = accepted as unknown as Connection;
	const handle = connection._handle;
	if (typeof handle?.useUserBuffer !== "function") return readInOrder(accepted, onread);
	connection._handle = null;
	const socket = new Socket({ handle, allowHalfOpen: true, onread } as SocketConstructorOpts);
	// The server waits only for the sockets that it created itself.
	socket.once("close", () => accepted.destroy());
	return socket;
}

/** Passes on what the socket reads into new memory. An encrypted socket always reads in this way. */
export function readInOrder<S extends Socket>(socket: S, { callback }: OnRead): S {
	socket.on("data", (bytes: Uint8Array) => {
		if (!callback(bytes.length, bytes)) socket.pause();
	});
	return socket;
}
