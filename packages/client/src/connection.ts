/**
 * One WebSocket to the gateway: it connects, sends the credentials, responds to heartbeats and detects silence. It
 * never reconnects, and reports nothing after it has closed.
 */
import type { ConnectOptions } from "./client-types.js";
import { type ClientMessage, type GatewayMessage, PROTOCOL_VERSION } from "./protocol.js";

export interface Connection {
	send(text: string): void;
	/** Sends the credentials again, with a fresh token. */
	authenticate(): void;
	close(cause?: unknown): void;
}

interface ConnectionEvents {
	onMessage(message: GatewayMessage): void;
	onClose(cause: unknown): void;
}

/** Silence is counted in ticks and not by the clock, so that a throttled tab or a blocked thread does not look like it. */
const TICK_MS = 5_000;
const HANDSHAKE_TIMEOUT_MS = 10_000;

export function openConnection(
	url: string,
	{ token, key }: ConnectOptions,
	{ onMessage, onClose }: ConnectionEvents,
): Connection {
	let socket: WebSocket | undefined;
	let isClosed = false;
	let silentMs = 0;
	let sincePongMs = 0;
	let text = "";
	/** Zero during the first handshake. */
	let timeoutMs = 0;
	let awaitsToken = false;
	const timer = setInterval(() => {
		silentMs += TICK_MS;
		sincePongMs += TICK_MS;
		if (silentMs > ((!awaitsToken && timeoutMs) || HANDSHAKE_TIMEOUT_MS)) close(new Error("timed out"));
	}, TICK_MS);
	const close = (cause?: unknown): void => {
		if (isClosed) return;
		isClosed = true;
		clearInterval(timer);
		// The socket's own event may take minutes if the network is gone.
		socket?.close();
		onClose(cause);
	};
	const send = (text: string): void => {
		if (socket?.readyState === 1) socket.send(text);
	};
	const authenticate = async (): Promise<void> => {
		silentMs = 0;
		awaitsToken = true;
		try {
			const renews = typeof token === "function";
			const current = renews ? await token() : token;
			awaitsToken = false;
			send(JSON.stringify(["hello", PROTOCOL_VERSION, current ?? null, key ?? null, renews] satisfies ClientMessage));
		} catch (error) {
			close(error);
		}
	};
	const receive = ({ data }: { data: string }): void => {
		if (isClosed) return;
		try {
			text += data[0] === "[" ? data : data.slice(1);
			const message: GatewayMessage | [] = data[0] === "+" ? [] : JSON.parse(text);
			if (message[0] === "welcome") timeoutMs = 2 * message[1];
			// On a slow link, the `ping` waits behind other data.
			if (message[0] === "ping" || (timeoutMs && sincePongMs > timeoutMs / 2)) {
				sincePongMs = 0;
				send('["pong"]');
			}
			if (timeoutMs && !awaitsToken) silentMs = 0;
			if (!message[0]) return;
			text = "";
			onMessage(message);
		} catch (error) {
			close(error);
		}
	};
	// It is async so that `onClose` is not called before this function returns.
	const dial = async (): Promise<void> => {
		socket = new WebSocket(url);
		socket.onopen = authenticate;
		socket.onmessage = receive as never;
		socket.onerror = ({ error }) => close(error);
		socket.onclose = () => close();
	};
	dial().catch(close);
	return { send, authenticate, close };
}
