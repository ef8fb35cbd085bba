/**
 * The event-sourced state of an actor. It is stored as a snapshot of the value, and the events since then. When there are many, they move
 * into an immutable record of their own, and a new snapshot is taken. So no event is lost, and few are replayed when the actor is activated.
 *
 * This is version 1 of both formats.
 */
import { randomUUID } from "node:crypto";
import { encodeWithFiles } from "@skein/codec";
import { SkeinError, warnOnce } from "@skein/kernel";
import { callHere } from "@skein/runtime/seam";
import { outliveReader } from "../outlive-abort.js";
import { isAccidentalResult, warnOfResult } from "./accidental-result.js";
import { type Fields, findFields } from "./find-fields.js";
import { isLog, type LogRecord, VERSION } from "./log-record.js";
import type { SavedField } from "./saved-fields.js";
import { deleteState, loadState, saveState } from "./state-calls.js";
import { stateError } from "./state-errors.js";
import { decodeState, encodeState } from "./state-record.js";

/** The event-sourced state of a keyed actor. `actorLog` creates it. */
export interface ActorLog<T, E> {
	/** The initial value with all events applied. Only events change it. */
	readonly value: T;
	/** Persists an event and applies it to `value`. If this rejects, neither has happened. */
	add(event: E): Promise<void>;
	/**
	 * Reads the events in order, up to the last one that existed when this was called.
	 * @throws SKEIN_ACTOR_STATE if `clear` removes events that have yet to be loaded
	 */
	events(): AsyncIterableIterator<E>;
	/** Removes all events. `value` is then the initial one again. */
	clear(): Promise<void>;
}

/** Returns the value after the event. It may also change the value that it gets, and return nothing. */
export type Reduce<T, E> = (value: T, event: E) => T | undefined;

/** When the events since the snapshot reach this number or size, they move into a record of their own. */
const SNAPSHOT_AFTER_EVENTS = 100;
const SNAPSHOT_AFTER_BYTES = 65_536;

const EMPTY_LOG: LogRecord = { value: undefined, events: [], earlier: [] };

/**
 * Declares event-sourced state as a field of a keyed actor. The events are persisted, and `reduce` folds them into a
 * value.
 *
 * @param reduce must be deterministic, because events are replayed when the actor is activated
 * @throws SKEIN_ACTOR_STATE if it is not a field, SKEIN_ACTOR_STATE_FORMAT, SKEIN_CODEC_UNSENDABLE
 * @example
 * class Account {
 *   readonly log = actorLog((balance: number, amount: number) => balance + amount, 0);
 *   async pay(amount: number) { await this.log.add(-amount); }
 * }
 */
export function actorLog<T, E>(reduce: Reduce<T, E>, initial: T): ActorLog<T, E> {
	const fields = findFields();
	return new SavedLog(reduce, initial, fields);
}

class SavedLog<T, E> implements ActorLog<T, E>, SavedField {
	readonly #reduce: Reduce<T, E>;
	readonly #initial: Uint8Array;
	/** Undefined for a spawned actor, which cannot save. */
	readonly #fields: Fields | undefined;
	readonly #number: number;
	#record: LogRecord | undefined;
	#value: T | undefined;

	constructor(reduce: Reduce<T, E>, initial: T, fields: Fields | undefined) {
		this.#reduce = reduce;
		this.#initial = encodeState(initial);
		this.#fields = fields;
		this.#number = fields?.add(this) ?? 0;
	}

	get value(): T {
		this.initialize();
		return this.#value as T;
	}

