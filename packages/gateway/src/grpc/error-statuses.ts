/**
 * Converts errors to gRPC statuses. The problem details are in the trailer `skein-problem-bin`, as JSON. If they are
 * too large, their strings are truncated in the middle, and the original is retained so that the client can fetch it.
 */
import { randomUUID } from "node:crypto";
import type { Metadata, StatusObject } from "@grpc/grpc-js";
import { SkeinError } from "@skein/kernel";
import { type Problem, problemOf } from "../http/problems.js";
import { CachedProblem } from "../http/response-cache.js";

/** The gRPC code for each HTTP status. */
const CODES: Readonly<Record<number, number>> = {
	400: 3, // INVALID_ARGUMENT
	401: 16, // UNAUTHENTICATED
	403: 7, // PERMISSION_DENIED
	404: 5, // NOT_FOUND
	409: 10, // ABORTED
	413: 8, // RESOURCE_EXHAUSTED
	422: 3,
	429: 8,
	503: 14, // UNAVAILABLE
	504: 4, // DEADLINE_EXCEEDED
};
const INTERNAL = 13;
const UNKNOWN = 2;

/**
 * Many clients accept 8 KiB of trailers, and drop the whole status beyond that. This leaves space for the other
 * trailers.
 */
const DEFAULT_TRAILER_BYTES = 7_600;
const MAX_TRAILER_BYTES = 2 ** 20;
/** The limit for all retained problems together. The newest is retained whatever its length. */
const MAX_RETAINED_CHARS = 2 ** 24;

export class ErrorStatuses {
	/** Problems as JSON, oldest first. Only the client that made the call knows the id. */
	readonly #retained = new Map<string, string>();
	#length = 0;

	/** @param clientLimit how many bytes of trailers the client accepts, if it has declared a limit */
	statusOf(error: unknown, metadata: Metadata, clientLimit: number): StatusObject {
		const problem = error instanceof CachedProblem ? error.problem : problemOf(error);
		const maxBytes =
			clientLimit > DEFAULT_TRAILER_BYTES ? Math.min(clientLimit, MAX_TRAILER_BYTES) : DEFAULT_TRAILER_BYTES;
		const fallback = problem.type === "about:blank" ? UNKNOWN : INTERNAL;
		// Clients with a retry policy wait this long.
		if (problem.retryable === true) metadata.set("grpc-retry-pushback-ms", "1000");
		let id: string | undefined;
		for (let length = maxBytes; ; length = Math.floor(length * 0.9)) {
			const shorten = (text: string): string => {
				if (text.length <= length) return text;
				id ??= this.#retain(problem);
				return truncate(text, length, id);
			};
			const parts = Object.entries(problem).map(([key, part]) => [
				key,
				typeof part === "string" ? shorten(part) : part,
			]);
			const truncated: Problem = { ...Object.fromEntries(parts), id };
			const json = Buffer.from(
				JSON.stringify(truncated, (_, part) => (typeof part === "string" ? wellFormed(part) : part)),
			);
			const details = wellFormed(truncated.detail);
			if ((json.length * 4) / 3 + encodeURI(details).length > maxBytes) continue;
			metadata.set("skein-problem-bin", json);
			return { code: CODES[problem.status] ?? fallback, details, metadata };
		}
	}

	/** Returns the problem as JSON. @throws SKEIN_GATEWAY_UNKNOWN */
	getProblem(id: string): string {
		const found = this.#retained.get(id);
		if (found !== undefined) return found;
		throw new SkeinError(
			"SKEIN_GATEWAY_UNKNOWN",
			"no problem details were found for this id; the gateway retains only the latest ones",
		);
	}

	#retain(problem: Problem): string {
		const json = JSON.stringify(problem);
		this.#length += json.length;
		for (const [id, old] of this.#retained) {
			if (this.#length <= MAX_RETAINED_CHARS) break;
			this.#retained.delete(id);
			this.#length -= old.length;
		}
		const id = randomUUID();
		this.#retained.set(id, json);
		return id;
	}
}

/** Removes the middle of the string. */
function truncate(text: string, length: number, id: string): string {
	const half = length >> 1;
	const omission = `${text.length - 2 * half} characters omitted (GatewayService/GetProblem returns the full message for the id ${id})`;
	return `${text.slice(0, half)} … ${omission} … ${text.slice(text.length - half)}`;
}

/** The round trip through UTF-8 replaces lone surrogates, which cannot be sent. */
const wellFormed = (text: string): string => Buffer.from(text).toString();
