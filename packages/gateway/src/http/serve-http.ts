/**
 * Serves the functions over HTTP: `/call/…`, `/runs/…` for signals, `/openapi.json`, `/mcp` for agents, `/` to try
 * them, and `/errors/…` to explain error codes.
 *
 * H1  a cross-site request gets 403 before anything else is checked, whatever its method.
 * H2  every rejection has problem details that say what to do.
 * H3  a call is aborted when its connection closes, unless its request has an idempotency key or an MCP version with
 *     sessions.
 */
import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { errorCodes, SkeinError } from "@skein/kernel";
import { type HttpAddress, listenHttp, pageHeaders, refuseForeign } from "@skein/kernel/http";
import type { GatewaySettings } from "@skein/runtime/config";
import type { Client, Clients } from "../clients.js";
import { closeServer } from "../close-server.js";
import { McpServer } from "../mcp/mcp-server.js";
import { CallLimits } from "./call-limits.js";
import { generatedDocument, pageFiles, type ServedDocument } from "./documents.js";
import { handleCall } from "./handle-call.js";
import { handleMcp } from "./handle-mcp.js";
import { handleSignal, type StoredRuns } from "./handle-signal.js";
import { HttpError, sendProblem } from "./problems.js";
import { checkHeaders } from "./read-body.js";

export interface HttpGateway {
	/** Such as `http://127.0.0.1:8080`. */
	readonly origin: string;
	/** Stops accepting requests, and waits for those in flight until shortly after the grace period. */
	close(graceMs: number): Promise<void>;
}

type Headers = Readonly<Record<string, string>>;

/** @throws SKEIN_TRANSPORT_IN_USE, SKEIN_TRANSPORT_ADDRESS */
export async function serveHttp(
	clients: Clients,
	settings: GatewaySettings,
	listenAt: HttpAddress,
	runs: StoredRuns,
): Promise<HttpGateway> {
	const limits = new CallLimits(settings);
	const mcpServers = new Map<Client, McpServer>();
	const server = createServer((request, response) => void handle(request, response));
	// A client with a large body may send `expect: 100-continue` first.
	server.on("checkContinue", (request: IncomingMessage, response: ServerResponse) => {
		void handle(request, response, () => {
			checkHeaders(request, settings.maxBody);
			response.writeContinue();
		});
	});
	server.on("connect", (_request, socket) => {
		// The client may disconnect before it reads this.
		socket.on("error", () => socket.destroy());
		socket.end("HTTP/1.1 403 Forbidden\r\nconnection: close\r\n\r\n");
	});
	const origin = await listenHttp(server, listenAt);

	async function handle(request: IncomingMessage, response: ServerResponse, accept?: () => void): Promise<void> {
		const headers = headersFor(request, settings.origins);
		try {
			const foreign = refuseForeign(request.headers, settings.origins);
			if (foreign !== undefined)
				throw new SkeinError("SKEIN_GATEWAY_FOREIGN", `${foreign} Use gateway.origins to allow other origins.`);
			accept?.();
			await route(request, response, headers);
		} catch (error) {
			sendProblem(error, request, response, headers);
		}
	}

	async function route(request: IncomingMessage, response: ServerResponse, headers: Headers): Promise<void> {
		const { method = "", url = "" } = request;
		const path = url.includes("?") ? url.slice(0, url.indexOf("?")) : url;
		if (method === "OPTIONS") {
			response.writeHead(204, headers).end();
		} else if (path.startsWith("/call/")) {
			requireMethod(request, "POST");
			const client = clients.find(request.headers.authorization);
			const id = decode(path.slice(6));
			await handleCall(request, response, { id, client, settings, limits, headers });
		} else if (path.startsWith("/runs/")) {
			requireMethod(request, "POST");
			await handleSignal(request, response, { clients, runs, limits, maxBody: settings.maxBody, headers });
		} else if (path === "/mcp") {
			requireMethod(request, "POST");
			const client = clients.find(request.headers.authorization);
			const mcpServer = mcpServers.get(client) ?? new McpServer(client);
			mcpServers.set(client, mcpServer);
			await handleMcp(request, response, { client: client.name, server: mcpServer, limits, settings, headers });
		} else {
			requireMethod(request, "GET", "HEAD");
			const { type, text } = await documentAt(path, request.headers.authorization);
			response.writeHead(200, { ...pageHeaders, ...headers, "content-type": type }).end(text);
		}
	}

	async function documentAt(path: string, authorization: string | undefined): Promise<ServedDocument> {
		const code = path.slice("/errors/".length);
		if (path.startsWith("/errors/") && Object.hasOwn(errorCodes, code)) {
			const { meaning } = errorCodes[code as keyof typeof errorCodes];
			return { type: "text/plain; charset=utf-8", text: `${code}: ${meaning}\n` };
		}
		const file = pageFiles.get(path) ?? (await generatedDocument(path, clients.find(authorization)));
		if (file !== undefined) return file;
		throw new SkeinError("SKEIN_GATEWAY_UNKNOWN", `${path} was not found; functions are at /call/<function>`);
	}

	return {
		origin,
		async close(graceMs) {
			const closed = once(server, "close");
			server.close();
			server.closeIdleConnections();
			await closeServer(closed, graceMs, () => server.closeAllConnections());
		},
	};
}

function requireMethod({ method = "" }: IncomingMessage, ...allowed: readonly string[]): void {
	if (allowed.includes(method)) return;
	throw new HttpError("SKEIN_GATEWAY_METHOD", `the method ${method} is not allowed here; use ${allowed[0]}`, {
		allow: allowed.join(", "),
	});
}

function decode(path: string): string {
	try {
		return path.includes("%") ? decodeURIComponent(path) : path;
	} catch {
		return path;
	}
}

const DEFAULT_HEADERS: Headers = { "cache-control": "no-store", "x-content-type-options": "nosniff" };

/** Headers for every response, with CORS headers if the origin is allowed. */
function headersFor({ headers }: IncomingMessage, origins: ReadonlySet<string>): Headers {
	const { origin } = headers;
	if (origin === undefined || !origins.has(origin)) return DEFAULT_HEADERS;
	return {
		...DEFAULT_HEADERS,
		"access-control-allow-origin": origin,
		"access-control-allow-methods": "GET, POST",
		"access-control-allow-headers": String(headers["access-control-request-headers"] ?? "content-type"),
		"access-control-expose-headers": "retry-after, ratelimit, ratelimit-policy, mcp-session-id",
		"access-control-max-age": "600",
		"cross-origin-resource-policy": "cross-origin",
		vary: "origin",
	};
}
