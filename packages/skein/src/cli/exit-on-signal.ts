/**
 * `skein run --profile` preloads this into the program. Node.js writes CPU profiles when a process exits, and not when a
 * signal kills it. So a signal that would kill the program makes it exit.
 */
import { constants } from "node:os";
import { isMainThread } from "node:worker_threads";
import { markExitOnly } from "@skein/kernel";

const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

const exitBy = (signal: (typeof SIGNALS)[number]): never => process.exit(128 + constants.signals[signal]);

if (isMainThread) {
	for (const signal of SIGNALS) {
		// Libraries count the listeners to decide whether they end the process, so this one is gone while the others run.
		const listener = (): void => {
			if (process.listenerCount(signal) === 0) exitBy(signal);
			process.nextTick(() => process.prependOnceListener(signal, listener));
		};
		process.prependOnceListener(signal, markExitOnly(listener));
	}
	// Such libraries remove their listener, and send the signal again.
	const kill = process.kill.bind(process);
	process.kill = (pid, signal = "SIGTERM") => {
		const own = SIGNALS.find((one) => pid === process.pid && one === signal);
		return own !== undefined && process.listenerCount(own) === 0 ? exitBy(own) : kill(pid, signal);
	};
}
