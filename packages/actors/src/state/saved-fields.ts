/**
 * The saved fields of one actor. They are written together, under their names, and one write goes after the other.
 *
 * S1  a field has the value that was saved under its name. The only value of an earlier record belongs to the first field.
 * S2  if `update` fails, all fields have the values that are in the store. What was to be saved with a change that was undone is refused, too.
 * S3  values of fields that the class does not have stay in the store until all is cleared, because nodes with another release of the program
 *     may need them.
 * S4  a stored value is migrated once, before its field sees it, so a rollback restores the current shape. If it has a later version than
 *     the field, the activation fails and writes nothing.
 */
import { SkeinError, type StoredState } from "@skein/kernel";
import type { ActorClass } from "@skein/registry";
import { callHere, findCurrentTask } from "@skein/runtime/seam";
import { ActorCell, ActorTurn } from "../actor-cell.js";
import { type Identity, identityOf } from "../identity/identity.js";
import { queueUnlessNested, runChange } from "./nested-writes.js";
import { deleteState, loadState, saveState } from "./state-calls.js";
import { nameOf, readRecord, type SavedParts, writeRecord } from "./state-record.js";
import { type ActorStateOptions, migrateValue, type VersionedValue } from "./state-version.js";
import { type Refusal, refusalError } from "./store-refusals.js";

export interface SavedField {
	/** Undefined means version 1. */
	readonly shape?: ActorStateOptions<unknown> | undefined;
	/** Returns what is to be stored for the value as it is now. */
	encode(): Uint8Array;
	/** Takes the value from the store, unless the constructor of the actor has used the field already. */
	begin(): void;
	/** True if the value as it is now is not in the store. */
	isChanged(stored: Uint8Array | undefined): boolean;
	/** Takes the value from the store. */
	restore(): void;
}

/** The encoded values in the order of the fields. Undefined: nothing is saved. */
type Values = readonly (Uint8Array | undefined)[];

const NONE: SavedParts = { named: new Map() };
const NO_OTHERS = [] as const;
const all = new WeakMap<ActorCell, SavedFields>();
/** The names of the fields that the actors of a class save, in their order. */
const known = new WeakMap<ActorClass, readonly string[]>();

/** Returns undefined for an actor without an identity. */
export const fieldsOf = (cell: ActorCell): SavedFields | undefined => all.get(cell);

/** Makes the instance of an actor by identity. Its fields find their saved values meanwhile. */
export function withStored<T extends object>(
	cell: ActorCell,
	saved: StoredState | undefined,
	make: () => T,
	refused?: Refusal,
): T {
	const fields = new SavedFields(cell, saved, refused);
	all.set(cell, fields);
	const instance = make();
	fields.begin(instance);
	return instance;
}

export class SavedFields {
	readonly #cell: ActorCell;
	readonly #identity: Identity;
	readonly #fields: SavedField[] = [];
	/** Set on a node that does not have the cluster's store. */
	readonly #refused: Refusal | undefined;
	#revision: number;
	/** The record that the activation loaded. It is dropped when the fields have their values. */
	#found: SavedParts;
	/** The values of fields that the class does not have. */
	#others: readonly (readonly [name: string, value: VersionedValue])[] = NO_OTHERS;
	#names: readonly string[] = [];
	#hasBegun = false;
	/** The values that are in the store now, migrated. During construction it has only those of the fields that were read. */
	#stored: (Uint8Array | undefined)[] = [];
	/** The number of changes that `update` has made or undone. */
	#changes = 0;
	/** Set when a change was undone. */
	#undone: { readonly why: unknown } | undefined;
	#written: Promise<void> = Promise.resolve();

	constructor(cell: ActorCell, saved: StoredState | undefined, refused?: Refusal) {
		this.#refused = refused;
		this.#cell = cell;
		this.#identity = identityOf(cell.id)!;
		this.#revision = saved?.revision ?? 0;
		this.#found = saved === undefined ? NONE : readRecord(this.#identity, saved.bytes);
	}

	get all(): readonly SavedField[] {
		return this.#fields;
	}

