/** Applies `gateway.timeout` to the call of an actor, which may have no timeout and would hold its slot forever. */
import { realClock, SkeinError } from "@skein/kernel";
import type { CallHandle } from "./exposed-functions.js";

export class TimedCall implements CallHandle {
	readonly #result: Promise<unknown>;
	readonly #handle: CallHandle;

	constructor(handle: CallHandle, id: string, timeoutMs: number) {
		this.#result = new Promise((resolve, reject) => {
			const timer = realClock.schedule(timeoutMs, () => {
				reject(new SkeinError("SKEIN_TASK_DEADLINE", `${id} took over ${timeoutMs} ms (gateway.timeout)`));
				handle.abort();
			});
			handle.then(resolve, reject).then(() => timer.cancel());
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
