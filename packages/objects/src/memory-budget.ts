/** The memory that a node has for objects. When it is full, objects are evicted, least recently read first. */

export interface Resident {
	/** True while a thread is about to read it. It is not evicted then, and others wait for it. */
	readonly isPinned: boolean;
	/** Whether it was read since this was last asked. */
	wasRead(): boolean;
	/** Resolves when it has freed its reservation, or when it cannot be evicted. */
	leave(): Promise<void>;
}

/** A reserved part of the memory. */
export interface Reservation {
	/** Called when the bytes have arrived. From then on the resident can be evicted. */
	occupy(resident: Resident): void;
	free(): void;
}

export class MemoryBudget {
	readonly limit: number;
	taken = 0;
	/** In eviction order. */
	readonly #residents = new Set<Resident>();
	/** The reservations whose bytes have not arrived yet. */
	readonly #awaited = new Set<Reservation>();
	#changes = 0;
	#wake = (): void => undefined;
	#turn: Promise<unknown> = Promise.resolve();

	constructor(limit: number) {
		this.limit = limit;
	}

	/** Resolves when there is space, or with undefined if there will be none. */
	take(size: number): Promise<Reservation | undefined> {
		return this.#inTurn(async () => ((await this.#evict(size)) ? this.#createSeat(size) : undefined));
	}

	/** Like `take`, but overcommits if there will be no space. Others are then evicted as soon as possible. */
	takeAnyway(size: number): Promise<Reservation> {
		return this.#inTurn(async () => {
			// If the disk fails, the others stay in memory.
			await this.#evict(size).catch(() => undefined);
			return this.#createSeat(size);
		});
	}

	/** Called when a resident has become evictable. */
	changed(): void {
		this.#changes += 1;
		this.#wake();
	}

	#inTurn<T>(work: () => Promise<T>): Promise<T> {
		const done = this.#turn.then(work);
		const ignore = (): void => undefined;
		this.#turn = done.then(ignore, ignore);
		return done;
	}

	/** @throws the error of a resident that could not leave, if the others do not free enough */
	async #evict(size: number): Promise<boolean> {
		const isEnough = (): boolean => this.taken + size <= this.limit;
		if (size > this.limit) return false;
		for (;;) {
			const changes = this.#changes;
			let willChange = this.#awaited.size > 0;
			const failures: unknown[] = [];
			for (const resident of this.#residents) {
				if (isEnough()) break;
				if (!resident.isPinned && resident.wasRead()) this.#moveToEnd(resident);
				else if (!resident.isPinned) await resident.leave().catch((error: unknown) => failures.push(error));
				willChange ||= resident.isPinned;
			}
			if (isEnough()) return true;
			if (changes !== this.#changes) continue;
			if (!willChange && failures.length > 0) throw failures[0];
			if (!willChange) return false;
			await new Promise<void>((resolve) => {
				this.#wake = resolve;
			});
		}
	}

	/** A loop over the residents visits it again, after the others. */
	#moveToEnd(resident: Resident): void {
		this.#residents.delete(resident);
		this.#residents.add(resident);
	}

	#createSeat(size: number): Reservation {
		let isFree = false;
		let occupant: Resident | undefined;
		const reservation: Reservation = {
			occupy: (resident) => {
				if (isFree) return;
				occupant = resident;
				this.#awaited.delete(reservation);
				this.#residents.add(resident);
				this.changed();
				if (this.taken > this.limit) this.#inTurn(() => this.#evict(0)).catch(() => undefined);
			},
			free: () => {
				if (isFree) return;
				isFree = true;
				this.taken -= size;
				this.#awaited.delete(reservation);
				if (occupant !== undefined) this.#residents.delete(occupant);
				// Whoever still holds the reservation must not keep the object in memory.
				occupant = undefined;
				this.changed();
			},
		};
		this.taken += size;
		this.#awaited.add(reservation);
		return reservation;
	}
}
