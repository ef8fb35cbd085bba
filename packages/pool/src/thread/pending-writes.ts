/**
 * Counts the writes to files that are in flight in a worker thread, so that the thread is not ended in the middle of them. A
 * function may return without awaiting a write, and on the main thread the event loop would finish it.
 *
 * W1  `writeFile`, `appendFile` and `copyFile` count until they have settled. So do `open` and `write` with a callback, which
 *     the streams of loggers use.
 * W2  a write stream counts while it, or a stream that is piped into it, has something to do. One that is only open does not count.
 */
import type { WriteStream } from "node:fs";
import type { Duplex } from "node:stream";
import { realClock } from "@skein/kernel";

const POLL_MS = 5;

type Method = (this: unknown, ...args: unknown[]) => unknown;
type Count = (change: 1 | -1) => void;

/** @param pending one word, which the thread's host waits on */
export function countWrites(pending: Int32Array): void {
	const fs = process.getBuiltinModule("node:fs");
	const count: Count = (change) => {
		if (Atomics.add(pending, 0, change) + change === 0) Atomics.notify(pending, 0);
	};
	for (const name of ["writeFile", "appendFile", "copyFile"]) {
		wrap(fs, name, (call, args) => countCallback(count, call, args));
		wrap(fs.promises, name, (call, args) => {
			const result = call(args) as Promise<unknown>;
			count(1);
			// The code that awaits this may start the next write.
			return result.finally(() => setImmediate(count, -1));
		});
	}
	for (const name of ["open", "write"]) wrap(fs, name, (call, args) => countCallback(count, call, args));
	countStreams(fs.WriteStream.prototype, count);
	process.getBuiltinModule("node:module").syncBuiltinESMExports();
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

function countCallback(count: Count, call: Call, args: unknown[]): unknown {
	const callback = args.at(-1);
	if (typeof callback !== "function") return call(args);
	const done = (...results: unknown[]): void => {
		setImmediate(count, -1);
		callback(...results);
	};
	const result = call([...args.slice(0, -1), done]);
	count(1);
	return result;
}

function countStreams(prototype: WriteStream, count: Count): void {
	const busy = new Set<WriteStream>();
	const sources = new WeakMap<WriteStream, Set<Duplex>>();
	const poll = (): void => {
		for (const stream of busy) if (!hasWork(stream, sources.get(stream))) busy.delete(stream);
		if (busy.size === 0) count(-1);
		else realClock.schedule(POLL_MS, poll);
	};
	const watch = (stream: WriteStream): void => {
		if (busy.size === 0) {
			count(1);
			realClock.schedule(POLL_MS, poll);
		}
		busy.add(stream);
	};
	for (const name of ["write", "end"]) {
		wrap(prototype, name, (call, args, stream) => {
			watch(stream as WriteStream);
			return call(args);
		});
	}
	wrap(prototype, "emit", (call, args, self) => {
		const [stream, source] = [self as WriteStream, args[1] as Duplex];
		if (args[0] === "unpipe") sources.get(stream)?.delete(source);
		else if (args[0] === "pipe") {
			sources.set(stream, (sources.get(stream) ?? new Set<Duplex>()).add(source));
			watch(stream);
		}
		return call(args);
	});
}

function hasWork(stream: WriteStream, sources: ReadonlySet<Duplex> = new Set()): boolean {
	if (stream.destroyed || stream.writableFinished || stream.errored !== null) return false;
	return stream.pending || stream.writableLength > 0 || stream.writableEnded || [...sources].some(hasData);
}

/** A source that only waits for more, such as the stream of a logger, has none. */
function hasData(source: Duplex): boolean {
	if (source.destroyed || source.readableEnded) return false;
	const isFile = "fd" in source && "bytesRead" in source && "path" in source;
	return isFile || source.writableLength > 0 || source.readableLength > 0 || source.writableEnded === true;
}
