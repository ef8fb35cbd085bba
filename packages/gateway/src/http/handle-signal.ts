/**
 * `POST /runs/<id>/signals/<name>` sends a signal to a workflow run. The client needs either a key that may call the
 * workflow, or the link that the run created for this signal, which ends in `?secret=…`.
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import { SkeinError } from "@skein/kernel";
import type { StoredRuns } from "../backend.js";
import type { Client, Clients } from "../clients.js";
import { parseUntypedJson } from "../json/parse-json.js";
import type { CallLimits } from "./call-limits.js";
import { decodeText, readBody } from "./read-body.js";
import { isUrlEncoded, looksLikeJson, readForm } from "./read-form.js";

export interface SignalRequest {
	readonly path: string;
	readonly clients: Clients;
	readonly runs: StoredRuns;
	readonly limits: CallLimits;
	readonly maxBody: number;
	readonly headers: Readonly<Record<string, string>>;
}

const PATH = /^\/runs\/([^/]+)\/signals\/([^/]+)$/;

/** @throws errors that the caller must send as problem details */
export async function handleSignal(
	request: IncomingMessage,
	response: ServerResponse,
	{ path, clients, runs, limits, maxBody, headers }: SignalRequest,
): Promise<void> {
	const { searchParams } = new URL(request.url ?? "", "http://gateway");
	const [, run = "", name = ""] = PATH.exec(path) ?? [];
	const signal = decodeURIComponent(name);
	const secret = searchParams.get("secret");
	// Requests with a secret are rate-limited too, which slows down guessing.
	const client = secret === null ? clients.ofRequest(request) : undefined;
	const caller = client?.name || (request.socket.remoteAddress ?? "");
	limits.enter(caller);
	try {
		const maySignal = client === undefined ? runs.hasLink(run, signal, secret!) : mayCall(client, runs, run);
		if (!(await maySignal)) throw unknownRun(run);
		const value = await readValue(request, maxBody);
		await runs.signal(run, signal, value);
		response.writeHead(204, headers).end();
	} finally {
		limits.leave(caller);
	}
}

const mayCall = async ({ functions }: Client, runs: StoredRuns, run: string): Promise<boolean> =>
	functions.ids.includes((await runs.functionOf(run)).function);

/** The same error for a run that does not exist and for one that the client may not see. */
const unknownRun = (run: string): SkeinError =>
	new SkeinError("SKEIN_DURABLE_UNKNOWN", `no workflow run ${run} is stored`);

/** Reads JSON, form fields, or else a string. Returns undefined for an empty body. */
async function readValue(request: IncomingMessage, maxBody: number): Promise<unknown> {
	const body = await readBody(request, maxBody);
	const type = request.headers["content-type"] ?? "";
	const isForm = isUrlEncoded(type) ? !looksLikeJson(body.toString()) : /^multipart\/form-data/i.test(type);
	if (isForm) return readForm(body, type);
	const text = decodeText(body, type);
	if (text === "") return undefined;
	try {
		return parseUntypedJson(text);
	} catch (cause) {
		if (!(cause instanceof SyntaxError)) throw cause;
		if (!/json/i.test(type) && !isUrlEncoded(type)) return text;
		throw new SkeinError("SKEIN_GATEWAY_BODY", `the body is not valid JSON: ${(cause as Error).message}`, { cause });
	}
}
