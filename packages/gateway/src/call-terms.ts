/**
 * Reads what a client says about one call besides its arguments, in the headers that are usual for it: `grpc-timeout`,
 * `traceparent` with `tracestate`, and `idempotency-key`. They mean the same over HTTP, over gRPC and for agents.
 */
import { realClock, SkeinError } from "@skein/kernel";

export interface CallTerms {
	/** Until when the client waits, as a time of `realClock`. */
	readonly deadline: number | undefined;
	/** The span that the call belongs to, as frames have it. */
	readonly trace: Uint8Array | undefined;
	/** The idempotency key. */
	readonly key: string | undefined;
}

/** The names are in lower case. */
export type SentHeaders = Readonly<Record<string, unknown>>;

/**
 * @param timeout milliseconds; gRPC's server reads this header itself
 * @throws SKEIN_GATEWAY_BODY
 */
export function readTerms(headers: SentHeaders, timeout = readTimeout(headers["grpc-timeout"])): CallTerms {
	const key = headers["idempotency-key"];
	return {
		deadline: timeout === Number.POSITIVE_INFINITY ? undefined : realClock.now() + timeout,
		trace: readTrace(headers),
		key: key === undefined ? undefined : String(key),
	};
}

/** The milliseconds of each unit. */
const UNITS: Readonly<Record<string, number>> = { H: 3_600_000, M: 60_000, S: 1_000, m: 1, u: 1e-3, n: 1e-6 };

function readTimeout(header: unknown): number {
	if (header === undefined) return Number.POSITIVE_INFINITY;
	const [, amount, unit] = /^(\d{1,8})([HMSmun])$/.exec(String(header)) ?? [];
	if (unit !== undefined) return Number(amount) * UNITS[unit]!;
	const what = "the grpc-timeout header must be a whole number and a unit, such as 500m (milliseconds), 10S, 5M or 1H";
	throw new SkeinError("SKEIN_GATEWAY_BODY", what);
}

/** Later versions may have further parts. Neither id may consist of zeros. */
const PARENT = /^(?!ff|00.{53}-)[\da-f]{2}(-(?!0{32})[\da-f]{32}-(?!0{16})[\da-f]{16}-[\da-f]{2})(?:-|$)/;
/** Others pass on at least so many characters. */
const STATE = /^[ -~]{1,512}$/;

/** What is not valid is left out, and the call is made all the same, as W3C says. */
function readTrace({ traceparent, tracestate }: SentHeaders): Uint8Array | undefined {
	const ids = typeof traceparent === "string" ? PARENT.exec(traceparent)?.[1] : undefined;
	if (ids === undefined) return undefined;
	return Buffer.from(typeof tracestate === "string" && STATE.test(tracestate) ? `00${ids}\n${tracestate}` : `00${ids}`);
}
