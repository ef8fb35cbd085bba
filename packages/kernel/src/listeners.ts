/**
 * Adds listeners to objects that Skein shares with the program. Node.js warns of a leak from the eleventh listener on, but
 * any number of waits may share a signal, and any number of nodes, threads or mounts a process.
 */
import { type EventEmitter, setMaxListeners } from "node:events";
import { platform } from "./platform.js";

/** Calls `listener` when the signal fires. Remove it with `removeEventListener`. The signal loses its limit, which Bun sets by default. */
export function listenForAbort(signal: AbortSignal | undefined, listener: () => void): void {
	if (signal instanceof EventTarget) setMaxListeners(0, signal);
	signal?.addEventListener("abort", listener, { once: true });
}

/** For a signal to which any number of listeners may be added directly, also by the program or a library. */
export function createSharedController(): AbortController {
	const controller = new AbortController();
	setMaxListeners(0, controller.signal);
	return controller;
}

/** Adds a listener that does not count against the limit of `process`. Returns an idempotent function that removes it. */
export function onProcessEvent<T>(event: string, listener: (value: T) => void): () => void {
	const restore = allowListener(process);
	process.on(event, listener);
	return () => {
		process.off(event, listener);
		restore();
	};
}

/** `process.emitWarning` waits for the next tick, which an ending thread or process does not have. */
export function emitWarningNow(message: string, fields: { code?: string; detail?: string | undefined } = {}): void {
	process.emit("warning", Object.assign(new Error(message), { name: "SkeinWarning", ...fields }));
	// Bun has no listener that prints warnings.
	if (!platform.isBun || process.listenerCount("warning") > 0) return;
	const { code, detail } = fields;
	process.stderr.write(`${code ? `[${code}] ` : ""}SkeinWarning: ${message}\n${detail ? `${detail}\n` : ""}`);
}

const EXITS_ONLY = Symbol.for("skein.exitsOnly");

/** Marks a signal listener of Skein that lets the signal end the process, so that it does not count as the program's handler. */
export const markExitOnly = (listener: () => void): (() => void) => Object.assign(listener, { [EXITS_ONLY]: true });

export const isExitOnly = (listener: object): boolean => EXITS_ONLY in listener;

/**
 * Node.js pipes the output of each thread into that of the process, so the program's own `pipe` would get the warning.
 * Call this for each thread, and its result when the thread has ended.
 */
export function allowThreadOutput(): () => void {
	const restores = [process.stdout, process.stderr].map(allowListener);
	return () => {
		for (const restore of restores) restore();
	};
}

/** Raises the limit by one, until the result is called. A limit of 0 means none. */
function allowListener(emitter: EventEmitter): () => void {
	let isRaised = emitter.getMaxListeners() > 0;
	if (isRaised) emitter.setMaxListeners(emitter.getMaxListeners() + 1);
	return () => {
		if (isRaised && emitter.getMaxListeners() > 1) emitter.setMaxListeners(emitter.getMaxListeners() - 1);
		isRaised = false;
	};
}
