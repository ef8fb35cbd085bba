/** The end of an `ipc://` channel whose ring other processes and threads use directly. */
import { Socket } from "node:net";
import { threadId } from "node:worker_threads";
import { isAlive, realClock, wait } from "@skein/kernel";
import { openRing } from "../ring/create-ring.js";
import type { Doorbell } from "../ring/gate.js";
import type { Ring } from "../ring/ring.js";
import {
	bytesOfRing,
	END,
	enterRing,
	evictThread,
	type NewRing,
	openMemory,
	prepareRing,
	type RingShape,
	threadsIn,
	WORD,
} from "../ring/ring-memory.js";
import type { ByteSource } from "../socket/handshake.js";
import { createMapping, type Futex, type MappedFile, type OwnMapping } from "./map-file.js";

/** How often to check whether everything was read. */
const POLL_MS = 5;

/** How often to check for processes that exited before they connected. */
const SWEEP_INTERVAL_MS = 500;

/** The ids of other processes' threads start here. Process ids have 22 bits, and the first one is skipped. */
const FIRST_FOREIGN_ID = 2 ** 20;
const [MAX_PROCESSES, MAX_THREADS] = [2 ** 21, 2 ** 9];

/** This thread's id in rings of other processes. It is unique on this machine. */
export const FOREIGN_THREAD_ID: number =
	FIRST_FOREIGN_ID + (process.pid % MAX_PROCESSES) * MAX_THREADS + (threadId % MAX_THREADS);

/** The peer id of the hosting thread, which enters the ring first. */
export const HOST_PEER = 1;

/** Whether the process of this thread id has exited. */
export function isGone(number: number, isHostGone = false): boolean {
	if (number < FIRST_FOREIGN_ID) return isHostGone;
	const known = Math.floor((number - FIRST_FOREIGN_ID) / MAX_THREADS);
	return [known, known + MAX_PROCESSES].every((id) => id === 0 || !isAlive(id));
}

/** A name for diagnostics. The id of a thread in the hosting process does not identify that process. */
export function nameOfThread(number: number, owner: number): string {
	const known = Math.floor((number - FIRST_FOREIGN_ID) / MAX_THREADS);
	const [id, thread] =
		number < FIRST_FOREIGN_ID
			? [owner, number]
			: [isAlive(known) ? known : known + MAX_PROCESSES, number % MAX_THREADS];
	return thread === 0 ? `process ${id}` : `process ${id}, thread ${thread}`;
}

export class Sharers {
	readonly ring: Ring;
	/** Called when another end asks to close the channel. */
	onCloseWanted: () => void = () => undefined;
	readonly #mapping: OwnMapping;
	readonly #doorbell: ProcessDoorbell;
	readonly #pipe: Socket;
	readonly #sockets = new Set<Socket>();
	/** How many of these connections come from other processes. */
	#others = 0;
	#isReleased = false;

	/** Returns undefined if processes cannot share memory here. */
	static create(shape: NewRing, isTraced: boolean): Sharers | undefined {
		const mapping = createMapping(bytesOfRing(shape), isTraced ? 4 : shape.consumers === "all" ? 3 : 2);
		if (mapping === undefined) return undefined;
		prepareRing(mapping.memory, shape);
		return new Sharers(mapping, shape);
	}

