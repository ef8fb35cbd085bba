/**
 * `POST /call/<function>` reads the arguments, makes the call and writes the result. If the client leaves, its call is
 * aborted, unless the request has an idempotency key.
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { nextTurn, realClock, SkeinError, type Timer } from "@skein/kernel";
import type { JoinHandle, StreamHandle } from "@skein/runtime";
import type { GatewaySettings } from "@skein/runtime/config";
import { readTerms } from "../call-terms.js";
import type { Client } from "../clients.js";
import { parseJson } from "../json/parse-json.js";
import { writeJson } from "../json/write-json.js";
import type { OfferedFunction } from "../offered-functions.js";
import type { CallLimits } from "./call-limits.js";
import { answerOnce } from "./kept-answers.js";
import { type Answer, problemOf } from "./problems.js";
import { BYTES_TYPE, decodeText, plainBytes, readBody } from "./read-body.js";

export interface CallRequest {
	readonly id: string;
	/** Who asks. */
	readonly client: Pick<Client, "name" | "functions" | "answers">;
	readonly settings: Pick<GatewaySettings, "maxBody">;
	readonly limits: CallLimits;
	readonly headers: Readonly<Record<string, string>>;
}

const JSON_TYPE = { "content-type": "application/json" };

/** @throws every error that must be answered as a problem */
export async function answerCall(
	request: IncomingMessage,
	response: ServerResponse,
	{ id, client, settings, limits, headers }: CallRequest,
): Promise<void> {
	limits.enter(client.name || (request.socket.remoteAddress ?? ""));
	try {
		const terms = readTerms(request.headers);
		const offered = client.functions.find(id);
		const body = await readBody(request, settings.maxBody);
		await othersRead();
		const fn = offered instanceof Promise ? await offered : offered;
		const args = plainBytes.areSent(request.headers)
			? plainBytes.toArguments(fn, body)
			: readList(fn, decodeText(body, request.headers["content-type"]));
		// The client may have left while it waited for the types.
		if (response.destroyed) return;
		const write = (value: unknown): string => writeJson(value, fn.isPlain);
		if (fn.result.kind === "stream")
			return await sendEvents(heldBy(response, fn.stream(args, terms)), response, headers, write);
		const answer = (value: unknown): Answer => {
			const bytes = plainBytes.areWanted(request.headers) ? plainBytes.ofResult(value) : undefined;
			if (bytes !== undefined) return { status: 200, headers: { "content-type": BYTES_TYPE }, body: bytes };
			return { status: 200, headers: JSON_TYPE, body: write(value) };
		};
		const call = (): JoinHandle<unknown> => fn.call(args, terms);
		const { key } = terms;
		const type = `HTTP ${request.headers["content-type"] ?? ""}`;
		const sent =
			key === undefined
				? answer(await heldBy(response, call()))
				: await answerOnce({ id, client, key, type, body, call }, answer);
		send(response, sent, headers);
	} finally {
		limits.leave();
	}
}

/** With the length, head and body leave in one write. A list of headers is made much faster than an object. */
function send(response: ServerResponse, { status, headers, body }: Answer, common: Answer["headers"]): void {
	const all = ["content-length", String(Buffer.byteLength(body))];
	for (const name in common) all.push(name, common[name]!);
	for (const name in headers) all.push(name, headers[name]!);
	response.writeHead(status, all).end(body);
}

let reading: Promise<void> | undefined;

/**
 * Resolves when the requests that have arrived on other connections were read, too. Their calls then wake a thread, or go
 * over a link, together. That takes longer than all else that is done for a short call.
 */
function othersRead(): Promise<void> {
	reading ??= new Promise((resolve) => {
		nextTurn(() => {
			reading = undefined;
			resolve();
		});
	});
	return reading;
}

/** Aborts the call when the client leaves. */
function heldBy<T extends { abort(): void }>(response: ServerResponse, handle: T): T {
	response.once("close", () => handle.abort());
	return handle;
}

function readList(fn: OfferedFunction, text: string): unknown[] {
	let value: unknown;
	try {
		value = text.trim() === "" ? [] : parseJson(text);
	} catch (cause) {
		throw new SkeinError("SKEIN_GATEWAY_BODY", `the body is not valid JSON: ${(cause as Error).message}`, { cause });
	}
	if (Array.isArray(value)) return fn.read(value, text.length);
	throw new SkeinError("SKEIN_GATEWAY_BODY", `the body must be a JSON array of the arguments: ${fn.type}`);
}

/** In milliseconds. Something is sent after this time, because proxies close silent connections. */
const SILENCE = 15_000;

/**
 * Sends the values of a stream as server-sent events: an event without a name for each value, and then `end` with what
 * the function returned, or `error` with the problem. An error before the first value is answered in the same way as
 * for a call.
 * @throws the error of the stream if it fails before its first value
 */
async function sendEvents(
	stream: StreamHandle<unknown, unknown>,
	response: ServerResponse,
	headers: Readonly<Record<string, string>>,
	write: (value: unknown) => string,
): Promise<void> {
	const first = await stream.next();
	response.writeHead(200, { ...headers, "content-type": "text/event-stream" });
	let silence: Timer;
	const speak = (): void => {
		silence = realClock.schedule(SILENCE, () => {
			response.write(":\n\n");
			speak();
		});
	};
	speak();
	async function* events(): AsyncGenerator<string> {
		try {
			let next = first;
			for (; next.done !== true; next = await stream.next()) yield `data: ${write(next.value)}\n\n`;
			yield `event: end\ndata: ${write(next.value)}\n\n`;
		} catch (error) {
			yield `event: error\ndata: ${JSON.stringify(problemOf(error))}\n\n`;
		}
	}
	try {
		await pipeline(Readable.from(events()), response);
	} catch {
		// If the reader has left, the stream is aborted.
	} finally {
		silence!.cancel();
	}
}
