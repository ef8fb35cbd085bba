/**
 * The saved fields of one actor. They are written together, under their names, and writes are serialized.
 *
 * S1  a field has the value that was saved under its name. If no field has the name of a record's only value, that belongs to the first,
 *     with a warning if the value has a name.
 * S2  if `update` fails, all fields have the values that are in the store. What was to be saved with a change that was undone is refused, too.
 * S3  values of fields that the class does not have stay in the store until all is cleared, because nodes with another release of the program
 *     may need them.
 * S4  a stored value is migrated once, before its field sees it, so a rollback restores the current shape. If it has a later version than
 *     the field, the activation fails and writes nothing.
 */
import { encodeWithFiles } from "@skein/codec";
import type { StoredState } from "@skein/kernel";
import { callHere, findCurrentTask } from "@skein/runtime/seam";
import type { ActorCell } from "../actor-cell.js";
import { type Identity, identityOf } from "../identity/identity.js";
import { requireRevalidation } from "../identity/revalidation.js";
import { outliveReader } from "../outlive-abort.js";
import { type CompactBytes, compact, expand } from "./compact-bytes.js";
import { knownNames, nameIn, warnOfRename, withTrialCell } from "./field-names.js";
import { LoadedRecord, MisreadState } from "./loaded-record.js";
import { queueUnlessNested, runChange } from "./nested-writes.js";
import { afterUpdates, PendingUpdates } from "./pending-updates.js";
import { loadState } from "./state-calls.js";
import { conflictError, unnamedError } from "./state-errors.js";
import { nameOf, recordOf } from "./state-record.js";
import type { ActorStateOptions, VersionedValue } from "./state-version.js";
import { type Refusal, refusalError } from "./store-refusals.js";
import { isSame, warnOfLateSave, writeState } from "./write-state.js";

export interface SavedField {
	/** Undefined means version 1. */
	readonly shape?: ActorStateOptions<unknown> | undefined;
	/** Returns what is to be stored for the value as it is now. */
	encode(): Uint8Array;
	/** Takes the value from the store, unless the constructor of the actor has used the field already. */
	initialize(): void;
	/** True if the value as it is now is not in the store. */
	isChanged(stored: Uint8Array | undefined): boolean;
	/** Takes the value from the store. */
	restore(): void;
}

/** The encoded values in the order of the fields. Undefined: nothing is saved. */
type Values = readonly (Uint8Array | undefined)[];
/** A promise if a value has a `Blob` whose bytes have yet to be read. */
type Encoded = Values | Promise<Values>;

const NO_OTHERS = [] as const;
const NO_WRITE = Promise.resolve();
const fieldsByCell = new WeakMap<ActorCell, SavedFields>();

/** Returns undefined for an actor that is not keyed. */
export const fieldsOf = (cell: ActorCell): SavedFields | undefined => fieldsByCell.get(cell);

/**
 * Creates the instance of a keyed actor. Its fields find their saved values meanwhile.
 * @throws {MisreadState}
 */
export function withStored<T extends object>(
	cell: ActorCell,
	saved: StoredState | undefined,
	create: () => T,
	refused?: Refusal,
): T {
	const fields = new SavedFields(cell, saved, refused);
	fieldsByCell.set(cell, fields);
	return fields.construct(create);
}

export class SavedFields {
	readonly #cell: ActorCell;
	#fields: readonly SavedField[] = [];
	/** Set on a node that does not have the cluster's store. */
	readonly #refused: Refusal | undefined;
	#revision: number;
	/** It is dropped when the fields have their values. */
	#loaded: LoadedRecord | undefined;
	/** The values of fields that the class does not have. */
	#others: readonly (readonly [name: string, value: VersionedValue])[] = NO_OTHERS;
	#names: readonly string[] = [];
	#isConstructed = false;
	/** The values that are in the store now, migrated. During construction it has only those of the fields that were read. */
	#stored: (CompactBytes | undefined)[] = [];
	/** Undefined if the callbacks of all updates have finished. */
	#updates: PendingUpdates | undefined;
	/** Set when a change was rolled back. */
	#lastRollback: { readonly why: unknown } | undefined;

	constructor(cell: ActorCell, saved: StoredState | undefined, refused?: Refusal) {
		this.#refused = refused;
		this.#cell = cell;
		this.#revision = saved?.revision ?? 0;
		const runTrial = (): void => withTrialCell(cell, (trial, create) => withStored(trial, undefined, create));
		this.#loaded = saved && new LoadedRecord(cell, saved.bytes, runTrial);
	}

