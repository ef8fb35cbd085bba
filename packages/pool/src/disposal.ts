/** Disposes of the values of `threadLocal` when the program ends, in this thread and in the worker threads that it has started. */
import type { MessagePort } from "node:worker_threads";
import { emitWarningNow, globalSlot, KeepAlive, realClock } from "@skein/kernel";

/** For all values of one thread together. */
export const DISPOSE_TIMEOUT_MS = 5_000;

/** How the host of a worker thread has its `threadLocal` values disposed of. */
export interface DisposalEnd {
	/** Receives true if the thread is about to exit, and false if it keeps running. */
	readonly port: MessagePort;
	/** One 32-bit word. It is 1 while the thread has values. */
	readonly holds: SharedArrayBuffer;
	/** A 32-bit word that counts the writes in flight in the thread, one that is 1 after a lost write, and then the text of `describeWrite`. */
	readonly writes: SharedArrayBuffer;
	/** One 32-bit word. It is 1 from the first `exit` listener of the thread until it has called them. */
	readonly listeners: SharedArrayBuffer;
}

export const WRITES_BYTES = 1024;
/** The index of the word that says whether a write has failed without being handled, or was cut off. */
export const LOST_WRITE = 1;

/** The thread reports what it is writing, because its host warns if that takes too long. Undefined stands for files. */
export function describeWrite(writes: Int32Array, text = ""): void {
	Atomics.store(writes, 2, text === "" ? 0 : Buffer.from(writes.buffer, 12).write(text));
}

export const findWriteDescription = (writes: Int32Array): string | undefined =>
	Buffer.from(writes.buffer, 12, Atomics.load(writes, 2)).toString() || undefined;

/** A thread that has values, or a node that runs in this thread. */
export interface ValueHolder {
	/** True for a worker thread whose end has to wait for something. */
	readonly needsTime?: boolean;
	/** Never rejects. New values may be created afterwards. */
	dispose(): Promise<void>;
	/** Called when the event loop has nothing left to do. The program may continue nevertheless. */
	beforeExit?(): void;
	/** Called when the process exits. Nothing asynchronous runs in this thread after this. */
	atExit(): void;
	/** Called after `atExit` of all holders. It may block. */
	awaitExit?(): void;
}

/** `skein/vitest` disposes of these after each test file, because vitest kills its processes. */
const holders: Set<ValueHolder> = globalSlot("skein.valueHolders", () => new Set());

export function addHolder(holder: ValueHolder): void {
	if (holders.size === 0) process.on("beforeExit", beforeExit).on("exit", atExit);
	holders.add(holder);
}

export function removeHolder(holder: ValueHolder): void {
	holders.delete(holder);
	if (holders.size === 0) process.off("beforeExit", beforeExit).off("exit", atExit);
}

/** Whether a worker thread has values to dispose of, writes to finish, or `exit` listeners to call. */
export const threadsNeedTime = (): boolean => [...holders].some(({ needsTime }) => needsTime === true);

function beforeExit(): void {
	for (const holder of holders) holder.beforeExit?.();
}

function atExit(): void {
	const all = [...holders];
	for (const holder of all) holder.atExit();
	for (const holder of all) holder.awaitExit?.();
}

/** Returns false if it times out. The process stays alive until then. */
export async function within(milliseconds: number, work: Promise<unknown>): Promise<boolean> {
	const alive = new KeepAlive();
	alive.hold();
	const isInTime = await new Promise<boolean>((resolve) => {
		const timer = realClock.schedule(Math.max(0, milliseconds), () => resolve(false));
		void work.then(() => {
			timer.cancel();
			resolve(true);
		});
	});
	alive.close();
	return isInTime;
}

export const warnOfDisposal = (message: string, detail?: string): void =>
	warnAtOnce("SKEIN_THREAD_LOCAL_DISPOSE", message, detail);

export const warnAtOnce = (code: string, message: string, detail?: string): void =>
	emitWarningNow(message, { code, detail });
