/**
 * The file of `skein actors export` and `import`, in JSON Lines. Records keep their bytes, as base64, so every value survives. The first line has
 * the version, which is 1, and the last one marks the file as complete.
 */
import { SkeinError, type StateStore } from "@skein/kernel";
import { type Identity, identityOf, idOf } from "../identity/identity.js";
import type { StoredReminder } from "../reminders/reminder-record.js";
import { EVENTS_NAME } from "./log-record.js";
import { nameOf, readRecord } from "./state-record.js";
import { deleteRecords, eventRecordsOf, inUse, remindersIn } from "./stored-actors.js";

const FORMAT = "skein-actors";
/** How many actors are read or written at the same time. */
const MAX_CONCURRENT_ACTORS = 32;
const STATE_NAME = /^[\da-f]{64}$/;

interface Line {
	readonly class: string;
	readonly key: string;
	/** A line has either a state, with the records of its older events by their names, or a reminder. */
	readonly state?: string;
	readonly events?: Readonly<Record<string, string>>;
	readonly reminder?: Omit<StoredReminder, "actor" | "args" | "call"> & { readonly args: string };
}

export interface ImportCounts {
	imported: number;
	/** States and reminders that were not imported because the store has different ones. */
	kept: number;
}

const toBase64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString("base64");
const fromBase64 = (text: string): Uint8Array => Buffer.from(text, "base64");
const invalid = (message: string): SkeinError => new SkeinError("SKEIN_ACTOR_STATE_FORMAT", message);

/** Yields the lines for all actors, those of one class, or one actor. Each actor is consistent, but not all of them together. */
export async function* exportActors(store: StateStore, { entry, key }: Partial<Identity>): AsyncIterable<string> {
	const one = entry === undefined || key === undefined ? undefined : { entry, key };
	if (one === undefined && store.names === undefined)
		throw new SkeinError(
			"SKEIN_CONFIG_INVALID",
			"the actor store cannot list its actors, because it does not implement names(); give a class and a key",
		);
	yield JSON.stringify({ format: FORMAT, version: 1 });
	for await (const names of inBatches(one === undefined ? stateNames(store) : [nameOf(one)]))
		for (const line of await Promise.all(names.map((name) => lineOf(store, name, entry))))
			if (line !== undefined) yield JSON.stringify(line);
	const reminders = remindersIn(store);
	for await (const { actor, args, call: _, ...rest } of one ? await reminders.list(idOf(one)) : reminders.all()) {
		const owner = identityOf(actor)!;
		const line: Line = { class: owner.entry, key: owner.key, reminder: { ...rest, args: toBase64(args) } };
		if (entry === undefined || owner.entry === entry) yield JSON.stringify(line);
	}
	yield JSON.stringify({ complete: true });
}

async function* stateNames(store: StateStore): AsyncIterable<string> {
	const seen = new Set<string>();
	for await (const name of store.names!()) {
		if (STATE_NAME.test(name) && !seen.has(name)) yield name;
		seen.add(name);
	}
}

async function lineOf(store: StateStore, name: string, wanted: string | undefined): Promise<Line | undefined> {
	const saved = await store.load(name);
	if (saved === undefined) return undefined;
	const { bytes } = saved;
	const head = parse(Buffer.from(bytes.subarray(0, Math.max(0, bytes.indexOf(10)))).toString("utf8"));
	const { actor: entry, key } = head ?? {};
	if (typeof entry !== "string" || typeof key !== "string") throw invalid(`the record ${name} is not a saved state`);
	if (wanted !== undefined && entry !== wanted) return undefined;
	const events: Record<string, string> = {};
	for (const part of eventRecordsOf({ entry, key }, bytes)) {
		const found = await store.load(part);
		if (found === undefined) throw invalid(`the store lacks some events of the actor ${entry} ${JSON.stringify(key)}`);
		events[part] = toBase64(found.bytes);
	}
	return { class: entry, key, state: toBase64(bytes), ...(Object.keys(events).length > 0 && { events }) };
}

