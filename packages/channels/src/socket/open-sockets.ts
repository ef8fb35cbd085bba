/** Opens the sockets of channels. With a secret they are encrypted, and both ends prove that they have it. */
import { connect, createServer, type Server, Socket } from "node:net";
import { realClock, SkeinError } from "@skein/kernel";
import { openTrust } from "@skein/runtime/seam";
import type { SocketTarget } from "./socket-target.js";

export interface Dialled {
	readonly address: string;
	readonly target: SocketTarget;
	readonly secret?: string | undefined;
	/** How many milliseconds the other program has to accept. After that, the error has the code EAGAIN. Default: no limit. */
	readonly patience?: number;
}

/** How many milliseconds a new connection has to prove that it has the secret. */
const HANDSHAKE_TIMEOUT = 5_000;
/** How many milliseconds the system of another machine has to answer. Its program may take longer. */
const CONNECT_TIMEOUT = 5_000;

const UNREACHABLE = ["ETIMEDOUT", "EHOSTUNREACH", "EHOSTDOWN", "ENETUNREACH", "ENETDOWN"];

/** Whether the other machine itself does not answer. */
export const isUnreachable = (error: unknown): boolean =>
	UNREACHABLE.includes((error as NodeJS.ErrnoException).code ?? "");

/** A message must not wait until the other end has confirmed earlier ones. Other streams, such as WebSockets, never wait. */
export const withoutDelay = (socket: Socket): Socket => (socket instanceof Socket ? socket.setNoDelay() : socket);

/** It takes long to make keys of a secret, and a program that waits for another one connects again and again. */
let last: { readonly secret: string; readonly trust: ReturnType<typeof openTrust> } | undefined;

/** A program that has the secret of a cluster has not that of its channels. */
function trustIn(secret: string): ReturnType<typeof openTrust> {
	if (last?.secret !== secret) last = { secret, trust: openTrust({ secret, cluster: "skein channels" }) };
	return last.trust;
}

/** Rejects with the system's error, or with SKEIN_CHANNEL_LOST if the other end has another secret. */
export async function dialSocket({ address, target, secret, patience }: Dialled): Promise<Socket> {
	if ("isWeb" in target) return (await import("./web-socket.js")).dialWebSocket(address);
	if (secret === undefined) return opened(connect(target), "connect", patience);
	const trust = await trustIn(secret);
	const socket = trust.connect(target);
	try {
		await opened(socket, "secureConnect", patience);
		trust.identify(socket, undefined);
		return socket;
	} catch (error) {
		socket.destroy();
		if (isUnreachable(error) || ["ECONNREFUSED", "EAGAIN"].includes((error as NodeJS.ErrnoException).code!))
			throw error;
		const message = `the channel ${address} refused the connection: the two ends have different secrets, or only one has a secret`;
		throw new SkeinError("SKEIN_CHANNEL_LOST", message, { cause: error });
	}
}

export async function createSocketServer(
	{
		target,
		secret,
		origins = [],
	}: Pick<Dialled, "target" | "secret"> & { readonly origins?: readonly string[] | undefined },
	onSocket: (socket: Socket) => void,
): Promise<Server> {
	if ("isWeb" in target) return (await import("./web-socket.js")).createWebSocketServer(origins, onSocket);
	if (secret === undefined) return createServer(onSocket);
	return (await trustIn(secret)).createServer({ handshakeTimeout: HANDSHAKE_TIMEOUT }, onSocket);
}

function opened<S extends Socket>(socket: S, event: string, patience?: number): Promise<S> {
	const giveUp = (code: string) => () =>
		void socket.destroy(Object.assign(new Error("it is not responding"), { code }));
	let timer = realClock.schedule(CONNECT_TIMEOUT, giveUp("ETIMEDOUT"));
	socket.once("connect", () => {
		timer.cancel();
		if (patience !== undefined) timer = realClock.schedule(patience, giveUp("EAGAIN"));
	});
	return new Promise<S>((resolve, reject) => {
		socket.once(event, () => resolve(socket)).once("error", reject);
	}).finally(() => timer.cancel());
}
