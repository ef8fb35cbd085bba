/** Links over Unix sockets, between processes on one machine. On Windows they are named pipes. */
import { chmodSync, existsSync } from "node:fs";
import type { Server } from "node:net";
import { dirname } from "node:path";
import { type Listener, platform, SkeinError, socketEndpoint, type Transport } from "@skein/kernel";
import { clearPath } from "@skein/kernel/stale-socket";
import {
	type ByteStream,
	connectSocket,
	createAddressError,
	createStreamTransport,
	listenServer,
	parseAddress,
	type ServerTarget,
	type StreamListenOptions,
	type TransportOptions,
} from "@skein/transport";

const EXAMPLE = "unix:///tmp/a.sock";
/**
 * The longest path that fits into the kernel's `sun_path` besides the zero at its end. On macOS and the BSDs that field
 * has 104 bytes.
 */
const pathLimit = (): number => (platform.isLinux ? 107 : 103);
/** Only processes of the same user may connect. */
const SOCKET_MODE = 0o600;

/** Addresses are `unix:///absolute/path.sock`. */
export function createUnixTransport(options: TransportOptions = {}): Transport {
	return createStreamTransport({
		...options,
		scheme: "unix",
		connect: async (uri, signal) => connectSocket({ uri, signal, options: { path: socketPath(uri) } }),
		listen,
	});
}

function socketPath(uri: string): string {
	const path = socketEndpoint(parseAddress(uri, "unix").path);
	const bytes = Buffer.byteLength(path);
	if (bytes <= pathLimit()) return path;
	throw createAddressError(
		uri,
		`the path has ${bytes} bytes, but a socket path can have at most ${pathLimit()}`,
		EXAMPLE,
	);
}

async function listen(
	uri: string,
	onStream: (stream: ByteStream) => void,
	{ isFull }: StreamListenOptions,
): Promise<Listener> {
	const path = socketPath(uri);
	const server = await bind(uri, path, { listen: { path }, onStream, isFull });
	if (!platform.isWindows) chmodSync(path, SOCKET_MODE);
	// Closing the handle removes the file. The server waits for its links to end, so nobody waits for the server.
	return { address: uri, close: async () => void server.close() };
}

async function bind(uri: string, path: string, target: ServerTarget): Promise<Server> {
	try {
		return await listenServer(target);
	} catch (error) {
		if (!isInUse(error)) throw createListenError(uri, error as NodeJS.ErrnoException);
	}
	if ((await clearPath(path)) === "no socket")
		throw createAddressError(uri, "the path exists and is not a socket", EXAMPLE);
	return listenServer(target).catch((error) => {
		throw createListenError(uri, error);
	});
}

const isInUse = (error: unknown): boolean => (error as NodeJS.ErrnoException).code === "EADDRINUSE";

function createListenError(uri: string, cause: NodeJS.ErrnoException): SkeinError {
	if (isInUse(cause)) {
		return new SkeinError("SKEIN_TRANSPORT_IN_USE", `${uri} is already in use by another listener`, {
			cause,
			details: { uri },
		});
	}
	return createAddressError(uri, describeProblem(socketPath(uri), cause), EXAMPLE);
}

/** libuv reports a missing directory as missing permission. */
function describeProblem(path: string, cause: NodeJS.ErrnoException): string {
	if (platform.isWindows) return cause.message;
	if (!existsSync(dirname(path))) return "the directory of the socket does not exist";
	return cause.code === "EACCES" ? "the directory of the socket is not writable" : cause.message;
}
