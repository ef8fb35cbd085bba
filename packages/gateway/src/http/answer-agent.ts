/** `POST /mcp` takes one message of an agent and returns the answer. If progress comes first, all are server-sent events. */
import { randomUUID } from "node:crypto";
import type { IncomingMessage, ServerResponse } from "node:http";
import { type AgentDesk, MAX_UNREAD_BYTES } from "../mcp/agent-desk.js";
import { GREETING } from "../mcp/versions.js";
import type { CallLimits } from "./call-limits.js";
import { decodeText, readBody } from "./read-body.js";

export interface AgentRequest {
	/** Who asks. */
	readonly client: string;
	readonly desk: AgentDesk;
	readonly limits: CallLimits;
	readonly maxBody: number;
	readonly headers: Readonly<Record<string, string>>;
}

/** @throws every error that must be answered as a problem */
export async function answerAgent(
	request: IncomingMessage,
	response: ServerResponse,
	{ client, desk, limits, maxBody, headers }: AgentRequest,
): Promise<void> {
	limits.enter(client || (request.socket.remoteAddress ?? ""));
	try {
		const text = decodeText(await readBody(request, maxBody), request.headers["content-type"]);
		const gone = new AbortController();
		response.once("close", () => gone.abort());
		const { accept = "", "mcp-protocol-version": version = GREETING[0] } = request.headers;
		const hasSession = GREETING.includes(version);
		// The name only distinguishes agents. An agent without one gets answers, too.
		const name = String((hasSession && request.headers["mcp-session-id"]) || randomUUID());
		const own = hasSession ? { ...headers, "mcp-session-id": name } : headers;
		const tell = (message: string): void => {
			if (!accept.includes(EVENTS) || response.writableLength > MAX_UNREAD_BYTES) return;
			// The second header keeps nginx from collecting the events.
			if (!response.headersSent) response.writeHead(200, { ...own, "content-type": EVENTS, "x-accel-buffering": "no" });
			response.write(eventOf(message));
		};
		const answer = await desk.answer(text, { name, signal: gone.signal, headers: request.headers, tell });
		if (response.headersSent) response.end(answer === undefined ? "" : eventOf(answer.text));
		else if (answer === undefined) response.writeHead(202, own).end();
		else response.writeHead(answer.status, { ...own, "content-type": "application/json" }).end(answer.text);
	} finally {
		limits.leave();
	}
}

const EVENTS = "text/event-stream";

const eventOf = (message: string): string => `event: message\ndata: ${message}\n\n`;
