/**
 * Node.js emits neither `exit` nor `beforeExit` in a worker thread that is terminated, which is how every thread of a pool ends.
 *
 * X1  the `exit` listeners of Skein and of pino are called, because they only write out what this thread has buffered.
 * X2  no other listener is called. A module adds its listener in every thread, and one that overwrites a report or removes a
 *     directory would undo the program's work. A listener in the program's own code gets a warning.
 * X3  the buffers of `pino.destination` are flushed. Pino adds a listener for that only on the main thread.
 * X4  a thread that has emitted a warning is waited for, too. Node.js prints it in the next tick, when the program may have its result.
 */
import { type EventEmitter, errorMonitor, once } from "node:events";
import { inspect } from "node:util";
import { type CallSite, captureCallSite, readCallSite } from "@skein/registry";
import { warnAtOnce } from "../disposal.js";
import { findCallingPlace } from "./calling-place.js";
import { wrap } from "./pending-writes.js";

const SKEIN = new URL("../..", import.meta.url).href;
const PINO = /[\\/]node_modules[\\/](?:pino|on-exit-leak-free)[\\/]/;
const INSTALLED = /^node:|[\\/]node_modules[\\/]/;
/** `process.finalization` adds a listener for its first caller. */
const FINALIZATION = "node:internal/process/finalization";

type Listener = (code: number) => void;

const listeners = new Set<Listener>();
/** The word that signals to the thread's host whether there may be listeners to call. A removal does not clear it, because pino replaces its listener. */
let hasListeners: Int32Array | undefined;

export function watchExitListeners(word: Int32Array): void {
	hasListeners = word;
	let hasWarned = false;
	process.on("newListener", (event: string | symbol, listener: Listener) => {
		const site = event === "exit" || event === "beforeExit" ? findAdder() : undefined;
		if (site === undefined) return;
		const source = site.file === FINALIZATION ? findCallingPlace() : (site.told ?? site.file);
		if (site.file.startsWith(SKEIN) || PINO.test(source)) {
			if (event !== "exit" || hasListeners === undefined) return;
			listeners.add(listener);
			Atomics.store(word, 0, 1);
		} else if (!hasWarned && !INSTALLED.test(source)) {
			hasWarned = true;
			warnAtOnce(
				"SKEIN_NODE_SURROUNDINGS",
				`the "${String(event)}" listener at ${findCallingPlace()} is not called when a worker thread ends. Do the thread's last work in the second function of a threadLocal, or add the listener only if isMainThread`,
			);
		}
	});
	process.on("removeListener", (event: string | symbol, listener: Listener) => {
		if (event === "exit") listeners.delete(listener);
	});
	wrap(process, "emitWarning", (call, args) => {
		askForLastTurn();
		return call(args);
	});
}

function askForLastTurn(): void {
	if (hasListeners !== undefined) Atomics.store(hasListeners, 0, 1);
}

/** What is used of sonic-boom, the writer behind `pino.destination`. */
interface Destination extends EventEmitter {
	minLength: number;
	/** The length of what is buffered. */
	readonly _len: number;
	write(data: unknown): boolean;
	flush(): void;
}

/** The destinations that may have buffered data. The others can be garbage-collected. */
const buffering = new Set<Destination>();

export const flushedAtExit = (SonicBoom: new () => Destination): unknown =>
	new Proxy(SonicBoom, {
		construct(target, args, subclass) {
			const destination: Destination = Reflect.construct(target, args, subclass);
			const { write } = destination;
			destination.write = (data) => {
				buffering.add(destination);
				askForLastTurn();
				return write.call(destination, data);
			};
			const forget = (): boolean => buffering.delete(destination);
			return destination
				.on("drain", () => destination._len === 0 && forget())
				.on("close", forget)
				.on(errorMonitor, forget);
		},
	});

async function flush(destination: Destination): Promise<void> {
	if (destination._len === 0) return;
	destination.flush();
	// Otherwise a remainder below this length would not be flushed.
	destination.minLength = 0;
	if (destination._len > 0) await Promise.race([once(destination, "drain"), once(destination, "close")]);
}

const warnOfOutput = (error: unknown): void =>
	warnAtOnce("SKEIN_TASK_UNAWAITED", "a worker thread ends without writing all of its output", inspect(error));

/** Called when the thread is about to end. Never rejects. */
export async function callExitListeners(): Promise<void> {
	const word = hasListeners;
	if (word === undefined) return;
	hasListeners = undefined;
	await Promise.all([...buffering].map((destination) => flush(destination).catch(warnOfOutput)));
	for (const listener of [...listeners]) {
		try {
			listener(0);
		} catch (error) {
			warnOfOutput(error);
		}
	}
	Atomics.store(word, 0, 0);
	Atomics.notify(word, 0);
}

/** `once` calls `on`, so it is tried first. */
function findAdder(): CallSite | undefined {
	for (const add of [process.once, process.prependOnceListener, process.on, process.prependListener]) {
		const site = readCallSite(captureCallSite(add));
		if (site !== undefined) return site;
	}
	return undefined;
}
