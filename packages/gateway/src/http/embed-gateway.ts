/** A gateway inside the program's own server. It takes only its own routes, and leaves the rest to the program. */
import type { IncomingMessage, ServerResponse } from "node:http";
import type { Duplex } from "node:stream";
import { type Duration, parseDuration } from "@skein/kernel";
import { openGateway } from "./open-gateway.js";
import { type GatewayOptions, pathOf } from "./routes.js";
import { ignoreUpgrade, isSocketRequest, serverOf, wantsWebSocket } from "./upgrades.js";

/** What `createGateway` returns. Its functions can be passed as listeners without `bind`. */
export interface Gateway extends AsyncDisposable {
	/** Responds to a request for one of the gateway's routes and returns true. Returns false for any other request. */
	handle(request: IncomingMessage, response: ServerResponse): boolean;
	/** `handle` as middleware for Express, Connect and Vite. It also works after a body parser. */
	middleware(request: IncomingMessage, response: ServerResponse, next: () => void): void;
	/**
	 * The listener for the server's `upgrade` event, which accepts the WebSocket of `skein/client`, and requests for the
	 * gateway's routes that offer HTTP/2. It returns false for other upgrades and leaves them to the other listeners.
	 * If there are none, they become ordinary requests.
	 * An upgrade does not pass the server's middleware, so a login there does not protect it.
	 */
	upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): boolean;
	/**
	 * Ends the subscriptions, responds to new requests with 503, and waits for calls in flight. It closes the connections
	 * that remain 5 s after `grace`, which defaults to 10 s. The server and the runtime keep running. Idempotent.
	 */
	close(options?: { readonly grace?: Duration }): Promise<void>;
	/** Calls `close()`. */
	[Symbol.asyncDispose](): Promise<void>;
}

const OWN_PATH =
	/^\/(?:call\/|actors\/[^/]+\/[^/]*\/|runs\/[^/]+\/(?:state$|stream$|signals\/)|errors\/SKEIN_|mcp$|openapi\.json$)/;

/** The `upgrade` listeners of all gateways, and the requests that one of them has taken. A server may have several. */
const [ownListeners, taken] = [new WeakSet<object>(), new WeakSet<IncomingMessage>()];

export function embedGateway(options: GatewayOptions): Gateway {
	const { prefix } = options;
	const gateway = openGateway(options);
	let closed: Promise<void> | undefined;
	/** Express removes the path at which middleware is mounted from `url`. */
	const findPath = ({ url, originalUrl }: IncomingMessage & { originalUrl?: string }): string | undefined => {
		const found = [url, originalUrl].find((one) => one?.startsWith(`${prefix}/`));
		return found && pathOf(found).slice(prefix.length);
	};
	const handle: Gateway["handle"] = (request, response) => {
		const path = findPath(request);
		if (path === undefined || !OWN_PATH.test(path)) return false;
		gateway.handle(path, request, response);
		return true;
	};
	const upgrade: Gateway["upgrade"] = (request, socket, head) => {
		if (taken.has(request)) return false;
		const path = findPath(request) ?? "";
		const listeners = serverOf(request)?.listeners("upgrade") ?? [];
		// A second listener would respond to it too.
		const isOffer = OWN_PATH.test(path) && !wantsWebSocket(request) && listeners.length === 1;
		if (isSocketRequest(path, request) || isOffer) {
			taken.add(request);
			(isOffer ? ignoreUpgrade : gateway.upgrade)(request, socket, head);
		} else if (listeners.at(-1) === upgrade && listeners.every((one) => ownListeners.has(one)))
			ignoreUpgrade(request, socket, head);
		return taken.has(request);
	};
	ownListeners.add(upgrade);
	const close: Gateway["close"] = async ({ grace = "10s" } = {}) => {
		closed ??= gateway.close(parseDuration(grace, "grace"));
		await closed;
	};
	return {
		handle,
		middleware: (request, response, next) => void (handle(request, response) || next()),
		upgrade,
		close,
		[Symbol.asyncDispose]: close,
	};
}
