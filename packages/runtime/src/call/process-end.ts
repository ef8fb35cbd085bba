/**
 * Runs code just before the process ends, also if it ends by sending itself a signal, as NestJS and signal-exit do after their own handlers.
 *
 * Skein does not listen for these signals. A listener would keep them from ending a process whose main thread is blocked, and libraries
 * count the listeners to decide whether they end the process.
 */
import { isMainThread } from "node:worker_threads";
import { onProcessEvent } from "@skein/kernel";

const FATAL_SIGNALS: ReadonlySet<unknown> = new Set(["SIGINT", "SIGTERM", "SIGHUP"]);

let listeners: Set<() => void> | undefined;

/** Calls the listener at most once. Returns the function that removes it. */
export function onProcessEnd(listener: () => void): () => void {
	const remove = (): void => {
		removeExitListener();
		listeners!.delete(once);
	};
	const once = (): void => {
		remove();
		listener();
	};
	const removeExitListener = onProcessEvent("exit", once);
	listeners ??= watchOwnSignals();
	listeners.add(once);
	return remove;
}

function watchOwnSignals(): Set<() => void> {
	const all = new Set<() => void>();
	// A worker thread does not see the program's handlers, and the first process of a container ignores a signal without one.
	if (!isMainThread || process.pid === 1) return all;
	const apply = (kill: typeof process.kill, self: unknown, args: Parameters<typeof process.kill>): true => {
		const name = args[1] ?? "SIGTERM";
		const isFatal = args[0] === process.pid && FATAL_SIGNALS.has(name) && process.listenerCount(name as string) === 0;
		if (isFatal) for (const listener of all) listener();
		return kill.apply(self, args);
	};
	// A proxy keeps the members of a test's mock. If the property is read-only, only `exit` calls the listeners.
	Reflect.set(process, "kill", new Proxy(process.kill, { apply }));
	return all;
}
