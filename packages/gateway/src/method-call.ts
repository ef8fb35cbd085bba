/** The calls and streams of actors as clients see them: with a deadline, and without the errors of the store's driver. */
import { isSkeinError, realClock, SkeinError } from "@skein/kernel";
import type { StreamHandle } from "@skein/runtime";
import type { CallHandle } from "./exposed-functions.js";
import { Outage } from "./http/problems.js";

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
			handle.then(resolve, (error) => reject(forClient(error))).then(() => timer?.cancel());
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

export function methodStream(stream: StreamHandle<unknown>): StreamHandle<unknown> {
	const { next } = stream;
	return Object.assign(stream, {
		next: () => next.call(stream).catch((error: unknown) => Promise.reject(forClient(error))),
	});
}

/** Stores throw the errors of their drivers, and nodes mark those of an outage. */
function forClient(cause: unknown): unknown {
	if (isSkeinError(cause, "SKEIN_ACTOR_GONE") && cause.details.reactivates === true) return new Outage(cause);
	const { isActorStoreFull, isActorStoreOutage } = Object(isSkeinError(cause) ? (cause as SkeinError).cause : cause);
	if (isActorStoreFull === true) return new Outage(cause as Error, "the actor store is full; try again later");
	if (isActorStoreOutage !== true) return cause;
	return new SkeinError("SKEIN_TRANSPORT_UNREACHABLE", "the actor store is not responding; try again later", { cause });
}
