/**
 * Says which version of the Model Context Protocol a request speaks. Until 2025-11-25, an agent begins with `initialize`.
 * Since 2026-07-28 each request names its version, and over HTTP repeats some of its parts in headers.
 */
import type { SentHeaders } from "../call-terms.js";

/** The versions that begin with `initialize`, the latest first. */
export const GREETING: readonly unknown[] = ["2025-11-25", "2025-06-18", "2025-03-26", "2024-11-05"];
export const VERSIONS: readonly unknown[] = ["2026-07-28", ...GREETING];

/** The names of the protocol's own members of `_meta` begin with this. */
export const META = "io.modelcontextprotocol/";

/** The error codes of JSON-RPC, and those that the protocol adds. */
export const CODES = {
	parse: -32_700,
	method: -32_601,
	params: -32_602,
	internal: -32_603,
	header: -32_020,
	version: -32_022,
} as const;

export interface AgentRequest {
	readonly method: unknown;
	readonly params: Readonly<Record<string, unknown>>;
	readonly meta: Readonly<Record<string, unknown>>;
}

/** The request itself is invalid. */
export class InvalidRequest extends Error {
	readonly code: number;
	/** The status of the answer over HTTP. */
	readonly status: number;
	readonly data: object | undefined;

	constructor(code: number, message: string, { status = 200, data }: { status?: number; data?: object } = {}) {
		super(message);
		this.code = code;
		this.status = status;
		this.data = data;
	}
}

const BAD = { status: 400 };

/**
 * Returns whether the request stands alone, as those since 2026-07-28 do.
 * @param headers undefined over standard input
 * @throws InvalidRequest
 */
export function checkVersion({ method, params, meta }: AgentRequest, headers: SentHeaders | undefined): boolean {
	const named = meta[`${META}protocolVersion`];
	// Its answer names a version that is known here, and the agent decides.
	if (method === "initialize" && named === undefined) return false;
	if (named !== undefined) checkHeader(headers, "mcp-protocol-version", named);
	const requested = named ?? headers?.["mcp-protocol-version"];
	if (requested === undefined || GREETING.includes(requested)) return false;
	if (!VERSIONS.includes(requested)) {
		const what = `the protocol version ${JSON.stringify(requested)} is not supported; use ${VERSIONS.join(", ")}`;
		throw new InvalidRequest(CODES.version, what, { ...BAD, data: { supported: VERSIONS, requested } });
	}
	const missing = ["protocolVersion", "clientCapabilities"].find((name) => meta[META + name] === undefined);
	if (missing !== undefined) throw new InvalidRequest(CODES.params, `params._meta has no ${META}${missing}`, BAD);
	checkHeader(headers, "mcp-method", method);
	if (method === "tools/call") checkHeader(headers, "mcp-name", params.name);
	return true;
}

/** A proxy may have decided by the header, so the body must say the same. */
function checkHeader(headers: SentHeaders | undefined, name: string, inBody: unknown): void {
	if (headers === undefined) return;
	const encoded = name === "mcp-name" ? /^=\?base64\?(.*)\?=$/.exec(String(headers[name]))?.[1] : undefined;
	const said = encoded === undefined ? headers[name] : Buffer.from(encoded, "base64").toString();
	if (said !== inBody)
		throw new InvalidRequest(CODES.header, `the header ${name} must be ${JSON.stringify(inBody)}, as in the body`, BAD);
}
