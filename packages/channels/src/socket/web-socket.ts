/**
 * Carries a channel over WebSockets, so that pages can use it, too. The server also has the module that pages import for
 * this.
 */
import { readFileSync } from "node:fs";
import { createServer, type IncomingMessage, type Server } from "node:http";
import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import { refuseForeign } from "@skein/kernel/http";
import { createWebSocketStream, WebSocket, WebSocketServer } from "ws";

const CLIENT = new URL("../../page/channel.mjs", import.meta.url);

/** Rejects with the system error if nobody listens. */
export function dialWebSocket(address: string): Promise<Socket> {
	const client = new WebSocket(address);
	return new Promise((resolve, reject) => {
		client.once("error", reject);
		client.once("upgrade", ({ socket }) => client.once("open", () => resolve(asSocket(client, socket))));
	});
}

/** `origins` are those of pages that may use the channel, such as `https://app.example`. */
export function createWebSocketServer(origins: readonly string[], onSocket: (socket: Socket) => void): Server {
	const known = new Set(origins);
	const sockets = new WebSocketServer({ noServer: true });
	const server = createServer(({ headers, url }, response) => {
		const refused = refuseForeign(headers, known);
		const found = url === "/channel.mjs";
		response.statusCode = refused !== undefined ? 403 : found ? 200 : 404;
		response.setHeader("content-type", `text/${found ? "javascript" : "plain"}; charset=utf-8`);
		if (headers.origin !== undefined && known.has(headers.origin)) {
			response.setHeader("access-control-allow-origin", headers.origin);
		}
		response.end(refused ?? (found ? readFileSync(CLIENT) : "This is a channel: open it with ws://.\n"));
	});
	server.on("upgrade", (request: IncomingMessage, socket: Duplex, head: Buffer) => {
		const refused = refuseForeign(request.headers, known);
		if (refused !== undefined) {
			socket.end(`HTTP/1.1 403 Forbidden\r\nconnection: close\r\ncontent-length: ${refused.length}\r\n\r\n${refused}`);
			return;
		}
		sockets.handleUpgrade(request, socket, head, (accepted) => onSocket(asSocket(accepted, request.socket)));
	});
	return server;
}

/** The byte stream of a WebSocket, with the parts of a socket that channels use. */
function asSocket(client: WebSocket, below: Socket): Socket {
	const stream = createWebSocketStream(client) as unknown as Socket;
	stream.ref = () => {
		below.ref();
		return stream;
	};
	stream.unref = () => {
		below.unref();
		return stream;
	};
	return stream;
}