	/** Returns the number of the field. A method may make the only state of an actor, which needs no name. */
	add(field: SavedField): number {
		if (this.#refused !== undefined) throw refusalError(this.#refused);
		if (this.#hasBegun) {
			if (this.#fields.length > 0 || this.#found.named.size > 0) throw this.#unnamed();
			this.#stored = [this.#load(field, 0, undefined)];
		}
		return this.#fields.push(field) - 1;
	}

	/** Called when the instance is there, which tells the names of its fields. */
	begin(instance: object): void {
		this.#hasBegun = true;
		if (this.#fields.length === 0) return;
		const names = this.#fields.map((field) => nameIn(instance, field));
		const { named } = this.#found;
		if (names.every((name) => name !== undefined)) known.set(this.#cell.of, names);
		else if (names.length > 1 || named.size > 0) throw this.#unnamed();
		this.#names = names as string[];
		this.#stored = this.#fields.map((field, at) => this.#stored[at] ?? this.#load(field, at, names[at]));
		for (const field of this.#fields) field.begin();
		const others = [...named.keys()].filter((name) => !names.includes(name));
		if (others.length > 0) this.#others = others.map((name) => [name, findValue(this.#found, name)!]);
		this.#found = NONE;
	}

	/** Returns the saved value of a field. */
	find(at: number): Uint8Array | undefined {
		if (!this.#hasBegun) this.#stored[at] ??= this.#load(this.#fields[at]!, at, this.#earlyName(at));
		return this.#stored[at];
	}

	/** Returns the name of a field during construction, or undefined if the record has no names. */
	#earlyName(at: number): string | undefined {
		if (this.#found.named.size === 0) return undefined;
		if (!known.has(this.#cell.of)) learnNames(this.#cell);
		const names = known.get(this.#cell.of);
		if (names === undefined) throw this.#unnamed();
		return names[at];
	}

	/** Returns the value of a field from the loaded record, in the field's version. */
	#load({ shape = {} }: SavedField, at: number, name: string | undefined): Uint8Array | undefined {
		const found = at > 0 && this.#found.only !== undefined ? undefined : findValue(this.#found, name);
		const { entry, key } = this.#identity;
		const subject = `${entry} "${key}": the state${name === undefined ? "" : ` ${name}`}`;
		return found && migrateValue(found, shape, { subject, node: this.#cell.node });
	}

	/** Saves the values as they are now. */
	async save(): Promise<void> {
		await this.#saveLater(() => this.#encode());
	}

	/** Saves the values if one of them is not in the store. */
	async saveChanges(): Promise<void> {
		await this.#written.catch(() => undefined);
		if (this.#fields.some((field, at) => field.isChanged(this.find(at)))) await this.save();
	}

	/** Whether the store has the revision that this activation has last seen. Undefined if the store does not answer. */
	async isCurrent(): Promise<boolean | undefined> {
		const compare = async (): Promise<boolean | undefined> => {
			const found = await callHere().spawnFn(loadState, nameOf(this.#identity)).outcome();
			return found.status === "ok" ? (found.value?.revision ?? 0) === this.#revision : undefined;
		};
		let isCurrent = await compare();
		// The difference may come from a write of this activation, so it is confirmed between two writes.
		if (isCurrent === false)
			await this.#inTurn(async () => {
				isCurrent = await compare();
			});
		return isCurrent;
	}

	/** Removes the saved value of a field. The others are saved if they were before. */
	async clear(at: number): Promise<void> {
		const isKept = (one: number): boolean => one !== at && this.find(one) !== undefined;
		await this.#saveLater(() => this.#encode().map((bytes, one) => (isKept(one) ? bytes : undefined)));
	}

	/** Saves the values after `change`, or undoes it. */
	update(change: () => Promise<void>): Promise<void> {
		return this.#inTurn(async () => {
			this.#changes += 1;
			let values: Values;
			try {
				await runChange(this, change);
				values = this.#encode();
			} catch (error) {
				this.#undo(error);
				throw error;
			}
			try {
				await this.#write(values);
			} catch (error) {
				this.#undo(error);
				await this.#compare();
				throw error;
			}
		});
	}

	#encode(): Values {
		return this.#fields.map((field) => field.encode());
	}

	/** Saves the values as they are now, with the changes that were under way. */
	#saveLater(encode: () => Values): Promise<void> {
		const [values, changes, undone] = [encode(), this.#changes, this.#undone];
		return this.#inTurn(() => {
			if (this.#undone !== undone) throw this.#undone!.why;
			return this.#write(this.#changes === changes ? values : encode());
		});
	}

	#inTurn(write: () => Promise<void>): Promise<void> {
		return queueUnlessNested(this, write, (next) => {
			this.#written = this.#written.catch(() => undefined).then(next);
			return this.#written;
		});
	}

	async #write(values: Values): Promise<void> {
		const cell = this.#cell;
		// The next instance has the saved state by now, and would lose it.
		if (cell.isReplaced) throw cell.gone();
		const { entry, key } = this.#identity;
		const here = callHere();
		const task = findCurrentTask()!;
		const name = nameOf(this.#identity);
		const revision = values.every((bytes) => bytes === undefined)
			? await here.spawnFn(deleteState, name, this.#revision)
			: await here.spawnFn(saveState, name, this.#recordOf(values), this.#revision);
		if (revision === undefined) {
			void cell.stop(false, task);
			throw new SkeinError(
				"SKEIN_ACTOR_STATE_CONFLICT",
				`${entry} "${key}": another activation has saved the state in the meantime; this activation stops, and the next call loads the saved state`,
			);
		}
		this.#revision = revision;
		this.#stored = [...values];
	}

	#recordOf(values: Values): Uint8Array {
		const own = values.flatMap((bytes, at) =>
			bytes === undefined
				? []
				: [[this.#names[at]!, { bytes, version: this.#fields[at]!.shape?.version ?? 1 }] as const],
		);
		const parts = [...own, ...this.#others];
		const versions = parts.map(([, { version }]) => version);
		if (values.length === 1 && this.#others.length === 0)
			return writeRecord(this.#identity, { only: values[0], named: NONE.named, versions });
		return writeRecord(this.#identity, { named: new Map(parts.map(([name, { bytes }]) => [name, bytes])), versions });
	}

	#undo(why: unknown): void {
		this.#undone = { why };
		for (const field of this.#fields) field.restore();
	}

	/** A store may have written a state although it reported an error. Then this actor ends, and the next call finds what was written. */
	async #compare(): Promise<void> {
		const task = findCurrentTask()!;
		const found = await callHere().spawnFn(loadState, nameOf(this.#identity)).outcome();
		if (found.status === "ok" && (found.value?.revision ?? 0) !== this.#revision) void this.#cell.stop(false, task);
	}

	#unnamed(): SkeinError {
		return refusal(
			`${this.#cell.name}: an actor with several states saves them under their field names, so each must be an instance field that is set during construction and does not start with #`,
		);
	}
}

/** Returns the value with this name, or the only value of a record without names. */
function findValue({ only, named, versions }: SavedParts, name: string | undefined): VersionedValue | undefined {
	if (only !== undefined) return { bytes: only, version: versions?.[0] ?? 1 };
	const bytes = named.get(name!);
	return bytes && { bytes, version: versions?.[[...named.keys()].indexOf(name!)] ?? 1 };
}

const nameIn = (instance: object, field: SavedField): string | undefined =>
	Object.entries(Object.getOwnPropertyDescriptors(instance)).find(([, { value }]) => value === field)?.[0];

/**
 * Only an instance tells the names of its fields. If the constructor needs them before the first instance of this thread is there, this makes
 * one that nobody uses.
 */
function learnNames({ id, name, node, generation, of, stay }: ActorCell): void {
	const { home, key } = stay;
	const trial = new ActorCell({ id, name, node, generation, of, stay: { home, key, ended: () => undefined } });
	trial.birth = { isUnwanted: false };
	const task = findCurrentTask()!.successor();
	new ActorTurn(trial, task);
	try {
		task.enter(() => withStored(trial, undefined, () => new of(identityOf(id)!.key)));
	} finally {
		trial.end({ reason: "stopped" });
	}
}

export const refusal = (why: string): SkeinError => new SkeinError("SKEIN_ACTOR_STATE", why);
