/**
 * `POST /mcp` takes one MCP message and sends its response. If there is progress first, it sends server-sent events.
 */

import { randomUUID } from "node:crypto";
import type { IncomingMessage, ServerResponse } from "node:http";
import { realClock, type Timer } from "@skein/kernel";
import type { GatewaySettings } from "@skein/runtime/config";
import { MAX_UNREAD_BYTES, type McpServer } from "../mcp/mcp-server.js";
import type { OpenMethod } from "../mcp/tools.js";
import { SESSION_VERSIONS } from "../mcp/versions.js";
import type { Sessions } from "../sessions.js";
import type { CallLimits } from "./call-limits.js";
import { type EventStreams, gatewayClosed } from "./event-streams.js";
import { abortedBy } from "./handle-actor.js";
import { endWith } from "./problems.js";
import { decodeText, readBody, tooLarge } from "./read-body.js";

export interface McpHttpRequest {
	/** The client's name. */
	readonly client: string;
	readonly server: McpServer;
	readonly sessions: Sessions;
	readonly streams: EventStreams;
	readonly limits: CallLimits;
	readonly settings: Pick<GatewaySettings, "maxBody" | "maxMessage" | "timeout">;
	readonly headers: Readonly<Record<string, string>>;
}

/** @throws errors that the caller must send as problem details */
export async function handleMcp(
	request: IncomingMessage,
	response: ServerResponse,
	{ client, server, sessions, streams, limits, settings, headers }: McpHttpRequest,
): Promise<void> {
	const caller = client || (request.socket.remoteAddress ?? "");
	limits.enter(caller);
	let abandoned: Timer | undefined;
	/** Those of a batch count one by one. The first one has the request's slot. */
	let methodCalls = 0;
	try {
		const body = await readBody(request, settings.maxBody);
		const text = decodeText(body, request.headers["content-type"]);
		let ended: AbortSignal | undefined;
		const openMethod: OpenMethod = async ({ actor, name }, key) => {
			if (body.length > settings.maxMessage) throw tooLarge(settings.maxMessage, "maxMessage");
			if (methodCalls > 0) limits.enter(caller);
			methodCalls += 1;
			const grant = await sessions.ofRequest(request).actor(actor, key);
			const fn = grant.method(name);
			if (fn.result.kind !== "stream") return { fn, scope: grant.scope };
			ended ??= streams.add(grant, response);
			if (ended.aborted) throw gatewayClosed();
			return { fn: abortedBy(fn, ended), scope: grant.scope };
		};
		const { accept = "", "mcp-protocol-version": version = SESSION_VERSIONS[0] } = request.headers;
		const hasSession = SESSION_VERSIONS.includes(version);
		const disconnected = new AbortController();
		response.once("close", () => {
			// In versions with sessions, a closed connection does not cancel. The timer is for streams, which have no timeout.
			if (hasSession && !response.writableEnded)
				abandoned = realClock.schedule(settings.timeout, () => disconnected.abort());
			else disconnected.abort();
		});
		// The session id only tells agents apart, so a request without one is served too.
		const name = String((hasSession && request.headers["mcp-session-id"]) || randomUUID());
		const responseHeaders = hasSession ? { ...headers, "mcp-session-id": name } : headers;
		const notify = (message: string): void => {
			if (!accept.includes(EVENT_STREAM_TYPE) || response.writableLength > MAX_UNREAD_BYTES) return;
			// `x-accel-buffering` stops nginx from buffering the events.
			if (!response.headersSent)
				response.writeHead(200, { ...responseHeaders, "content-type": EVENT_STREAM_TYPE, "x-accel-buffering": "no" });
			response.write(eventOf(message));
		};
		const reply = await server.handle(text, {
			name,
			signal: disconnected.signal,
			headers: request.headers,
			notify,
			openMethod,
		});
		if (response.headersSent) endWith(response, reply === undefined ? "" : eventOf(reply.text));
		else if (reply === undefined) response.writeHead(202, responseHeaders).end();
		else
			endWith(response.writeHead(reply.status, { ...responseHeaders, "content-type": "application/json" }), reply.text);
	} finally {
		abandoned?.cancel();
		for (let slots = methodCalls || 1; slots > 0; slots -= 1) limits.leave(caller);
	}
}

const EVENT_STREAM_TYPE = "text/event-stream";

const eventOf = (message: string): string => `event: message\ndata: ${message}\n\n`;
