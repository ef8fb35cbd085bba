/**
 * Caches the variables that the closure of a map has captured, so that a thread gets and decodes them once.
 *
 * A thread does not learn when a map ends. It drops values that were not used for a while, and asks again if it must.
 */
import { completeValue, decodeError, decodeValue, takeLate } from "@skein/codec";
import {
	CAPTURE_KEY_BYTES,
	ChunkEvent,
	type Clock,
	chunkFrame,
	type Frame,
	FrameKind,
	frameKind,
	NO_BYTES,
	nextTurn,
	payloadStart,
	readChunkFrame,
	type Timer,
} from "@skein/kernel";
import { ChangeCheck } from "./change-check.js";
import type { RunningTask } from "./running-task.js";

/** Values are dropped after one to two periods without use. */
const IDLE_PERIOD_MS = 10_000;
const MAX_CACHED_MAPS = 64;
/** The limit for the values of all maps but the two that were used last. */
const MAX_CACHED_BYTES = 64 * 1024 * 1024;

interface Requester {
	readonly task: RunningTask;
	readonly entry: { readonly id: string };
	readonly send: (frame: Frame) => void;
}

export class Captured {
	/** Whether the values were checked against the contract of the function. */
	isChecked = false;
	isUsed = true;
	readonly byteLength: number;
	readonly changes: ChangeCheck;
	readonly #values: readonly unknown[];
	/** The positions of the variables that travel with each call instead. */
	readonly #gaps: readonly number[];

	constructor(decoded: unknown, encoded: Buffer) {
		[this.#values, this.#gaps] = decoded as [unknown[], number[]];
		this.byteLength = encoded.length;
		this.changes = new ChangeCheck(decoded, encoded);
	}

	/** Returns the arguments of the function that were sent with the call. */
	inGaps(args: readonly unknown[]): unknown[] {
		return this.#gaps.map((position) => args[position]);
	}

	/** The arguments of the function. The call's arguments fill the gaps, followed by the item. */
	join(own: readonly unknown[]): unknown[] {
		const args = [...this.#values, ...own.slice(this.#gaps.length)];
		for (const [at, position] of this.#gaps.entries()) args[position] = own[at];
		return args;
	}
}

class CapturedCache {
	/** In LRU order: the most recently used entry is last. */
	readonly #kept = new Map<string, Captured>();
	readonly #loading = new Map<string, Promise<Captured>>();
	readonly #clock: Clock;
	#timer: Timer | undefined;

	constructor(clock: Clock) {
		this.#clock = clock;
	}

	use(requester: Requester, part: Buffer, run: (captured: Captured) => unknown): unknown {
		const key = `${part.toString("hex", 0, CAPTURE_KEY_BYTES)} ${requester.entry.id}`;
		const kept = this.#kept.get(key);
		if (kept !== undefined) return run(this.#keep(key, kept));
		const { task } = requester;
		const inline = part.subarray(CAPTURE_KEY_BYTES);
		const other = this.#loading.get(key);
		const loaded = other ?? (inline.length > 0 ? decode(inline) : request(requester));
		if (loaded instanceof Captured) return run(this.#keep(key, loaded));
		task.runTimer?.pause();
		const resume = (body: () => unknown): unknown => {
			if (task.aborted) return undefined;
			task.runTimer?.start();
			return task.enter(body);
		};
		if (other !== undefined) {
			// Each task resumes in a callback of its own, so that its reply is encoded before the next one can change the result.
			const ownTurn = (): Promise<void> => new Promise((resolve) => nextTurn(resolve));
			// If the other task fails, for example because it was aborted, this one tries by itself.
			return other.then(ownTurn, ownTurn).then(() => resume(() => this.use(requester, part, run)));
		}
		const loading = loaded.then((captured) => this.#keep(key, captured)).finally(() => this.#loading.delete(key));
		this.#loading.set(key, loading);
		return loading.then((captured) => resume(() => run(captured)));
	}

	#keep(key: string, captured: Captured): Captured {
		const isNew = !this.#kept.delete(key);
		this.#kept.set(key, captured);
		captured.isUsed = true;
		if (isNew) this.#trim();
		this.#timer ??= this.#clock.schedule(IDLE_PERIOD_MS, this.#dropUnused);
		return captured;
	}

	#trim(): void {
		let bytes = 0;
		for (const [at, [key, { byteLength }]] of [...this.#kept].reverse().slice(2).entries()) {
			if (at < MAX_CACHED_MAPS && bytes + byteLength <= MAX_CACHED_BYTES) bytes += byteLength;
			else this.#drop(key);
		}
	}

	#drop(key: string): void {
		this.#kept.get(key)!.changes.flush();
		this.#kept.delete(key);
	}

	readonly #dropUnused = (): void => {
		for (const [key, captured] of this.#kept) {
			if (!captured.isUsed) this.#drop(key);
			captured.isUsed = false;
		}
		this.#timer = this.#kept.size === 0 ? undefined : this.#clock.schedule(IDLE_PERIOD_MS, this.#dropUnused);
	};
}

/** By the `send` of their channels, because the nodes of a test share one thread. */
const caches = new WeakMap<Requester["send"], CapturedCache>();

/**
 * Returns what `run` returns, or a promise of it if the values are not here yet.
 * @param part the captured part of the chunk's section
 */
export function withCaptured(requester: Requester, part: Buffer, run: (captured: Captured) => unknown): unknown {
	const cache = caches.get(requester.send) ?? new CapturedCache(requester.task.clock);
	caches.set(requester.send, cache);
	return cache.use(requester, part, run);
}

function decode(bytes: Uint8Array): Captured | Promise<Captured> {
	// The memory of the frame will be used again.
	const encoded = Buffer.from(bytes);
	const value = decodeValue(bytes, 0, bytes.length);
	const late = takeLate();
	if (late === undefined) return new Captured(value, encoded);
	return completeValue(value, late).then((whole) => new Captured(whole, encoded));
}

function request({ task, send }: Requester): Promise<Captured> {
	return new Promise((resolve, reject) => {
		// Reading `signal` would mark the result as one that a shutdown may have cut short.
		const signal = task.ownSignal;
		signal.throwIfAborted();
		signal.addEventListener("abort", () => task.aborted && reject(signal.reason), { once: true });
		task.answered = (frame) => {
			task.answered = undefined;
			const { bytes, view, start, end } = frame;
			try {
				if (frameKind(view, start) === FrameKind.endDown) reject(decodeError(bytes, payloadStart(view, start), end));
				else resolve(task.enter(() => decode(readChunkFrame(frame)?.bytes ?? NO_BYTES)));
			} catch (error) {
				reject(error);
			}
		};
		send(chunkFrame(FrameKind.items, task.call, { event: ChunkEvent.captured, number: 0, bytes: NO_BYTES }));
	});
}
