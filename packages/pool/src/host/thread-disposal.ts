/** Asks a worker thread to dispose of its `threadLocal` values, and waits for that, for its `exit` listeners and for its writes to files. A thread with nothing to do is not asked. */
import { appendFileSync } from "node:fs";
import { MessageChannel } from "node:worker_threads";
import { realClock } from "@skein/kernel";
import type { ProgramEnd } from "../channel-messages.js";
import {
	addHolder,
	DISPOSE_TIMEOUT_MS,
	type DisposalEnd,
	findWriteDescription,
	LOST_WRITE,
	removeHolder,
	type ValueHolder,
	WRITES_BYTES,
	warnAtOnce,
	warnOfDisposal,
	within,
} from "../disposal.js";

/** The thread has its own timeout and reports what is late. This one is for a thread whose event loop is blocked. */
const TIMEOUT_MS = DISPOSE_TIMEOUT_MS + 1_000;
const BLOCKED = `a worker thread was blocked for ${TIMEOUT_MS / 1_000} s, and ends without disposing of its threadLocal values`;
const UNFLUSHED = `a worker thread did not respond within ${TIMEOUT_MS / 1_000} s, and ends without flushing its buffered logs and warnings, if it has any. Look for code that blocks it`;

const warnOfWrites = (what = "files"): void =>
	warnAtOnce(
		"SKEIN_TASK_UNAWAITED",
		`a worker thread ends although it has not finished writing ${what} within ${TIMEOUT_MS / 1_000} s. Await the writes in the function`,
	);

export class ThreadDisposal implements ValueHolder {
	/** What the thread gets. The port is moved to it. */
	readonly end: DisposalEnd;
	readonly #ports = new MessageChannel();
	readonly #holds = new Int32Array(new SharedArrayBuffer(4));
	readonly #writes = new Int32Array(new SharedArrayBuffer(WRITES_BYTES));
	readonly #listeners = new Int32Array(new SharedArrayBuffer(4));
	readonly #channel: { readonly inFlight: number };
	readonly #exitCode: ProgramEnd["exitCode"] | undefined;
	/** False if the program exits by `process.exit()` or an error, which cuts off the writes of the main thread, too. */
	#isEndingByItself = false;
	#ended: Promise<void> | undefined;
	#exitDeadline = 0;
	#wasRequestedAtExit = false;

	/** @param exitCode undefined if the thread may run the calls of other programs */
	constructor(channel: { readonly inFlight: number }, exitCode?: ProgramEnd["exitCode"]) {
		this.#channel = channel;
		this.#exitCode = exitCode;
		const words = { holds: this.#holds.buffer, writes: this.#writes.buffer, listeners: this.#listeners.buffer };
		this.end = { port: this.#ports.port2, ...words };
		addHolder(this);
	}

	get hasValues(): boolean {
		return Atomics.load(this.#holds, 0) === 1;
	}

	get needsTime(): boolean {
		return this.#hasLastWork || Atomics.load(this.#writes, 0) > 0;
	}

	/** A thread that runs tasks may be blocked, and is not waited for only because of its listeners. */
	get #hasLastWork(): boolean {
		return this.hasValues || (Atomics.load(this.#listeners, 0) === 1 && this.#channel.inFlight === 0);
	}

	async dispose(): Promise<void> {
		if (!this.hasValues) return;
		const disposed = Promise.resolve(Atomics.waitAsync(this.#holds, 0, 1).value);
		this.#ports.port1.postMessage(false);
		if (!(await within(TIMEOUT_MS, disposed))) warnOfDisposal(BLOCKED);
	}

	/** Like `dispose`, and the thread creates no value afterwards. Idempotent. */
	finish(): Promise<void> {
		this.#ended ??= within(TIMEOUT_MS, this.#finish()).then((isInTime) => {
			if (!isInTime) this.#warnOfTimeout();
		});
		return this.#ended;
	}

	beforeExit(): void {
		this.#isEndingByItself = true;
	}

	/** Worker threads still run while the main thread exits, even after `process.exit()` or an uncaught error. */
	atExit(): void {
		this.#exitDeadline = realClock.now() + TIMEOUT_MS;
		this.#wasRequestedAtExit = this.#hasLastWork;
		if (this.#wasRequestedAtExit) this.#ports.port1.postMessage(true);
	}

	awaitExit(): void {
		const left = (): number => Math.max(0, this.#exitDeadline - realClock.now());
		const isZeroInTime = (word: Int32Array): boolean => {
			for (let count = Atomics.load(word, 0); count > 0; count = Atomics.load(word, 0)) {
				if (Atomics.wait(word, 0, count, left()) === "timed-out") return false;
			}
			return true;
		};
		const words = this.#wasRequestedAtExit ? [this.#holds, this.#listeners] : [];
		if (this.#isEndingByItself) words.push(this.#writes);
		if (!words.every(isZeroInTime)) this.#warnOfTimeout();
		this.#reportLostWrite();
	}

	/** Called when the thread has ended. */
	close(): void {
		removeHolder(this);
		this.#reportLostWrite();
		this.#ports.port1.close();
		for (const word of [this.#holds, this.#listeners, this.#writes]) {
			Atomics.store(word, 0, 0);
			Atomics.notify(word, 0);
		}
	}

	/** The writes come last, because disposal may start some. */
	async #finish(): Promise<void> {
		if (this.#hasLastWork) {
			this.#ports.port1.postMessage(true);
			await untilZero(this.#holds);
			await untilZero(this.#listeners);
		}
		await untilZero(this.#writes);
	}

	#warnOfTimeout(): void {
		const isWriting = Atomics.load(this.#writes, 0) > 0;
		if (this.hasValues) warnOfDisposal(BLOCKED);
		else if (isWriting) warnOfWrites(findWriteDescription(this.#writes));
		else warnAtOnce("SKEIN_TASK_UNAWAITED", UNFLUSHED);
		if (isWriting) Atomics.store(this.#writes, LOST_WRITE, 1);
		this.#reportLostWrite();
	}

	/** Makes the program exit with 1, unless it has chosen a code. A node of `skein run` leaves that to the command. */
	#reportLostWrite(): void {
		if (Atomics.exchange(this.#writes, LOST_WRITE, 0) === 0 || this.#exitCode === undefined) return;
		if (typeof this.#exitCode === "number") appendFileSync(this.#exitCode, '{"lostWrite":true}\n');
		else process.exitCode ??= 1;
	}
}

async function untilZero(word: Int32Array): Promise<void> {
	for (let count = Atomics.load(word, 0); count > 0; count = Atomics.load(word, 0)) {
		await Atomics.waitAsync(word, 0, count).value;
	}
}