	initialize(): void {
		if (this.#record === undefined) this.restore();
	}

	restore(): void {
		const stored = this.#fields?.find(this.#number);
		const record = stored === undefined ? EMPTY_LOG : readRecord(stored);
		this.#value = decodeState(record.value ?? this.#initial) as T;
		for (const event of record.events) this.#apply(event);
		this.#record = record;
	}

	encode(): Uint8Array {
		this.initialize();
		const { value, events, earlier } = this.#record!;
		return encodeState([VERSION, value, events, earlier]);
	}

	/** Each event is stored when it is added. */
	isChanged(): boolean {
		return false;
	}

	async add(event: E, ignored?: unknown): Promise<void> {
		if (ignored !== undefined)
			warnOnce("add() of an actorLog stores only its first argument; call it once for each event", "SKEIN_ACTOR_STATE");
		const fields = this.#requireFields();
		const encoded = encodeWithFiles(() => encodeState(event));
		await fields.update(async () => {
			const bytes = await encoded;
			this.initialize();
			await this.#snapshotIfFull();
			this.#apply(bytes);
			this.#record = { ...this.#record!, events: [...this.#record!.events, bytes] };
		});
	}

	events(): AsyncIterableIterator<E> {
		this.initialize();
		return this.#read(this.#record!);
	}

	async clear(): Promise<void> {
		const fields = this.#requireFields();
		this.initialize();
		const earlier = new Set<string>();
		await fields.clear(this.#number, () => {
			for (const name of this.#record!.earlier) earlier.add(name);
			this.#record = EMPTY_LOG;
			this.#value = decodeState(this.#initial) as T;
		});
		const here = callHere();
		for (const name of earlier) {
			const found = await outliveReader(() => here.spawnFn(loadState, name));
			if (found !== undefined) await outliveReader(() => here.spawnFn(deleteState, name, found.revision));
		}
	}

	async *#read({ earlier, events }: LogRecord): AsyncIterableIterator<E> {
		for (const name of earlier) {
			const stored = await readEvents(name);
			if (stored === undefined)
				throw this.#record!.earlier.includes(name)
					? unreadable("lost some events of this log")
					: stateError("the log was cleared while its events were being read");
			for (const event of stored) yield decodeState(event) as E;
		}
		for (const event of events) yield decodeState(event) as E;
	}

	#requireFields(): Fields {
		if (this.#fields !== undefined) return this.#fields;
		throw stateError("only keyed actors can save events; get one with actorOf(Class, key)");
	}

	#apply(event: Uint8Array): void {
		const next = this.#reduce(this.#value as T, decodeState(event) as E);
		if (next === undefined) return;
		if (isAccidentalResult(this.#reduce, this.#value, next)) warnOfResult("actorLog", this.#reduce);
		this.#value = next as T;
	}

	/** If the actor then fails to save the snapshot, nothing refers to the new record. */
	async #snapshotIfFull(): Promise<void> {
		const { events, earlier } = this.#record!;
		const size = events.reduce((sum, { length }) => sum + length, 0);
		if (events.length < SNAPSHOT_AFTER_EVENTS && size < SNAPSHOT_AFTER_BYTES) return;
		const name = `events${randomUUID().replaceAll("-", "")}`;
		await callHere().spawnFn(saveState, name, encodeState([VERSION, events]), 0);
		const value = await encodeWithFiles(() => encodeState(this.#value));
		this.#record = { value, events: [], earlier: [...earlier, name] };
	}
}

function readRecord(bytes: Uint8Array): LogRecord {
	const stored = decodeState(bytes);
	if (isLog(stored)) return { value: stored[1], events: stored[2], earlier: stored[3] };
	const version: unknown = Array.isArray(stored) && stored.length === 4 ? stored[0] : undefined;
	const isLater = typeof version === "number" && version > VERSION;
	throw unreadable(isLater ? `a log of version ${version}` : "a state that is not an event log");
}

async function readEvents(name: string): Promise<readonly Uint8Array[] | undefined> {
	const found = await callHere().spawnFn(loadState, name);
	if (found === undefined) return undefined;
	const [version, events] = decodeState(found.bytes) as [number, readonly Uint8Array[]];
	if (version !== VERSION) throw unreadable(`events of version ${version}`);
	return events;
}

const unreadable = (what: string): SkeinError =>
	new SkeinError("SKEIN_ACTOR_STATE_FORMAT", `the store has ${what}; this release reads logs of version ${VERSION}`);
