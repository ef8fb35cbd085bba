/** The call of an actor's method, with the deadline of the gateway. */
import { realClock, SkeinError } from "@skein/kernel";
import type { CallHandle } from "./exposed-functions.js";

/** Applies `gateway.timeout`, because a method may have no timeout and would hold its slot forever. */
export class MethodCall implements CallHandle {
	readonly #result: Promise<unknown>;
	readonly #handle: CallHandle;

	constructor(handle: CallHandle, id: string, timeoutMs: number) {
		this.#result = new Promise((resolve, reject) => {
			const expire = (): void => {
				reject(new SkeinError("SKEIN_TASK_DEADLINE", `${id} took over ${timeoutMs} ms (gateway.timeout)`));
				handle.abort();
			};
			const timer = timeoutMs === 0 ? undefined : realClock.schedule(timeoutMs, expire);
			handle.then(resolve, reject).then(() => timer?.cancel());
		});
		this.#handle = handle;
	}

	// biome-ignore lint/suspicious/noThenProperty: a call is a promise that can be aborted
	readonly then: CallHandle["then"] = (onResult, onError) => this.#result.then(onResult, onError);

	get node(): CallHandle["node"] {
		return this.#handle.node;
	}

	get progress(): CallHandle["progress"] {
		return this.#handle.progress;
	}

	outcome(): ReturnType<CallHandle["outcome"]> {
		return this.#handle.outcome();
	}

	abort(): void {
		this.#handle.abort();
	}
}
