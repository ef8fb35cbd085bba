/** Reads a request body up to a size limit: as a string in any common encoding, or as raw bytes. */
import type { IncomingHttpHeaders, IncomingMessage } from "node:http";
import { platform, SkeinError, textEncodingOf } from "@skein/kernel";
import type { TypeModel } from "@skein/macros/types";
import type { Signature } from "../exposed-functions.js";
import { bufferTypes } from "../json/write-json.js";
import { parsedBody } from "./parsed-body.js";
import { charsetOf } from "./read-form.js";
import { hasBody } from "./upgrades.js";

const utf8 = new TextDecoder("utf-8", { fatal: true });

/**
 * @param setting the name of the limit
 * @throws SKEIN_GATEWAY_SIZE, SKEIN_GATEWAY_ENCODING, SKEIN_GATEWAY_BODY
 */
export async function readBody(request: IncomingMessage, maxBytes: number, setting = "maxBody"): Promise<Buffer> {
	checkHeaders(request, maxBytes, setting);
	if (hasLostBody(request))
		throw new SkeinError(
			"SKEIN_GATEWAY_BODY",
			"the server has dropped the body; send this request without an `upgrade` header",
		);
	if (request.readableEnded) {
		const body = parsedBody(request);
		if (body.length > maxBytes) throw tooLarge(maxBytes, setting);
		return body;
	}
	if (request.destroyed) throw new SkeinError("SKEIN_GATEWAY_BODY", "the client has disconnected");
	const chunks = await collect(request, maxBytes, setting);
	const body = chunks.length === 1 ? chunks[0]! : Buffer.concat(chunks);
	if (body.length < Number(request.headers["content-length"]))
		throw new SkeinError(
			"SKEIN_GATEWAY_BODY",
			`the server's middleware has left only ${body.length} of the body's bytes. The server must mount the gateway before it`,
		);
	return body;
}

/** A WebSocket plugin may route an upgrade like any request. */
const hasLostBody = (request: IncomingMessage & { upgrade?: boolean }): boolean =>
	!platform.parsesUpgradeBodies && request.upgrade === true && hasBody(request);

/** Avoids `for await`: leaving that loop closes the connection, so the client could not read the error. */
function collect(request: IncomingMessage, maxBytes: number, setting: string): Promise<Buffer[]> {
	return new Promise((resolve, reject) => {
		const chunks: Buffer[] = [];
		let length = 0;
		request.on("data", (chunk: Buffer) => {
			length += chunk.length;
			if (length <= maxBytes) chunks.push(chunk);
			else {
				request.removeAllListeners("data");
				chunks.length = 0;
				reject(tooLarge(maxBytes, setting));
			}
		});
		request.on("end", () => resolve(chunks));
		request.on("error", reject).resume();
	});
}

/** Runs the checks that are possible before the body is sent. */
export function checkHeaders({ headers }: IncomingMessage, maxBytes: number, setting = "maxBody"): void {
	if (Number(headers["content-length"] ?? 0) > maxBytes) throw tooLarge(maxBytes, setting);
	const encoding = headers["content-encoding"] ?? "identity";
	if (encoding !== "identity")
		throw new SkeinError("SKEIN_GATEWAY_ENCODING", `the body is compressed (${encoding}); send it uncompressed`);
}

export const tooLarge = (maxBytes: number, setting: string): SkeinError =>
	new SkeinError("SKEIN_GATEWAY_SIZE", `the body exceeds the limit of ${maxBytes} bytes (gateway.${setting})`);

/**
 * If the header and the bytes disagree about the encoding, the bytes decide.
 * @param type the `content-type` of the request
 * @throws SKEIN_GATEWAY_ENCODING, SKEIN_GATEWAY_BODY
 */
export function decodeText(bytes: Buffer, type: string | undefined): string {
	const detected = textEncodingOf(bytes);
	const encoding = detected === "utf-8" ? charsetOf(type) : detected;
	try {
		return encoding === "utf-8" ? utf8.decode(bytes) : new TextDecoder(encoding, { fatal: true }).decode(bytes);
	} catch (cause) {
		if (cause instanceof RangeError)
			throw new SkeinError("SKEIN_GATEWAY_ENCODING", `the body's charset ${encoding} is not supported; send UTF-8`);
		throw new SkeinError(
			"SKEIN_GATEWAY_BODY",
			`the body is not valid ${encoding}; send UTF-8, or declare its charset`,
			{
				cause,
			},
		);
	}
}

export const BYTES_TYPE = "application/octet-stream";

const IS_BYTES = /^\s*application\/octet-stream\s*(?:;|$)/i;
const OTHER_BYTE_TYPES = ["Buffer", "ArrayBuffer", "DataView"];

/**
 * Bytes and typed arrays without JSON: the request body is the first argument, and the response body is the result.
 * Both have the type `application/octet-stream`. Numbers are in this machine's byte order, little-endian.
 */
export const rawBytes = {
	areSent: ({ "content-type": type = "" }: IncomingHttpHeaders): boolean => IS_BYTES.test(type),

	areWanted: ({ accept = "" }: IncomingHttpHeaders): boolean => accept.toLowerCase().includes(BYTES_TYPE),

	/** The arguments of a request whose body is the first one. @throws SKEIN_CONTRACT_VIOLATION */
	toArguments(fn: Signature, body: Uint8Array): unknown[] {
		const first = fn.parameters.items[0]?.type;
		const type = first?.kind === "built-in" && Object.hasOwn(bufferTypes, first.name) ? first.name : "Uint8Array";
		return fn.read([{ "@buffer": 0, type }], body.length, [body]);
	},

	/** Undefined if the result is not binary. */
	ofResult(value: unknown): Uint8Array | undefined {
		if (ArrayBuffer.isView(value)) return new Uint8Array(value.buffer, value.byteOffset, value.byteLength);
		return value instanceof ArrayBuffer ? new Uint8Array(value) : undefined;
	},

	/** Whether all values of the type can be sent as raw bytes. */
	areType: (type: TypeModel | undefined): boolean =>
		type?.kind === "built-in" && (Object.hasOwn(bufferTypes, type.name) || OTHER_BYTE_TYPES.includes(type.name)),
};
