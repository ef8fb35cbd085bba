/**
 * Caches the responses to requests with an idempotency key. A repeated request gets the same response, and its function
 * runs once.
 *
 * K1  a response is never evicted before it expires. When the cache is full, new keys are rejected.
 * K2  if the function certainly did not start, its key can be used again.
 */

import { createHash } from "node:crypto";
import { type Clock, realClock, SkeinError } from "@skein/kernel";
import type { GatewaySettings } from "@skein/runtime/config";
import type { CallHandle } from "../exposed-functions.js";
import { type HttpResponse, type Problem, problemOf, problemResponse } from "./problems.js";

export interface KeyedCall {
	/** The function and the key. */
	readonly key: string;
	/** The request's input, or its digest. */
	readonly input: string;
	/** Never rejects. `hasStarted` is false only if the function certainly did not start. */
	run(): Promise<{ readonly response: HttpResponse; readonly hasStarted: boolean }>;
}

interface CacheEntry {
	readonly input: string;
	readonly response: Promise<HttpResponse>;
	expiresAt: number;
	/** In bytes. */
	size: number;
}

/** An upper bound for the size of an entry without its body. */
const ENTRY_OVERHEAD_BYTES = 1_024;

export class ResponseCache {
	readonly #settings: Pick<GatewaySettings, "keepAnswers" | "answerMemory">;
	readonly #clock: Clock;
	readonly #inFlight = new Map<string, CacheEntry>();
	/** In order of expiry. */
	readonly #completed = new Map<string, CacheEntry>();
	#usedBytes = 0;

	constructor(settings: Pick<GatewaySettings, "keepAnswers" | "answerMemory">, clock: Clock = realClock) {
		this.#settings = settings;
		this.#clock = clock;
	}

	/** @throws SKEIN_GATEWAY_KEY if the key was used with different input, SKEIN_OVERLOADED */
	getOrRun(call: KeyedCall): Promise<HttpResponse> {
		this.#evictExpired();
		const entry = this.#inFlight.get(call.key) ?? this.#completed.get(call.key);
		if (entry === undefined) return this.#run(call);
		if (entry.input === call.input) return entry.response;
		throw new SkeinError(
			"SKEIN_GATEWAY_KEY",
			"this idempotency key was already used with different input; use a new key for a different call",
		);
	}

	#run({ key, input, run }: KeyedCall): Promise<HttpResponse> {
		const { answerMemory, keepAnswers } = this.#settings;
		if (this.#usedBytes + ENTRY_OVERHEAD_BYTES > answerMemory)
			throw new SkeinError(
				"SKEIN_OVERLOADED",
				`the responses cached for idempotency keys have reached the limit of ${answerMemory} bytes (gateway.answerMemory)`,
			);
		const response = run().then(({ response, hasStarted }) => {
			this.#inFlight.delete(key);
			this.#usedBytes -= entry.size;
			if (!hasStarted) return response;
			entry.expiresAt = this.#clock.now() + keepAnswers;
			entry.size += Buffer.byteLength(response.body);
			this.#usedBytes += entry.size;
			this.#completed.set(key, entry);
			return response;
		});
		const entry: CacheEntry = { input, response, expiresAt: Number.POSITIVE_INFINITY, size: ENTRY_OVERHEAD_BYTES };
		this.#usedBytes += entry.size;
		this.#inFlight.set(key, entry);
		return response;
	}

	#evictExpired(): void {
		const now = this.#clock.now();
		for (const [key, { expiresAt, size }] of this.#completed) {
			if (expiresAt > now) return;
			this.#completed.delete(key);
			this.#usedBytes -= size;
		}
	}
}

export const MAX_KEY_LENGTH = 255;

export interface IdempotentRequest {
	/** The id of the function. */
	readonly id: string;
	/** Idempotency keys are scoped to the client. */
	readonly client: { readonly name: string; readonly responses: ResponseCache };
	readonly key: string;
	/** The request's protocol and format. The same bytes may mean something else in another format. */
	readonly type: string;
	readonly body: Uint8Array | string;
	call(): CallHandle;
}

/** The cached error of a call with an idempotency key. */
export class CachedProblem extends Error {
	readonly problem: Problem;

	constructor(problem: Problem) {
		super(problem.detail);
		this.problem = problem;
	}
}

/**
 * `respondOnce` for gRPC and MCP. Resolves with the result as `write` encoded it.
 * @throws CachedProblem
 */
export async function resultOnce<T extends HttpResponse["body"]>(
	request: IdempotentRequest,
	write: (result: unknown) => T,
): Promise<T> {
	const { status, body } = await respondOnce(request, (result) => ({ status: 200, headers: {}, body: write(result) }));
	if (status === 200) return body as T;
	throw new CachedProblem(JSON.parse(body as string) as Problem);
}

/**
 * Responds to a request that has an idempotency key. The call continues if the client disconnects, because the client
 * may retry.
 * @throws SKEIN_GATEWAY_KEY, SKEIN_OVERLOADED
 */
export function respondOnce(
	{ id, client, key, type, body, call }: IdempotentRequest,
	toResponse: (result: unknown) => HttpResponse,
): Promise<HttpResponse> {
	if (key === "" || key.length > MAX_KEY_LENGTH)
		throw new SkeinError("SKEIN_GATEWAY_KEY", `an idempotency key must have 1 to ${MAX_KEY_LENGTH} characters`);
	const input = createHash("sha256").update(`${type}\n`).update(body).digest("base64");
	const run = async (): Promise<{ response: HttpResponse; hasStarted: boolean }> => {
		let handle: CallHandle | undefined;
		try {
			handle = call();
			return { response: toResponse(await handle), hasStarted: true };
		} catch (error) {
			const hasStarted = handle !== undefined && (await mayHaveStarted(handle));
			const problem = problemOf(error);
			return { response: problemResponse(error, hasStarted ? asFinal(problem) : problem), hasStarted };
		}
	};
	return client.responses.getOrRun({ key: `${client.name} ${id} ${key}`, input, run });
}

/** A retry would only get the cached error again. */
function asFinal(problem: Problem): Problem {
	if (problem.retryable !== true) return problem;
	const detail = `${problem.detail} (the call may have run, so this idempotency key keeps this response; a new key runs it again)`;
	return { ...problem, detail, retryable: false };
}

async function mayHaveStarted(handle: CallHandle): Promise<boolean> {
	const outcome = await handle.outcome();
	// `handle.node` is undefined if no node accepted the call.
	return handle.node !== undefined && !(outcome.status === "lost" && !outcome.mayHaveRun);
}
