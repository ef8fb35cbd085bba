/**
 * Keeps a thread from being terminated while it links an ES module for `require()`. Node.js may abort the whole process
 * with "FATAL ERROR: v8::Module::IsGraphAsync". That is rare, and no release is known to have fixed it.
 * Both sides of a channel share one word for this.
 *
 * G1  after the host has set STOP, the thread neither enters nor leaves a `require()` that may load an ES module. It
 *     waits there, which is a safe place, until it is terminated.
 * G2  the host waits at most TIMEOUT_MS for that. Linking is quick, so a thread that takes longer is running the
 *     module's own code, where it is safe to terminate it.
 */
import type { Worker } from "node:worker_threads";
import { endThreads, realClock } from "@skein/kernel";
import { openRing, WORD } from "./ring/ring-memory.js";

const REQUIRING = 1;
const STOP = 2;
const TIMEOUT_MS = 2_000;
const POLL_MS = 5;

type Compile = (source: string, file: string, format?: string, ...more: unknown[]) => unknown;

/** The thread's side. `words` are those of the ring that it reads. */
export function guardRequire(words: Int32Array): void {
	const prototype = process.getBuiltinModule("node:module").prototype as unknown as { _compile: Compile };
	const { _compile: compile } = prototype;
	let depth = 0;
	const pass = (change: 1 | -1): void => {
		depth += change;
		const before = depth > 0 ? Atomics.or(words, WORD.require, REQUIRING) : Atomics.and(words, WORD.require, STOP);
		if ((before & STOP) === 0) return;
		Atomics.store(words, WORD.require, STOP);
		Atomics.notify(words, WORD.require);
		for (;;) Atomics.wait(words, WORD.require, STOP);
	};
	prototype._compile = function (this: unknown, ...args) {
		// A file without a declared format may turn out to be an ES module.
		if (args[2] === "commonjs") return compile.apply(this, args);
		pass(1);
		try {
			return compile.apply(this, args);
		} finally {
			pass(-1);
		}
	};
}

/** The guards of all threads of this process that have not exited. */
const live = new Set<RequireGuard>();

/** The host's side. It also holds up the exit of the process, at which Node.js terminates all threads. */
export class RequireGuard {
	readonly #words: Int32Array;

	constructor(toThread: SharedArrayBuffer) {
		this.#words = openRing(toThread).words;
	}

	/** Called when the thread starts. */
	open(): void {
		if (live.size === 0) process.on("exit", RequireGuard.#stopAll);
		live.add(this);
	}

	/** Called when the thread has exited. */
	close(): void {
		if (live.delete(this) && live.size === 0) process.off("exit", RequireGuard.#stopAll);
	}

	/** Calls `terminate` as soon as the thread may be terminated, which is usually at once. */
	stop(terminate: () => void): void {
		const deadline = realClock.now() + TIMEOUT_MS;
		const poll = (): void => {
			if (this.#isSafe() || realClock.now() >= deadline) terminate();
			else realClock.schedule(POLL_MS, poll);
		};
		poll();
	}

	/** Stops the thread, and terminates it if it is already known. */
	terminate(worker: Worker | undefined): void {
		this.stop(() => void endThreads(async () => worker?.terminate()));
	}

	#isSafe(): boolean {
		return (Atomics.or(this.#words, WORD.require, STOP) & REQUIRING) === 0;
	}

	static #stopAll(): void {
		const deadline = realClock.now() + TIMEOUT_MS;
		for (const guard of [...live].filter((one) => !one.#isSafe())) {
			Atomics.wait(guard.#words, WORD.require, REQUIRING | STOP, Math.max(0, deadline - realClock.now()));
		}
	}
}
