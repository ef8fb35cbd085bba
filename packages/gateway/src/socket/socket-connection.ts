/** The life of one WebSocket: its handshake, heartbeats, message rate and shutdown. socket-requests.ts serves its requests. */
import type { IncomingMessage } from "node:http";
import type { Socket } from "node:net";
import type { ClientMessage } from "@skein/client/protocol";
import type { Clock, Timer } from "@skein/kernel";
import type { GatewaySettings } from "@skein/runtime/config";
import type { WebSocket } from "ws";
import type { CallLimits } from "../http/call-limits.js";
import { problemOf } from "../http/problems.js";
import type { Sessions } from "../sessions.js";
import { checkFields, readMessage, violation } from "./read-message.js";
import { SocketAccess } from "./socket-access.js";
import { SocketRequests } from "./socket-requests.js";
import { SocketWriter } from "./socket-writer.js";

export interface ConnectionOptions {
	readonly sessions: Pick<Sessions, "open">;
	readonly limits: CallLimits;
	readonly settings: Pick<
		GatewaySettings,
		"maxConnections" | "maxMessage" | "maxSubscriptions" | "maxUnread" | "messagesPerSecond"
	>;
	readonly clock: Clock;
	onClose(connection: SocketConnection): void;
}

interface Upgraded {
	readonly webSocket: WebSocket;
	readonly socket: Socket;
	readonly request: IncomingMessage;
}

/** Below the idle timeouts of common proxies. */
const HEARTBEAT_INTERVAL_MS = 15_000;
const MAX_MISSED_HEARTBEATS = 2;
/** `authorize` is asked only for requests, so without these an unauthenticated peer could keep a connection, or try tokens on it forever. */
const MAX_UNSERVED_HEARTBEATS = 4;
const MAX_REFUSALS = 250;
/** A client that sends this much between two heartbeats may be uploading its first call. */
const MIN_UPLOAD_BYTES = 1_024;
/** How long a client has to read its last messages and to confirm the close. */
const CLOSE_TIMEOUT_MS = 4_000;
/** Close codes of RFC 6455. */
const [GOING_AWAY, POLICY_VIOLATION] = [1001, 1008];

export class SocketConnection {
	readonly #upgraded: Upgraded;
	readonly #options: ConnectionOptions;
	readonly #writer: SocketWriter;
	readonly #access = new SocketAccess();
	readonly #requests: SocketRequests;
	#state: "new" | "authenticating" | "open" | "draining" | "closed" = "new";
	#accepted = 0;
	#timer: Timer;
	#bytesRead = 0;
	#missedHeartbeats = 0;
	#unservedHeartbeats = 0;
	/** The leaky bucket of the rate limit: when the messages so far would have ended at the allowed rate. */
	#paidUntil = Number.NEGATIVE_INFINITY;

