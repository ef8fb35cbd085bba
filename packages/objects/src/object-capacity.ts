/** How much memory and disk space a node has for objects, and for memory that outlives its program. */
import { findMachine, listenForAbort, realClock, SkeinError } from "@skein/kernel";
import type { ServiceSettings } from "@skein/runtime/seam";
import { DiskSpace } from "./disk-space.js";
import { MemoryBudget, type Reservation } from "./memory-budget.js";
import { MemoryNotes, PersistentMemory } from "./persistent-memory.js";

/** The fraction of the machine's memory that is the default limit. */
const DEFAULT_MEMORY_SHARE = 0.3;
const DEFAULT_DISK_BYTES = 10 * 1024 ** 3;
const DIRECTORY = "./.skein/objects";
const FULL_TIMEOUT_MS = 30_000;

export class ObjectCapacity {
	readonly disk: DiskSpace;
	readonly kept: PersistentMemory;
	readonly notes: MemoryNotes;
	readonly #memory: MemoryBudget;
	readonly #wait: number;
	/** How often an object was freed. */
	#freed = 0;
	/** When a result found no space, if nothing was freed after that. */
	#fullSince: number | undefined;
	/** Wakes the results that wait for space, the oldest first. */
	readonly #waiting = new Set<() => void>();

	constructor({
		memory = defaultMemory(),
		disk = DEFAULT_DISK_BYTES,
		folder = DIRECTORY,
		wait = FULL_TIMEOUT_MS,
	}: ServiceSettings["objects"] = {}) {
		this.#wait = wait;
		this.#memory = new MemoryBudget(memory);
		this.disk = new DiskSpace(folder, disk);
		this.kept = new PersistentMemory(folder, disk);
		this.notes = new MemoryNotes(folder);
	}

	/**
	 * For an object that is restored from disk. It always gets memory, because it could not be read otherwise, and it soon frees its disk
	 * space for another one.
	 */
	takeAgain(size: number): Promise<Reservation> {
		return this.#memory.takeAnyway(size);
	}

	/**
	 * For the result of a task. If memory and disk are full, it waits as long as other objects keep being freed.
	 * @throws SKEIN_OBJECT_FULL, or the reason of the signal
	 */
	async waitFor(size: number, signal: AbortSignal): Promise<Reservation> {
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

	/** Called when an object becomes evictable again. */
	unpinned(): void {
		this.#memory.changed();
	}

	/** Called when an object of this node has freed its space. */
	freed(): void {
		this.#freed += 1;
		this.#fullSince = undefined;
		for (const wake of this.#waiting) wake();
	}

	/** Resolves with false after the timeout. The deadline is the same for all results, so a queue of them fails together. */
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
			listenForAbort(signal, wake);
		});
	}

	/** Resolves when there is memory for an object of that size. @throws SKEIN_OBJECT_FULL */
	async take(size: number): Promise<Reservation> {
		let cause: unknown;
		const reservation = await this.#memory.take(size).catch((error: unknown) => {
			cause = error;
		});
		if (reservation !== undefined) return reservation;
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

const defaultMemory = (): number => Math.floor(DEFAULT_MEMORY_SHARE * findMachine().memory);
