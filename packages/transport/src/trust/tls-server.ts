/** The TLS server of a listener, which closes connections that do not finish their handshake. */
import type { Server, TLSSocket, TlsOptions } from "node:tls";
import { realClock, scheduleResponseTimeout } from "@skein/kernel";
import { loadTls, PROTOCOL } from "./trust.js";

/** When Node.js reports a slow handshake. It leaves the socket open, even if the peer has hung up. */
const SLOW_HANDSHAKE_MS = 5_000;
/** How much longer such a handshake may take. Time in which this thread is blocked does not count. */
const GRACE_MS = 25_000;

export function createTlsServer(options: TlsOptions, onSecure: (socket: TLSSocket) => void): Server {
	const server = loadTls().createServer({ handshakeTimeout: SLOW_HANDSHAKE_MS, ...options, ...PROTOCOL }, onSecure);
	return server.on("tlsClientError", ({ code }: NodeJS.ErrnoException, socket) => {
		if (code !== "ERR_TLS_HANDSHAKE_TIMEOUT") return;
		const { cancel } = scheduleResponseTimeout(realClock, GRACE_MS, () => socket.destroy());
		socket.once("secure", cancel).once("close", cancel);
	});
}
