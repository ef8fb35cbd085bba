/** These locks have one holder at a time, or many readers. Each is made of a semaphore. */
import { isSkeinError, SkeinError, warnOnce } from "@skein/kernel";
import type { Waiting } from "../wait-queue.js";
import { type LockOptions, Semaphore, type SemaphorePermit } from "./semaphore.js";

/** A held lock. `value` is what it protects. Disposing this releases the lock. */
export interface MutexGuard<T> extends Disposable {
	/** The value that the lock protects. */
	value: T;
	/** For a cluster-wide mutex, fires when the lock is no longer held. See `SemaphorePermit.lost`. */
	readonly lost: AbortSignal | undefined;
	/** Releases the lock. Idempotent. */
	release(): void;
}

/**
 * A lock with one holder at a time, for a change that takes several steps with an `await` between them.
 *
 * Without a name it covers only this thread. Each worker thread has its own copy of a module-level mutex, so to exclude
 * other tasks, write `new Mutex(undefined, { name })`.
 */
export class Mutex<T = undefined> {
	readonly #semaphore: Semaphore;
	#value: T;

	/**
	 * Creates a mutex that protects `value`. With a `name`, the mutex is cluster-wide.
	 * @throws SKEIN_SYNC_INVALID for a value together with a name, because others would not see the value
	 * @example const mutex = new Mutex(undefined, { name: "nightly" }); // one for the whole cluster
	 */
	constructor(
		...[value, options]: undefined extends T ? [value?: T, options?: LockOptions] : [value: T, options?: LockOptions]
	) {
		if (value !== undefined && options?.name !== undefined)
			throw new SkeinError("SKEIN_SYNC_INVALID", "a cluster-wide mutex cannot guard a value of this process");
		if (options === undefined && looksLikeOptions(value))
			warnOnce(
				"new Mutex({ name }) locks only this thread, because its first argument is the protected value; write new Mutex(undefined, { name }) for a cluster-wide lock, or new Mutex(value, {}) if this is the value",
				"SKEIN_SYNC_INVALID",
			);
		this.#semaphore = new Semaphore(1, options);
		this.#value = value as T;
	}

	/**
	 * Tasks get the lock in the order in which they asked for it.
	 * @example
	 * using guard = await mutex.lock();
	 * guard.value += 1;
	 */
	async lock(waiting?: Waiting): Promise<MutexGuard<T>> {
		return this.#guard(await this.#semaphore.acquire(waiting));
	}

	/**
	 * Takes the lock without waiting.
	 * @throws SKEIN_SYNC_FULL if it is held
	 */
	tryLock(): MutexGuard<T> {
		return this.#guard(orHeld(() => this.#semaphore.tryAcquire(), "the lock is already held"));
	}

	#guard(permit: SemaphorePermit): MutexGuard<T> {
		const read = (): T => this.#value;
		const write = (value: T): void => {
			if (permit.numPermits() > 0) this.#value = value;
		};
		return {
			get value() {
				return read();
			},
			set value(value) {
				write(value);
			},
			lost: permit.lost,
			release: () => permit.release(),
			[Symbol.dispose]: () => permit.release(),
		};
	}
}

const looksLikeOptions = (value: unknown): boolean =>
	typeof value === "object" && value !== null && Object.hasOwn(value, "name") && Object.keys(value).length === 1;

/** One process can never have this many readers. */
const MAX_READERS = 2 ** 29;

/** A held read lock. Disposing of it releases the lock. */
export interface ReadGuard<T> extends Disposable {
	/** The value that the lock protects. */
	readonly value: T;
	/** Releases the lock. Idempotent. */
	release(): void;
}

/** A held write lock. Disposing of it releases the lock. */
export interface WriteGuard<T> extends Disposable {
	/** The value that the lock protects. */
	value: T;
	/** Releases the lock. Idempotent. */
	release(): void;
	/** Becomes a reader, without another writer in between. */
	downgrade(): ReadGuard<T>;
}

/**
 * A lock for many readers or one writer. It is fair: readers that arrive after a waiting writer queue up, so writers do
 * not starve. It covers only this thread.
 */
export class RwLock<T = undefined> {
	readonly #semaphore = new Semaphore(MAX_READERS);
	#value: T;

	/** Creates a lock that protects `value`. */
	constructor(...[value]: undefined extends T ? [value?: T] : [value: T]) {
		this.#value = value as T;
	}

	/** Waits for shared read access. */
	async read(waiting?: Waiting): Promise<ReadGuard<T>> {
		return this.#reading(await this.#semaphore.acquire(waiting));
	}

	/**
	 * Takes read access without waiting.
	 * @throws SKEIN_SYNC_FULL if somebody writes or waits to write
	 */
	tryRead(): ReadGuard<T> {
		return this.#reading(orHeld(() => this.#semaphore.tryAcquire(), "a writer holds the lock or is waiting for it"));
	}

	/** Waits for exclusive write access. */
	async write(waiting?: Waiting): Promise<WriteGuard<T>> {
		return this.#writing(await this.#semaphore.acquireMany(MAX_READERS, waiting));
	}

	/**
	 * Takes write access without waiting.
	 * @throws SKEIN_SYNC_FULL if somebody reads or writes
	 */
	tryWrite(): WriteGuard<T> {
		return this.#writing(
			orHeld(() => this.#semaphore.tryAcquireMany(MAX_READERS), "a reader or writer holds the lock"),
		);
	}

	#reading(permit: SemaphorePermit): ReadGuard<T> {
		return { value: this.#value, release: () => permit.release(), [Symbol.dispose]: () => permit.release() };
	}

	#writing(permit: SemaphorePermit): WriteGuard<T> {
		const read = (): T => this.#value;
		const write = (value: T): void => {
			if (permit.numPermits() === MAX_READERS) this.#value = value;
		};
		return {
			get value() {
				return read();
			},
			set value(value) {
				write(value);
			},
			release: () => permit.release(),
			[Symbol.dispose]: () => permit.release(),
			downgrade: () => {
				const one = permit.split(1)!;
				permit.release();
				return this.#reading(one);
			},
		};
	}
}

/**
 * Says in the terms of a lock why it cannot be had now. Its semaphore would speak of permits.
 * @throws SKEIN_SYNC_FULL with `why` if the permits are not free
 */
function orHeld<T>(take: () => T, why: string): T {
	try {
		return take();
	} catch (error) {
		throw isSkeinError(error, "SKEIN_SYNC_FULL") ? new SkeinError("SKEIN_SYNC_FULL", why) : error;
	}
}