/**
 * Importing a file twice changes nothing, so an interrupted import can be repeated.
 * @param replaces whether states and reminders in the store are overwritten
 * @throws SKEIN_ACTOR_STATE_FORMAT for a file that is damaged or incomplete
 */
export async function importActors(
	store: StateStore,
	lines: AsyncIterable<string>,
	replaces: boolean,
): Promise<ImportCounts> {
	const counts = { imported: 0, kept: 0 };
	const reminders = remindersIn(store);
	const importLine = async ({ class: entry, key, reminder, ...line }: Line): Promise<boolean> => {
		if (reminder === undefined) return importState(store, { class: entry, key, ...line }, replaces);
		const actor = idOf({ entry, key });
		const known = (await reminders.list(actor)).find(
			({ method, cluster }) => method === reminder.method && cluster === reminder.cluster,
		);
		if (known !== undefined && !replaces) return known.number === reminder.number;
		await reminders.set({ ...reminder, actor, args: fromBase64(reminder.args) }, 2);
		return true;
	};
	for await (const batch of inBatches(readLines(lines)))
		for (const isImported of await Promise.all(batch.map(importLine))) counts[isImported ? "imported" : "kept"] += 1;
	return counts;
}

async function importState(store: StateStore, line: Line, replaces: boolean): Promise<boolean> {
	const { class: entry, key, state = "", events = {} } = line;
	const identity = { entry, key };
	const bytes = fromBase64(state);
	readRecord(identity, bytes);
	const known = await store.load(nameOf(identity));
	if (known !== undefined && Buffer.from(bytes).equals(known.bytes)) return true;
	if (known !== undefined && !replaces) return false;
	// These records never change, so a conflict means that the store has them.
	for (const [name, text] of Object.entries(events)) await store.save(name, fromBase64(text), 0);
	if ((await store.save(nameOf(identity), bytes, known?.revision ?? 0)) === undefined) throw inUse(identity);
	const former = known === undefined ? [] : eventRecordsOf(identity, known.bytes);
	await deleteRecords(
		store,
		former.filter((name) => !(name in events)),
	);
	return true;
}

async function* readLines(lines: AsyncIterable<string>): AsyncIterable<Line> {
	let number = 0;
	let isComplete = false;
	for await (const text of lines) {
		number += 1;
		if (number > 1 && text.trim() === "") continue;
		const line = parse(text);
		// Several exports may follow each other.
		if (number === 1 || isComplete) {
			if (line?.format !== FORMAT)
				throw invalid(`line ${number} is not the start of a file from \`skein actors export\``);
			if (line.version !== 1) throw invalid(`the export has version ${line.version}; this release reads version 1`);
			isComplete = false;
		} else if (line?.complete === true) isComplete = true;
		else if (isLine(line)) yield line;
		else throw invalid(`line ${number} of the export is damaged; earlier lines may have been imported`);
	}
	if (!isComplete) throw invalid("the export is incomplete; some of its lines may have been imported");
}

function isLine(value: object | undefined): value is Line {
	const { class: entry, key, state, events = {}, reminder } = (value ?? {}) as Partial<Line>;
	if (typeof entry !== "string" || typeof key !== "string") return false;
	if (reminder === undefined)
		return typeof state === "string" && Object.keys(events).every((name) => EVENTS_NAME.test(name));
	const { method, number, args, due } = reminder ?? {};
	return [method, number, args].every((text) => typeof text === "string") && Number.isFinite(due);
}

function parse(text: string): Readonly<Record<string, unknown>> | undefined {
	try {
		return (JSON.parse(text) as Record<string, unknown> | null) ?? undefined;
	} catch {
		return undefined;
	}
}

async function* inBatches<T>(items: AsyncIterable<T> | Iterable<T>): AsyncIterable<readonly T[]> {
	const batch: T[] = [];
	for await (const item of items) if (batch.push(item) === MAX_CONCURRENT_ACTORS) yield batch.splice(0);
	yield batch;
}
