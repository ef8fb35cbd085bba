/** The heads of the calls of one method through one reference. */
import { encodeTexts, findCurrentTask } from "@skein/runtime/seam";
import type { MessageHead } from "./actor-call.js";
import { ActorTurn } from "./actor-cell.js";

export class Heads {
	readonly #kind: "call" | "stream";
	readonly #actor: string;
	readonly #method: string;
	/** The head of all calls that no actor makes. */
	#encoded: MessageHead | undefined;

	constructor(kind: "call" | "stream", actor: string, method: string) {
		this.#kind = kind;
		this.#actor = actor;
		this.#method = method;
	}

	/** If an actor makes the call, the head says which messages wait for it. */
	next(): MessageHead {
		const turn = findCurrentTask()?.heir;
		if (turn instanceof ActorTurn) return [this.#kind, this.#actor, this.#method, turn.longerChain];
		this.#encoded ??= encodeTexts([this.#kind, this.#actor, this.#method] as const);
		return this.#encoded;
	}
}
