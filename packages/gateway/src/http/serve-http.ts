/** The HTTP server of `skein gateway`. */
import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { type HttpAddress, listenHttp } from "@skein/kernel/http";
import { closeServer } from "../close-server.js";
import { openGateway } from "./open-gateway.js";
import { closeIfIdle } from "./problems.js";
import { checkHeaders } from "./read-body.js";
import { type GatewayOptions, pathOf } from "./routes.js";
import { ignoreUpgrade, isSocketRequest } from "./upgrades.js";

export interface HttpGateway {
	/** Such as `http://127.0.0.1:8080`. */
	readonly origin: string;
	/** Stops accepting requests, and waits for those in flight until shortly after the grace period. */
	close(graceMs: number): Promise<void>;
}

/** @throws SKEIN_TRANSPORT_IN_USE, SKEIN_TRANSPORT_ADDRESS */
export async function serveHttp(options: Omit<GatewayOptions, "prefix">, listenAt: HttpAddress): Promise<HttpGateway> {
	const gateway = openGateway({ ...options, prefix: "" });
	const upgrades = (request: IncomingMessage): boolean => isSocketRequest(pathOf(request.url), request);
	// Bun 1.3 ignores this option, so the listener checks again.
	const server = createServer({ shouldUpgradeCallback: upgrades });
	server.on("request", (request, response) => gateway.handle(pathOf(request.url), request, response));
	server.on("upgrade", (request, socket, head) =>
		(upgrades(request) ? gateway.upgrade : ignoreUpgrade)(request, socket, head),
	);
	// A client with a large body may send `expect: 100-continue` first.
	server.on("checkContinue", (request: IncomingMessage, response: ServerResponse) => {
		gateway.handle(pathOf(request.url), request, response, () => {
			checkHeaders(request, options.settings.maxBody);
			response.writeContinue();
		});
	});
	server.on("timeout", closeIfIdle);
	server.on("connect", (_request, socket) => {
		// The client may disconnect before it reads this.
		socket.on("error", () => socket.destroy());
		socket.end("HTTP/1.1 403 Forbidden\r\nconnection: close\r\n\r\n");
	});
	return {
		origin: await listenHttp(server, listenAt),
		async close(graceMs) {
			const closed = once(server, "close");
			server.close();
			const drained = gateway.close(graceMs).then(() => server.closeIdleConnections());
			await closeServer(Promise.all([closed, drained]), graceMs, () => server.closeAllConnections());
		},
	};
}
