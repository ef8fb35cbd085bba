/** Deals with the upgrade requests that do not become WebSocket connections of the gateway. */
import { type IncomingMessage, type Server, ServerResponse, STATUS_CODES } from "node:http";
import type { Duplex } from "node:stream";
import { platform } from "@skein/kernel";
import { problemResponse } from "./problems.js";

export const wantsWebSocket = ({ headers }: IncomingMessage): boolean => headers.upgrade?.toLowerCase() === "websocket";

export const hasBody = ({ headers }: IncomingMessage): boolean =>
	Number(headers["content-length"]) > 0 || "transfer-encoding" in headers;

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
	if (platform.parsesUpgradeBodies && hasBody(request)) serveParsed(request, socket);
	else parseAgain(request, socket, head);
}

/**
 * The body is on its way into `request`, so the server cannot parse it again. The connection ends with the response.
 * @param stream what follows the body
 */
function serveParsed(request: IncomingMessage, stream: Duplex): void {
	const { socket } = request;
	const response = new ServerResponse(request);
	response.shouldKeepAlive = false;
	response.assignSocket(socket);
	response.once("finish", () => socket.destroySoon());
	stream.on("error", () => stream.destroy()).once("end", () => stream.destroy());
	if (request.headers.expect?.toLowerCase() === "100-continue") response.writeContinue();
	serverOf(request)!.emit("request", request, response);
}

function parseAgain(request: IncomingMessage, socket: Duplex, head: Buffer): void {
	const { method, url, httpVersion, rawHeaders } = request;
	const lines = rawHeaders.flatMap((name, at) =>
		at % 2 === 1 || name.toLowerCase() === "upgrade" ? [] : `${name}: ${rawHeaders[at + 1]}\r\n`,
	);
	const start = Buffer.from(`${method} ${url} HTTP/${httpVersion}\r\n${lines.join("")}\r\n`, "latin1");
	socket.unshift(Buffer.concat([start, head]));
	serverOf(request)!.emit("encrypted" in socket ? "secureConnection" : "connection", socket);
}
