/** Calls the function of a task, with the streams and the output that its frame asks for. */
import { AsyncLocalStorage, AsyncResource } from "node:async_hooks";
import { boundReading, completeValue, takeLate } from "@skein/codec";
import {
	afterMicrotasks,
	type Clock,
	callTracing,
	copyBytes,
	type Frame,
	findPayload,
	findRunTimeout,
	findSection,
	findStreams,
	frameCall,
	frameTyped,
	nextTurn,
	readChunk,
	SectionTag,
	type StreamWindow,
	waitWatch,
} from "@skein/kernel";
import { findLateEntry, type RegisteredFunction } from "@skein/registry";
import type { Output } from "../stream/task-logs.js";
import { TaskStreams } from "../stream/task-streams.js";
import { hasContext, readContext } from "./call-context.js";
import { openChunk } from "./run-chunk.js";
import { RunTimer } from "./run-timer.js";
import { currentTaskStore, type RunningTask } from "./running-task.js";

boundReading.to = (read) => {
	const task = currentTaskStore.getStore();
	return task === undefined ? read : () => task.enter(read);
};

/** This must be called in the turn in which the arguments were decoded. */
export function invoke(task: RunningTask, entry: Pick<RegisteredFunction, "fn" | "owner">, args: unknown[]): unknown {
	const late = takeLate();
	const { fn, owner } = entry;
	if (late === undefined) return fn.apply(owner, args);
	const whole = completeValue(args, late);
	const enterLate = findLateEntry(fn);
	if (enterLate !== undefined) return enterLate(args[0], whole);
	const ready = whole.then(alone);
	task.reading = ready;
	return ready.then((all) => (task.aborted ? undefined : task.enter(() => fn.apply(owner, all))));
}

/** True from the moment when a task has read its arguments until the microtasks have run. */
let isResuming = false;

/** Tasks that have waited for the same value resume one by one, so that each result is encoded before the next task can change it. */
function alone(args: unknown[]): unknown[] | Promise<unknown[]> {
	if (isResuming) return new Promise((resolve) => nextTurn(() => resolve(args)));
	isResuming = true;
	afterMicrotasks(() => {
		isResuming = false;
	});
	return args;
}

/**
 * Returns `invoke` inside the task's context. `run` copies a `Map` on the way in and again on the way out. To enter a scope instead
 * saves most of that. With `--no-async-context-frame`, the task would remain in that scope.
 * @param isFromHere true if every task may start from the async context that is current now
 */
export function createInvoker(isFromHere: boolean): typeof invoke {
	if (!isFromHere || "_propagate" in AsyncLocalStorage.prototype)
		return (task, entry, args) => currentTaskStore.run(task, invoke, task, entry, args);
	const scope = new AsyncResource("skein.direct");
	const enter: typeof invoke = (task, entry, args) => {
		currentTaskStore.enterWith(task);
		return invoke(task, entry, args);
	};
	return (task, entry, args) => scope.runInAsyncScope(enter, undefined, task, entry, args);
}

export interface StreamEnd {
	/** The window of each stream among the arguments. */
	readonly window: StreamWindow;
	readonly clock: Clock;
	readonly send: (frame: Frame) => void;
}

/**
 * Calls a function whose frame has more than its arguments: streams, a request for its logs, or further items of a map. Returns the result
 * of the call, or a promise of it.
 */
export function invokeWithExtras(task: RunningTask, entry: RegisteredFunction, frame: Frame, end: StreamEnd): unknown {
	const { bytes, view, start } = frame;
	const section = findStreams(bytes, view, start);
	const trace = findSection(bytes, view, start, SectionTag.traceContext);
	const enter = <T>(body: () => T): T => task.enter(() => inside(task.trace, body));
	if (trace !== undefined) task.trace = copyBytes(trace);
	const context = hasContext() ? findSection(bytes, view, start, SectionTag.context) : undefined;
	if (context !== undefined) task.context = readContext(context);
	const tenant = findSection(bytes, view, start, SectionTag.tenant);
	if (tenant !== undefined) task.tenant = Buffer.from(tenant).toString();
	const call = frameCall(view, start);
	const streams = section === undefined ? undefined : new TaskStreams({ call, section, entry, ...end, enter });
	const fill = streams === undefined ? undefined : (args: unknown[]): void => streams.fill(args);
	if (findSection(bytes, view, start, SectionTag.logs) !== undefined) {
		redirectOutput();
		task.openLogs();
	}
	if (task.fence === undefined && findSection(bytes, view, start, SectionTag.runFacts)) task.isForRun = true;
	const runTimeout = findRunTimeout(bytes, view, start);
	if (runTimeout > 0) {
		task.runTimer = new RunTimer(task, runTimeout, end.send);
		// A message to an actor may have to wait in the mailbox. The actor starts the timer with the method.
		if (findLateEntry(entry.fn) === undefined) task.runTimer.start();
	}
	const chunk = findSection(bytes, view, start, SectionTag.chunk);
	// Some arguments are read by calls, which this task makes.
	const run = (): unknown => {
		if (chunk !== undefined && streams === undefined && task.fence === undefined) {
			const { fn, args } = openChunk({ task, entry, send: end.send }, readChunk(chunk), frame);
			return invoke(task, { fn, owner: undefined }, args);
		}
		const begin = (): unknown =>
			invoke(task, entry, entry.codec.decodeArguments(findPayload(frame), frameTyped(view, start), fill));
		return task.fence === undefined || waitWatch.attempt === undefined ? begin() : waitWatch.attempt(task, begin);
	};
	if (streams === undefined) return enter(run);
	task.streams = streams;
	return streams.answer(enter(run));
}

/** What the task does belongs to its span, where the thread traces. */
const inside = <T>(trace: Uint8Array | undefined, body: () => T): T =>
	trace === undefined || callTracing.tracer === undefined ? body() : callTracing.tracer.inside(trace, body);

type Write = NodeJS.WriteStream["write"];

let isRedirected = false;

/**
 * Redirects what tasks write to stdout and stderr to the callers that asked for it. This includes `console`, but not direct writes to the
 * file descriptors, which this process prints.
 *
 * Called when a caller has asked for output. From then on, each write is checked for the task that it belongs to. Idempotent.
 */
function redirectOutput(): void {
	if (isRedirected) return;
	isRedirected = true;
	turn("stdout");
	turn("stderr");
}

function turn(output: Output): void {
	const target = process[output];
	const print = target.write.bind(target) as (...args: unknown[]) => boolean;
	const write = (...args: [chunk: unknown, ...rest: unknown[]]): boolean => {
		const chunk = chunkOf(args);
		if (chunk === undefined || currentTaskStore.getStore()?.write(output, chunk) !== true) return print(...args);
		const written = args.slice(1).find((arg) => typeof arg === "function");
		if (written !== undefined) process.nextTick(written as () => void);
		return true;
	};
	target.write = write as Write;
}

/** Undefined for a value that cannot be written. The stream itself refuses it. */
function chunkOf([chunk, encoding]: readonly unknown[]): string | Uint8Array | undefined {
	if (chunk instanceof Uint8Array) return chunk;
	if (typeof chunk !== "string") return undefined;
	const isText = typeof encoding !== "string" || !Buffer.isEncoding(encoding) || /^utf-?8$/i.test(encoding);
	return isText ? chunk : Buffer.from(chunk, encoding as BufferEncoding);
}

export const promiseWithin = (task: RunningTask, result: PromiseLike<unknown>): Promise<unknown> =>
	task.enter(() => Promise.resolve(result));
