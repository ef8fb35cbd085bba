/**
 * Keeps the answers to requests with an idempotency key. A repeated request gets the same answer, and its function runs
 * once.
 *
 * K1  an answer stays for its whole time. When the memory is used up, new keys are refused, and no answer is dropped.
 * K2  if the function certainly did not begin, its key is free again.
 */

import { createHash } from "node:crypto";
import { type Clock, realClock, SkeinError } from "@skein/kernel";
import type { JoinHandle } from "@skein/runtime";
import type { GatewaySettings } from "@skein/runtime/config";
import { type Answer, type Problem, problemAnswer } from "./problems.js";

export interface KeyedCall {
	/** The function and the key. */
	readonly key: string;
	/** What was sent, or its digest. */
	readonly input: string;
	/** Never rejects. `hasBegun` is false only if the function certainly did not begin. */
	run(): Promise<{ readonly answer: Answer; readonly hasBegun: boolean }>;
}

interface Kept {
	readonly input: string;
	readonly answer: Promise<Answer>;
	/** When it ends. */
	end: number;
	/** Bytes. */
	size: number;
}

/** Bytes that a kept answer needs beside its body, at most. */
const BESIDE = 1_024;

export class KeptAnswers {
	readonly #settings: Pick<GatewaySettings, "keepAnswers" | "answerMemory">;
	readonly #clock: Clock;
	readonly #running = new Map<string, Kept>();
	/** In the order in which their time ends. */
	readonly #answered = new Map<string, Kept>();
	#used = 0;

	constructor(settings: Pick<GatewaySettings, "keepAnswers" | "answerMemory">, clock: Clock = realClock) {
		this.#settings = settings;
		this.#clock = clock;
	}

	/** @throws SKEIN_GATEWAY_KEY if the key came with other input, SKEIN_OVERLOADED */
	answer(call: KeyedCall): Promise<Answer> {
		this.#dropOld();
		const kept = this.#running.get(call.key) ?? this.#answered.get(call.key);
		if (kept === undefined) return this.#run(call);
		if (kept.input === call.input) return kept.answer;
		throw new SkeinError(
			"SKEIN_GATEWAY_KEY",
			"this idempotency key was already used with different input; use a new key for a different call",
		);
	}

	#run({ key, input, run }: KeyedCall): Promise<Answer> {
		const { answerMemory, keepAnswers } = this.#settings;
		if (this.#used + BESIDE > answerMemory)
			throw new SkeinError(
				"SKEIN_OVERLOADED",
				`the responses cached for idempotency keys have reached the limit of ${answerMemory} bytes (gateway.answerMemory)`,
			);
		const answer = run().then(({ answer, hasBegun }) => {
			this.#running.delete(key);
			this.#used -= kept.size;
			if (!hasBegun) return answer;
			kept.end = this.#clock.now() + keepAnswers;
			kept.size += Buffer.byteLength(answer.body);
			this.#used += kept.size;
			this.#answered.set(key, kept);
			return answer;
		});
		const kept: Kept = { input, answer, end: Number.POSITIVE_INFINITY, size: BESIDE };
		this.#used += kept.size;
		this.#running.set(key, kept);
		return answer;
	}

	#dropOld(): void {
		const now = this.#clock.now();
		for (const [key, { end, size }] of this.#answered) {
			if (end > now) return;
			this.#answered.delete(key);
			this.#used -= size;
		}
	}
}

export const MAX_KEY_LENGTH = 255;

export interface OnceRequest {
	/** The id of the function. */
	readonly id: string;
	/** Who asks: each has keys of its own. */
	readonly client: { readonly name: string; readonly answers: KeptAnswers };
	readonly key: string;
	/** In which form the request came. The same bytes may mean something else in another one. */
	readonly type: string;
	readonly body: Uint8Array | string;
	call(): JoinHandle<unknown>;
}

/** The error that a call with this key has had. */
export class KeptProblem extends Error {
	readonly problem: Problem;

	constructor(problem: Problem) {
		super(problem.detail);
		this.problem = problem;
	}
}

/** For clients that get no answer of HTTP. Resolves with what `write` has made of the result. @throws KeptProblem */
export async function resultOnce<T extends Answer["body"]>(
	request: OnceRequest,
	write: (result: unknown) => T,
): Promise<T> {
	const { status, body } = await answerOnce(request, (result) => ({ status: 200, headers: {}, body: write(result) }));
	if (status === 200) return body as T;
	throw new KeptProblem(JSON.parse(body as string) as Problem);
}

/**
 * Answers a request that has an idempotency key. Its call goes on when the client leaves, because the client may ask
 * again for the answer.
 * @throws SKEIN_GATEWAY_KEY, SKEIN_OVERLOADED
 */
export function answerOnce(
	{ id, client, key, type, body, call }: OnceRequest,
	answer: (result: unknown) => Answer,
): Promise<Answer> {
	if (key === "" || key.length > MAX_KEY_LENGTH)
		throw new SkeinError("SKEIN_GATEWAY_KEY", `an idempotency key must have 1 to ${MAX_KEY_LENGTH} characters`);
	const input = createHash("sha256").update(`${type}\n`).update(body).digest("base64");
	const run = async (): Promise<{ answer: Answer; hasBegun: boolean }> => {
		let handle: JoinHandle<unknown> | undefined;
		try {
			handle = call();
			return { answer: answer(await handle), hasBegun: true };
		} catch (error) {
			return { answer: problemAnswer(error), hasBegun: handle !== undefined && (await mayHaveBegun(handle)) };
		}
	};
	return client.answers.answer({ key: `${client.name} ${id} ${key}`, input, run });
}

async function mayHaveBegun(handle: JoinHandle<unknown>): Promise<boolean> {
	const outcome = await handle.outcome();
	// A call that no node took has no node.
	return handle.node !== undefined && !(outcome.status === "lost" && !outcome.mayHaveRun);
}
