/**
 * Sends requests over HTTP. Programs use `fetch`, because they may have told it of a proxy or of certificates. Skein's
 * own commands ask for ranges with `node:http`, which needs less than half of the processor time.
 */
import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { finished } from "node:stream/promises";

/** What is needed of a `Response`. */
export interface WebAnswer extends Pick<Response, "ok" | "status" | "statusText" | "redirected" | "url" | "text"> {
	readonly headers: Pick<Headers, "get" | "has">;
	readonly body: Response["body"] | Readable;
}

export interface WebRequest extends Omit<RequestInit, "headers" | "signal"> {
	readonly headers: Readonly<Record<string, string>>;
	readonly signal: AbortSignal;
}

const MAX_REDIRECTS = 20;

let isDirect = false;

/** From now on, ranges pass `fetch` by. By default they do not if this process may have given it settings. */
export function askForRangesDirectly(isWanted = !mayHaveSettings()): void {
	isDirect = isWanted;
}

const mayHaveSettings = (): boolean =>
	process.env.NODE_USE_ENV_PROXY !== undefined || Symbol.for("undici.globalDispatcher.1") in globalThis;

export async function sendRequest(url: string, request: WebRequest): Promise<WebAnswer> {
	if (!isDirect || request.headers.range === undefined) return fetch(url, request);
	let { headers } = request;
	for (let at = new URL(url), count = 0; count <= MAX_REDIRECTS; count += 1) {
		const answer = await getAsItIs(at.href, { ...request, headers });
		const isRedirect = /^30[12378]$/.test(String(answer.status)) && request.redirect !== "manual";
		const named = isRedirect ? answer.headers.get("location") : null;
		if (named === null && !isPacked(answer)) return { ...answer, redirected: count > 0 };
		await dropBody(answer);
		if (named === null) return fetch(url, request);
		const next = new URL(named, at);
		const { authorization: _, ...others } = headers;
		if (next.origin !== at.origin) headers = others;
		at = next;
	}
	throw new Error(`it redirects more than ${MAX_REDIRECTS} times`);
}

/** Follows no redirect, and unpacks nothing. `fetch` cannot be told to leave a packed answer as it is. */
export async function getAsItIs(url: string, { headers, signal }: WebRequest): Promise<WebAnswer> {
	const { get } = await (url.startsWith("https:") ? import("node:https") : import("node:http"));
	const sent = get(url, { headers: { accept: "*/*", "user-agent": "node", ...headers }, signal });
	const [body] = (await once(sent, "response")) as [IncomingMessage];
	// From now on, whoever reads the body gets the errors.
	sent.on("error", () => undefined);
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

/** Gives the pieces of the body to `take` as they arrive, until that returns false. */
export async function eachPiece({ body }: WebAnswer, take: (piece: Uint8Array) => boolean): Promise<void> {
	if (!(body instanceof Readable)) {
		for await (const piece of body ?? []) if (!take(piece)) return;
		return;
	}
	// A loop over this stream would first copy the pieces that wait into a longer one.
	await new Promise<void>((resolve, reject) => {
		finished(body).then(resolve, reject);
		body.on("data", (piece: Uint8Array) => {
			if (body.destroyed || take(piece)) return;
			resolve();
			body.destroy();
		});
	});
}

/** Stores repeat whatever a writer has said, also `utf-8` and `aws-chunked`. */
export const isPacked = ({ headers }: WebAnswer): boolean =>
	/\b(?:gzip|deflate|br|zstd)\b/i.test(headers.get("content-encoding") ?? "");

/** A part of a packed file cannot be unpacked. That is no error if nobody reads it. */
export async function dropBody({ body }: WebAnswer): Promise<void> {
	if (body instanceof Readable) body.destroy();
	else await body?.cancel().catch(() => undefined);
}
