/**
 * The requests of a client, across its connections. It connects while there are any, with exponential backoff.
 *
 * R1  requests are sent in the order in which they were made.
 * R2  a call is sent again only if the gateway has reported that it did not start.
 * R3  an established subscription is retried until it succeeds or is refused permanently.
 * R4  a gateway that shuts down keeps only its calls and streams. A call waits for those of its actor there, which may not have started.
 */
import { type ClientError, disconnected, errorOf, type Problem } from "./client-error.js";
import type { ConnectOptions } from "./client-types.js";
import { type Connection, openConnection } from "./connection.js";
import { type ClientMessage, type ClientRequest, type GatewayMessage, MAX_IN_FLIGHT } from "./protocol.js";

export interface Request {
	/** True for a subscription, which may be repeated. */
	readonly resumes?: boolean;
	/** The actor of a call. */
	readonly target?: string | undefined;
	/** Called each time the request is sent. */
	message(id: number): ClientRequest;
	receive(message: GatewayMessage): void;
	fail(error: ClientError): void;
}

export interface RequestHandle {
	credit(items: number): void;
	cancel(): void;
}

interface Link extends Connection {
	readonly sent: Map<number, Entry>;
	/** The requests without a response so far. */
	readonly inFlight: Set<Entry>;
	lastId: number;
	selected: number;
}

interface Entry extends Request {
	/** Where it has been sent. */
	link?: Link | undefined;
	/** Its number among the requests there, from 1. Zero if it has not been sent. */
	id: number;
	failures: number;
	isEstablished?: boolean;
	wasRefused?: boolean;
	/** The connect timeout, or the backoff of an established subscription. */
	timer?: ReturnType<typeof setTimeout> | undefined;
}

/** How many closing connections may turn a request away. */
const MAX_ATTEMPTS = 5;

/** With jitter, so that the clients of a restarted gateway do not return together. */
const backoff = (failures: number): number => Math.min(5_000, 100 * 2 ** failures) * (0.5 + Math.random() / 2);

const send = ({ link }: Entry, ...message: ClientMessage): void => link?.send(JSON.stringify(message));

export class Requests {
	isClosed = false;
	readonly #url: string;
	readonly #options: ConnectOptions;
	readonly #all = new Set<Entry>();
	#unsent = new Set<Entry>();
	/** The connections to gateways that shut down. */
	readonly #closing = new Set<Link>();
	#link: Link | undefined;
	#status = "closed";
	/** Zero while no request may be sent. */
	#maxMessage = 0;
	#failures = 0;
	#cause: unknown;
	#timer: ReturnType<typeof setTimeout> | undefined;

	constructor(url: string, options: ConnectOptions) {
		this.#url = url;
		this.#options = options;
	}

