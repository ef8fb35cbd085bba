/**
 * Serves the functions over HTTP: `/call/…`, `/runs/…` for signals, `/openapi.json`, `/mcp` for agents, `/` to try them, and `/errors/…` to
 * read what a code means.
 *
 * H1  a request from another site gets 403 before anything else is checked, whatever its method.
 * H2  every refusal is a problem that says what to do.
 * H3  a call ends with its connection, unless its request has an idempotency key.
 */
import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { errorCodes, SkeinError } from "@skein/kernel";
import { type HttpAddress, listenHttp, pageHeaders, refuseForeign } from "@skein/kernel/http";
import type { GatewaySettings } from "@skein/runtime/config";
import type { Client, Clients } from "../clients.js";
import { AgentDesk } from "../mcp/agent-desk.js";
import { answerAgent } from "./answer-agent.js";
import { answerCall } from "./answer-call.js";
import { answerSignal, type StoredRuns } from "./answer-signal.js";
import { CallLimits } from "./call-limits.js";
import { Refusal, sendProblem } from "./problems.js";
import { checkHeaders } from "./read-body.js";
import { describedText, pageFiles, type ServedText } from "./served-texts.js";

export interface HttpGateway {
	/** Such as `http://127.0.0.1:8080`. */
	readonly origin: string;
	/** Takes no new requests, and waits for the present ones to end. */
	close(): Promise<void>;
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
	const desks = new Map<Client, AgentDesk>();
	const server = createServer((request, response) => void answer(request, response));
	// A client with a long body may ask first whether it would be accepted.
	server.on("checkContinue", (request: IncomingMessage, response: ServerResponse) => {
		void answer(request, response, () => {
			checkHeaders(request, settings.maxBody);
			response.writeContinue();
		});
	});
	server.on("connect", (_request, socket) => {
		// The client may have left before it reads this.
		socket.on("error", () => socket.destroy());
		socket.end("HTTP/1.1 403 Forbidden\r\nconnection: close\r\n\r\n");
	});
	const origin = await listenHttp(server, listenAt);

	async function answer(request: IncomingMessage, response: ServerResponse, accept?: () => void): Promise<void> {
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
			await answerCall(request, response, { id, client, settings, limits, headers });
		} else if (path.startsWith("/runs/")) {
			requireMethod(request, "POST");
			await answerSignal(request, response, { clients, runs, limits, maxBody: settings.maxBody, headers });
		} else if (path === "/mcp") {
			requireMethod(request, "POST");
			const client = clients.find(request.headers.authorization);
			const desk = desks.get(client) ?? new AgentDesk(client);
			desks.set(client, desk);
			await answerAgent(request, response, { client: client.name, desk, limits, maxBody: settings.maxBody, headers });
		} else {
			requireMethod(request, "GET", "HEAD");
			const { type, text } = await textAt(path, request.headers.authorization);
			response.writeHead(200, { ...pageHeaders, ...headers, "content-type": type }).end(text);
		}
	}

	async function textAt(path: string, authorization: string | undefined): Promise<ServedText> {
		const code = path.slice("/errors/".length);
		if (path.startsWith("/errors/") && Object.hasOwn(errorCodes, code)) {
			const { meaning } = errorCodes[code as keyof typeof errorCodes];
			return { type: "text/plain; charset=utf-8", text: `${code}: ${meaning}\n` };
		}
		const file = pageFiles.get(path) ?? (await describedText(path, clients.find(authorization)));
		if (file !== undefined) return file;
		throw new SkeinError("SKEIN_GATEWAY_UNKNOWN", `${path} was not found; functions are at /call/<function>`);
	}

	return {
		origin,
		async close() {
			const closed = once(server, "close");
			server.close();
			server.closeIdleConnections();
			await closed;
		},
	};
}

function requireMethod({ method = "" }: IncomingMessage, ...allowed: readonly string[]): void {
	if (allowed.includes(method)) return;
	throw new Refusal("SKEIN_GATEWAY_METHOD", `the method ${method} is not allowed here; use ${allowed[0]}`, {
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

const DATA: Headers = { "cache-control": "no-store", "x-content-type-options": "nosniff" };

/** Headers for every answer. They allow the pages of permitted origins to read it. */
function headersFor({ headers }: IncomingMessage, origins: ReadonlySet<string>): Headers {
	const { origin } = headers;
	if (origin === undefined || !origins.has(origin)) return DATA;
	return {
		...DATA,
		"access-control-allow-origin": origin,
		"access-control-allow-methods": "GET, POST",
		"access-control-allow-headers": String(headers["access-control-request-headers"] ?? "content-type"),
		"access-control-expose-headers": "retry-after, ratelimit, ratelimit-policy, mcp-session-id",
		"access-control-max-age": "600",
		"cross-origin-resource-policy": "cross-origin",
		vary: "origin",
	};
}
