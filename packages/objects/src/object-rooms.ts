/** How much memory and disk space a node has for objects, and for memory that outlives its program. */
import { findMachine, realClock, SkeinError } from "@skein/kernel";
import type { ServiceSettings } from "@skein/runtime/seam";
import { DiskRoom } from "./disk-room.js";
import { KeptMemory, MemoryNotes } from "./kept-memory.js";
import { MemoryRoom, type Seat } from "./memory-room.js";

/** The part of the machine's memory that is the default limit. */
const SHARE = 0.3;
const DISK = 10 * 1024 ** 3;
const FOLDER = "./.skein/objects";
/** In milliseconds. */
const WAIT = 30_000;

export class ObjectRooms {
	readonly disk: DiskRoom;
	readonly kept: KeptMemory;
	readonly notes: MemoryNotes;
	readonly #memory: MemoryRoom;
	readonly #wait: number;
	/** How often an object was freed. */
	#freed = 0;
	/** When a result found no room, if nothing was freed after that. */
	#fullSince: number | undefined;
	/** Wakes the results that wait for room, the oldest first. */
	readonly #waiting = new Set<() => void>();

	constructor({
		memory = defaultMemory(),
		disk = DISK,
		folder = FOLDER,
		wait = WAIT,
	}: ServiceSettings["objects"] = {}) {
		this.#wait = wait;
		this.#memory = new MemoryRoom(memory);
		this.disk = new DiskRoom(folder, disk);
		this.kept = new KeptMemory(folder, disk);
		this.notes = new MemoryNotes(folder);
	}

	/**
	 * For an object that comes back from disk. It always gets memory, because it could not be read otherwise, and has left
	 * its room on disk to another one soon.
	 */
	takeAgain(size: number): Promise<Seat> {
		return this.#memory.takeAnyway(size);
	}

	/**
	 * For the result of a task. If memory and disk are full, it waits as long as others are freed now and then.
	 * @throws SKEIN_OBJECT_FULL, or the reason of the signal
	 */
	async waitFor(size: number, signal: AbortSignal): Promise<Seat> {
		for (;;) {
			const freed = this.#freed;
			try {
				return await this.take(size);
			} catch (error) {
				if (size > this.#memory.limit) throw error;
				if (freed === this.#freed && !(await this.#nextFreed(signal))) throw error;
				signal.throwIfAborted();
			}
		}
	}

	/** Called when an object may leave the memory again. */
	unpinned(): void {
		this.#memory.changed();
	}

	/** Called when an object of this node has given back its room. */
	freed(): void {
		this.#freed += 1;
		this.#fullSince = undefined;
		for (const wake of this.#waiting) wake();
	}

	/** Resolves with false if the time is over. It is the same for all results, so a queue of them fails together. */
	#nextFreed(signal: AbortSignal): Promise<boolean> {
		this.#fullSince ??= realClock.now();
		const left = this.#fullSince + this.#wait - realClock.now();
		if (left <= 0 || signal.aborted) return Promise.resolve(signal.aborted);
		return new Promise((resolve) => {
			const end = (isInTime: boolean): void => {
				timer.cancel();
				this.#waiting.delete(wake);
				signal.removeEventListener("abort", wake);
				resolve(isInTime);
			};
			const wake = (): void => end(true);
			const timer = realClock.schedule(left, () => end(false));
			this.#waiting.add(wake);
			signal.addEventListener("abort", wake);
		});
	}

	/** Resolves when there is memory for an object of that size. @throws SKEIN_OBJECT_FULL */
	async take(size: number): Promise<Seat> {
		let cause: unknown;
		const seat = await this.#memory.take(size).catch((error: unknown) => {
			cause = error;
		});
		if (seat !== undefined) return seat;
		const { memory, disk } = { memory: this.#memory, disk: this.disk };
		const why =
			cause === undefined
				? "free objects that are no longer needed, or raise the limits"
				: `the disk cannot be used: ${(cause as Error).message}`;
		const message = `not enough space for a shared object of ${size} bytes: ${memory.taken} of ${memory.limit} bytes of memory (objects.memory) and ${disk.taken} of ${disk.limit} bytes on disk (objects.disk) are in use; ${why}`;
		throw new SkeinError("SKEIN_OBJECT_FULL", message, {
			cause,
			details: { size, memory: memory.limit, disk: disk.limit },
		});
	}
}

const defaultMemory = (): number => Math.floor(SHARE * findMachine().memory);
