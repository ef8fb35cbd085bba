/** Lets an `AbortSignal`, such as that of a request, stop the calls of a placer. */
import { SkeinError } from "@skein/kernel";
import type { AbortHandle, TaskStatus } from "../call/task-handle.js";

interface Call extends Pick<AbortHandle, "abort"> {
	readonly status: TaskStatus;
}

/** Finished calls are pruned only from this number of calls on. */
const MIN_CALLS_TO_PRUNE = 64;

/** The calls that one signal stops. A signal may live as long as the program, so calls that have ended are forgotten. */
class CallsOfSignal {
	readonly #calls = new Set<Call>();
	#pruneAt = MIN_CALLS_TO_PRUNE;

	constructor(signal: AbortSignal) {
		const stop = (): void => {
			for (const call of this.#calls) call.abort();
			this.#calls.clear();
		};
		signal.addEventListener("abort", stop, { once: true });
	}

	add(call: Call): void {
		this.#calls.add(call);
		if (this.#calls.size < this.#pruneAt) return;
		for (const one of this.#calls) if (one.status !== "pending" && one.status !== "running") this.#calls.delete(one);
		this.#pruneAt = Math.max(MIN_CALLS_TO_PRUNE, 2 * this.#calls.size);
	}
}

const callsOf = new WeakMap<AbortSignal, CallsOfSignal>();

/** Returns a function that puts a call under the signal, and returns the call. If the signal has fired already, it is aborted at once. */
export function stoppedBy(signal: AbortSignal): <C extends Call>(call: C) => C {
	if (!(signal instanceof AbortSignal)) {
		throw new SkeinError("SKEIN_SCHEDULER_INVALID", "withSignal expects an AbortSignal, such as request.signal");
	}
	const calls = callsOf.get(signal) ?? new CallsOfSignal(signal);
	callsOf.set(signal, calls);
	return (call) => {
		if (signal.aborted) call.abort();
		else calls.add(call);
		return call;
	};
}
