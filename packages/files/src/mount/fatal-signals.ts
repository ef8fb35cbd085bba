/**
 * Ends mounts before a signal kills their process. The kernel flushes the files of a dying process, so one that has a
 * file open in its own mount would wait forever for its own reply.
 */
import { isExitOnly, markExitOnly } from "@skein/kernel";

const cleanups = new Set<() => void>();

const listeners = (["SIGINT", "SIGTERM", "SIGHUP"] as const).map((signal) => {
	// Libraries count the listeners to decide whether they end the process, so this one is gone while the others run.
	const listener = (): void => {
		const others = process.listeners(signal);
		if (others.every(isExitOnly)) for (const cleanup of cleanups) cleanup();
		else process.nextTick(() => process.prependOnceListener(signal, listener));
		if (others.length === 0) process.kill(process.pid, signal);
	};
	return [signal, markExitOnly(listener)] as const;
});

/** Runs `cleanup` before a signal that the program does not handle kills it. Returns the function that cancels this. */
export function beforeFatalSignal(cleanup: () => void): () => void {
	if (cleanups.size === 0) for (const [signal, listener] of listeners) process.prependOnceListener(signal, listener);
	cleanups.add(cleanup);
	return () => {
		cleanups.delete(cleanup);
		if (cleanups.size === 0) for (const [signal, listener] of listeners) process.off(signal, listener);
	};
}
