/** Deals with the upgrade requests that do not become WebSocket connections of the gateway. */
import { type IncomingMessage, type Server, STATUS_CODES } from "node:http";
import type { Duplex } from "node:stream";
import { SkeinError } from "@skein/kernel";
import { problemResponse } from "./problems.js";

export const wantsWebSocket = ({ headers }: IncomingMessage): boolean => headers.upgrade?.toLowerCase() === "websocket";

export const isSocketRequest = (path: string | undefined, request: IncomingMessage): boolean =>
	path === "/socket" && wantsWebSocket(request);

export function refuseUpgrade(socket: Duplex, error: unknown): void {
	const { status, headers, body } = problemResponse(error);
	const all = { ...headers, connection: "close", "content-length": Buffer.byteLength(body) };
	const lines = Object.entries(all).map(([name, value]) => `${name}: ${value}\r\n`);
	// The client may disconnect before it reads this.
	socket.on("error", () => socket.destroy());
	socket.end(`HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\n${lines.join("")}\r\n${body}`, () => socket.destroy());
}

/** The server that has accepted the request. */
export const serverOf = ({ socket }: IncomingMessage): Server | undefined =>
	(socket.server ?? undefined) as Server | undefined;

/**
 * Gives a request back to its server as a plain one, as if there were no listener for upgrades. Java's HTTP client and
 * `curl --http2` offer an upgrade with ordinary requests.
 */
export function ignoreUpgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void {
	// Node.js wraps the socket if it goes on to parse the body itself.
	if (socket !== request.socket) {
		refuseUpgrade(
			socket,
			new SkeinError(
				"SKEIN_GATEWAY_BODY",
				"the gateway cannot switch protocols for this request; send it without an `upgrade` header",
			),
		);
		return;
	}
	const { method, url, httpVersion, rawHeaders } = request;
	const lines = rawHeaders.flatMap((name, at) =>
		at % 2 === 1 || name.toLowerCase() === "upgrade" ? [] : `${name}: ${rawHeaders[at + 1]}\r\n`,
	);
	const start = Buffer.from(`${method} ${url} HTTP/${httpVersion}\r\n${lines.join("")}\r\n`, "latin1");
	socket.unshift(Buffer.concat([start, head]));
	serverOf(request)!.emit("encrypted" in socket ? "secureConnection" : "connection", socket);
}
