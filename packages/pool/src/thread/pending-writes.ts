/**
 * Counts the writes to files and child processes that are in flight in a worker thread, so that the thread is not ended in the middle of them. A
 * function may return without awaiting a write, and on the main thread the event loop would finish it.
 *
 * W1  `writeFile`, `appendFile`, `copyFile` and `cp` count until they have settled. So do `mkdir`, `open` and `write` with a callback,
 *     which `fs.Utf8Stream` and the streams of loggers use.
 * W2  a write stream counts while it, or a stream that is piped into it, has something to do. One that is only open does not count.
 * W3  the input of a child process is such a stream. After its end, so is a stream into which the child's output is piped.
 * W4  if the error of such a write is not handled, the write is lost, and the thread's host reports that in the exit code.
 */
import type { ChildProcess } from "node:child_process";
import { subscribe } from "node:diagnostics_channel";
import type { Duplex, Writable } from "node:stream";
import { realClock } from "@skein/kernel";
import { describeWrite, LOST_WRITE } from "../disposal.js";
import { wrapBunWrites } from "./bun-writes.js";
import { findCallingPlace } from "./calling-place.js";

const POLL_MS = 5;

type Method = (this: unknown, ...args: unknown[]) => unknown;
/** @param error why the write has failed, if it has */
type Count = (change: 1 | 0 | -1, error?: unknown) => void;

/** The errors of counted writes, each with the words of its thread. */
const failures = new WeakMap<object, Int32Array>();

/** Called with an uncaught error that fails no task (W4). */
export function noteLostWrite(error: unknown): void {
	const pending = failures.get(error as object);
	if (pending !== undefined) Atomics.store(pending, LOST_WRITE, 1);
}

/** @param pending its first word is the count that the thread's host waits on */
export function countWrites(pending: Int32Array): void {
	const fs = process.getBuiltinModule("node:fs");
	const count: Count = (change, error) => {
		if (typeof error === "object" && error !== null) failures.set(error, pending);
		if (Atomics.add(pending, 0, change) + change === 0) Atomics.notify(pending, 0);
	};
	const countPromise = (result: Promise<unknown>): Promise<unknown> => {
		count(1);
		result.catch((error) => count(0, error));
		// The code that awaits this may start the next write.
		return result.finally(() => setImmediate(count, -1));
	};
	for (const name of ["writeFile", "appendFile", "copyFile", "cp"]) {
		wrap(fs, name, (call, args) => countCallback(count, call, args));
		wrap(fs.promises, name, (call, args) => countPromise(call(args) as Promise<unknown>));
	}
	wrapBunWrites((write) => countPromise(write()));
	for (const name of ["mkdir", "open", "write"]) wrap(fs, name, (call, args) => countCallback(count, call, args));
	const countStream = createStreamCounter(count, (stream) => describeWrite(pending, stream && inputs.get(stream)));
	countStream(fs.WriteStream.prototype);
	subscribe("child_process", (message) => {
		const { process: child } = message as { readonly process: ChildProcess };
		wrap(child, "spawn", (call, args) => {
			const result = call(args);
			if (child.stdin) countInput(child, child.stdin, countStream);
			return result;
		});
	});
	syncNamedImports();
}

/** Gives the wrapped functions to modules that import them by name. Before 2.9, Deno cannot, so only other imports get them. */
export function syncNamedImports(): void {
	if (!/^2\.[0-8]\./.test(process.versions.deno ?? "")) process.getBuiltinModule("node:module").syncBuiltinESMExports();
}

type Call = (args: unknown[]) => unknown;

/** Replaces a method with one that calls `around`. */
export function wrap(
	owner: object,
	name: string,
	around: (call: Call, args: unknown[], self: unknown) => unknown,
): void {
	const methods = owner as Record<string, Method>;
	const original = methods[name]!;
	const wrapped: Method = function (...args) {
		return around((given) => original.apply(this, given), args, this);
	};
	// `promisify` and libraries read the name, the length and symbols.
	const { prototype: _, ...properties } = Object.getOwnPropertyDescriptors(original) as PropertyDescriptorMap;
	methods[name] = Object.defineProperties(wrapped, properties);
}

