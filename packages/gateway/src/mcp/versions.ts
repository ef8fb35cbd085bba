/**
 * Determines the MCP version of a request. Up to 2025-11-25, an agent starts a session with `initialize`. From
 * 2026-07-28, each request names its version, and over HTTP repeats some of its fields in headers.
 */
import type { RequestHeaders } from "../call-context.js";

/** The versions that start with `initialize`, newest first. */
export const SESSION_VERSIONS: readonly unknown[] = ["2025-11-25", "2025-06-18", "2025-03-26", "2024-11-05"];
export const VERSIONS: readonly unknown[] = ["2026-07-28", ...SESSION_VERSIONS];

/** The prefix of the protocol's reserved keys in `_meta`. */
export const META_PREFIX = "io.modelcontextprotocol/";

/** The error codes of JSON-RPC, and those that the protocol adds. */
export const CODES = {
	parse: -32_700,
	method: -32_601,
	params: -32_602,
	internal: -32_603,
	header: -32_020,
	version: -32_022,
} as const;

export interface McpRequest {
	readonly method: unknown;
	readonly params: Readonly<Record<string, unknown>>;
	readonly meta: Readonly<Record<string, unknown>>;
}

/** The request itself is invalid. */
export class InvalidRequest extends Error {
	readonly code: number;
	/** The HTTP status of the response. */
	readonly status: number;
	readonly data: object | undefined;

	constructor(code: number, message: string, { status = 200, data }: { status?: number; data?: object } = {}) {
		super(message);
		this.code = code;
		this.status = status;
		this.data = data;
	}
}

const BAD_REQUEST = { status: 400 };

/**
 * Returns whether the request is stateless, as those from version 2026-07-28 are.
 * @param headers undefined over standard input
 * @throws InvalidRequest
 */
export function checkVersion({ method, params, meta }: McpRequest, headers: RequestHeaders | undefined): boolean {
	const named = meta[`${META_PREFIX}protocolVersion`];
	// The response to `initialize` names a supported version, which the agent may accept or not.
	if (method === "initialize" && named === undefined) return false;
	if (named !== undefined) checkHeader(headers, "mcp-protocol-version", named);
	const requested = named ?? headers?.["mcp-protocol-version"];
	if (requested === undefined || SESSION_VERSIONS.includes(requested)) return false;
	if (!VERSIONS.includes(requested)) {
		const message = `the protocol version ${JSON.stringify(requested)} is not supported; use ${VERSIONS.join(", ")}`;
		throw new InvalidRequest(CODES.version, message, { ...BAD_REQUEST, data: { supported: VERSIONS, requested } });
	}
	const missing = ["protocolVersion", "clientCapabilities"].find((name) => meta[META_PREFIX + name] === undefined);
	if (missing !== undefined)
		throw new InvalidRequest(CODES.params, `params._meta has no ${META_PREFIX}${missing}`, BAD_REQUEST);
	checkHeader(headers, "mcp-method", method);
	if (method === "tools/call") checkHeader(headers, "mcp-name", params.name);
	return true;
}

/** A proxy may have routed or authorized the request by the header, so the body must match it. */
function checkHeader(headers: RequestHeaders | undefined, name: string, inBody: unknown): void {
	if (headers === undefined) return;
	const encoded = name === "mcp-name" ? /^=\?base64\?(.*)\?=$/.exec(String(headers[name]))?.[1] : undefined;
	const inHeader = encoded === undefined ? headers[name] : Buffer.from(encoded, "base64").toString();
	if (inHeader !== inBody)
		throw new InvalidRequest(
			CODES.header,
			`the header ${name} must be ${JSON.stringify(inBody)}, as in the body`,
			BAD_REQUEST,
		);
}
