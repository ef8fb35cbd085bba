/**
 * Sends HTTP requests. The content of files is requested without `fetch`, which needs several times the CPU time,
 * unless the program has configured how requests are sent.
 */
import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { finished } from "node:stream/promises";
import { isFetchConfigured, UNDECODED_HEADER, withoutDecoding } from "./configured-fetch.js";
import { httpFor, isAgentConfigured, requestRange } from "./range-connection.js";

/** The subset of `Response` that is used. */
export interface WebResponse extends Pick<Response, "ok" | "status" | "statusText" | "redirected" | "url" | "text"> {
	readonly headers: Pick<Headers, "get" | "has">;
	readonly body: Response["body"] | Readable;
	/** If present, the chunks of the body are consecutive views of it, so the reader need not copy them. */
	readonly memory?: Uint8Array;
	/** Whether the body still has its `Content-Encoding`. */
	readonly isRaw?: boolean;
}

export interface WebRequest extends Omit<RequestInit, "headers" | "signal"> {
	readonly headers: Readonly<Record<string, string>>;
	readonly signal: AbortSignal;
}

const MAX_REDIRECTS = 20;
/** Only sequential reads grow to this size. For others, one more connection would cost more than it saves. */
const LARGE_RANGE_BYTES = 2 * 1024 * 1024;

let followsAgent = false;

/** Lets a configured global agent apply to the content of files. Commands do; a program's agent is for its own requests. */
export function followGlobalAgent(): void {
	followsAgent = true;
}

export async function sendRequest(url: string, request: WebRequest): Promise<WebResponse> {
	const isContent = (request.method ?? "GET") === "GET" && request.headers["accept-encoding"] === "identity";
	if (!isContent) return fetch(url, request);
	if (isFetchConfigured()) return fetchContent(url, request);
	let { headers } = request;
	for (let at = new URL(url), count = 0; count <= MAX_REDIRECTS; count += 1) {
		if (!followsAgent && isAgentConfigured(at.href)) return fetchContent(url, request);
		const response = await getRaw(at.href, { ...request, headers });
		const isRedirect = /^30[12378]$/.test(String(response.status)) && request.redirect !== "manual";
		const location = isRedirect ? response.headers.get("location") : null;
		if (location === null) return { ...response, redirected: count > 0 };
		await dropBody(response);
		const next = new URL(Buffer.from(location, "latin1").toString(), at);
		const { authorization: _, ...others } = headers;
		if (next.origin !== at.origin) headers = others;
		at = next;
	}
	throw new Error(`it redirects more than ${MAX_REDIRECTS} times`);
}

async function fetchContent(address: string, request: WebRequest): Promise<WebResponse> {
	const response = await fetch(address, { ...request, ...withoutDecoding() });
	const encoding = response.headers.get(UNDECODED_HEADER);
	if (!encoding) return response;
	const { ok, status, statusText, redirected, url, body } = response;
	const headers = new Headers([...response.headers, ["content-encoding", encoding]]);
	return { ok, status, statusText, redirected, url, body, headers, isRaw: true, text: () => response.text() };
}

/** Neither follows redirects nor decompresses. */
export async function getRaw(url: string, { headers: given, signal }: WebRequest): Promise<WebResponse> {
	const headers = { accept: "*/*", "user-agent": "node", ...given };
	const [, first, last] = /^bytes=(\d+)-(\d+)$/.exec(given.range ?? "") ?? [];
	const length = Number(last) + 1 - Number(first);
	const range = length >= LARGE_RANGE_BYTES ? await requestRange(new URL(url), { headers, signal, length }) : undefined;
	const { fields, ...response } = range ?? (await getWithNode(url, { headers, signal }));
	return {
		...response,
		url,
		ok: response.status >= 200 && response.status < 300,
		redirected: false,
		isRaw: true,
		headers: { get: (name) => fields[name]?.toString() ?? null, has: (name) => name in fields },
		text: () => text(response.body),
	};
}

async function getWithNode(url: string, { headers, signal }: WebRequest) {
	const request = httpFor(url).get(url, { headers, signal });
	const [body] = (await once(request, "response")) as [IncomingMessage];
	// From now on, the reader of the body gets the errors. Node.js would take a reset for the end of a body without a length.
	request.on("error", (error: NodeJS.ErrnoException) => {
		if (error.syscall === "read" && !body.complete) body.destroy(error);
	});
	return { status: body.statusCode ?? 500, statusText: body.statusMessage ?? "", fields: body.headers, body };
}

/** Passes the chunks of the body to `take` as they arrive, until it returns false. */
export async function forEachChunk({ body }: WebResponse, take: (chunk: Uint8Array) => boolean): Promise<void> {
	if (!(body instanceof Readable)) {
		for await (const chunk of body ?? []) if (!take(chunk)) return;
		return;
	}
	// Iterating over this stream would first concatenate the buffered chunks.
	await new Promise<void>((resolve, reject) => {
		finished(body).then(resolve, reject);
		body.on("data", (chunk: Uint8Array) => {
			if (body.destroyed || take(chunk)) return;
			resolve();
			body.destroy();
		});
	});
}

/** Object stores echo whatever encoding the writer set, even `utf-8` or `aws-chunked`. */
export const isCompressed = ({ headers }: WebResponse): boolean =>
	/\b(?:gzip|deflate|br|zstd)\b/i.test(headers.get("content-encoding") ?? "");

/** A range of a compressed file cannot be decompressed. That error is ignored, because the body is not needed. */
export async function dropBody({ body }: WebResponse): Promise<void> {
	if (body instanceof Readable) body.destroy();
	else await body?.cancel().catch(() => undefined);
}
