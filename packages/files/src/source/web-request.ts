/**
 * Sends HTTP requests. Programs use `fetch`, because they may have configured a proxy or certificates for it. Skein's
 * own commands request ranges with `node:http`, which needs less than half the CPU time.
 */
import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { finished } from "node:stream/promises";

/** The subset of `Response` that is used. */
export interface WebResponse extends Pick<Response, "ok" | "status" | "statusText" | "redirected" | "url" | "text"> {
	readonly headers: Pick<Headers, "get" | "has">;
	readonly body: Response["body"] | Readable;
}

export interface WebRequest extends Omit<RequestInit, "headers" | "signal"> {
	readonly headers: Readonly<Record<string, string>>;
	readonly signal: AbortSignal;
}

const MAX_REDIRECTS = 20;

let isDirect = false;

/** Makes range requests bypass `fetch`. By default, they do so unless this process may have configured `fetch`. */
export function askForRangesDirectly(isWanted = !mayHaveSettings()): void {
	isDirect = isWanted;
}

const mayHaveSettings = (): boolean =>
	process.env.NODE_USE_ENV_PROXY !== undefined || Symbol.for("undici.globalDispatcher.1") in globalThis;

export async function sendRequest(url: string, request: WebRequest): Promise<WebResponse> {
	if (!isDirect || request.headers.range === undefined) return fetch(url, request);
	let { headers } = request;
	for (let at = new URL(url), count = 0; count <= MAX_REDIRECTS; count += 1) {
		const response = await getRaw(at.href, { ...request, headers });
		const isRedirect = /^30[12378]$/.test(String(response.status)) && request.redirect !== "manual";
		const location = isRedirect ? response.headers.get("location") : null;
		if (location === null && !isCompressed(response)) return { ...response, redirected: count > 0 };
		await dropBody(response);
		if (location === null) return fetch(url, request);
		const next = new URL(location, at);
		const { authorization: _, ...others } = headers;
		if (next.origin !== at.origin) headers = others;
		at = next;
	}
	throw new Error(`it redirects more than ${MAX_REDIRECTS} times`);
}

/** Neither follows redirects nor decompresses. `fetch` cannot be configured to skip decompression. */
export async function getRaw(url: string, { headers, signal }: WebRequest): Promise<WebResponse> {
	const { get } = await (url.startsWith("https:") ? import("node:https") : import("node:http"));
	const request = get(url, { headers: { accept: "*/*", "user-agent": "node", ...headers }, signal });
	const [body] = (await once(request, "response")) as [IncomingMessage];
	// From now on, the reader of the body gets the errors.
	request.on("error", () => undefined);
	const { statusCode: status = 500, statusMessage: statusText = "" } = body;
	return {
		url,
		status,
		statusText,
		body,
		ok: status >= 200 && status < 300,
		redirected: false,
		headers: { get: (name) => body.headers[name]?.toString() ?? null, has: (name) => name in body.headers },
		text: () => text(body),
	};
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