	add(request: Request): RequestHandle {
		const entry: Entry = { id: 0, failures: 0, ...request };
		this.#all.add(entry);
		this.#enqueue(entry);
		if (this.isClosed) this.close();
		else if (this.#status === "closed") this.#connect();
		return {
			credit: (items) => send(entry, "credit", entry.id, items),
			cancel: () => {
				send(entry, "cancel", entry.id);
				this.#remove(entry);
				this.#flush();
			},
		};
	}

	close(): void {
		this.isClosed = true;
		const reason: Error | undefined = this.#options.signal?.reason;
		const name = reason?.name ?? "SkeinError";
		for (const entry of this.#all)
			this.#remove(entry, { ...disconnected("the client is closed", entry.id > 0, false), name }, reason);
		for (const link of [this.#link, ...this.#closing]) link?.close();
		clearTimeout(this.#timer);
		this.#setStatus();
	}

	#setStatus(status: "connecting" | "open" | "closed" = this.#all.size ? "connecting" : "closed"): void {
		if (status !== this.#status) queueMicrotask(() => this.#options.onStatus?.(status));
		this.#status = status;
	}

	#connect(): void {
		this.#setStatus();
		if (!this.#all.size) return;
		const connection = openConnection(this.#url, this.#options, {
			onMessage: (message) => this.#receive(link, message),
			onClose: (cause) => {
				for (const entry of link.sent.values())
					if (!entry.resumes) this.#remove(entry, disconnected("the connection was lost", true), cause);
				if (!this.#closing.delete(link)) {
					this.#cause = cause;
					this.#reconnect();
				}
				for (const entry of link.sent.values()) this.#enqueue(entry);
				this.#flush();
			},
		});
		const link: Link = { ...connection, sent: new Map(), inFlight: new Set(), lastId: 0, selected: 0 };
		this.#link = link;
	}

	#reconnect(): void {
		this.#maxMessage = 0;
		this.#setStatus();
		// This starts their connect timeouts.
		for (const entry of this.#unsent) this.#enqueue(entry);
		if (this.#all.size) this.#timer = setTimeout(() => this.#connect(), backoff(this.#failures++));
	}

	#detach(entry: Entry): void {
		entry.link?.sent.delete(entry.id);
		entry.link?.inFlight.delete(entry);
		entry.link = undefined;
		entry.id = 0;
	}

	#remove(entry: Entry, problem?: Problem, cause?: unknown): void {
		this.#detach(entry);
		this.#all.delete(entry);
		this.#unsent.delete(entry);
		clearTimeout(entry.timer);
		if (problem) entry.fail(errorOf(problem, cause));
	}

	#enqueue(entry: Entry): void {
		const { connectTimeout = 15_000 } = this.#options;
		this.#detach(entry);
		this.#unsent.add(entry);
		this.#flush();
		// Timers overflow at 2^31 ms.
		if (this.#status === "open" || entry.isEstablished || connectTimeout >= 2 ** 31) return;
		entry.timer ??= setTimeout(() => {
			const why = `cannot connect to ${this.#url}; check the address, gateway.origins and the server's upgrade listeners`;
			this.#remove(entry, disconnected(why, false), this.#cause);
		}, connectTimeout);
	}

	#resend(entry: Entry): void {
		if (entry.isEstablished || ++entry.failures < MAX_ATTEMPTS) this.#enqueue(entry);
		else this.#remove(entry, disconnected("the gateway keeps closing the connection", false));
	}

	#flush(): void {
		const max = this.#maxMessage;
		const link = this.#link!;
		for (const entry of this.#unsent) {
			if (!max || link.inFlight.size >= MAX_IN_FLIGHT) return;
			if (
				entry.target &&
				[...this.#closing].some((link) => [...link.inFlight].some(({ target }) => target === entry.target))
			)
				continue;
			let text: string;
			try {
				text = JSON.stringify(entry.message(link.lastId + 1));
			} catch (error) {
				// A key or an offset may be a bigint. The request would block all later ones.
				this.#remove(entry, { code: "SKEIN_GATEWAY_BODY", detail: `${error}` });
				continue;
			}
			// The gateway would close the connection, with all other calls. A character has at most 3 bytes.
			if (text.length * 3 > max && new TextEncoder().encode(text).length > max) {
				this.#remove(entry, {
					code: "SKEIN_GATEWAY_SIZE",
					detail: `the call exceeds ${max} bytes (gateway.maxMessage)`,
				});
				continue;
			}
			entry.id = ++link.lastId;
			entry.link = link;
			this.#unsent.delete(entry);
			link.sent.set(entry.id, entry);
			link.inFlight.add(entry);
			link.send(text);
		}
	}

	#receive(link: Link, message: GatewayMessage): void {
		switch (message[0]) {
			case "welcome":
				this.#maxMessage = message[2];
				for (const entry of this.#all)
					if (entry.resumes && entry.link !== link) {
						send(entry, "cancel", entry.id);
						this.#detach(entry);
					}
				this.#unsent = new Set([...this.#all].filter(({ id }) => !id));
				for (const entry of this.#unsent) {
					clearTimeout(entry.timer);
					entry.timer = undefined;
				}
				this.#setStatus("open");
				break;
			case "refused":
				if (!message[1].retryable)
					for (const entry of this.#all)
						if ((entry.link ?? this.#link) === link) this.#remove(entry, { ...message[1], mayHaveRun: entry.id > 0 });
				link.close(errorOf(message[1]));
				break;
			case "ping":
				// Only a connection that has lasted resets the backoff.
				if (!this.#closing.has(link)) this.#failures = 0;
				break;
			case "closing":
				this.#closing.add(link);
				this.#failures = 0;
				this.#reconnect();
				for (const entry of link.sent.values()) if (entry.id > message[1]) this.#resend(entry);
				break;
			case "select":
				link.selected = message[1];
				break;
			default:
				this.#respond(link.sent.get(message[0] === "events" ? link.selected : message[1]), message);
		}
		this.#flush();
	}

	#respond(entry: Entry | undefined, message: GatewayMessage): void {
		if (!entry) return;
		if (message[0] === "error") {
			this.#onError(entry, message[2]);
			return;
		}
		entry.link!.inFlight.delete(entry);
		entry.isEstablished = true;
		entry.wasRefused = false;
		if (message[0] !== "stream") entry.failures = 0;
		entry.receive(message);
		if (message[0] === "result") this.#remove(entry);
	}

	#onError(entry: Entry, problem: Problem): void {
		const isRefusal = (problem.status === 401 || problem.status === 403) && !problem.mayHaveRun;
		if (isRefusal && !entry.wasRefused && typeof this.#options.token === "function") {
			entry.wasRefused = true;
			if (this.#maxMessage) this.#link!.authenticate();
			this.#maxMessage = 0;
			this.#enqueue(entry);
		} else if (entry.resumes && entry.isEstablished && (problem.retryable || problem.status! >= 503)) {
			this.#detach(entry);
			// The token may expire again during a long outage.
			entry.wasRefused = false;
			entry.timer = setTimeout(() => this.#enqueue(entry), backoff(entry.failures++));
		} else this.#remove(entry, problem);
	}
}
