/** Opens the sockets of channels. With a secret they are encrypted, and both ends prove that they have it. */
import { connect, createServer, type Server, Socket } from "node:net";
import { realClock, SkeinError } from "@skein/kernel";
import { openTrust } from "@skein/runtime/seam";
import type { SocketTarget } from "./socket-target.js";

export interface Dialled {
	readonly address: string;
	readonly target: SocketTarget;
	readonly secret?: string | undefined;
	/** How many milliseconds the other program has to accept. After that, the error has the code EAGAIN. Default: no timeout. */
	readonly timeoutMs?: number;
}

/** How long the operating system of another machine has to respond. Its program may take longer. */
const CONNECT_TIMEOUT_MS = 5_000;
/** A thread was busy if a timer of the first duration has not run after the second. */
const [BUSY_PROBE_MS, BUSY_MS] = [1_000, 4_000];

const UNREACHABLE = ["ETIMEDOUT", "EHOSTUNREACH", "EHOSTDOWN", "ENETUNREACH", "ENETDOWN"];

/** Whether the other machine itself does not respond. */
export const isUnreachable = (error: unknown): boolean =>
	UNREACHABLE.includes((error as NodeJS.ErrnoException).code ?? "");

/** Disables Nagle's algorithm. Other streams, such as WebSockets, never delay writes. */
export const withoutDelay = (socket: Socket): Socket => (socket instanceof Socket ? socket.setNoDelay() : socket);

/** Cached, because deriving keys is slow and a program that waits for another one reconnects repeatedly. */
let last: { readonly secret: string; readonly trust: ReturnType<typeof openTrust> } | undefined;

/** Knowing a cluster's secret does not give access to its channels. */
function trustIn(secret: string): ReturnType<typeof openTrust> {
	if (last?.secret !== secret) last = { secret, trust: openTrust({ secret, cluster: "skein channels" }) };
	return last.trust;
}

/**
 * Rejects with the system error, or with SKEIN_CHANNEL_LOST if the other end has another secret.
 * It dials again if this thread was busy meanwhile, because the timeouts of both ends may then have passed.
 */
export async function dialSocket(dialled: Dialled): Promise<Socket> {
	const start = realClock.now();
	let isResponsive = false;
	const wasBusy = (): boolean => !isResponsive && realClock.now() - start >= BUSY_MS;
	const probe = realClock.schedule(BUSY_PROBE_MS, () => {
		isResponsive = !wasBusy();
	});
	try {
		const socket = await dialOnce(dialled);
		if (!wasBusy()) return socket;
		socket.destroy();
	} catch (error) {
		if (!wasBusy()) throw error;
	} finally {
		probe.cancel();
	}
	return dialOnce(dialled);
}

async function dialOnce({ address, target, secret, timeoutMs }: Dialled): Promise<Socket> {
	if ("isWeb" in target) return (await import("./web-socket.js")).dialWebSocket(address);
	if (secret === undefined) return opened(connect(target), "connect", timeoutMs);
	const trust = await trustIn(secret);
	const socket = trust.connect(target);
	try {
		await opened(socket, "secureConnect", timeoutMs);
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
	return (await trustIn(secret)).createServer({}, onSocket);
}

function opened<S extends Socket>(socket: S, event: string, timeoutMs?: number): Promise<S> {
	const giveUp = (code: string) => () =>
		void socket.destroy(Object.assign(new Error("it is not responding"), { code }));
	let timer = realClock.schedule(CONNECT_TIMEOUT_MS, giveUp("ETIMEDOUT"));
	socket.once("connect", () => {
		timer.cancel();
		if (timeoutMs !== undefined) timer = realClock.schedule(timeoutMs, giveUp("EAGAIN"));
	});
	return new Promise<S>((resolve, reject) => {
		socket.once(event, () => resolve(socket)).once("error", reject);
	}).finally(() => timer.cancel());
}
