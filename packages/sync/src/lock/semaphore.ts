/**
 * A number of permits that tasks take and give back. Waiting tasks are served in the order in which they arrived, even
 * if the first one needs many permits.
 */
import { exploreWatch, SkeinError, warnOnce } from "@skein/kernel";
import { type Waiting, WaitQueue, within } from "../wait-queue.js";

/** The options of a `Semaphore` or `Mutex`. */
export interface LockOptions {
	/**
	 * Makes the lock cluster-wide: all locks with this name are the same one. Permits are released when the process or
	 * thread that holds them dies. Such a lock supports only `acquire`, `acquireMany` and `lock`. Default: local to this
	 * thread.
	 */
	readonly name?: string;
}

/** Held permits. Disposing this gives them back: `using permit = await semaphore.acquire()`. */
export class SemaphorePermit implements Disposable {
	/**
	 * For cluster-wide permits, fires when they are no longer held because the node that counted them is gone or
	 * unreachable. Others may then hold them.
	 */
	readonly lost: AbortSignal | undefined;
	readonly #semaphore: Semaphore;
	readonly #inCluster: HeldPermits | undefined;
	#held: number;

	/** Permits are created by their semaphore. */
	constructor(semaphore: Semaphore, held: number, inCluster?: HeldPermits) {
		this.#semaphore = semaphore;
		this.#held = held;
		this.#inCluster = inCluster;
		this.lost = inCluster?.lost;
	}

	/** The number of permits that this object holds. */
	numPermits(): number {
		return this.#held;
	}

