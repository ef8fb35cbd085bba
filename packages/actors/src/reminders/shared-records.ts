/**
 * Reads and changes records that any node may change. A change is retried after a conflict, so none is lost. Changes that arrive while a record
 * is being written are batched into its next write.
 */
import type { StateStore } from "@skein/kernel";

/** Returns its argument if nothing is to be written. It may be called several times. */
export type Change<T> = (value: T) => T;

/** @typeParam K identifies a record */
export interface RecordKind<K, T> {
	/** The value of a record that does not exist. */
	readonly empty: T;
	nameOf(key: K): string;
	decode(bytes: Uint8Array): T;
	/** Undefined deletes the record. */
	encode(value: T, key: K): Uint8Array | undefined;
	/** Called between the read and the write of each attempt. */
	prepare?(key: K, before: T, after: T): Promise<void>;
}

interface QueuedChange<T> {
	readonly change: Change<T>;
	resolve(after: T): void;
	reject(error: unknown): void;
}

export class SharedRecords<K, T> {
	readonly #store: () => Promise<StateStore>;
	readonly #kind: RecordKind<K, T>;
	/** The changes that wait for the next write of each record. */
	readonly #waiting = new Map<string, QueuedChange<T>[]>();

	constructor(store: () => Promise<StateStore>, kind: RecordKind<K, T>) {
		this.#store = store;
		this.#kind = kind;
	}

	async read(key: K): Promise<T> {
		const saved = await (await this.#store()).load(this.#kind.nameOf(key));
		return saved === undefined ? this.#kind.empty : this.#kind.decode(saved.bytes);
	}

	/** Resolves with the value after the batch that has the change. */
	change(key: K, change: Change<T>): Promise<T> {
		return new Promise((resolve, reject) => {
			const name = this.#kind.nameOf(key);
			const one = { change, resolve, reject };
			const waiting = this.#waiting.get(name);
			if (waiting !== undefined) waiting.push(one);
			else {
				this.#waiting.set(name, [one]);
				void this.#writeAll(key, name);
			}
		});
	}

	async #writeAll(key: K, name: string): Promise<void> {
		const waiting = this.#waiting.get(name)!;
		while (waiting.length > 0) {
			const batch = waiting.splice(0);
			try {
				const after = await this.#write(key, (value) => batch.reduce((before, { change }) => change(before), value));
				for (const { resolve } of batch) resolve(after);
			} catch (error) {
				for (const { reject } of batch) reject(error);
			}
		}
		this.#waiting.delete(name);
	}

	async #write(key: K, change: Change<T>): Promise<T> {
		const store = await this.#store();
		const kind = this.#kind;
		const name = kind.nameOf(key);
		for (;;) {
			const saved = await store.load(name);
			const revision = saved?.revision ?? 0;
			const before = saved === undefined ? kind.empty : kind.decode(saved.bytes);
			const after = change(before);
			if (after === before) return after;
			await kind.prepare?.(key, before, after);
			const bytes = kind.encode(after, key);
			const isWritten =
				bytes === undefined
					? await store.delete(name, revision)
					: (await store.save(name, bytes, revision)) !== undefined;
			if (isWritten) return after;
		}
	}
}
