/** Where actors save their states. A store keeps states by name. Each has a revision, so that a writer learns of a conflicting write. */

/** The saved state of one actor in a `StateStore`. */
export interface StoredState {
	/** The encoded state, which is opaque to the store. */
	readonly bytes: Uint8Array;
	/** The revision is a whole number of 1 or more, and greater after each write. */
	readonly revision: number;
}

/** One save in a batch: the arguments of `StateStore.save`. */
export interface StateWrite {
	/** The name of the state. No name occurs twice in a batch. */
	readonly name: string;
	/** The encoded state, which is opaque to the store. */
	readonly bytes: Uint8Array;
	/** The revision that the store must have, or 0 if it must have nothing under the name. */
	readonly revision: number;
}

/** A backend for the persisted state of actors: a key-value store with compare-and-swap on revisions. */
export interface StateStore {
	/** Resolves with undefined if nothing is saved under the name, which has only letters and digits. */
	load(name: string): Promise<StoredState | undefined>;
	/**
	 * Writes only if the stored revision equals `revision`, where 0 means that nothing is stored.
	 * @returns the new revision, or undefined after a conflict
	 */
	save(name: string, bytes: Uint8Array, revision: number): Promise<number | undefined>;
	/**
	 * Optional: does several saves in one round trip. Each is a compare-and-swap of its own, so a conflict does not affect the others. If
	 * this rejects, all of them fail, and any may have been written. A batch has up to 500 saves and 1 MiB, and a node has up to ten in
	 * flight. A save that is alone or larger goes to `save`.
	 * @returns the result of `save` for each write, in the same order
	 */
	saveMany?(writes: readonly StateWrite[]): Promise<readonly (number | undefined)[]>;
	/** Deletes only if the stored revision equals `revision`. Resolves with false after a conflict. */
	delete(name: string, revision: number): Promise<boolean>;
	/**
	 * Optional: lists the names of all records, in any order. `skein actors export` needs it. A name may occur twice, and one that is added or
	 * deleted meanwhile may or may not occur.
	 */
	names?(): AsyncIterable<string>;
	/** Called when the node that uses the store stops. */
	close(): Promise<void>;
}

/** Opens the stores whose addresses begin with a scheme. */
export interface StateStoreKind {
	/** `"redis"` for `actors: { store: "redis://host" }`. */
	readonly scheme: string;
	/** Called when a node needs the store for the first time, and again after it has failed. */
	open(address: string): StateStore | Promise<StateStore>;
}
