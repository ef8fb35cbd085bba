/**
 * Detects that another machine is gone, without involving its program, which may be busy.
 *
 * TCP keep-alive probes only idle connections. With unacknowledged data, the kernel takes a quarter of an hour to give up. So two programs
 * on different machines have one extra connection that never carries data. If one of their connections times out, all are closed.
 */
import { randomUUID } from "node:crypto";
import type { Socket } from "node:net";
import { sendHandshake, VERSION } from "./handshake.js";
import { type Dialled, dialSocket, isUnreachable } from "./open-sockets.js";

/** The idle time before the first keep-alive probe. There are ten probes, one a second. */
const KEEP_ALIVE_IDLE_MS = 2_000;
/** How long the other machine's program has to accept this connection before the next attempt. */
const ACCEPT_TIMEOUT_MS = 10_000;

/** Identifies this thread to the programs to which it connects. */
export const PROGRAM: string = randomUUID();

/** The connections to other machines, by the dialled address, or by the name of the program that has connected. */
const programs = new Map<string, Set<Socket>>();
/** The keep-alive connections, which never carry data. They are closed last. */
const idles = new WeakSet<Socket>();

function lose(sockets: Set<Socket>, error: Error): void {
	if (isUnreachable(error)) for (const socket of sockets) socket.destroy(error);
}

/** For the end that listens. */
export function guard(program: string, socket: Socket): Set<Socket> {
	const sockets = programs.get(program) ?? new Set();
	programs.set(program, sockets.add(socket));
	socket.setKeepAlive(true, KEEP_ALIVE_IDLE_MS).on("error", (error) => lose(sockets, error));
	socket.once("close", () => {
		sockets.delete(socket);
		if (sockets.size === 0 && programs.get(program) === sockets) programs.delete(program);
		if ([...sockets].every((one) => idles.has(one))) for (const idle of sockets) idle.destroy();
	});
	return sockets;
}

/** For the end that has connected. */
export function guardDialled(dialled: Dialled, socket: Socket): void {
	const program = `${dialled.address} ${dialled.secret}`;
	const isNew = !programs.has(program);
	const sockets = guard(program, socket);
	if (isNew) void connectIdle(dialled, program, sockets);
}

async function connectIdle(dialled: Dialled, program: string, sockets: Set<Socket>): Promise<void> {
	while (sockets.size > 0) {
		try {
			const idle = await dialSocket({ ...dialled, timeoutMs: ACCEPT_TIMEOUT_MS });
			sendHandshake(idle, { channel: VERSION, does: "pulse", program: PROGRAM });
			idles.add(idle.unref().resume());
			if (sockets.size > 0) guard(program, idle);
			else idle.destroy();
			return;
		} catch (error) {
			lose(sockets, error as Error);
			// Otherwise the others have to notice by themselves.
			if ((error as NodeJS.ErrnoException).code !== "EAGAIN") return;
		}
	}
}
