/** How channels use their thread's event loop: they yield to it, keep it alive, and linger before the process exits. */
import { emitWarningNow, KeepAlive, nextTurn, onProcessEvent, realClock, wait } from "@skein/kernel";

/** How long other work may have to wait. */
const MAX_TURN_MS = 5;
/** How many messages are read between two checks of the clock. A power of two. */
const MESSAGES_PER_CLOCK_CHECK = 16;

let messages = 0;
let turned = realClock.now();
let due = false;

/**
 * Counts a message. Returns true when it is time to yield, until the event loop has turned. Awaiting an available message takes only
 * microtasks, which would starve the event loop.
 */
export function isTurnDue(): boolean {
	messages = (messages + 1) & (MESSAGES_PER_CLOCK_CHECK - 1);
	if (messages === 0 && realClock.now() - turned > MAX_TURN_MS) due = true;
	return due;
}

export function turnLoop(): Promise<void> {
	return new Promise((resolve) =>
		nextTurn(() => {
			turned = realClock.now();
			due = false;
			resolve();
		}),
	);
}

let keepAlive: KeepAlive | undefined;
let held = 0;

/** Keeps the process alive while it waits for something for which Node has no handle. */
export async function holdLoop<T>(awaited: Promise<T>): Promise<T> {
	keepAlive ??= new KeepAlive();
	if (held === 0) keepAlive.hold();
	held += 1;
	try {
		return await awaited;
	} finally {
		held -= 1;
		if (held === 0) keepAlive.release();
	}
}

/** A lazy promise: it starts to wait, and keeps the process alive, only if it is awaited. */
export class AwaitedOnly extends Promise<void> {
	static override readonly [Symbol.species]: PromiseConstructor = Promise;
	readonly #begin: () => Promise<void>;
	#started: Promise<void> | undefined;

	constructor(begin: () => Promise<void>) {
		super((resolve) => resolve());
		this.#begin = begin;
	}

	// biome-ignore lint/suspicious/noThenProperty: it is a promise
	override then<A = void, B = never>(
		onValue?: ((value: undefined) => A | PromiseLike<A>) | null,
		onError?: ((error: unknown) => B | PromiseLike<B>) | null,
	): Promise<A | B> {
		this.#started ??= holdLoop(this.#begin());
		return this.#started.then(onValue as () => A, onError);
	}
}

/** How long a program waits for the other side to receive its last messages. */
export const LINGER_MS = 5_000;
/** How often it checks whether they have arrived. */
const POLL_MS = 5;

/** Resolves when nothing is in flight, or after the timeout at the latest. */
export async function linger(isInFlight: () => boolean, timeoutMs: number = LINGER_MS): Promise<void> {
	const end = realClock.now() + timeoutMs;
	while (isInFlight() && realClock.now() < end) await wait(realClock, POLL_MS);
}

/** Half a second. Polls are counted, so that a blocked event loop does not use up the time. */
const STALL_POLLS = 100;

/**
 * Waits for a transfer, unless it stalls on an end in this program. That end may be read only after the wait.
 * @param progress returns a count of messages, or undefined while the transfer waits for another program
 * @returns false if it has stalled
 */
export async function unlessStalled(transfer: Promise<unknown>, progress: () => number | undefined): Promise<boolean> {
	let isOver = false;
	const stalled = async (): Promise<void> => {
		for (let polls = 0; polls < STALL_POLLS && !isOver;) {
			const before = progress();
			await wait(realClock, POLL_MS);
			polls = before !== undefined && before === progress() ? polls + 1 : 0;
		}
	};
	try {
		return await Promise.race([transfer.then(() => true), stalled().then(() => false)]);
	} finally {
		isOver = true;
	}
}

/** For each end of a channel, whether the other side still lacks some of its messages. */
const senders = new Set<() => boolean>();
let isEnding = false;

/** Whether the program has nothing more to do, and only waits for its messages to arrive. */
export const isLingering = (): boolean => isEnding;

/** Makes the program linger before it exits. Returns a function that cancels this. */
export function lingerAtEnd(isInFlight: () => boolean): () => void {
	if (senders.size === 0) process.on("beforeExit", onBeforeExit);
	senders.add(isInFlight);
	return () => forget(isInFlight);
}

/** Warns at the exit, or when the result is called, if nobody has read a closed channel by then. */
export function warnIfUnread(countUnread: () => number): () => void {
	const check = (): void => {
		removeListener();
		if (countUnread() === 0) return;
		const message = `nobody has read the ${countUnread()} messages of a closed channel, and they may be lost when this program ends; start to read earlier, or close it later`;
		emitWarningNow(message);
	};
	const removeListener = onProcessEvent("exit", check);
	return check;
}

function forget(isInFlight: () => boolean): void {
	senders.delete(isInFlight);
	if (senders.size === 0) process.off("beforeExit", onBeforeExit);
}

function onBeforeExit(): void {
	const late = (): (() => boolean)[] => [...senders].filter((isInFlight) => isInFlight());
	if (late().length === 0) return;
	isEnding = true;
	void holdLoop(linger(() => late().length > 0)).then(() => {
		isEnding = false;
		for (const isInFlight of late()) forget(isInFlight);
	});
}