	get #identity(): Identity {
		return identityOf(this.#cell.id)!;
	}

	/** A new object after each rollback, so that callers can detect one. */
	get lastRollback(): object | undefined {
		return this.#lastRollback;
	}

	get all(): readonly SavedField[] {
		return this.#fields;
	}

	/** Returns the number of the field. A method may create the only state of an actor, which needs no name. */
	add(field: SavedField): number {
		if (this.#refused !== undefined) throw refusalError(this.#refused);
		if (this.#isConstructed) {
			if (this.#fields.length > 0 || this.#loaded?.needsNames) throw unnamedError(this.#cell);
			this.#loaded?.checkOwner([]);
			this.#stored = [this.#loaded?.load(field.shape, 0, undefined)];
			this.#loaded = undefined;
		}
		// `push` would reserve space for 16 more.
		this.#fields = this.#fields.concat(field);
		return this.#fields.length - 1;
	}

	construct<T extends object>(create: () => T): T {
		let instance: T;
		try {
			instance = create();
		} catch (error) {
			throw this.#loaded?.wasMisread() ? new MisreadState(this.#cell) : error;
		}
		this.#isConstructed = true;
		if (this.#fields.length > 0) this.#initialize(instance);
		return instance;
	}

	/** The instance reveals the names of its fields. */
	#initialize(instance: object): void {
		const [cell, loaded] = [this.#cell, this.#loaded];
		const own = this.#fields.map((field) => nameIn(instance, field));
		const usual = knownNames.get(cell.of);
		// The actors of a class share one list.
		const found = usual?.length === own.length && usual.every((name, at) => name === own[at]) ? usual : own;
		if (found.every((name) => name !== undefined)) knownNames.set(cell.of, found);
		else if (found.length > 1 || loaded?.needsNames) throw unnamedError(cell);
		const names = found as readonly string[];
		this.#names = names;
		if (loaded?.contradicts(names)) throw new MisreadState(cell);
		loaded?.checkOwner(names);
		this.#stored = this.#fields.map(({ shape }, at) => this.#stored[at] ?? loaded?.load(shape, at, names));
		for (const field of this.#fields) field.initialize();
		const others = loaded?.othersThan(names) ?? NO_OTHERS;
		if (others.length > 0) {
			this.#others = others;
			const empty = names.filter((_, at) => this.#stored[at] === undefined);
			if (empty.length > 0) warnOfRename(cell, others[0]![0], empty);
		}
		this.#loaded = undefined;
	}

	/** Returns the saved value of a field. */
	find(at: number): Uint8Array | undefined {
		const fields = this.#fields;
		if (!this.#isConstructed) this.#stored[at] ??= this.#loaded?.loadEarly(fields[at]!.shape, at, fields.length);
		const stored = this.#stored[at];
		return stored === undefined ? undefined : expand(stored);
	}

	/** Saves the values as they are now. */
	async save(): Promise<void> {
		await this.#saveLater(() => this.#encode());
	}

	/** Saves the values if one of them is not in the store. */
	async saveChanges(): Promise<void> {
		await this.#cell.writes?.catch(() => undefined);
		const isChanged = (): boolean => this.#fields.some((field, at) => field.isChanged(this.find(at)));
		if (await encodeWithFiles(isChanged)) await this.save();
	}

	/** Whether the store has the revision that this activation has last seen, or the error if the store does not respond. */
	async isCurrent(): Promise<boolean | { readonly error: unknown }> {
		const compare = async (): ReturnType<SavedFields["isCurrent"]> => {
			try {
				const found = await callHere().spawnFn(loadState, nameOf(this.#identity));
				return (found?.revision ?? 0) === this.#revision;
			} catch (error) {
				return { error };
			}
		};
		const before = this.#stored;
		let isCurrent = await compare();
		// If this activation has written meanwhile, that may be the difference. Then it is confirmed between two writes.
		if (isCurrent === false)
			await this.#enqueue(async () => {
				if (this.#stored !== before) isCurrent = await compare();
			});
		return isCurrent;
	}

	/**
	 * Removes the saved value of a field. The others are saved if they were before. If that fails, the field gets the stored value back.
	 * @param reset gives the field its initial value. It runs at once, or after the earlier updates
	 */
	async clear(at: number, reset: () => void): Promise<void> {
		const isPersisted = (one: number): boolean => one !== at && this.find(one) !== undefined;
		const encode = (): Encoded => {
			reset();
			return this.#encode();
		};
		// Which fields are stored is known only after the earlier writes.
		const select = (values: Values): Values => values.map((bytes, one) => (isPersisted(one) ? bytes : undefined));
		await this.#saveLater(encode, select, (error) => this.#rollBack(error, [this.#fields[at]!]));
	}

	/** Saves the values after `change`, or undoes it. */
	update(change: () => Promise<void>): Promise<void> {
		this.#updates ??= new PendingUpdates();
		this.#updates.add();
		const onDone = (): void => {
			if (this.#updates!.finish()) this.#updates = undefined;
		};
		const write = async (): Promise<void> => {
			let values: Values;
			try {
				await runChange(this, change);
				values = await this.#encode();
			} catch (error) {
				this.#rollBack(error);
				throw error;
			} finally {
				onDone();
			}
			try {
				await this.#write(values);
			} catch (error) {
				this.#rollBack(error);
				await this.#compare();
				throw error;
			}
		};
		return this.#enqueue(write, onDone);
	}

	#encode(): Encoded {
		return encodeWithFiles(() => this.#fields.map((field) => field.encode()));
	}

	/** Saves the values as they are now, or as the pending updates leave them. */
	#saveLater(encode: () => Encoded, select = (all: Values) => all, onFailure?: (why: unknown) => void): Promise<void> {
		const lastRollback = this.#lastRollback;
		const values = afterUpdates(this.#updates, () => (this.#lastRollback === lastRollback ? encode() : []));
		const write = async (): Promise<void> => {
			try {
				const taken = await values.take();
				if (this.#lastRollback !== lastRollback) throw this.#lastRollback!.why;
				await this.#write(select(taken));
			} catch (error) {
				onFailure?.(error);
				throw error;
			}
		};
		return this.#enqueue(write, values.cancel);
	}

	#enqueue(write: () => Promise<void>, onRejected?: () => void): Promise<void> {
		return queueUnlessNested(this, write, onRejected, (next) => {
			const run = async (): Promise<void> => {
				try {
					await outliveReader(next);
				} finally {
					// With `--no-async-context-frame`, a promise keeps its task alive.
					if (this.#cell.writes === written) this.#cell.writes = undefined;
				}
			};
			const written = (this.#cell.writes ?? NO_WRITE).then(run, run);
			this.#cell.writes = written;
			return written;
		});
	}

	async #write(values: Values): Promise<void> {
		const cell = this.#cell;
		// The next instance has the saved state by now, and would lose it.
		if (cell.isReplaced) throw cell.gone();
		const task = findCurrentTask()!;
		if (cell.outcome !== undefined && !task.aborted) {
			// A new revision would only make the next activation fail.
			if (values.every((bytes, at) => isSame(bytes, this.find(at)))) return;
			warnOfLateSave(this.#identity);
		}
		const record = values.every((bytes) => bytes === undefined) ? undefined : this.#recordOf(values);
		const revision = await writeState(nameOf(this.#identity), record, this.#revision);
		if (revision === undefined) {
			void cell.stop(false, task);
			throw conflictError(this.#identity);
		}
		this.#revision = revision;
		if (record === undefined) this.#others = NO_OTHERS;
		this.#stored = values.map((bytes) => bytes && compact(bytes));
	}

	#recordOf(values: Values): Uint8Array {
		const own = values.flatMap((bytes, at) =>
			bytes === undefined
				? []
				: [[this.#names[at]!, { bytes, version: this.#fields[at]!.shape?.version ?? 1 }] as const],
		);
		return recordOf(this.#identity, [...own, ...this.#others], values.length + this.#others.length === 1);
	}

	#rollBack(why: unknown, fields = this.#fields): void {
		this.#lastRollback = { why };
		for (const field of fields) field.restore();
	}

	/** A store may have written a state although it reported an error. Then this actor ends, and the next call finds what was written. */
	async #compare(): Promise<void> {
		const task = findCurrentTask()!;
		const found = await callHere().spawnFn(loadState, nameOf(this.#identity)).outcome();
		if (found.status !== "ok") requireRevalidation(this.#cell, 0);
		else if ((found.value?.revision ?? 0) !== this.#revision) void this.#cell.stop(false, task);
	}
}
