/** Recovers a body that the program's own middleware has already read, such as `express.json()`. */
import type { IncomingMessage } from "node:http";
import { SkeinError } from "@skein/kernel";
import { isUrlEncoded, looksLikeJson } from "./read-form.js";

/** Updates the request's `content-type` to describe the returned bytes. @throws SKEIN_GATEWAY_BODY */
export function parsedBody(request: IncomingMessage & { body?: unknown; rawBody?: unknown }): Buffer {
	const { body, rawBody, headers } = request;
	const bytes = [rawBody, body].find(Buffer.isBuffer);
	if (bytes !== undefined) return bytes;
	// Parsers turn an empty body into `{}`.
	if (!request.readableDidRead) return Buffer.alloc(0);
	if (body === undefined) throw refusal("has consumed the body");
	const [type = ""] = (headers["content-type"] ?? "").split(";");
	if (typeof body === "string") {
		headers["content-type"] = type;
		return Buffer.from(body);
	}
	if (/^multipart\//i.test(type)) throw refusal("has taken the files out of the form");
	if (isUrlEncoded(type) && wasJson(Object.entries(Object(body))))
		throw refusal("has parsed JSON as a form; send it with content-type: application/json");
	headers["content-type"] = "application/json";
	return Buffer.from(JSON.stringify(body, refuseRounded));
}

const wasJson = (fields: readonly [string, unknown][]): boolean =>
	looksLikeJson(fields.map(([name, value]) => (value === "" ? name : `${name}=`)).join("&"));

function refuseRounded(_key: string, value: unknown): unknown {
	if (typeof value !== "number" || Math.abs(value) <= Number.MAX_SAFE_INTEGER) return value;
	throw refusal(`may have rounded the number ${value}; send a bigint as a string`);
}

const refusal = (what: string): SkeinError =>
	new SkeinError(
		"SKEIN_GATEWAY_BODY",
		`the server's middleware ${what}. The server can avoid this by mounting the gateway before its body parser`,
	);