	constructor(upgraded: Upgraded, options: ConnectionOptions) {
		const { webSocket, socket } = upgraded;
		this.#upgraded = upgraded;
		this.#options = options;
		this.#writer = new SocketWriter(webSocket, socket, options.settings.maxUnread, options.clock);
		this.#requests = new SocketRequests(this.#writer, this.#access, options);
		this.#timer = options.clock.schedule(HEARTBEAT_INTERVAL_MS, () => this.#heartbeat());
		const throttle = (): void => this.#throttle();
		webSocket.on("ping", throttle).on("pong", (payload) => this.#writer.window.acknowledge(payload) || throttle());
		webSocket.on("message", (data) => this.#receive(String(data)));
		// A frame is invalid or too large. `ws` has sent the client the matching close code.
		webSocket.on("error", () => this.#close(POLICY_VIOLATION));
		webSocket.on("close", () => {
			this.#end();
			options.onClose(this);
		});
	}

	/** Lets the calls finish, and then closes. Streams and subscriptions may be endless, so it does not wait for them. */
	drain(): void {
		if (this.#state === "closed" || this.#state === "draining") return;
		this.#state = "draining";
		this.#writer.send("closing", this.#accepted);
		this.#requests.slots.afterCalls(async () => {
			// A large result may need more than the close timeout. Heartbeats and the grace period bound this wait.
			await this.#writer.drained();
			this.#close(GOING_AWAY);
		});
	}

	terminate(): void {
		this.#upgraded.webSocket.terminate();
	}

	#receive(text: string): void {
		if (this.#state === "closed") return;
		this.#throttle();
		try {
			this.#handle(readMessage(text), text.length);
		} catch (error) {
			this.#writer.send("refused", problemOf(error));
			this.#close(POLICY_VIOLATION);
		}
	}

	#handle(message: ClientMessage, length: number): void {
		if (message[0] === "pong") return;
		if (message[0] === "cancel") this.#requests.cancel(message[1]);
		else if (message[0] === "credit") {
			checkFields(message);
			this.#requests.credit(message[1], message[2]);
		} else if (this.#state === "draining") return;
		else if (message[0] === "hello" && this.#state !== "authenticating") {
			checkFields(message);
			this.#authenticate(message[2] ?? undefined, message[3] ?? undefined, message[4] === true);
		} else if (message[0] !== "hello" && this.#state === "open") {
			this.#requests.start(message, length);
			this.#accepted += 1;
			if (this.#requests.refusals >= MAX_REFUSALS) this.drain();
		} else throw violation("a client must send `hello` and wait for `welcome`");
	}

	#authenticate(token: string | undefined, key: string | undefined, renews: boolean): void {
		const { sessions, settings } = this.#options;
		this.#state = "authenticating";
		const session = sessions.open({ token, key, request: this.#upgraded.request });
		const welcome = (): void => {
			if (this.#state !== "authenticating") return;
			this.#state = "open";
			this.#writer.send("welcome", HEARTBEAT_INTERVAL_MS, settings.maxMessage);
		};
		// A request that waits for a slot keeps the old credentials. Otherwise it could overtake one that they have failed.
		this.#requests.slots.afterStarts(() => this.#access.use(session, renews, welcome));
	}

	/** Stops reading from a client that is more than a second ahead of its rate. Its messages are delayed, and none is lost. */
	#throttle(): void {
		const { clock, settings } = this.#options;
		if (settings.messagesPerSecond === 0) return;
		this.#paidUntil = Math.max(this.#paidUntil, clock.now() - 1_000) + 1_000 / settings.messagesPerSecond;
		if (!this.#upgraded.webSocket.isPaused) this.#pauseWhileAhead();
	}

	#pauseWhileAhead(): void {
		const { webSocket } = this.#upgraded;
		const aheadMs = this.#paidUntil - this.#options.clock.now();
		if (aheadMs > 0 && this.#state !== "closed") {
			webSocket.pause();
			this.#options.clock.schedule(Math.min(aheadMs, 1_000), () => this.#pauseWhileAhead());
		} else if (webSocket.isPaused) webSocket.resume();
	}

	/** Any byte is a sign of life, because a `pong` may be queued after a long upload. */
	#heartbeat(): void {
		const { socket, webSocket } = this.#upgraded;
		const received = socket.bytesRead - this.#bytesRead;
		const isAlive = received > 0 || webSocket.isPaused;
		this.#bytesRead = socket.bytesRead;
		this.#missedHeartbeats = isAlive ? 0 : this.#missedHeartbeats + 1;
		if (this.#state === "new" || this.#missedHeartbeats >= MAX_MISSED_HEARTBEATS || this.#writer.checkStalled()) {
			this.terminate();
			return;
		}
		// A browser responds to this even while a dialog or a debugger blocks the page's script.
		if (!isAlive) webSocket.ping();
		this.#writer.send("ping");
		// This frees what cancelled requests still hold.
		this.#writer.window.wake();
		this.#timer = this.#options.clock.schedule(HEARTBEAT_INTERVAL_MS, () => this.#heartbeat());
		// A call is sent twice if its token has expired.
		const isUploading = received >= MIN_UPLOAD_BYTES && socket.bytesRead < 2 * this.#options.settings.maxMessage;
		if (!this.#requests.hasServed && !isUploading && ++this.#unservedHeartbeats >= MAX_UNSERVED_HEARTBEATS)
			this.drain();
	}

	#close(code: number): void {
		if (this.#state === "closed") return;
		this.#end();
		this.#upgraded.webSocket.close(code);
		this.#timer = this.#options.clock.schedule(CLOSE_TIMEOUT_MS, () => this.terminate());
	}

	#end(): void {
		this.#state = "closed";
		this.#timer.cancel();
		this.#requests.cancelAll();
	}
}
