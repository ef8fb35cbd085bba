/** The record that an activation has loaded. It gives each field its value, also during construction, when the fields have no names yet. */
import { SkeinError } from "@skein/kernel";
import type { ActorCell } from "../actor-cell.js";
import { identityOf } from "../identity/identity.js";
import { type CompactBytes, compact } from "./compact-bytes.js";
import { findValue, knownNames, warnOfReassignedState, warnOfUnnamed } from "./field-names.js";
import { unnamedError } from "./state-errors.js";
import { readRecord, type SavedParts } from "./state-record.js";
import { type ActorStateOptions, migrateValue, type VersionedValue } from "./state-version.js";

type Shape = ActorStateOptions<unknown> | undefined;

/** Thrown if the constructor has read the stored value of the wrong field. The thread knows the names now, so a second instance gets the right one. */
export class MisreadState extends SkeinError {
	constructor({ name }: ActorCell) {
		super("SKEIN_ACTOR_STATE", `${name}: the constructor must create its states in the same order each time`);
	}
}

export class LoadedRecord {
	readonly #cell: ActorCell;
	readonly #parts: SavedParts;
	readonly #runTrial: () => void;
	/** True if the first field was taken for the only one, because it was read before the others existed. */
	#isGuessed = false;
	/** For each field that the constructor has read, the names that were assumed. */
	readonly #assumed = new Map<number, readonly string[] | undefined>();

	/** @param runTrial creates an unused instance, which reveals the names of the fields */
	constructor(cell: ActorCell, bytes: Uint8Array, runTrial: () => void) {
		this.#cell = cell;
		this.#parts = readRecord(identityOf(cell.id)!, bytes);
		this.#runTrial = runTrial;
	}

	get needsNames(): boolean {
		return this.#parts.named.size > 0;
	}

	/** Returns the value of a field, in the field's version. */
	load(shape: Shape, at: number, names: readonly string[] | undefined): CompactBytes | undefined {
		if (this.#parts.only !== undefined && at !== this.ownerOfOnly(names)) return undefined;
		const name = names?.[at];
		const found = findValue(this.#parts, name);
		const { entry, key } = identityOf(this.#cell.id)!;
		const subject = `${entry} "${key}": the state${name === undefined ? "" : ` ${name}`}`;
		return found && compact(migrateValue(found, shape ?? {}, { subject, node: this.#cell.node }));
	}

	/** @param count the number of fields that exist so far */
	loadEarly(shape: Shape, at: number, count: number): CompactBytes | undefined {
		const isNamed = this.#parts.field !== undefined;
		if (this.needsNames || (isNamed && count > 1)) {
			const names = this.#learnNames();
			if (names === undefined) throw unnamedError(this.#cell);
			this.#assumed.set(at, names);
			return this.load(shape, at, names);
		}
		// Most likely this is the only state, and then the constructor must not run an extra time.
		const names = knownNames.get(this.#cell.of);
		this.#isGuessed ||= isNamed && names === undefined;
		this.#assumed.set(at, names);
		return this.load(shape, at, names);
	}

	/** Whether the constructor has read another value than these names give it. The states of a class may depend on the key. */
	contradicts(names: readonly string[]): boolean {
		const sourceOf = (at: number, given: readonly string[] | undefined): unknown =>
			this.needsNames ? given?.[at] : at === this.ownerOfOnly(given);
		return [...this.#assumed].some(([at, assumed]) => sourceOf(at, assumed) !== sourceOf(at, names));
	}

	/** Whether a constructor that has thrown was given the value of another field. */
	wasMisread(): boolean {
		try {
			return this.#isGuessed && this.ownerOfOnly(this.#learnNames()) > 0;
		} catch {
			// It throws without a stored value, too, so its first error stands.
			return false;
		}
	}

	/** Returns the number of the field that gets the value of a record with only one. */
	ownerOfOnly(names: readonly string[] | undefined): number {
		const { field } = this.#parts;
		return field === undefined || names === undefined ? 0 : Math.max(0, names.indexOf(field));
	}

	/** Warns if the record has only one value, and none of these fields has its name. */
	checkOwner(names: readonly string[]): void {
		const { field, only } = this.#parts;
		if (field === undefined && only !== undefined && names.length > 1) warnOfUnnamed(this.#cell, names[0]!);
		if (field !== undefined && !names.includes(field)) warnOfReassignedState(this.#cell, field, names[0]);
	}

	/** Returns the values that have none of these names. */
	othersThan(names: readonly string[]): (readonly [name: string, value: VersionedValue])[] {
		const others = [...this.#parts.named.keys()].filter((name) => !names.includes(name));
		return others.map((name) => [name, findValue(this.#parts, name)!]);
	}

	#learnNames(): readonly string[] | undefined {
		if (!knownNames.has(this.#cell.of)) this.#runTrial();
		return knownNames.get(this.#cell.of);
	}
}
