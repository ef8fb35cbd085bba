/**
 * An S3-compatible store on this machine's loopback address. Each directory inside a directory is a bucket. Signatures are
 * checked as Amazon documents it ("Authenticating Requests: Using the Authorization Header").
 */
import { createHash, createHmac } from "node:crypto";
import { existsSync, statSync } from "node:fs";
import type { IncomingHttpHeaders, ServerResponse } from "node:http";
import { join } from "node:path";
import { listResponse } from "./list-response.js";
import { startWebServer, type WebServer, type WebServerOptions } from "./web-server.js";

export const KEY_ID = "AKIAIOSFODNN7EXAMPLE";
export const SECRET = "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY";

export interface ObjectStoreOptions {
	/** Requests must have this token, and sign it. */
	readonly token?: string;
	/** The bucket that can be read without a signature. */
	readonly open?: string;
	readonly region?: string;
	/** The most keys of one list. */
	readonly page?: number;
	/** Called first for each request. Returns true if it has responded. */
	readonly trouble?: WebServerOptions["answer"];
}

export function startObjectStore(folder: string, options: ObjectStoreOptions = {}): Promise<WebServer> {
	const { token, open, region = "us-east-1", page = 2, trouble } = options;
	return startWebServer(folder, {
		ranges: true,
		answer(request, response) {
			if (trouble?.(request, response) === true) return true;
			const { url = "", method = "", headers } = request;
			const [path = "", query] = url.split("?");
			const [, bucket = "", key] = path.split("/");
			if (key === "hang-up") {
				response.destroy();
				return true;
			}
			const { authorization = "" } = headers;
			const [, id, , place, names = "", signature] =
				/^AWS4-HMAC-SHA256 Credential=(.+?)\/(\d{8})\/(.+?)\/s3\/aws4_request, SignedHeaders=(.+?), Signature=(\w+)$/.exec(
					authorization,
				) ?? [];
			if (authorization === "" && bucket !== open) return refuse(response, 403, "AccessDenied");
			if (authorization !== "") {
				if (id !== KEY_ID) return refuse(response, 403, "InvalidAccessKeyId");
				if (place !== region)
					return refuse(response, 400, "AuthorizationHeaderMalformed", `<Region>${region}</Region>`);
				const signed = names.split(";");
				const isComplete = Object.keys(headers).every((name) => !name.startsWith("x-amz-") || signed.includes(name));
				if (
					!isComplete ||
					!signed.includes("host") ||
					signature !== signatureOf({ method, url, headers, signed, region })
				)
					return refuse(response, 403, "SignatureDoesNotMatch", `<SecretHint>${SECRET}</SecretHint>`);
				if (Math.abs(timeOf(headers) - Date.now()) > 900_000) return refuse(response, 403, "RequestTimeTooSkewed");
				if (headers["x-amz-security-token"] !== token) return refuse(response, 400, "InvalidToken");
			}
			if (!existsSync(join(folder, bucket))) return refuse(response, 404, "NoSuchBucket");
			if (key === "" && query !== undefined) {
				response.end(listResponse(join(folder, bucket), new URLSearchParams(query), page));
				return true;
			}
			const file = join(folder, decodeURIComponent(path));
			if (!existsSync(file) || !statSync(file).isFile()) return refuse(response, 404, "NoSuchKey");
			return false;
		},
	});
}

function refuse(response: ServerResponse, status: number, code: string, more = ""): true {
	response.writeHead(status, { "content-type": "application/xml" });
	response.end(`<?xml version="1.0" encoding="UTF-8"?>\n<Error><Code>${code}</Code>${more}</Error>`);
	return true;
}

export interface SignedRequest {
	readonly method: string;
	/** The path as it was sent. */
	readonly url: string;
	readonly headers: IncomingHttpHeaders;
	/** The names of the headers that are signed. */
	readonly signed: readonly string[];
	readonly region: string;
}

export function signatureOf({ method, url, headers, signed, region }: SignedRequest): string {
	const [path = "", query = ""] = url.split("?");
	const lines = signed.map((name) => `${name}:${String(headers[name]).trim().replace(/ +/g, " ")}\n`);
	const canonical = [method, path, query, lines.join(""), signed.join(";"), headers["x-amz-content-sha256"]].join("\n");
	const time = String(headers["x-amz-date"]);
	const scope = [time.slice(0, 8), region, "s3", "aws4_request"];
	const hash = createHash("sha256").update(canonical).digest("hex");
	const text = ["AWS4-HMAC-SHA256", time, scope.join("/"), hash].join("\n");
	const hmac = (key: string | Buffer, data: string) => createHmac("sha256", key).update(data).digest();
	return hmac(scope.reduce<string | Buffer>(hmac, `AWS4${SECRET}`), text).toString("hex");
}

const timeOf = (headers: IncomingHttpHeaders): number =>
	Date.parse(String(headers["x-amz-date"]).replace(/^(....)(..)(..T..)(..)(..Z)$/, "$1-$2-$3:$4:$5"));
