/** Counts the open subscriptions of HTTP clients, writes their server-sent events, and ends them at shutdown. */
import { once } from "node:events";
import type { IncomingMessage, ServerResponse } from "node:http";
import { realClock, SkeinError } from "@skein/kernel";
import type { GatewaySettings } from "@skein/runtime/config";
import type { Account } from "../sessions.js";
import { problemOf } from "./problems.js";

type Limits = Pick<GatewaySettings, "maxConnections" | "maxSubscriptions">;
type Headers = Readonly<Record<string, string>>;

export class EventStreams {
	readonly #limits: Limits;
	readonly #open = new Set<AbortController>();
	readonly #countByUser = new Map<string, number>();
	#isClosed = false;

	constructor(limits: Limits) {
		this.#limits = limits;
	}

	/**
	 * Counts a response until it closes. The signal fires then, or when the gateway closes.
	 * @throws SKEIN_GATEWAY_RATE, SKEIN_OVERLOADED, SKEIN_GATEWAY_CLOSED
	 */
	add({ name, isUser }: Account, response: ServerResponse): AbortSignal {
		const { maxConnections, maxSubscriptions } = this.#limits;
		// Nobody reads the error if the client has left.
		if (this.#isClosed || response.destroyed) throw gatewayClosed();
		if (isUser && (this.#countByUser.get(name) ?? 0) >= maxSubscriptions)
			throw new SkeinError(
				"SKEIN_GATEWAY_RATE",
				`${name} has ${maxSubscriptions} open streams, which is the limit (gateway.maxSubscriptions)`,
			);
		if (this.#open.size >= maxConnections)
			throw new SkeinError(
				"SKEIN_OVERLOADED",
				`this gateway has ${maxConnections} open streams, which is the limit (gateway.maxConnections)`,
			);
		// After a shutdown, the client must reconnect to another gateway.
		response.shouldKeepAlive = false;
		const ended = new AbortController();
		this.#open.add(ended);
		this.#count(name, 1);
		response.once("close", () => {
			this.#open.delete(ended);
			this.#count(name, -1);
			ended.abort();
		});
		return ended.signal;
	}

	close(): void {
		this.#isClosed = true;
		for (const ended of this.#open) ended.abort();
	}

	#count(name: string, change: number): void {
		const count = (this.#countByUser.get(name) ?? 0) + change;
		if (count === 0) this.#countByUser.delete(name);
		else this.#countByUser.set(name, count);
	}
}

export const gatewayClosed = (): SkeinError =>
	new SkeinError("SKEIN_GATEWAY_CLOSED", "this gateway is shutting down, and has not started the request");

/** Proxies close idle connections, so an event stream sends a comment at this interval. */
const KEEP_ALIVE_MS = 15_000;

/** The last two stop compression middleware and nginx from buffering the events. */
const STREAM_HEADERS = {
	"content-type": "text/event-stream",
	"cache-control": "no-store, no-transform",
	"x-accel-buffering": "no",
};

/** Starts a response of server-sent events. */
export function startEvents(response: ServerResponse, headers: Headers): void {
	response.writeHead(200, { ...headers, ...STREAM_HEADERS });
	const keepAlive = (): void => {
		// A slow client may still be reading a stream that has ended.
		if (response.writableEnded || response.destroyed) return;
		response.write(":\n\n");
		timer = realClock.schedule(KEEP_ALIVE_MS, keepAlive);
	};
	let timer = realClock.schedule(KEEP_ALIVE_MS, keepAlive);
	response.once("close", () => timer.cancel());
}

/** Waits while the client does not read. Rejects when the signal fires. */
export async function writeEvent(response: ServerResponse, event: string, signal: AbortSignal): Promise<void> {
	if (!response.write(event)) await once(response, "drain", { signal });
}

export const errorEvent = (error: unknown): string => `event: error\ndata: ${JSON.stringify(problemOf(error))}\n\n`;

/** Whether an `EventSource` that resumes has met a passing failure. It retries after an `error` event, but never after an error status. */
export function shouldReconnect({ method, headers }: IncomingMessage, path: string, error: unknown): boolean {
	if (method !== "GET" || headers.accept !== STREAM_HEADERS["content-type"]) return false;
	const { status } = problemOf(error);
	// A run's stream needs no id to resume. A new listener of an actor would take status 200 for its subscription.
	return (status === 429 || status >= 503) && Boolean(headers["last-event-id"] || path.endsWith("/stream"));
}