	/** Gives the permits back. It may be called more than once. */
	release(): void {
		const held = this.#held;
		this.#held = 0;
		if (held === 0) return;
		if (this.#inCluster === undefined) this.#semaphore.addPermits(held);
		else this.#inCluster.release();
	}

	/** The permits are never given back, so the semaphore has fewer from now on. */
	forget(): void {
		this.#held = 0;
	}

	/** Takes over the permits of `other`. @throws SKEIN_SYNC_INVALID if they belong to another semaphore */
	merge(other: SemaphorePermit): void {
		if (other.#semaphore !== this.#semaphore)
			throw new SkeinError("SKEIN_SYNC_INVALID", "permits of two semaphores cannot be merged");
		if (other === this) return;
		if (this.#inCluster !== undefined) throw onlyHere("merge");
		this.#held += other.#held;
		other.#held = 0;
	}

	/** Moves `count` of the permits into a new object. The result is undefined if fewer are held. */
	split(count: number): SemaphorePermit | undefined {
		if (count > this.#held) return undefined;
		if (this.#inCluster !== undefined) throw onlyHere("split");
		this.#held -= count;
		return new SemaphorePermit(this.#semaphore, count);
	}

	/** Releases the permits. */
	[Symbol.dispose](): void {
		this.release();
	}
}

/**
 * A counting semaphore. It is fair: waiting tasks are served in FIFO order, even if the first one needs many permits.
 * Without a name it covers only this thread: each worker thread has its own copy of a module-level semaphore.
 */
export class Semaphore {
	/** The largest number of permits that a semaphore can have. */
	static readonly MAX_PERMITS = Number.MAX_SAFE_INTEGER;

	readonly #waiting = new WaitQueue<SemaphorePermit, number>();
	readonly #name: string | undefined;
	#available: number;
	#isClosed = false;

	/**
	 * Creates a semaphore with `permits` permits. With a `name`, it is cluster-wide.
	 * @throws SKEIN_SYNC_INVALID unless `permits` is a whole number of 0 or more
	 * @example const licences = new Semaphore(3, { name: "licences" }); using licence = await licences.acquire();
	 */
	constructor(permits: number, { name }: LockOptions = {}) {
		this.#available = checked(permits);
		this.#name = name;
		if (name !== undefined && (typeof name !== "string" || name === "" || permits === 0))
			throw new SkeinError("SKEIN_SYNC_INVALID", "a cluster-wide semaphore needs a name and at least one permit");
	}

	/** The number of permits that are free now. */
	availablePermits(): number {
		this.#checkLocal("availablePermits");
		return this.#available;
	}

	/** Takes one permit as soon as one is free and all earlier tasks were served. @throws SKEIN_SYNC_CLOSED */
	acquire(waiting?: Waiting): Promise<SemaphorePermit> {
		return this.acquireMany(1, waiting);
	}

	/** Takes `count` permits at once. @throws SKEIN_SYNC_CLOSED */
	acquireMany(count: number, waiting?: Waiting): Promise<SemaphorePermit> {
		if (typeof waiting === "function")
			warnOnce(
				"a lock or semaphore takes no callback, so the function is never called and the lock stays held; write `using guard = await mutex.lock()` or `using permit = await semaphore.acquire()` before the work",
				"SKEIN_SYNC_INVALID",
			);
		if (typeof waiting === "number")
			warnOnce(
				"a lock or semaphore ignores a number in place of { signal }; use acquireMany(count) for several permits, or timeout() for a time limit",
				"SKEIN_SYNC_INVALID",
			);
		const permit = this.#acquire(count, waiting);
		exploreWatch.locks?.(this.#name ?? this, permit);
		return permit;
	}

	/** Takes a permit that is free now. @throws SKEIN_SYNC_FULL if there is none, SKEIN_SYNC_CLOSED */
	tryAcquire(): SemaphorePermit {
		return this.tryAcquireMany(1);
	}

	/** Takes `count` permits that are free now. @throws SKEIN_SYNC_FULL if there are fewer, SKEIN_SYNC_CLOSED */
	tryAcquireMany(count: number): SemaphorePermit {
		this.#checkLocal("tryAcquire");
		checked(count);
		if (this.#isClosed) throw closed();
		if (this.#waiting.size === 0 && count <= this.#available) return this.#take(count);
		throw new SkeinError("SKEIN_SYNC_FULL", `${count} permits were requested, but ${this.#available} are available`);
	}

	/** Adds permits. @throws SKEIN_SYNC_INVALID above `Semaphore.MAX_PERMITS` */
	addPermits(count: number): void {
		this.#checkLocal("addPermits");
		if (checked(count) > Semaphore.MAX_PERMITS - this.#available)
			throw new SkeinError("SKEIN_SYNC_INVALID", `a semaphore holds at most ${Semaphore.MAX_PERMITS} permits`);
		this.#available += count;
		this.#serve();
	}

	/** Permanently removes up to `count` free permits, and returns how many were removed. */
	forgetPermits(count: number): number {
		this.#checkLocal("forgetPermits");
		const forgotten = Math.min(checked(count), this.#available);
		this.#available -= forgotten;
		return forgotten;
	}

	/** Closes the semaphore: waiting and later tasks get SKEIN_SYNC_CLOSED. Held permits remain valid. */
	close(): void {
		this.#checkLocal("close");
		this.#isClosed = true;
		this.#waiting.failAll(closed);
	}

	/** Whether `close()` was called. */
	isClosed(): boolean {
		return this.#isClosed;
	}

	async #acquire(count: number, waiting?: Waiting): Promise<SemaphorePermit> {
		checked(count);
		if (this.#isClosed) throw closed();
		waiting?.signal?.throwIfAborted();
		if (this.#name !== undefined) return this.#acquireInCluster(this.#name, count, waiting);
		if (this.#waiting.size === 0 && count <= this.#available) return this.#take(count);
		return this.#waiting.wait(count, waiting, () => this.#serve());
	}

	async #acquireInCluster(name: string, count: number, waiting?: Waiting): Promise<SemaphorePermit> {
		const total = this.#available;
		if (count > total)
			throw new SkeinError(
				"SKEIN_SYNC_INVALID",
				`${count} permits were requested, but the semaphore has only ${total}`,
			);
		const signal = within(waiting)?.signal;
		return new SemaphorePermit(this, count, await acquireInCluster({ name, total, count, signal }));
	}

	#checkLocal(word: string): void {
		if (this.#name !== undefined) throw onlyHere(word);
	}

	#take(count: number): SemaphorePermit {
		this.#available -= count;
		return new SemaphorePermit(this, count);
	}

	#serve(): void {
		for (let need = this.#waiting.first; need !== undefined && need <= this.#available; need = this.#waiting.first)
			this.#waiting.serve(this.#take(need));
	}
}

const onlyHere = (word: string): SkeinError =>
	new SkeinError(
		"SKEIN_SYNC_INVALID",
		`${word}() is not supported for cluster-wide permits; use acquire({ signal }) and release()`,
	);

const closed = (): SkeinError => new SkeinError("SKEIN_SYNC_CLOSED", "the semaphore is closed");

function checked(count: number): number {
	if (Number.isSafeInteger(count) && count >= 0) return count;
	throw new SkeinError(
		"SKEIN_SYNC_INVALID",
		`${String(count)} is not a valid number of permits; use a whole number of 0 or more`,
	);
}

/** How a semaphore gets permits that are counted for a whole cluster. `skein/sync` says it, and loads it with the first one. */
export interface ClusterPermits extends Waiting {
	readonly name: string;
	/** How many the semaphore has. */
	readonly total: number;
	readonly count: number;
}

export interface HeldPermits {
	/** Fires when the permits are no longer held, because the node that counted them has gone. */
	readonly lost: AbortSignal;
	release(): void;
}

type Acquire = (wanted: ClusterPermits) => Promise<HeldPermits>;

let acquire: Acquire | undefined;

export function useClusterPermits(by: Acquire): void {
	acquire = by;
}

/** @throws SKEIN_SYNC_INVALID without `skein/sync` */
async function acquireInCluster(wanted: ClusterPermits): Promise<HeldPermits> {
	if (acquire !== undefined) return acquire(wanted);
	throw new SkeinError("SKEIN_SYNC_INVALID", "a named lock needs the runtime: import it from skein/sync");
}
