/**
 * Turns errors into the status of a gRPC call. The details are in the trailer `skein-problem-bin`, as JSON. A problem that is too
 * long for that loses the middle of its texts, and is kept, so that its client can ask for all of it.
 */
import { randomUUID } from "node:crypto";
import type { Metadata, StatusObject } from "@grpc/grpc-js";
import { SkeinError } from "@skein/kernel";
import { KeptProblem } from "../http/kept-answers.js";
import { type Problem, problemOf } from "../http/problems.js";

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

/** Many clients take 8 KiB of trailers, and lose the whole status if there are more. Names and others need the rest. */
const USUAL = 7_600;
const MAX_BYTES = 2 ** 20;
/** The characters of all problems that are kept. The last one is kept whatever its length. */
const KEPT = 2 ** 24;

export class ErrorStatuses {
	/** Problems as JSON, the oldest first. Only the client of the call was told the id. */
	readonly #whole = new Map<string, string>();
	#length = 0;

	/** @param wanted how many bytes of trailers the client takes, if it has said so */
	statusOf(error: unknown, metadata: Metadata, wanted: number): StatusObject {
		const problem = error instanceof KeptProblem ? error.problem : problemOf(error);
		const room = wanted > USUAL ? Math.min(wanted, MAX_BYTES) : USUAL;
		const other = problem.type === "about:blank" ? UNKNOWN : INTERNAL;
		// Clients with a policy for retries wait so long.
		if (problem.retryable === true) metadata.set("grpc-retry-pushback-ms", "1000");
		let id: string | undefined;
		for (let length = room; ; length = Math.floor(length * 0.9)) {
			const shorten = (text: string): string => {
				if (text.length <= length) return text;
				id ??= this.#keep(problem);
				return cut(text, length, id);
			};
			const parts = Object.entries(problem).map(([key, part]) => [
				key,
				typeof part === "string" ? shorten(part) : part,
			]);
			const told: Problem = { ...Object.fromEntries(parts), id };
			const json = Buffer.from(JSON.stringify(told, (_, part) => (typeof part === "string" ? sendable(part) : part)));
			const details = sendable(told.detail);
			if ((json.length * 4) / 3 + encodeURI(details).length > room) continue;
			metadata.set("skein-problem-bin", json);
			return { code: CODES[problem.status] ?? other, details, metadata };
		}
	}

	/** Returns the problem as JSON. @throws SKEIN_GATEWAY_UNKNOWN */
	whole(id: string): string {
		const found = this.#whole.get(id);
		if (found !== undefined) return found;
		throw new SkeinError(
			"SKEIN_GATEWAY_UNKNOWN",
			"no problem details were found for this id; the gateway retains only the latest ones",
		);
	}

	#keep(problem: Problem): string {
		const json = JSON.stringify(problem);
		this.#length += json.length;
		for (const [id, old] of this.#whole) {
			if (this.#length <= KEPT) break;
			this.#whole.delete(id);
			this.#length -= old.length;
		}
		const id = randomUUID();
		this.#whole.set(id, json);
		return id;
	}
}

/** Keeps the beginning and the end. */
function cut(text: string, length: number, id: string): string {
	const half = length >> 1;
	const left = `${text.length - 2 * half} characters omitted (GatewayService/GetProblem returns the full message for the id ${id})`;
	return `${text.slice(0, half)} … ${left} … ${text.slice(text.length - half)}`;
}

/** The way through bytes replaces half characters, which cannot be sent. */
const sendable = (text: string): string => Buffer.from(text).toString();