	private constructor(mapping: OwnMapping, shape: RingShape) {
		this.#mapping = mapping;
		this.#doorbell = new ProcessDoorbell({ futex: mapping.futex, notify: () => this.#notify() });
		this.#doorbell.isNotified = true;
		const memory = openMemory(mapping.memory, shape, this.#doorbell);
		this.ring = openRing(memory, enterRing(memory, threadId));
		this.#pipe = new Socket({ fd: mapping.readEnd, readable: true, writable: false }).unref();
		this.#pipe.on("data", () => this.#listen());
		this.#sweep();
	}

	get file(): MappedFile {
		return this.#mapping.file;
	}

	/** Whether reading has begun, and all connected ends are in this process. */
	get isReadOnlyHere(): boolean {
		return this.ring.taken !== 0 && this.#sockets.size > 0 && this.#others === 0;
	}

	/** Serves a process until it exits or disconnects, and then frees the slots that it held. */
	async serve(socket: Socket, source: ByteSource, number: number): Promise<void> {
		this.#sockets.add(socket);
		if (number >= FIRST_FOREIGN_ID) this.#others += 1;
		try {
			// The socket carries only wake-ups, and its end says that the process is gone.
			while ((await source.next()) !== undefined);
		} finally {
			this.#sockets.delete(socket);
			if (number >= FIRST_FOREIGN_ID) this.#others -= 1;
			evictThread(this.ring, number);
			socket.destroy();
		}
	}

	/** A process may end after it has taken a message, and before it has a connection. */
	#sweep(): void {
		if (this.#isReleased) return;
		for (const number of threadsIn(this.ring.memory)) if (isGone(number)) evictThread(this.ring, number);
		realClock.schedule(SWEEP_INTERVAL_MS, () => this.#sweep());
	}

	/** Resolves when the other processes have read everything, or are gone. */
	async close(): Promise<void> {
		const { words } = this.ring.memory;
		Atomics.store(words, WORD.end, END.regular);
		this.#notify();
		while (this.#others > 0 && this.ring.claimed !== this.ring.taken) await wait(realClock, POLL_MS);
	}

	/** From now on no other process can open the memory. */
	release(): void {
		if (this.#isReleased) return;
		this.#isReleased = true;
		this.#mapping.close();
	}

	#listen(): void {
		if (Atomics.load(this.ring.memory.words, WORD.end) === END.wanted) this.onCloseWanted();
		this.#doorbell.wakeLoop();
		this.#notify();
	}

	#notify(): void {
		// A reader with unread wake-up bytes will check the ring anyway.
		for (const socket of this.#sockets)
			if (!socket.destroyed && socket.writableLength === 0) socket.write(Buffer.of(1));
	}
}

/** How often the memory is polled while this event loop gets no notifications. */
const DOORBELL_POLL_MS = 5;

interface ProcessDoorbellOptions {
	readonly futex: Futex;
	/** Notifies the event loops of all other processes. */
	readonly notify: () => void;
	/** Called periodically during a wait, to detect that the other process is gone. */
	readonly check?: () => void;
}

/**
 * Wakes threads across processes. Blocked threads wait on a futex. Event loops cannot, so they are notified through pipes and sockets, and
 * then check the ring.
 */
export class ProcessDoorbell implements Doorbell {
	/** Whether this event loop is notified of changes. */
	isNotified = false;
	readonly #options: ProcessDoorbellOptions;
	#sleepers: (() => void)[] = [];

	constructor(options: ProcessDoorbellOptions) {
		this.#options = options;
	}

	sleep(words: Int32Array, at: number, value: number): void {
		this.#options.futex.wait(at, value);
		// The check reads a file, which is too slow for each message.
		if (Atomics.load(words, at) === value) this.#options.check?.();
	}

	sleepOnLoop(words: Int32Array, at: number, value: number): Promise<unknown> | undefined {
		if (Atomics.load(words, at) !== value) return undefined;
		if (!this.isNotified) return wait(realClock, DOORBELL_POLL_MS).then(this.#options.check);
		return new Promise<void>((resolve) => this.#sleepers.push(resolve));
	}

	ring(_words: Int32Array, at: number): void {
		this.#options.futex.wake(at);
		this.wakeLoop();
		this.#options.notify();
	}

	/** Wakes the waiters on this event loop. They check again, and may go back to sleep. */
	wakeLoop(): void {
		const woken = this.#sleepers;
		this.#sleepers = [];
		for (const wake of woken) wake();
	}
}
