/** Accepts the WebSockets of `skein/client`, and closes them at a shutdown. The path and the origin are checked before. */
import type { IncomingMessage } from "node:http";
import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import { type Clock, realClock, SkeinError } from "@skein/kernel";
import { WebSocketServer } from "ws";
import { type ConnectionOptions, SocketConnection } from "./socket-connection.js";

export class SocketServer {
	readonly #options: ConnectionOptions;
	readonly #server: WebSocketServer;
	readonly #connections = new Set<SocketConnection>();
	#closed: Promise<void> | undefined;
	#onEmpty: (() => void) | undefined;
	#hasWarned = false;

	constructor(options: Omit<ConnectionOptions, "clock" | "onClose">, clock: Clock = realClock) {
		const onClose = (connection: SocketConnection): void => {
			this.#connections.delete(connection);
			if (this.#connections.size === 0) this.#onEmpty?.();
		};
		this.#options = { ...options, clock, onClose };
		this.#server = new WebSocketServer({
			noServer: true,
			clientTracking: false,
			maxPayload: options.settings.maxMessage,
		});
	}

	/** @throws SKEIN_OVERLOADED */
	upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void {
		const { maxConnections } = this.#options.settings;
		if (this.#connections.size >= maxConnections) {
			const message = `the gateway has ${maxConnections} WebSockets, and refuses more (gateway.maxConnections)`;
			// A page cannot see why a handshake has failed, so the operator is notified.
			if (!this.#hasWarned) process.emitWarning(message, "SkeinWarning");
			this.#hasWarned = true;
			throw new SkeinError("SKEIN_OVERLOADED", message);
		}
		this.#server.handleUpgrade(request, socket, head, (webSocket) => {
			this.#connections.add(new SocketConnection({ webSocket, socket: socket as Socket, request }, this.#options));
		});
	}

	/** Takes no more requests, and resolves when all connections have finished their calls and closed. */
	drain(): Promise<void> {
		this.#closed ??= new Promise((resolve) => {
			this.#onEmpty = resolve;
			if (this.#connections.size === 0) resolve();
			for (const connection of this.#connections) connection.drain();
		});
		return this.#closed;
	}

	terminate(): void {
		for (const connection of this.#connections) connection.terminate();
	}
}
