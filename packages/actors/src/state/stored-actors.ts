/** Reads and deletes what the store has of keyed actors, without activating them. `skein actors` uses it. */
import { SkeinError, type StateStore } from "@skein/kernel";
import { type Identity, idOf } from "../identity/identity.js";
import type { Repetition } from "../reminders/reminder-record.js";
import { StoredReminders } from "../reminders/stored-reminders.js";
import { findLog } from "./log-record.js";
import { decodeState, nameOf, readRecord, type SavedParts } from "./state-record.js";

export interface ShownState {
	/** Absent if the actor's only state was stored without a name, as releases up to 0.3.0 did. */
	readonly field?: string;
	readonly version: number;
	readonly value?: unknown;
	/** Instead of `value`, for an `actorLog`. `events` are those after the snapshot. */
	readonly log?: { readonly snapshot: unknown; readonly events: readonly unknown[] };
}

export interface ShownActor {
	readonly class: string;
	readonly key: string;
	/** 0 if the actor has only reminders. */
	readonly revision: number;
	readonly states: readonly ShownState[];
	readonly reminders: readonly { method: string; due: Date; repeat?: Repetition; args: unknown }[];
}

/** Resolves with undefined if the store has nothing of the actor. */
export async function showActor(store: StateStore, identity: Identity): Promise<ShownActor | undefined> {
	const [saved, stored] = await Promise.all([store.load(nameOf(identity)), remindersIn(store).list(idOf(identity))]);
	if (saved === undefined && stored.length === 0) return undefined;
	const record: SavedParts = saved ? readRecord(identity, saved.bytes) : { named: new Map() };
	const { only, named, versions } = record;
	const parts = only === undefined ? [...named] : [[record.field, only] as const];
	const states = parts.map(([field, bytes], at): ShownState => {
		const value = decodeState(bytes);
		const log = findLog(value);
		const shown = log && { snapshot: log.value && decodeState(log.value), events: log.events.map(decodeState) };
		return {
			...(field !== undefined && { field }),
			version: versions?.[at] ?? 1,
			...(shown ? { log: shown } : { value }),
		};
	});
	const reminders = stored.map(({ method, due, repeat, args }) => ({
		method,
		due: new Date(due),
		...(repeat && { repeat }),
		args: decodeState(args),
	}));
	return { class: identity.entry, key: identity.key, revision: saved?.revision ?? 0, states, reminders };
}

/**
 * Deletes the actor's states, event logs and reminders. Resolves with false if it had none.
 * @throws SKEIN_ACTOR_STATE_CONFLICT if the actor saves meanwhile
 */
export async function deleteActor(store: StateStore, identity: Identity): Promise<boolean> {
	const name = nameOf(identity);
	const reminders = remindersIn(store);
	const [saved, pending] = await Promise.all([store.load(name), reminders.list(idOf(identity))]);
	if (saved !== undefined && !(await store.delete(name, saved.revision))) throw inUse(identity);
	// These go first, because a repeated delete finds the reminders, but not the names of these records.
	await deleteRecords(store, saved === undefined ? [] : eventRecordsOf(identity, saved.bytes));
	await reminders.cancel(idOf(identity));
	return saved !== undefined || pending.length > 0;
}

export async function deleteRecords(store: StateStore, names: readonly string[]): Promise<void> {
	for (const name of names) await store.delete(name, (await store.load(name))?.revision ?? 0);
}

/** The names of the records that have the older events of the actor's logs. A record that this release cannot read has none. */
export function eventRecordsOf(identity: Identity, record: Uint8Array): readonly string[] {
	// Most states are not logs, and need not be decoded.
	if (!Buffer.from(record).includes("events")) return [];
	const unlessUnreadable = <T>(read: () => readonly T[]): readonly T[] => {
		try {
			return read();
		} catch {
			return [];
		}
	};
	const values = unlessUnreadable(() => {
		const { only, named } = readRecord(identity, record);
		return only === undefined ? [...named.values()] : [only];
	});
	return values.flatMap((bytes) => unlessUnreadable(() => findLog(decodeState(bytes))?.earlier ?? []));
}

export const remindersIn = (store: StateStore): StoredReminders => new StoredReminders(async () => store);

export const inUse = ({ entry, key }: Identity): SkeinError =>
	new SkeinError(
		"SKEIN_ACTOR_STATE_CONFLICT",
		`the actor ${entry} ${JSON.stringify(key)} is active and has just saved its state; stop it, and try again`,
	);
