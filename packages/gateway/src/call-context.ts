/**
 * Reads a call's deadline, trace context and idempotency key from the headers `grpc-timeout`, `traceparent`,
 * `tracestate` and `idempotency-key`. They mean the same over HTTP, gRPC and MCP.
 */
import { realClock, SkeinError } from "@skein/kernel";

export interface CallContext {
	/** When the client stops waiting, in `realClock` time. */
	readonly deadline: number | undefined;
	/** The parent span, encoded as in frames. */
	readonly trace: Uint8Array | undefined;
	/** The idempotency key. */
	readonly key: string | undefined;
}

export const NO_CONTEXT: CallContext = { deadline: undefined, trace: undefined, key: undefined };

/** Header names are lower case. */
export type RequestHeaders = Readonly<Record<string, unknown>>;

/**
 * @param timeout in milliseconds; the gRPC server parses that header itself
 * @throws SKEIN_GATEWAY_BODY
 */
export function readCallContext(headers: RequestHeaders, timeout = readTimeout(headers["grpc-timeout"])): CallContext {
	const key = headers["idempotency-key"];
	return {
		deadline: timeout === Number.POSITIVE_INFINITY ? undefined : realClock.now() + timeout,
		trace: readTrace(headers),
		key: key === undefined ? undefined : String(key),
	};
}

const UNIT_MS: Readonly<Record<string, number>> = { H: 3_600_000, M: 60_000, S: 1_000, m: 1, u: 1e-3, n: 1e-6 };

function readTimeout(header: unknown): number {
	if (header === undefined) return Number.POSITIVE_INFINITY;
	const [, amount, unit] = /^(\d{1,8})([HMSmun])$/.exec(String(header)) ?? [];
	if (unit !== undefined) return Number(amount) * UNIT_MS[unit]!;
	const message =
		"the grpc-timeout header must be a whole number and a unit, such as 500m (milliseconds), 10S, 5M or 1H";
	throw new SkeinError("SKEIN_GATEWAY_BODY", message);
}

/** Later versions may have more fields. Neither id may be all zeros. */
const TRACEPARENT = /^(?!ff|00.{53}-)[\da-f]{2}(-(?!0{32})[\da-f]{32}-(?!0{16})[\da-f]{16}-[\da-f]{2})(?:-|$)/;
/** W3C asks vendors to propagate at least 512 characters. */
const TRACESTATE = /^[ -~]{1,512}$/;

/** An invalid header is ignored and does not fail the call, as W3C Trace Context requires. */
function readTrace({ traceparent, tracestate }: RequestHeaders): Uint8Array | undefined {
	const ids = typeof traceparent === "string" ? TRACEPARENT.exec(traceparent)?.[1] : undefined;
	if (ids === undefined) return undefined;
	return Buffer.from(
		typeof tracestate === "string" && TRACESTATE.test(tracestate) ? `00${ids}\n${tracestate}` : `00${ids}`,
	);
}
