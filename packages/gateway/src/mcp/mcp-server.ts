/**
 * A server for the Model Context Protocol (JSON-RPC 2.0), which lists tools and calls them. Messages arrive over HTTP
 * or over standard input.
 */

import { listenForAbort, SKEIN_VERSION } from "@skein/kernel";
import { type RequestHeaders, readCallContext } from "../call-context.js";
import type { Client } from "../clients.js";
import { problemOf } from "../http/problems.js";
import { LongInteger, parseJson } from "../json/parse-json.js";
import { callTool, type OpenMethod, type Progress, type Tool, toolsOf } from "./tools.js";
import {
	CODES,
	checkVersion,
	InvalidRequest,
	type McpRequest,
	META_PREFIX,
	SESSION_VERSIONS,
	VERSIONS,
} from "./versions.js";

const SERVER = { name: "skein", version: SKEIN_VERSION };
const CAPABILITIES = { tools: {} };
/** The tools change only when the gateway restarts, and may differ between API keys. */
const CACHE_HINTS = { ttlMs: 60_000, cacheScope: "private" };

/** Progress notifications are dropped while an agent has this many unread bytes. */
export const MAX_UNREAD_BYTES = 2 ** 20;

export interface Agent {
	/** Distinguishes agents that use the same request ids. */
	readonly name: string;
	/** Aborts the agent's calls. */
	readonly signal: AbortSignal;
	/** Undefined over standard input. */
	readonly headers: RequestHeaders | undefined;
	/** Whether this message had bytes that are not UTF-8. */
	readonly isGarbled?: boolean;
	/** Sends a notification before the response. */
	notify(text: string): void;
	readonly openMethod: OpenMethod;
}

export interface McpResponse {
	readonly text: string;
	/** The HTTP status. */
	readonly status: number;
}

export class McpServer {
	readonly #client: Client;
	readonly #inFlight = new Map<string, AbortController>();
	#tools: Promise<ReadonlyMap<string, Tool>> | undefined;

	constructor(client: Client) {
		this.#client = client;
	}

	/** Handles a message or a batch of messages. Resolves with undefined if no response is expected. */
	async handle(text: string, agent: Agent): Promise<McpResponse | undefined> {
		let parsed: unknown;
		try {
			parsed = parseJson(text);
		} catch (error) {
			return failure(null, new InvalidRequest(CODES.parse, (error as Error).message));
		}
		if (!Array.isArray(parsed)) return this.#handleOne(parsed, agent);
		const responses = await Promise.all(parsed.map((one) => this.#handleOne(one, agent)));
		const texts = responses.flatMap((one) => one?.text ?? []);
		if (texts.length === 0) return undefined;
		return { text: `[${texts.join(",")}]`, status: responses.every((one) => one?.status === 400) ? 400 : 200 };
	}

	async #handleOne(message: unknown, agent: Agent): Promise<McpResponse | undefined> {
		const { id, method, params: rawParams } = membersOf(message);
		const params = membersOf(rawParams);
		if (id === undefined) {
			if (method === "notifications/cancelled") this.#inFlight.get(keyOf(agent, params.requestId))?.abort();
			return undefined;
		}
		const key = keyOf(agent, id);
		const cancelled = new AbortController();
		this.#inFlight.set(key, cancelled);
		const request = { method, params, meta: membersOf(params._meta) };
		// With `AbortSignal.any`, Node.js would retain the listeners, and so the result, of every call.
		const aborted = new AbortController();
		const abort = (): void => aborted.abort();
		for (const { signal } of [agent, cancelled]) listenForAbort(signal, abort);
		if (agent.signal.aborted) abort();
		try {
			const isStateless = checkVersion(request, agent.headers);
			const body = await this.#result(request, { ...agent, signal: aborted.signal }, isStateless);
			// A cancelled request gets no response.
			if (cancelled.signal.aborted) return undefined;
			const result = isStateless
				? { ...body, resultType: "complete", _meta: { [`${META_PREFIX}serverInfo`]: SERVER } }
				: body;
			return { text: responseText(id, { result }), status: 200 };
		} catch (error) {
			return failure(id, error);
		} finally {
			agent.signal.removeEventListener("abort", abort);
			this.#inFlight.delete(key);
		}
	}

	async #result(request: McpRequest, agent: Agent, isStateless: boolean): Promise<object> {
		const { method, params } = request;
		if (isStateless && method === "server/discover")
			return { supportedVersions: VERSIONS, capabilities: CAPABILITIES, ...CACHE_HINTS };
		if (!isStateless && method === "initialize") {
			const protocolVersion = SESSION_VERSIONS.includes(params.protocolVersion)
				? params.protocolVersion
				: SESSION_VERSIONS[0];
			return { protocolVersion, capabilities: CAPABILITIES, serverInfo: SERVER };
		}
		if (!isStateless && method === "ping") return {};
		if (method !== "tools/list" && method !== "tools/call")
			throw new InvalidRequest(CODES.method, `unknown method ${method}`, { status: isStateless ? 404 : 200 });
		const { functions, actors } = this.#client;
		this.#tools ??= Promise.all([functions.all(), actors.all()]).then((all) => toolsOf(all.flat()));
		const tools = await this.#tools;
		if (method === "tools/list")
			return { tools: [...tools.values()].map(({ description }) => description), ...(isStateless && CACHE_HINTS) };
		if (agent.isGarbled) throw new InvalidRequest(CODES.parse, "the request is not valid UTF-8; send UTF-8");
		const tool = tools.get(String(params.name));
		if (tool === undefined) throw new InvalidRequest(CODES.params, `unknown tool ${params.name}`);
		return this.#call(tool, request, agent);
	}

	async #call(
		tool: Tool,
		{ params, meta }: McpRequest,
		{ signal, headers, notify, openMethod }: Agent,
	): Promise<object> {
		const { progressToken, traceparent, tracestate } = meta;
		let isDone = false;
		const notifyProgress = (progress: Progress): void => {
			const message = { jsonrpc: "2.0", method: "notifications/progress", params: { progressToken, ...progress } };
			if (!isDone && !signal.aborted) notify(JSON.stringify(message));
		};
		try {
			const context = readCallContext({ ...headers, ...(traceparent !== undefined && { traceparent, tracestate }) });
			const toolCall = {
				client: this.#client,
				openMethod,
				context,
				signal,
				onProgress: progressToken === undefined ? undefined : notifyProgress,
			};
			return { content: (await callTool(tool, params.arguments, toolCall)).map(contentOf) };
		} catch (error) {
			// Errors are returned as tool results, so that the agent can correct its arguments.
			return { content: [contentOf(problemOf(error).detail)], isError: true };
		} finally {
			isDone = true;
		}
	}
}

const membersOf = (json: unknown): Readonly<Record<string, unknown>> => Object(json);

const keyOf = ({ name }: Agent, id: unknown): string => `${name} ${JSON.stringify(id)}`;

const contentOf = (text: string): object => ({ type: "text", text });

/** An id of 64 bits keeps its digits, or the agent would not recognise its response. */
const responseText = (id: unknown, members: object): string =>
	`{"jsonrpc":"2.0","id":${id instanceof LongInteger ? id.digits : JSON.stringify(id)},${JSON.stringify(members).slice(1)}`;

function failure(id: unknown, error: unknown): McpResponse {
	const { code, message, data, status } =
		error instanceof InvalidRequest ? error : new InvalidRequest(CODES.internal, (error as Error).message);
	return { text: responseText(id, { error: { code, message, data } }), status };
}
