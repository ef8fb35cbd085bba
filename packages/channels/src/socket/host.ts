/** Hosts a channel's ring in this thread, and listens for connections to it. */

import { chmodSync } from "node:fs";
import type { AddressInfo, Server, Socket } from "node:net";
import { platform, realClock, SkeinError, scheduleResponseTimeout } from "@skein/kernel";
import { dialableAddress } from "@skein/kernel/dialable-host";
import { clearPath } from "@skein/kernel/stale-socket";
import { Sharers } from "../mapped/sharers.js";
import type { MessageType } from "../message/message-type.js";
import { RingChannel } from "../ring-channel.js";
import { watchThreads } from "../thread-channels.js";
import { ByteSource, LATEST_VERSION, readHandshake, rejectHandshake, sendHandshake, VERSION } from "./handshake.js";
import { guard } from "./keep-alive.js";
import { Multiplexer } from "./multiplexer.js";
import { createSocketServer, withoutDelay } from "./open-sockets.js";
import { type Hosted, Port } from "./port.js";
import type { OpenSocket, SocketOptions, SocketTarget } from "./socket-target.js";

/** The ports of this thread. */
const ports = new Map<string, Port>();

type PortOptions = Pick<SocketOptions<never, never>, "target" | "secret" | "origins">;

const keyOf = ({ target, secret, origins = [] }: PortOptions): string | undefined =>
	"host" in target ? JSON.stringify([target.isWeb, target.host, target.port, secret, origins]) : undefined;

const nameOf = (target: SocketTarget): string => ("host" in target ? (target.name ?? "") : "");

const addressIn = ({ address }: Port, name: string): string => (name === "" ? address : `${address}/${name}`);

/** Returns undefined if this thread does not have the port, or if the port has the channel already. */
export function openAtOwnPort<T, V>(options: SocketOptions<T, V>): OpenSocket<T, V> | undefined {
	const port = ports.get(keyOf(options) ?? "");
	const name = nameOf(options.target);
	if (port === undefined || port.has(name) || !options.mayHost) return undefined;
	return opened(options, addressIn(port, name), port.add(name, { ...options, of: options.of as MessageType<unknown> }));
}

/**
 * Returns undefined if another process was faster, and "elsewhere" if the address is that of another machine.
 */
export async function host<T, V>(options: SocketOptions<T, V>): Promise<OpenSocket<T, V> | "elsewhere" | undefined> {
	const { address, target, secret, origins } = options;
	if ("path" in target) {
		const found = await clearPath(target.path);
		if (found === "listened on") return undefined;
		if (found === "no socket") {
			throw new SkeinError(
				"SKEIN_CHANNEL_INVALID",
				`the channel ${address} needs the socket path ${target.path}, but a file exists there`,
			);
		}
	}
	const of = options.of as MessageType<unknown>;
	const sharers =
		"path" in target
			? Sharers.create({ ...options, messageBytes: of.bytes }, of.description.trace === true)
			: undefined;
	const port = new Port("host" in target && target.isFar === false);
	const hosted = port.add(nameOf(target), { ...options, of }, sharers);
	const server = await createSocketServer({ target, secret, origins }, (socket) => void receive(socket, port));
	port.onEmpty = () => server.close();
	try {
		await new Promise<void>((resolve, reject) => server.listen(target, resolve).once("error", reject));
	} catch (error) {
		sharers?.release();
		const { code } = error as NodeJS.ErrnoException;
		if (code === "EADDRINUSE") return undefined;
		if (code === "EADDRNOTAVAIL" && "host" in target && target.isFar === true) return "elsewhere";
		const message = `the channel ${address} cannot be opened: ${(error as Error).message}`;
		throw new SkeinError("SKEIN_CHANNEL_INVALID", message, { cause: error });
	}
	server.unref();
	if ("path" in target && !platform.isWindows) chmodSync(target.path, 0o600);
	if (!("host" in target)) return opened(options, address, hosted, sharers);
	return opened(options, remember(options, port, server), hosted);
}

/** Returns the address at which others find the channel. */
function remember(options: PortOptions, port: Port, server: Server): string {
	const target = options.target as Extract<SocketTarget, { host: string }>;
	const { port: number } = server.address() as AddressInfo;
	const key = keyOf({ ...options, target: { ...target, port: number } })!;
	ports.set(key, port);
	port.onEmpty = () => {
		server.close();
		ports.delete(key);
	};
	port.address = dialableAddress(target.isWeb === true ? "ws" : "tcp", target.host, number);
	return addressIn(port, nameOf(target));
}

function opened<T, V>(
	{ of, whenFull }: SocketOptions<T, V>,
	address: string,
	{ hub, ring }: Hosted,
	sharers?: Sharers,
): OpenSocket<T, V> {
	const carried = sharers === undefined ? ({ carrier: "socket" } as const) : { file: sharers.file };
	if (sharers !== undefined) watchThreads(ring);
	hub.lingerAtEnd();
	const [close, arrived] = [() => hub.close(), () => hub.arrived()];
	const channel = new RingChannel({ address, of, to: ring, from: ring, whenFull, close, arrived, ...carried });
	return {
		channel,
		read: () => hub.readHere(),
		position: () => ring.position,
		noteSecondEnd: () => hub.noteSecondEnd(),
	};
}

/** How long a new connection has to send its handshake. Time in which this thread is blocked does not count. */
const HANDSHAKE_TIMEOUT_MS = 5_000;

/** Reads the handshake of a new connection, and passes the connection to its channel. */
export async function receive(socket: Socket, port: Port): Promise<void> {
	withoutDelay(socket).unref();
	// The socket's reader learns of its end.
	socket.on("error", () => socket.destroy());
	const timeout = scheduleResponseTimeout(realClock, HANDSHAKE_TIMEOUT_MS, () => socket.destroy());
	socket.once("close", timeout.cancel);
	const source = new ByteSource(socket);
	try {
		const hello = await readHandshake(source);
		if (typeof hello?.channel !== "number") {
			socket.destroy();
			return;
		}
		if (hello.channel !== VERSION) {
			const reason = `it supports versions ${VERSION} to ${LATEST_VERSION} of this protocol, but this program needs ${hello.channel}`;
			rejectHandshake(socket, "SKEIN_CHANNEL_LOST", reason);
			return;
		}
		timeout.cancel();
		if (hello.program !== undefined) guard(hello.program, socket);
		if (hello.does === "pulse") {
			await source.next();
			socket.destroy();
			return;
		}
		if (hello.does === "carry") {
			sendHandshake(socket, { slots: 0, knows: LATEST_VERSION });
			new Multiplexer(socket, source, (stream) => void receive(stream, port));
			return;
		}
		await port.serve(hello, socket, source);
	} catch {
		// The socket has failed, or the bytes were not a message. This end does nothing more with it.
		socket.destroy();
	}
}
