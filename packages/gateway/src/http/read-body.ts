/** Reads the body of a request up to a limit: as text in any common encoding, or as plain bytes. */
import type { IncomingHttpHeaders, IncomingMessage } from "node:http";
import { SkeinError, textEncodingOf } from "@skein/kernel";
import type { TypeModel } from "@skein/macros/types";
import { bufferTypes } from "../json/write-json.js";
import type { OfferedFunction } from "../offered-functions.js";

const utf8 = new TextDecoder("utf-8", { fatal: true });

/** @throws SKEIN_GATEWAY_SIZE, SKEIN_GATEWAY_ENCODING */
export async function readBody(request: IncomingMessage, longest: number): Promise<Buffer> {
	checkHeaders(request, longest);
	const chunks = await collect(request, longest);
	return chunks.length === 1 ? chunks[0]! : Buffer.concat(chunks);
}

/**
 * This does not use `for await`, because ending such a loop closes the connection, and then the client could not read
 * the reason.
 */
function collect(request: IncomingMessage, longest: number): Promise<Buffer[]> {
	return new Promise((resolve, reject) => {
		const chunks: Buffer[] = [];
		let length = 0;
		request.on("data", (chunk: Buffer) => {
			length += chunk.length;
			if (length <= longest) chunks.push(chunk);
			else reject(tooLong(longest));
		});
		request.on("end", () => resolve(chunks));
		request.on("error", reject);
	});
}

/** Checks what can be refused before the body is sent. */
export function checkHeaders({ headers }: IncomingMessage, longest: number): void {
	if (Number(headers["content-length"] ?? 0) > longest) throw tooLong(longest);
	const packed = headers["content-encoding"] ?? "identity";
	if (packed !== "identity")
		throw new SkeinError("SKEIN_GATEWAY_ENCODING", `the body is compressed (${packed}); send it uncompressed`);
}

const tooLong = (longest: number): SkeinError =>
	new SkeinError("SKEIN_GATEWAY_SIZE", `the body exceeds the limit of ${longest} bytes (gateway.maxBody)`);

/**
 * If the header and the bytes disagree about the encoding, the bytes decide.
 * @param type the `content-type` of the request
 * @throws SKEIN_GATEWAY_ENCODING, SKEIN_GATEWAY_BODY
 */
export function decodeText(bytes: Buffer, type: string | undefined): string {
	const shown = textEncodingOf(bytes);
	const said = /charset\s*=\s*"?([^\s";]+)/i.exec(type ?? "")?.[1]?.toLowerCase() ?? "utf-8";
	const encoding = shown === "utf-8" ? said : shown;
	try {
		return (encoding === "utf-8" ? utf8 : new TextDecoder(encoding, { fatal: true })).decode(bytes);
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
const OTHERS = ["Buffer", "ArrayBuffer", "DataView"];

/**
 * Bytes and arrays of numbers without JSON: a request whose body is the first argument, and an answer whose body is the
 * result. Both have the type `application/octet-stream`. Numbers are in the order of this machine, little-endian.
 */
export const plainBytes = {
	areSent: ({ "content-type": type = "" }: IncomingHttpHeaders): boolean => IS_BYTES.test(type),

	areWanted: ({ accept = "" }: IncomingHttpHeaders): boolean => accept.toLowerCase().includes(BYTES_TYPE),

	/** The arguments of a request whose body is the first one. @throws SKEIN_CONTRACT_VIOLATION */
	toArguments(fn: OfferedFunction, body: Uint8Array): unknown[] {
		const first = fn.parameters.items[0]?.type;
		const type = first?.kind === "built-in" && Object.hasOwn(bufferTypes, first.name) ? first.name : "Uint8Array";
		return fn.read([{ "@buffer": 0, type }], body.length, [body]);
	},

	/** Undefined if the result is something else. */
	ofResult(value: unknown): Uint8Array | undefined {
		if (ArrayBuffer.isView(value)) return new Uint8Array(value.buffer, value.byteOffset, value.byteLength);
		return value instanceof ArrayBuffer ? new Uint8Array(value) : undefined;
	},

	/** Whether all values of the type can be sent so. */
	areType: (type: TypeModel | undefined): boolean =>
		type?.kind === "built-in" && (Object.hasOwn(bufferTypes, type.name) || OTHERS.includes(type.name)),
};
