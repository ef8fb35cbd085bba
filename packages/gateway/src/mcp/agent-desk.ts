/**
 * Answers agents in the Model Context Protocol (JSON-RPC 2.0): which tools there are, and calls of these tools. The
 * messages come over HTTP, or over two text streams.
 */

import { createInterface } from "node:readline";
import type { Readable, Writable } from "node:stream";
import { SKEIN_VERSION } from "@skein/kernel";
import { readTerms, type SentHeaders } from "../call-terms.js";
import type { Client } from "../clients.js";
import { parseJson } from "../json/parse-json.js";
import { callTool, type Progress, type Tool, toolsOf } from "./tools.js";
import { type AgentRequest, CODES, checkVersion, GREETING, InvalidRequest, META, VERSIONS } from "./versions.js";

const SERVER = { name: "skein", version: SKEIN_VERSION };
const CAPABILITIES = { tools: {} };
/** The tools change only when the gateway starts again, and each key may have other ones. */
const KEPT_FOR = { ttlMs: 60_000, cacheScope: "private" };

/** An agent is told no progress while it has not read so many bytes. */
export const MAX_UNREAD_BYTES = 2 ** 20;

export interface Agent {
	/** Distinguishes agents that use the same numbers for their requests. */
	readonly name: string;
	/** Fires when the agent has left. */
	readonly signal: AbortSignal;
	/** Undefined over standard input. */
	readonly headers: SentHeaders | undefined;
	/** Sends a message before the answer. */
	tell(text: string): void;
}

export interface AgentAnswer {
	readonly text: string;
	/** Its status over HTTP. */
	readonly status: number;
}

export class AgentDesk {
	readonly #client: Client;
	/** The requests that are under way. */
	readonly #asked = new Map<string, AbortController>();
	#tools: Promise<ReadonlyMap<string, Tool>> | undefined;

	constructor(client: Client) {
		this.#client = client;
	}

	/** The answer to a message, or to several messages in a list. Undefined if no answer is expected. */
	async answer(text: string, agent: Agent): Promise<AgentAnswer | undefined> {
		let asked: unknown;
		try {
			asked = parseJson(text);
		} catch (error) {
			return failure(null, new InvalidRequest(CODES.parse, (error as Error).message));
		}
		if (!Array.isArray(asked)) return this.#answerOne(asked, agent);
		const answers = await Promise.all(asked.map((one) => this.#answerOne(one, agent)));
		const texts = answers.flatMap((one) => one?.text ?? []);
		if (texts.length === 0) return undefined;
		return { text: `[${texts.join(",")}]`, status: answers.every((one) => one?.status === 400) ? 400 : 200 };
	}

	async #answerOne(message: unknown, agent: Agent): Promise<AgentAnswer | undefined> {
		const { id, method, params: given } = membersOf(message);
		const params = membersOf(given);
		if (id === undefined) {
			if (method === "notifications/cancelled") this.#asked.get(keyOf(agent, params.requestId))?.abort();
			return undefined;
		}
		const key = keyOf(agent, id);
		const leaving = new AbortController();
		this.#asked.set(key, leaving);
		const request = { method, params, meta: membersOf(params._meta) };
		try {
			const standsAlone = checkVersion(request, agent.headers);
			const signal = AbortSignal.any([agent.signal, leaving.signal]);
			const own = await this.#result(request, { ...agent, signal }, standsAlone);
			// An agent that has cancelled a request expects no answer.
			if (leaving.signal.aborted) return undefined;
			const result = standsAlone ? { ...own, resultType: "complete", _meta: { [`${META}serverInfo`]: SERVER } } : own;
			return { text: JSON.stringify({ jsonrpc: "2.0", id, result }), status: 200 };
		} catch (error) {
			return failure(id, error);
		} finally {
			this.#asked.delete(key);
		}
	}

	async #result(request: AgentRequest, agent: Agent, standsAlone: boolean): Promise<object> {
		const { method, params } = request;
		if (standsAlone && method === "server/discover")
			return { supportedVersions: VERSIONS, capabilities: CAPABILITIES, ...KEPT_FOR };
		if (!standsAlone && method === "initialize") {
			const protocolVersion = GREETING.includes(params.protocolVersion) ? params.protocolVersion : GREETING[0];
			return { protocolVersion, capabilities: CAPABILITIES, serverInfo: SERVER };
		}
		if (!standsAlone && method === "ping") return {};
		if (method !== "tools/list" && method !== "tools/call")
			throw new InvalidRequest(CODES.method, `unknown method ${method}`, { status: standsAlone ? 404 : 200 });
		this.#tools ??= this.#client.functions.all().then(toolsOf);
		const tools = await this.#tools;
		if (method === "tools/list")
			return { tools: [...tools.values()].map(({ description }) => description), ...(standsAlone && KEPT_FOR) };
		const tool = tools.get(String(params.name));
		if (tool === undefined) throw new InvalidRequest(CODES.params, `unknown tool ${params.name}`);
		return this.#call(tool, request, agent);
	}

	async #call(tool: Tool, { params, meta }: AgentRequest, { signal, headers, tell }: Agent): Promise<object> {
		const { progressToken, traceparent, tracestate } = meta;
		let isOver = false;
		const tellProgress = (progress: Progress): void => {
			const message = { jsonrpc: "2.0", method: "notifications/progress", params: { progressToken, ...progress } };
			if (!isOver && !signal.aborted) tell(JSON.stringify(message));
		};
		try {
			const terms = readTerms({ ...headers, ...(traceparent !== undefined && { traceparent, tracestate }) });
			const asked = {
				client: this.#client,
				terms,
				signal,
				tell: progressToken === undefined ? undefined : tellProgress,
			};
			return { content: (await callTool(tool, params.arguments, asked)).map(contentOf) };
		} catch (error) {
			// An agent can correct its arguments, so this error is returned in the same form as a result.
			return { content: [contentOf(String((error as Error)?.message ?? error))], isError: true };
		} finally {
			isOver = true;
		}
	}
}

const membersOf = (json: unknown): Readonly<Record<string, unknown>> => Object(json);

const keyOf = ({ name }: Agent, id: unknown): string => `${name} ${JSON.stringify(id)}`;

const contentOf = (text: string): object => ({ type: "text", text });

function failure(id: unknown, error: unknown): AgentAnswer {
	const { code, message, data, status } =
		error instanceof InvalidRequest ? error : new InvalidRequest(CODES.internal, (error as Error).message);
	return { text: JSON.stringify({ jsonrpc: "2.0", id, error: { code, message, data } }), status };
}

/**
 * Serves one agent over two text streams, with one message per line.
 * Resolves when the agent has closed the input and all its requests were answered.
 */
export async function serveAgent(client: Client, input: Readable, output: Writable): Promise<void> {
	const desk = new AgentDesk(client);
	const gone = new AbortController();
	const tell = (text: string): void => {
		if (output.writableLength < MAX_UNREAD_BYTES) output.write(`${text}\n`);
	};
	const agent = { name: "", signal: gone.signal, headers: undefined, tell };
	// An agent that has left reads nothing.
	output.on("error", () => gone.abort());
	const answers = new Set<Promise<void>>();
	for await (const line of createInterface({ input })) {
		if (line.trim() === "") continue;
		const answered = desk.answer(line, agent).then((answer) => {
			if (answer !== undefined) output.write(`${answer.text}\n`);
			answers.delete(answered);
		});
		answers.add(answered);
	}
	await Promise.all(answers);
}
