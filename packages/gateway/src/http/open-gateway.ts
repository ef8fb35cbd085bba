/**
 * Takes the requests of an HTTP server, which is that of `skein gateway` or the program's own.
 *
 * H1  a cross-site request gets 403 before anything else is checked, whatever its method.
 * H2  every rejection has problem details that say what to do.
 * H3  a function's call is aborted when its connection closes, unless its request has an idempotency key or an MCP
 *     version with sessions.
 */
import { once } from "node:events";
import type { IncomingMessage, ServerResponse } from "node:http";
import type { Duplex } from "node:stream";
import { SkeinError } from "@skein/kernel";
import { refuseForeign } from "@skein/kernel/http";
import type { GatewaySettings } from "@skein/runtime/config";
import { closeServer } from "../close-server.js";
import { Sessions } from "../sessions.js";
import { SocketServer } from "../socket/socket-server.js";
import { CallLimits } from "./call-limits.js";
import { EventStreams, errorEvent, gatewayClosed, shouldReconnect, startEvents } from "./event-streams.js";
import { sendProblem } from "./problems.js";
import { createRouter, type GatewayOptions } from "./routes.js";
import { refuseUpgrade } from "./upgrades.js";

/** A path has neither the prefix nor the query. */
export interface OpenGateway {
	/** @param accept runs after the origin has been checked, and may throw */
	handle(path: string, request: IncomingMessage, response: ServerResponse, accept?: () => void): void;
	/** Takes a request for which `isSocketRequest` holds. */
	upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void;
	/** Ends subscriptions, refuses new requests, and waits for those in flight until shortly after the grace period. */
	close(graceMs: number): Promise<void>;
}

export function openGateway(options: GatewayOptions): OpenGateway {
	const { clients, backend, settings } = options;
	// A gateway with only functions often has one client, which may use all of `maxCalls`.
	const limits = new CallLimits({
		...settings,
		isFair: Object.keys(settings.actors).length + settings.runs.length > 0,
	});
	const sessions = new Sessions(clients, backend, settings);
	const streams = new EventStreams(settings);
	const sockets = new SocketServer({ sessions, limits, settings });
	const route = createRouter({ ...options, limits, sessions, streams });
	const inFlight = new Set<ServerResponse>();
	let isClosed = false;

	function admit(request: IncomingMessage): void {
		const foreign = refuseForeign(request.headers, settings.origins, "encrypted" in request.socket ? "https" : "http");
		if (foreign !== undefined)
			throw new SkeinError("SKEIN_GATEWAY_FOREIGN", `${foreign} Use gateway.origins to allow other origins.`);
		if (isClosed) throw gatewayClosed();
	}

	function track(response: ServerResponse): void {
		inFlight.add(response.on("close", () => inFlight.delete(response)));
	}

	return {
		async handle(path, request, response, accept) {
			// The client may have left while the program's middleware ran.
			if (response.destroyed) return;
			const headers = headersFor(request, settings);
			// The response to a pipelined request gets no `close` event if the connection ends before its turn.
			if (response.socket === null) response.once("socket", () => track(response));
			else track(response);
			try {
				if (response.socket === null && !path.startsWith("/call/")) await once(response, "socket");
				admit(request);
				accept?.();
				await route(request, response, { path, headers });
			} catch (error) {
				if (response.headersSent || !shouldReconnect(request, path, error))
					return sendProblem(error, request, response, headers);
				response.shouldKeepAlive = false;
				startEvents(response, headers);
				response.end(errorEvent(error));
			}
		},
		upgrade(request, socket, head) {
			try {
				admit(request);
				sockets.upgrade(request, socket, head);
			} catch (error) {
				refuseUpgrade(socket, error);
			}
		},
		async close(graceMs) {
			isClosed = true;
			const responded = Promise.allSettled([...inFlight].map((response) => once(response, "close")));
			streams.close();
			await closeServer(Promise.all([responded, sockets.drain()]), graceMs, () => {
				sockets.terminate();
				for (const response of inFlight) response.destroy();
			});
		},
	};
}

type Headers = Readonly<Record<string, string>>;

const DEFAULT_HEADERS: Headers = { "cache-control": "no-store", "x-content-type-options": "nosniff" };

/** Headers for every response, with CORS headers if the origin is allowed. */
function headersFor({ headers }: IncomingMessage, { origins, authorize }: GatewaySettings): Headers {
	const { origin } = headers;
	if (origin === undefined || !origins.has(origin)) return DEFAULT_HEADERS;
	return {
		...DEFAULT_HEADERS,
		"access-control-allow-origin": origin,
		// `EventSource` cannot send a token, so `authorize` may depend on cookies.
		...(authorize && { "access-control-allow-credentials": "true" }),
		"access-control-allow-methods": "GET, POST",
		"access-control-allow-headers": String(headers["access-control-request-headers"] ?? "content-type"),
		"access-control-expose-headers": "retry-after, ratelimit, ratelimit-policy, mcp-session-id",
		"access-control-max-age": "600",
		"cross-origin-resource-policy": "cross-origin",
		vary: "origin",
	};
}
