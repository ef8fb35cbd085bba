/**
 * `POST /call/<function>` reads the arguments, calls the function and writes the result. If the client disconnects, the
 * call is aborted, unless the request has an idempotency key.
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import { nextTurn, SkeinError } from "@skein/kernel";
import type { StreamHandle } from "@skein/runtime";
import type { GatewaySettings } from "@skein/runtime/config";
import { type CallContext, readCallContext } from "../call-context.js";
import type { Client } from "../clients.js";
import type { Callable, CallHandle } from "../exposed-functions.js";
import { parseJson } from "../json/parse-json.js";
import { writeJson } from "../json/write-json.js";
import type { CallLimits } from "./call-limits.js";
import { errorEvent, startEvents, writeEvent } from "./event-streams.js";
import { endWith, type HttpResponse } from "./problems.js";
import { BYTES_TYPE, decodeText, rawBytes, readBody } from "./read-body.js";
import { respondOnce } from "./response-cache.js";

export interface CallRequest {
	readonly id: string;
	readonly client: Pick<Client, "name" | "functions" | "responses">;
	readonly settings: Pick<GatewaySettings, "maxBody">;
	readonly limits: CallLimits;
	readonly headers: Readonly<Record<string, string>>;
}

const JSON_TYPE = { "content-type": "application/json" };

/** @throws errors that the caller must send as problem details */
export async function handleCall(
	request: IncomingMessage,
	response: ServerResponse,
	{ id, client, settings, limits, headers }: CallRequest,
): Promise<void> {
	const caller = client.name || (request.socket.remoteAddress ?? "");
	limits.enter(caller);
	try {
		const context = readCallContext(request.headers);
		const found = client.functions.find(id);
		const body = await readBody(request, settings.maxBody);
		await endOfTurn();
		const fn = found instanceof Promise ? await found : found;
		await respondToCall(request, response, { fn, body, context, headers, scope: () => client, outlivesClient: false });
	} finally {
		limits.leave(caller);
	}
}

export interface AdmittedCall extends Pick<CallRequest, "headers"> {
	readonly fn: Callable;
	readonly body: Buffer;
	readonly context: CallContext;
	/** Whether the call continues after a disconnect. A stream never does. */
	readonly outlivesClient: boolean;
	/** The scope of an idempotency key. */
	scope(): Pick<Client, "name" | "responses">;
}

/** @throws errors that the caller must send as problem details */
export async function respondToCall(
	request: IncomingMessage,
	response: ServerResponse,
	{ fn, body, context, headers, scope, outlivesClient }: AdmittedCall,
): Promise<void> {
	const args = rawBytes.areSent(request.headers)
		? rawBytes.toArguments(fn, body)
		: readJsonArguments(fn, decodeText(body, request.headers["content-type"]));
	// The client may have disconnected while it waited for the types.
	if (response.destroyed) return;
	const write = (value: unknown): string => writeJson(value, fn.isPlain);
	if (fn.result.kind === "stream")
		return await sendEvents(abortOnClose(response, fn.stream(args, context)), response, headers, write);
	const toResponse = (value: unknown): HttpResponse => {
		const bytes = rawBytes.areWanted(request.headers) ? rawBytes.ofResult(value) : undefined;
		if (bytes !== undefined) return { status: 200, headers: { "content-type": BYTES_TYPE }, body: bytes };
		return { status: 200, headers: JSON_TYPE, body: write(value) };
	};
	const call = (): CallHandle => fn.call(args, context);
	const { key } = context;
	const type = `HTTP ${request.headers["content-type"] ?? ""}`;
	const reply =
		key === undefined
			? toResponse(await (outlivesClient ? call() : abortOnClose(response, call())))
			: await respondOnce({ id: fn.id, client: scope(), key, type, body, call }, toResponse);
	send(response, reply, headers);
}

/**
 * With `content-length`, the headers and the body go out in one write. An array of headers is much faster than an
 * object.
 */
function send(
	response: ServerResponse,
	{ status, headers, body }: HttpResponse,
	common: HttpResponse["headers"],
): void {
	// Middleware that wraps `writeHead`, such as a logger, may not understand the array.
	if (Object.hasOwn(response, "writeHead")) {
		endWith(response.writeHead(status, { ...common, ...headers, "content-length": Buffer.byteLength(body) }), body);
		return;
	}
	const all = ["content-length", String(Buffer.byteLength(body))];
	for (const name in common) all.push(name, common[name]!);
	for (const name in headers) all.push(name, headers[name]!);
	endWith(response.writeHead(status, all), body);
}

let turnEnded: Promise<void> | undefined;

/**
 * Resolves once the requests that have arrived on other connections have been read too. Their calls then share one
 * thread wake-up or one write to a link, which is the largest cost of a short call.
 */
function endOfTurn(): Promise<void> {
	turnEnded ??= new Promise((resolve) => {
		nextTurn(() => {
			turnEnded = undefined;
			resolve();
		});
	});
	return turnEnded;
}

function abortOnClose<T extends { abort(): void }>(response: ServerResponse, handle: T): T {
	response.once("close", () => handle.abort());
	return handle;
}

function readJsonArguments(fn: Callable, text: string): unknown[] {
	let value: unknown;
	try {
		value = text.trim() === "" ? [] : parseJson(text);
	} catch (cause) {
		throw new SkeinError("SKEIN_GATEWAY_BODY", `the body is not valid JSON: ${(cause as Error).message}`, { cause });
	}
	if (Array.isArray(value)) return fn.read(value, text.length);
	throw new SkeinError("SKEIN_GATEWAY_BODY", `the body must be a JSON array of the arguments: ${fn.type}`);
}

/**
 * Sends a stream as server-sent events: an unnamed event for each value, then `end` with the return value or `error`
 * with the problem details.
 * @throws the stream's error if it fails before its first value, so that it is reported like that of a call
 */
async function sendEvents(
	stream: StreamHandle<unknown, unknown>,
	response: ServerResponse,
	headers: Readonly<Record<string, string>>,
	write: (value: unknown) => string,
): Promise<void> {
	const closed = abortOnClose(response, new AbortController()).signal;
	let next = await stream.next();
	startEvents(response, headers);
	try {
		for (; next.done !== true; next = await stream.next())
			await writeEvent(response, `data: ${write(next.value)}\n\n`, closed);
		endWith(response, `event: end\ndata: ${write(next.value)}\n\n`);
	} catch (error) {
		if (!closed.aborted) response.end(errorEvent(error));
	}
}
