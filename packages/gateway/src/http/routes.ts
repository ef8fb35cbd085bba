/** The gateway's HTTP routes: functions, actors, runs, `/mcp` for agents, and documents. */
import type { IncomingMessage, ServerResponse } from "node:http";
import { errorCodes, SkeinError } from "@skein/kernel";
import { pageHeaders } from "@skein/kernel/http";
import type { GatewaySettings } from "@skein/runtime/config";
import type { Backend } from "../backend.js";
import type { Client, Clients } from "../clients.js";
import { McpServer } from "../mcp/mcp-server.js";
import { generatedDocument, pageFiles, type ServedDocument } from "./documents.js";
import { handleActor, type SessionRequest } from "./handle-actor.js";
import { handleCall } from "./handle-call.js";
import { handleMcp } from "./handle-mcp.js";
import { handleRun, RUN_PATH } from "./handle-run.js";
import { handleSignal } from "./handle-signal.js";
import { requireMethod } from "./problems.js";

export interface GatewayOptions {
	readonly clients: Clients;
	readonly backend: Backend;
	readonly settings: GatewaySettings;
	/** Such as `/api`, or empty. */
	readonly prefix: string;
}

/** Rejects with errors that the caller must send as problem details. */
type Router = (
	request: IncomingMessage,
	response: ServerResponse,
	found: Pick<SessionRequest, "path" | "headers">,
) => Promise<void>;

export const pathOf = (url = ""): string => (url.includes("?") ? url.slice(0, url.indexOf("?")) : url);

export function createRouter(
	options: GatewayOptions & Pick<SessionRequest, "limits" | "sessions" | "streams">,
): Router {
	const { clients, backend, settings, limits, sessions, streams } = options;
	const mcpServers = new Map<Client, McpServer>();
	return async (request, response, { path, headers }) => {
		if (request.method === "OPTIONS") {
			response.writeHead(204, headers).end();
		} else if (path.startsWith("/call/")) {
			requireMethod(request, "POST");
			const client = clients.ofRequest(request);
			await handleCall(request, response, { id: decode(path.slice(6)), client, settings, limits, headers });
		} else if (path.startsWith("/actors/")) {
			await handleActor(request, response, { path, sessions, streams, limits, settings, headers });
		} else if (RUN_PATH.test(path)) {
			await handleRun(request, response, { path, sessions, streams, limits, settings, headers });
		} else if (path.startsWith("/runs/")) {
			requireMethod(request, "POST");
			const { maxBody } = settings;
			await handleSignal(request, response, { path, clients, runs: backend.runs, limits, maxBody, headers });
		} else if (path === "/mcp") {
			requireMethod(request, "POST");
			const client = clients.ofRequest(request);
			const server = mcpServers.get(client) ?? new McpServer(client);
			mcpServers.set(client, server);
			await handleMcp(request, response, { client: client.name, server, sessions, streams, limits, settings, headers });
		} else {
			requireMethod(request, "GET", "HEAD");
			const { type, text } = await documentAt(path, request, options);
			response.writeHead(200, { ...pageHeaders, ...headers, "content-type": type }).end(text);
		}
	};
}

async function documentAt(
	path: string,
	request: IncomingMessage,
	{ clients, prefix, settings }: GatewayOptions,
): Promise<ServedDocument> {
	const code = path.slice("/errors/".length);
	if (path.startsWith("/errors/") && Object.hasOwn(errorCodes, code)) {
		const { meaning } = errorCodes[code as keyof typeof errorCodes];
		return { type: "text/plain; charset=utf-8", text: `${code}: ${meaning}\n` };
	}
	const served = { prefix, needsToken: settings.authorize !== undefined, hasRuns: settings.runs.length > 0 };
	const file = pageFiles.get(path) ?? (await generatedDocument(path, clients.ofRequest(request), served));
	if (file !== undefined) return file;
	throw new SkeinError("SKEIN_GATEWAY_UNKNOWN", `${path} was not found; functions are at /call/<function>`);
}

function decode(path: string): string {
	try {
		return path.includes("%") ? decodeURIComponent(path) : path;
	} catch {
		return path;
	}
}
