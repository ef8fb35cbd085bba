/**
 * Serves the control address of a node: `/health`, `/ready` and `/metrics` for other programs, and the dashboard for
 * people.
 *
 * S1  a request from another site gets 403 before anything else is checked, whatever its method.
 * S2  everything that shows names or tasks needs the token of the printed address.
 * S3  only a POST changes anything: it calls a function, or does one of the changes that pages offer. It needs the token,
 *     too, and is in the log.
 */
import { once } from "node:events";
import type { IncomingMessage, ServerResponse } from "node:http";
import { listenHttp, pageHeaders, parseHttpAddress, refuseForeign } from "@skein/kernel/http";
import type { ControlCertificate, ControlServer, ObservedRuntime, TaskFilter } from "@skein/runtime";
import { AccessToken, createControlServer, noteAction } from "./control-access.js";
import { LiveView } from "./live-view.js";
import type { QueryHandler } from "./node-queries.js";
import { pageFiles } from "./page-files.js";
import { type ControlResponse, ProbeResponses } from "./probe-responses.js";

const JSON_TEXT = { "content-type": "application/json" };
const CALL = "/call/";
const UNKNOWN = "Open the URL that the program printed at startup: it includes an access token.";

/** What the pages need from packages above this one. */
export interface ControlPages {
	readonly openFunctions?: () => Promise<FunctionHandler>;
	/** The queries that pages send to the nodes, by path. */
	readonly queries?: ReadonlyMap<string, QueryHandler>;
	/** What pages can change, by path. */
	readonly changes?: ReadonlyMap<string, QueryHandler>;
	/** Needed for an address that other machines can reach. */
	readonly certificate?: ControlCertificate | undefined;
}

/** @throws SKEIN_CONFIG_INVALID, SKEIN_TRANSPORT_IN_USE, SKEIN_TRANSPORT_INSECURE */
export async function serveControl(
	runtime: ObservedRuntime,
	address: string,
	{ openFunctions = async () => noFunctions, queries, changes, certificate }: ControlPages = {},
): Promise<ControlServer> {
	const place = parseHttpAddress("control", address);
	const scheme = place.isOwn ? "http" : "https";
	const machines = new ProbeResponses(runtime);
	const view = new LiveView(runtime);
	let handler: Promise<FunctionHandler> | undefined;
	const functions = (): Promise<FunctionHandler> => {
		handler ??= openFunctions().catch(unavailableFunctions);
		return handler;
	};
	const server = await createControlServer(place, certificate, async (request, response) => {
		const result = await respondTo(request);
		if (result === "call") await (await functions()).call(request.url!, request, response);
		else if (result === "events") view.watch(request, response, pageHeaders);
		else send(response, result);
	});
	server.on("connect", (_request, socket) => {
		// The client may have left before it reads this.
		socket.on("error", () => socket.destroy());
		socket.end("HTTP/1.1 403 Forbidden\r\nconnection: close\r\n\r\n");
	});
	// An open dashboard must not keep the program alive.
	server.on("connection", (socket) => socket.unref());
	server.unref();
	const origin = (await listenHttp(server, place)).replace(/^http/, scheme);
	const token = new AccessToken(Number(new URL(origin).port));
	const dashboard = `${origin}/?token=${token.text}`;
	// The log of the node has what is written with `console`, and must not have the token.
	process.stderr.write(`skein: the dashboard is at ${dashboard}\n`);

	/** Returns the response, or the name of the part that handles the request itself. */
	async function respondTo(request: IncomingMessage): Promise<ControlResponse | "events" | "call"> {
		const { headers, method, url = "" } = request;
		const foreign = refuseForeign(headers, undefined, scheme);
		if (foreign !== undefined) return [403, foreign];
		const [path = "", query] = url.split("?", 2);
		const params = new URLSearchParams(query);
		const change = changes?.get(path);
		if (method === "POST" && (change !== undefined || path.startsWith(CALL))) {
			if (!token.isIn(headers)) return [401, UNKNOWN];
			noteAction(runtime.nodes()[0]?.name ?? "", request);
			return change === undefined ? "call" : toResponse(change(params));
		}
		if (method !== "GET" && method !== "HEAD") return [405, "Only GET is allowed.", { allow: "GET, HEAD" }];
		const ofMachine = await machines.respond(path);
		if (ofMachine !== undefined) return ofMachine;
		if (path === "/" && token.matches(params.get("token") ?? ""))
			return [303, "The dashboard is at /", { location: "/", "set-cookie": token.setCookie }];
		if (!token.isIn(headers)) return [401, UNKNOWN];
		if (path === "/events") return "events";
		if (path === "/task") return toResponse(runtime.explainTask(params.get("id") ?? ""));
		if (path === "/tasks") return json(runtime.tasks(filterIn(params)));
		if (path === "/openapi.json") return describeFunctions();
		const handler = queries?.get(path);
		if (handler !== undefined) return toResponse(handler(params));
		const file = pageFiles.get(path);
		return file === undefined ? [404, "Not found."] : [200, file.text, { "content-type": file.type }];
	}

	async function describeFunctions(): Promise<ControlResponse> {
		try {
			return [200, await (await functions()).describe(), JSON_TEXT];
		} catch (error) {
			return unavailable(error as Error);
		}
	}

	return {
		dashboard,
		async close() {
			view.close();
			machines.close();
			const closed = once(server, "close");
			server.close();
			server.closeAllConnections();
			await closed;
		},
	};
}

async function toResponse(result: Promise<unknown>): Promise<ControlResponse> {
	try {
		return json((await result) ?? null);
	} catch (error) {
		return [503, (error as Error).message];
	}
}

const json = (value: unknown): ControlResponse => [200, JSON.stringify(value), JSON_TEXT];
const unavailable = ({ message }: Error): ControlResponse => [503, JSON.stringify({ detail: message }), JSON_TEXT];

function filterIn(params: URLSearchParams): TaskFilter {
	const filters = ["function", "node", "status"].flatMap((name) =>
		params.has(name) ? [[name, params.get(name)]] : [],
	);
	return { most: 200, ...Object.fromEntries(filters) };
}

function send(response: ServerResponse, [status, body, headers = {}]: ControlResponse): void {
	response.writeHead(status, { ...pageHeaders, "content-type": "text/plain; charset=utf-8", ...headers });
	response.end(headers["content-type"] === undefined ? `${body}\n` : body);
}

/** Describes and calls the functions of the program for the dashboard. A package above this one implements it. */
export interface FunctionHandler {
	/** Returns an OpenAPI document. Rejects if the types of the functions cannot be read. */
	describe(): Promise<string>;
	/** Reads the arguments, calls the function, and always responds to the request, even after an error. */
	call(path: string, request: IncomingMessage, response: ServerResponse): Promise<void>;
}

/** Stands in for a handler that could not be loaded. */
const unavailableFunctions = (error: Error): FunctionHandler => ({
	describe: () => Promise.reject(error),
	call: async (_path, _request, response) => send(response, unavailable(error)),
});

const noFunctions: FunctionHandler = {
	describe: () => Promise.reject(new Error("This program cannot read the types of its functions.")),
	async call(_path, _request, response) {
		response.writeHead(404, pageHeaders).end();
	},
};
