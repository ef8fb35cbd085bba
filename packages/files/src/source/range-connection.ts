/**
 * Receives large HTTP ranges directly into the memory that the reader gets. `node:http` allocates and copies each 64 KiB
 * twice, which takes three times the CPU time.
 *
 * It accepts only an HTTP/1.1 response with a `Content-Length`, and leaves all others to `node:http`.
 */
import type { Agent, AgentOptions } from "node:http";
import { isIP, type Socket } from "node:net";
import { Readable } from "node:stream";
import { urlToHttpOptions } from "node:url";
import { realClock } from "@skein/kernel";

export interface RangeRequest {
	readonly headers: Readonly<Record<string, string>>;
	readonly signal: AbortSignal;
	/** The size limit for the body in bytes. */
	readonly length: number;
}

interface Head {
	readonly status: number;
	readonly statusText: string;
	/** By lower-case name. */
	readonly fields: Readonly<Record<string, string>>;
}

export interface RangeResponse extends Head {
	/** Its chunks are consecutive views of `memory`. */
	readonly body: Readable;
	readonly memory: Uint8Array;
}

interface Exchange {
	readonly request: RangeRequest;
	readonly resolve: (response: RangeResponse | undefined) => void;
	readonly reject: (error: unknown) => void;
	response?: RangeResponse;
}

type ConnectingAgent = Agent & { options: AgentOptions; createConnection(options: object): Socket };

const MAX_HEAD_BYTES = 16 * 1024;
/** Many servers close an idle connection after 5 s. */
const IDLE_TIMEOUT_MS = 4_000;
/** For this long after a response that was not accepted, a server's ranges are left to `node:http`. */
const FALLBACK_MS = 60_000;

const idle = new Set<RangeConnection>();
const fallbackOrigins = new Set<string>();

/** An `import` of these modules would also load `fetch` on some versions of Node.js. */
export const httpFor = (url: string) =>
	url.startsWith("https:") ? process.getBuiltinModule("node:https") : process.getBuiltinModule("node:http");

/** Whether `node:http` may send requests for this URL through a proxy. */
function hasCustomAgent(url: string): boolean {
	const http = httpFor(url);
	const agent = http.globalAgent as ConnectingAgent;
	return agent.constructor !== http.Agent || Reflect.get(agent.options, "proxyEnv") !== undefined;
}

const DEFAULT_AGENT_OPTION = /^(?:keepAlive|scheduling|timeout|noDelay|path|defaultPort|protocol)$/;

/** Whether the global agent for this URL has a proxy, certificates or other settings that `fetch` does not share. */
export function isAgentConfigured(url: string): boolean {
	if (hasCustomAgent(url)) return true;
	const { options } = httpFor(url).globalAgent as ConnectingAgent;
	return Object.entries(options).some(([name, value]) => value !== undefined && !DEFAULT_AGENT_OPTION.test(name));
}

/** Undefined if the request must be sent with `node:http`. */
export async function requestRange(url: URL, request: RangeRequest): Promise<RangeResponse | undefined> {
	const { origin, protocol, username } = url;
	const agent = httpFor(origin).globalAgent as ConnectingAgent;
	const isPlain =
		/^https?:$/.test(protocol) && username === "" && !/[^ -~]/.test(Object.values(request.headers).join());
	if (hasCustomAgent(origin) || !isPlain || fallbackOrigins.has(origin)) return undefined;
	request.signal.throwIfAborted();
	const connection = [...idle].findLast((one) => one.origin === origin) ?? new RangeConnection(url, agent);
	const response = await connection.send(url, request);
	if (response === undefined) {
		fallbackOrigins.add(origin);
		realClock.schedule(FALLBACK_MS, () => fallbackOrigins.delete(origin));
	}
	return response;
}

/** A keep-alive connection with at most one request in flight. */
class RangeConnection {
	readonly origin: string;
	readonly #socket: Socket;
	readonly #head = Buffer.allocUnsafeSlow(MAX_HEAD_BYTES);
	#exchange: Exchange | undefined;
	/** The bytes received so far: of the head, and then of the body. */
	#filled = 0;

