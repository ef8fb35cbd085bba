/**
 * A state that an actor keeps as events. What is stored of it is a value as it was once, and the events since then. When these are many, they go
 * into a record of their own, which never changes, and the value is stored anew. So no event is lost, and few are read when the actor begins.
 *
 * This is version 1 of both forms.
 */
import { randomUUID } from "node:crypto";
import { SkeinError } from "@skein/kernel";
import { callHere } from "@skein/runtime/seam";
import { type Fields, findFields } from "./find-fields.js";
import { type Kept, VERSION } from "./log-record.js";
import { refusal, type SavedField } from "./saved-fields.js";
import { deleteState, loadState, saveState } from "./state-calls.js";
import { decodeState, encodeState } from "./state-record.js";

/** The event-sourced state of a keyed actor. `actorLog` creates it. */
export interface ActorLog<T, E> {
	/** The initial value with all events applied. Only events change it. */
	readonly value: T;
	/** Persists an event and applies it to `value`. If this rejects, neither has happened. */
	add(event: E): Promise<void>;
	/** Reads the events in order, up to the last one that existed when this was called. */
	events(): AsyncIterableIterator<E>;
	/** Removes all events. `value` is then the initial one again. */
	clear(): Promise<void>;
}

/** Returns the value after the event. It may also change the value that it gets, and return nothing. */
export type Reduce<T, E> = (value: T, event: E) => T | undefined;

/** When so many events are stored beside the value, or so many bytes of them, they go into a record of their own. */
const MAX_EVENTS = 100;
const MAX_BYTES = 65_536;

const NOTHING: Kept = { value: undefined, events: [], earlier: [] };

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
	/** Undefined for an actor without an identity, which cannot save. */
	readonly #fields: Fields | undefined;
	readonly #number: number;
	#kept: Kept | undefined;
	#value: T | undefined;

	constructor(reduce: Reduce<T, E>, initial: T, fields: Fields | undefined) {
		this.#reduce = reduce;
		this.#initial = encodeState(initial);
		this.#fields = fields;
		this.#number = fields?.add(this) ?? 0;
	}

	get value(): T {
		this.begin();
		return this.#value as T;
	}

	begin(): void {
		if (this.#kept === undefined) this.restore();
	}

	restore(): void {
		const stored = this.#fields?.find(this.#number);
		const kept = stored === undefined ? NOTHING : readKept(stored);
		this.#value = decodeState(kept.value ?? this.#initial) as T;
		for (const event of kept.events) this.#apply(event);
		this.#kept = kept;
	}

	encode(): Uint8Array {
		this.begin();
		const { value, events, earlier } = this.#kept!;
		return encodeState([VERSION, value, events, earlier]);
	}

	/** Each event is stored when it is added. */
	isChanged(): boolean {
		return false;
	}

	async add(event: E): Promise<void> {
		const fields = this.#required();
		const bytes = encodeState(event);
		await fields.update(async () => {
			this.begin();
			await this.#makeRoom();
			this.#apply(bytes);
			this.#kept = { ...this.#kept!, events: [...this.#kept!.events, bytes] };
		});
	}

	async *events(): AsyncIterableIterator<E> {
		this.begin();
		const { earlier, events } = this.#kept!;
		for (const name of earlier) for (const event of await readEvents(name)) yield decodeState(event) as E;
		for (const event of events) yield decodeState(event) as E;
	}

	async clear(): Promise<void> {
		const fields = this.#required();
		this.begin();
		const { earlier } = this.#kept!;
		this.#kept = NOTHING;
		this.#value = decodeState(this.#initial) as T;
		await fields.clear(this.#number);
		const here = callHere();
		for (const name of earlier) {
			const found = await here.spawnFn(loadState, name);
			if (found !== undefined) await here.spawnFn(deleteState, name, found.revision);
		}
	}

	#required(): Fields {
		if (this.#fields !== undefined) return this.#fields;
		throw refusal("only keyed actors can save events; get one with actorOf(Class, key)");
	}

	#apply(event: Uint8Array): void {
		const next = this.#reduce(this.#value as T, decodeState(event) as E);
		if (next !== undefined) this.#value = next as T;
	}

	/** If the actor does not get to store the rest, nothing refers to the new record. */
	async #makeRoom(): Promise<void> {
		const { events, earlier } = this.#kept!;
		const size = events.reduce((sum, { length }) => sum + length, 0);
		if (events.length < MAX_EVENTS && size < MAX_BYTES) return;
		const name = `events${randomUUID().replaceAll("-", "")}`;
		await callHere().spawnFn(saveState, name, encodeState([VERSION, events]), 0);
		this.#kept = { value: encodeState(this.#value), events: [], earlier: [...earlier, name] };
	}
}

function readKept(bytes: Uint8Array): Kept {
	const stored = decodeState(bytes);
	const isLog = Array.isArray(stored) && stored.length === 4 && typeof stored[0] === "number";
	if (!isLog) throw unreadable("a state that is not an event log");
	const [version, value, events, earlier] = stored as [number, Kept["value"], Kept["events"], Kept["earlier"]];
	if (version !== VERSION) throw unreadable(`a log of version ${version}`);
	return { value, events, earlier };
}

async function readEvents(name: string): Promise<readonly Uint8Array[]> {
	const found = await callHere().spawnFn(loadState, name);
	if (found === undefined) throw unreadable("lost some events of this log");
	const [version, events] = decodeState(found.bytes) as [number, readonly Uint8Array[]];
	if (version !== VERSION) throw unreadable(`events of version ${version}`);
	return events;
}

const unreadable = (what: string): SkeinError =>
	new SkeinError("SKEIN_ACTOR_STATE_FORMAT", `the store has ${what}; this release reads logs of version ${VERSION}`);
