/** A node's responses to probes and to Prometheus, at its control address and at its health address. */

import { once } from "node:events";
import { createServer } from "node:http";
import { warnOnce } from "@skein/kernel";
import { listenHttp, pageHeaders, parseHttpAddress } from "@skein/kernel/http";
import type { HealthServer, ObservedRuntime } from "@skein/runtime";
import { LoopDelay } from "./loop-delay.js";
import { writeCallMetrics, writeMetrics } from "./write-metrics.js";

export type ControlResponse = readonly [status: number, body: string, headers?: Readonly<Record<string, string>>];

const METRICS = { "content-type": "text/plain; version=0.0.4; charset=utf-8" };
const CUT_OFF =
	"The node is cut off from the surviving side of a network partition (cluster.split), so it hosts no keyed actors and grants no locks. " +
	"If the other nodes are gone for good, restart it.";

export class ProbeResponses {
	readonly #runtime: ObservedRuntime;
	readonly #delay = new LoopDelay();
	readonly #findProblem: (() => string | undefined) | undefined;
	#isReady = false;

	constructor(runtime: ObservedRuntime, findProblem?: () => string | undefined) {
		this.#findProblem = findProblem;
		this.#runtime = runtime;
		runtime.ready.then(
			() => {
				this.#isReady = true;
			},
			() => undefined, // The code that started the runtime gets this error, and closes the server.
		);
	}

	/** Undefined for any other path. */
	async respond(path: string): Promise<ControlResponse | undefined> {
		if (path === "/health") return [200, "ok"];
		try {
			if (path === "/ready") return this.#readiness();
			if (path !== "/metrics") return undefined;
			await this.#runtime.serviceChecks?.measure();
			return [200, writeMetrics(this.#runtime) + writeCallMetrics(this.#runtime, this.#delay), METRICS];
		} catch (error) {
			// A service of the program has thrown. These paths need no authentication, so only the log has the error.
			warnOnce(`${path} failed: ${error}`, undefined, path);
			return [503, "The node cannot report its state; see its log."];
		}
	}

	close(): void {
		this.#delay.close();
	}

	#readiness(): ControlResponse {
		const [self] = this.#runtime.nodes();
		if (self?.draining === true) return [503, "The node is not accepting new calls."];
		if (self?.standing === "cut-off") return [503, CUT_OFF];
		const problem =
			this.#runtime.cluster().apart ?? this.#runtime.serviceChecks?.problems()[0] ?? this.#findProblem?.();
		if (problem !== undefined) return [503, problem];
		return this.#isReady ? [200, "ready"] : [503, "The node has not joined the cluster yet."];
	}
}

/**
 * Serves `/health`, `/ready` and `/metrics`, and nothing else, without authentication. So probes and Prometheus reach them in any
 * cluster: nothing here changes the node, or shows arguments, results or tasks.
 * @param findProblem says why a program is not ready although its node is
 * @throws SKEIN_CONFIG_INVALID, SKEIN_TRANSPORT_IN_USE, SKEIN_TRANSPORT_ADDRESS
 */
export async function serveHealth(
	runtime: ObservedRuntime,
	address: string,
	findProblem?: () => string | undefined,
): Promise<HealthServer> {
	const place = parseHttpAddress("health", address);
	const responses = new ProbeResponses(runtime, findProblem);
	const server = createServer(async ({ method, url = "" }, response) => {
		const isRead = method === "GET" || method === "HEAD";
		const [status, body, headers] = isRead
			? ((await responses.respond(url.split("?", 1)[0]!)) ?? [404, "This address serves /health, /ready and /metrics."])
			: [405, "Only GET is allowed.", { allow: "GET, HEAD" }];
		response.writeHead(status, { ...pageHeaders, "content-type": "text/plain; charset=utf-8", ...headers });
		response.end(status === 200 && body.endsWith("\n") ? body : `${body}\n`);
	});
	server.on("connection", (socket) => socket.unref());
	server.unref();
	try {
		const origin = await listenHttp(server, place);
		return {
			origin,
			async close() {
				responses.close();
				const closed = once(server, "close");
				server.close();
				server.closeAllConnections();
				await closed;
			},
		};
	} catch (error) {
		responses.close();
		throw error;
	}
}