	/** @param agent has the certificates that this process has configured */
	constructor(url: URL, agent: ConnectingAgent) {
		this.origin = url.origin;
		const host = urlToHttpOptions(url).hostname!;
		this.#socket = agent.createConnection({
			host,
			port: Number(url.port || (url.protocol === "https:" ? 443 : 80)),
			servername: isIP(host) === 0 ? host : "",
			...agent.options,
			onread: {
				buffer: () => (this.#exchange?.response?.memory ?? this.#head).subarray(this.#filled),
				callback: (length: number) => this.#receive(length),
			},
		});
		this.#socket.on("error", (error) => this.#close(error));
		for (const event of ["end", "close", "timeout"]) this.#socket.on(event, () => this.#close());
	}

	send({ pathname, search, host }: URL, request: RangeRequest): Promise<RangeResponse | undefined> {
		idle.delete(this);
		const fields = Object.entries({ host, ...request.headers }).map(([name, value]) => `${name}: ${value}\r\n`);
		return new Promise((resolve, reject) => {
			this.#exchange = { request, resolve, reject };
			request.signal.addEventListener("abort", this.#abort);
			this.#socket.ref().setTimeout(0);
			this.#socket.write(`GET ${pathname}${search} HTTP/1.1\r\n${fields.join("")}\r\n`);
		});
	}

	readonly #abort = (): void => this.#close(this.#exchange?.request.signal.reason);

	#receive(length: number): void {
		if (this.#exchange === undefined) this.#close();
		else if (this.#exchange.response === undefined) this.#receiveHead(this.#exchange, length);
		else this.#receiveBody(this.#exchange.response, length);
	}

	#receiveHead(exchange: Exchange, length: number): void {
		this.#filled += length;
		const received = this.#head.subarray(0, this.#filled);
		const end = received.indexOf("\r\n\r\n");
		if (end < 0 && this.#filled < MAX_HEAD_BYTES) return;
		const head = end < 0 ? undefined : parseHead(received.toString("latin1", 0, end));
		const first = received.subarray(end + 4);
		const size = head && bodySizeOf(head);
		if (head === undefined || size === undefined || size > exchange.request.length || size < first.length) {
			// A server that asks for a delay must not get the request again at once.
			const isBusy = head !== undefined && head.status >= 400 && "retry-after" in head.fields;
			exchange.resolve(isBusy ? { ...head, body: Readable.from([]), memory: new Uint8Array() } : undefined);
			this.#close();
			return;
		}
		const memory = new Uint8Array(Buffer.allocUnsafeSlow(size).buffer);
		// A reader that comes after an error gets it from the stream's state.
		const body = new Readable({ objectMode: true, read: () => undefined }).on("error", () => undefined);
		body.on("close", () => this.#exchange === exchange && this.#close());
		exchange.response = { ...head, body, memory };
		exchange.resolve(exchange.response);
		memory.set(first);
		this.#filled = 0;
		this.#receiveBody(exchange.response, first.length);
	}

	#receiveBody({ body, memory, fields }: RangeResponse, length: number): void {
		this.#filled += length;
		body.push(memory.subarray(this.#filled - length, this.#filled));
		if (this.#filled < memory.length) return;
		body.push(null);
		this.#endExchange();
		if (/\bclose\b/i.test(fields.connection ?? "")) this.#close();
		else {
			this.#socket.unref().setTimeout(IDLE_TIMEOUT_MS);
			idle.add(this);
		}
	}

	#endExchange(): void {
		this.#exchange?.request.signal.removeEventListener("abort", this.#abort);
		this.#exchange = undefined;
		this.#filled = 0;
	}

	#close(error: Error = Object.assign(new Error("the connection was closed"), { code: "ECONNRESET" })): void {
		idle.delete(this);
		this.#socket.destroy();
		this.#exchange?.reject(error);
		this.#exchange?.response?.body.destroy(error);
		this.#endExchange();
	}
}

/** Undefined for all but a final response of HTTP/1.1 that may have a body. */
function parseHead(text: string): Head | undefined {
	const [first = "", ...lines] = text.split("\r\n");
	const [, status, statusText = ""] = /^HTTP\/1\.1 (?![23]04)([2-5]\d\d)(?: ([ -~]*))?$/.exec(first) ?? [];
	const fields: Record<string, string> = Object.create(null);
	for (const line of lines) {
		const [, name, value = ""] = /^([\w.-]+):(.*)$/.exec(line) ?? [];
		if (name === undefined) return undefined;
		const key = name.toLowerCase();
		// `node:http` has a rule for each field that is repeated. These ones decide which bytes the body has.
		if (key in fields && key.startsWith("content-")) return undefined;
		fields[key] ??= value.trim();
	}
	return status === undefined ? undefined : { status: Number(status), statusText, fields };
}

function bodySizeOf({ fields }: Head): number | undefined {
	const length = fields["content-length"] ?? "";
	return /^\d+$/.test(length) && !("transfer-encoding" in fields) ? Number(length) : undefined;
}