export function countCallback(count: Count, call: Call, args: unknown[]): unknown {
	const callback = args.at(-1);
	if (typeof callback !== "function") return call(args);
	let isCounted = false;
	const begin = (): void => {
		if (!isCounted) count(1);
		isCounted = true;
	};
	const done = (...results: unknown[]): void => {
		// Node.js calls back at once if the signal has fired, or the permission model refuses the file. The callback may throw.
		begin();
		count(0, results[0]);
		setImmediate(count, -1);
		callback(...results);
	};
	const result = call([...args.slice(0, -1), done]);
	begin();
	return result;
}

/** The inputs of child processes, each with its description for a warning. */
const inputs = new WeakMap<Writable, string>();
/** The input of the process that writes to a stream. */
const inputOf = new WeakMap<object, Writable>();

function countInput(child: ChildProcess, input: Writable, countStream: (stream: Writable) => void): void {
	inputs.set(input, `the input of ${child.spawnfile} (started at ${findCallingPlace()})`);
	if (child.stdout) inputOf.set(child.stdout, input);
	countStream(input);
}

/**
 * The function that it returns takes a stream or a prototype.
 * @param onPoll gets an input of a child process that has something to do, if there is one
 */
function createStreamCounter(count: Count, onPoll: (input: Writable | undefined) => void): (owner: Writable) => void {
	const busy = new Set<Writable>();
	const sources = new WeakMap<Writable, Set<Duplex>>();
	/** For the input of a child process, the streams into which its output is piped. */
	const outputs = new WeakMap<Writable, Writable[]>();
	const poll = (): void => {
		for (const stream of busy) if (!hasWork(stream, sources.get(stream))) busy.delete(stream);
		onPoll([...busy].find((stream) => inputs.has(stream)));
		if (busy.size === 0) count(-1);
		else realClock.schedule(POLL_MS, poll);
	};
	const watch = (stream: Writable): void => {
		if (busy.size === 0) {
			count(1);
			realClock.schedule(POLL_MS, poll);
		}
		busy.add(stream);
		// The stream that takes the child's output may have been idle until now.
		for (const output of outputs.get(stream) ?? []) busy.add(output);
	};
	return (owner) => {
		for (const name of ["write", "end"]) {
			wrap(owner, name, (call, args, stream) => {
				watch(stream as Writable);
				return call(args);
			});
		}
		wrap(owner, "emit", (call, args, self) => {
			const [stream, source] = [self as Writable, args[1] as Duplex];
			if (args[0] === "unpipe") sources.get(stream)?.delete(source);
			else if (args[0] === "error") count(0, args[1]);
			else if (args[0] === "pipe") {
				sources.set(stream, (sources.get(stream) ?? new Set<Duplex>()).add(source));
				const input = inputOf.get(source);
				if (input !== undefined) outputs.set(input, [...(outputs.get(input) ?? []), stream]);
				watch(stream);
			}
			return call(args);
		});
	};
}

function hasWork(stream: Writable & { pending?: boolean }, sources: ReadonlySet<Duplex> = new Set()): boolean {
	// The error is emitted only when the stream has closed.
	if (stream.destroyed && stream.errored !== null) return !stream.closed;
	if (stream.destroyed || stream.writableFinished || stream.errored !== null) return false;
	return stream.pending === true || stream.writableLength > 0 || stream.writableEnded || [...sources].some(hasData);
}

/** A source that only waits for more, such as the stream of a logger, has none. */
function hasData(source: Duplex): boolean {
	if (source.destroyed || source.readableEnded) return false;
	const isFile = "fd" in source && "bytesRead" in source && "path" in source;
	// The output of a child process is a socket, whose own writable side says nothing.
	if (inputOf.has(source)) return source.readableLength > 0 || inputOf.get(source)!.writableEnded;
	return isFile || source.writableLength > 0 || source.readableLength > 0 || source.writableEnded === true;
}
